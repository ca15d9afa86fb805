//! Random trees in the form of `trees.txt`. There are few names, so that many values compete.

/// A group has only later ones as children.
const GROUPS: [&str; 7] = ["all", "prod", "eu", "Web", "db", "zone-1", "app"];
const HOSTS: [&str; 7] = ["h1", "h2", "h3", "h[1:3]", "h2:2222", "h[2:6:2]", "n[a:b].eu"];
const PIECES: [&str; 18] =
    ["0", "1", "7", "9", "12", "0x1", ".5", "_0", "e1", "e+1", "-1", "yes", "True", "off", "None", "null", "x", "/"];

struct Random(u64);

impl Random {
    fn below(&mut self, end: usize) -> usize {
        self.0 = self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (self.0 >> 33) as usize % end
    }

    fn one(&mut self, of: &[&'static str]) -> &'static str {
        of[self.below(of.len())]
    }

    fn some(&mut self, of: &[&'static str], one_in: usize) -> Vec<&'static str> {
        of.iter().copied().filter(|_| self.below(one_in) == 0).collect()
    }

    /// Assignments with this sign between name and value.
    fn vars(&mut self, sign: &str) -> Vec<String> {
        let names = self.some(&["a", "b", "c", "d", "e", "f", "g", "h"], 4);
        let var = |name| {
            let value: String = (0..=self.below(2)).map(|_| self.one(&PIECES)).collect();
            format!("{name}{sign}{}", self.one(&["V", "V", "V", "'V'", "[V,2]"]).replace('V', &value))
        };
        names.into_iter().map(var).collect()
    }

    fn source(&mut self) -> String {
        let is_ini = self.below(2) == 0;
        let sign = if is_ini { "=" } else { ": " };
        let mut groups = Vec::new();
        for (at, name) in GROUPS.iter().enumerate() {
            let hosts: Vec<_> = self.some(&HOSTS, 6).into_iter().map(|host| (host, self.vars(sign))).collect();
            let children = self.some(&GROUPS[at + 1..], 6);
            let mut vars = self.vars(sign);
            vars.extend((self.below(3) == 0).then(|| format!("ansible_group_priority{sign}{}", self.below(4))));
            let text = if is_ini {
                let hosts: Vec<_> = hosts.iter().map(|(host, vars)| format!("{host} {}", vars.join(" "))).collect();
                let hosts = hosts.join("\n");
                let children = children.join("\n");
                let vars = vars.join("\n");
                format!("[{name}]\n{hosts}\n[{name}:children]\n{children}\n[{name}:vars]\n{vars}\n")
            } else {
                let hosts: Vec<_> =
                    hosts.iter().map(|(host, vars)| format!("'{host}': {{{}}}", vars.join(", "))).collect();
                let hosts = hosts.join(", ");
                let children = children.join(", ");
                let vars = vars.join(", ");
                format!("{name}:\n  hosts: {{{hosts}}}\n  children: {{{children}}}\n  vars: {{{vars}}}\n")
            };
            groups.insert(self.below(at + 1), text);
        }
        groups.concat()
    }
}

pub fn tree(seed: u64) -> String {
    let mut random = Random(seed);
    let mut sources = Vec::new();
    let mut files = Vec::new();
    for folder in 0..=random.below(2) {
        sources.push(format!("{folder}{}", random.one(&["", "/hosts0"])));
        for file in 0..=random.below(2) {
            files.push(format!("@@ {folder}/hosts{file}\n{}", random.source()));
        }
        for (kind, names) in [("group", &GROUPS[..]), ("group", &["ungrouped"]), ("host", &["h1", "h2", "na.eu"])] {
            for name in names {
                for ending in random.some(&[".yml", ".yaml", "/a.yml", "/b/c"], 8) {
                    files.push(format!("@@ {folder}/{kind}_vars/{name}{ending}\n{}\n", random.vars(": ").join("\n")));
                }
            }
        }
    }
    format!("seed {seed}: {}\n{}", sources.join(" "), files.concat())
}

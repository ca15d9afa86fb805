# data_dir = "/commented/out"
"data_dir" = "/srv/consul", server = true // two on a line
/* bind_addr = "[::]"
   data_dir = "/commented/out" */ bind_addr = "127.0.0.1"
ports { http = -1, https = 0x251D
  server = 9300 serf_lan = 022125 }
addresses = { https = "127.0.0.1", "http" = "unix:///run/consul.sock", }
ui_config{enabled=true}
Log_Level = "WARN"
client_addr = "{{ GetInterfaceIP \"lo\" }}"
retry_join = [ "127.0.0.2", # the first
  "127.0.0.3", ]
retry_join = [ "127.0.0.4" ]
node_meta {
  data_dir = "/nor/this # // /*"
  escapes = "\t\\\"\u00e9\U0001F600\x41\101\303\251"
  braces = "${ f("{}", "\n") }\n"
  indented = <<-END
    data_dir = "/not/this"
      END of it
    END
  plain = <<END
  one
END
}
services = [ { name = "a", port = 1 }, { name = "b", meta { port = "2" } } ]

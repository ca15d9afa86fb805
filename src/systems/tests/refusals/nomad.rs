use super::Scene;

pub fn scenes() -> Vec<Scene> {
    Vec::new()
}

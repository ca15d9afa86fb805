//! To be written.

use std::sync::Arc;

use axum::Router;

use super::app::App;

pub(super) fn routes(_app: &Arc<App>) -> Router {
    Router::new()
}

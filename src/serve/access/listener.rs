//! Accepts connections, and ends those that are too many, too slow or too old.

use std::collections::HashMap;
use std::io::ErrorKind;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use axum::{Router, middleware};
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::{Service as _, service_fn};
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::service::TowerToHyperService;
use tokio::net::{TcpListener, TcpStream};
use tokio::task::{Id, JoinSet};
use tokio::time::{sleep, timeout};
use tokio_util::sync::CancellationToken;

use super::error::SiteError;
use super::site::Site;
use super::state::{AccessState, PeerAddress};
use super::{guard, login, network};
use crate::folder::blocking;
use refloat_base::ByteStream;
use refloat_journal::Journal;

const MAX_HEADERS: usize = 64 << 10;

/// The time for which a connection takes new requests. Its last response gets the same time again, so a client that never reads
/// is dropped.
const CONNECTION_LASTS: Duration = Duration::from_mins(10);

/// The time that open requests get when the server stops.
const GRACE: Duration = Duration::from_secs(5);

/// A bound socket.
pub struct SiteListener {
    socket: TcpListener,
    pub site: Site,
}

impl SiteListener {
    pub async fn bind(mut site: Site) -> Result<Self, SiteError> {
        let address = site.address;
        let failed = |error: std::io::Error| match error.kind() {
            ErrorKind::AddrInUse => SiteError::InUse(address),
            _ => SiteError::Bind { address, error },
        };
        let socket = TcpListener::bind(address).await.map_err(failed)?;
        site.address = socket.local_addr().map_err(failed)?;
        Ok(Self { socket, site })
    }

    /// Serves the routes behind the guard until `stopping` is cancelled.
    pub async fn serve(self, routes: Router, journal: Journal, stopping: CancellationToken) {
        let Self { mut socket, site } = self;
        let access = Arc::new(AccessState::new(site, journal, stopping));
        let guard = middleware::from_fn_with_state(Arc::clone(&access), guard::guard);
        let routes = routes.merge(login::routes(&access)).layer(guard);
        let mut tasks = JoinSet::<()>::new();
        let mut open = HashMap::<Id, IpAddr>::new();
        // axum's `accept` outlasts errors, such as too many open files
        while let Some((stream, peer)) =
            access.stopping.run_until_cancelled(axum::serve::Listener::accept(&mut socket)).await
        {
            while let Some(ended) = tasks.try_join_next_with_id() {
                open.remove(&ended.map_or_else(|panic| panic.id(), |(id, ())| id));
            }
            let peer = peer.ip().to_canonical();
            let most = access.site.limits.connections();
            let address = network::subscriber(peer);
            let own = open.values().filter(|other| **other == address).count();
            if open.len() < most && (own < most.div_ceil(2) || access.site.is_proxy(peer)) {
                let task = tasks.spawn(connect(Arc::clone(&access), routes.clone(), stream, PeerAddress(peer)));
                open.insert(task.id(), address);
            }
        }
        drop(socket);
        let _ = timeout(GRACE, async { while tasks.join_next().await.is_some() {} }).await;
    }
}

async fn connect(access: Arc<AccessState>, routes: Router, stream: TcpStream, peer: PeerAddress) {
    // events are small, and must not wait for more
    let _ = stream.set_nodelay(true);
    let Some(certificate) = access.site.certificate.clone() else {
        return answer(&access, routes, Box::new(stream), peer).await;
    };
    let Ok(acceptor) = blocking(move || certificate.acceptor()).await else { return };
    if let Ok(Ok(stream)) = timeout(access.site.limits.timeout(), acceptor.accept(stream)).await {
        answer(&access, routes, Box::new(stream), peer).await;
    }
}

async fn answer(access: &AccessState, routes: Router, stream: Box<dyn ByteStream>, peer: PeerAddress) {
    let routes = TowerToHyperService::new(routes);
    let mount = access.site.mount.clone();
    let service = service_fn(move |mut request: hyper::Request<Incoming>| {
        if let Some(route) = mount.strip(request.uri()) {
            *request.uri_mut() = route;
        }
        request.extensions_mut().insert(peer);
        request.extensions_mut().insert(mount.clone());
        routes.call(request)
    });
    let mut http = http1::Builder::new();
    http.timer(TokioTimer::new()).header_read_timeout(access.site.limits.timeout()).max_buf_size(MAX_HEADERS);
    let mut connection = Box::pin(http.serve_connection(TokioIo::new(stream), service));
    tokio::select! {
        _ = connection.as_mut() => return,
        _ = access.stopping.run_until_cancelled(sleep(CONNECTION_LASTS)) => {}
    }
    connection.as_mut().graceful_shutdown();
    let _ = timeout(CONNECTION_LASTS, connection).await;
}

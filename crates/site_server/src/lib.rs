//! A static HTTP server that serves the site on loopback, for `play`.

use std::io;
use std::net::{Ipv4Addr, TcpListener};
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::{Arc, OnceLock};
use std::thread;
use std::time::Duration;

use oxhttp::model::header::{CACHE_CONTROL, CONTENT_TYPE};
use oxhttp::model::{Body, Method, Request, Response, StatusCode};
use percent_encoding::percent_decode_str;

/// The loopback address, so that only this machine can reach the server.
const ADDRESS: Ipv4Addr = Ipv4Addr::LOCALHOST;

/// Maximum number of concurrent connections, which is more than a browser opens to one server.
const CONNECTIONS_MAX: usize = 64;
/// The idle timeout, after which a connection is closed to free its slot.
const SILENCE_MAX: Duration = Duration::from_secs(120);

/// A callback that returns a file's content by its path relative to the site's root.
type Read = dyn Fn(&str) -> Option<Vec<u8>> + Send + Sync;

/// A local HTTP server that runs until the program exits. Each connection has its own thread, because
/// browsers keep idle connections open.
pub struct Server {
    url: String,
    /// Set once the site's files are ready to be served.
    is_ready: Arc<OnceLock<()>>,
}

impl Server {
    /// Listens on `port`, or on any free port for 0. Requests block until the files are
    /// [ready](Self::is_ready).
    ///
    /// # Errors
    /// Fails if the port cannot be bound. The message says how to choose another.
    pub fn listen(read: Box<Read>, port: u16) -> io::Result<Self> {
        let port = if port == 0 { free_port()? } else { port };
        let is_ready = Arc::new(OnceLock::new());
        let waits_for = Arc::clone(&is_ready);
        let server = oxhttp::Server::new(move |request| {
            waits_for.wait();
            answer(request, &read)
        });
        let server = server.with_max_concurrent_connections(CONNECTIONS_MAX).with_global_timeout(SILENCE_MAX);
        server.bind((ADDRESS, port)).spawn().map_err(|error| {
            io::Error::other(format!(
                "cannot serve on port {port} of {ADDRESS}: {error}; name another with `--port N`"
            ))
        })?;
        Ok(Self { url: format!("http://{ADDRESS}:{port}/"), is_ready })
    }

    /// Marks the files as ready, which releases waiting requests, and returns the site's URL.
    pub fn is_ready(&self) -> &str {
        self.is_ready.get_or_init(|| ());
        &self.url
    }

    /// Serves until the program is terminated. Opens the site in the user's browser if `open` is set.
    pub fn serve(self, open: bool) -> ! {
        let url = self.is_ready();
        if open && !open_in_browser(url) {
            eprintln!("The browser could not be opened; open the address yourself.");
        }
        loop {
            thread::park();
        }
    }

    /// Returns the startup message with the site's URL.
    pub fn greeting(&self) -> String {
        format!("Faultline runs on {} (Ctrl+C ends it).", self.url.trim_end_matches('/'))
    }
}

fn free_port() -> io::Result<u16> {
    Ok(TcpListener::bind((ADDRESS, 0))?.local_addr()?.port())
}

fn open_in_browser(url: &str) -> bool {
    let (program, arguments): (_, &[&str]) = match std::env::consts::OS {
        "windows" => ("cmd", &["/C", "start"]),
        "macos" => ("open", &[]),
        _ => ("xdg-open", &[]),
    };
    Command::new(program)
        .args(arguments)
        .arg(url)
        .stdout(Stdio::null())
        .status()
        .is_ok_and(|status| status.success())
}

fn answer(request: &Request<Body>, read: &Read) -> Response<Body> {
    if ![Method::GET, Method::HEAD].contains(request.method()) {
        return text("only GET and HEAD are served", StatusCode::METHOD_NOT_ALLOWED);
    }
    let response = match name_for(request.uri().path()).and_then(|name| Some((read(&name)?, name))) {
        Some((bytes, name)) => respond(StatusCode::OK, media_type(Path::new(&name)), bytes),
        None => text("there is no such file", StatusCode::NOT_FOUND),
    };
    if request.method() == Method::HEAD { response.map(|_| Body::empty()) } else { response }
}

/// Maps a request path to a site file's name. Returns `None` for hidden files and for paths outside the site.
fn name_for(path: &str) -> Option<String> {
    let mut name = percent_decode_str(path.strip_prefix('/')?).decode_utf8().ok()?.into_owned();
    if name.is_empty() || name.ends_with('/') {
        name += "index.html";
    }
    name.split('/').all(is_plain).then_some(name)
}

/// Returns whether a path segment is safe: not empty, not hidden, not `..`, and without a Windows separator
/// or drive.
fn is_plain(part: &str) -> bool {
    !part.is_empty() && !part.starts_with('.') && !part.contains(['\\', ':'])
}

fn media_type(file: &Path) -> &'static str {
    match file.extension().and_then(|extension| extension.to_str()).unwrap_or_default() {
        "html" => "text/html; charset=utf-8",
        "js" | "mjs" => "text/javascript; charset=utf-8",
        "css" => "text/css; charset=utf-8",
        "xz" => "application/x-xz",
        "json" => "application/json",
        "webmanifest" => "application/manifest+json",
        "md" => "text/markdown; charset=utf-8",
        "txt" => "text/plain; charset=utf-8",
        "svg" => "image/svg+xml",
        "png" => "image/png",
        "jpg" | "jpeg" => "image/jpeg",
        "gif" => "image/gif",
        "webp" => "image/webp",
        "ico" => "image/x-icon",
        "woff2" => "font/woff2",
        _ => "application/octet-stream",
    }
}

fn text(message: &str, status: StatusCode) -> Response<Body> {
    respond(status, "text/plain; charset=utf-8", format!("{message}\n").into_bytes())
}

/// Builds a response with `Cache-Control: no-cache`, because the files change with every build.
fn respond(status: StatusCode, media_type: &str, content: Vec<u8>) -> Response<Body> {
    let response = Response::builder().status(status).header(CONTENT_TYPE, media_type);
    response.header(CACHE_CONTROL, "no-cache").body(Body::from(content)).expect("our headers are plain ASCII")
}

#[cfg(test)]
mod tests {
    use std::io::{Read as _, Write};
    use std::net::TcpStream;

    use super::*;

    fn here() -> Box<Read> {
        Box::new(|name| std::fs::read(Path::new(env!("CARGO_MANIFEST_DIR")).join(name)).ok())
    }

    fn ask(port: u16) -> String {
        let mut stream = TcpStream::connect((ADDRESS, port)).expect("the server listens");
        let request = b"GET /Cargo.toml?v=1 HTTP/1.1\r\nHost: here\r\nConnection: close\r\n\r\n";
        stream.write_all(request).expect("sent");
        let mut answer = String::new();
        stream.read_to_string(&mut answer).expect("answered");
        answer
    }

    #[test]
    fn a_path_names_a_file_below_the_folder_or_none() {
        assert_eq!(name_for("/").as_deref(), Some("index.html"));
        assert_eq!(name_for("/lessons/%C3%9Cbung%201.md").as_deref(), Some("lessons/Übung 1.md"));
        for elsewhere in [
            "/.git/config",
            "/%2Fetc/passwd",
            "",
            "boot.js",
            "/../secret",
            "/x/../../secret",
            "//etc/passwd",
            "/%2e%2e/secret",
            "/..\\secret",
            "/C:/secret",
        ] {
            assert_eq!(name_for(elsewhere), None, "{elsewhere}");
        }
    }

    #[test]
    fn a_port_in_use_is_said_to_be_so_and_the_way_out_named() {
        let port = free_port().expect("some port is free");
        let _first = Server::listen(here(), port).expect("it is free");
        let Err(error) = Server::listen(here(), port) else { panic!("two servers on one port") };
        assert!(format!("{error:#}").contains("--port N"), "{error:#}");
    }

    #[test]
    fn requests_wait_for_the_site_and_idle_connections_keep_nobody_waiting() {
        let port = free_port().expect("some port is free");
        let server = Server::listen(here(), port).expect("it is free");
        let idle: Vec<_> = (0..8).map(|_| TcpStream::connect((ADDRESS, port)).expect("it listens")).collect();
        let early = thread::spawn(move || ask(port));
        thread::sleep(Duration::from_millis(50));
        assert!(!early.is_finished(), "there is nothing to serve yet");
        server.is_ready();
        for answer in [early.join().expect("answered"), ask(port)] {
            assert!(answer.starts_with("HTTP/1.1 200"), "{answer}");
            let head = answer.to_ascii_lowercase();
            assert!(head.contains("content-type: application/octet-stream"), "{answer}");
            assert!(head.contains("cache-control: no-cache"), "{answer}");
            assert!(answer.contains("[package]"), "{answer}");
        }
        drop(idle);
    }
}

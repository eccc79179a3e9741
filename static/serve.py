#!/usr/bin/env python3
"""Serves Faultline from the folder that this file is in. Needs Python 3.7 or newer, and nothing else."""

import argparse
import functools
import http.server
import os
import sys
import threading
import webbrowser

FIRST_PORT = 8080
PORTS_TRIED = 20

# Python asks the system for media types, and some Windows machines answer text/plain for .js.
# Browsers run no module of that type, so the system is not asked here.
MEDIA_TYPES = {
    ".avif": "image/avif",
    ".css": "text/css; charset=utf-8",
    ".gif": "image/gif",
    ".html": "text/html; charset=utf-8",
    ".jpeg": "image/jpeg",
    ".jpg": "image/jpeg",
    ".js": "text/javascript; charset=utf-8",
    ".json": "application/json",
    ".md": "text/markdown; charset=utf-8",
    ".pdf": "application/pdf",
    ".png": "image/png",
    ".svg": "image/svg+xml",
    ".txt": "text/plain; charset=utf-8",
    ".wasm": "application/wasm",
    ".webmanifest": "application/manifest+json",
    ".webp": "image/webp",
}


class Handler(http.server.SimpleHTTPRequestHandler):
    def guess_type(self, path):
        return MEDIA_TYPES.get(os.path.splitext(path)[1].lower(), "application/octet-stream")

    def end_headers(self):
        self.send_header("Cache-Control", "no-cache")
        super().end_headers()

    def list_directory(self, path):
        self.send_error(404)

    def log_message(self, *_):
        """The address stays in sight: one visit would print hundreds of lines."""


class Server(http.server.ThreadingHTTPServer):
    # On Windows this option would let a second server take a port that is in use.
    allow_reuse_address = os.name != "nt"
    request_queue_size = 128

    def handle_error(self, request, client_address):
        # A browser that leaves in the middle of a file is no error.
        if not isinstance(sys.exc_info()[1], ConnectionError):
            super().handle_error(request, client_address)


def listen(folder, address, port):
    """Listens on the port, or on the first free one if none is named."""
    for tried in range(FIRST_PORT, FIRST_PORT + PORTS_TRIED) if port is None else [port]:
        try:
            return Server((address, tried), functools.partial(Handler, directory=folder))
        except (OSError, OverflowError) as error:
            why = error
    sys.exit(f"Cannot listen on {address}, port {tried} ({why}). Name another port: python3 serve.py 9000")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("port", nargs="?", type=int, help=f"default: the first free one from {FIRST_PORT} on")
    parser.add_argument("--bind", default="127.0.0.1", metavar="ADDRESS", help="0.0.0.0 lets a classroom in")
    parser.add_argument("--no-open", action="store_true", help="do not open a browser")
    options = parser.parse_args()
    folder = os.path.dirname(os.path.abspath(__file__))
    if not os.path.isfile(os.path.join(folder, "index.html")):
        sys.exit(f"{folder} has no index.html. Unpack the whole site, and start the serve.py that is in it.")
    with listen(folder, options.bind, options.port) as server:
        host = "127.0.0.1" if options.bind == "0.0.0.0" else options.bind
        url = f"http://{host}:{server.server_port}/"
        print(f"Faultline is at {url} (Ctrl+C ends it)", flush=True)
        if sys.stdout.isatty() and not options.no_open:
            # Some browsers return only when they are closed.
            threading.Thread(target=webbrowser.open, args=[url], daemon=True).start()
        try:
            server.serve_forever()
        except KeyboardInterrupt:
            pass


if __name__ == "__main__":
    main()

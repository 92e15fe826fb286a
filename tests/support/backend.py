"""A web server for tests of services: backend.py ADDRESS PORT NAME

It answers with its name. /health has the status that /become/STATUS has set. /metrics is for Prometheus.
"""
import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from socketserver import TCPServer


class Server(ThreadingHTTPServer):
    def server_bind(self):
        TCPServer.server_bind(self)  # without HTTPServer's question to a name server


class Handler(BaseHTTPRequestHandler):
    health = 200

    def do_GET(self):  # pylint: disable=invalid-name
        if self.path.startswith("/become/"):
            Handler.health = int(self.path.rpartition("/")[2])
        text = b"jobs_done_total 7\n" if self.path == "/metrics" else sys.argv[3].encode()
        self.send_response(Handler.health if self.path == "/health" else 200)
        self.send_header("Content-Type", "text/plain; version=0.0.4")
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    def log_message(self, *_):
        pass


Server((sys.argv[1], int(sys.argv[2])), Handler).serve_forever()

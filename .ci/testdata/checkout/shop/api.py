"""Takes orders at POST /orders, and queues them for the worker."""

import importlib
import json
from http.server import BaseHTTPRequestHandler, HTTPServer

redis = importlib.import_module("redis")  # only the image has it
queue = redis.Redis("queue", socket_timeout=5)


class Orders(BaseHTTPRequestHandler):
    timeout = 5

    def do_POST(self) -> None:
        try:
            order = json.loads(self.rfile.read(int(self.headers["Content-Length"])))["order"]
            queue.xadd("orders", {"order": str(order)})
            status = 202
        except (ValueError, KeyError, TypeError):
            status = 400
        except redis.RedisError:
            status = 503
        self.send_response(status)
        self.send_header("Content-Length", "0")
        self.end_headers()


HTTPServer(("", 8000), Orders).serve_forever(poll_interval=60)

"""Runs a build with an empty base image from a stand-in registry on loopback, so that building the image needs no network.

usage: base_image.py COMMAND...
"""
import hashlib
import http.server
import json
import os
import subprocess
import sys
import threading

MANIFEST_TYPE = "application/vnd.docker.distribution.manifest.v2+json"
CONFIG = json.dumps({
    "architecture": "amd64", "os": "linux", "history": [], "rootfs": {"type": "layers", "diff_ids": []},
    "config": {"Env": ["APP_UID=1654"]},
}).encode()


def digest(content):
    return "sha256:" + hashlib.sha256(content).hexdigest()


MANIFEST = json.dumps({
    "schemaVersion": 2, "mediaType": MANIFEST_TYPE, "layers": [],
    "config": {"mediaType": "application/vnd.docker.container.image.v1+json", "size": len(CONFIG), "digest": digest(CONFIG)},
}).encode()


class Registry(http.server.BaseHTTPRequestHandler):
    def handle(self):
        # The SDK tries TLS first, and falls back only when it gets a plain HTTP response.
        if self.rfile.peek(1).startswith(b"\x16"):
            self.wfile.write(b"HTTP/1.0 400 Bad Request\r\n\r\n")
        else:
            super().handle()

    def do_GET(self):
        body = MANIFEST if "/manifests/" in self.path else CONFIG
        self.send_response(200)
        self.send_header("Content-Type", MANIFEST_TYPE)
        self.send_header("Content-Length", str(len(body)))
        self.send_header("Docker-Content-Digest", digest(body))
        self.end_headers()
        self.wfile.write(body)


if __name__ == "__main__":
    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Registry)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    address = f"localhost:{server.server_port}"
    os.environ["DOTNET_CONTAINER_INSECURE_REGISTRIES"] = address
    sys.exit(subprocess.call([*sys.argv[1:], f"-p:ContainerBaseImage={address}/empty:latest"]))

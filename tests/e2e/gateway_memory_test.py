# SPDX-License-Identifier: Apache-2.0
"""What idle compressed streams cost the gateway."""

import json
import resource
import socket

import memory
import running
import standalone

EVENTS = b"".join(b'data: {"price": %d}\n\n' % price for price in range(1000))
REQUEST = b"GET /events HTTP/1.1\r\nhost: shop\r\naccept-encoding: gzip, deflate, br, zstd\r\n\r\n"


def read_head(connection):
    head = b""
    while b"\r\n\r\n" not in head:
        piece = connection.recv(4096)
        assert piece, head
        head += piece
    return head.split(b"\r\n\r\n")[0].decode()


class CompressedStreams(standalone.Standalone):
    def start_gateway(self, compression):
        resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
        self.upstream = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        self.upstream.settimeout(running.LIMIT_SECONDS)
        url = f"http://127.0.0.1:{self.upstream.getsockname()[1]}"
        project = self.folder / "skerry.yaml"
        route = {"path_prefix": "/", "url": url, "compression": compression}
        # The limit is for each worker, and the kernel decides how many of the streams a worker gets.
        project.write_text(json.dumps({"gateway": {"max_connections_per_url": 2000, "routes": [route]}}))
        self.gateway = self.server("gateway", str(project))

    def open_stream(self, events):
        """Leaves a stream open that has carried the events, and returns its encoding."""
        address = ("127.0.0.1", int(self.gateway.url.rsplit(":", 1)[1]))
        client = self.enterContext(socket.create_connection(address, running.LIMIT_SECONDS))
        client.sendall(REQUEST)
        server = self.enterContext(self.upstream.accept()[0])
        server.settimeout(running.LIMIT_SECONDS)
        read_head(server)
        server.sendall(b"HTTP/1.1 200 OK\r\ncontent-type: text/event-stream\r\n\r\n" + events)
        return dict(line.split(": ", 1) for line in read_head(client).splitlines()[1:])["content-encoding"]

    def test_two_thousand_take_less_than_300_mb(self):
        self.start_gateway(True)
        with memory.capped(self.gateway.pid, 300_000_000, 600_000_000):
            # A large encoder has touched all its memory after 3 MB, and a small one after a few KB.
            encodings = [self.open_stream(EVENTS * (150 if number < 40 else 1)) for number in range(2000)]
        self.assertEqual(encodings.count("gzip"), 2000 - 32)

    def test_the_number_of_large_encoders_is_a_setting(self):
        self.start_gateway({"max_encoders": 2})
        self.assertEqual([self.open_stream(EVENTS) for _ in range(3)], ["zstd", "zstd", "gzip"])


if __name__ == "__main__":
    running.main()

#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""HTTP/1.1 byte by byte: what the server answers to messages that are unusual or wrong, and what nginx does.

    messages_test.py SERVER_PROGRAM
    messages_test.py SERVER_PROGRAM --table     # the differences, as a table for tests/conformance/http/README.md

Each message is followed by a good one on the same connection. The outcome is the status codes of all answers until the
server ends the connection: two of them say that it went on, one that it did not trust what followed.
"""

import re
import socket
import sys
import tempfile

import servers

GOOD = b"GET /hello HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n"
GET = b"GET /hello HTTP/1.1\r\nHost: a\r\n"
POST = b"POST /hello HTTP/1.1\r\nHost: a\r\n"
CHUNKED = POST + b"Transfer-Encoding: chunked\r\n\r\n"
FILE = b"GET /files/digits.txt HTTP/1.1\r\nHost: a\r\n"


def line(text):
    return text + b"\r\nHost: a\r\n\r\n"


# What it is, the message, our outcome, nginx's (1.22).
MESSAGES = [
    ("a good request", GET + b"\r\n", "200 200", "200 200"),
    ("an empty line before the request", b"\r\n" + GET + b"\r\n", "200 200", "200 200"),
    ("bare LF line endings", b"GET /hello HTTP/1.1\nHost: a\n\n", "400", "200 200"),
    ("a CR within a value", GET + b"A: b\rc\r\n\r\n", "400", "400"),
    ("a NUL within a value", GET + b"A: b\0c\r\n\r\n", "400", "400"),
    ("a space before the colon", GET + b"A : b\r\n\r\n", "400", "400"),
    ("a value that goes on in the next line", GET + b"A: b\r\n c\r\n\r\n", "400", "400"),
    ("an invalid character in a header name", GET + b"A(b): c\r\n\r\n", "400", "200 200"),
    ("no Host", b"GET /hello HTTP/1.1\r\n\r\n", "400", "400"),
    ("two Hosts", GET + b"Host: b\r\n\r\n", "400", "400"),
    ("a whole URL as the target", line(b"GET http://a/hello HTTP/1.1"), "200 200", "200 200"),
    ("an absolute URL whose host differs from Host", line(b"GET http://b/hello HTTP/1.1"), "400", "200 200"),
    ("two spaces before the target", line(b"GET  /hello HTTP/1.1"), "400", "200 200"),
    ("a method in lower case", line(b"get /hello HTTP/1.1"), "405 200", "400"),
    ("an unknown method", line(b"FROB /hello HTTP/1.1"), "405 200", "200 200"),
    ("CONNECT", b"CONNECT a:80 HTTP/1.1\r\nHost: a:80\r\n\r\n", "501", "400"),
    ("HTTP/2.0 without its preface", line(b"GET /hello HTTP/2.0"), "505", "505"),
    ("HTTP/1.2", line(b"GET /hello HTTP/1.2"), "505", "200 200"),
    ("a fragment in the target", line(b"GET /hello#a HTTP/1.1"), "400", "200 200"),
    ("a path that escapes the directory", line(b"GET /files/../../etc/passwd HTTP/1.1"), "404 200", "400"),
    ("a path with a NUL", line(b"GET /files/a%00b HTTP/1.1"), "400 200", "400"),
    ("Content-Length and Transfer-Encoding",
     POST + b"Content-Length: 3\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n", "400", "400"),
    ("two Content-Lengths that differ", POST + b"Content-Length: 1\r\nContent-Length: 2\r\n\r\nab", "400", "400"),
    ("two identical Content-Length headers", POST + b"Content-Length: 1\r\nContent-Length: 1\r\n\r\na", "200 200",
     "400"),
    ("a Content-Length with a sign", POST + b"Content-Length: +1\r\n\r\na", "400", "400"),
    ("a coding before chunked", POST + b"Transfer-Encoding: gzip, chunked\r\n\r\n0\r\n\r\n", "501", "501"),
    ("chunked twice", POST + 2 * b"Transfer-Encoding: chunked\r\n" + b"\r\n0\r\n\r\n", "400", "400"),
    ("chunked over HTTP/1.0", CHUNKED.replace(b"1.1", b"1.0") + b"0\r\n\r\n", "400", "400"),
    ("a chunked body", CHUNKED + b"3;a=b\r\nabc\r\n0\r\n\r\n", "200 200", "200 200"),
    ("a chunk whose size has 0x", CHUNKED + b"0x3\r\nabc\r\n0\r\n\r\n", "400", "400"),
    ("a chunk line that ends in a bare LF", CHUNKED + b"3\nabc\r\n0\r\n\r\n", "400", "200 200"),
    ("a chunk extension with a LF", CHUNKED + b"3;a\nb\r\nabc\r\n0\r\n\r\n", "400", "400"),
    ("a chunk that is longer than its size", CHUNKED + b"3\r\nabcd\r\n0\r\n\r\n", "400", "400"),
    ("a head of 16 KB in two fields", GET + 2 * (b"A: " + 8000 * b"b" + b"\r\n") + b"\r\n", "200 200", "200 200"),
    ("a 200 KB header section", GET + 20 * (b"A: " + 10000 * b"b" + b"\r\n") + b"\r\n", "431", "400"),
    ("a target of 100 KB", line(b"GET /" + 100_000 * b"a" + b" HTTP/1.1"), "414", "414"),
    ("a body larger than the server takes", POST + b"Content-Length: 100000000000\r\n\r\n", "413", "413"),
    ("Upgrade: h2c", GET + b"Connection: Upgrade, HTTP2-Settings\r\nUpgrade: h2c\r\nHTTP2-Settings: \r\n\r\n",
     "200 200", "200 200"),
    ("an unknown Expect value", POST + b"Expect: more\r\nContent-Length: 0\r\n\r\n", "417", "200 200"),
    ("a part of a file", FILE + b"Range: bytes=2-4\r\n\r\n", "206 200", "206 200"),
    ("a part behind a file's end", FILE + b"Range: bytes=20-\r\n\r\n", "416 200", "416 200"),
    ("a part in an unknown unit", FILE + b"Range: lines=1-2\r\n\r\n", "200 200", "200 200"),
    ("If-Modified-Since, unchanged", FILE + b"If-Modified-Since: Fri, 31 Dec 2100 00:00:00 GMT\r\n\r\n", "304 200",
     "200 200"),
    ("POST to a file", FILE.replace(b"GET", b"POST") + b"Content-Length: 0\r\n\r\n", "405 200", "405 200"),
]


def outcome(port, message):
    received = b""
    with socket.create_connection(("127.0.0.1", port), timeout=servers.LIMIT_SECONDS) as client:
        try:
            client.sendall(message + GOOD)
            while data := client.recv(1 << 16):
                received += data
        except (BrokenPipeError, ConnectionResetError):
            pass
    return " ".join(status.decode() for status in re.findall(rb"HTTP/1\.1 ([2-5]\d\d)", received)) or "nothing"


def main():
    with tempfile.TemporaryDirectory(prefix="messages-") as name:
        return servers.compare(sys.argv[1], servers.make_files(name), MESSAGES,
                               lambda server, message: outcome(server.port, message))


if __name__ == "__main__":
    sys.exit(main())

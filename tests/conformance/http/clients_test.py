#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The server with curl, nghttp and h2load as its clients, over both versions of HTTP, with and without TLS.

    clients_test.py SERVER_PROGRAM [TEST ...]
"""

import filecmp
import re
import subprocess
import sys
import tempfile
import unittest

import servers
from servers import run

PROGRAM = sys.argv.pop(1)


class Clients(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = servers.make_files(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="clients-")))
        cls.server = cls.enterClassContext(servers.Ours(PROGRAM, cls.folder, "patient"))
        cls.large = cls.folder / "files" / "large.bin"
        trust = ["--cacert", cls.folder / "server.crt"]
        # The ways to the server, each with the version that must come of it.
        cls.ways = [(cls.server.url, ["--http1.1"], "1.1"), (cls.server.url, ["--http2-prior-knowledge"], "2"),
                    (cls.server.url, ["--http1.0"], "1.1"), (cls.server.tls_url, ["--http1.1", *trust], "1.1"),
                    (cls.server.tls_url, ["--http2", *trust], "2")]

    def each_way(self, path, *options):
        """curl's output for each way to the server, with the way and the version of HTTP."""
        return [(run("curl", "-sS", *way, *options, f"{url}{path}"), version, f"{way[0]} {url}")
                for url, way, version in self.ways]

    def test_curl_gets_an_answer_in_the_version_that_it_asked_for(self):
        for answer, version, way in self.each_way("/hello", "-w", "%{http_code} %{http_version}"):
            self.assertEqual(answer, f"hello world\n200 {version}", way)

    def test_an_upgrade_to_http2_is_passed_over(self):
        answer = run("curl", "-sS", "--http2", "-w", "%{http_version}", f"{self.server.url}/hello")
        self.assertEqual(answer, "hello world\n1.1")

    def test_curl_sees_the_refusal_of_an_upload_that_is_not_read(self):
        for answer, _, way in self.each_way("/missing", "-T", self.large, "-o", "/dev/null", "-w", "%{http_code}"):
            self.assertEqual(answer, "404", way)

    def test_curl_uploads_with_and_without_a_length_and_gets_it_back(self):
        for number, source in enumerate((self.large, "-")):
            for url, way, _ in self.ways:
                if source == "-" and way[0] == "--http1.0":
                    continue
                back = self.folder / f"back-{number}"
                with self.subTest(url=url, way=way[0], source=source), open(self.large, "rb") as input_file:
                    done = subprocess.run(["curl", "-sS", *way, "-T", source, "-o", back, f"{url}/echo"],
                                          stdin=input_file, timeout=servers.LIMIT_SECONDS, check=False)
                    self.assertEqual(done.returncode, 0)
                    self.assertTrue(filecmp.cmp(self.large, back, shallow=False))

    def test_curl_waits_for_100_continue(self):
        answer = run("curl", "-sSv", "--http1.1", "-H", "Expect: 100-continue", "--expect100-timeout", 30, "-d", "text",
                     f"{self.server.url}/echo")
        self.assertIn("< HTTP/1.1 100 Continue", answer)

    def test_curl_reads_a_stream_to_its_end(self):
        numbers = "".join(f"{number}\n" for number in range(1000))
        for answer, _, way in self.each_way("/count"):
            self.assertEqual(answer, numbers, way)

    def test_curl_asks_for_the_head_alone(self):
        for answer, version, way in self.each_way("/files/digits.txt", "--head"):
            self.assertTrue(answer.startswith(f"HTTP/{version} 200"), f"{way}: {answer}")
            self.assertIn("\ncontent-length: 10\n", answer.lower(), way)

    def test_curl_gets_parts_of_a_file_and_resumes(self):
        for answer, _, way in self.each_way("/files/digits.txt", "-r", "2-4", "-w", " %{http_code}"):
            self.assertEqual(answer, "234 206", way)
        for answer, _, way in self.each_way("/files/digits.txt", "-r", "-3", "-w", " %{http_code}"):
            self.assertEqual(answer, "789 206", way)
        for answer, _, way in self.each_way("/files/digits.txt", "-r", "20-", "-o", "/dev/null", "-w", "%{http_code}"):
            self.assertEqual(answer, "416", way)
        part = self.folder / "part"
        part.write_bytes(self.large.read_bytes()[:1_000_000])
        run("curl", "-sS", "-C", "-", "-o", part, f"{self.server.url}/files/large.bin")
        self.assertTrue(filecmp.cmp(self.large, part, shallow=False))

    def test_curl_restores_what_was_compressed(self):
        words = (self.folder / "files" / "words.txt").read_text(encoding="utf-8")
        known = run("curl", "--version")
        for coding, feature in (("gzip", "libz"), ("br", "brotli"), ("zstd", "zstd")):
            accept = ["-H", f"Accept-Encoding: {coding}"]
            head = run("curl", "-sS", *accept, "-D", "-", "-o", "/dev/null", f"{self.server.url}/files/words.txt")
            self.assertIn(f"content-encoding: {coding}", head.lower())
            if feature in known:
                for answer, _, way in self.each_way("/files/words.txt", "--compressed", *accept):
                    self.assertEqual(answer, words, way)

    def test_curl_is_not_sent_what_it_has(self):
        tag = self.folder / "tag"
        url = f"{self.server.url}/files/digits.txt"
        self.assertEqual(run("curl", "-sS", "--etag-save", tag, url), "0123456789")
        self.assertEqual(run("curl", "-sS", "--etag-compare", tag, "-w", "%{http_code}", url), "304")
        kept = self.folder / "files" / "digits.txt"
        self.assertEqual(run("curl", "-sS", "-z", kept, "-w", "%{http_code}", url), "304")

    def test_curl_uses_one_connection_for_many_requests(self):
        # curl 7.88 cannot use a connection again that began as HTTP/2 without TLS, whoever the server is.
        for url, way, _ in self.ways[0], self.ways[-1]:
            connections = run("curl", "-sS", *way, "-o", "/dev/null", "-w", "%{num_connects} ", f"{url}/hello?[1-50]")
            self.assertEqual(connections.split(), ["1"] + ["0"] * 49)
            answers = run("curl", "-sS", "-Z", *way, f"{url}/hello?[1-50]")
            self.assertEqual(answers.count("hello world"), 50)

    def test_nghttp_reads_a_page_and_many_streams(self):
        urls = [f"{self.server.url}/files/digits.txt", f"{self.server.url}/hello", f"{self.server.url}/count"]
        statistics = run("nghttp", "-ns", *urls)
        self.assertEqual(len(re.findall(r" 200 +\S+ /", statistics)), 3, statistics)
        self.assertEqual(run("nghttp", "-d", self.folder / "files" / "digits.txt", f"{self.server.url}/echo"),
                         "0123456789")
        frames = run("nghttp", "-nv", "--no-dep", f"{self.server.tls_url}/hello")
        self.assertIn("The negotiated protocol: h2", frames)
        self.assertIn("END_STREAM", frames)
        self.assertNotIn("RST_STREAM", frames)

    def test_h2load_loses_no_request(self):
        for url, options in ((self.server.url, ["-m", 50]), (self.server.tls_url, ["-m", 50]),
                             (self.server.url, ["--h1"]), (self.server.tls_url, ["--h1"])):
            for path, count in (("/hello", 20_000), ("/files/large.bin", 40)):
                with self.subTest(url=url, path=path, options=options):
                    report = run("h2load", "-n", count, "-c", 20, *options, f"{url}{path}")
                    self.assertIn(f"{count} succeeded, 0 failed, 0 errored, 0 timeout", report)
                    self.assertIn(f"status codes: {count} 2xx", report)


if __name__ == "__main__":
    reason = servers.missing("curl", "nghttp", "h2load", "openssl")
    if reason:
        print(reason)
        sys.exit(servers.SKIPPED)
    unittest.main()

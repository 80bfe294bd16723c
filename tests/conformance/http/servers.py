# SPDX-License-Identifier: Apache-2.0
"""The servers of these tests as processes, with the same files and the same certificate: ours, and nginx beside it.

    with tempfile.TemporaryDirectory() as folder, servers.Ours(program, servers.make_files(folder)) as server:
        run("curl", f"{server.url}/hello")
"""

import contextlib
import pathlib
import shutil
import subprocess
import sys

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "support"))
from processes import LIMIT_SECONDS, Process, free_ports  # noqa: E402

SKIPPED = 77
LARGE_BYTES = 8 << 20
PAGE = '<!doctype html><link rel="icon" href="data:,"><title>conformance</title><p>ready</p>\n'

# One port of nginx 1.22 speaks one version of HTTP where it does not encrypt.
NGINX = """\
worker_processes 1;
master_process off;
daemon off;
pid {folder}/nginx.pid;
error_log stderr;
events {{ worker_connections 1024; }}
http {{
  access_log off;
  default_type text/plain;
  client_body_temp_path {folder}; proxy_temp_path {folder}; fastcgi_temp_path {folder};
  uwsgi_temp_path {folder}; scgi_temp_path {folder};
  ssl_certificate {folder}/server.crt;
  ssl_certificate_key {folder}/server.key;
  ssl_protocols TLSv1.2 TLSv1.3;
  client_header_timeout 3s;
  client_body_timeout 3s;
  send_timeout 3s;
  server {{
    listen 127.0.0.1:{plain};
    listen 127.0.0.1:{http2} http2;
    listen 127.0.0.1:{tls} ssl http2;
    location = /hello {{ return 200 "hello world\\n"; }}
    location /files/ {{ alias {folder}/files/; }}
  }}
}}
"""


def run(*command, text=None, fails=False):
    """What a command prints, errors too. `fails` says whether it must fail; None: either will do."""
    done = subprocess.run([str(word) for word in command], input=text, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          text=True, errors="replace", timeout=LIMIT_SECONDS, check=False)
    if fails is not None and (done.returncode != 0) != fails:
        raise AssertionError(f"{' '.join(map(str, command))} ended with {done.returncode}:\n{done.stdout}")
    return done.stdout


def make_files(folder):
    """Fills the folder with what is served, below `files`, and with a certificate for localhost."""
    folder = pathlib.Path(folder)
    files = folder / "files"
    files.mkdir()
    (files / "page.html").write_text(PAGE, encoding="utf-8")
    (files / "digits.txt").write_text("0123456789", encoding="utf-8")
    (files / "words.txt").write_text("the same words again and again\n" * 1000, encoding="utf-8")
    (files / "large.bin").write_bytes(bytes(range(256)) * (LARGE_BYTES // 256))
    run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "2",
        "-subj", "/CN=localhost", "-addext", "subjectAltName=DNS:localhost,IP:127.0.0.1",
        "-keyout", folder / "server.key", "-out", folder / "server.crt")
    return folder


class Server(Process):
    """A process from entering to leaving. `port` speaks HTTP/1.1, `http2_port` HTTP/2 at once, `tls_port` both."""

    @property
    def url(self):
        return f"http://127.0.0.1:{self.port}"

    @property
    def tls_url(self):
        return f"https://127.0.0.1:{self.tls_port}"


class Ours(Server):
    name = "Skerry"

    def __init__(self, program, folder, *words):
        super().__init__([program, folder / "files", folder / "server.crt", folder / "server.key", *words], stderr=None)
        words = self.read_line().split()
        assert words[:2] == ["listening", "on"], words
        self.port, self.tls_port = map(int, words[2:])
        self.http2_port = self.port


class Nginx(Server):
    name = "nginx"

    def __init__(self, folder):
        self.port, self.http2_port, self.tls_port = free_ports(3)
        settings = folder / "nginx.conf"
        settings.write_text(NGINX.format(folder=folder, plain=self.port, http2=self.http2_port, tls=self.tls_port),
                            encoding="utf-8")
        super().__init__(["nginx", "-p", folder, "-c", settings, "-e", "stderr"])
        self.wait_for_port(self.port)


def compare(program, folder, cases, outcome):
    """Gives each case (what it is, its input, our outcome, nginx's) to both servers, or to ours where nginx is missing,
    and says what differs from what is written down; with --table among the arguments, where the two servers differ.
    Gives the exit code."""
    wrong = []
    with contextlib.ExitStack() as stack:
        running = [stack.enter_context(Ours(program, folder))]
        if shutil.which("nginx"):
            running.append(stack.enter_context(Nginx(folder)))
        for what, given, *expected in cases:
            found = [outcome(server, given) for server in running]
            wrong += [f"{server.name}, {what}: {one}, expected {other}"
                      for server, one, other in zip(running, found, expected, strict=False) if one != other]
            if "--table" in sys.argv and len(set(found)) > 1:
                print(f"| {what} | {' | '.join(found)} |")
    print("\n".join(wrong) or f"{len(cases)} cases end as expected with {len(running)} servers")
    return int(bool(wrong))


def missing(*programs):
    """Those that are not installed, as a sentence; none when all are."""
    names = [name for name in programs if shutil.which(name) is None]
    return f"skipped: {', '.join(names)} not installed" if names else None

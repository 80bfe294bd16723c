#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""gRPC's interoperability tests between our ends and those that others wrote, and the field's tools at our server; each
without encryption and over TLS.

    interop_test.py fetch                    # once, by go, pip and npm, into build/grpc
    interop_test.py INTEROP_PROGRAM PEER     # a name of PEERS, at the end of this file, or grpc++'s program

Ends with 77, which ctest reports as skipped, where the other end is not there.
"""

import contextlib
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "support"))
from processes import Process, free_ports, listening  # noqa: E402

HERE = pathlib.Path(__file__).resolve().parent
CLIENTS = HERE / "clients"
FETCHED = HERE.parents[2] / "build" / "grpc"
BIN = FETCHED / "bin"
SKIPPED = 77
LIMIT_SECONDS = 120

GO_PROGRAMS = {"interop_client": "google.golang.org/grpc/interop/client",
               "interop_server": "google.golang.org/grpc/interop/server",
               "grpcurl": "github.com/fullstorydev/grpcurl/cmd/grpcurl",
               "grpc_health_probe": "github.com/grpc-ecosystem/grpc-health-probe"}
# All that grpc-go's client has but those that need Google's cloud or a load balancer's reports (orca).
GO_CASES = ["empty_unary", "large_unary", "client_streaming", "server_streaming", "ping_pong", "empty_stream",
            "timeout_on_sleeping_server", "cancel_after_begin", "cancel_after_first_response",
            "status_code_and_message", "special_status_message", "custom_metadata", "unimplemented_method",
            "unimplemented_service", "pick_first_unary", "rpc_soak", "channel_soak"]


def fetch():
    """What go.sum, requirements.txt and package-lock.json name; gives the exit code."""
    BIN.mkdir(parents=True, exist_ok=True)
    for name in ("package.json", "package-lock.json"):
        shutil.copy(CLIENTS / name, FETCHED)
    commands = [(["go", "build", "-o", BIN / name, package], CLIENTS / "go") for name, package in GO_PROGRAMS.items()]
    commands += [([sys.executable, "-m", "pip", "install", "--quiet", "--upgrade", "--target", FETCHED / "python",
                   "-r", CLIENTS / "requirements.txt"], HERE),
                 (["npm", "ci", "--no-audit", "--no-fund", "--ignore-scripts"], FETCHED)]
    codes = [subprocess.run(command, cwd=folder, check=False).returncode for command, folder in commands]
    return max(codes)


def run(*command, fails=False):
    """What a command prints, errors too."""
    environment = dict(os.environ, PYTHONPATH=str(FETCHED / "python"), NODE_PATH=str(FETCHED / "node_modules"))
    done = subprocess.run([str(word) for word in command], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                          timeout=LIMIT_SECONDS, check=False, env=environment)
    if (done.returncode != 0) != fails:
        raise AssertionError(f"{' '.join(map(str, command))} ended with {done.returncode}:\n{done.stdout}")
    return done.stdout


class Certificate:
    """A certificate for localhost that is its own authority."""

    def __init__(self, folder):
        self.chain, self.key = pathlib.Path(folder, "server.crt"), pathlib.Path(folder, "server.key")
        run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "2",
            "-subj", "/CN=localhost", "-addext", "subjectAltName=DNS:localhost,IP:127.0.0.1",
            "-keyout", self.key, "-out", self.chain)


def our_server(program, tls):
    """The port of our server, or of grpc++'s, which is used in the same way."""
    files = [tls.chain, tls.key] if tls else []
    return listening([program, "server", *files], limit=LIMIT_SECONDS)


@contextlib.contextmanager
def go_server(tls):
    (port,) = free_ports(1)
    options = ["--use_tls", f"--tls_cert_file={tls.chain}", f"--tls_key_file={tls.key}"] if tls else []
    with Process([BIN / "interop_server", f"--port={port}", *options], limit=LIMIT_SECONDS, stderr=None) as server:
        server.wait_for_port(port)
        yield port


def check_go_client(program, tls):
    # By its address: of each name, also of localhost, the client asks the DNS for a service config first.
    options = ["--use_tls", "--use_test_ca", f"--ca_file={tls.chain}"] if tls else []
    with our_server(program, tls) as port:
        for case in GO_CASES:
            run(BIN / "interop_client", "--server_host=127.0.0.1", f"--server_port={port}", f"--test_case={case}",
                *options)
    return len(GO_CASES)


def check_go_server(program, tls):
    with go_server(tls) as port:
        return len(run(program, "client", port, *([tls.chain] if tls else [])).splitlines())


def check_cpp(cpp):
    """Both ways."""
    def check(program, tls):
        checked = 0
        for client, server in ((cpp, program), (program, cpp)):
            with our_server(server, tls) as port:
                checked += len(run(client, "client", port, *([tls.chain] if tls else [])).splitlines())
        return checked
    return check


def check_script(*command):
    def check(program, tls):
        with our_server(program, tls) as port:
            return len(run(*command, port, *([tls.chain] if tls else [])).splitlines())
    return check


def check_grpcurl(program, tls):
    """Everything by reflection: the tool knows no .proto file."""
    options = ["-cacert", tls.chain] if tls else ["-plaintext"]
    service = "grpc.testing.TestService"
    with our_server(program, tls) as port:
        target = f"127.0.0.1:{port}"
        listed = run(BIN / "grpcurl", *options, target, "list").split()
        assert service in listed and "grpc.health.v1.Health" in listed, listed
        described = run(BIN / "grpcurl", *options, target, "describe", service)
        assert "rpc FullDuplexCall ( stream .grpc.testing.StreamingOutputCallRequest )" in described, described
        message = run(BIN / "grpcurl", *options, target, "describe", "grpc.testing.SimpleRequest")
        assert "int32 response_size = 2;" in message, message

        def call(method, *requests):
            text = "".join(json.dumps(request) for request in requests)
            return run(BIN / "grpcurl", *options, "-d", text, target, f"{service}/{method}")

        assert json.loads(call("UnaryCall", {"response_size": 3})) == {"payload": {"body": "AAAA"}}
        asked = {"response_parameters": [{"size": 3}, {"size": 3}]}
        assert call("StreamingOutputCall", asked).count("AAAA") == 2
        assert call("FullDuplexCall", asked, asked).count("AAAA") == 4
        total = json.loads(call("StreamingInputCall", {"payload": {"body": "AAAA"}}, {"payload": {"body": "AAAA"}}))
        assert total == {"aggregatedPayloadSize": 6}, total
        refused = run(BIN / "grpcurl", *options, target, f"{service}/UnimplementedCall", fails=True)
        assert "Code: Unimplemented" in refused, refused
    return 8


def check_health_probe(program, tls):
    options = ["-tls", f"-tls-ca-cert={tls.chain}"] if tls else []
    with our_server(program, tls) as port:
        probe = [BIN / "grpc_health_probe", f"-addr=127.0.0.1:{port}", *options]
        assert "status: SERVING" in run(*probe)
        assert "status: SERVING" in run(*probe, "-service=grpc.testing.TestService")
        assert "NOT_SERVING" in run(*probe, "-service=asleep", fails=True)
        assert "error" in run(*probe, "-service=unknown", fails=True)
    return 4


# What must be there, and the check, which gives the number of things that it has checked.
PEERS = {"go_client": (BIN / "interop_client", check_go_client),
         "go_server": (BIN / "interop_server", check_go_server),
         "grpcurl": (BIN / "grpcurl", check_grpcurl),
         "health_probe": (BIN / "grpc_health_probe", check_health_probe),
         "grpc_js": (FETCHED / "node_modules" / "@grpc", check_script("node", CLIENTS / "client.js")),
         "grpcio": (FETCHED / "python" / "grpc", check_script(sys.executable, CLIENTS / "client.py"))}


def main():
    if sys.argv[1:] == ["fetch"]:
        return fetch()
    program, peer = sys.argv[1:]
    needed, check = PEERS[peer] if peer in PEERS else (pathlib.Path(peer), check_cpp(peer))
    if not needed.exists():
        print(f"skipped: {needed} is not there: ./dev conformance grpc fetches it")
        return SKIPPED
    with tempfile.TemporaryDirectory(prefix="grpc-conformance-") as folder:
        for name, tls in (("plain", None), ("TLS", Certificate(folder))):
            print(f"{needed.name}, {name}: {check(program, tls)} checks pass")
    return 0


if __name__ == "__main__":
    sys.exit(main())

# SPDX-License-Identifier: Apache-2.0
"""A real Kubernetes API server on `skerry etcd`, without nodes or controllers."""

import contextlib
import subprocess

import running
import standalone

START_LIMIT_SECONDS = 240


class KubernetesApi:
    def __init__(self, test: standalone.Standalone, program: str, address: str = "127.0.0.1",
                 service_range: str = "127.9.0.0/24") -> None:
        self.test = test
        self.program = program
        self.port = running.free_ports(1)[0]
        self.address, self.service_range = address, service_range
        self.url = f"https://[{address}]:{self.port}" if ":" in address else f"https://{address}:{self.port}"
        self.cert, self.key = test.certificate("api", address)
        self.etcd = test.server("etcd", "--data", "etcd").url
        subprocess.run(["openssl", "genrsa", "-out", test.folder / "sa.pem", "2048"], check=True, capture_output=True)
        (test.folder / "tokens.csv").write_text("admin,admin,1,system:masters\n")

    def send(self, method: str, path: str, body: object = None, media_type: str = "application/json") -> running.Answer:
        return running.request(self.url, method, path, body,
                               {"authorization": "Bearer admin", "content-type": media_type}, authority=self.cert)

    def __call__(self, method: str, path: str, body: object = None,
                 media_type: str = "application/json") -> running.Answer:
        """A request that must succeed."""
        answer = self.send(method, path, body, media_type)
        self.test.assertLess(answer.status, 300, answer.body)
        return answer

    def start(self) -> standalone.Program:
        def is_ready() -> bool:
            with contextlib.suppress(OSError):
                return self.send("GET", "/readyz").status == 200
            return False

        server = self.test.start(self.program, f"--etcd-servers={self.etcd}", f"--secure-port={self.port}",
                                 f"--bind-address={self.address}", f"--advertise-address={self.address}",
                                 "--authorization-mode=RBAC", "--endpoint-reconciler-type=none",
                                 "--token-auth-file=tokens.csv", f"--tls-cert-file={self.cert}",
                                 f"--tls-private-key-file={self.key}",
                                 f"--service-cluster-ip-range={self.service_range}",
                                 "--service-account-issuer=https://kubernetes.test",
                                 "--service-account-key-file=sa.pem", "--service-account-signing-key-file=sa.pem")
        running.wait_until("the API server is ready", is_ready, START_LIMIT_SECONDS)
        return server

# SPDX-License-Identifier: Apache-2.0
"""A Python gRPC service behind the gateway, called as JSON by curl and as gRPC by grpcurl."""

import json
import pathlib
import sys

import proxies

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parents[2]
GRPCURL = ROOT / "build/grpc/bin/grpcurl"
PACKAGES = ROOT / "build/grpc/python"
GET_BOOK = "skerry.testing.LibraryService/GetBook"


class Reflection(proxies.GatewayCase):
    def output_of(self, *command: str) -> str:
        program = self.start(*command, PYTHONPATH=str(PACKAGES))
        self.assertEqual(program.wait(), 0, program.output())
        return program.output()

    def test_json_and_grpc_reach_a_grpcio_service(self) -> None:
        self.output_of(sys.executable, "-m", "grpc_tools.protoc", f"-I{ROOT}/proto", f"-I{ROOT}/skerry/grpc/testing",
                       "--python_out=.", "--grpc_python_out=.", "library.proto",
                       *map(str, ROOT.glob("proto/google/api/*.proto")))
        service = self.start(sys.executable, "-S", str(HERE / "grpcio_service.py"),
                             PYTHONPATH=f"{self.folder}:{PACKAGES}")
        url = "http://127.0.0.1:" + service.wait_for(r"listening on (\d+)\.")[1]
        gateway = self.gateway(f'routes: [{{path_prefix: /, url: "{url}", protocol: http2, json_to_grpc: true}}]')

        def curl(path: str, *options: str) -> dict:
            return json.loads(self.output_of("curl", "-sS", *options, gateway.url + path))

        book = {"name": "a" * 5000, "pages": "3", "tags": ["b"], "printed": "2024-01-02T03:04:05Z", "shelf": "c"}
        self.assertEqual(curl(f"/{GET_BOOK}", "--json", json.dumps(book)), book)
        self.assertEqual(curl("/v1/shelves/1/books/a")["shelf"], "shelves/1")
        self.assertEqual([page["pages"] for page in curl("/v1/books/a/pages?pages=3")], ["0", "1", "2"])
        self.assertEqual(curl("/v1/books/none")["error"]["message"], "no such book")
        # grpcio refuses reflection v1 while the request is still open, and grpcurl must see that status.
        native = self.output_of(str(GRPCURL), "-plaintext", "-d", json.dumps(book), proxies.address_of(gateway),
                                GET_BOOK)
        self.assertEqual(json.loads(native), book)

        service.close()
        self.assertEqual(gateway.get("/v1/books/a").status, 503)


if __name__ == "__main__":
    proxies.main("curl", str(GRPCURL), str(PACKAGES / "grpc_reflection/__init__.py"))

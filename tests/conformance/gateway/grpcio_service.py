# SPDX-License-Identifier: Apache-2.0
"""A grpcio service with reflection and compressed responses. Needs the code of library.proto in PYTHONPATH."""

from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

import grpc
import library_pb2
import library_pb2_grpc
from grpc_reflection.v1alpha import reflection


class Library(library_pb2_grpc.LibraryServiceServicer):
    def GetBook(self, request: library_pb2.Book, context: grpc.ServicerContext) -> library_pb2.Book:
        if request.name == "none":
            context.abort(grpc.StatusCode.NOT_FOUND, "no such book")
        return request

    def ReadBook(self, request: library_pb2.Book, _: grpc.ServicerContext) -> Iterator[library_pb2.Book]:
        return (library_pb2.Book(pages=page) for page in range(request.pages))


server = grpc.server(ThreadPoolExecutor(2), compression=grpc.Compression.Gzip)
library_pb2_grpc.add_LibraryServiceServicer_to_server(Library(), server)
reflection.enable_server_reflection(["skerry.testing.LibraryService", reflection.SERVICE_NAME], server)
port = server.add_insecure_port("127.0.0.1:0")
server.start()
print(f"listening on {port}.", flush=True)
server.wait_for_termination()

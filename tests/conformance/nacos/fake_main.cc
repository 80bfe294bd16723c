// SPDX-License-Identifier: Apache-2.0
//
// The strict fake of Nacos as a program on 127.0.0.1: fake-nacos HTTP_PORT GRPC_PORT [PASSWORD]
#include "skerry/async/runtime.h"
#include "skerry/base/internal/standard_streams.h"
#include "skerry/nacos/testing/fake_server.h"

int main(int argc, char** argv) {
  using namespace skerry;
  const auto http_port = parse_number<std::uint16_t>(argc > 2 ? argv[1] : "");
  const auto grpc_port = parse_number<std::uint16_t>(argc > 2 ? argv[2] : "");
  if (!http_port || !grpc_port) {
    print_to(stderr, "usage: fake-nacos HTTP_PORT GRPC_PORT [PASSWORD]\n");
    return 2;
  }
  nacos::FakeServer server({.password = argc > 3 ? argv[3] : ""});
  Runtime runtime({.workers = 1});
  const Result<> ended =
      runtime.run([&] { return server.run(*net::Address::from_ip("127.0.0.1", *http_port), *grpc_port - *http_port); });
  print_to(stderr, "{}\n", ended.error().to_string());
  return 1;
}

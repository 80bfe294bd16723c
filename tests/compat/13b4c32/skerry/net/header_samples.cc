// SPDX-License-Identifier: Apache-2.0
//
// The samples in this module's public headers. A test compiles this file; nothing runs it.
#include "skerry/net/dns_cache.h"
#include "skerry/net/happy_eyeballs.h"
#include "skerry/net/listener.h"
#include "skerry/net/stream.h"
#include "skerry/net/tls.h"

namespace skerry::samples {

void serve(std::unique_ptr<net::Stream> stream);

Task<> dns_cache_sample() {
  net::DnsCache cache;
  std::vector<net::Address> addresses = co_await cache.resolve({"example.org", 443});
}

Task<> happy_eyeballs_sample() {
  std::unique_ptr<net::Stream> stream = co_await net::connect_any(co_await net::resolve({"example.org", 443}));
}

Task<> listener_sample() {
  net::ListenAddress bound = co_await net::bind_listen_address(*net::Address::from_ip("127.0.0.1", 0));
  // On each worker:
  std::unique_ptr<net::Listener> listener = co_await net::Listener::open(bound);
  for (;;) serve(co_await listener->accept());
}

Task<> stream_sample(net::Address address, std::span<char> buffer) {
  std::unique_ptr<net::Stream> stream = co_await net::connect(address);
  co_await net::write_all(*stream, "ping");
  std::size_t size = co_await net::read_some(*stream, buffer);  // 0: the peer has closed
}

Task<> tls_sample(std::unique_ptr<net::Listener> listener) {
  std::shared_ptr<net::TlsServer> tls =
      co_await net::TlsServer::make({.certificates = {{.chain = "/etc/user/tls.crt", .key = "/etc/user/tls.key"}}});
  std::unique_ptr<net::Stream> stream = tls->accept(co_await listener->accept());
}

}  // namespace skerry::samples

// SPDX-License-Identifier: Apache-2.0
#include "skerry/net/proxy_protocol.h"

#include "skerry/net/testing/tls_pair.h"

namespace skerry::net::testing {
namespace {

std::string proxy_v2(char command, char protocol, const std::string& rest) {
  return std::string("\r\n\r\n\0\r\nQUIT\n", 12) + command + protocol + static_cast<char>(rest.size() >> 8) +
         static_cast<char>(rest.size()) + rest;
}

std::string proxy_outcome(std::string_view bytes) {
  const Result<std::optional<ProxyHeader>> header = parse_proxy_header(bytes);
  if (!header) return "invalid";
  if (!*header) return "incomplete";
  return (*header)->source ? (*header)->source->to_string() + " " + (*header)->destination->to_string() : "local";
}

TEST(ProxyProtocol, parses_both_versions) {
  const std::string ipv4 = "\x0a\x01\x01\x01\x0a\x02\x02\x02\x01\x02\x01\xbb";
  const std::string zeros(15, '\0');
  const std::pair<std::string, std::string_view> cases[] = {
      {"PROXY TCP4 10.1.1.1 10.2.2.2 258 443\r\n", "10.1.1.1:258 10.2.2.2:443"},
      {"PROXY TCP6 2001:db8::1 ::1 1 2\r\n", "[2001:db8::1]:1 [::1]:2"},
      {"PROXY UNKNOWN anything\r\n", "local"},
      {"PROXY TCP4 10.1.1.1 10.2.2.2 258 443\r", "incomplete"},
      {"PROXY TCP4 ::1 ::1 1 2\r\n", "invalid"},
      {"PROXY TCP4 10.1.1.1 10.2.2.2 65536 2\r\n", "invalid"},
      {"PROXY TCP4 10.1.1.1 10.2.2.2 1 2 3\r\n", "invalid"},
      {"PROXY UNKNOWN " + std::string(100, 'x'), "invalid"},
      {"GET / HTTP/1.1\r\n", "invalid"},
      {proxy_v2(0x21, 0x11, ipv4 + "extensions"), "10.1.1.1:258 10.2.2.2:443"},
      {proxy_v2(0x21, 0x21, zeros + "\x01" + zeros + "\x02\x01\x02\x01\xbb"), "[::1]:258 [::2]:443"},
      {proxy_v2(0x20, 0x11, ipv4), "local"},
      {proxy_v2(0x21, 0x00, ""), "local"},
      {proxy_v2(0x21, 0x21, ipv4), "invalid"},
      {proxy_v2(0x31, 0x11, ipv4), "invalid"},
      {proxy_v2(0x21, 0x41, ipv4), "invalid"},
      {proxy_v2(0x21, 0x11, std::string(kMaxProxyHeaderBytes, 'x')), "invalid"},
  };
  for (const auto& [bytes, expected] : cases) EXPECT_EQ(proxy_outcome(bytes), expected) << bytes;
}

TEST(ProxyProtocol, stream_keeps_the_bytes_after_the_header_for_any_read_size) {
  run_tls([]() -> Task<> {
    for (const std::size_t read_size : {1U, 7U, 1000U}) {
      StreamPair pair = co_await plain_pair();
      pair.server = accept_proxied(std::move(pair.server));
      co_await write_all(*pair.client, "PROXY TCP4 10.1.1.1 10.2.2.2 258 443\r\nhello world");
      pair.client->shutdown_write();
      std::string first(read_size, '\0');
      first.resize(co_await read_some(*pair.server, first));
      EXPECT_EQ(first + co_await read_to_end(*pair.server), "hello world");
      EXPECT_EQ(pair.server->peer_address().to_string(), "10.1.1.1:258");
    }
  });
}

}  // namespace
}  // namespace skerry::net::testing

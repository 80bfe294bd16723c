// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/tls/client_hello.h"

#include <algorithm>

#include "skerry/base/internal/text.h"

namespace skerry::platform::gateway {
namespace {

// RFC 8446 sections 4.1.2 and 5.1, RFC 6066 section 3 and RFC 7301 section 3.1.
constexpr char kHandshakeRecord = 22;
constexpr std::size_t kRecordHeadBytes = 5;
constexpr std::size_t kMessageHeadBytes = 4;
constexpr std::size_t kClientHelloType = 1;
constexpr std::size_t kVersionAndRandomBytes = 34;
constexpr std::size_t kServerNameExtension = 0;
constexpr std::size_t kProtocolExtension = 16;
constexpr std::size_t kMaxServerNameBytes = 255;

/// Past the end, these return what is left.
std::string_view take_hello_bytes(std::string_view& bytes, std::size_t size) {
  const std::string_view taken = bytes.substr(0, size);
  bytes.remove_prefix(taken.size());
  return taken;
}

std::size_t take_hello_number(std::string_view& bytes, std::size_t width) {
  std::size_t number = 0;
  for (const unsigned char byte : take_hello_bytes(bytes, width)) number = number << 8U | byte;
  return number;
}

std::string_view take_hello_vector(std::string_view& bytes, std::size_t length_width) {
  const std::size_t size = take_hello_number(bytes, length_width);
  return take_hello_bytes(bytes, size);
}

ClientHello read_hello_message(std::string_view message) {
  take_hello_bytes(message, kVersionAndRandomBytes);
  // The session, the ciphers and the compression methods.
  for (const std::size_t length_width : {1U, 2U, 1U}) take_hello_vector(message, length_width);
  ClientHello hello;
  for (std::string_view extensions = take_hello_vector(message, 2); !extensions.empty();) {
    const std::size_t type = take_hello_number(extensions, 2);
    std::string_view content = take_hello_vector(extensions, 2);
    std::string_view list = take_hello_vector(content, 2);
    if (type == kServerNameExtension && take_hello_number(list, 1) == 0) {
      const std::string_view name = trim_end(take_hello_vector(list, 2), ".");
      if (name.size() <= kMaxServerNameBytes) hello.server_name = lower_case(name);
    }
    while (type == kProtocolExtension && !list.empty()) hello.protocols.emplace_back(take_hello_vector(list, 1));
  }
  return hello;
}

}  // namespace

std::optional<ClientHello> parse_client_hello(std::string_view bytes) {
  // A message may be split over several records.
  std::string fragments;
  for (std::string_view rest = bytes; !rest.empty();) {
    if (rest.front() != kHandshakeRecord) return ClientHello();
    if (rest.size() < kRecordHeadBytes) break;
    take_hello_bytes(rest, kRecordHeadBytes - 2);
    fragments.append(take_hello_vector(rest, 2));
    if (fragments.size() < kMessageHeadBytes) continue;
    std::string_view message = fragments;
    if (take_hello_number(message, 1) != kClientHelloType) return ClientHello();
    const std::size_t size = take_hello_number(message, kMessageHeadBytes - 1);
    if (message.size() >= size) return read_hello_message(message.substr(0, size));
  }
  return bytes.size() < kMaxClientHelloBytes ? std::nullopt : std::optional(ClientHello());
}

}  // namespace skerry::platform::gateway

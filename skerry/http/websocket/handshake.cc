// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/websocket/handshake.h"

#include <openssl/sha.h>

#include <algorithm>
#include <array>

#include "skerry/base/encoding.h"
#include "skerry/http/http1/framing.h"
#include "skerry/http/http_error.h"
#include "skerry/http/internal/characters.h"
#include "skerry/http/uri.h"
#include "skerry/http/websocket/frame.h"

namespace skerry::http::internal {
namespace {

constexpr std::string_view kProtocolName = "websocket";
constexpr std::string_view kVersion = "13";
constexpr std::string_view kKeyField = "sec-websocket-key";
constexpr std::string_view kAcceptField = "sec-websocket-accept";
constexpr std::string_view kVersionField = "sec-websocket-version";
constexpr std::string_view kProtocolField = "sec-websocket-protocol";
constexpr std::string_view kExtensionsField = "sec-websocket-extensions";
constexpr std::size_t kKeyBytes = 16;
constexpr int kSwitchingProtocols = 101;
constexpr int kMinRejectionStatus = 400;

/// All fields of that name as one list.
std::string joined_header_values(const Headers& headers, std::string_view name) {
  std::string list;
  for (const std::string_view value : headers.get_all(name)) list.append(list.empty() ? "" : ", ").append(value);
  return list;
}

/// Whether a page of this origin belongs to the site that the request was sent to.
bool is_same_site(const Uri& origin, std::string_view authority) {
  const Result<Authority> site = Authority::parse(authority);
  return site && site->host == origin.host && site->port.value_or(default_port(origin.scheme)) == origin.port;
}

bool is_allowed_origin(const Request& request, const std::vector<std::string>& allowed) {
  const std::optional<std::string_view> origin = request.headers.get("origin");
  if (!origin) return true;
  if (std::ranges::any_of(allowed, [&](const std::string& one) { return one == "*" || one == *origin; })) return true;
  const Result<Uri> page = Uri::parse(*origin);
  // Behind a gateway, the site's host is in a header that web pages cannot set.
  return page && (is_same_site(*page, request.authority) ||
                  is_same_site(*page, request.headers.get("x-forwarded-host").value_or("")));
}

bool is_key(std::string_view key) {
  const std::optional<std::string> bytes = base64_decode(key);
  return bytes && bytes->size() == kKeyBytes;
}

}  // namespace

std::string random_opening_key() {
  std::string bytes;
  while (bytes.size() < kKeyBytes) {
    const MaskingKey random = random_masking_key();
    bytes.append(random.data(), random.size());
  }
  return base64_encode(bytes);
}

std::string accept_key(std::string_view key) {
  const std::string text = std::string(key) + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11";
  std::array<unsigned char, SHA_DIGEST_LENGTH> sum{};
  SHA1(reinterpret_cast<const unsigned char*>(text.data()), text.size(), sum.data());
  return base64_encode({reinterpret_cast<const char*>(sum.data()), sum.size()});
}

Result<WebSocketAgreement> read_opening(const Request& request, const WebSocketServerOptions& options) {
  if (!asks_for_websocket(request)) {
    return fail(http_error(426, "this route requires a WebSocket upgrade over HTTP/1.1 with version {}", kVersion));
  }
  if (request.headers.get_all(kKeyField).size() != 1 || !is_key(*request.headers.get(kKeyField))) {
    return fail(http_error(400, "sec-websocket-key must be 16 base64-encoded bytes"));
  }
  if (!is_allowed_origin(request, options.origins)) {
    return fail(http_error(403, "origin {} is not allowed to open this WebSocket", *request.headers.get("origin")));
  }
  WebSocketAgreement agreement;
  const std::string offered = joined_header_values(request.headers, kProtocolField);
  const auto chosen = std::ranges::find_if(
      options.protocols, [&](const std::string& protocol) { return list_contains(offered, protocol); });
  if (chosen != options.protocols.end()) agreement.protocol = *chosen;
  agreement.deflate =
      choose_deflate(joined_header_values(request.headers, kExtensionsField), options.limits.compression);
  return agreement;
}

Headers answer_opening(const Request& request, const WebSocketAgreement& agreement) {
  Headers headers;
  headers.add_validated("upgrade", kProtocolName);
  headers.add_validated(kAcceptField, accept_key(*request.headers.get(kKeyField)));
  // The client offered this subprotocol, so it is a valid header value.
  if (!agreement.protocol.empty()) headers.add_validated(kProtocolField, agreement.protocol);
  if (agreement.deflate) headers.add_validated(kExtensionsField, deflate_answer(*agreement.deflate));
  return headers;
}

Result<> add_opening(Headers& headers, std::string_view key, const WebSocketClientOptions& options) {
  headers.add_validated("upgrade", kProtocolName);
  headers.add_validated(kVersionField, kVersion);
  headers.add_validated(kKeyField, key);
  if (options.limits.compression != WebSocketCompression::kOff) {
    headers.add_validated(kExtensionsField, deflate_offer(options.limits.compression));
  }
  std::string protocols;
  for (const std::string& protocol : options.protocols) {
    if (!is_token(protocol)) return fail(Error::invalid_argument("invalid subprotocol name: {}", protocol));
    protocols.append(protocols.empty() ? "" : ", ").append(protocol);
  }
  if (!protocols.empty()) headers.add_validated(kProtocolField, protocols);
  return {};
}

Result<WebSocketAgreement> read_answer(const ResponseHead& answer, std::string_view key,
                                       const WebSocketClientOptions& options) {
  if (answer.status >= kMinRejectionStatus) {
    return fail(http_error(answer.status, "the server rejected the WebSocket upgrade with status {}", answer.status));
  }
  const auto misfit = [](std::string_view what) { return Error::unavailable("WebSocket handshake failed: {}", what); };
  if (answer.status != kSwitchingProtocols)
    return fail(misfit(fmt::format("expected status 101, got {}", answer.status)));
  if (!list_contains(answer.headers, "upgrade", kProtocolName) ||
      !list_contains(answer.headers, "connection", "upgrade") || answer.headers.get(kAcceptField) != accept_key(key)) {
    return fail(misfit("invalid Upgrade, Connection or Sec-WebSocket-Accept header"));
  }
  WebSocketAgreement agreement{.protocol = std::string(answer.headers.get(kProtocolField).value_or(""))};
  if (!agreement.protocol.empty() &&
      std::ranges::find(options.protocols, agreement.protocol) == options.protocols.end()) {
    return fail(misfit("the server chose a subprotocol that was not offered"));
  }
  const std::string extensions = joined_header_values(answer.headers, kExtensionsField);
  if (extensions.empty()) return agreement;
  if (options.limits.compression == WebSocketCompression::kOff)
    return fail(misfit("the server chose an extension although none was offered"));
  const Result<DeflateTerms> terms = read_deflate_answer(extensions);
  if (!terms) return fail(misfit(terms.error().message()));
  agreement.deflate = *terms;
  return agreement;
}

}  // namespace skerry::http::internal

namespace skerry::http {

bool asks_for_websocket(const Request& request) {
  return request.version == Version::kHttp11 && request.method == "GET" && request.body.size() == 0 &&
         internal::list_contains(request.headers, "upgrade", internal::kProtocolName) &&
         internal::list_contains(request.headers, "connection", "upgrade") &&
         request.headers.get(internal::kVersionField) == internal::kVersion;
}

}  // namespace skerry::http

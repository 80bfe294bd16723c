// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/http2/message.h"

#include <string>
#include <vector>

#include "skerry/http/http1/framing.h"
#include "skerry/http/http_error.h"
#include "skerry/http/internal/characters.h"
#include "skerry/http/transport/request_target.h"
#include "skerry/http/transport/trace.h"
#include "skerry/http/uri.h"

namespace skerry::http::internal {
namespace {

using Kind = Http2MessageRules::Kind;

/// The HpackField::note of a valid header that has no special rule.
constexpr std::uint8_t kOrdinary = 1;

constexpr std::uint8_t bit(Kind kind) { return static_cast<std::uint8_t>(1U << static_cast<unsigned>(kind)); }

bool is_blank(char character) { return character == ' ' || character == '\t'; }

/// RFC 9113 section 8.2.1: a token in lower case.
bool is_valid_name(std::string_view name) {
  for (const char character : name) {
    if (!has_class(character, kTokenCharacter) || (character >= 'A' && character <= 'Z')) return false;
  }
  return !name.empty();
}

bool is_valid_value(std::string_view value) {
  if (!value.empty() && (is_blank(value.front()) || is_blank(value.back()))) return false;
  return all_of_class(value, kFieldCharacter);
}

/// Headers with special rules: TE, Host, and the connection-specific headers that HTTP/2 forbids.
bool has_rule(std::string_view name) {
  switch (name.size()) {
    case 2:
      return name == "te";
    case 4:
      return name == "host";
    case 7:
      return name == "upgrade";
    case 10:
      return name == "connection" || name == "keep-alive";
    case 14:
      return name == "content-length";
    case 16:
      return name == "proxy-connection";
    case 17:
      return name == "transfer-encoding";
    default:
      return false;
  }
}

Kind pseudo_kind(std::string_view name) {
  if (name == ":method") return Kind::kMethod;
  if (name == ":path") return Kind::kPath;
  if (name == ":scheme") return Kind::kScheme;
  if (name == ":authority") return Kind::kAuthority;
  if (name == ":status") return Kind::kStatus;
  return Kind::kMalformed;
}

/// RFC 9113 section 8.3.2. HTTP/2 does not support 101 Switching Protocols (section 8.6).
bool is_status(std::string_view value) {
  if (value.size() != 3 || value == "101") return false;
  return is_digit(value[0]) && is_digit(value[1]) && is_digit(value[2]) && value[0] != '0';
}

}  // namespace

void Http2MessageRules::begin(Block block) {
  block_ = block;
  regular_seen_ = false;
  seen_ = 0;
  fields_ = 0;
  bytes_ = 0;
  // An interim response may precede this one.
  if (block != Block::kTrailers) content_length_.reset();
}

Http2MessageRules::Kind Http2MessageRules::check(std::string_view name, std::string_view value, bool is_static,
                                                 std::uint8_t* note) {
  if (note != nullptr && *note == kOrdinary) {
    regular_seen_ = true;
    return Kind::kField;
  }
  if (!is_static && !is_valid_value(value)) return Kind::kMalformed;
  if (name.starts_with(':')) return check_pseudo(name, value);
  if (!is_static && !is_valid_name(name)) return Kind::kMalformed;
  regular_seen_ = true;
  if (has_rule(name)) return check_named(name, value);
  if (note != nullptr) *note = kOrdinary;
  return Kind::kField;
}

Http2MessageRules::Kind Http2MessageRules::check_pseudo(std::string_view name, std::string_view value) {
  const Kind kind = pseudo_kind(name);
  const bool fits =
      block_ == Block::kRequest ? kind != Kind::kStatus : block_ == Block::kResponse && kind == Kind::kStatus;
  if (kind == Kind::kMalformed || !fits || regular_seen_ || (seen_ & bit(kind)) != 0) return Kind::kMalformed;
  seen_ |= bit(kind);
  switch (kind) {
    case Kind::kMethod:
      is_connect_ = value == "CONNECT";
      return is_token(value) ? kind : Kind::kMalformed;
    case Kind::kPath:
    case Kind::kScheme:
      return !value.empty() ? kind : Kind::kMalformed;
    case Kind::kStatus:
      return is_status(value) ? kind : Kind::kMalformed;
    default:
      return kind;
  }
}

Http2MessageRules::Kind Http2MessageRules::check_named(std::string_view name, std::string_view value) {
  bool allowed = false;
  if (name == "content-length") {
    allowed = take_content_length(value);
  } else if (name == "host") {
    has_host_ = true;
    allowed = true;
  } else if (name == "te") {
    allowed = equals_ignoring_case(value, "trailers");
  }
  return allowed ? Kind::kField : Kind::kMalformed;
}

bool Http2MessageRules::take_content_length(std::string_view value) {
  if (block_ == Block::kTrailers) return true;
  const Result<std::uint64_t> length = parse_content_length(value);
  if (!length || content_length_) return false;
  content_length_ = *length;
  return true;
}

bool Http2MessageRules::is_complete_request() const {
  const bool has_authority = (seen_ & bit(Kind::kAuthority)) != 0;
  if ((seen_ & bit(Kind::kMethod)) == 0) return false;
  const std::uint8_t target = bit(Kind::kScheme) | bit(Kind::kPath);
  // RFC 9113 section 8.5: CONNECT has no target but the authority.
  if (is_connect_) return has_authority && (seen_ & target) == 0;
  return (seen_ & target) == target && (has_authority || has_host_);
}

bool is_left_out_of_http2(std::string_view name, std::string_view value) {
  switch (name.size()) {
    case 2:
      return name == "te" && !equals_ignoring_case(value, "trailers");
    case 4:
      return name == "host";
    case 7:
      return name == "upgrade";
    case 10:
      return name == "connection" || name == "keep-alive";
    case 14:
      return name == "content-length" || name == "http2-settings";
    case 16:
      return name == "proxy-connection";
    case 17:
      return name == "transfer-encoding";
    default:
      return false;
  }
}

HpackEncoder::Indexing indexing_of(std::string_view name) {
  switch (name.size()) {
    case 10:
      if (name != kTraceIdField && name != "tracestate") break;
      return HpackEncoder::Indexing::kNameOnly;
    case 11:
      if (name != "traceparent") break;
      return HpackEncoder::Indexing::kNameOnly;
    case 12:
      if (name != "grpc-timeout" && name != "x-request-id") break;
      return HpackEncoder::Indexing::kNameOnly;
    default:
      break;
  }
  return HpackEncoder::Indexing::kIncremental;
}

void join_cookies(Headers& headers) {
  const std::vector<std::string_view> crumbs = headers.get_all("cookie");
  if (crumbs.size() < 2) return;
  std::string joined;
  for (const std::string_view crumb : crumbs) joined.append(joined.empty() ? "" : "; ").append(crumb);
  // Cannot fail: each part was a valid value.
  (void)headers.set("cookie", joined);
}

std::optional<Error> find_refusal(RequestHead& head) {
  if (head.method == "CONNECT") return http_error(501, "CONNECT is not supported");
  const bool target_ok = head.target == "*" ? head.method == "OPTIONS" : head.target.starts_with('/');
  if (!target_ok || !has_only_target_characters(head.target)) {
    return http_error(400, "invalid method or path");
  }
  if (head.headers.contains("host")) {
    const std::vector<std::string_view> hosts = head.headers.get_all("host");
    if (head.authority.empty()) head.authority = hosts.front();
    if (hosts.size() > 1 || !equals_ignoring_case(hosts.front(), head.authority)) {
      return http_error(400, "invalid host, or Host differs from :authority");
    }
    head.headers.remove("host");
  }
  if (!is_valid_authority(head.authority)) {
    // Some gRPC clients send their whole target, "http://127.0.0.1:2379". gRPC does not use the host.
    if (!head.headers.get("content-type").value_or("").starts_with("application/grpc")) {
      return http_error(400, "invalid host");
    }
    head.authority.clear();
  }
  return std::nullopt;
}

}  // namespace skerry::http::internal

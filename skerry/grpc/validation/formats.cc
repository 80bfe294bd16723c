// SPDX-License-Identifier: Apache-2.0
#include "skerry/grpc/validation/formats.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <re2/re2.h>

#include <array>
#include <charconv>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "skerry/base/internal/constraints.h"
#include "skerry/base/internal/text.h"
#include "skerry/base/utf8.h"

namespace skerry::grpc::validation {
namespace {

using Accepts = std::function<bool(std::string_view)>;
using IpBytes = std::array<unsigned char, 16>;

constexpr std::string_view kDnsLabel = "[[:alnum:]]([[:alnum:]-]{0,61}[[:alnum:]])?";
constexpr std::size_t kMaxHostnameBytes = 253;
constexpr unsigned kMaxPort = 65535;

Accepts matching(const std::string& expression) {
  return [pattern = std::make_shared<RE2>(expression, RE2::Latin1)](std::string_view text) {
    return RE2::FullMatch({text.data(), text.size()}, *pattern);
  };
}

Accepts either(Accepts a, Accepts b) {
  return [a = std::move(a), b = std::move(b)](std::string_view text) { return a(text) || b(text); };
}

Accepts sized(std::size_t size) {
  return [size](std::string_view bytes) { return bytes.size() == size; };
}

std::optional<unsigned> decimal_up_to(std::string_view text, unsigned max) {
  unsigned number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number <= max && std::to_string(number) == text ? std::optional(number) : std::nullopt;
}

std::optional<IpBytes> ip_bytes(std::string_view text, int family) {
  IpBytes bytes{};
  if (text.contains('\0') || inet_pton(family, std::string(text).c_str(), bytes.data()) != 1) return std::nullopt;
  return bytes;
}

bool is_ipv4(std::string_view text) { return ip_bytes(text, AF_INET).has_value(); }

bool is_ipv6(std::string_view text) {
  const bool has_zone = text.contains('%');
  return ip_bytes(take_until(text, '%'), AF_INET6) && (!has_zone || (!text.empty() && !text.contains('\0')));
}

Accepts cidr(int family, bool is_network) {
  return [family, is_network](std::string_view text) {
    const unsigned bits = family == AF_INET ? 32 : 128;
    const auto bytes = ip_bytes(take_until(text, '/'), family);
    const auto length = decimal_up_to(text, bits);
    if (!bytes || !length) return false;
    for (unsigned bit = *length; is_network && bit < bits; ++bit) {
      if (((*bytes)[bit / 8] & (0x80U >> bit % 8)) != 0) return false;
    }
    return true;
  };
}

bool is_hostname(std::string_view text) {
  static const Accepts kLabels = matching(fmt::format(R"({0}(\.{0})*)", kDnsLabel));
  if (text.ends_with('.')) text.remove_suffix(1);
  return text.size() <= kMaxHostnameBytes && kLabels(text) &&
         !trim(text.substr(text.rfind('.') + 1), "0123456789").empty();
}

bool is_host_and_port(std::string_view text) {
  const std::size_t colon = text.rfind(':');
  if (colon == std::string_view::npos || !decimal_up_to(text.substr(colon + 1), kMaxPort)) return false;
  const std::string_view host = text.substr(0, colon);
  if (host.starts_with('[') && host.ends_with(']')) return is_ipv6(host.substr(1, host.size() - 2));
  return is_hostname(host) || is_ipv4(host);
}

// Checks what the expression in uri() cannot: an IPv6 address, and that escapes in the host are UTF-8.
bool has_valid_host(std::string_view text) {
  text = text.substr(0, text.find_first_of("?#"));
  const std::string_view scheme = take_until(text, '/');
  if (!text.starts_with('/') || scheme.find(':') + 1 != scheme.size()) return true;
  text.remove_prefix(1);
  text = take_until(text, '/');
  text.remove_prefix(text.find('@') + 1);
  if (text.starts_with('[') && to_lower(text[1]) != 'v' && !is_ipv6(text.substr(1, text.find(']') - 1))) return false;
  std::string decoded(take_until(text, '%'));
  while (!text.empty()) {
    unsigned char byte = 0;
    const std::string_view digits = text.substr(0, 2);
    std::from_chars(digits.data(), digits.data() + digits.size(), byte, 16);
    decoded += static_cast<char>(byte);
    decoded += take_until(text, '%').substr(2);
  }
  return is_utf8(decoded);
}

// RFC 3986, with the zones of RFC 6874.
Accepts uri(bool is_relative) {
  const auto character = [](std::string_view more) {
    return fmt::format(R"(([\w.~!$&'()*+,;={}-]|%[[:xdigit:]]{{2}}))", more);
  };
  const std::string_view literal =
      R"(\[([[:xdigit:]:.]+(%25([\w.~-]|%[[:xdigit:]]{2})+)?|[vV][[:xdigit:]]+\.[\w.~!$&'()*+,;=:-]+)\])";
  const std::string authority = fmt::format(R"(({}*@)?({}|{}*)(:\d*)?)", character(":"), literal, character(""));
  const std::string path = fmt::format("((//{}|/{}+|{}+)(/{}*)?|/)?", authority, character(":@"),
                                       character(is_relative ? "@" : ":@"), character(":@/"));
  const std::string_view scheme = is_relative ? "" : "[[:alpha:]][[:alnum:]+.-]*:";
  return [grammar = matching(fmt::format(R"({0}{1}(\?{2}*)?(#{2}*)?)", scheme, path, character(":@/?")))](
             std::string_view text) { return grammar(text) && has_valid_host(text); };
}

}  // namespace

std::span<const Format> formats() {
  static const std::vector<Format> kFormats{
      {"string.email", "an e-mail address", skerry::internal::is_email_address},
      {"string.hostname", "a host name", is_hostname},
      {"string.ip", "an IP address", either(is_ipv4, is_ipv6)},
      {"string.ipv4", "an IPv4 address", is_ipv4},
      {"string.ipv6", "an IPv6 address", is_ipv6},
      {"string.address", "a host name or an IP address", either(is_hostname, either(is_ipv4, is_ipv6))},
      {"string.host_and_port", "a host and a port", is_host_and_port},
      {"string.uri", "a URI", uri(false)},
      {"string.uri_ref", "a URI or a relative reference", either(uri(false), uri(true))},
      {"string.uuid", "a UUID", matching("[[:xdigit:]]{8}(-[[:xdigit:]]{4}){3}-[[:xdigit:]]{12}")},
      {"string.tuuid", "a UUID without dashes", matching("[[:xdigit:]]{32}")},
      {"string.ulid", "a ULID", matching(R"([0-7][^\W_ILOUilou]{25})")},
      {"string.ip_with_prefixlen", "an IP address with a prefix length",
       either(cidr(AF_INET, false), cidr(AF_INET6, false))},
      {"string.ipv4_with_prefixlen", "an IPv4 address with a prefix length", cidr(AF_INET, false)},
      {"string.ipv6_with_prefixlen", "an IPv6 address with a prefix length", cidr(AF_INET6, false)},
      {"string.ip_prefix", "an IP network", either(cidr(AF_INET, true), cidr(AF_INET6, true))},
      {"string.ipv4_prefix", "an IPv4 network", cidr(AF_INET, true)},
      {"string.ipv6_prefix", "an IPv6 network", cidr(AF_INET6, true)},
      {"string.protobuf_fqn", "a full protobuf name", matching(R"([^\W\d]\w*(\.[^\W\d]\w*)*)")},
      {"string.protobuf_dot_fqn", "a full protobuf name with a leading dot", matching(R"((\.[^\W\d]\w*)+)")},
      {"string.well_known_regex=1", "an HTTP header name", matching(R"(:?[\w!#$%&'*+,.^`|~-]+)")},
      {"string.well_known_regex=2", "an HTTP header value", matching(R"((\t|[^[:cntrl:]])*)")},
      {"string.well_known_regex=1 loose", "an HTTP header name", matching(R"([^\x00\r\n]+)")},
      {"string.well_known_regex=2 loose", "an HTTP header value", matching(R"([^\x00\r\n]*)")},
      {"bytes.ip", "an IP address of 4 or 16 bytes", either(sized(4), sized(16))},
      {"bytes.ipv4", "an IPv4 address of 4 bytes", sized(4)},
      {"bytes.ipv6", "an IPv6 address of 16 bytes", sized(16)},
      {"bytes.uuid", "a UUID of 16 bytes", sized(16)},
  };
  return kFormats;
}

}  // namespace skerry::grpc::validation

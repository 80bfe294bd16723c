// SPDX-License-Identifier: Apache-2.0
#include "skerry/discovery/registries/dns_message.h"

#include <arpa/inet.h>

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include "skerry/base/internal/text.h"

namespace skerry::discovery {
namespace {

constexpr std::size_t kMaxLabelBytes = 63;
constexpr std::size_t kMaxDomainBytes = 253;
constexpr std::uint16_t kDnsIsResponse = 0x8000;
constexpr std::uint16_t kDnsRecursionDesired = 0x0100;
constexpr std::uint16_t kDnsClassInternet = 1;
constexpr unsigned kDnsNoSuchName = 3;

void append_dns_number(std::string& out, std::uint16_t number) {
  out += static_cast<char>(number >> 8);
  out += static_cast<char>(number & 0xff);
}

// After reading past the end, returns zeros and is broken.
class DnsReader {
 public:
  explicit DnsReader(std::string_view message) : message_(message) {}

  bool is_broken() const { return broken_; }

  std::string_view bytes(std::size_t count) {
    broken_ = broken_ || at_ > message_.size() || count > message_.size() - at_;
    return broken_ ? std::string_view() : message_.substr(std::exchange(at_, at_ + count), count);
  }

  template <class T>
  T number() {
    std::uint32_t value = 0;
    for (const char byte : bytes(sizeof(T))) value = value << 8 | static_cast<unsigned char>(byte);
    return static_cast<T>(value);
  }

  // Follows compression pointers (section 4.1.4). Each must lead further back than the last, which rules out loops.
  std::string name() {
    std::string text;
    std::optional<std::size_t> resume;
    std::size_t earliest = at_;
    while (const std::size_t length = number<std::uint8_t>()) {
      if (length >= 0xc0) {
        const std::size_t target = (length & 0x3f) << 8 | number<std::uint8_t>();
        if (!resume) resume = at_;
        broken_ = broken_ || target >= earliest;
        at_ = earliest = target;
        continue;
      }
      if (!text.empty()) text += '.';
      text += lower_case(bytes(length));
      broken_ = broken_ || length > kMaxLabelBytes || text.size() > kMaxDomainBytes;
    }
    at_ = resume.value_or(at_);
    return text;
  }

  void read_record(std::vector<DnsRecord>& into) {
    DnsRecord record{.name = name(), .type = static_cast<DnsType>(number<std::uint16_t>())};
    number<std::uint16_t>();
    record.ttl = number<std::uint32_t>();
    const std::size_t length = number<std::uint16_t>();
    const std::size_t start = at_;
    const std::string_view data = bytes(length);
    if (broken_) return;
    if (record.type == DnsType::kSrv) {
      at_ = start;
      record.priority = number<std::uint16_t>();
      record.weight = number<std::uint16_t>();
      record.port = number<std::uint16_t>();
      record.value = name();
      broken_ = broken_ || at_ != start + length;
    } else if ((record.type == DnsType::kA && length == 4) || (record.type == DnsType::kAaaa && length == 16)) {
      std::array<char, INET6_ADDRSTRLEN> text{};
      record.value = ::inet_ntop(length == 4 ? AF_INET : AF_INET6, data.data(), text.data(), text.size());
    } else {
      return;
    }
    into.push_back(std::move(record));
  }

 private:
  const std::string_view message_;
  std::size_t at_ = 0;
  bool broken_ = false;
};

}  // namespace

Result<std::string> make_dns_query(std::uint16_t id, std::string_view name, DnsType type) {
  std::string query;
  for (const std::uint16_t field : std::array<std::uint16_t, 6>{id, kDnsRecursionDesired, 1, 0, 0, 0}) {
    append_dns_number(query, field);
  }
  for (std::string_view rest = name; !rest.empty();) {
    const std::string_view label = rest.substr(0, rest.find('.'));
    if (label.empty() || label.size() > kMaxLabelBytes || name.size() > kMaxDomainBytes) {
      return fail(Error::invalid_argument("\"{}\" is not a domain name", name));
    }
    query += static_cast<char>(label.size());
    query += label;
    rest.remove_prefix(std::min(rest.size(), label.size() + 1));
  }
  query += '\0';
  append_dns_number(query, static_cast<std::uint16_t>(type));
  append_dns_number(query, kDnsClassInternet);
  return query;
}

Result<DnsAnswer> parse_dns_answer(std::uint16_t id, std::string_view message) {
  DnsReader reader(message);
  const bool is_ours = reader.number<std::uint16_t>() == id;
  const auto flags = reader.number<std::uint16_t>();
  if (!is_ours || (flags & kDnsIsResponse) == 0)
    return fail(Error::unavailable("the message does not answer the query"));
  if (const unsigned code = flags & 0xfU; code != 0 && code != kDnsNoSuchName) {
    return fail(Error::unavailable("the server answered {}", code == 2   ? "SERVFAIL"
                                                             : code == 5 ? "REFUSED"
                                                                         : fmt::format("with code {}", code)));
  }
  std::array<std::uint16_t, 4> counts{};
  for (std::uint16_t& count : counts) count = reader.number<std::uint16_t>();
  for (unsigned i = 0; i < counts[0] && !reader.is_broken(); ++i) {
    reader.name();
    reader.bytes(4);
  }
  DnsAnswer answer;
  std::vector<DnsRecord> authorities;
  const std::array sections{&answer.records, &authorities, &answer.additional};
  for (std::size_t section = 0; section < sections.size(); ++section) {
    for (unsigned i = 0; i < counts[section + 1] && !reader.is_broken(); ++i) reader.read_record(*sections[section]);
  }
  if (reader.is_broken()) return fail(Error::unavailable("the answer is malformed"));
  return answer;
}

}  // namespace skerry::discovery

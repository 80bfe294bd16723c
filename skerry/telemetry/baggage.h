// SPDX-License-Identifier: Apache-2.0
//
// Baggage is a set of key-value pairs that follows a request through every service, in the `baggage` header of W3C
// Baggage (https://www.w3.org/TR/baggage/). Use it for context that downstream services need, such as a tenant or a
// test run. Every hop can read baggage, so never put secrets in it.
//
//   Baggage baggage = Baggage().with("tenant", "blue");
//   baggage.find("tenant");                       // "blue"
//   baggage.header();                             // "tenant=blue"
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace skerry::telemetry {

/// The minimum that W3C Baggage section 3.3.2 requires implementations to propagate. Members beyond these limits are
/// dropped whole.
inline constexpr std::size_t kMaxBaggageMembers = 64;
inline constexpr std::size_t kMaxBaggageBytes = 8192;

/// A value type. Copies are cheap because they share their immutable entries.
class Baggage {
 public:
  struct Entry {
    std::string key;
    /// Percent-decoded, with invalid UTF-8 replaced by U+FFFD.
    std::string value;
    /// The properties after the value, such as "ttl=5;hidden". Propagated unchanged.
    std::string properties;

    friend bool operator==(const Entry&, const Entry&) = default;
  };

  Baggage() = default;

  /// Parses the header; join repeated headers with commas first. Returns nullopt for a malformed header, so that an
  /// ambiguous one is never propagated. For a duplicate key the last value wins. Members beyond a limit are dropped.
  static std::optional<Baggage> parse(std::string_view header);

  bool empty() const { return entries_ == nullptr || entries_->empty(); }
  /// The entries in header order. Valid as long as this object or a copy of it.
  const std::vector<Entry>& entries() const;
  /// Returns the value of `key`, or nullopt. Valid as long as this object or a copy of it.
  std::optional<std::string_view> find(std::string_view key) const;

  /// Returns a copy with `key` set. Does not add a key that is not an HTTP token (RFC 9110 section 5.6.2), or a member
  /// that exceeds the limits.
  Baggage with(std::string_view key, std::string_view value) const;
  /// Returns a copy without `key`.
  Baggage without(std::string_view key) const;

  /// Returns the header value; empty if there are no entries.
  std::string header() const;

  friend bool operator==(const Baggage& a, const Baggage& b) { return a.entries() == b.entries(); }

 private:
  explicit Baggage(std::vector<Entry> entries);

  std::shared_ptr<const std::vector<Entry>> entries_;
};

}  // namespace skerry::telemetry

// SPDX-License-Identifier: Apache-2.0
//
// The key-value pairs sent with a request or response (PROTOCOL-HTTP2, "Custom-Metadata"). Keys are lowercase. A key
// that ends in "-bin" may hold arbitrary bytes; other values must be printable ASCII. Pass binary values unencoded: the
// transport adds and removes base64.
//
//   grpc::Metadata metadata{{"x-tenant", "blue"}, {"signature-bin", bytes}};
//   co_await grpc::with_metadata(metadata, shelf.Find(request));
#pragma once

#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/base/result.h"

namespace skerry::grpc {

class Metadata {
 public:
  struct Entry {
    std::string key;
    std::string value;
    friend bool operator==(const Entry&, const Entry&) = default;
  };

  Metadata() = default;
  Metadata(std::initializer_list<Entry> entries);

  /// Lowercases the key and appends the entry, keeping earlier values of that key. Entries are validated when they are
  /// sent (check_metadata).
  void add(std::string_view key, std::string value);
  /// Appends all entries of `other`.
  void append(const Metadata& other);

  /// Returns the first value of a lowercase key, or nullopt. The view is valid until the metadata changes.
  std::optional<std::string_view> find(std::string_view key) const;
  /// Returns all values of the key, in order.
  std::vector<std::string_view> find_all(std::string_view key) const;

  bool empty() const { return entries_.empty(); }
  std::size_t size() const { return entries_.size(); }
  auto begin() const { return entries_.begin(); }
  auto end() const { return entries_.end(); }

  friend bool operator==(const Metadata&, const Metadata&) = default;

 private:
  std::vector<Entry> entries_;
};

/// Whether the key holds binary values, that is, ends in "-bin".
bool is_binary_key(std::string_view key);

/// Whether gRPC or HTTP reserves the name, so that it is neither sent nor received as metadata: pseudo-headers, names
/// that start with "grpc-", content-type, te, user-agent, content-length, host and hop-by-hop headers.
bool is_reserved_key(std::string_view key);

/// Fails with INVALID_ARGUMENT if a key is empty, is reserved or contains a character outside [a-z0-9_.-], or if the
/// value of a key without "-bin" is not printable ASCII.
Result<> check_metadata(const Metadata& metadata);

/// Returns the header value: unpadded base64 for a "-bin" key, otherwise the value unchanged.
std::string encode_metadata_value(std::string_view key, std::string_view value);

/// Adds the entries of a received header. A "-bin" value is split at commas, and each part is decoded, with or without
/// padding. Other values are trimmed. Reserved keys and invalid base64 parts are skipped, because a valid HTTP header
/// must not fail a call.
void add_received_header(Metadata& metadata, std::string_view name, std::string_view value);

}  // namespace skerry::grpc

// SPDX-License-Identifier: Apache-2.0
//
// Validates the headers of HTTP/2 messages (RFC 9113 sections 8.1 to 8.3), without I/O. A message that breaks any rule
// is malformed and must not be processed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "skerry/http/head.h"
#include "skerry/http/http2/hpack.h"

namespace skerry::http::internal {

class Http2MessageRules {
 public:
  enum class Block : std::uint8_t { kRequest, kResponse, kTrailers };
  enum class Kind : std::uint8_t { kField, kMethod, kScheme, kPath, kAuthority, kStatus, kMalformed };

  /// Starts a header block. Trailers keep the Content-Length of the preceding head.
  void begin(Block block);
  /// Validates and classifies a header. `note` is HpackField::note, which lets an ordinary header skip validation when
  /// it is reused from the HPACK table.
  Kind check(std::string_view name, std::string_view value, bool is_static, std::uint8_t* note);
  /// Whether a finished request head has all required pseudo-headers.
  bool is_complete_request() const;
  /// For HEAD, 204 and 304 responses, which have no body regardless of Content-Length.
  void expect_no_body() { content_length_ = 0; }
  /// Counts body bytes. Returns false if they exceed Content-Length.
  bool take_body(std::size_t bytes) {
    body_bytes_ += bytes;
    return !content_length_ || body_bytes_ <= *content_length_;
  }
  /// Whether the finished body matches Content-Length.
  bool is_whole_body() const { return !content_length_ || body_bytes_ == *content_length_; }

  /// Counts the field in the size of the block, as RFC 9113 section 6.5.2 does.
  void count(std::size_t bytes) {
    fields_ += 1;
    bytes_ += bytes;
  }
  std::size_t fields() const { return fields_; }
  std::size_t bytes() const { return bytes_; }

 private:
  Kind check_pseudo(std::string_view name, std::string_view value);
  Kind check_named(std::string_view name, std::string_view value);
  bool take_content_length(std::string_view value);

  Block block_ = Block::kRequest;
  bool regular_seen_ = false;
  bool is_connect_ = false;
  bool has_host_ = false;
  /// The pseudo-headers seen, one bit per Kind.
  std::uint8_t seen_ = 0;
  std::size_t fields_ = 0;
  std::size_t bytes_ = 0;
  std::optional<std::uint64_t> content_length_;
  std::uint64_t body_bytes_ = 0;
};

/// Fields that HTTP/2 does not carry or that the session writes itself (RFC 9113 section 8.2.2).
bool is_left_out_of_http2(std::string_view name, std::string_view value);

/// Values that rarely repeat are not indexed, because they would evict useful entries.
HpackEncoder::Indexing indexing_of(std::string_view name);

/// Joins all Cookie headers into one, as RFC 9113 section 8.2.3 requires before an application sees them.
void join_cookies(Headers& headers);

/// Validates a request as strictly as the HTTP/1.1 parser, so that it can be forwarded over either version, and moves
/// Host to `authority`. Returns the error to respond with, if any.
std::optional<Error> find_refusal(RequestHead& head);

/// Marks the fields that arrived as "never indexed". Whoever passes them on must send them in the same way (RFC 7541
/// section 6.2.3): in a table that several clients share, the size of a message would tell one whether it has guessed
/// another's secret.
struct SecretFields {
  static void mark_last(Headers& headers) { headers.entry(headers.size() - 1).is_secret = true; }
  static bool has(const Headers& headers, std::size_t index) { return headers.entry(index).is_secret; }
  /// One mark stands for both :path and :authority.
  static void mark_target(Headers& headers) { headers.has_secret_target_ = true; }
  static bool has_target(const Headers& headers) { return headers.has_secret_target_; }
};

}  // namespace skerry::http::internal

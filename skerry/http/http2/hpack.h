// SPDX-License-Identifier: Apache-2.0
//
// HPACK header compression for HTTP/2 (RFC 7541), without I/O. A connection's header blocks share one table per
// direction, so every block must be decoded in order, and encoded in the order in which it is sent.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "skerry/http/http2/hpack_table.h"

namespace skerry::http::internal {

/// The default SETTINGS_HEADER_TABLE_SIZE (RFC 9113 section 6.5.2).
inline constexpr std::size_t kHpackDefaultTableBytes = 4096;

/// One decoded field. The views are valid until the next decoder call.
struct HpackField {
  std::string_view name;
  std::string_view value;
  /// The name and value are a static table entry, so they are valid.
  bool is_static = false;
  /// The sender has asked that no hop puts it into a table.
  bool is_secret = false;
  /// A byte, initially 0, stored with the table entry that this field came from or was added to. The caller may cache
  /// facts about the field in it. Null if there is no such entry.
  std::uint8_t* note = nullptr;
};

class HpackDecoder {
 public:
  enum class Step : std::uint8_t { kField, kEnd, kError };

  /// `max_table_bytes`: the SETTINGS_HEADER_TABLE_SIZE of this side.
  explicit HpackDecoder(std::size_t max_table_bytes = kHpackDefaultTableBytes)
      : max_table_bytes_(max_table_bytes), table_(max_table_bytes) {}

  /// Starts decoding a complete header block, which must stay valid until the last `next`.
  void begin(std::string_view block);
  /// Decodes the next field. kError is a connection error (RFC 9113 section 4.3) and leaves the decoder unusable.
  Step next(HpackField& field);

 private:
  bool read_number(unsigned prefix_bits, std::size_t& number);
  bool read_text(std::string& scratch, std::string_view& text);
  bool read_table_size();
  bool read_indexed(HpackField& field);
  bool read_literal(unsigned prefix_bits, bool is_indexed, HpackField& field);
  bool find(std::size_t index, HpackField& field);

  const std::size_t max_table_bytes_;
  HpackTable table_;
  std::string_view rest_;
  /// A table size update is allowed: the block has contained nothing else so far.
  bool at_start_ = true;
  /// Scratch space for strings that cannot be referenced directly in the block or the table.
  std::string name_;
  std::string value_;
};

class HpackEncoder {
 public:
  enum class Indexing : std::uint8_t {
    kIncremental,  ///< the field enters the peer's table
    kNameOnly,     ///< only the name is indexed: for IDs that rarely repeat and are not worth compressing
    kNever,        ///< never indexed at any hop: for secrets
  };

  HpackEncoder();

  /// Sets the peer's SETTINGS_HEADER_TABLE_SIZE, capped at kHpackDefaultTableBytes. The next block signals the change
  /// (RFC 7541 section 4.2).
  void set_max_table_bytes(std::size_t bytes);
  /// Begins a header block.
  void begin(std::string& out);
  /// Appends a field. Precondition: the name is in lower case.
  void add(std::string& out, std::string_view name, std::string_view value, Indexing indexing = Indexing::kIncremental);

 private:
  HpackTable table_;
  /// The pending table size update: the smallest size since the last one, and whether the size changed.
  std::size_t smallest_table_bytes_ = kHpackDefaultTableBytes;
  bool size_changed_ = false;
};

}  // namespace skerry::http::internal

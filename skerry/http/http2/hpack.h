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

/// SETTINGS_HEADER_TABLE_SIZE as it is where nobody says otherwise (RFC 9113 section 6.5.2).
inline constexpr std::size_t kHpackDefaultTableBytes = 4096;

/// One decoded field. The views hold until the next call of the decoder.
struct HpackField {
  std::string_view name;
  std::string_view value;
  /// Name and value stand together in the static table, so they are valid.
  bool is_static = false;
  /// A byte that stays with the entry of the table that this field came from or was added to, 0 at first: the reader
  /// may note what it found out about the field. Null where there is no such entry.
  std::uint8_t* note = nullptr;
};

class HpackDecoder {
 public:
  enum class Step : std::uint8_t { kField, kEnd, kError };

  /// `max_table_bytes`: the SETTINGS_HEADER_TABLE_SIZE of this side.
  explicit HpackDecoder(std::size_t max_table_bytes = kHpackDefaultTableBytes)
      : max_table_bytes_(max_table_bytes), table_(max_table_bytes) {}

  /// Begins a whole header block, which must stay until the last `next`.
  void begin(std::string_view block);
  /// The next field. After kError the decoder is of no more use: a connection error (RFC 9113 section 4.3).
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
  /// A size of the table may be told: nothing but such has come of the block.
  bool at_start_ = true;
  /// Where texts are put that are not to be had from the block or the table as they are.
  std::string name_;
  std::string value_;
};

class HpackEncoder {
 public:
  enum class Indexing : std::uint8_t {
    kIncremental,  ///< the field enters the peer's table
    kNameOnly,     ///< its name does: an id that will hardly occur twice, and is not worth the time to compress it
    kNever,        ///< it must not, at no hop: a secret
  };

  HpackEncoder();

  /// The SETTINGS_HEADER_TABLE_SIZE of the peer, of which kHpackDefaultTableBytes are used at most. The next block says
  /// so (RFC 7541 section 4.2).
  void set_max_table_bytes(std::size_t bytes);
  /// Begins a header block.
  void begin(std::string& out);
  /// Appends a field. Precondition: the name is in lower case.
  void add(std::string& out, std::string_view name, std::string_view value, Indexing indexing = Indexing::kIncremental);

 private:
  HpackTable table_;
  /// What the peer was not yet told: the smallest size that there was meanwhile, and that there is a change.
  std::size_t smallest_table_bytes_ = kHpackDefaultTableBytes;
  bool size_changed_ = false;
};

}  // namespace skerry::http::internal

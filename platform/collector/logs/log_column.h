// SPDX-License-Identifier: Apache-2.0
//
// The columns of a log block (log_block.h), and the variable-length integers that they are made of.
//
// A column is two byte strings. `codes` has an integer per value: 2 * length + 1 for a new value, whose bytes are the
// next in `literals`, or 2 * index for a repeated one. Compression does much better on these than on mixed rows.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "skerry/base/internal/varint.h"

namespace skerry::platform::collector {

/// The length, then the bytes.
void put_sized(std::string& out, std::string_view bytes);

/// Reads untrusted bytes. A read past the end gives zero or nothing, and sets failed().
class ByteCursor {
 public:
  explicit ByteCursor(std::string_view bytes = {}) : rest_(bytes) {}
  std::uint64_t varint();
  std::string_view bytes(std::uint64_t count);
  std::string_view sized() { return bytes(varint()); }
  bool at_end() const { return rest_.empty(); }
  bool failed() const { return failed_; }

 private:
  std::string_view rest_;
  bool failed_ = false;
};

/// IDs repeat soon or never, so their columns count indexes back from the newest value.
enum class ColumnIndexing : std::uint8_t { kFromFirst, kFromLast };

class ColumnWriter {
 public:
  struct Hash {
    using is_transparent = void;
    std::size_t operator()(std::string_view text) const { return std::hash<std::string_view>()(text); }
  };
  using Dictionary = std::unordered_map<std::string, std::uint32_t, Hash, std::equal_to<>>;

  explicit ColumnWriter(ColumnIndexing indexing = ColumnIndexing::kFromFirst) : indexing_(indexing) {}
  /// Returns the value's index, which is the number of distinct values that came before it.
  std::uint32_t add(std::string_view value);
  /// Adds the value that has this index again.
  void repeat(std::uint32_t index);

  const Dictionary& dictionary() const { return dictionary_; }
  const std::string& codes() const { return codes_; }
  const std::string& literals() const { return literals_; }

 private:
  ColumnIndexing indexing_;
  Dictionary dictionary_;
  std::string codes_;
  std::string literals_;
};

class ColumnReader {
 public:
  /// Takes the codes and the literals from `body`.
  explicit ColumnReader(ByteCursor& body, ColumnIndexing indexing = ColumnIndexing::kFromFirst);
  /// Returns the next value.
  std::string_view next();
  /// The index of the value that next() returned last.
  std::size_t index() const { return index_; }
  bool failed() const { return failed_ || codes_.failed() || literals_.failed(); }

 private:
  ColumnIndexing indexing_;
  ByteCursor codes_;
  ByteCursor literals_;
  std::vector<std::string_view> values_;
  std::size_t index_ = 0;
  bool failed_ = false;
};

}  // namespace skerry::platform::collector

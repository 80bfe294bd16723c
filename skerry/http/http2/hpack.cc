// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/http2/hpack.h"

#include <algorithm>

#include "skerry/base/internal/varint.h"
#include "skerry/http/http2/hpack_huffman.h"

namespace skerry::http::internal {
namespace {

/// No legitimate header block contains a larger integer.
constexpr std::size_t kMaxNumber = 0x7fff'ffff;
/// Scratch capacity for decoded strings that is retained between blocks.
constexpr std::size_t kMaxKeptScratchBytes = 1024;
constexpr unsigned kTextBits = 7;
constexpr unsigned kIndexedBits = 7;
constexpr unsigned kIncrementalBits = 6;
constexpr unsigned kTableSizeBits = 5;
constexpr unsigned kPlainBits = 4;
constexpr unsigned char kHuffman = 0x80;
constexpr unsigned char kIndexed = 0x80;
constexpr unsigned char kIncremental = 0x40;
constexpr unsigned char kTableSize = 0x20;
constexpr unsigned char kNeverIndexed = 0x10;

/// RFC 7541 section 5.1.
void append_number(std::string& out, unsigned char flags, unsigned prefix_bits, std::size_t number) {
  const std::size_t limit = (std::size_t{1} << prefix_bits) - 1;
  if (number < limit) {
    out.push_back(static_cast<char>(flags | number));
    return;
  }
  out.push_back(static_cast<char>(flags | limit));
  put_varint(out, number - limit);
}

void append_text(std::string& out, std::string_view text) {
  append_number(out, 0, kTextBits, text.size());
  out.append(text);
}

void append_compressed(std::string& out, std::string_view text) {
  const std::size_t size = huffman_size(text);
  if (size >= text.size()) return append_text(out, text);
  append_number(out, kHuffman, kTextBits, size);
  huffman_encode(out, text);
}

}  // namespace

void HpackDecoder::begin(std::string_view block) {
  rest_ = block;
  at_start_ = true;
}

HpackDecoder::Step HpackDecoder::next(HpackField& field) {
  while (!rest_.empty()) {
    const auto first = static_cast<unsigned char>(rest_.front());
    if ((first & (kIndexed | kIncremental | kTableSize)) == kTableSize) {
      if (!read_table_size()) return Step::kError;
      continue;
    }
    at_start_ = false;
    field.is_secret = (first & (kIndexed | kIncremental | kNeverIndexed)) == kNeverIndexed;
    bool read = false;
    if ((first & kIndexed) != 0) {
      read = read_indexed(field);
    } else if ((first & kIncremental) != 0) {
      read = read_literal(kIncrementalBits, true, field);
    } else {
      read = read_literal(kPlainBits, false, field);
    }
    return read ? Step::kField : Step::kError;
  }
  for (std::string* scratch : {&name_, &value_}) {
    if (scratch->capacity() > kMaxKeptScratchBytes) std::string().swap(*scratch);
  }
  return Step::kEnd;
}

bool HpackDecoder::read_number(unsigned prefix_bits, std::size_t& number) {
  if (rest_.empty()) return false;
  const std::size_t limit = (std::size_t{1} << prefix_bits) - 1;
  number = static_cast<unsigned char>(rest_.front()) & limit;
  rest_.remove_prefix(1);
  if (number < limit) return true;
  // Unlike take_varint, this refuses more than five bytes (RFC 7541 section 5.1 allows such a limit).
  for (unsigned shift = 0; !rest_.empty() && shift < 32; shift += 7) {
    const auto byte = static_cast<unsigned char>(rest_.front());
    rest_.remove_prefix(1);
    number += std::size_t{byte & 0x7fU} << shift;
    if (number > kMaxNumber) return false;
    if ((byte & 0x80) == 0) return true;
  }
  return false;
}

bool HpackDecoder::read_text(std::string& scratch, std::string_view& text) {
  if (rest_.empty()) return false;
  const bool is_huffman = (static_cast<unsigned char>(rest_.front()) & kHuffman) != 0;
  std::size_t size = 0;
  if (!read_number(kTextBits, size) || size > rest_.size()) return false;
  text = rest_.substr(0, size);
  rest_.remove_prefix(size);
  if (!is_huffman) return true;
  scratch.clear();
  if (!huffman_decode(scratch, text)) return false;
  text = scratch;
  return true;
}

// RFC 7541 section 4.2: only before the first field of a block.
bool HpackDecoder::read_table_size() {
  std::size_t bytes = 0;
  if (!at_start_ || !read_number(kTableSizeBits, bytes) || bytes > max_table_bytes_) return false;
  table_.set_max_bytes(bytes);
  return true;
}

bool HpackDecoder::find(std::size_t index, HpackField& field) {
  if (index == 0) return false;
  field.is_static = index <= kHpackStaticEntries;
  field.note = nullptr;
  if (field.is_static) {
    const HpackEntry& entry = hpack_static_entry(index);
    field.name = entry.name;
    field.value = entry.value;
    return true;
  }
  index -= kHpackStaticEntries + 1;
  if (index >= table_.size()) return false;
  const HpackEntry entry = table_.entry(index);
  field.name = entry.name;
  field.value = entry.value;
  field.note = &table_.note(index);
  return true;
}

bool HpackDecoder::read_indexed(HpackField& field) {
  std::size_t index = 0;
  return read_number(kIndexedBits, index) && find(index, field);
}

bool HpackDecoder::read_literal(unsigned prefix_bits, bool is_indexed, HpackField& field) {
  std::size_t index = 0;
  if (!read_number(prefix_bits, index)) return false;
  if (index == 0) {
    if (!read_text(name_, field.name)) return false;
  } else {
    if (!find(index, field)) return false;
    // Adding the field may drop or move the entry that its name comes from.
    if (is_indexed && !field.is_static) field.name = name_.assign(field.name);
  }
  field.is_static = false;
  field.note = nullptr;
  if (!read_text(value_, field.value)) return false;
  if (is_indexed && table_.add(field.name, field.value)) {
    const HpackEntry entry = table_.entry(0);
    field.name = entry.name;
    field.value = entry.value;
    field.note = &table_.note(0);
  }
  return true;
}

HpackEncoder::HpackEncoder() : table_(kHpackDefaultTableBytes) {}

void HpackEncoder::set_max_table_bytes(std::size_t bytes) {
  bytes = std::min(bytes, kHpackDefaultTableBytes);
  if (bytes == table_.max_bytes() && !size_changed_) return;
  smallest_table_bytes_ = size_changed_ ? std::min(smallest_table_bytes_, bytes) : bytes;
  size_changed_ = true;
  table_.set_max_bytes(bytes);
}

void HpackEncoder::begin(std::string& out) {
  if (!size_changed_) return;
  size_changed_ = false;
  if (smallest_table_bytes_ < table_.max_bytes()) append_number(out, kTableSize, kTableSizeBits, smallest_table_bytes_);
  append_number(out, kTableSize, kTableSizeBits, table_.max_bytes());
}

void HpackEncoder::add(std::string& out, std::string_view name, std::string_view value, Indexing indexing) {
  const bool is_secret = indexing == Indexing::kNever;
  // Search the dynamic table first: it holds most fields of a typical message.
  const auto append_index = [&out](std::size_t index) { append_number(out, kIndexed, kIndexedBits, index); };
  if (const std::size_t index = is_secret ? 0 : table_.find(name, value); index != 0) {
    return append_index(kHpackStaticEntries + index);
  }
  const HpackMatch match = find_hpack_static(name, value);
  if (match.field != 0 && !is_secret) return append_index(match.field);
  std::size_t name_index = match.name;
  if (name_index == 0 && !is_secret) {
    const std::size_t index = table_.find_name(name);
    if (index != 0) name_index = kHpackStaticEntries + index;
  }
  // A field that would fill most of the table costs more than it will ever save.
  const bool is_too_large = name.size() + value.size() + HpackTable::kOverheadBytes > table_.max_bytes() / 4 * 3;
  const bool is_wanted = indexing == Indexing::kIncremental || (indexing == Indexing::kNameOnly && name_index == 0);
  const bool is_indexed = is_wanted && !is_too_large;
  if (is_indexed) {
    append_number(out, kIncremental, kIncrementalBits, name_index);
  } else {
    append_number(out, is_secret ? kNeverIndexed : 0, kPlainBits, name_index);
  }
  if (name_index == 0) append_compressed(out, name);
  if (indexing == Indexing::kNameOnly) {
    append_text(out, value);
  } else {
    append_compressed(out, value);
  }
  if (is_indexed) table_.add(name, value);
}

}  // namespace skerry::http::internal

// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/http2/hpack_table.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cstring>
#include <limits>

#include "skerry/base/check.h"
#include "skerry/http/http2/wire.h"

namespace skerry::http::internal {
namespace {

constexpr std::array<HpackEntry, kHpackStaticEntries> kStaticTable{{
    {":authority", ""},
    {":method", "GET"},
    {":method", "POST"},
    {":path", "/"},
    {":path", "/index.html"},
    {":scheme", "http"},
    {":scheme", "https"},
    {":status", "200"},
    {":status", "204"},
    {":status", "206"},
    {":status", "304"},
    {":status", "400"},
    {":status", "404"},
    {":status", "500"},
    {"accept-charset", ""},
    {"accept-encoding", "gzip, deflate"},
    {"accept-language", ""},
    {"accept-ranges", ""},
    {"accept", ""},
    {"access-control-allow-origin", ""},
    {"age", ""},
    {"allow", ""},
    {"authorization", ""},
    {"cache-control", ""},
    {"content-disposition", ""},
    {"content-encoding", ""},
    {"content-language", ""},
    {"content-length", ""},
    {"content-location", ""},
    {"content-range", ""},
    {"content-type", ""},
    {"cookie", ""},
    {"date", ""},
    {"etag", ""},
    {"expect", ""},
    {"expires", ""},
    {"from", ""},
    {"host", ""},
    {"if-match", ""},
    {"if-modified-since", ""},
    {"if-none-match", ""},
    {"if-range", ""},
    {"if-unmodified-since", ""},
    {"last-modified", ""},
    {"link", ""},
    {"location", ""},
    {"max-forwards", ""},
    {"proxy-authenticate", ""},
    {"proxy-authorization", ""},
    {"range", ""},
    {"referer", ""},
    {"refresh", ""},
    {"retry-after", ""},
    {"server", ""},
    {"set-cookie", ""},
    {"strict-transport-security", ""},
    {"transfer-encoding", ""},
    {"user-agent", ""},
    {"vary", ""},
    {"via", ""},
    {"www-authenticate", ""},
}};

constexpr std::uint64_t ends_of(std::string_view text) {
  if (text.size() < 4) return read_number(text, 0, text.size());
  return std::uint64_t{read_number(text, 0, 4)} << 32 | read_number(text, text.size() - 4, 4);
}

/// The prefix, suffix and sizes distinguish most fields; a match is compared in full.
constexpr std::uint32_t hash_of(std::string_view name, std::string_view value) {
  constexpr std::uint64_t kOdd = 0x9e37'79b9'7f4a'7c15;
  std::uint64_t hash = (ends_of(name) ^ name.size() << 16 ^ value.size()) * kOdd;
  hash = (hash ^ hash >> 32 ^ ends_of(value)) * kOdd;
  return static_cast<std::uint32_t>(hash >> 32);
}

constexpr std::size_t kBuckets = 256;
constexpr std::size_t bucket_of(std::string_view name) { return hash_of(name, "") >> 12 & (kBuckets - 1); }

/// An open-addressing index from each name to its first entry.
constexpr std::array<std::uint8_t, kBuckets> make_index() {
  std::array<std::uint8_t, kBuckets> index{};
  for (std::size_t i = 0; i < kHpackStaticEntries; ++i) {
    if (i > 0 && kStaticTable[i].name == kStaticTable[i - 1].name) continue;
    std::size_t bucket = bucket_of(kStaticTable[i].name);
    while (index[bucket] != 0) bucket = (bucket + 1) & (kBuckets - 1);
    index[bucket] = static_cast<std::uint8_t>(i + 1);
  }
  return index;
}

constexpr std::array<std::uint8_t, kBuckets> kStaticIndex = make_index();

}  // namespace

const HpackEntry& hpack_static_entry(std::size_t index) { return kStaticTable[index - 1]; }

HpackMatch find_hpack_static(std::string_view name, std::string_view value) {
  for (std::size_t bucket = bucket_of(name); kStaticIndex[bucket] != 0; bucket = (bucket + 1) & (kBuckets - 1)) {
    const std::size_t first = kStaticIndex[bucket];
    if (kStaticTable[first - 1].name != name) continue;
    for (std::size_t i = first; i <= kHpackStaticEntries && kStaticTable[i - 1].name == name; ++i) {
      if (kStaticTable[i - 1].value == value) return {i, first};
    }
    return {0, first};
  }
  return {};
}

// The buffer is twice the table's capacity, so it is compacted only once per table's worth of strings.
HpackTable::HpackTable(std::size_t max_bytes)
    : max_bytes_(max_bytes), buffer_bytes_(2 * max_bytes), slot_mask_(std::bit_ceil(max_bytes / kOverheadBytes) - 1) {
  SKERRY_CHECK(slot_mask_ < std::numeric_limits<Place>::max(), "the HPACK table is too large to index");
}

void HpackTable::set_max_bytes(std::size_t bytes) {
  max_bytes_ = bytes;
  while (bytes_ > max_bytes_) drop_oldest();
}

HpackEntry HpackTable::entry(std::size_t index) const {
  const Slot& found = slot(index);
  const char* start = buffer_.get() + found.start;
  return {{start, found.name_size}, {start + found.name_size, found.value_size}};
}

void HpackTable::drop_oldest() {
  --count_;
  bytes_ -= slot(count_).text_bytes() + kOverheadBytes;
}

bool HpackTable::add(std::string_view name, std::string_view value) {
  const std::size_t text_bytes = name.size() + value.size();
  const std::size_t bytes = text_bytes + kOverheadBytes;
  if (bytes > max_bytes_) {
    count_ = 0;
    bytes_ = 0;
    return false;
  }
  while (bytes_ + bytes > max_bytes_) drop_oldest();
  make_room(text_bytes);
  ++count_;
  bytes_ += bytes;
  newest_ = (newest_ + 1) & slot_mask_;
  const std::uint32_t hash = hash_of(name, value);
  Place& same_field = fields_[hash % fields_.size()];
  Place& same_name = names_[hash_of(name, "") % names_.size()];
  slots_[newest_] = {.start = static_cast<std::uint32_t>(end_),
                     .name_size = static_cast<std::uint32_t>(name.size()),
                     .value_size = static_cast<std::uint32_t>(value.size()),
                     .hash = hash,
                     .older_field = same_field,
                     .older_name = same_name};
  same_field = same_name = static_cast<Place>(newest_ + 1);
  char* to = buffer_.get() + end_;
  to = std::ranges::copy(name, to).out;
  std::ranges::copy(value, to);
  end_ += text_bytes;
  return true;
}

// Entry strings are contiguous; eviction leaves a gap only at the front.
void HpackTable::make_room(std::size_t text_bytes) {
  if (!buffer_) {
    buffer_ = std::make_unique_for_overwrite<char[]>(buffer_bytes_);
    slots_ = std::make_unique<Slot[]>(slot_mask_ + 1);
  }
  if (end_ + text_bytes <= buffer_bytes_) return;
  const std::size_t gap = count_ == 0 ? end_ : slot(count_ - 1).start;
  std::memmove(buffer_.get(), buffer_.get() + gap, end_ - gap);
  for (std::size_t i = 0; i < count_; ++i) slot(i).start -= static_cast<std::uint32_t>(gap);
  end_ -= gap;
}

// Entries chained after an evicted one are older, so they were evicted too. An evicted slot may hold a new entry with a
// different hash, which also links to older entries.
template <class F>
std::size_t HpackTable::find_from(Place place, Place Slot::* older, F matches) const {
  for (std::size_t passed = 0; place != 0;) {
    const Slot& candidate = slots_[place - 1U];
    const std::size_t index = (newest_ - (place - 1U)) & slot_mask_;
    if (index < passed || index >= count_) return 0;
    if (matches(candidate, index)) return index + 1;
    passed = index + 1;
    place = candidate.*older;
  }
  return 0;
}

std::size_t HpackTable::find(std::string_view name, std::string_view value) const {
  const std::uint32_t hash = hash_of(name, value);
  return find_from(fields_[hash % fields_.size()], &Slot::older_field, [&](const Slot& candidate, std::size_t index) {
    if (candidate.hash != hash) return false;
    const HpackEntry found = entry(index);
    return found.name == name && found.value == value;
  });
}

std::size_t HpackTable::find_name(std::string_view name) const {
  const Place newest = names_[hash_of(name, "") % names_.size()];
  return find_from(newest, &Slot::older_name, [&](const Slot& candidate, std::size_t index) {
    return candidate.name_size == name.size() && entry(index).name == name;
  });
}

}  // namespace skerry::http::internal

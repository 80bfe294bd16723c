// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/logs/log_filter.h"

#include <algorithm>
#include <array>

#include "platform/collector/storage/bloom_filter.h"
#include "skerry/base/encoding.h"

namespace skerry::platform::collector {
namespace {

// The constants and hashes are part of the file format.
constexpr std::uint32_t kTrigramCount = 1U << 18;
enum class EntryKind : std::uint8_t { kTrigram, kField, kInstance, kTrace };

// Six bits per byte: letters without their case and digits have their own codes, and the other bytes share the rest.
constexpr std::array<std::uint8_t, 256> kTrigramCodes = [] {
  std::array<std::uint8_t, 256> codes{};
  for (unsigned c = 0; c < codes.size(); ++c) {
    const unsigned lower = c | 0x20U;
    const bool digit = c >= '0' && c <= '9';
    const unsigned code = lower >= 'a' && lower <= 'z' ? lower - 'a' : digit ? 26 + c - '0' : 36 + c % 28;
    codes[c] = static_cast<std::uint8_t>(code);
  }
  return codes;
}();

template <class F>
void for_each_trigram(std::string_view text, F visit) {
  std::uint32_t trigram = 0;
  for (std::size_t at = 0; at < text.size(); ++at) {
    trigram = (trigram << 6 | kTrigramCodes[static_cast<unsigned char>(text[at])]) % kTrigramCount;
    if (at >= 2) visit(trigram);
  }
}

// The finalizer of SplitMix64.
std::uint64_t entry_hash(EntryKind kind, std::uint32_t value) {
  std::uint64_t x = (std::uint64_t{static_cast<std::uint8_t>(kind)} << 32 | value) + 0x9e3779b97f4a7c15;
  x = (x ^ x >> 30) * 0xbf58476d1ce4e5b9;
  x = (x ^ x >> 27) * 0x94d049bb133111eb;
  return x ^ x >> 31;
}

std::uint64_t field_hash(std::string_view key, std::string_view value) {
  return entry_hash(EntryKind::kField, crc32c(value, crc32c(key)));
}

// Measurements such as 12.75 are nearly all different, and nobody searches for one exactly.
bool is_decimal_fraction(std::string_view value) {
  return value.find_first_not_of("0123456789.-") == std::string_view::npos && std::ranges::count(value, '.') == 1;
}

}  // namespace

void LogFilterBuilder::add_text(std::string_view text) {
  trigrams_.resize(kTrigramCount);
  for_each_trigram(text, [this](std::uint32_t trigram) {
    if (trigrams_[trigram]) return;
    trigrams_[trigram] = true;
    hashes_.push_back(entry_hash(EntryKind::kTrigram, trigram));
  });
}

void LogFilterBuilder::add_field(std::string_view key, std::string_view value) {
  if (!is_decimal_fraction(value)) hashes_.push_back(field_hash(key, value));
}

void LogFilterBuilder::add_instance(std::string_view instance) {
  hashes_.push_back(entry_hash(EntryKind::kInstance, crc32c(instance)));
}

void LogFilterBuilder::add_trace(std::string_view trace_id) {
  hashes_.push_back(entry_hash(EntryKind::kTrace, crc32c(trace_id)));
}

std::string LogFilterBuilder::finish() && { return make_bloom_filter(hashes_, 1); }

LogFilterProbe::LogFilterProbe(const LogQuery& query) {
  const auto require = [this](std::uint32_t trigram) { hashes_.push_back(entry_hash(EntryKind::kTrigram, trigram)); };
  for (const std::string& text : query.texts) for_each_trigram(text, require);
  for (const std::string& text : query.indexed_texts) for_each_trigram(text, require);
  for (const auto& [key, value] : query.fields) {
    if (!is_decimal_fraction(value)) hashes_.push_back(field_hash(key, value));
  }
  if (!query.instance.empty()) hashes_.push_back(entry_hash(EntryKind::kInstance, crc32c(query.instance)));
  if (query.trace_id.valid()) hashes_.push_back(entry_hash(EntryKind::kTrace, crc32c(query.trace_id.bytes())));
}

bool LogFilterProbe::admitted_by(std::string_view filter) const {
  return std::ranges::all_of(hashes_, [filter](std::uint64_t hash) { return bloom_filter_admits(filter, hash); });
}

}  // namespace skerry::platform::collector

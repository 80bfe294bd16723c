// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/storage/bloom_filter.h"

#include <algorithm>

namespace skerry::platform::collector {
namespace {

constexpr unsigned kFilterProbes = 5;
constexpr std::size_t kMinFilterBytes = 64;

std::size_t filter_bit(std::uint64_t hash, unsigned probe, std::size_t filter_bytes) {
  const auto mixed = static_cast<std::uint32_t>(hash + probe * (hash >> 32));
  return std::uint64_t{mixed} * (filter_bytes * 8) >> 32;
}

}  // namespace

std::string make_bloom_filter(std::span<const std::uint64_t> hashes, std::size_t bytes_per_entry) {
  std::string filter(std::max(hashes.size() * bytes_per_entry, kMinFilterBytes), '\0');
  for (const std::uint64_t hash : hashes) {
    for (unsigned probe = 0; probe < kFilterProbes; ++probe) {
      const std::size_t bit = filter_bit(hash, probe, filter.size());
      filter[bit / 8] = static_cast<char>(filter[bit / 8] | 1 << bit % 8);
    }
  }
  return filter;
}

bool bloom_filter_admits(std::string_view filter, std::uint64_t hash) {
  if (filter.empty()) return true;
  for (unsigned probe = 0; probe < kFilterProbes; ++probe) {
    const std::size_t bit = filter_bit(hash, probe, filter.size());
    if ((filter[bit / 8] >> bit % 8 & 1) == 0) return false;
  }
  return true;
}

}  // namespace skerry::platform::collector

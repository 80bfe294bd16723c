// SPDX-License-Identifier: Apache-2.0
//
// A Bloom filter in a string. One byte for each entry gives 2 % false positives, and two bytes give 0.14 %. Log blocks
// store such filters, so the choice of bits is part of their file format.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

namespace skerry::platform::collector {

/// All 64 bits of the hashes must be well mixed.
std::string make_bloom_filter(std::span<const std::uint64_t> hashes, std::size_t bytes_per_entry);

/// False only if the hash was not among those of the filter. An empty filter admits every hash.
bool bloom_filter_admits(std::string_view filter, std::uint64_t hash);

}  // namespace skerry::platform::collector

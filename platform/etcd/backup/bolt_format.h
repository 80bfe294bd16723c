// SPDX-License-Identifier: Apache-2.0
//
// Constants and layout of the bbolt file format. Integers are little-endian.
//
//   page     id u64, kind u16, elements u16, further pages that belong to it u32; then the elements
//   leaf     flags u32, offset of the key from here u32, its size u32, the value's size u32; the value follows the key
//   branch   offset of the key from here u32, its size u32, the page below u64
//   meta     magic u32, version u32, page size u32, flags u32, root of the bucket of buckets u64, sequence u64, page of
//            the free list u64, number of pages u64, transaction u64, FNV-1a of what is before u64
//   bucket   the value of a leaf element with kBucketFlag: root page u64, sequence u64; when the root is 0, a page
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace skerry::platform::etcd::bolt {

inline constexpr std::uint16_t kBranch = 0x01;
inline constexpr std::uint16_t kLeaf = 0x02;
inline constexpr std::uint16_t kMeta = 0x04;
inline constexpr std::uint16_t kFreeList = 0x10;
inline constexpr std::uint32_t kBucketFlag = 0x01;
inline constexpr std::uint32_t kMagic = 0xED0CDAED;
inline constexpr std::uint32_t kVersion = 2;

inline constexpr std::size_t kPageHeadBytes = 16;
inline constexpr std::size_t kElementBytes = 16;
inline constexpr std::size_t kMetaBytes = 64;
inline constexpr std::size_t kBucketHeadBytes = 16;

constexpr std::uint64_t fnv1a(std::string_view bytes) {
  std::uint64_t hash = 0xcbf29ce484222325;
  for (const char byte : bytes) hash = (hash ^ static_cast<unsigned char>(byte)) * 0x100000001b3;
  return hash;
}

}  // namespace skerry::platform::etcd::bolt

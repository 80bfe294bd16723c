// SPDX-License-Identifier: Apache-2.0
#include "skerry/discovery/directory/cache_file.h"

#include <algorithm>
#include <utility>

#include "skerry/base/json.h"
#include "skerry/disk/internal/replace_file.h"
#include "skerry/disk/posix_disk.h"

namespace skerry::discovery {
namespace {

constexpr std::size_t kMaxCacheFileBytes = std::size_t{256} << 20;

struct CachedEntry {
  std::string key;
  std::string value;
  bool ephemeral = false;
};
BOOST_DESCRIBE_STRUCT(CachedEntry, (), (key, value, ephemeral))

struct CachedListing {
  std::string source;
  std::vector<CachedEntry> entries;
  static constexpr std::array<std::string_view, 1> kRequiredFields{"entries"};
};
BOOST_DESCRIBE_STRUCT(CachedListing, (), (source, entries))

}  // namespace

Result<> write_cache_file(const std::filesystem::path& path, const std::string& source,
                          const std::vector<etcd::KeyValue>& entries) {
  CachedListing listing{.source = source};
  for (const etcd::KeyValue& entry : entries) listing.entries.push_back({entry.key, entry.value, entry.lease != 0});
  return disk::internal::replace_file(path, to_json(listing));
}

Result<std::vector<etcd::KeyValue>> read_cache_file(const std::filesystem::path& path, const std::string& source) {
  disk::PosixDisk disk;
  const Result<std::uint64_t> size = disk.size(path.string());
  if (!size) return fail(size.error());
  const Result<std::string> text = disk.read(path.string(), 0, std::min<std::uint64_t>(*size, kMaxCacheFileBytes + 1));
  if (!text) return fail(text.error());
  Result<CachedListing> listing = parse_json<CachedListing>(*text, {.bytes_max = kMaxCacheFileBytes});
  if (!listing) return fail(std::move(listing).error().annotate(path.string()));
  if (listing->source != source) return fail(Error::not_found("{} is from another registry", path.string()));
  std::vector<etcd::KeyValue> entries;
  for (CachedEntry& entry : listing->entries) {
    entries.push_back({.key = std::move(entry.key), .value = std::move(entry.value), .lease = entry.ephemeral ? 1 : 0});
  }
  return entries;
}

}  // namespace skerry::discovery

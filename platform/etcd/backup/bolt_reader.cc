// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <optional>

#include "platform/etcd/backup/bolt_file.h"
#include "platform/etcd/backup/bolt_format.h"
#include "skerry/base/byte_order.h"

namespace skerry::platform::etcd {
namespace {

using namespace bolt;

// Far more than a file of any size has.
constexpr int kMaxDepth = 32;
constexpr std::size_t kMaxPageBytes = 65536;

struct Meta {
  std::size_t page_bytes = 0;
  std::uint64_t root = 0;
  std::uint64_t transaction = 0;
};

std::optional<Meta> read_meta(std::string_view file, std::size_t at) {
  if (file.size() < at + kPageHeadBytes + kMetaBytes) return std::nullopt;
  std::string_view rest = file.substr(at + kPageHeadBytes, kMetaBytes);
  const std::uint64_t checksum = fnv1a(rest.substr(0, kMetaBytes - sizeof(std::uint64_t)));
  const auto magic = take_integer<std::uint32_t>(rest);
  const auto version = take_integer<std::uint32_t>(rest);
  if (magic != kMagic || version != kVersion) return std::nullopt;
  Meta meta;
  meta.page_bytes = take_integer<std::uint32_t>(rest);
  take_integer<std::uint32_t>(rest);  // flags
  meta.root = take_integer<std::uint64_t>(rest);
  take_integer<std::uint64_t>(rest);  // sequence
  take_integer<std::uint64_t>(rest);  // free list
  take_integer<std::uint64_t>(rest);  // pages
  meta.transaction = take_integer<std::uint64_t>(rest);
  const bool is_whole = take_integer<std::uint64_t>(rest) == checksum;
  const bool is_possible = meta.page_bytes >= kPageHeadBytes + kMetaBytes && meta.page_bytes <= kMaxPageBytes;
  return is_whole && is_possible ? std::optional(meta) : std::nullopt;
}

std::unexpected<Error> damaged(std::string_view what) {
  return fail(Error::data_loss("the database file is damaged: {}", what));
}

}  // namespace

struct BoltReader::Element {
  std::uint32_t flags = 0;
  std::uint64_t page = 0;
  std::string_view key;
  std::string_view value;

  /// The element at an index of a page, which has that many.
  static std::optional<Element> read(std::string_view page, std::size_t index, bool is_leaf) {
    const std::size_t at = kPageHeadBytes + index * kElementBytes;
    if (page.size() < at + kElementBytes) return std::nullopt;
    std::string_view rest = page.substr(at);
    Element element;
    if (is_leaf) element.flags = take_integer<std::uint32_t>(rest);
    const std::size_t offset = take_integer<std::uint32_t>(rest);
    const std::size_t key_bytes = take_integer<std::uint32_t>(rest);
    const std::size_t value_bytes = is_leaf ? take_integer<std::uint32_t>(rest) : 0;
    if (!is_leaf) element.page = take_integer<std::uint64_t>(rest);
    if (page.size() < at + offset + key_bytes + value_bytes) return std::nullopt;
    element.key = page.substr(at + offset, key_bytes);
    element.value = page.substr(at + offset + key_bytes, value_bytes);
    return element;
  }
};

// Each page of a tree is met once. In a damaged file pages may refer to each other in circles.
struct BoltReader::Walk {
  const Visit& visit;
  std::size_t pages_left;
};

Result<BoltReader> BoltReader::open(std::string_view file) {
  // The second meta is one page further, and the first one, which says how long a page is, may be the damaged one.
  std::optional<Meta> newest = read_meta(file, 0);
  for (std::size_t page = newest ? newest->page_bytes : 1024; page <= kMaxPageBytes; page *= 2) {
    const std::optional<Meta> second = read_meta(file, page);
    if (second && (!newest || second->transaction > newest->transaction)) newest = second;
    if (newest) break;
  }
  if (!newest) return fail(Error::data_loss("this is no database file of etcd, or its beginning is damaged"));
  BoltReader reader;
  reader.file_ = file;
  reader.page_bytes_ = newest->page_bytes;
  reader.root_ = newest->root;
  return reader;
}

Result<std::string_view> BoltReader::page(std::uint64_t id) const {
  if (id >= file_.size() / page_bytes_) return damaged("it refers to a page beyond its end");
  const std::string_view from = file_.substr(id * page_bytes_);
  std::string_view rest = from.substr(sizeof(std::uint64_t) + 2 * sizeof(std::uint16_t));
  const std::size_t pages = std::size_t{take_integer<std::uint32_t>(rest)} + 1;
  return from.substr(0, std::min(from.size(), pages * page_bytes_));
}

Result<> BoltReader::visit_page(std::string_view page, Walk& walk, int depth) const {
  if (page.size() < kPageHeadBytes) return damaged("a page is cut off");
  std::string_view rest = page.substr(sizeof(std::uint64_t));
  const auto kind = take_integer<std::uint16_t>(rest);
  const std::size_t elements = take_integer<std::uint16_t>(rest);
  if (kind != kLeaf && kind != kBranch) return damaged("a page of a tree is none");
  if (depth == kMaxDepth || walk.pages_left-- == 0) return damaged("a tree has no end");
  for (std::size_t i = 0; i < elements; ++i) {
    const std::optional<Element> element = Element::read(page, i, kind == kLeaf);
    if (!element) return damaged("an entry reaches beyond its page");
    if (kind == kBranch) {
      const Result<std::string_view> below = this->page(element->page);
      if (!below) return fail(below.error());
      if (auto visited = visit_page(*below, walk, depth + 1); !visited) return visited;
    } else if (auto visited = walk.visit(element->key, element->value); !visited) {
      return visited;
    }
  }
  return {};
}

Result<> BoltReader::visit_bucket(std::string_view header, const Visit& visit) const {
  if (header.size() < kBucketHeadBytes) return damaged("a bucket is none");
  std::string_view rest = header;
  const auto root = take_integer<std::uint64_t>(rest);
  // A small bucket is kept in its entry.
  Walk walk{visit, file_.size() / page_bytes_};
  if (root == 0) return visit_page(header.substr(kBucketHeadBytes), walk, 0);
  const Result<std::string_view> first = page(root);
  if (!first) return fail(first.error());
  return visit_page(*first, walk, 0);
}

Result<> BoltReader::visit(std::string_view bucket, const Visit& visit) const {
  const Result<std::string_view> buckets = page(root_);
  if (!buckets) return fail(buckets.error());
  std::optional<std::string_view> header;
  const Visit find = [&](std::string_view name, std::string_view value) -> Result<> {
    if (name == bucket) header = value;
    return {};
  };
  Walk walk{find, file_.size() / page_bytes_};
  auto found = visit_page(*buckets, walk, 0);
  if (!found || !header) return found;
  return visit_bucket(*header, visit);
}

}  // namespace skerry::platform::etcd

// SPDX-License-Identifier: Apache-2.0
#include "platform/etcd/backup/bolt_file.h"

#include <algorithm>
#include <optional>

#include "platform/etcd/backup/bolt_format.h"
#include "skerry/base/byte_order.h"
#include "skerry/base/check.h"

namespace skerry::platform::etcd {
namespace {

using namespace bolt;

// The trees follow two meta pages, the free list and the root bucket.
constexpr std::uint64_t kFreeListPage = 2;
constexpr std::uint64_t kRootPage = 3;
constexpr std::uint64_t kFirstTreePage = 4;

/// Builds one tree page.
class PageBuilder {
 public:
  explicit PageBuilder(std::uint16_t kind) : kind_(kind) {}

  std::size_t size_bytes() const { return kPageHeadBytes + elements_.size() * kElementBytes + data_.size(); }
  bool has_room(std::size_t more_bytes) const { return size_bytes() + kElementBytes + more_bytes <= kBoltPageBytes; }
  bool empty() const { return elements_.empty(); }

  void add_leaf(std::string_view key, std::string_view value, std::uint32_t flags = 0) {
    elements_.push_back({flags, data_.size(), key.size(), value.size()});
    data_.append(key).append(value);
  }
  void add_branch(std::string_view key, std::uint64_t page) {
    elements_.push_back({page, data_.size(), key.size(), 0});
    data_ += key;
  }

  /// Appends the page and returns the number of page slots used; a large entry needs several.
  std::uint64_t write(std::uint64_t id, std::string& out) const {
    const std::uint64_t pages = (size_bytes() + kBoltPageBytes - 1) / kBoltPageBytes;
    const std::size_t end = out.size() + pages * kBoltPageBytes;
    append_integer(out, id);
    append_integer(out, kind_);
    append_integer(out, static_cast<std::uint16_t>(elements_.size()));
    append_integer(out, static_cast<std::uint32_t>(pages - 1));
    for (std::size_t i = 0; i < elements_.size(); ++i) write_element(i, out);
    out += data_;
    out.resize(end);
    return pages;
  }

 private:
  struct Element {
    std::uint64_t flags_or_page;
    std::size_t offset;
    std::size_t key_bytes;
    std::size_t value_bytes;
  };

  void write_element(std::size_t i, std::string& out) const {
    const Element& element = elements_[i];
    const std::size_t offset = (elements_.size() - i) * kElementBytes + element.offset;
    if (kind_ == kLeaf) append_integer(out, static_cast<std::uint32_t>(element.flags_or_page));
    append_integer(out, static_cast<std::uint32_t>(offset));
    append_integer(out, static_cast<std::uint32_t>(element.key_bytes));
    if (kind_ == kLeaf) append_integer(out, static_cast<std::uint32_t>(element.value_bytes));
    if (kind_ == kBranch) append_integer(out, element.flags_or_page);
  }

  std::uint16_t kind_;
  std::vector<Element> elements_;
  std::string data_;
};

void write_meta(std::uint64_t transaction, std::uint64_t pages, std::string& out) {
  const std::size_t end = out.size() + kBoltPageBytes;
  append_integer(out, transaction);  // the first meta is page 0, the second page 1
  append_integer(out, kMeta);
  out.append(kPageHeadBytes - sizeof(std::uint64_t) - sizeof(std::uint16_t), '\0');
  const std::size_t begin = out.size();
  for (const std::uint32_t field : {kMagic, kVersion, static_cast<std::uint32_t>(kBoltPageBytes), std::uint32_t{0}})
    append_integer(out, field);
  for (const std::uint64_t field : {kRootPage, std::uint64_t{0}, kFreeListPage, pages, transaction})
    append_integer(out, field);
  append_integer(out, fnv1a(std::string_view(out).substr(begin)));
  out.resize(end);
}

// Far deeper than any valid tree.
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

// ---- trees

bool BoltPages::next(std::string& out) {
  if (roots_.size() == buckets_.size()) return false;
  const bool has_more = has_pending_ || next_entry_ < buckets_[roots_.size()].size;
  // A bucket without entries has one empty page.
  if (has_more || level_.empty()) {
    add_leaf(out);
  } else {
    add_branches(out);
  }
  return true;
}

void BoltPages::add_leaf(std::string& out) {
  const BoltBucket& bucket = buckets_[roots_.size()];
  PageBuilder page(kLeaf);
  std::string first_key;
  while (has_pending_ || next_entry_ < bucket.size) {
    if (!has_pending_) pending_ = bucket.entry(next_entry_++);
    has_pending_ = true;
    const auto& [key, value] = pending_;
    if (!page.empty() && !page.has_room(key.size() + value.size())) break;
    if (page.empty()) first_key = key;
    page.add_leaf(key, value);
    has_pending_ = false;
  }
  level_.push_back({std::move(first_key), next_page_});
  next_page_ += page.write(next_page_, out);
}

// Adds levels of branch pages until only the root remains.
void BoltPages::add_branches(std::string& out) {
  while (level_.size() > 1) {
    std::vector<Child> above;
    for (std::size_t i = 0; i < level_.size();) {
      above.push_back({level_[i].first_key, next_page_});
      PageBuilder page(kBranch);
      // Take at least two children, or a tree with long keys would never converge to a root.
      for (int children = 0; i < level_.size() && (children < 2 || page.has_room(level_[i].first_key.size())); ++i) {
        page.add_branch(level_[i].first_key, level_[i].page);
        ++children;
      }
      next_page_ += page.write(next_page_, out);
    }
    level_ = std::move(above);
  }
  roots_.push_back(level_.front().page);
  level_.clear();
  next_entry_ = 0;
}

// ---- the file

BoltWriter::BoltWriter(std::vector<BoltBucket> buckets)
    : buckets_(std::move(buckets)), body_(buckets_, kFirstTreePage) {
  BoltPages plan(buckets_, kFirstTreePage);
  for (std::string pages; plan.next(pages);) pages.clear();
  size_bytes_ = plan.next_page() * kBoltPageBytes;
  write_meta(0, plan.next_page(), head_);
  write_meta(1, plan.next_page(), head_);
  PageBuilder(kFreeList).write(kFreeListPage, head_);
  PageBuilder root(kLeaf);
  for (std::size_t i = 0; i < buckets_.size(); ++i) {
    std::string value;
    append_integer(value, plan.roots()[i]);
    append_integer(value, std::uint64_t{0});
    root.add_leaf(buckets_[i].name, value, kBucketFlag);
  }
  const std::uint64_t root_pages = root.write(kRootPage, head_);
  SKERRY_CHECK(root_pages == 1, "too many buckets for one page");
}

bool BoltWriter::next(std::string& out) {
  if (head_.empty()) return body_.next(out);
  out += std::exchange(head_, {});
  return true;
}

// ---- reading

struct BoltReader::Element {
  std::uint32_t flags = 0;
  std::uint64_t page = 0;
  std::string_view key;
  std::string_view value;

  /// Reads element `index`, which must be below the page's element count.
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

// Limits the pages visited: a valid tree reaches each page once, but a damaged file may contain cycles.
struct BoltReader::Walk {
  const Visit& visit;
  std::size_t pages_left;
};

Result<BoltReader> BoltReader::open(std::string_view file) {
  // The second meta page follows the first. If the first is damaged, the page size is unknown, so try each size.
  std::optional<Meta> newest = read_meta(file, 0);
  for (std::size_t page = newest ? newest->page_bytes : 1024; page <= kMaxPageBytes; page *= 2) {
    const std::optional<Meta> second = read_meta(file, page);
    if (second && (!newest || second->transaction > newest->transaction)) newest = second;
    if (newest) break;
  }
  if (!newest) return fail(Error::data_loss("the file is not an etcd database, or its header is damaged"));
  BoltReader reader;
  reader.file_ = file;
  reader.page_bytes_ = newest->page_bytes;
  reader.root_ = newest->root;
  return reader;
}

Result<std::string_view> BoltReader::page(std::uint64_t id) const {
  if (id >= file_.size() / page_bytes_) return damaged("a page reference points past the end of the file");
  const std::string_view from = file_.substr(id * page_bytes_);
  std::string_view rest = from.substr(sizeof(std::uint64_t) + 2 * sizeof(std::uint16_t));
  const std::size_t pages = std::size_t{take_integer<std::uint32_t>(rest)} + 1;
  return from.substr(0, std::min(from.size(), pages * page_bytes_));
}

Result<> BoltReader::visit_page(std::string_view page, Walk& walk, int depth) const {
  if (page.size() < kPageHeadBytes) return damaged("truncated page");
  std::string_view rest = page.substr(sizeof(std::uint64_t));
  const auto kind = take_integer<std::uint16_t>(rest);
  const std::size_t elements = take_integer<std::uint16_t>(rest);
  if (kind != kLeaf && kind != kBranch) return damaged("a tree page is neither a leaf nor a branch");
  if (depth == kMaxDepth || walk.pages_left-- == 0) return damaged("a tree is too deep or contains a cycle");
  for (std::size_t i = 0; i < elements; ++i) {
    const std::optional<Element> element = Element::read(page, i, kind == kLeaf);
    if (!element) return damaged("an entry extends past the end of its page");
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
  if (header.size() < kBucketHeadBytes) return damaged("truncated bucket header");
  std::string_view rest = header;
  const auto root = take_integer<std::uint64_t>(rest);
  // A small bucket is stored inline in its entry.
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

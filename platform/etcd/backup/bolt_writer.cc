// SPDX-License-Identifier: Apache-2.0
#include "platform/etcd/backup/bolt_file.h"
#include "platform/etcd/backup/bolt_format.h"
#include "skerry/base/byte_order.h"
#include "skerry/base/check.h"

namespace skerry::platform::etcd {
namespace {

using namespace bolt;

// Before the trees: two metas, the free list, and the bucket of buckets.
constexpr std::uint64_t kFreeListPage = 2;
constexpr std::uint64_t kRootPage = 3;
constexpr std::uint64_t kFirstTreePage = 4;

/// A page of a tree while elements are added.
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

  /// Appends the page, and gives how many places it takes: a large entry has more than one.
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

// One level above the pages that have none, until there is one page: the root.
void BoltPages::add_branches(std::string& out) {
  while (level_.size() > 1) {
    std::vector<Child> above;
    for (std::size_t i = 0; i < level_.size();) {
      above.push_back({level_[i].first_key, next_page_});
      PageBuilder page(kBranch);
      // Two at least, or a tree of long keys would never end.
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

}  // namespace skerry::platform::etcd

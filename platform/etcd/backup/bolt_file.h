// SPDX-License-Identifier: Apache-2.0
//
// The bbolt file format (https://github.com/etcd-io/bbolt), which etcd uses for its store and snapshots: named buckets
// of keys and values in B+ trees of pages. BoltWriter streams such a file from start to end, without a temporary file
// or an in-memory copy; BoltReader iterates over the entries of a file. Pure.
//
//   BoltWriter writer({{.name = "key", .size = 3, .entry = [&](std::size_t i) { return entries[i]; }}});
//   std::string pages;
//   while (writer.next(pages)) { send(pages); pages.clear(); }
//
//   auto reader = BoltReader::open(bytes);
//   reader->visit("key", [&](std::string_view key, std::string_view value) { ... return Result<>(); });
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "skerry/base/result.h"

namespace skerry::platform::etcd {

/// Of the files that are written. Those read say theirs.
inline constexpr std::size_t kBoltPageBytes = 4096;

struct BoltBucket {
  using Entry = std::pair<std::string, std::string>;  // key and value

  std::string name;
  std::size_t size = 0;
  /// The entry at an index below `size`, in the order of the keys. Gives the same every time.
  std::function<Entry(std::size_t index)> entry;
};

/// The tree pages of buckets, one after the other.
class BoltPages {
 public:
  /// What a tree's inner page knows of a page below.
  struct Child {
    std::string first_key;
    std::uint64_t page;
  };

  /// The buckets outlive it.
  BoltPages(const std::vector<BoltBucket>& buckets, std::uint64_t first_page)
      : buckets_(buckets), next_page_(first_page) {}

  /// Appends some pages; false after the last one.
  bool next(std::string& out);
  std::uint64_t next_page() const { return next_page_; }
  /// The root page of each bucket that is complete.
  const std::vector<std::uint64_t>& roots() const { return roots_; }

 private:
  void add_leaf(std::string& out);
  void add_branches(std::string& out);

  const std::vector<BoltBucket>& buckets_;
  std::uint64_t next_page_;
  std::vector<std::uint64_t> roots_;
  std::size_t next_entry_ = 0;  // of the bucket at hand
  std::vector<Child> level_;    // its pages that have no page above them yet
  BoltBucket::Entry pending_;   // taken, but for the next page
  bool has_pending_ = false;
};

class BoltWriter {
 public:
  /// `buckets` in the order of their names. Goes through all entries once, to learn where each page will be.
  explicit BoltWriter(std::vector<BoltBucket> buckets);
  BoltWriter(const BoltWriter&) = delete;
  BoltWriter& operator=(const BoltWriter&) = delete;

  std::uint64_t size_bytes() const { return size_bytes_; }
  /// Appends the next pages; false after the last one.
  bool next(std::string& out);

 private:
  const std::vector<BoltBucket> buckets_;
  std::uint64_t size_bytes_ = 0;
  std::string head_;
  BoltPages body_;
};

class BoltReader {
 public:
  using Visit = std::function<Result<>(std::string_view key, std::string_view value)>;

  /// The bytes outlive the reader. DataLoss when they are not a whole file of this format.
  static Result<BoltReader> open(std::string_view file);

  /// Calls `visit` with each entry of the bucket in the order of the keys; not at all when there is no such bucket.
  /// Errors: DataLoss for damaged pages, and what `visit` fails with.
  Result<> visit(std::string_view bucket, const Visit& visit) const;

 private:
  struct Element;
  struct Walk;

  Result<std::string_view> page(std::uint64_t id) const;
  Result<> visit_page(std::string_view page, Walk& walk, int depth) const;
  Result<> visit_bucket(std::string_view header, const Visit& visit) const;

  std::string_view file_;
  std::size_t page_bytes_ = 0;
  std::uint64_t root_ = 0;
};

}  // namespace skerry::platform::etcd

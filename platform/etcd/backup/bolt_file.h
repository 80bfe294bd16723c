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

/// Page size for writing. Files being read specify their own.
inline constexpr std::size_t kBoltPageBytes = 4096;

struct BoltBucket {
  using Entry = std::pair<std::string, std::string>;  // key and value

  std::string name;
  std::size_t size = 0;
  /// Returns the entry at an index below `size`, in key order. Must be deterministic.
  std::function<Entry(std::size_t index)> entry;
};

/// Generates the buckets' tree pages sequentially.
class BoltPages {
 public:
  /// A branch page's reference to a child page.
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
  std::size_t next_entry_ = 0;  // in the current bucket
  std::vector<Child> level_;    // its pages that have no parent yet
  BoltBucket::Entry pending_;   // already fetched; belongs to the next page
  bool has_pending_ = false;
};

class BoltWriter {
 public:
  /// `buckets` must be sorted by name. Makes one pass over all entries to compute the page layout.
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

  /// `file` must outlive the reader. Returns DataLoss if it is not a complete bbolt file.
  static Result<BoltReader> open(std::string_view file);

  /// Calls `visit` for each entry of the bucket in key order; no-op if the bucket does not exist. Errors: DataLoss for
  /// corrupt pages, and any error from `visit`.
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

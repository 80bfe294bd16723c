// SPDX-License-Identifier: Apache-2.0
//
// A file of SQLite on a simulated disk. Unlike those of disk::MemoryDisk, it takes writes at any offset, and a sync
// costs only what has changed.
#pragma once

#include <array>
#include <cstddef>
#include <map>
#include <memory>
#include <span>
#include <string_view>
#include <vector>

namespace skerry::platform::simulator {

class PagedFile {
 public:
  static constexpr std::size_t kSectorBytes = 512;

  std::size_t size() const { return size_; }
  /// What lies beyond the end reads as zeros.
  void read(std::size_t offset, std::span<char> out) const;
  void write(std::size_t offset, std::string_view bytes);
  /// Durable at once.
  void truncate(std::size_t size);
  void sync();
  /// Keeps all writes since the last sync, none, or a random choice of their sectors.
  void lose_power();

 private:
  static constexpr std::size_t kPageBytes = 4096;
  using Page = std::array<char, kPageBytes>;

  /// A null page has only zeros.
  std::vector<std::unique_ptr<Page>> pages_;
  /// The durable content of the pages that have changed.
  std::map<std::size_t, std::unique_ptr<Page>> before_;
  std::size_t size_ = 0;
  std::size_t durable_size_ = 0;
};

}  // namespace skerry::platform::simulator

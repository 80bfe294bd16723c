// SPDX-License-Identifier: Apache-2.0
#include "platform/simulator_engine/stage/paged_file.h"

#include <algorithm>
#include <cstring>

#include "skerry/base/ids.h"

namespace skerry::platform::simulator {

void PagedFile::read(std::size_t offset, std::span<char> out) const {
  while (!out.empty()) {
    const std::size_t index = offset / kPageBytes;
    const std::size_t length = std::min(out.size(), kPageBytes - offset % kPageBytes);
    if (index < pages_.size() && pages_[index]) {
      std::memcpy(out.data(), pages_[index]->data() + offset % kPageBytes, length);
    } else {
      std::memset(out.data(), 0, length);
    }
    offset += length;
    out = out.subspan(length);
  }
}

void PagedFile::write(std::size_t offset, std::string_view bytes) {
  size_ = std::max(size_, offset + bytes.size());
  pages_.resize((size_ + kPageBytes - 1) / kPageBytes);
  while (!bytes.empty()) {
    std::unique_ptr<Page>& page = pages_[offset / kPageBytes];
    if (const auto [old, is_first] = before_.try_emplace(offset / kPageBytes); is_first) {
      old->second = std::move(page);
      page = old->second ? std::make_unique<Page>(*old->second) : std::make_unique<Page>();
    }
    const std::size_t length = bytes.copy(page->data() + offset % kPageBytes, kPageBytes - offset % kPageBytes);
    offset += length;
    bytes.remove_prefix(length);
  }
}

void PagedFile::truncate(std::size_t size) {
  size_ = size;
  durable_size_ = std::min(durable_size_, size);
  pages_.resize((size + kPageBytes - 1) / kPageBytes);
  before_.erase(before_.lower_bound(pages_.size()), before_.end());
  const std::size_t used = size % kPageBytes;
  if (used != 0 && pages_.back()) std::memset(pages_.back()->data() + used, 0, kPageBytes - used);
}

void PagedFile::sync() {
  before_.clear();
  durable_size_ = size_;
}

void PagedFile::lose_power() {
  constexpr std::uint64_t kHalves = 2;
  static constexpr Page kZeros{};
  const std::uint64_t kept_halves = random_below(kHalves + 1);
  for (const auto& [index, old] : before_) {
    for (std::size_t at = 0; at < kPageBytes; at += kSectorBytes) {
      if (random_below(kHalves) < kept_halves) continue;
      std::memcpy(pages_[index]->data() + at, (old ? *old : kZeros).data() + at, kSectorBytes);
    }
  }
  truncate(kept_halves == 0 ? durable_size_ : size_);
  sync();
}

}  // namespace skerry::platform::simulator

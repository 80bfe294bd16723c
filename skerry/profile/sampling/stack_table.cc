// SPDX-License-Identifier: Apache-2.0
#include "skerry/profile/sampling/stack_table.h"

#include <sys/mman.h>

#include <algorithm>
#include <memory>

namespace skerry::profile {

void* map_sparse_memory(std::size_t bytes) noexcept {
  void* memory = ::mmap(nullptr, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
  if (memory == MAP_FAILED) return nullptr;
  ::madvise(memory, bytes, MADV_NOHUGEPAGE);
  return memory;
}

StackTable::StackTable(std::size_t max_bytes) noexcept
    : memory_(static_cast<std::byte*>(map_sparse_memory(max_bytes))), max_bytes_(memory_ != nullptr ? max_bytes : 0) {}

StackTable::~StackTable() {
  if (memory_ != nullptr) ::munmap(memory_, max_bytes_);
}

StackTable::Stack& StackTable::find_or_add(const StackSample& sample) noexcept {
  const auto code = std::span(sample.code).first(sample.depth);
  const std::string_view route(sample.route.data(), sample.route_bytes);
  std::uint64_t hash = std::hash<std::string_view>()(route);
  for (const std::uintptr_t address : code) hash = (hash ^ address) * 0x9e3779b97f4a7c15U;
  std::atomic<Stack*>& bucket = buckets_[(hash >> 40U) % buckets_.size()];
  for (Stack* stack = bucket.load(); stack != nullptr; stack = stack->next) {
    if (std::ranges::equal(stack->code, code) && stack->route == route) return *stack;
  }

  const std::size_t bytes = sizeof(Stack) + code.size_bytes() + ((route.size() + 7) / 8 * 8);
  const std::size_t offset = used_bytes_.fetch_add(bytes);
  if (offset + bytes > max_bytes_) return overflow_;
  Stack* stack = std::construct_at(reinterpret_cast<Stack*>(memory_ + offset));
  auto* own_code = reinterpret_cast<std::uintptr_t*>(stack + 1);
  auto* own_route = reinterpret_cast<char*>(std::ranges::copy(code, own_code).out);
  std::ranges::copy(route, own_route);
  stack->code = {own_code, code.size()};
  stack->route = {own_route, route.size()};
  stack->next = bucket.load();
  while (!bucket.compare_exchange_weak(stack->next, stack)) continue;
  return *stack;
}

void StackTable::for_each(const std::function<void(const Stack&)>& visit) const {
  for (const std::atomic<Stack*>& bucket : buckets_) {
    for (const Stack* stack = bucket.load(); stack != nullptr; stack = stack->next) visit(*stack);
  }
  visit(overflow_);
}

}  // namespace skerry::profile

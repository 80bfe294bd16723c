// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/internal/running_task.h"

#include <algorithm>
#include <array>
#include <cstring>
#include <string>

#include "skerry/async/diagnostics/task_layout.h"

namespace skerry::internal {
namespace {

// A frame starts with its resume and destroy functions, and its promise with the link to its awaiter.
constexpr std::size_t kFrameHeadBytes = 2 * sizeof(void*);
constexpr int kMaxTracedScopes = 16;
constexpr int kMaxTracedValues = 64;

std::uintptr_t awaiter_of(SafeMemory& memory, std::uintptr_t promise) {
  return memory.read(memory.read(promise) + kTaskLayout.parent);
}

// Given an `object` in one of the frames, leaves out the frames that this one awaits.
std::size_t store_chain(SafeMemory& memory, std::uintptr_t promise, std::span<std::uintptr_t> into,
                        std::uintptr_t object = 0) {
  std::size_t size = 0;
  std::uintptr_t nearest = 0;
  for (std::size_t i = 0; promise != 0 && i < into.size(); ++i, promise = awaiter_of(memory, promise)) {
    const std::uintptr_t code = memory.read(promise - kFrameHeadBytes);
    if (code == 0) break;
    if (promise < object && promise > nearest) {
      nearest = promise;
      size = 0;
    }
    into[size++] = code;
  }
  return size;
}

// For callers that interrupt nothing.
struct PlainMemory {
  template <class T = std::uintptr_t>
  T read(std::uintptr_t address) const {
    T value;
    std::memcpy(&value, reinterpret_cast<const void*>(address), sizeof value);  // NOLINT(performance-no-int-to-ptr)
    return value;
  }
};

template <class Memory>
std::uintptr_t request_label_of(Memory& memory, std::uintptr_t fiber) {
  std::uintptr_t value = memory.read(fiber + kTaskLayout.innermost);
  for (int i = 0; value != 0 && i < kMaxTracedValues; ++i, value = memory.read(value + kTaskLayout.outer)) {
    if (memory.template read<ValueKind>(value + kTaskLayout.kind) == ValueKind::kRequestLabel) {
      return memory.read(value + kTaskLayout.value);
    }
  }
  return 0;
}

std::size_t store_route(SafeMemory& memory, std::uintptr_t address, std::span<char> into) {
  const auto label = memory.read<RequestLabel::Text>(address);
  alignas(std::string) std::array<std::byte, sizeof(std::string)> bytes{};
  if (!memory.copy(reinterpret_cast<std::uintptr_t>(label.route), bytes)) return 0;
  const auto& route = *reinterpret_cast<const std::string*>(bytes.data());
  if (route.empty() || label.method_size >= into.size()) return 0;
  const std::span<char> method = into.first(label.method_size);
  into[method.size()] = ' ';
  const std::span<char> rest = into.subspan(method.size() + 1, std::min(route.size(), into.size() - method.size() - 1));
  const bool copied = memory.copy(reinterpret_cast<std::uintptr_t>(label.method), std::as_writable_bytes(method)) &&
                      memory.copy(reinterpret_cast<std::uintptr_t>(route.data()), std::as_writable_bytes(rest));
  return copied ? method.size() + 1 + rest.size() : 0;
}

}  // namespace

bool resumes_tasks(std::uintptr_t function) noexcept { return TaskLayout::is_step_function(function); }

std::string_view running_request_method() noexcept {
  const PlainMemory memory;
  auto fiber = reinterpret_cast<std::uintptr_t>(Fiber::current());
  if (fiber == 0 && blocking_call_of_thread.values != nullptr)
    fiber = reinterpret_cast<std::uintptr_t>(blocking_call_of_thread.values) - TaskLayout::kValues;
  while (fiber != 0) {
    if (const std::uintptr_t address = request_label_of(memory, fiber)) {
      const auto label = memory.read<RequestLabel::Text>(address);
      return {label.method, label.method_size};
    }
    const std::uintptr_t scope = memory.read(fiber + kTaskLayout.scope);
    fiber = scope != 0 ? memory.read(scope + kTaskLayout.scope_fiber) : 0;
  }
  return {};
}

TaskTrace trace_running_task(SafeMemory& memory, std::uintptr_t coroutine, std::span<std::uintptr_t> awaiters,
                             std::span<char> route) noexcept {
  auto fiber = reinterpret_cast<std::uintptr_t>(Fiber::current());
  std::uintptr_t promise = coroutine != 0 ? awaiter_of(memory, coroutine + kFrameHeadBytes) : 0;
  if (fiber == 0) {
    if (blocking_call_of_thread.values == nullptr) return {};
    fiber = reinterpret_cast<std::uintptr_t>(blocking_call_of_thread.values) - TaskLayout::kValues;
    promise = memory.read(fiber + TaskLayout::kWaitingFrame);
  }
  const std::size_t own = store_chain(memory, promise, awaiters);
  std::size_t size = own;
  for (int i = 0; i <= kMaxTracedScopes; ++i) {
    if (const std::uintptr_t label = request_label_of(memory, fiber)) return {size, store_route(memory, label, route)};
    const std::uintptr_t scope = memory.read(fiber + kTaskLayout.scope);
    if (scope == 0) break;
    fiber = memory.read(scope + kTaskLayout.scope_fiber);
    size += store_chain(memory, memory.read(fiber + TaskLayout::kWaitingFrame), awaiters.subspan(size), scope);
  }
  // Outside a request, the owners of scopes are the same few for all tasks.
  return {own, 0};
}

}  // namespace skerry::internal

// SPDX-License-Identifier: Apache-2.0
#include "skerry/profile/sampling/stack_sample.h"

#include <algorithm>
#include <span>

#include "skerry/async/internal/running_task.h"
#include "skerry/profile/sampling/unwinder.h"

namespace skerry::profile {
namespace {

// The registers that a call preserves, and then that of the first argument.
#if defined(__aarch64__)
constexpr std::array<std::size_t, 11> kLikelyRegisters{19, 20, 21, 22, 23, 24, 25, 26, 27, 28, 0};
#else
constexpr std::array<std::size_t, 7> kLikelyRegisters{3, 14, 15, 12, 13, 6, 5};
#endif
// Frames beyond kMaxSampledFrames are walked only to reach the coroutine.
constexpr std::size_t kMaxWalkedFrames = 512;
constexpr std::size_t kMaxSearchedStackBytes = 16 * 1024;
// Each candidate costs a system call. Sanitizers keep many more pointers on the stack.
#if defined(SKERRY_SANITIZED)
constexpr int kMaxCandidates = 1024;
#else
constexpr int kMaxCandidates = 48;
#endif

// A running coroutine has the address of its frame in a register or on the stack, and that frame starts with the
// address of the running function. Recording the frame instead would slow down every await. Returns 0 if there is none.
std::uintptr_t coroutine_in(const NativeFrame& frame, internal::SafeMemory& memory) {
  if (frame.function == 0) return 0;
  const std::uintptr_t top = frame.registers[kStackPointer];
  int candidates = 0;
  const auto is_frame = [&](std::uintptr_t word) {
    const bool may_be_heap = word % sizeof(void*) == 0 && word > 0x10000 && word >> 48U == 0 &&
                             (word < top || word > top + kMaxSearchedStackBytes);
    return may_be_heap && ++candidates <= kMaxCandidates && memory.read(word) == frame.function;
  };
  for (const std::size_t number : kLikelyRegisters) {
    if (is_frame(frame.registers[number])) return frame.registers[number];
  }
  // Code that is not optimised saves its argument first, near the end.
  const std::size_t bytes = std::min<std::size_t>(frame.stack_end - top, kMaxSearchedStackBytes);
  for (std::size_t back = sizeof(void*); back <= bytes && candidates < kMaxCandidates; back += sizeof(void*)) {
    if (const std::uintptr_t word = memory.read(frame.stack_end - back); is_frame(word)) return word;
  }
  return 0;
}

}  // namespace

StackSample::StackSample(const ucontext_t& context, std::uintptr_t return_address) noexcept {
  internal::SafeMemory memory;
  Unwinder unwinder(context, memory);
  const std::uintptr_t stack_base = internal::blocking_call_of_thread.stack_base;
  std::uintptr_t coroutine = 0;
  // The last three frames. In a build that is not optimised, one frame lies between the worker's and the coroutine's.
  std::array<NativeFrame, 3> last;
  for (std::size_t i = 0; i < kMaxWalkedFrames && unwinder.next(last[i % 3]); ++i) {
    const NativeFrame& frame = last[i % 3];
    if (depth > 0 && stack_base != 0 && frame.stack_end > stack_base) break;
    if (depth > 0 && internal::resumes_tasks(frame.function)) {
      coroutine = coroutine_in(last[(i + 2) % 3], memory);
      if (coroutine == 0) {
        coroutine = coroutine_in(last[(i + 1) % 3], memory);
        if (coroutine != 0 && depth > 1 && code[depth - 1] == last[(i + 2) % 3].code) --depth;
      }
      break;
    }
    if (frame.code + 1 == return_address) depth = 0;
    if (depth < kMaxSampledFrames) code[depth++] = frame.code;
  }
  const auto awaiters = std::span(code).subspan(depth, kMaxSampledAwaiters);
  const internal::TaskTrace task = internal::trace_running_task(memory, coroutine, awaiters, route);
  for (std::uintptr_t& awaiter : awaiters.first(task.awaiters)) awaiter |= kAwaiterBit;
  depth += task.awaiters;
  route_bytes = task.route_bytes;
}

}  // namespace skerry::profile

// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/internal/live_view.h"

#include <fcntl.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <unwind.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <span>
#include <string_view>
#include <type_traits>

#include "skerry/async/diagnostics/code_place.h"
#include "skerry/async/diagnostics/panic_origin.h"
#include "skerry/async/diagnostics/signal_writer.h"
#include "skerry/async/diagnostics/task_layout.h"
#include "skerry/async/runtime.h"

namespace skerry::internal {
namespace {

std::atomic<Runtime*> shown_runtime{nullptr};

// Copying through a pipe cannot fault: write(2) rejects unmapped memory. Uses the raw syscall because sanitizers
// intercept the libc wrapper.
std::array<int, 2> copy_pipe{-1, -1};

std::size_t copy_memory(const void* from, std::span<std::byte> into) {
  const long written = ::syscall(SYS_write, copy_pipe[1], from, into.size());
  if (written <= 0) return 0;
  const ssize_t got = ::read(copy_pipe[0], into.data(), static_cast<std::size_t>(written));
  return got > 0 ? static_cast<std::size_t>(got) : 0;
}

// A byte copy of an object that may be freed or changing. Only its inline data is safe to read.
template <class T>
class Copy {
 public:
  explicit Copy(const T* from)
      : complete_(from != nullptr && copy_memory(static_cast<const void*>(from), bytes_) == sizeof(T)) {}
  explicit operator bool() const { return complete_; }
  const T* operator->() const {
    static_assert(!std::is_polymorphic_v<T>, "a freed object has lost its type; use member_at");
    return reinterpret_cast<const T*>(bytes_.data());
  }
  template <class Member>
  Member member_at(std::size_t offset) const {
    Member member{};
    std::ranges::copy(std::span(bytes_).subspan(offset, sizeof(Member)), reinterpret_cast<std::byte*>(&member));
    return member;
  }

 private:
  alignas(T) std::array<std::byte, sizeof(T)> bytes_;
  bool complete_;
};

void write_text_at(SignalWriter& out, const char* from) {
  std::array<std::byte, 64> bytes;
  const std::size_t size = from != nullptr ? copy_memory(from, bytes) : 0;
  const std::string_view text(reinterpret_cast<const char*>(bytes.data()), size);
  out.write(text.substr(0, text.find('\0')));
}

// An address that may be invalid. As an integer, it is safe to compute with.
using RawAddress = std::uintptr_t;

constexpr std::size_t kWordBytes = sizeof(void*);
// A frame starts with its resume and destroy functions.
constexpr std::size_t kPromiseOffset = 2 * kWordBytes;
// Frames and awaiters do not record their sizes, so this much of each is searched.
constexpr std::size_t kSearchedFrameBytes = 128 * 1024;
constexpr std::size_t kSearchedAwaiterBytes = 512;
constexpr int kMaxFollowedLinks = 10'000;
constexpr int kMaxShownScopes = 16;

template <class T>
T* pointer_at(RawAddress address) {
  // NOLINTNEXTLINE(performance-no-int-to-ptr): the address was read from raw memory
  return reinterpret_cast<T*>(address);
}

// Returns zeros if the memory is unreadable.
template <class T = RawAddress>
T peek_at(RawAddress address) {
  T value{};
  return copy_memory(pointer_at<void>(address), std::as_writable_bytes(std::span(&value, 1))) == sizeof(T) ? value
                                                                                                           : T{};
}

void write_awaiters(SignalWriter& out, PromiseBase* frame) {
  std::array<const void*, kMaxAwaiters> codes{};
  std::size_t count = 0;
  while (frame != nullptr && count < codes.size()) {
    const Copy<PromiseBase> promise(frame);
    // Use only the address: the frame may have been freed.
    const Copy<const void*> code(static_cast<const void* const*>(frame->handle().address()));
    if (!promise || !code || *code.operator->() == nullptr) break;
    codes[count++] = *code.operator->();
    // A running task may have destroyed its continuation, so that is read as raw memory.
    frame = pointer_at<PromiseBase>(peek_at(reinterpret_cast<RawAddress>(promise->continuation) + kTaskLayout.parent));
  }
  write_code_places(out, "    ", std::span(codes).first(count));
}

// Returns the promise of the live frame that `awaiter` owns and that points back at it, or 0.
RawAddress promise_owned_by(RawAddress awaiter) {
  for (std::size_t offset = 0; offset < kSearchedAwaiterBytes; offset += kWordBytes) {
    const RawAddress frame = peek_at(awaiter + offset);
    if (frame % kWordBytes != 0 || peek_at(frame + kPromiseOffset) != awaiter) continue;
    // Finishing clears the resume function, and freeing overwrites it. The lookup expects a return address.
    if (_Unwind_FindEnclosingFunction(pointer_at<void>(peek_at(frame) + 1)) != nullptr) return frame + kPromiseOffset;
  }
  return 0;
}

// Returns the promise that `promise` awaits, or 0. Recording that would slow down every await, so this searches the
// frame for an awaiter that is linked to both.
RawAddress promise_awaited_by(RawAddress promise) {
  // An aligned block lies within one page, so it is readable as a whole or not at all.
  using Words = std::array<RawAddress, 128>;
  for (std::size_t offset = 0; offset < kSearchedFrameBytes; offset += sizeof(Words)) {
    RawAddress at = promise - promise % sizeof(Words) + offset;
    for (const RawAddress word : peek_at<Words>(at)) {
      if (word == promise && at > promise) {
        if (const RawAddress child = promise_owned_by(at - kTaskLayout.parent)) return child;
      }
      at += kWordBytes;
    }
  }
  return 0;
}

PromiseBase* innermost_promise(RawAddress fiber) {
  RawAddress promise = peek_at(fiber + kTaskLayout.root);
  for (int i = 0; promise != 0 && i < kMaxFollowedLinks; ++i) {
    const RawAddress child = promise_awaited_by(promise);
    if (child == 0) break;
    promise = child;
  }
  return pointer_at<PromiseBase>(promise);
}

// Like ContextValues::find, for the trace and the request label.
RawAddress context_value_of(RawAddress fiber, ValueKind kind) {
  static_assert(ValueKind::kTrace == ValueKind{}, "a snapshot of values must start with the pointer to the trace");
  const bool inherits = kind == ValueKind::kTrace;
  RawAddress value = peek_at(fiber + kTaskLayout.innermost);
  for (int i = 0; value != 0 && i < kMaxFollowedLinks; ++i, value = peek_at(value + kTaskLayout.outer)) {
    if (peek_at<std::uint8_t>(value + kTaskLayout.replaces_all) != 0) {
      if (inherits) return peek_at(peek_at(value + kTaskLayout.shared));
    } else if (peek_at<ValueKind>(value + kTaskLayout.kind) == kind) {
      return peek_at(value + kTaskLayout.value);
    }
  }
  return inherits ? peek_at(peek_at(fiber + kTaskLayout.inherited)) : 0;
}

void write_sized_text_at(SignalWriter& out, const char* from, std::size_t size) {
  std::array<char, 256> text;
  out.write(
      {text.data(), copy_memory(from, std::as_writable_bytes(std::span(text)).first(std::min(size, text.size())))});
}

void write_request_of(SignalWriter& out, RawAddress fiber) {
  const auto label = peek_at<RequestLabel::Text>(context_value_of(fiber, ValueKind::kRequestLabel));
  if (const Copy<std::string> route(label.route); route) {
    out.write("  request ");
    write_sized_text_at(out, label.method, label.method_size);
    out.write(" ");
    write_sized_text_at(out, route->data(), route->size());
    out.write("\n");
  }
  using Id = std::array<std::uint8_t, 16>;
  const Id id = peek_at<Id>(context_value_of(fiber, ValueKind::kTrace) + kTaskLayout.trace_id);
  if (id == Id{}) return;
  out.write("  trace ");
  for (const std::uint8_t byte : id) {
    out.write_number(byte / 16U, 16);
    out.write_number(byte % 16U, 16);
  }
  out.write("\n");
}

void write_task(SignalWriter& out, const Copy<Fiber>& fiber, bool running, PromiseBase* innermost) {
  out.write("task ");
  out.write_number(fiber.member_at<std::uint64_t>(kTaskLayout.id));
  out.write(" \"");
  write_text_at(out, fiber.member_at<const char*>(kTaskLayout.name));
  out.write("\"");
  if (running) {
    out.write(": running");
  } else if (fiber.member_at<std::uint8_t>(TaskLayout::kIsWaiting) != 0) {
    const Copy<Wait> wait(fiber.member_at<const Wait*>(TaskLayout::kWait));
    out.write(": ");
    if (wait) write_text_at(out, wait.member_at<const char*>(TaskLayout::kWaitsFor));
  }
  out.write("\n");
  write_awaiters(out, innermost);
  if (const void* const spawned_at = call_code(fiber.member_at<const void*>(TaskLayout::kSpawnedAt)))
    write_code_places(out, "  spawned by ", {&spawned_at, 1});
}

// Also writes the tasks whose scopes it runs in.
void write_running_task(SignalWriter& out, void (*before_each)()) {
  auto address = reinterpret_cast<RawAddress>(Fiber::current());
  for (int i = 0; i <= kMaxShownScopes; ++i) {
    const Copy<Fiber> fiber(pointer_at<Fiber>(address));
    if (!fiber) return;
    before_each();
    out.write(i == 0 ? "*** in " : "*** in a scope of ");
    write_task(out, fiber, i == 0, innermost_promise(address));
    write_request_of(out, address);
    out.flush();
    address = peek_at(peek_at(address + kTaskLayout.scope) + kTaskLayout.scope_fiber);
  }
}

}  // namespace

bool prepare_live_view() { return copy_pipe[0] >= 0 || ::pipe2(copy_pipe.data(), O_CLOEXEC | O_NONBLOCK) == 0; }

void set_shown_runtime(Runtime* runtime) { shown_runtime = runtime; }

void forget_shown_runtime(Runtime* runtime) { shown_runtime.compare_exchange_strong(runtime, nullptr); }

void write_live_tasks(SignalWriter& out, void (*before_each)()) noexcept {
  write_running_task(out, before_each);
  const Runtime* runtime = shown_runtime.load();
  if (runtime == nullptr) return;
  out.write("*** live tasks\n");
  int left = kMaxCrashTasks;
  for (std::size_t i = 0; i < runtime->all_worker_count(); ++i) {
    const Copy<Worker> worker(&runtime->worker(i));
    if (!worker) continue;
    for (const Fiber* next = worker->first_live(); next != nullptr && left > 0; --left) {
      const Copy<Fiber> fiber(next);
      if (!fiber) break;
      const bool running = next == worker->fiber();
      before_each();
      write_task(out, fiber, running, running ? nullptr : fiber.member_at<PromiseBase*>(TaskLayout::kWaitingFrame));
      next = fiber.member_at<const Fiber*>(TaskLayout::kNextLive);
    }
  }
  if (left == 0) out.write("and more\n");
}

}  // namespace skerry::internal

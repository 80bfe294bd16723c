// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/internal/live_view.h"

#include <fcntl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cstddef>
#include <cstring>
#include <span>
#include <string_view>

#include "skerry/async/diagnostics/code_place.h"
#include "skerry/async/diagnostics/panic_origin.h"
#include "skerry/async/diagnostics/signal_writer.h"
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
  const T* operator->() const { return reinterpret_cast<const T*>(bytes_.data()); }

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

void write_awaiters(SignalWriter& out, PromiseBase* frame) {
  for (std::size_t i = 0; frame != nullptr && i < kMaxAwaiters; ++i) {
    const Copy<PromiseBase> promise(frame);
    // Use only the address: the frame may have been freed.
    const Copy<const void*> code(static_cast<const void* const*>(frame->handle().address()));
    if (!promise || !code || *code.operator->() == nullptr) return;
    out.write("    ");
    write_code_place(out, *code.operator->());
    out.write("\n");
    const Copy<Continuation> continuation(promise->continuation);
    if (!continuation) return;
    frame = continuation->parent;
  }
}

void write_task(SignalWriter& out, const Copy<Fiber>& fiber, bool running) {
  out.write("task ");
  out.write_number(fiber->id());
  out.write(" \"");
  write_text_at(out, fiber->name());
  out.write("\"");
  if (running) {
    out.write(": running");
  } else if (fiber->is_waiting()) {
    const Copy<Wait> wait(fiber->wait());
    out.write(": ");
    if (wait) write_text_at(out, wait->what());
  }
  out.write("\n");
  if (!running) write_awaiters(out, fiber->frame());
  if (fiber->spawned_at() != nullptr) {
    out.write("  spawned by ");
    write_code_place(out, static_cast<const char*>(fiber->spawned_at()) - 1);
    out.write("\n");
  }
  out.flush();
}

}  // namespace

bool prepare_live_view() { return copy_pipe[0] >= 0 || ::pipe2(copy_pipe.data(), O_CLOEXEC | O_NONBLOCK) == 0; }

void set_shown_runtime(Runtime* runtime) { shown_runtime = runtime; }

void forget_shown_runtime(Runtime* runtime) { shown_runtime.compare_exchange_strong(runtime, nullptr); }

void write_live_tasks(SignalWriter& out) noexcept {
  if (const Copy<Fiber> running(Fiber::current()); running) {
    out.write("*** in ");
    write_task(out, running, true);
  }
  const Runtime* runtime = shown_runtime.load();
  if (runtime == nullptr) return;
  out.write("*** live tasks\n");
  int left = kMaxCrashTasks;
  for (std::size_t i = 0; i < runtime->worker_count(); ++i) {
    const Worker& worker = runtime->worker(i);
    for (const Fiber* next = worker.first_live(); next != nullptr && left > 0; --left) {
      const Copy<Fiber> fiber(next);
      if (!fiber) break;
      write_task(out, fiber, next == worker.fiber());
      next = fiber->next_live();
    }
  }
  if (left == 0) out.write("and more\n");
}

}  // namespace skerry::internal

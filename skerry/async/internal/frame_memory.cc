// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/internal/frame_memory.h"

#include <memory>
#include <utility>

#if !defined(SKERRY_SANITIZED)

// Null unless the program is built with AddressSanitizer, as it may be although this library is not.
extern "C" [[gnu::weak]] void __asan_init();  // NOLINT

namespace skerry::internal {
namespace {

constexpr std::size_t kMaxKeptPerClass = 512;

struct ThreadFrames {
  ThreadFrames() {
    // The sanitizer would not see the use of a finished task's variable in a frame that is kept.
    if (__asan_init != nullptr) return;
    for (FreeFrames& frames : *lists) frames.room = kMaxKeptPerClass;
    free_frames = lists.get();
  }
  ThreadFrames(const ThreadFrames&) = delete;
  ThreadFrames& operator=(const ThreadFrames&) = delete;
  // Frames may still be freed after this, during thread exit.
  ~ThreadFrames() {
    free_frames = &no_frame_lists;
    for (FreeFrames& frames : *lists) {
      while (frames.first != nullptr) ::operator delete(std::exchange(frames.first, frames.first->next));
    }
  }

  const std::unique_ptr<FrameLists> lists = std::make_unique<FrameLists>();
};

}  // namespace

void* new_frame(std::size_t size) { return ::operator new(frame_size_class(size) * 16 + 8); }

void free_frame_without_room(void* frame, std::size_t) noexcept {
  // Constructed when the thread first frees a frame; that frame is not cached.
  thread_local const ThreadFrames thread_frames;
  ::operator delete(frame);
}

}  // namespace skerry::internal

#endif

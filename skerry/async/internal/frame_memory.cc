// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/internal/frame_memory.h"

#include <utility>

#if !defined(SKERRY_SANITIZED)

namespace skerry::internal {
namespace {

constexpr std::size_t kMaxKeptPerClass = 512;

struct ThreadFrames {
  ThreadFrames() {
    for (FreeFrames& frames : free_frames) frames.room = kMaxKeptPerClass;
  }
  ThreadFrames(const ThreadFrames&) = delete;
  ThreadFrames& operator=(const ThreadFrames&) = delete;
  // Frames may still be freed after this, during thread exit.
  ~ThreadFrames() {
    for (FreeFrames& frames : free_frames) {
      frames.room = 0;
      while (frames.first != nullptr) ::operator delete(std::exchange(frames.first, frames.first->next));
    }
  }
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

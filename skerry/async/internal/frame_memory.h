// SPDX-License-Identifier: Apache-2.0
//
// The allocator for coroutine frames and other per-task objects. Freed blocks are reused through per-thread free lists,
// one per size class, since most frames of a service have one of a few dozen sizes. A block freed on another thread
// joins that thread's list. Sanitizer builds use plain operator new, so that they see every allocation.
#pragma once

#include <array>
#include <cstddef>
#include <new>

namespace skerry::internal {

#if defined(SKERRY_SANITIZED)

inline void* allocate_frame(std::size_t size) { return ::operator new(size); }
inline void free_frame(void* frame, std::size_t size) noexcept { ::operator delete(frame, size); }

#else

/// Larger frames are not cached.
inline constexpr std::size_t kMaxKeptFrameSize = 4096;

/// Size classes are 8, 24, 40 and so on. These waste no space in malloc, which adds an 8-byte header and rounds up to a
/// multiple of 16.
constexpr std::size_t frame_size_class(std::size_t size) { return (size + 7) / 16; }

struct FreeFrames {
  struct Frame {
    Frame* next;
  };
  Frame* first = nullptr;
  /// Remaining capacity.
  std::size_t room = 0;
};
using FrameLists = std::array<FreeFrames, frame_size_class(kMaxKeptFrameSize) + 1>;
/// Empty and without room, so it is never written.
inline constinit FrameLists no_frame_lists{};
/// A pointer, because dlopen() refuses a library with kilobytes of thread-local data.
inline constinit thread_local FrameLists* free_frames = &no_frame_lists;

void* new_frame(std::size_t size);
void free_frame_without_room(void* frame, std::size_t size) noexcept;

/// Allocates `size` > 0 bytes. Throws std::bad_alloc.
inline void* allocate_frame(std::size_t size) {
  if (size <= kMaxKeptFrameSize) [[likely]] {
    FreeFrames& frames = (*free_frames)[frame_size_class(size)];
    if (FreeFrames::Frame* frame = frames.first) [[likely]] {
      frames.first = frame->next;
      ++frames.room;
      return frame;
    }
  }
  return new_frame(size);
}

/// `size` must match the allocation. Thread-safe.
inline void free_frame(void* frame, std::size_t size) noexcept {
  if (size <= kMaxKeptFrameSize) [[likely]] {
    FreeFrames& frames = (*free_frames)[frame_size_class(size)];
    if (frames.room > 0) [[likely]] {
      --frames.room;
      frames.first = new (frame) FreeFrames::Frame{frames.first};
      return;
    }
  }
  free_frame_without_room(frame, size);
}

#endif

}  // namespace skerry::internal

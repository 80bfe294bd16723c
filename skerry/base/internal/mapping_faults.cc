// SPDX-License-Identifier: Apache-2.0
#include "skerry/base/internal/mapping_faults.h"

#include <vector>

namespace skerry::internal {

// The memory is zero but for one bit of the member, because the initializer of another member may read it.
bool is_written_by_constructor(const MemberProbe& probe) {
  // An optimizer that saw the constructor could drop what is stored before it.
  const volatile auto construct = probe.construct;
  std::ptrdiff_t offset = 0;
  for (const std::byte mark : {std::byte{0}, std::byte{1}}) {
    std::size_t space = probe.size + probe.alignment;
    std::vector<std::byte> memory(space);
    void* start = memory.data();
    auto* const object = static_cast<std::byte*>(std::align(probe.alignment, probe.size, start, space));
    object[offset] = mark;
    offset = static_cast<const std::byte*>(construct(object)) - object;
    const bool is_written = object[offset] != mark;
    probe.destroy(object);
    if (is_written) return true;
  }
  return false;
}

}  // namespace skerry::internal

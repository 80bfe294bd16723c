// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/internal/module_places.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>

#include "skerry/async/symbols/source_places.h"
#include "skerry/base/defer.h"
#include "skerry/base/unique_fd.h"

namespace skerry::internal {

std::pmr::vector<SourcePlaces> find_module_places(const CodeModule& module, std::span<const std::uint64_t> addresses,
                                                  std::pmr::memory_resource* memory) {
  const auto unknown = [&] { return find_source_places(ElfFile({}, memory), addresses, [] {}); };
  // /proc/self/exe works even after the program's file has been replaced.
  const UniqueFd file(::open(*module.path != '\0' ? module.path : "/proc/self/exe", O_RDONLY | O_CLOEXEC));
  struct stat status{};
  if (!file || ::fstat(file.get(), &status) != 0) return unknown();
  const auto size = static_cast<std::size_t>(status.st_size);
  void* bytes = ::mmap(nullptr, size, PROT_READ, MAP_PRIVATE, file.get(), 0);
  if (bytes == MAP_FAILED) return unknown();
  const Defer unmap([&] { ::munmap(bytes, size); });
  const ElfFile elf({static_cast<const char*>(bytes), size}, memory);
  const std::string_view fingerprint(module.fingerprint.data(), module.fingerprint.size());
  if (!elf.section(".eh_frame_hdr").starts_with(fingerprint)) return unknown();
  // Otherwise all that has been read would count as the process's memory until the end.
  const auto forget_pages = [&] { ::madvise(bytes, size, MADV_DONTNEED); };
  return find_source_places(elf, addresses, std::cref(forget_pages));
}

}  // namespace skerry::internal

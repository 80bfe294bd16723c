// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/internal/program_variables.h"

#include <fcntl.h>
#include <link.h>
#include <sys/mman.h>
#include <sys/stat.h>

#include <bit>

#include "skerry/async/internal/elf_file.h"
#include "skerry/base/defer.h"
#include "skerry/base/unique_fd.h"

namespace skerry::internal {

void for_each_variable(const std::function<void(std::string_view, std::span<const std::byte>)>& take) {
  const UniqueFd file(::open("/proc/self/exe", O_RDONLY | O_CLOEXEC));
  struct stat status{};
  if (!file || ::fstat(file.get(), &status) != 0) return;
  const auto size = static_cast<std::size_t>(status.st_size);
  void* bytes = ::mmap(nullptr, size, PROT_READ, MAP_PRIVATE, file.get(), 0);
  if (bytes == MAP_FAILED) return;
  const Defer unmap([&] { ::munmap(bytes, size); });
  // The program itself comes first.
  std::uintptr_t bias = 0;
  const auto note_bias = [](dl_phdr_info* module, std::size_t, void* out) {
    *static_cast<std::uintptr_t*>(out) = module->dlpi_addr;
    return 1;
  };
  ::dl_iterate_phdr(note_bias, &bias);
  for (const ElfFile::Variable& one : ElfFile({static_cast<const char*>(bytes), size}).variables())
    take(one.name, {std::bit_cast<const std::byte*>(bias + one.address), one.size});
}

}  // namespace skerry::internal

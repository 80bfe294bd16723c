// SPDX-License-Identifier: Apache-2.0
#include "platform/image/elf_program.h"

#include <elf.h>

#include <cstdint>
#include <cstring>

#include "skerry/base/internal/text.h"

namespace skerry::platform::image {

Result<ElfProgram> read_elf_program(std::string_view bytes) {
  if (!bytes.starts_with(ELFMAG)) {
    return fail(Error::invalid_argument("it is not a Linux executable; a script needs an image with its interpreter"));
  }
  const auto holds = [&](std::uint64_t offset, std::uint64_t size) {
    return offset <= bytes.size() && size <= bytes.size() - offset;
  };
  const auto damaged = [] { return Error::invalid_argument("it is damaged or cut short; build it again"); };
  Elf64_Ehdr header{};
  if (!holds(0, sizeof header)) return fail(damaged());
  std::memcpy(&header, bytes.data(), sizeof header);
  if (header.e_ident[EI_CLASS] != ELFCLASS64 || (header.e_machine != EM_X86_64 && header.e_machine != EM_AARCH64)) {
    return fail(Error::invalid_argument("its architecture is not supported; build it for amd64 or arm64"));
  }
  if (header.e_phnum == 0 || !holds(header.e_phoff, header.e_phnum * sizeof(Elf64_Phdr)) ||
      !holds(header.e_shoff, header.e_shnum * sizeof(Elf64_Shdr))) {
    return fail(damaged());
  }
  ElfProgram program{.architecture = header.e_machine == EM_X86_64 ? "amd64" : "arm64"};
  for (std::size_t i = 0; i < header.e_phnum; ++i) {
    Elf64_Phdr segment{};
    std::memcpy(&segment, bytes.data() + header.e_phoff + i * sizeof segment, sizeof segment);
    if (segment.p_filesz == 0) continue;
    if (!holds(segment.p_offset, segment.p_filesz)) return fail(damaged());
    if (segment.p_type != PT_INTERP) continue;
    std::string_view path = bytes.substr(segment.p_offset, segment.p_filesz);
    program.loader = take_until(path, '\0');
    if (!program.loader.starts_with('/')) return fail(damaged());
  }
  return program;
}

}  // namespace skerry::platform::image

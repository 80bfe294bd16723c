// SPDX-License-Identifier: Apache-2.0
#include "platform/image/elf_program.h"

#include <elf.h>

#include "skerry/async/internal/elf_file.h"

namespace skerry::platform::image {

Result<ElfProgram> read_elf_program(std::string_view bytes) {
  if (!bytes.starts_with(ELFMAG)) {
    return fail(Error::invalid_argument("it is not a Linux executable; a script needs an image with its interpreter"));
  }
  const skerry::internal::ElfFile file(bytes);
  if (bytes.size() >= sizeof(Elf64_Ehdr) && file.machine() != EM_X86_64 && file.machine() != EM_AARCH64) {
    return fail(Error::invalid_argument("its architecture is not supported; build it for amd64 or arm64"));
  }
  if (!file.is_whole() || !file.loader().value_or("/").starts_with('/')) {
    return fail(Error::invalid_argument("it is damaged or cut short; build it again"));
  }
  return ElfProgram{.architecture = file.machine() == EM_X86_64 ? "amd64" : "arm64",
                    .loader = std::string(file.loader().value_or(""))};
}

}  // namespace skerry::platform::image

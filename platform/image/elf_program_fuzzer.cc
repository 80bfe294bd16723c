// SPDX-License-Identifier: Apache-2.0
//
// Reads arbitrary bytes as an executable, which must stay in bounds.
#include <cstdint>

#include "platform/image/elf_program.h"
#include "skerry/base/check.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  const auto program = skerry::platform::image::read_elf_program(bytes);
  SKERRY_CHECK(!program || bytes.contains(program->loader), "the loader's path is part of the file");
  return 0;
}

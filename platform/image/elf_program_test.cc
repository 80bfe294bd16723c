// SPDX-License-Identifier: Apache-2.0
#include "platform/image/elf_program.h"

#include <elf.h>
#include <gtest/gtest.h>

#include <cstddef>

#include "platform/image/system_files.h"

namespace skerry::platform::image {
namespace {

std::string some_program() { return read_layer_file("/bin/sh").value(); }

TEST(LayerFile, takes_the_memory_of_its_size_and_not_of_its_limit) {
  const std::string bytes = some_program();
  EXPECT_LT(bytes.capacity(), 2 * bytes.size());
  EXPECT_EQ(read_layer_file("/bin/sh", bytes.size() - 1).error().code(), Code::kResourceExhausted);
}

TEST(ElfProgram, has_a_loader_and_an_architecture) {
  std::string bytes = some_program();
  EXPECT_TRUE(read_elf_program(bytes).value().loader.contains("/ld-"));
  bytes[offsetof(Elf64_Ehdr, e_machine)] = static_cast<char>(EM_AARCH64);
  EXPECT_EQ(read_elf_program(bytes).value().architecture, "arm64");
  bytes[offsetof(Elf64_Ehdr, e_machine)] = EM_S390;
  EXPECT_TRUE(read_elf_program(bytes).error().message().contains("architecture"));
}

TEST(ElfProgram, a_script_and_a_part_of_a_program_are_refused) {
  EXPECT_TRUE(read_elf_program("#!/bin/sh\n").error().message().contains("interpreter"));
  const std::string bytes = some_program();
  for (std::size_t size = SELFMAG; size < bytes.size(); size *= 2) {
    EXPECT_TRUE(read_elf_program(bytes.substr(0, size)).error().message().contains("cut short")) << size;
  }
}

}  // namespace
}  // namespace skerry::platform::image

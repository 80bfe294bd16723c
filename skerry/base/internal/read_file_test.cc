// SPDX-License-Identifier: Apache-2.0
#include "skerry/base/internal/read_file.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <cstdio>
#include <fstream>

namespace skerry {
namespace {

TEST(ReadFile, returns_every_byte_up_to_the_limit) {
  const std::string path = ::testing::TempDir() + fmt::format("skerry-read-{}", ::getpid());
  const std::string bytes = std::string(40'000, '\0') + "\r\n";
  std::ofstream(path) << bytes;
  EXPECT_EQ(read_file(path, bytes.size()), bytes);
  EXPECT_EQ(read_file(path, bytes.size() - 1).error().code(), Code::kResourceExhausted);
  std::remove(path.c_str());
  EXPECT_EQ(read_file(path, 1).error().code(), Code::kNotFound);
  EXPECT_EQ(read_status_file(path), "");
}

TEST(ReadFile, needs_no_size_and_refuses_a_folder) {
  EXPECT_TRUE(read_status_file("/proc/self/stat").starts_with(std::to_string(::getpid())));
  EXPECT_EQ(read_file("/dev/zero", 100).error().message(), "/dev/zero is longer than 100 bytes");
  EXPECT_EQ(read_file("/proc", 100).error().message(), "/proc: Is a directory");
}

}  // namespace
}  // namespace skerry

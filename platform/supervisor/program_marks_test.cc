// SPDX-License-Identifier: Apache-2.0
#include "platform/supervisor/program_marks.h"

#include <gtest/gtest.h>

#include <fstream>

#include "skerry/disk/temporary_directory.h"
#include "skerry/schedule/internal/jobs_mark.h"

namespace skerry::platform {
namespace {

TEST(ProgramMarks, finds_the_mark_anywhere_in_the_file) {
  const disk::TemporaryDirectory folder;
  const std::string path = (folder.path() / "program").string();
  EXPECT_FALSE(read_program_marks(path).has_value());
  for (const std::size_t offset : {0U, 65'510U, 65'535U, 65'536U, 200'000U}) {
    std::ofstream(path) << std::string(offset, '@');
    EXPECT_FALSE(read_program_marks(path).value().has_jobs) << offset;
    std::ofstream(path, std::ios::app) << skerry::internal::kJobsMark;
    EXPECT_TRUE(read_program_marks(path).value().has_jobs) << offset;
  }
}

}  // namespace
}  // namespace skerry::platform

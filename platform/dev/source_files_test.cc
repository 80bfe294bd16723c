// SPDX-License-Identifier: Apache-2.0
#include "platform/dev/source_files.h"

#include <gtest/gtest.h>

#include <fstream>

#include "skerry/disk/temporary_directory.h"

namespace skerry::platform {
namespace {

TEST(SourceFiles, lists_sources_and_named_files_but_no_outputs_or_backups) {
  const disk::TemporaryDirectory root;
  for (const char* name : {"CMakeLists.txt", "src/a.cc", "src/a.cc~", "src/.#a.cc", "src/a.o", "page.html",
                           "build/b.cc", "out/CMakeCache.txt", "out/c.h", ".git/d.h", "services/build/service.h"}) {
    std::filesystem::create_directories((root.path() / name).parent_path());
    std::ofstream(root.path() / name) << "x";
  }
  std::filesystem::create_directory_symlink(root.path(), root.path() / "loop");
  const SourceFiles files = list_source_files({root.path(), root.path() / "page.html", root.path() / "gone"}).value();
  std::vector<std::string> names;
  for (const auto& [path, stamp] : files) names.push_back(path.lexically_relative(root.path()).string());
  EXPECT_EQ(names, (std::vector<std::string>{"CMakeLists.txt", "page.html", "services/build/service.h", "src/a.cc"}));
  EXPECT_EQ(list_source_files({root.path()}, 3).error().code(), Code::kResourceExhausted);
}

}  // namespace
}  // namespace skerry::platform

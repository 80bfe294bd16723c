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

TEST(SourceFiles, patterns_choose_the_files_of_any_language) {
  const disk::TemporaryDirectory root;
  for (const char* name : {"a.py", "app.log", "db.sqlite3", "__pycache__/a", "env/pyvenv.cfg", "data/x", "src/b.go",
                           "src/c/d.go", "uploads/e.go"}) {
    std::filesystem::create_directories((root.path() / name).parent_path());
    std::ofstream(root.path() / name) << "x";
  }
  const auto listed = [&](const std::string& pattern, const std::string& ignored) {
    const SourceFilter filter{{pattern}, {ignored}, root.path(), {root.path() / "data"}};
    const SourceFiles files = list_source_files({root.path() / "."}, kMaxWatchedEntries, filter).value();
    std::string names;
    for (const auto& [path, stamp] : files) names += path.filename().string() + " ";
    return names;
  };
  EXPECT_EQ(listed("*", "uploads/"), "a.py b.go d.go ");
  EXPECT_EQ(listed("*.go", "./src/c"), "b.go e.go ");
  EXPECT_EQ(listed("src/**/*.go", "none"), "b.go d.go ");
}

}  // namespace
}  // namespace skerry::platform

// SPDX-License-Identifier: Apache-2.0
//
// tests/install/new_test.py builds and runs the projects.
#include "platform/scaffold/new_project.h"

#include <gtest/gtest.h>

#include <fstream>
#include <sstream>

#include "skerry/base/version.h"
#include "skerry/disk/temporary_directory.h"

namespace skerry::platform::scaffold {
namespace {

std::string text_of(const std::filesystem::path& file) {
  std::ostringstream text;
  text << std::ifstream(file).rdbuf();
  return text.str();
}

TEST(NewCommand, fills_in_every_placeholder) {
  for (const char* kind : {"http", "grpc", "events"}) {
    const disk::TemporaryDirectory parent;
    ASSERT_TRUE(create_project({.name = "order-history", .kind = kind}, parent.path()));
    for (const auto& entry : std::filesystem::recursive_directory_iterator(parent.path())) {
      if (entry.is_directory()) continue;
      const std::string text = text_of(entry.path());
      // The workflow names the versions of its actions.
      for (std::size_t at = text.find('@'); at != std::string::npos; at = text.find('@', at + 1))
        EXPECT_TRUE(entry.path().extension() == ".yml" && text[at + 1] == 'v') << entry.path();
    }
    EXPECT_TRUE(text_of(parent.path("order-history/.github/workflows/test.yml")).contains("--workflow --preset test"));
    EXPECT_EQ(text_of(parent.path("order-history/proto/api.proto")).contains("service OrderHistoryService {"),
              std::string_view(kind) == "grpc");
  }
}

TEST(NewCommand, pins_the_version_and_the_repository) {
  const disk::TemporaryDirectory parent;
  ASSERT_TRUE(create_project({.name = "a", .git_url = "git@example.com:skerry.git", .git_tag = "v1"}, parent.path()));
  const std::string build = text_of(parent.path("a/CMakeLists.txt"));
  EXPECT_TRUE(build.contains(fmt::format("set(SKERRY_PINNED_VERSION {})", kVersion)));
  EXPECT_TRUE(build.contains(R"(set(SKERRY_GIT_URL "git@example.com:skerry.git")"));
  EXPECT_TRUE(build.contains(R"(set(SKERRY_GIT_TAG "v1")"));
}

TEST(NewCommand, a_project_needs_no_safety_switch) {
  const disk::TemporaryDirectory parent;
  ASSERT_TRUE(create_project({.name = "a"}, parent.path()));
  const std::string project = text_of(parent.path("a/skerry.yaml"));
  EXPECT_TRUE(project.contains("\nservices:"));
  for (const char* setting : {"defaults", "trusted_headers", "telemetry", "kubernetes", "SKERRY_"}) {
    EXPECT_FALSE(project.contains(setting)) << setting;
  }
}

TEST(NewCommand, invalid_options_create_nothing) {
  const disk::TemporaryDirectory parent;
  const NewOptions invalid[] = {{.name = ""},
                                {.name = "Todo"},
                                {.name = "a/b"},
                                {.name = "a--b"},
                                {.name = "1a"},
                                {.name = "test"},
                                {.name = std::string(64, 'a')},
                                {.name = "a", .kind = "common"},
                                {.name = "a", .git_url = "url"},
                                {.name = "a", .git_url = "u\"rl", .git_tag = "v1"}};
  for (const NewOptions& options : invalid) {
    const Result<> created = create_project(options, parent.path());
    EXPECT_TRUE(!created && created.error().code() == Code::kInvalidArgument) << options.name;
  }
  EXPECT_TRUE(std::filesystem::is_empty(parent.path()));
}

TEST(NewCommand, fills_an_empty_directory_but_overwrites_nothing) {
  const disk::TemporaryDirectory parent;
  std::filesystem::create_directory(parent.path("todo"));
  ASSERT_TRUE(create_project({.name = "todo"}, parent.path()));
  std::ofstream(parent.path("todo/src/service.cc")) << "my work";
  EXPECT_EQ(create_project({.name = "todo"}, parent.path()).error().code(), Code::kAlreadyExists);
  EXPECT_EQ(text_of(parent.path("todo/src/service.cc")), "my work");
}

}  // namespace
}  // namespace skerry::platform::scaffold

// SPDX-License-Identifier: Apache-2.0
//
// tests/install/new_test.py builds and runs the services.
#include "platform/scaffold/add_service.h"

#include <gtest/gtest.h>
#include <sys/resource.h>

#include <algorithm>
#include <csignal>
#include <fstream>
#include <map>
#include <sstream>
#include <thread>

#include "platform/project/project_file.h"
#include "platform/scaffold/new_project.h"
#include "skerry/disk/temporary_directory.h"

namespace skerry::platform::scaffold {
namespace {

namespace fs = std::filesystem;

class AddCommand : public ::testing::Test {
 protected:
  void SetUp() override { ASSERT_TRUE(create_project({.name = "shop", .kind = "grpc"}, parent_.path())); }

  std::map<std::string, std::string> files() const {
    std::map<std::string, std::string> found;
    for (const auto& entry : fs::recursive_directory_iterator(root_)) {
      std::ostringstream text;
      if (entry.is_regular_file()) text << std::ifstream(entry.path()).rdbuf();
      found[entry.path().lexically_relative(root_)] = text.str();
    }
    return found;
  }

  void expect_refusal(const AddOptions& options, std::string_view part) const {
    const auto before = files();
    const Result<std::string> added = add_service(options, root_);
    ASSERT_FALSE(added) << part;
    EXPECT_TRUE(added.error().message().contains(part)) << added.error().message();
    EXPECT_TRUE(files() == before) << part;
  }

  static std::size_t services_in(const fs::path& root) {
    return read_project_file(root / "skerry.yaml").value().services.size();
  }

  disk::TemporaryDirectory parent_;
  fs::path root_ = parent_.path("shop");
};

TEST_F(AddCommand, adds_each_kind_from_a_subfolder) {
  for (const std::string kind : {"http", "grpc", "events"}) {
    ASSERT_TRUE(add_service({.name = "my-" + kind, .kind = kind}, root_ / "src"));
    EXPECT_TRUE(files().at("CMakeLists.txt").contains("skerry_add_service(my-" + kind));
  }
  EXPECT_EQ(services_in(root_), 4U);
  EXPECT_TRUE(files().contains("proto/my_grpc.proto") && files().contains("events/my_events.h"));
  // The workflow, which only `skerry new` writes, names the versions of its actions.
  for (const auto& [path, text] : files()) EXPECT_EQ((path + text).contains('@'), path.ends_with("/test.yml")) << path;
}

TEST_F(AddCommand, fills_an_empty_project_even_with_names_that_mean_something_in_yaml) {
  ASSERT_TRUE(create_project({.name = "empty", .is_empty = true}, parent_.path()));
  EXPECT_FALSE(fs::exists(parent_.path("empty/src")));
  for (const char* name : {"empty", "null", "true"}) ASSERT_TRUE(add_service({.name = name}, parent_.path("empty")));
  EXPECT_EQ(services_in(parent_.path("empty")), 3U);
}

TEST_F(AddCommand, takes_nothing_that_is_in_use) {
  expect_refusal({.name = "../a"}, "invalid name");
  expect_refusal({.name = "a", .kind = "service"}, "--kind");
  expect_refusal({.name = "shop"}, "already has a target 'shop'");
  expect_refusal({.name = "api", .kind = "grpc"}, "api.proto already exists");
  std::ofstream(root_ / "skerry.yaml") << "services: [{name: a}]\ngateway: {routes: [{path_prefix: /api/b/}]}";
  expect_refusal({.name = "a"}, "already has a service 'a'");
  expect_refusal({.name = "b"}, "already has a route for /api/b");
}

TEST_F(AddCommand, keeps_links_permissions_and_line_endings) {
  const fs::path target = parent_.path("elsewhere.txt");
  const fs::perms mode = fs::perms::owner_all | fs::perms::group_read;
  std::ofstream(target) << "find_package(skerry)\r\n# the end";
  fs::permissions(target, mode);
  fs::remove(root_ / "CMakeLists.txt");
  fs::create_symlink("../elsewhere.txt", root_ / "CMakeLists.txt");
  ASSERT_TRUE(add_service({.name = "a"}, root_));
  EXPECT_TRUE(fs::is_symlink(root_ / "CMakeLists.txt"));
  EXPECT_EQ(fs::status(target).permissions(), mode);
  const std::string text = files().at("CMakeLists.txt");
  EXPECT_TRUE(text.starts_with("find_package(skerry)\r\n# the end\r\n\r\nskerry_add_service(a "));
  EXPECT_EQ(std::ranges::count(text, '\r'), std::ranges::count(text, '\n'));
  EXPECT_EQ(std::distance(fs::directory_iterator(parent_.path()), {}), 2) << "no temporary file stays";
}

TEST_F(AddCommand, prints_the_lines_where_it_cannot_edit) {
  std::ofstream(root_ / "skerry.yaml") << "x-all: &all [{name: shop}]\nservices: *all\n";
  for (const char* part : {"alias", "--no-edit", "skerry_add_service(a ", "  - name: a\n"}) {
    expect_refusal({.name = "a"}, part);
  }
  const auto before = files();
  EXPECT_TRUE(add_service({.name = "a", .no_edit = true}, root_).value().contains("  - name: a\n"));
  EXPECT_TRUE(std::ranges::includes(files(), before));
  EXPECT_TRUE(files().contains("services/a/main.cc"));
}

TEST_F(AddCommand, says_what_a_project_lacks) {
  fs::create_hard_link(root_ / "skerry.yaml", root_ / "linked.yaml");
  expect_refusal({.name = "a"}, "hard link");
  fs::remove(root_ / "CMakePresets.json");
  expect_refusal({.name = "a"}, "no preset 'debug'");
  std::ofstream(root_ / "CMakeLists.txt") << "project(other) # without Skerry\n";
  expect_refusal({.name = "a"}, "lacks find_package");
  fs::remove(root_ / "CMakeLists.txt");
  expect_refusal({.name = "a"}, "skerry new a --kind http");
  fs::remove(root_ / "skerry.yaml");
  expect_refusal({.name = "a"}, "there is no skerry.yaml");
}

TEST_F(AddCommand, leaves_nothing_if_the_last_file_does_not_fit) {
  constexpr std::size_t kRoom = 100'000;
  std::ofstream(root_ / "skerry.yaml", std::ios::app) << std::string(kRoom, '#');
  rlimit usual{};
  ASSERT_EQ(::getrlimit(RLIMIT_FSIZE, &usual), 0);
  const rlimit small{kRoom, usual.rlim_max};
  const auto handler = std::signal(SIGXFSZ, SIG_IGN);
  ASSERT_EQ(::setrlimit(RLIMIT_FSIZE, &small), 0);
  expect_refusal({.name = "a", .kind = "events"}, "cannot write " + fs::canonical(root_ / "skerry.yaml").string());
  EXPECT_EQ(::setrlimit(RLIMIT_FSIZE, &usual), 0);
  (void)std::signal(SIGXFSZ, handler);
}

TEST_F(AddCommand, commands_at_the_same_time_lose_no_edit) {
  std::vector<std::jthread> commands;
  for (const char* name : {"a", "b", "c", "d"}) {
    commands.emplace_back([this, name] { EXPECT_TRUE(add_service({.name = name}, root_)); });
  }
  commands.clear();
  EXPECT_EQ(services_in(root_), 5U);
}

}  // namespace
}  // namespace skerry::platform::scaffold

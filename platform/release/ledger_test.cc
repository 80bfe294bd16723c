// SPDX-License-Identifier: Apache-2.0
#include "platform/release/ledger.h"

#include <elf.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <fstream>

#include "platform/backup/cut.h"
#include "platform/release/stored_folder.h"
#include "skerry/base/ids.h"

namespace skerry::platform::release {
namespace {

Ledger ledger_with_original() {
  return {.status = {.service = "todo", .releases = {{.number = 1, .state = ReleaseState::kCurrent, .file = "todo"}}}};
}

void try_next(Ledger& ledger, const std::string& failure) {
  const std::uint32_t number = ledger.next_number();
  ledger.status.rollout = RolloutStatus{.id = "a", .from = ledger.current()->number, .to = number};
  ledger.status.releases.insert(ledger.status.releases.begin(), Release{.number = number, .file = "todo"});
  ledger.conclude(failure);
}

TEST(Ledger, failed_releases_never_displace_the_one_to_return_to) {
  Ledger ledger = ledger_with_original();
  try_next(ledger, "");
  for (int i = 0; i < 20; ++i) try_next(ledger, "it crashed");
  EXPECT_EQ(ledger.current()->number, 2U);
  EXPECT_EQ(ledger.previous()->number, 1U);
  EXPECT_EQ(ledger.next_number(), 23U);
  EXPECT_EQ(ledger.status.releases.size(), kKeptReleases + 2);
  EXPECT_EQ(ledger.status.releases.front().reason, "it crashed");
}

TEST(Ledger, a_second_rollback_goes_further_back) {
  Ledger ledger = ledger_with_original();
  try_next(ledger, "");
  try_next(ledger, "");
  ledger.status.rollout = RolloutStatus{.id = "b", .from = 3, .to = 2};
  ledger.conclude("");
  EXPECT_EQ(ledger.find(3)->state, ReleaseState::kRolledBack);
  EXPECT_EQ(ledger.previous()->number, 1U);
}

TEST(Ledger, a_rollback_returns_to_what_ran_last_even_if_that_is_the_oldest) {
  Ledger ledger = ledger_with_original();
  for (std::size_t i = 0; i < kKeptReleases; ++i) try_next(ledger, "");
  ledger.status.rollout = RolloutStatus{.id = "b", .from = ledger.current()->number, .to = 1};
  ledger.conclude("");
  try_next(ledger, "");
  EXPECT_EQ(ledger.previous()->number, 1U);
}

TEST(Ledger, settings_need_the_second_format_and_expire_with_their_release) {
  Ledger ledger = ledger_with_original();
  ledger.add({.number = 2, .state = ReleaseState::kReplaced, .file = "todo"}, {});
  EXPECT_EQ(ledger.format, 1U);
  ledger.add({.number = 3, .state = ReleaseState::kRolledBack, .file = "todo"}, {{"COLOR", "crimson"}});
  EXPECT_EQ(ledger.format, 2U);
  EXPECT_EQ(ledger.variables_of(3).at("COLOR"), "crimson");
  EXPECT_FALSE(to_json(ledger.status).contains("crimson"));
  for (std::size_t i = 0; i < kKeptReleases; ++i) try_next(ledger, "it crashed");
  EXPECT_FALSE(to_json(ledger).contains("crimson"));
}

class StoredReleases : public ::testing::Test {
 protected:
  StoredReleases() { std::filesystem::create_directory(data_); }
  ~StoredReleases() override { std::filesystem::remove_all(data_); }

  std::string refusal_of(const std::string& bytes) {
    std::ofstream(data_ / "new") << bytes;
    Release release{.number = 2, .file = "todo", .source = "/build/todo"};
    const Result<> stored = store_program(data_, "todo", data_ / "new", release);
    return stored ? "" : stored.error().message();
  }

  const std::filesystem::path data_ = std::filesystem::temp_directory_path() / ("skerry-releases-" + random_id());
};

TEST_F(StoredReleases, only_what_this_machine_can_run_is_stored) {
  EXPECT_EQ(refusal_of("#!/bin/sh\n"), "");
  EXPECT_TRUE(refusal_of("").contains("neither a Linux executable nor a script"));
  EXPECT_TRUE(refusal_of("\177ELF").contains("cut short"));
  Elf64_Ehdr header{};
  std::ifstream("/proc/self/exe").read(reinterpret_cast<char*>(&header), sizeof header);
  header.e_machine = header.e_machine == EM_X86_64 ? EM_AARCH64 : EM_X86_64;
  header.e_shoff = header.e_shnum = 0;
  const std::string foreign =
      std::string(reinterpret_cast<const char*>(&header), sizeof header) + std::string(4096, '\0');
  EXPECT_TRUE(refusal_of(foreign).contains("but this machine is")) << refusal_of(foreign);
}

TEST_F(StoredReleases, a_program_that_the_ledger_does_not_list_is_removed) {
  EXPECT_EQ(refusal_of("#!/bin/sh\n"), "");
  EXPECT_TRUE(read_ledgers(data_)->empty());
  EXPECT_TRUE(std::filesystem::exists(data_ / "releases/todo/2/todo"));
  ASSERT_TRUE(write_ledger(data_, ledger_with_original()));
  EXPECT_FALSE(std::filesystem::exists(data_ / "releases/todo/2"));
  EXPECT_EQ(read_ledgers(data_)->at(0).current()->number, 1U);
}

TEST_F(StoredReleases, what_a_program_has_written_beside_itself_is_never_removed) {
  ASSERT_EQ(refusal_of("#!/bin/sh\n"), "");
  std::ofstream(data_ / "releases/todo/2/todo.db") << "rows";
  ASSERT_TRUE(write_ledger(data_, ledger_with_original()));
  EXPECT_TRUE(std::filesystem::exists(data_ / "releases/todo/2/todo.db"));
  EXPECT_EQ(folders_with_data(data_, "todo"), std::vector<std::string>{data_ / "releases/todo/2"});
}

TEST_F(StoredReleases, the_folder_is_read_only_until_it_is_removed) {
  using std::filesystem::perms;
  for (int i = 0; i < 2; ++i) ASSERT_EQ(refusal_of("#!/bin/sh\n"), "");
  EXPECT_EQ(std::filesystem::status(data_ / "releases/todo/2").permissions(), perms::owner_read | perms::owner_exec);
  ASSERT_TRUE(write_ledger(data_, ledger_with_original()));
  EXPECT_FALSE(std::filesystem::exists(data_ / "releases/todo/2"));
}

TEST_F(StoredReleases, a_release_applies_only_to_the_program_that_it_has_replaced) {
  Ledger ledger = ledger_with_original();
  ledger.replaces = "todo";
  try_next(ledger, "");
  try_next(ledger, "it crashed");
  ASSERT_TRUE(write_ledger(data_, ledger));
  LaunchPlan plan;
  plan.entry.name = "todo";
  plan.entry.program = plan.instance.program.program = "todo";
  const std::vector<LaunchPlan> plans = plans_of_releases(data_, plan)->from_current;
  ASSERT_EQ(plans.size(), 2U);
  EXPECT_EQ(plans[0].instance.program.program, data_ / "releases/todo/2/todo");
  EXPECT_EQ(plans[1].instance.program.program, data_ / "releases/todo/3/todo");
  plan.entry.program = plan.instance.program.program = "other";
  EXPECT_EQ(plans_of_releases(data_, plan)->from_current.at(0).instance.program.program, "other");
}

TEST_F(StoredReleases, a_cut_keeps_the_ledger_and_the_programs_of_its_moment) {
  Ledger ledger = ledger_with_original();
  try_next(ledger, "");
  ASSERT_EQ(refusal_of("#!/bin/sh\n"), "");
  ASSERT_TRUE(write_ledger(data_, ledger));
  const backup::LedgerTexts texts = backup::read_ledger_texts(data_);
  backup::Cut cut = backup::take_cut({.data = data_}, {}).value();
  ASSERT_TRUE(write_ledger(data_, ledger_with_original()));
  std::map<std::string, std::string> sums;
  for (const backup::Item& item : cut.inventory.items)
    sums[item.entry.path] = backup::read_content(item.source).value_or(backup::Content()).sha256;
  EXPECT_EQ(sums["releases/todo/releases.json"], backup::sha256_of(texts.at("releases/todo")));
  EXPECT_EQ(sums["releases/todo/2/todo"], backup::sha256_of("#!/bin/sh\n"));
  EXPECT_FALSE(backup::pin_releases(data_, texts, cut.inventory));
}

TEST_F(StoredReleases, a_damaged_or_newer_ledger_is_an_error) {
  ASSERT_TRUE(write_ledger(data_, ledger_with_original()));
  for (const char* text : {"", "{}", R"({"format": 3})"}) {
    std::ofstream(data_ / "releases/todo/releases.json") << text;
    const auto ledgers = read_ledgers(data_);
    ASSERT_FALSE(ledgers) << text;
    EXPECT_TRUE(ledgers.error().message().contains("releases.json"));
  }
}

// Releases 2 and 3 have the same file.
class StoredFolders : public StoredReleases {
 protected:
  StoredFolders() {
    std::filesystem::create_directory(data_ / "build");
    std::ofstream(data_ / "build/rates") << "7";
    for (const std::uint32_t number : {2U, 3U}) {
      Release release{.number = number, .file = "files.json", .is_folder = true};
      const StagedFolder staged = stage_folder(data_ / "build", data_, "todo").value();
      EXPECT_TRUE(store_program(data_, "todo", data_ / staged.name, release));
    }
  }
  ~StoredFolders() override {
    for (const std::uint32_t number : {2U, 3U}) EXPECT_TRUE(remove_unpacked_folder(home_, number));
  }

  static void edit(const std::filesystem::path& file) {
    std::filesystem::permissions(file, std::filesystem::perms::owner_all);
    std::ofstream(file) << "19";
  }

  const std::filesystem::path home_ = home_of(data_, "todo");
};

TEST_F(StoredFolders, a_write_to_one_release_changes_no_other) {
  // The file is read-only, which stops everyone but root.
  EXPECT_EQ(static_cast<bool>(std::ofstream(unpacked_folder(home_, 3) / "rates") << "19"), ::geteuid() == 0);
  EXPECT_EQ(find_written_file(home_, 2), "");
  EXPECT_EQ(intact_objects(home_).size(), 1U);
}

TEST_F(StoredFolders, a_release_whose_file_has_changed_is_refused) {
  EXPECT_TRUE(unpack_folder(home_, 2));
  edit(unpacked_folder(home_, 2) / "rates");
  const Result<> unpacked = unpack_folder(home_, 2);
  ASSERT_FALSE(unpacked);
  EXPECT_TRUE(unpacked.error().message().contains("rates has changed")) << unpacked.error().message();
}

TEST_F(StoredFolders, a_stored_file_that_has_changed_is_not_unpacked) {
  ASSERT_TRUE(remove_unpacked_folder(home_, 2));
  edit(home_ / "objects" / intact_objects(home_).at(0));
  EXPECT_FALSE(unpack_folder(home_, 2));
  EXPECT_FALSE(std::filesystem::exists(unpacked_folder(home_, 2)));
}

}  // namespace
}  // namespace skerry::platform::release

// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/storage/storage_rule.h"

#include <gtest/gtest.h>

#include <deque>
#include <vector>

namespace skerry::platform::collector {
namespace {

using namespace std::chrono_literals;

constexpr std::uint64_t kFileBytes = std::uint64_t{1024} * 1024;
constexpr std::uint64_t kFileRecords = 10;
constexpr StoredService::Time kRuleNow{1000h};

struct ListedService final : StoredService {
  using StoredService::StoredService;

  std::uint64_t bytes() const override { return (files.size() + unremovable_files) * kFileBytes; }
  Time last_written() const override { return files.empty() ? Time() : files.back(); }
  std::chrono::milliseconds age_of_oldest(Time now) const override {
    return std::chrono::floor<std::chrono::milliseconds>(now - files.at(0));
  }
  bool has_removable_file() const override { return !files.empty(); }
  bool may_exceed_quota() const override { return files.size() <= spared_files; }
  Result<std::uint64_t> remove_oldest(IfStuck /*if_stuck*/) override {
    if (is_broken) return fail(Error::internal("cannot remove"));
    files.pop_front();
    return kFileRecords;
  }
  Result<> make_removable() override {
    if (is_broken) return fail(Error::internal("cannot compact"));
    files.resize(files.size() + std::exchange(unremovable_files, 0), kRuleNow);
    return {};
  }

  std::deque<Time> files;
  std::size_t unremovable_files = 0;
  std::size_t spared_files = 0;
  bool is_broken = false;
};

class StorageRuleTest : public ::testing::Test {
 protected:
  using Sizes = std::vector<std::uint64_t>;

  /// A service that wrote one file an hour until `idle` ago.
  ListedService& add(const char* name, int files, std::chrono::minutes idle = {}) {
    ListedService& service = owned_.emplace_back(name);
    for (int age = 0; age < files; ++age) service.files.push_front(kRuleNow - idle - age * 1h);
    all_.push_back(&service);
    return service;
  }
  /// In files.
  Sizes sizes() const {
    Sizes found;
    for (const StoredService* service : all_) found.push_back(service->bytes() / kFileBytes);
    return found;
  }

  StorageLimits limits_{.retention = 100h,
                        .service_quota_bytes = 5 * kFileBytes,
                        .total_quota_bytes = 10 * kFileBytes,
                        .max_services = 3,
                        .min_free_bytes = 1000,
                        .evict_when_full = true};
  std::deque<ListedService> owned_;
  StoredServices all_;
};

TEST_F(StorageRuleTest, a_service_keeps_what_fits_its_own_quota) {
  limits_.services["small"].quota_bytes = 2 * kFileBytes;
  limits_.services["huge"].quota_bytes = 99 * kFileBytes;
  StorageRule rule(limits_);
  for (const char* name : {"plain", "small", "huge"}) EXPECT_TRUE(rule.keep_quota(add(name, 12)));
  EXPECT_EQ(sizes(), (Sizes{5, 2, 10}));
  EXPECT_EQ(rule.evicted_records(), 19 * kFileRecords);
}

TEST_F(StorageRuleTest, only_the_total_quota_removes_a_spared_file) {
  limits_.total_quota_bytes = 1;
  StorageRule rule(limits_);
  add("order", 3).spared_files = 1;
  EXPECT_TRUE(rule.keep_quota(*all_[0]));
  EXPECT_EQ(sizes(), Sizes{1});
  EXPECT_TRUE(rule.keep_total_quota(all_));
  EXPECT_EQ(sizes(), Sizes{0});
}

TEST_F(StorageRuleTest, files_expire_after_the_retention_of_their_service_and_do_not_count_as_evicted) {
  limits_.retention = 2h;
  limits_.services["audit"].retention = std::chrono::years(1000);
  StorageRule rule(limits_);
  for (const char* name : {"order", "audit"}) EXPECT_TRUE(rule.keep_retention_and_quota(add(name, 7), kRuleNow));
  EXPECT_EQ(sizes(), (Sizes{3, 5}));
  EXPECT_EQ(rule.expired_records(), 4 * kFileRecords);
  EXPECT_EQ(rule.evicted_records(), 2 * kFileRecords);
}

TEST_F(StorageRuleTest, the_total_quota_levels_the_largest_services_and_spares_older_small_ones) {
  add("small", 2, 50h);
  add("large", 9);
  add("medium", 6);
  EXPECT_TRUE(StorageRule(limits_).keep_total_quota(all_));
  EXPECT_EQ(sizes(), (Sizes{2, 4, 4}));
}

TEST_F(StorageRuleTest, others_pay_for_the_largest_service_only_if_it_cannot_make_a_file_removable) {
  StorageRule rule(limits_);
  add("small", 3);
  ListedService& large = add("large", 0);
  large.unremovable_files = 9;
  EXPECT_TRUE(rule.keep_total_quota(all_));
  EXPECT_EQ(sizes(), (Sizes{3, 7}));
  large.files.clear();
  large.unremovable_files = 11;
  large.is_broken = true;
  EXPECT_FALSE(rule.keep_total_quota(all_));
  EXPECT_EQ(sizes(), (Sizes{0, 11}));
}

TEST_F(StorageRuleTest, a_failed_removal_costs_no_other_service_anything) {
  limits_.max_services = 2;
  StorageRule rule(limits_);
  add("broken", 12, 200h).is_broken = true;
  add("small", 2, 2h);
  EXPECT_FALSE(rule.keep_quota(*all_[0]));
  EXPECT_FALSE(rule.keep_retention_and_quota(*all_[0], kRuleNow));
  EXPECT_FALSE(rule.keep_total_quota(all_));
  EXPECT_FALSE(rule.make_place_for("new", all_, kRuleNow));
  EXPECT_FALSE(rule.make_room_after({Code::kResourceExhausted}, all_));
  EXPECT_EQ(sizes(), (Sizes{12, 2}));
  EXPECT_EQ(rule.evicted_records() + rule.expired_records(), 0U);
}

TEST_F(StorageRuleTest, below_the_floor_a_store_keeps_the_size_that_it_had) {
  StorageRule rule(limits_);
  add("order", 6);
  rule.note_free_space(999, all_);
  add("user", 4);
  rule.note_free_space(0, all_);
  EXPECT_TRUE(rule.keep_total_quota(all_));
  EXPECT_EQ(sizes(), (Sizes{3, 3}));
  rule.note_free_space(1000, all_);
  EXPECT_FALSE(rule.is_below_floor());
  EXPECT_EQ(rule.total_quota(), limits_.total_quota_bytes);
}

TEST_F(StorageRuleTest, an_empty_store_below_the_floor_has_room_for_the_latest_data) {
  const auto room = [this](std::uint64_t service_quota, std::uint64_t total_quota) {
    StorageRule rule({.service_quota_bytes = service_quota, .total_quota_bytes = total_quota, .min_free_bytes = 1});
    rule.note_free_space(0, all_);
    return rule.total_quota();
  };
  EXPECT_EQ(room(1, UINT64_MAX), 128U * 1024);
  EXPECT_EQ(room(kFileBytes, UINT64_MAX), kFileBytes);
  EXPECT_EQ(room(UINT64_MAX, UINT64_MAX), 32 * kFileBytes);
  EXPECT_EQ(room(UINT64_MAX, 7), 7U);
}

TEST_F(StorageRuleTest, only_named_services_and_extra_places_exceed_the_number_of_services) {
  limits_.services["named"];
  const StorageRule rule(limits_);
  add("a", 1);
  add("b", 1);
  add("emptied", 0);
  EXPECT_TRUE(rule.has_place_for("c", all_));
  add("c", 1);
  EXPECT_FALSE(rule.has_place_for("d", all_));
  EXPECT_TRUE(rule.has_place_for("named", all_));
  EXPECT_TRUE(rule.has_place_for("d", all_, 1));
  add("d", 1);
  EXPECT_FALSE(rule.has_place_for("e", all_, 1));
  EXPECT_TRUE(rule.has_place_for("e", all_, SIZE_MAX));
}

TEST_F(StorageRuleTest, a_new_service_replaces_the_one_that_has_been_idle_longest_unless_that_is_named) {
  limits_.services["named"];
  StorageRule rule(limits_);
  add("named", 2, 9h);
  add("idlest", 2, 2h);
  add("idle", 2, 60min);
  EXPECT_TRUE(rule.make_place_for("first", all_, kRuleNow));
  EXPECT_EQ(sizes(), (Sizes{2, 0, 2}));
  add("first", 1, 59min);
  EXPECT_TRUE(rule.make_place_for("second", all_, kRuleNow));
  add("second", 1);
  EXPECT_FALSE(rule.make_place_for("third", all_, kRuleNow));
  EXPECT_EQ(sizes(), (Sizes{2, 0, 0, 1, 1}));
}

TEST_F(StorageRuleTest, a_write_to_a_full_disk_evicts_a_few_files_of_the_largest_service) {
  StorageRule rule(limits_);
  EXPECT_FALSE(rule.make_room_after({Code::kResourceExhausted}, all_));
  add("small", 2, 50h);
  add("large", 9);
  for (int attempts = 1; attempts < 7; ++attempts) {
    const FailedWrite write{Code::kResourceExhausted, attempts, 11 * kFileBytes - total_bytes_of(all_), 9 * kFileBytes};
    EXPECT_EQ(rule.make_room_after(write, all_), attempts <= 4);
  }
  EXPECT_EQ(sizes(), (Sizes{2, 5}));
}

TEST_F(StorageRuleTest, a_write_evicts_only_if_it_lacked_space) {
  StorageRule rule(limits_);
  add("order", 3);
  EXPECT_FALSE(rule.make_room_after({Code::kPermissionDenied}, all_));
  EXPECT_FALSE(rule.make_room_after({Code::kResourceExhausted, 1, kFullDiskBytes}, all_));
  EXPECT_TRUE(rule.make_room_after({Code::kResourceExhausted, 1, kFullDiskBytes, kFullDiskBytes + 1}, all_));
  EXPECT_EQ(sizes(), Sizes{2});
}

TEST_F(StorageRuleTest, stops_evicting_while_others_hold_the_freed_space) {
  StorageRule rule(limits_);
  ListedService& order = add("order", 9);
  const auto fail_to_write = [&] {
    for (int write = 0; write < 20; ++write) {
      rule.make_room_after({Code::kResourceExhausted}, all_);
      rule.note_free_space(0, all_);
    }
  };
  fail_to_write();
  EXPECT_EQ(sizes(), Sizes{7});
  EXPECT_TRUE(rule.has_stopped_evicting());
  EXPECT_TRUE(rule.explain(Error::internal("full")).message().contains("other programs"));

  rule.note_free_space(kFileBytes, all_);
  EXPECT_FALSE(rule.has_stopped_evicting());
  EXPECT_EQ(rule.explain(Error::internal("full")).message(), "full");
  fail_to_write();
  EXPECT_EQ(sizes(), Sizes{5});

  // The store has filled the space that came back before anybody measured it.
  order.files.push_back(kRuleNow);
  EXPECT_TRUE(rule.make_room_after({Code::kResourceExhausted}, all_));
  EXPECT_FALSE(rule.has_stopped_evicting());
}

TEST_F(StorageRuleTest, goes_on_evicting_if_it_gets_a_part_of_the_space) {
  StorageRule rule(limits_);
  ListedService& order = add("order", 24);
  for (int write = 0; write < 20; ++write) {
    ASSERT_TRUE(rule.make_room_after({Code::kResourceExhausted}, all_)) << write;
    if (write % 2 == 1) order.files.push_back(kRuleNow);
  }
}

TEST_F(StorageRuleTest, others_who_fill_the_disk_cannot_empty_the_store) {
  StorageRule rule(limits_);
  ListedService& order = add("order", 8);
  for (int write = 0; write < 20; ++write) {
    ASSERT_TRUE(rule.make_room_after({Code::kResourceExhausted}, all_)) << "the store itself uses the space";
    order.files.push_back(kRuleNow);
  }
  for (int write = 0; rule.make_room_after({Code::kResourceExhausted}, all_); ++write) {
    if (write % 2 == 0) order.files.push_back(kRuleNow);
    rule.note_free_space(kFileBytes, all_);
  }
  EXPECT_EQ(sizes(), Sizes{4});
  rule.note_free_space(1000 * kFileBytes, all_);
  EXPECT_TRUE(rule.make_room_after({Code::kResourceExhausted}, all_));
}

TEST_F(StorageRuleTest, without_evict_when_full_old_data_stays_and_new_data_is_refused) {
  limits_.evict_when_full = false;
  StorageRule rule(limits_);
  for (const char* name : {"a", "b", "c"}) add(name, 1, 9h);
  EXPECT_FALSE(rule.make_place_for("d", all_, kRuleNow));
  EXPECT_FALSE(rule.make_room_after({Code::kResourceExhausted}, all_));
  EXPECT_EQ(sizes(), (Sizes{1, 1, 1}));
}

}  // namespace
}  // namespace skerry::platform::collector

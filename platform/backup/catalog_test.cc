// SPDX-License-Identifier: Apache-2.0
#include "platform/backup/catalog.h"

#include <gtest/gtest.h>

namespace skerry::platform::backup {
namespace {

using Names = std::vector<std::string>;

Names expired(const std::string& latest, Retention retention) {
  const std::vector<Listed> backups{
      {.name = "unreadable", .problem = "damaged"}, {"a", "2026-01-01T10:00:00.000Z", "/shop"},
      {"b", "2026-01-05T10:00:00.000Z", "/shop"},   {"c", "2026-01-05T20:00:00.000Z", "/shop"},
      {"d", "2026-01-09T10:00:00.000Z", "/shop"},   {"other", "2026-01-09T15:00:00.000Z", "/blog"},
      {"e", "2026-01-09T20:00:00.000Z", "/shop"}};
  return expired_backups(backups, {.taken_at = latest, .source = "/shop"}, retention);
}

constexpr const char* kLatest = "2026-01-09T20:00:00.000Z";

TEST(BackupRetention, keeps_everything_without_a_rule) { EXPECT_EQ(expired(kLatest, {}), Names()); }

TEST(BackupRetention, counts_only_readable_backups_of_the_same_system) {
  EXPECT_EQ(expired(kLatest, {.keep = 2}), (Names{"c", "b", "a"}));
}

TEST(BackupRetention, never_expires_the_backups_of_other_data_at_the_same_path) {
  const std::vector<Listed> backups{{"without id", "2026-01-01T10:00:00.000Z", "/shop"},
                                    {"lost", "2026-01-02T10:00:00.000Z", "/shop", 0, "", "1"},
                                    {"empty", "2026-01-03T10:00:00.000Z", "/shop", 0, "", "2"},
                                    {"latest", kLatest, "/shop", 0, "", "2"}};
  EXPECT_EQ(expired_backups(backups, {.taken_at = kLatest, .source = "/shop", .data_id = "2"}, {.keep = 1}),
            Names{"empty"});
}

TEST(BackupRetention, keeps_all_with_a_lost_store_until_that_is_confirmed_and_then_the_newest) {
  const std::vector<Listed> backups{{"a", "2026-01-01T", "/shop", 0, "", "", {.store_ids = {"1", "2"}}},
                                    {"b", "2026-01-02T", "/shop", 0, "", "", {.store_ids = {"1", "2"}}},
                                    {"c", "2026-01-03T", "/shop", 0, "", "", {.store_ids = {"1"}}},
                                    {"d", kLatest, "/shop", 0, "", "", {.store_ids = {"1"}}}};
  Manifest latest{.taken_at = kLatest, .source = "/shop", .lineage = backups.back().lineage};
  EXPECT_EQ(expired_backups(backups, latest, {.keep = 1}), (Names{"c", "a"}));
  latest.lineage = Lineage{.store_ids = {"1"}, .losses = {"2 is missing"}};
  EXPECT_EQ(expired_backups(backups, latest, {.keep = 1}), Names{"c"});
}

TEST(BackupRetention, keeps_the_last_of_each_day_that_has_one) {
  EXPECT_EQ(expired(kLatest, {.keep_daily = 2}), (Names{"d", "b", "a"}));
  EXPECT_EQ(expired(kLatest, {.keep = 2, .keep_daily = 3}), Names{"b"});
}

TEST(BackupRetention, keeps_the_latest_after_the_clock_was_set_back) {
  EXPECT_EQ(expired("2026-01-05T10:00:00.000Z", {.keep = 1}), Names{"a"});
}

}  // namespace

}  // namespace skerry::platform::backup

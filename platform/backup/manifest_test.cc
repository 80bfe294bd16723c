// SPDX-License-Identifier: Apache-2.0
#include "platform/backup/manifest.h"

#include <gtest/gtest.h>

namespace skerry::platform::backup {
namespace {

Result<Manifest> with_path(const std::string& path) {
  return parse_manifest(encode_manifest(
      {.taken_at = "2026-01-01T10:00:00.000Z",
       .entries = {{"folder", Kind::kFolder}, {.path = "link", .kind = Kind::kLink, .target = "folder"}, {path}}}));
}

TEST(BackupManifest, keeps_any_name_of_a_file) {
  for (const char* path : {"a", "folder/100%25 \"b\"\n", "folder/caf\xe9", "..a"})
    EXPECT_EQ(with_path(path).value().entries.back().path, path);
}

TEST(BackupManifest, refuses_a_path_that_is_in_none_of_its_folders) {
  for (const char* path : {"", ".", "..", "/a", "../a", "folder/..", "folder/", "folder//a", "link/a", "link", "b/a"}) {
    const Result<Manifest> manifest = with_path(path);
    ASSERT_FALSE(manifest) << path;
    EXPECT_EQ(manifest.error().code(), Code::kDataLoss);
  }
  EXPECT_FALSE(with_path(std::string("..\0a", 4)));
}

TEST(BackupManifest, tells_a_newer_backup_from_a_damaged_one) {
  EXPECT_EQ(parse_manifest(R"({"format": 2, "entries": "elsewhere"})").error().code(), Code::kFailedPrecondition);
  EXPECT_EQ(parse_manifest(R"({"format": 1, "version": "100.0.0-rc1"})").error().code(), Code::kFailedPrecondition);
  EXPECT_EQ(parse_manifest(R"({"format": 1, "entries": "elsewhere"})").error().code(), Code::kDataLoss);
  EXPECT_EQ(parse_manifest("{}").error().code(), Code::kDataLoss);
}

}  // namespace

}  // namespace skerry::platform::backup

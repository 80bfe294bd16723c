// SPDX-License-Identifier: Apache-2.0
//
// bbolt's own programs read these files in tests/conformance/etcd; here they are read back.
#include "platform/etcd/backup/bolt_file.h"

#include <gtest/gtest.h>

#include <random>
#include <string>
#include <vector>

namespace skerry::platform::etcd {
namespace {

using Entries = std::vector<BoltBucket::Entry>;

BoltBucket bucket_of(std::string name, const Entries& entries) {
  return {.name = std::move(name), .size = entries.size(), .entry = [entries](std::size_t i) { return entries[i]; }};
}

std::string write(std::vector<BoltBucket> buckets) {
  BoltWriter writer(std::move(buckets));
  std::string file;
  while (writer.next(file)) {
  }
  EXPECT_EQ(file.size(), writer.size_bytes());
  return file;
}

Result<Entries> read(std::string_view file, std::string_view bucket) {
  const auto reader = BoltReader::open(file);
  if (!reader) return fail(reader.error());
  Entries entries;
  auto visited = reader->visit(bucket, [&](std::string_view key, std::string_view value) -> Result<> {
    entries.emplace_back(key, value);
    return {};
  });
  if (!visited) return fail(std::move(visited));
  return entries;
}

Entries numbered(int count, std::size_t value_bytes) {
  Entries entries;
  for (int i = 0; i < count; ++i) entries.emplace_back(fmt::format("{:08}", i), std::string(value_bytes, 'v'));
  return entries;
}

TEST(BoltFile, bucket_entries_round_trip) {
  const Entries small = {{"a", "1"}, {"b", ""}};
  const Entries many = numbered(50'000, 30);  // three levels of pages
  const std::string file = write({bucket_of("empty", {}), bucket_of("many", many), bucket_of("small", small)});
  EXPECT_EQ(file.size() % kBoltPageBytes, 0U);
  EXPECT_EQ(read(file, "small"), small);
  EXPECT_EQ(read(file, "many"), many);
  EXPECT_EQ(read(file, "empty"), Entries());
  EXPECT_EQ(read(file, "absent"), Entries());
}

TEST(BoltFile, supports_entries_larger_than_a_page) {
  Entries entries = numbered(3, 10);
  entries[1].second.assign(100'000, 'x');
  entries[2].first.assign(5'000, 'k');
  EXPECT_EQ(read(write({bucket_of("b", entries)}), "b"), entries);
}

TEST(BoltFile, terminates_with_page_sized_keys) {
  Entries entries;
  for (int i = 0; i < 20; ++i) entries.emplace_back(fmt::format("{:05000}", i), "");
  EXPECT_EQ(read(write({bucket_of("b", entries)}), "b"), entries);
}

TEST(BoltFile, falls_back_to_second_meta_when_first_is_corrupt) {
  std::string file = write({bucket_of("b", numbered(3, 3))});
  file[20] ^= 1;
  EXPECT_EQ(read(file, "b"), numbered(3, 3));
  file[kBoltPageBytes + 20] ^= 1;
  EXPECT_EQ(read(file, "b").error().code(), Code::kDataLoss);
}

TEST(BoltFile, rejects_non_database_files) {
  for (const std::string& file : {std::string(), std::string("text"), std::string(100'000, '\0')})
    EXPECT_EQ(BoltReader::open(file).error().code(), Code::kDataLoss);
}

TEST(BoltFile, reading_corrupt_file_always_terminates) {
  const std::string whole = write({bucket_of("a", numbered(600, 20)), bucket_of("b", numbered(9, 2000))});
  // NOLINTNEXTLINE(bugprone-random-generator-seed): the test must be reproducible.
  std::mt19937 random(1);
  int refused = 0;
  for (int i = 0; i < 3000; ++i) {
    std::string file = whole;
    for (std::uint32_t flips = 0; flips <= random() % 4; ++flips)
      file[2 * kBoltPageBytes + random() % (file.size() - 2 * kBoltPageBytes)] = static_cast<char>(random());
    file.resize(file.size() - (random() % 3) * (random() % 9000));
    if (!read(file, "a") || !read(file, "b")) ++refused;
  }
  EXPECT_GT(refused, 0);
}

}  // namespace
}  // namespace skerry::platform::etcd

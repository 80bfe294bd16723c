// SPDX-License-Identifier: Apache-2.0
#include "platform/simulator_engine/stage/paged_file.h"

#include <gtest/gtest.h>

#include <set>
#include <string>

#include "skerry/base/ids.h"

namespace skerry::platform::simulator {
namespace {

TEST(PagedFile, a_power_cut_keeps_what_was_synced_and_tears_the_rest_by_sectors) {
  std::set<std::string> endings;
  for (std::uint64_t seed = 0; seed < 100; ++seed) {
    seed_thread_random(seed);
    PagedFile file;
    file.write(0, std::string(5'000, 'o'));
    file.sync();
    file.write(4'094, "nnnn");
    file.lose_power();
    std::string bytes(file.size(), '?');
    file.read(0, bytes);
    endings.insert(bytes.substr(4'094, 4));
    EXPECT_EQ(bytes.erase(4'094, 4), std::string(4'996, 'o'));
  }
  seed_thread_random(std::nullopt);
  EXPECT_EQ(endings, (std::set<std::string>{"nnnn", "nnoo", "oonn", "oooo"}));
}

TEST(PagedFile, what_was_cut_off_reads_as_zeros) {
  PagedFile file;
  file.write(0, "abcdef");
  file.truncate(2);
  file.write(4, "x");
  std::string bytes(6, '?');
  file.read(0, bytes);
  EXPECT_EQ(bytes, std::string("ab\0\0x\0", 6));
}

}  // namespace
}  // namespace skerry::platform::simulator

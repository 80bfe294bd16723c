// SPDX-License-Identifier: Apache-2.0
#include "skerry/profile/internal/pprof.h"

#include <gtest/gtest.h>

#include "skerry/grpc/compression.h"
#include "skerry/profile/testing/made_up.h"

namespace skerry::profile {
namespace {

using namespace std::string_literals;

TEST(Pprof, keeps_stacks_routes_lines_and_the_header) {
  const fixtures::Stacks stacks{{"GET /a|main;inner", 30}, {"main;inner", 5}, {"main;freed", -7}};
  Profile profile = fixtures::made_up(stacks);
  profile.start = std::chrono::system_clock::time_point(std::chrono::seconds(1'800'000'000));
  profile.duration = std::chrono::seconds(3);
  profile.period = 10;
  profile.comments = {"a note"};
  const Result<Profile> read = from_pprof(to_pprof(profile));
  ASSERT_TRUE(read) << read.error().message();
  EXPECT_EQ(fixtures::stacks_of(*read), stacks);
  EXPECT_EQ(read->types().back().unit, "nanoseconds");
  EXPECT_EQ(read->start, profile.start);
  EXPECT_EQ(read->duration, profile.duration);
  EXPECT_EQ(read->period, 10);
  EXPECT_EQ(read->comments, profile.comments);
  EXPECT_EQ(read->texts()[read->frames().back().file], "src/freed.cc");
  EXPECT_EQ(read->frames().back().line, 2);
}

// The strings "", "a" and "b", the type a/b, the functions a and b, and one location in which a is inlined into b.
const std::string kForeignHead =
    "\x32\x00\x32\x01\x61\x32\x01\x62\x0a\x04\x08\x01\x10\x02"
    "\x2a\x04\x08\x07\x10\x01\x2a\x04\x08\x08\x10\x02"
    "\x22\x0a\x08\x09\x22\x02\x08\x07\x22\x02\x08\x08"s;

TEST(Pprof, reads_inlined_calls_and_numbers_that_are_not_packed) {
  const Result<Profile> read = from_pprof(kForeignHead + "\x12\x04\x08\x09\x10\x05");
  ASSERT_TRUE(read) << read.error().message();
  EXPECT_EQ(fixtures::stacks_of(*read, 0), (fixtures::Stacks{{"b;a", 5}}));
}

TEST(Pprof, refuses_what_is_not_a_whole_profile) {
  const std::string file = to_pprof(fixtures::made_up({{"main", 1}}));
  const std::string bomb = grpc::compress(grpc::Compression::kGzip, std::string(kMaxPprofBytes + 1, '\0'));
  for (const std::string& bad : {""s, "<html>"s, file.substr(0, file.size() - 5), bomb, kForeignHead + "\x12\x09\x08",
                                 kForeignHead + "\x12\x04\x08\x01\x10\x05", kForeignHead + "\x68\x03"}) {
    const Result<Profile> read = from_pprof(bad);
    ASSERT_FALSE(read) << bad.size();
    EXPECT_EQ(read.error().code(), Code::kInvalidArgument);
  }
}

TEST(Profile, counts_new_stacks_together_once_it_is_full) {
  Profile profile(kCpuKind.types());
  const std::size_t count = kMaxProfileBytes / 4096;
  for (std::size_t i = 0; i < count; ++i) {
    profile.add({.route = 0, .frames = std::vector(1024, profile.frame_id(std::to_string(i)))}, {1, 1});
  }
  EXPECT_LT(profile.samples().size(), count);
  const auto& [stack, values] = *profile.samples().begin();
  EXPECT_EQ(profile.texts()[profile.frames()[stack.frames[0]].function], kTooManyStacks);
  EXPECT_EQ(values[1] + static_cast<double>(profile.samples().size() - 1), count);
}

}  // namespace
}  // namespace skerry::profile

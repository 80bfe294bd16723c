// SPDX-License-Identifier: Apache-2.0
#include "platform/supervisor/last_lines.h"

#include <gtest/gtest.h>

namespace skerry::platform {
namespace {

void print_lines(LastLines& lines, std::string_view text, int times = 1) {
  for (int i = 0; i < times; ++i) lines.add(std::string(text));
}

LastLines lines_of_a_crash() {
  LastLines lines;
  print_lines(lines, "earlier", 100);
  for (const char* line :
       {"*** fatal signal SIGABRT, in thread worker-0", "    libc.so.6+0x8aebc", "    abort",
        "    std::vector<int>::at at /usr/include/c++/12/bits/stl_vector.h:1", "    shop::Cart::add at shop/cart.cc:31",
        R"({"message": "from another thread"})", "*** in task 41 \"http request\": running",
        "    shop::post_item at shop/main.cc:58", "  request POST /carts/{id}", "  trace 0af7", "*** live tasks"}) {
    print_lines(lines, line);
  }
  print_lines(lines, "    skerry::race at race.h:40", 500);
  print_lines(lines, "*** end of report");
  return lines;
}

TEST(LastLines, keeps_the_head_of_a_crash_report_and_what_came_before) {
  const LastLines lines = lines_of_a_crash();
  EXPECT_EQ(lines.readable().front(), "earlier");
  EXPECT_EQ(lines.readable().back(), "  trace 0af7");
  const CrashStatus crash = lines.crash().value();
  EXPECT_EQ(crash.stack.size(), 9U);
  EXPECT_EQ(crash.frame, "shop::Cart::add at shop/cart.cc:31");
  EXPECT_EQ(crash.request + " " + crash.trace_id, "POST /carts/{id} 0af7");
}

TEST(LastLines, forgets_the_crash_of_a_child_when_the_program_goes_on) {
  LastLines lines = lines_of_a_crash();
  print_lines(lines, "later", LastLines::kMaxLines);
  EXPECT_TRUE(lines.crash());
  print_lines(lines, "later");
  EXPECT_FALSE(lines.crash());
  EXPECT_EQ(lines.readable(), std::vector<std::string>(LastLines::kMaxLines, "later"));
}

TEST(LastLines, limits_a_stack_that_has_overflowed) {
  LastLines lines;
  print_lines(lines, "*** fatal signal SIGSEGV");
  print_lines(lines, "    recurse", 5000);
  EXPECT_EQ(lines.readable().size(), LastLines::kMaxCrashLines);
  EXPECT_EQ(lines.crash()->frame, "recurse");
}

}  // namespace

}  // namespace skerry::platform

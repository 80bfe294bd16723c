// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/log_summaries/logged_exception.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gtest/gtest.h>

namespace skerry::platform::collector {
namespace {

std::string read_from(std::string message, std::vector<LogField> fields = {}) {
  const LogLine line{.message = std::move(message), .fields = std::move(fields)};
  const std::optional<LoggedException> found = exception_in(line);
  return found ? fmt::format("{} | {} | {}", found->type, found->message, fmt::join(found->frames, ", ")) : "none";
}

TEST(LoggedException, reads_the_last_traceback_of_python) {
  EXPECT_EQ(read_from(R"(ERROR in app: Exception on /pay [POST]
Traceback (most recent call last):
  File "/srv/bank.py", line 3, in send
KeyError: 'card'

During handling of the above exception, another exception occurred:

Traceback (most recent call last):
  File "/srv/app.py", line 12, in pay
    charge(order)
  File "/srv/app.py", line 7, in charge
    raise Declined(f"order {order}")
bank.Declined: order 17: no card
)"),
            "bank.Declined | order 17: no card | charge (app.py), pay (app.py)");
}

TEST(LoggedException, reads_the_first_member_of_a_group_of_python) {
  const std::string group = R"(  + Exception Group Traceback (most recent call last):
  |   File "/lib/asyncio/taskgroups.py", line 174, in _aexit
  |     raise BaseExceptionGroup(
  | ExceptionGroup: unhandled errors in a TaskGroup (2 sub-exceptions)
  +-+---------------- 1 ----------------
    | Traceback (most recent call last):
    |   File "/srv/app.py", line 2, in pay
    |     cart["card"]
    | KeyError: 'card'
    +---------------- 2 ----------------
    | Traceback (most recent call last):
    |   File "/srv/app.py", line 3, in ship
    | ValueError: no address
    +------------------------------------
)";
  EXPECT_EQ(read_from(group), "KeyError | 'card' | pay (app.py)");
  EXPECT_EQ(read_from("failed", {{"exception.type", "ExceptionGroup"}, {"exception.stacktrace", group}}),
            "ExceptionGroup | 'card' | pay (app.py)");
  EXPECT_EQ(read_from(group + R"(
During handling of the above exception, another exception occurred:

Traceback (most recent call last):
  File "/srv/app.py", line 9, in main
RuntimeError: no order
)"),
            "RuntimeError | no order | main (app.py)");
}

TEST(LoggedException, reads_java_dotnet_and_node) {
  EXPECT_EQ(
      read_from("Exception in thread \"main\" java.lang.IllegalStateException: closed\n\tat a.Cart.add(Cart.java:3)"
                "\n\tat a.Cart$$Lambda$7/0x0008.run(Unknown Source)\nCaused by: java.io.IOException: full\n"
                "\tat a.Disk.write(Disk.java:9)\n\t... 2 more"),
      "java.lang.IllegalStateException | closed | a.Cart.add (Cart.java), a.Cart, a.Disk.write (Disk.java)");
  EXPECT_EQ(read_from("Unhandled exception. System.FormatException: bad\n   at A.Parse(String s) in /src/A.cs:line 4"),
            "System.FormatException | bad | A.Parse (A.cs)");
  EXPECT_EQ(read_from("TypeError [ERR_X]: no id\n    at Cart.add (/srv/cart.js:31:7)\n    at /srv/main.js:2:1"),
            "TypeError | no id | Cart.add (cart.js), main.js");
}

TEST(LoggedException, reads_the_goroutine_that_panicked) {
  EXPECT_EQ(read_from("panic: index 5 out of range\n\ngoroutine 7 [running]:\nmain.(*T).run(0xc01, {0x2})\n"
                      "\t/src/t.go:8 +0x1d\ncreated by main.main in goroutine 1\n\t/src/main.go:3 +0x2\n\n"
                      "goroutine 1 [sleep]:\ntime.Sleep(0x1)\n\t/go/time.go:1 +0x3"),
            "panic | index 5 out of range | main.(*T).run (t.go), created by main.main (main.go)");
}

TEST(LoggedException, reads_the_crashes_and_panics_of_cpp) {
  EXPECT_EQ(read_from("*** fatal signal SIGSEGV at address 0x8, in thread w0\n    0x7f3a\n    shop::add at a/c.cc:3\n"
                      "*** live tasks\n    shop::idle at a/d.cc:1"),
            "SIGSEGV |  | shop::add (c.cc)");
  EXPECT_EQ(
      read_from("panic",
                {{"place", "http handler"}, {"message", "empty"}, {"origin", "in task 7\n  left shop::add at c.cc:3"}}),
      "panic | empty | shop::add (c.cc)");
  EXPECT_EQ(read_from("terminate called after throwing an instance of 'std::out_of_range'\n  what():  map::at"),
            "std::out_of_range | map::at | ");
}

TEST(LoggedException, prefers_the_attributes_of_opentelemetry) {
  EXPECT_EQ(read_from("failed", {{"exception.type", "Declined"},
                                 {"exception.message", "no card"},
                                 {"exception.stacktrace", "Error: x\n    at pay (/a.js:1:1)"}}),
            "Declined | no card | pay (a.js)");
  EXPECT_EQ(read_from("failed", {{"exception.type", "Declined"}}), "Declined | failed | ");
}

TEST(LoggedException, is_not_in_ordinary_lines) {
  EXPECT_EQ(read_from("ValueError: only mentioned"), "none");
  EXPECT_EQ(read_from("Error: limits\n  at most 5 tries\n  see main.go:3"), "none");
  EXPECT_EQ(read_from("deployed", {{"stack", "blue"}}), "none");
  EXPECT_EQ(read_from("\n\n"), "none");
}

TEST(LoggedException, has_an_id_that_follows_the_type_and_the_frames) {
  const auto id = [](std::string type, std::string message, std::vector<std::string> frames) {
    return LoggedException{std::move(type), std::move(message), std::move(frames)}.id();
  };
  EXPECT_EQ(id("A", "one", {"f"}), id("A", "another", {"f"}));
  EXPECT_NE(id("A", "one", {"f"}), id("B", "one", {"f"}));
  EXPECT_NE(id("A", "one", {"f", "g"}), id("A", "one", {"f", "h"}));
  EXPECT_EQ(id("A", "order o1 failed", {}), id("A", "order o2 failed", {}));
  EXPECT_NE(id("A", "disk full", {}), id("A", "no route", {}));
}

}  // namespace
}  // namespace skerry::platform::collector

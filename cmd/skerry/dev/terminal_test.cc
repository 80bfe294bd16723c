// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/dev/terminal.h"

#include <gtest/gtest.h>

namespace skerry::cmd {
namespace {

TEST(Terminal, pretty_prints_log_lines) {
  EXPECT_EQ(readable_line(R"({"time":"2026-01-02T03:04:05.678901Z","level":"info","service":"order","trace_id":"4bf9",)"
                          R"("span_id":"00f0","message":"order stored","fields":{"order_id":"o1","total_cents":990}})"),
            "03:04:05.678 INFO    order stored  order_id=o1  total_cents=990  trace=4bf9");
}

TEST(Terminal, omits_missing_log_fields) {
  EXPECT_EQ(readable_line(R"({"time":"2026-01-02T03:04:05.678901Z","level":"warning","message":"slow"})"),
            "03:04:05.678 WARNING slow");
}

TEST(Terminal, leaves_other_lines_unchanged) {
  for (const char* line : {"plain text", "", "{not json", "[1,2]", R"({"no":"message"})", "42"}) {
    EXPECT_EQ(readable_line(line), line);
  }
}

TEST(Terminal, control_characters_cannot_change_the_terminal) {
  EXPECT_EQ(readable_line("red \x1b[31m alert\x07"), "red  alert?");
  EXPECT_EQ(readable_line(R"({"level":"info","message":"a\u001b[2Jb"})").find('\x1b'), std::string::npos);
}

TEST(Terminal, escape_sequences_are_removed) {
  EXPECT_EQ(readable_line("\x1b[1;32mok\x1b(B\x1b[m \x1b[?25l\x1b]0;title\ago"), "ok go");
  EXPECT_EQ(readable_line("\x1b]8;;file:///x\x1b\\link\x1b]8;;\x1b\\"), "link");
  EXPECT_EQ(readable_line("\x1b]unfinished"), "?]unfinished");
  EXPECT_EQ(readable_line("cut \x1b[3"), "cut ?[3");
}

TEST(Terminal, invalid_utf8_and_unicode_controls_are_replaced) {
  EXPECT_EQ(readable_line("x\xff\xfe\x01y\xc2\x9bz\xe2\x80\xa8"), "x?y?z?");
  EXPECT_EQ(readable_line("\tgr\u00fc\u00df \u8ba2\u5355"), "\tgr\u00fc\u00df \u8ba2\u5355");
}

TEST(Terminal, a_progress_bar_shows_its_last_state) {
  EXPECT_EQ(readable_line("10%\r50%\r100%\r\x1b[K"), "100%");
  EXPECT_EQ(readable_line("CRLF\r"), "CRLF");
}

TEST(Terminal, a_huge_line_is_truncated) {
  const std::string shown(kMaxShownLineBytes, 'x');
  EXPECT_EQ(readable_line(shown), shown);
  EXPECT_EQ(readable_line(shown + "12345"), shown + " [5 more bytes]");
}

TEST(Terminal, json_of_other_programs_loses_nothing) {
  for (const char* line : {R"({"level":50,"time":1767323045,"message":"failed"})",
                           R"({"time":"2026-01-02T03:04:05.678901Z","message":"failed","error":"disk full"})",
                           R"({"time":"2026-01-02T03:04:05.678901Z","message":"failed","fields":[1]})"}) {
    EXPECT_EQ(readable_line(line), line);
  }
}

TEST(Terminal, line_breaks_in_a_log_record_become_indented_lines) {
  EXPECT_EQ(readable_line(R"({"time":"2026-01-02T03:04:05.678901Z","level":"error","message":"a\u001b[2J\r\nb\nc"})"),
            "03:04:05.678 ERROR   a\n    b\n    c");
}

}  // namespace
}  // namespace skerry::cmd

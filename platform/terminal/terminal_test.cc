// SPDX-License-Identifier: Apache-2.0
#include "platform/terminal/terminal.h"

#include <gtest/gtest.h>

namespace skerry::platform {
namespace {

TEST(JsonLine, keeps_objects_as_written_and_wraps_everything_else) {
  EXPECT_EQ(json_line("a-1", "{\"n\": 1.10}\r", {}), R"({"n": 1.10,"source":"a-1"})");
  EXPECT_EQ(json_line("a-1", R"({"source":1})", {}), R"({"source":1,"skerry_source":"a-1"})");
  EXPECT_EQ(json_line("a-1", "\x1b[31merror: \"\xff\"", {}),
            R"({"time":"1970-01-01T00:00:00.000000Z","level":"error","message":"error: \"?\"","source":"a-1"})");
  EXPECT_TRUE(json_line("a-1", "{}", {}).contains(R"("message":"{}")"));
}

TEST(Terminal, pretty_prints_log_lines) {
  EXPECT_EQ(readable_line(R"({"time":"2026-01-02T03:04:05.678901Z","level":"info","service":"order","trace_id":"4bf9",)"
                          R"("span_id":"00f0","message":"order stored","fields":{"order_id":"o1","total_cents":990}})"),
            "03:04:05.678 INFO    order stored  order_id=o1  total_cents=990  trace=4bf9");
}

TEST(Terminal, shows_times_in_the_given_zone) {
  const char* line = R"({"time":"2026-01-02T03:04:05.678901Z","level":"info","message":"a"})";
  EXPECT_EQ(readable_line(line, std::chrono::minutes(345)), "08:49:05.678 INFO    a");
  EXPECT_EQ(readable_line(line, std::chrono::hours(-8)), "19:04:05.678 INFO    a");
}

TEST(Terminal, wraps_between_words_and_keeps_the_column_of_names_free) {
  const std::string text = "03:04:05.678 INFO    order stored  order_id=o1  trace=4bf92f3577b34da6a3ce929d0e0e4736\nb";
  EXPECT_EQ(lay_out("order-1", text, Tone::kPlain, {.columns = 60}),
            "order-1      03:04:05.678 INFO    order stored  order_id=o1\n"
            "                 trace=4bf92f3577b34da6a3ce929d0e0e4736\n"
            "order-1      b");
  EXPECT_EQ(lay_out("order-1", "a\n" + text, Tone::kError, {}).size(), 3 * 13 + 2 + text.size());
}

TEST(Terminal, a_word_that_is_wider_than_the_window_stays_whole) {
  const std::string url(50, 'u');
  EXPECT_EQ(lay_out({}, "see " + url + " now", Tone::kPlain, {.columns = 40}), "see\n    " + url + "\n    now");
}

TEST(Terminal, wide_characters_take_two_columns) {
  std::string word;
  for (int i = 0; i < 10; ++i) word += "\u8ba2";
  EXPECT_EQ(lay_out({}, word + " " + word, Tone::kPlain, {.columns = 40}), word + "\n    " + word);
}

TEST(Terminal, errors_and_warnings_have_colors) {
  EXPECT_EQ(tone_of("03:04:05.678 ERROR   failed"), Tone::kError);
  EXPECT_EQ(tone_of("main.cc:1:1: error: expected ';'"), Tone::kError);
  EXPECT_EQ(tone_of("03:04:05.678 WARNING slow"), Tone::kWarning);
  EXPECT_EQ(tone_of("03:04:05.678 INFO    retrying: error: timeout"), Tone::kPlain);
  EXPECT_EQ(lay_out({}, "failed", Tone::kError, {.has_colors = true}), "\x1b[31mfailed\x1b[0m");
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
}  // namespace skerry::platform

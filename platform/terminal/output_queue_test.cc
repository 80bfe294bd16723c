// SPDX-License-Identifier: Apache-2.0
#include "platform/terminal/output_queue.h"

#include <gtest/gtest.h>

#include "skerry/base/clock.h"
#include "skerry/base/internal/text.h"

namespace skerry::platform {
namespace {

std::vector<std::string> take_texts(OutputQueue& queue, bool even_unfinished) {
  std::vector<std::string> texts;
  for (auto& [source, entries] : queue.take(kMaxQueuedOutputBytes, even_unfinished)) {
    for (OutputQueue::Entry& entry : entries) texts.push_back(std::move(entry.text));
  }
  return texts;
}

TEST(OutputQueue, joins_stack_traces_and_crash_reports) {
  const internal::SimulatedClock frozen{steady_now(), system_now()};
  const internal::SimulatedClock* previous = internal::set_thread_clock(&frozen);
  OutputQueue queue;
  for (const char* line : {"Exception", "\tat a", "Caused by: b", "{}", "  alone", "", "*** fatal signal", "stack:"}) {
    queue.add({"order"}, line);
  }
  EXPECT_EQ(take_texts(queue, false), (std::vector<std::string>{"Exception\n\tat a\nCaused by: b", "{}", "  alone"}));
  queue.add({"order"}, "*** end of report");
  queue.add({"order"}, "after");
  EXPECT_EQ(take_texts(queue, true),
            (std::vector<std::string>{"*** fatal signal\nstack:\n*** end of report", "after"}));
  internal::set_thread_clock(previous);
}

TEST(OutputQueue, keeps_tracebacks_and_panics_with_their_errors) {
  const std::string traceback = "Traceback (most recent call last):\n  File \"a.py\", line 1\n    f()\nKeyError: 'sku'";
  const std::vector<std::string> entries{"ERROR:root:no stock\n" + traceback +
                                             "\nDuring handling of the above exception, another exception occurred:\n" +
                                             traceback,
                                         "INFO:root:next",
                                         traceback,
                                         traceback,
                                         "after",
                                         ("panic: nil map\ngoroutine 1 [running]:\nmain.(*T).run(0x1, {0x2, "
                                          "0x3})\n\t/a.go:5 +0x1d\ncreated by main.main\n\t/a.go:9"),
                                         "listening (again)"};
  OutputQueue queue;
  for (std::string_view rest : entries) {
    while (!rest.empty()) queue.add({"order"}, take_until(rest, '\n'));
  }
  EXPECT_EQ(take_texts(queue, true), entries);
}

TEST(OutputQueue, a_log_line_neither_splits_a_crash_report_nor_holds_it_back) {
  internal::SimulatedClock clock{steady_now(), system_now()};
  const internal::SimulatedClock* previous = internal::set_thread_clock(&clock);
  OutputQueue queue;
  for (const char* line : {"*** fatal signal", "{1}", "*** in task 7"}) queue.add({"order"}, line);
  EXPECT_EQ(take_texts(queue, false), std::vector<std::string>{"{1}"});
  clock.steady += std::chrono::minutes(1);
  queue.add({"order"}, "{2}");
  EXPECT_EQ(take_texts(queue, false), (std::vector<std::string>{"{2}", "*** fatal signal\n*** in task 7"}));
  internal::set_thread_clock(previous);
}

TEST(OutputQueue, a_flood_drops_only_its_own_lines_and_does_not_delay_others) {
  OutputQueue queue;
  for (int n = 0; n < 5000; ++n) queue.add({"flood"}, std::string(1000, 'x'));
  const std::uint64_t dropped = queue.dropped();
  EXPECT_GT(dropped, 0U);
  queue.add({"quiet"}, "hello");
  const OutputQueue::Batch first = queue.take(10'000, true);
  EXPECT_EQ(first.at({"quiet"}).size(), 1U);
  EXPECT_EQ(first.at({"flood"}).size() + take_texts(queue, true).size() + dropped, 5000U);
}

}  // namespace
}  // namespace skerry::platform

// SPDX-License-Identifier: Apache-2.0
//
// The decisions one by one. tests/sim/redis_test.cc runs them inside the client.
#include <gtest/gtest.h>

#include "skerry/redis/protocol/reply_parser.h"
#include "skerry/redis/routing/informants.h"
#include "skerry/redis/routing/primary_choice.h"
#include "skerry/redis/routing/refresh_schedule.h"
#include "skerry/redis/routing/remedy.h"
#include "skerry/redis/routing/slots.h"

namespace skerry::redis::internal {
namespace {

using namespace std::chrono_literals;
using enum Deployment;

net::HostPort at(std::string host) { return {std::move(host), 1}; }

// Takes RESP with '|' for each line ending.
Reply reply_of(std::string_view lines) {
  std::string bytes;
  for (const char letter : lines) bytes += letter == '|' ? "\r\n" : std::string(1, letter);
  ReplyParser parser(100'000);
  std::string_view input = bytes;
  return *parser.parse(input).value();
}

Remedy refused(FailedAttempt attempt, const std::string& error) {
  return remedy_for_refusal(attempt, reply_of("-" + error + "|"), at("sender"));
}

// The hosts of a round in which none answers. A '?' follows each brief question.
std::string round_of(Informants& informants, std::uint64_t random = 0) {
  std::string hosts;
  informants.begin_round(random);
  while (const auto question = informants.next()) hosts += question->server.host + (question->is_brief ? "?" : "");
  return hosts;
}

TEST(Slots, a_layout_gives_every_slot_a_primary) {
  const ClusterLayout layout =
      read_cluster_layout(reply_of("*2|*3|:100|:199|*2|+b|:1|*4|:0|:99|*2|+|:1|*2|+replica|:1|"), at("a")).value();
  EXPECT_EQ(primary_of(layout.ranges, 99), at("a"));
  EXPECT_EQ(primary_of(layout.ranges, 100), at("b"));
  EXPECT_EQ(primary_of(layout.ranges, 199), at("b"));
  EXPECT_EQ(primary_of(layout.ranges, 200), at("a"));
  EXPECT_EQ(layout.servers, (std::set{at("a"), at("b"), at("replica")}));
  EXPECT_EQ(read_cluster_layout(reply_of("*0|"), at("a")).error().code(), Code::kUnavailable);
}

TEST(Slots, a_primary_is_replaced_only_when_its_last_slot_is_gone) {
  const SlotRanges<char> before{{9, 'b'}, {19, 'a'}, {29, 'b'}};
  EXPECT_EQ(primaries_in(before), (std::vector{'b', 'a'}));
  EXPECT_TRUE(replaced_primaries(before, {{19, 'a'}, {29, 'b'}}).empty());
  EXPECT_EQ(replaced_primaries(before, {{19, 'a'}, {29, 'c'}}), std::vector{'b'});
}

TEST(Remedy, a_write_that_may_have_run_is_never_repeated) {
  const Error unsent = Error::unavailable("the command may have run");
  const Error in_flight = Error::unavailable("any text").with_detail("outcome", "unknown");
  for (const Deployment deployment : {kCluster, kSentinel}) {
    EXPECT_EQ(remedy_for_failure({deployment}, in_flight), (Remedy{Repeat::kNever, Repair::kRefresh}));
    EXPECT_EQ(remedy_for_failure({deployment}, unsent), (Remedy{Repeat::kLater, Repair::kRefresh}));
    EXPECT_EQ(remedy_for_failure({deployment, 9, true}, in_flight).repeat, Repeat::kLater);
    EXPECT_EQ(remedy_for_failure({deployment, 1, true}, Error::resource_exhausted("full")), Remedy());
  }
  EXPECT_EQ(remedy_for_failure({kStandalone}, in_flight), Remedy());
}

TEST(Remedy, a_slot_map_that_names_an_unreachable_primary_needs_a_second_opinion) {
  const FailedAttempt attempt{.deployment = kCluster, .is_still_mapped = true};
  EXPECT_EQ(remedy_for_failure(attempt, Error::unavailable("refused")),
            (Remedy{Repeat::kLater, Repair::kAskOtherNodes}));
  EXPECT_EQ(remedy_for_failure(attempt, Error::unavailable("reset").with_detail("outcome", "unknown")),
            (Remedy{Repeat::kNever, Repair::kRefresh}));
}

TEST(Remedy, a_single_server_gets_one_more_attempt_on_a_new_connection) {
  const Error in_flight = Error::unavailable("reset").with_detail("outcome", "unknown");
  EXPECT_EQ(remedy_for_failure({kStandalone, 1, true}, in_flight).repeat, Repeat::kNow);
  EXPECT_EQ(remedy_for_failure({kStandalone, 2, true}, in_flight), Remedy());
  EXPECT_EQ(remedy_for_failure({kStandalone, 1, true}, Error::unavailable("refused")), Remedy());
  EXPECT_EQ(refused({kStandalone, 1}, "READONLY"), (Remedy{Repeat::kNow, Repair::kReconnect}));
  EXPECT_EQ(refused({kStandalone, 2}, "READONLY"), (Remedy{Repeat::kNever, Repair::kReconnect}));
}

TEST(Remedy, only_temporary_refusals_are_waited_out) {
  EXPECT_EQ(refused({kStandalone}, "LOADING data"), Remedy{Repeat::kLater});
  EXPECT_EQ(refused({kSentinel}, "MASTERDOWN"), (Remedy{Repeat::kLater, Repair::kReconnect}));
  EXPECT_EQ(refused({kCluster}, "TRYAGAIN"), Remedy{Repeat::kLater});
  EXPECT_EQ(refused({kCluster}, "CLUSTERDOWN"), (Remedy{Repeat::kLater, Repair::kAskOtherNodes}));
  EXPECT_EQ(refused({kCluster}, "ERR MOVED 7 b:1"), Remedy());
  EXPECT_EQ(refused({kStandalone}, "MOVED 7 b:1"), Remedy());
}

TEST(Remedy, moved_reloads_the_slots_and_ask_does_not) {
  EXPECT_EQ(refused({kCluster}, "MOVED 7 b:1"), (Remedy{Repeat::kNow, Repair::kRefresh, at("b"), false}));
  EXPECT_EQ(refused({kCluster}, "ASK 7 b:1"), (Remedy{Repeat::kNow, Repair::kNone, at("b"), true}));
  EXPECT_EQ(refused({kCluster}, "MOVED 7 :1").target, at("sender"));
  EXPECT_EQ(refused({kCluster}, "MOVED 7 fe80::2:1").target, at("fe80::2"));
}

TEST(Remedy, malformed_and_endless_redirections_cause_a_pause) {
  for (const char* malformed : {"MOVED", "MOVED 7", "ASK 7 b:", "MOVED 7 b:65536"}) {
    EXPECT_EQ(refused({kCluster}, malformed), Remedy{Repeat::kLater}) << malformed;
  }
  for (std::uint32_t number = 1; number <= 10; ++number) {
    EXPECT_EQ(refused({kCluster, number}, "MOVED 7 b:1").repeat, number % 5 == 0 ? Repeat::kLater : Repeat::kNow);
  }
}

TEST(RefreshSchedule, a_busy_client_polls_and_a_quiet_one_waits) {
  const RefreshSchedule::TimePoint start(1h);
  RefreshSchedule schedule;
  schedule.complete_round(start);
  EXPECT_FALSE(schedule.should_poll_sentinels(start + 250ms));
  EXPECT_TRUE(schedule.should_poll_sentinels(start + 251ms));
  EXPECT_FALSE(schedule.should_wait_for_sentinels(start + 500ms));
  EXPECT_TRUE(schedule.should_wait_for_sentinels(start + 501ms));
  EXPECT_FALSE(schedule.should_poll_while_blocked(start + 999ms));
  EXPECT_TRUE(schedule.should_poll_while_blocked(start + 1s));
}

TEST(RefreshSchedule, the_view_does_not_age_while_a_round_runs) {
  const RefreshSchedule::TimePoint start(1h);
  RefreshSchedule schedule;
  schedule.complete_round(start);
  schedule.begin_round(start + 300ms);
  EXPECT_FALSE(schedule.should_wait_for_sentinels(start + 5s));
  schedule.leave_round();
  EXPECT_TRUE(schedule.should_wait_for_sentinels(start + 5s));
  schedule.begin_round(start + 5s);
  EXPECT_TRUE(schedule.should_wait_for_sentinels(start + 5s));
}

TEST(Informants, a_round_starts_at_the_last_answer_or_after_the_last_silence) {
  Informants informants({at("a"), at("b"), at("c")});
  informants.prefer(at("c"));
  EXPECT_EQ(round_of(informants, 1), "cab");
  informants.begin_round(0);
  informants.next();
  EXPECT_EQ(round_of(informants), "abc");
}

TEST(Informants, the_seeds_outlast_the_nodes_that_leave) {
  Informants informants({at("a")});
  informants.learn({at("b"), at("c")});
  informants.learn({at("c"), at("d")});
  EXPECT_EQ(round_of(informants), "acd");
}

TEST(Informants, a_doubted_node_comes_last_after_brief_questions_to_the_others) {
  Informants informants({at("a"), at("b"), at("c")});
  informants.doubt(at("a"));
  EXPECT_EQ(round_of(informants, 5), "c?b?a");
  EXPECT_EQ(round_of(informants, 5), "cba");
}

TEST(Informants, a_round_waits_for_no_sentinel_that_is_silent_or_has_just_failed) {
  using Checks = std::vector<Informants::CrossCheck>;
  Informants informants({at("a"), at("b"), at("c")});
  EXPECT_EQ(informants.begin_cross_checks(at("a")), (Checks{{at("b"), true}, {at("c"), true}}));
  informants.end_cross_check(at("b"), true);
  EXPECT_EQ(informants.begin_cross_checks(at("a")), (Checks{{at("b"), false}}));
  informants.end_cross_check(at("b"), false);
  EXPECT_EQ(informants.begin_cross_checks(at("a")), (Checks{{at("b"), true}}));
}

TEST(PrimaryChoice, a_report_needs_an_address_but_no_epoch) {
  const Reply address = reply_of("*2|+a|+1|");
  const SentinelReport none{at("none"), -1};
  EXPECT_EQ(read_sentinel_report(reply_of("*2|+config-epoch|+7|"), address).value_or(none).epoch, 7);
  const SentinelReport restricted = read_sentinel_report(reply_of("-NOPERM|"), address).value_or(none);
  EXPECT_EQ(restricted.primary, at("a"));
  EXPECT_FALSE(restricted.epoch);
  EXPECT_FALSE(read_sentinel_report(Reply(), Reply()));
}

TEST(PrimaryChoice, only_a_former_primary_with_an_older_epoch_is_outdated) {
  PrimaryChoice choice;
  choice.follow({at("a"), 4});
  choice.follow({at("b"), 5});
  EXPECT_TRUE(choice.has_missed_failover({at("a"), 4}));
  EXPECT_FALSE(choice.has_missed_failover({at("a"), 6}));
  EXPECT_FALSE(choice.has_missed_failover({at("a")}));
  EXPECT_FALSE(choice.has_missed_failover({at("b"), 4}));
  EXPECT_FALSE(choice.has_missed_failover({at("new"), 0}));
}

TEST(PrimaryChoice, remembers_a_limited_number_of_former_primaries) {
  PrimaryChoice choice;
  for (std::size_t i = 0; i <= kMaxReplacedPrimaries + 1; ++i)
    choice.follow({at(std::to_string(i)), static_cast<std::int64_t>(i)});
  EXPECT_FALSE(choice.has_missed_failover({at("0"), 0}));
  EXPECT_TRUE(choice.has_missed_failover({at("1"), 1}));
  choice.follow({at("5"), 99});
  EXPECT_FALSE(choice.has_missed_failover({at("5"), 5}));
}

TEST(PrimaryChoice, the_epoch_and_the_warning_start_over_with_each_primary) {
  PrimaryChoice choice;
  choice.follow({at("a"), 5});
  EXPECT_TRUE(choice.take_warning());
  choice.follow({at("a"), 3});
  EXPECT_FALSE(choice.take_warning());
  EXPECT_FALSE(choice.is_newer({at("b"), 5}));
  EXPECT_TRUE(choice.is_newer({at("b"), 6}));
  choice.follow({at("new"), 0});
  EXPECT_TRUE(choice.take_warning());
  EXPECT_TRUE(choice.is_newer({at("b"), 1}));
  EXPECT_FALSE(choice.is_newer({at("b")}));
}

}  // namespace
}  // namespace skerry::redis::internal

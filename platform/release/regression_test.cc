// SPDX-License-Identifier: Apache-2.0
#include "platform/release/regression.h"

#include <gtest/gtest.h>

#include <array>
#include <cmath>
#include <cstdlib>
#include <limits>
#include <random>
#include <vector>

#include "skerry/sim/internal/seed_range.h"

namespace skerry::platform::release {
namespace {

/// `slow` of them take between 0.5 and 1 s, and the others less than 10 ms.
Outcomes requests(double count, double errors = 0, double slow = 0) {
  const double quick = count - slow;
  return {
      .is_request = true,
      .count = count,
      .errors = errors,
      .at_most = {
          {0.01, quick}, {0.05, quick}, {0.5, quick}, {1, count}, {std::numeric_limits<double>::infinity(), count}}};
}

Outcomes refused(double count, double refusals) {
  Outcomes outcomes = requests(count);
  outcomes.refusals = refusals;
  return outcomes;
}

Evidence side_by_side(const Operations& of_old, const Operations& of_new) {
  return {.old_version = of_old, .new_version = of_new, .old_in_step = of_old, .new_in_step = of_new};
}

Evidence in_place(const Operations& before, const Operations& after) {
  return {.earlier = before, .recent = before, .new_version = after, .new_in_step = after};
}

std::string verdict(const Evidence& evidence, Tolerances tolerances = {}) {
  const std::optional<Regression> found = find_regression(evidence, tolerances);
  return found ? (found->is_shared ? "both: " : "") + found->text : "";
}

std::string verdict(Outcomes before, Outcomes after, Tolerances tolerances = {}) {
  return verdict(side_by_side({{"GET /a", std::move(before)}}, {{"GET /a", std::move(after)}}), tolerances);
}

TEST(Regression, three_failures_in_a_row_are_enough_but_one_is_not) {
  EXPECT_EQ(verdict(requests(500), requests(3, 3)),
            "GET /a failed 3 of 3 times, against 0 of 500 with the old version");
  EXPECT_EQ(verdict(requests(500), requests(1, 1)), "");
}

TEST(Regression, too_few_requests_for_a_verdict_may_be_enough_for_a_suspicion) {
  const Evidence thin = side_by_side({{"GET /a", requests(60)}}, {{"GET /a", refused(60, 12)}});
  EXPECT_EQ(verdict(thin), "");
  EXPECT_TRUE(find_suspicion(thin, {}));
  EXPECT_FALSE(find_suspicion(side_by_side({{"GET /a", refused(60, 2)}}, {{"GET /a", refused(60, 4)}}), {}));
}

TEST(Regression, a_small_rise_counts_only_beyond_the_tolerance) {
  EXPECT_NE(verdict(requests(100'000), requests(10'000, 200)), "");
  EXPECT_EQ(verdict(requests(100'000), requests(10'000, 90)), "");
  EXPECT_EQ(verdict(requests(100'000), requests(10'000, 200), {.max_error_increase = 3}), "");
}

TEST(Regression, a_slow_tail_is_found) {
  EXPECT_TRUE(verdict(requests(1000), requests(200, 0, 40)).contains("took more than 50 ms 40 of 200 times"));
  EXPECT_EQ(verdict(requests(1000), requests(200, 0, 8)), "");
  EXPECT_EQ(verdict(requests(1000), requests(200, 0, 40), {.fast_enough = std::chrono::seconds(1)}), "");
}

TEST(Regression, a_cold_start_and_a_repair_of_quick_failures_are_not_slow) {
  EXPECT_EQ(verdict(requests(1000), requests(6, 0, 6)), "");
  EXPECT_EQ(verdict(requests(1000, 1000), requests(100, 0, 100)), "");
}

TEST(Regression, one_broken_route_is_found_among_busy_ones_by_its_earlier_record) {
  const Evidence evidence{.earlier = {{"POST /rare", requests(300)}},
                          .old_version = {{"GET /busy", requests(90'000)}},
                          .new_version = {{"GET /busy", requests(10'000)}, {"POST /rare", requests(4, 4)}}};
  EXPECT_TRUE(verdict(evidence).starts_with("POST /rare failed 4 of 4"));
}

TEST(Regression, a_version_that_has_lost_its_routes_is_found) {
  EXPECT_TRUE(verdict(side_by_side({{"GET /a", requests(300)}}, {{kUnrouted, refused(30, 30)}}))
                  .starts_with("30 of 30 requests got a 4xx status"));
}

TEST(Regression, one_lost_route_is_found_and_named_even_if_it_is_rare) {
  const Operations before{{"GET /a", requests(19'800)}, {"POST /checkout", requests(200)}};
  const Operations after{{"GET /a", requests(1980)}, {kUnrouted, refused(20, 20)}};
  EXPECT_TRUE(verdict(side_by_side(before, after)).ends_with("; POST /checkout has vanished"));
  EXPECT_TRUE(verdict(in_place(before, after)).ends_with("before the release; POST /checkout has vanished"));
}

TEST(Regression, a_renamed_route_a_caller_that_leaves_and_a_scanner_are_no_lost_route) {
  const Operations before{{"GET /a", requests(800)}, {"GET /b/{id}", requests(200)}};
  EXPECT_EQ(verdict(side_by_side(before, {{"GET /a", requests(800)}, {"GET /b/{key}", requests(200)}})), "");
  EXPECT_EQ(verdict(in_place(before, {{"GET /a", requests(800)}})), "");
  Operations scanned = before;
  scanned[kUnrouted] = refused(5000, 5000);
  EXPECT_EQ(verdict(in_place(before, scanned)), "");
}

TEST(Regression, refusals_count_by_route_and_need_a_larger_rise_between_different_times) {
  const Operations before{{"GET /a", requests(90'000)}, {"POST /b", requests(2000)}};
  const auto after = [](double refusals) {
    return Operations{{"GET /a", requests(45'000)}, {"POST /b", refused(1000, refusals)}};
  };
  EXPECT_EQ(verdict(side_by_side(before, after(80))),
            "POST /b got a 4xx status 80 of 1000 times, against 0 of 2000 with the old version");
  EXPECT_EQ(verdict(side_by_side(before, after(80)), {.max_refusal_increase = 10}), "");
  EXPECT_EQ(verdict(in_place(before, after(80))), "");
  EXPECT_NE(verdict(in_place(before, after(200))), "");
  EXPECT_EQ(verdict(requests(1000, 300), refused(1000, 300)), "");
}

TEST(Regression, failures_that_are_spread_thinly_add_up_but_a_change_of_the_mixture_does_not) {
  Operations before;
  Operations after;
  for (int route = 0; route < 30; ++route) {
    before[std::to_string(route)] = requests(20);
    after[std::to_string(route)] = requests(1, 1);
  }
  EXPECT_TRUE(verdict(side_by_side(before, after)).starts_with("all requests failed 30 of 30"));
  EXPECT_EQ(verdict(in_place({{"GET /a", requests(9000)}, {"GET /flaky", requests(200, 100)}},
                             {{"GET /a", requests(1000)}, {"GET /flaky", requests(1000, 500)}})),
            "");
}

Evidence after_migration(Outcomes of_old, Outcomes of_new) {
  Evidence evidence = side_by_side({{"GET /a", std::move(of_old)}}, {{"GET /a", std::move(of_new)}});
  evidence.earlier = {{"GET /a", requests(3055)}};
  evidence.recent = {{"GET /a", requests(40)}};
  evidence.has_migrated = true;
  return evidence;
}

TEST(Regression, a_migration_that_breaks_both_versions_is_found_at_any_pace) {
  EXPECT_EQ(verdict(after_migration(requests(7000, 7000), requests(848, 848))),
            "both: GET /a failed 848 of 848 times, against 0 of 3055 before the release, and 7000 of 7000 times with "
            "the old version since");
  EXPECT_TRUE(verdict(after_migration(requests(30, 30), requests(4, 4))).starts_with("both: "));
  EXPECT_TRUE(verdict(after_migration(requests(900, 0, 900), requests(100, 0, 100))).starts_with("both: "));
  EXPECT_TRUE(verdict(after_migration(requests(900), requests(4, 4))).starts_with("GET /a failed"));
}

TEST(Regression, a_migration_that_breaks_only_the_old_version_is_no_reason_to_return_to_it) {
  const Evidence evidence = after_migration(requests(900, 900), requests(100));
  EXPECT_EQ(verdict(evidence), "");
  EXPECT_EQ(find_damage(evidence, {}), "GET /a failed 900 of 900 times, against 0 of 3055 before the release");
}

TEST(Regression, an_outage_that_began_earlier_and_a_busy_machine_are_not_the_fault_of_the_release) {
  Evidence outage = after_migration(requests(900, 900), requests(100, 100));
  outage.earlier = {{"GET /a", requests(3055, 20)}};
  outage.recent = {{"GET /a", requests(5, 5)}};
  EXPECT_EQ(verdict(outage), "");
  Evidence busy = after_migration(requests(900, 0, 900), requests(100, 0, 100));
  busy.has_migrated = false;
  EXPECT_EQ(verdict(busy), "");
}

/// A service with up to 60 routes of very different popularity and quality, at 0.2 to 20 requests a second.
class RandomService {
 public:
  explicit RandomService(unsigned seed) : random_(seed), pace_(0.1 * std::pow(100, uniform())) {
    std::vector<double> weights;
    for (int rank = 1, last = 1 + static_cast<int>(uniform() * 60); rank <= last; ++rank) {
      weights.push_back(1.0 / rank);
      routes_.push_back({rate(), rate(), rate()});
    }
    choice_ = std::discrete_distribution<std::size_t>(weights.begin(), weights.end());
  }

  /// Whether a release with the default steps is rolled back. Its busiest route fails more often by `fault`.
  bool rolls_back(double fault) {
    Evidence evidence{.has_migrated = true};
    for (int look = static_cast<int>(uniform() * 300); look > 0; --look) serve(evidence.earlier, 1, 0);
    for (int look = 0; look < 10; ++look) serve(evidence.recent, 1, 0);
    add_operations(evidence.earlier, evidence.recent);
    for (const double share : {0.1, 0.5, 1.0}) {
      evidence.new_in_step.clear();
      evidence.old_in_step = share < 1 ? std::optional(Operations()) : std::nullopt;
      for (int look = 0; look < 60; ++look) {
        Operations of_old;
        Operations of_new;
        serve(of_old, 1 - share, 0);
        serve(of_new, share, fault);
        add_operations(evidence.old_version, of_old);
        if (share < 1) add_operations(*evidence.old_in_step, of_old);
        add_operations(evidence.new_version, of_new);
        add_operations(evidence.new_in_step, of_new);
        if (!of_new.empty() && find_regression(evidence, {})) return true;
      }
    }
    return false;
  }

 private:
  double uniform() { return std::uniform_real_distribution<double>()(random_); }
  double rate() { return uniform() < 0.5 ? 0 : 0.6 * uniform() * uniform(); }

  // Half a second, in which the traffic is far from even.
  void serve(Operations& operations, double share, double fault) {
    for (int left = std::poisson_distribution<int>(1e-9 + pace_ * share * 2 * uniform())(random_); left > 0; --left) {
      const std::size_t route = choice_(random_);
      const auto [errors, refusals, slow] = routes_[route];
      Outcomes one = requests(1, uniform() < errors + (route == 0 ? fault : 0) ? 1 : 0, uniform() < slow ? 1 : 0);
      one.refusals = one.errors == 0 && uniform() < refusals ? 1 : 0;
      operations[std::to_string(route)].add(one);
      if (uniform() < 0.05) operations[kUnrouted].add(refused(1, 1));
    }
  }

  std::mt19937 random_;
  double pace_;
  std::vector<std::array<double, 3>> routes_;
  std::discrete_distribution<std::size_t> choice_;
};

TEST(Regression, chance_rolls_back_no_good_release_with_many_routes_and_little_traffic) {
  const bool is_long = std::getenv("SKERRY_LONG_TESTS") != nullptr;  // NOLINT(concurrency-mt-unsafe)
  const sim::SeedRange seeds = sim::seeds_to_run(is_long ? 5000 : 300);
  for (std::uint64_t seed = seeds.first; seed < seeds.end; ++seed)
    ASSERT_FALSE(RandomService(static_cast<unsigned>(seed)).rolls_back(0)) << seed;
}

TEST(Regression, the_same_services_are_rolled_back_for_a_broken_route_unless_it_is_hardly_called) {
  int found = 0;
  for (unsigned seed = 0; seed < 200; ++seed) found += RandomService(seed).rolls_back(1) ? 1 : 0;
  EXPECT_GE(found, 120);
}

TEST(Regression, equal_versions_pass_however_often_they_are_compared) {
  std::mt19937 random(7);  // NOLINT(bugprone-random-generator-seed): the test must be repeatable
  for (const double rate : {0.001, 0.02, 0.3}) {
    std::binomial_distribution<int> of_old(18, rate);
    std::binomial_distribution<int> of_new(2, rate);
    for (int rollout = 0; rollout < 20; ++rollout) {
      Outcomes before;
      Outcomes after;
      for (int look = 0; look < 180; ++look) {
        before.add(requests(18, of_old(random), of_old(random)));
        after.add(requests(2, of_new(random), of_new(random)));
        ASSERT_EQ(verdict(before, after), "") << rate;
      }
    }
  }
}

}  // namespace
}  // namespace skerry::platform::release

// SPDX-License-Identifier: Apache-2.0
#include "skerry/discovery/policy_balancer.h"

#include <gtest/gtest.h>

#include <map>
#include <random>

namespace skerry::discovery {
namespace {

using namespace std::chrono_literals;
using Shares = std::map<std::string, int>;

Instance policy_instance(std::string id, std::uint32_t weight = 1, std::string zone = {}, InstanceStatus status = {}) {
  return {.id = std::move(id),
          .service = "s",
          .address = "127.0.0.1:1",
          .weight = weight,
          .zone = std::move(zone),
          .status = std::move(status)};
}

// A caller in the zone "near", with its own clock and seed.
class PolicyTest : public ::testing::Test {
 protected:
  void list(std::vector<Instance> instances, const BalancingPolicy& policy = {}) {
    endpoints_ = Endpoints(std::move(instances), &endpoints_, policy);
    states_.assign(endpoints_.addresses().size(), {});
    now_ = steady_now();
  }
  std::string id_at(std::size_t index) { return Endpoint::of(endpoints_.addresses()[index])->instance().id; }
  std::string pick(const std::string& key = {}, std::optional<std::size_t> avoid = std::nullopt) {
    return id_at(balancer_.pick_for(key, endpoints_.addresses(), states_, avoid).value());
  }
  Shares shares(int count, const std::string& key_prefix = {}) {
    Shares picks;
    for (int i = 0; i < count; ++i) ++picks[pick(key_prefix.empty() ? "" : key_prefix + std::to_string(i))];
    return picks;
  }
  std::string callable() {
    std::string ids;
    for (std::size_t i = 0; i < states_.size(); ++i) ids += id_at(i);
    return ids;
  }

  std::chrono::steady_clock::time_point now_;
  // NOLINTNEXTLINE(bugprone-random-generator-seed): the test must be reproducible.
  std::mt19937_64 engine_{7};
  Endpoints endpoints_;
  std::vector<http::EndpointState> states_;
  PolicyBalancer balancer_{
      "near", {.clock = [this] { return now_; }, .random = [this](std::uint64_t bound) { return engine_() % bound; }}};
};

TEST_F(PolicyTest, round_robin_ignores_weights_and_weighted_follows_them) {
  list({policy_instance("a", 3), policy_instance("b")}, {.algorithm = Algorithm::kRoundRobin});
  EXPECT_EQ(shares(40), (Shares{{"a", 20}, {"b", 20}}));
  list({policy_instance("a", 3), policy_instance("b")}, {.algorithm = Algorithm::kWeighted});
  EXPECT_EQ(shares(40), (Shares{{"a", 30}, {"b", 10}}));
}

TEST_F(PolicyTest, least_request_follows_weights_when_idle_and_avoids_a_busy_instance) {
  list({policy_instance("a", 3), policy_instance("b")});
  EXPECT_NEAR(shares(4'000)["a"], 3'000, 150);
  states_[0].in_flight = 4;
  states_[1].in_flight = 1;
  EXPECT_EQ(shares(100), (Shares{{"b", 100}}));
}

TEST_F(PolicyTest, least_latency_avoids_a_slow_or_failing_instance_and_tries_it_again_later) {
  list({policy_instance("a"), policy_instance("b")}, {.algorithm = Algorithm::kLeastLatency});
  balancer_.record(endpoints_.addresses()[0], {.status = 200, .latency = 50ms});
  balancer_.record(endpoints_.addresses()[1], {.status = 200, .latency = 1ms});
  EXPECT_EQ(shares(100), (Shares{{"b", 100}}));
  now_ += 20s;
  balancer_.record(endpoints_.addresses()[1], {.status = 200, .latency = 1ms});
  EXPECT_EQ(shares(100), (Shares{{"a", 100}}));
  for (int i = 0; i < 4; ++i) balancer_.record(endpoints_.addresses()[0], {.status = 503, .latency = 1us});
  EXPECT_EQ(shares(100), (Shares{{"b", 100}}));
}

TEST_F(PolicyTest, least_latency_does_not_take_a_500_for_a_quick_success) {
  list({policy_instance("a"), policy_instance("b")}, {.algorithm = Algorithm::kLeastLatency});
  balancer_.record(endpoints_.addresses()[1], {.status = 200, .latency = 50ms});
  for (int i = 0; i < 10; ++i) balancer_.record(endpoints_.addresses()[0], {.status = 500, .latency = 100us});
  EXPECT_EQ(shares(100), (Shares{{"b", 100}}));
}

TEST_F(PolicyTest, consistent_hashing_moves_only_the_keys_of_a_missing_instance) {
  const BalancingPolicy policy{.algorithm = Algorithm::kConsistentHash};
  list({policy_instance("a"), policy_instance("b"), policy_instance("c", 2)}, policy);
  Shares spread = shares(4'000, "user-");
  EXPECT_NEAR(spread["a"], 1'000, 250);
  EXPECT_NEAR(spread["c"], 2'000, 300);
  std::map<std::string, std::string> before;
  std::map<std::string, std::string> while_unreachable;
  for (int i = 0; i < 500; ++i) before[std::to_string(i)] = pick(std::to_string(i));
  states_[1].backing_off = true;
  for (const auto& [key, id] : before) while_unreachable[key] = pick(key);
  list({policy_instance("a"), policy_instance("c", 2)}, policy);
  for (const auto& [key, id] : before) {
    EXPECT_EQ(pick(key), id == "b" ? while_unreachable[key] : id);
  }
  EXPECT_EQ(shares(100).size(), 2U) << "calls without a key are spread";
}

TEST_F(PolicyTest, a_restarted_instance_gets_the_keys_of_its_predecessor_and_no_others) {
  const BalancingPolicy policy{.algorithm = Algorithm::kConsistentHash};
  Instance other_host = policy_instance("s-1-cccccc");
  other_host.address = "127.0.0.2:1";
  list({policy_instance("s-1-aaaaaa"), policy_instance("s-2-bbbbbb"), other_host}, policy);
  EXPECT_EQ(shares(500, "k").size(), 3U);
  std::map<std::string, std::string> before;
  for (int i = 0; i < 500; ++i) before[std::to_string(i)] = pick(std::to_string(i));
  list({policy_instance("s-1-dddddd"), policy_instance("s-2-bbbbbb"), other_host}, policy);
  for (const auto& [key, id] : before) EXPECT_EQ(pick(key), id == "s-1-aaaaaa" ? "s-1-dddddd" : id);
}

TEST(StableHash, never_changes) { EXPECT_EQ(stable_hash("user-7"), 0x9e124c98a398664eU); }

TEST_F(PolicyTest, calls_stay_in_the_zone_while_an_instance_there_is_usable) {
  list({policy_instance("a", 1, "near"), policy_instance("b", 1, "far"), policy_instance("c")},
       {.same_zone_first = true});
  EXPECT_EQ(shares(50), (Shares{{"a", 50}}));
  EXPECT_NE(pick("", 0), "a");
  for (int i = 0; i < 5; ++i) balancer_.record(endpoints_.addresses()[0], {.status = 503});
  EXPECT_EQ(shares(50).count("a"), 0U);
}

TEST_F(PolicyTest, a_new_instance_starts_slowly_with_every_algorithm) {
  for (const Algorithm algorithm : {Algorithm::kLeastRequest, Algorithm::kLeastLatency, Algorithm::kRoundRobin,
                                    Algorithm::kWeighted, Algorithm::kConsistentHash}) {
    const BalancingPolicy policy{.algorithm = algorithm, .slow_start_ms = 1'000'000};
    list({policy_instance("a")}, policy);
    list({policy_instance("a"), policy_instance("b")}, policy);
    const int at_first = shares(2'000, "k")["b"];
    now_ += 500s;
    const int halfway = shares(2'000, "k")["b"];
    now_ += 500s;
    EXPECT_NEAR(at_first, 150, 100);
    EXPECT_NEAR(halfway, 600, 200);
    EXPECT_NEAR(shares(2'000, "k")["b"], 1'000, 200);
  }
}

TEST_F(PolicyTest, an_instance_is_avoided_for_a_moment_after_a_broken_connection) {
  list({policy_instance("a"), policy_instance("b")}, {.algorithm = Algorithm::kRoundRobin});
  const Error reset = Error::unavailable("connection reset");
  balancer_.record(endpoints_.addresses()[0], {.error = &reset});
  EXPECT_EQ(shares(10), (Shares{{"b", 10}}));
  now_ += 1s;
  EXPECT_EQ(shares(10)["a"], 5);
}

TEST_F(PolicyTest, an_unreachable_instance_is_the_last_resort) {
  for (const Algorithm algorithm : {Algorithm::kLeastRequest, Algorithm::kWeighted, Algorithm::kConsistentHash}) {
    list({policy_instance("a"), policy_instance("b")}, {.algorithm = algorithm});
    states_[0].backing_off = true;
    EXPECT_EQ(shares(20, "k"), (Shares{{"b", 20}}));
    states_[1].backing_off = true;
    EXPECT_EQ(pick("k", 1), "a");
  }
  EXPECT_FALSE(balancer_.pick({}, {}, std::nullopt).has_value());
}

TEST_F(PolicyTest, unhealthy_instances_get_calls_only_below_the_panic_threshold) {
  const Instance sick = policy_instance("s", 1, "", {.healthy = false});
  const Instance drained = policy_instance("d", 1, "", {.drained = true});
  list({policy_instance("a"), sick, drained}, {.panic_threshold = 50});
  EXPECT_EQ(callable(), "a");
  list({policy_instance("a"), sick, drained}, {.panic_threshold = 51});
  EXPECT_EQ(callable(), "as");
  list({sick, drained});
  EXPECT_EQ(callable(), "s");
  list({drained});
  EXPECT_EQ(callable(), "");
}

TEST_F(PolicyTest, lost_instances_get_calls_only_while_they_are_the_majority) {
  const Instance x = policy_instance("x", 1, "", {.lost = true});
  list({policy_instance("a"), x});
  EXPECT_EQ(callable(), "a");
  list({policy_instance("a"), x, policy_instance("y", 1, "", {.lost = true})});
  EXPECT_EQ(callable(), "axy");
  EXPECT_EQ(endpoints_.size(), 1U);
}

}  // namespace
}  // namespace skerry::discovery

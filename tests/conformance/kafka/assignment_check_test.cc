// SPDX-License-Identifier: Apache-2.0
//
// A consumer asks its group's coordinator whether every topic is assigned. librdkafka's mock brokers do not answer that
// request, so this test uses Skerry's broker.
#include "tests/support/fault_proxy.h"
#include "tests/support/ports.h"

#include "platform/kafka/testing/server_fixture.h"
#include "skerry/kafka/consumer.h"
#include "skerry/testing/eventually.h"

namespace skerry::platform::kafka {
namespace {

using namespace std::chrono_literals;
using namespace std::string_literals;
using protocol::ErrorCode;
using protocol::JoinGroupResponse;
using skerry::kafka::Assigned;

// Version 0 of a subscription and of an assignment, both without topics and user data.
const std::string kNoTopics(10, '\0');
// The API key and the version of a FindCoordinator request.
const std::string kFindCoordinator = "\0\x0a\0\x02"s;

// Joins the group as its leader, and assigns no partitions.
Task<JoinGroupResponse> lead(TestClient& client, std::string member) {
  protocol::JoinGroupRequest join{.group_id = "g", .session_timeout = 60s, .rebalance_timeout = 60s};
  join.member_id = std::move(member);
  join.protocol_type = "consumer";
  join.protocols.push_back({.name = "range", .metadata = {kNoTopics}});
  const auto joined = co_await client.call<JoinGroupResponse>(join, 2);
  protocol::SyncGroupRequest sync{.group_id = "g", .generation_id = joined.generation_id};
  sync.member_id = joined.member_id;
  for (const auto& other : joined.members) sync.assignments.push_back({other.member_id, {kNoTopics}});
  const auto synced = co_await client.call<protocol::SyncGroupResponse>(sync, 2);
  EXPECT_EQ(synced.error_code, ErrorCode::kNone);
  co_return joined;
}

Task<> until_rebalance(TestClient& client, JoinGroupResponse joined) {
  protocol::HeartbeatRequest request{.group_id = "g", .generation_id = joined.generation_id};
  request.member_id = joined.member_id;
  co_await skerry::testing::eventually(
      [&]() -> Task<bool> {
        const auto response = co_await client.call<protocol::HeartbeatResponse>(request, 2);
        co_return response.error_code == ErrorCode::kRebalanceInProgress;
      },
      {.poll_interval = 20ms});
}

TEST(AssignmentCheck, finds_a_forgotten_topic_after_the_coordinator_was_out_of_reach) {
  const std::uint16_t port = conformance::free_port();
  conformance::FaultProxy proxy(port);
  const disk::TemporaryDirectory directory;
  ServerOptions options = options_in(directory.path());
  options.listen = *net::Address::from_ip("127.0.0.1", port);
  options.advertise = net::HostPort{"127.0.0.1", proxy.port()};
  run_with_client(options, [&](TestClient& leader) -> Task<> {
    (void)co_await create_topic(leader, "t", 1);
    JoinGroupResponse joined = co_await lead(leader, "");
    skerry::kafka::ConsumerOptions member{.group = "g", .topics = {"t"}, .session_timeout = 60s};
    member.connection.brokers = fmt::format("127.0.0.1:{}", proxy.port());
    member.connection.properties["api.version.request.timeout.ms"] = "1500";
    auto consumer = co_await skerry::kafka::Consumer::create(member);
    co_await until_rebalance(leader, joined);
    joined = co_await lead(leader, joined.member_id);

    // The check loses its first question, and the next connection hangs until its timeout.
    proxy.drop_request(kFindCoordinator);
    proxy.ignore_connections(1);
    const std::size_t before = proxy.accepted_connections();
    co_await until_rebalance(leader, joined);
    EXPECT_GE(proxy.accepted_connections(), before + 2);

    const protocol::LeaveGroupRequest leave{.group_id = "g", .member_id = joined.member_id};
    (void)co_await leader.call<protocol::LeaveGroupResponse>(leave, 2);
    const auto incoming = co_await consumer->receive();
    EXPECT_EQ(std::get<Assigned>(incoming.value()).partitions, (std::vector<skerry::kafka::TopicPartition>{{"t", 0}}));
    co_await consumer->close();
  });
}

}  // namespace
}  // namespace skerry::platform::kafka

// SPDX-License-Identifier: Apache-2.0
//
// One handler per request type. Operational failures are reported in the response, with a Kafka error code if the
// version has a field for it. Handlers may run concurrently on any worker.
//
//   FetchResponse response = co_await handle(broker, caller, std::move(request));
//
// The broker outlives the tasks. Source: https://kafka.apache.org/protocol, and the KIPs that the handlers name.
#pragma once

#include <vector>

#include "platform/kafka/broker/broker.h"
#include "platform/kafka/log/log_store.h"
#include "platform/kafka/protocol/messages.h"
#include "skerry/async/task.h"

namespace skerry::platform::kafka {

/// A Produce whose batches are queued in the log. finish() builds the response.
struct ProduceUnderWay {
  protocol::ProduceResponse response;
  log::PendingAppends appends;
  /// For each append, in order: where its result goes in the response, and what it carries.
  struct Append {
    std::size_t topic = 0;
    std::size_t partition = 0;
    std::int64_t records = 0;
    std::size_t bytes = 0;
  };
  std::vector<Append> places;
};

/// Validates and enqueues the batches. Requests started sequentially on a connection keep their per-partition order,
/// even when committed together.
Task<ProduceUnderWay> begin(Broker& broker, Caller caller, protocol::ProduceRequest request);
/// Waits until the batches are durable or refused.
Task<protocol::ProduceResponse> finish(Broker& broker, ProduceUnderWay under_way);

/// Waits until enough data is available, the timeout expires, or a partition has an error.
Task<protocol::FetchResponse> handle(Broker&, Caller, protocol::FetchRequest);
Task<protocol::ListOffsetsResponse> handle(Broker&, Caller, protocol::ListOffsetsRequest);
Task<protocol::MetadataResponse> handle(Broker&, Caller, protocol::MetadataRequest);
Task<protocol::OffsetForLeaderEpochResponse> handle(Broker&, Caller, protocol::OffsetForLeaderEpochRequest);

Task<protocol::OffsetCommitResponse> handle(Broker&, Caller, protocol::OffsetCommitRequest);
Task<protocol::OffsetFetchResponse> handle(Broker&, Caller, protocol::OffsetFetchRequest);

/// These two wait for the other members of the group.
Task<protocol::JoinGroupResponse> handle(Broker&, Caller, protocol::JoinGroupRequest);
Task<protocol::SyncGroupResponse> handle(Broker&, Caller, protocol::SyncGroupRequest);
Task<protocol::HeartbeatResponse> handle(Broker&, Caller, protocol::HeartbeatRequest);
Task<protocol::LeaveGroupResponse> handle(Broker&, Caller, protocol::LeaveGroupRequest);
Task<protocol::DescribeGroupsResponse> handle(Broker&, Caller, protocol::DescribeGroupsRequest);
Task<protocol::ListGroupsResponse> handle(Broker&, Caller, protocol::ListGroupsRequest);
Task<protocol::DeleteGroupsResponse> handle(Broker&, Caller, protocol::DeleteGroupsRequest);

Task<protocol::ApiVersionsResponse> handle(Broker&, Caller, protocol::ApiVersionsRequest);
Task<protocol::FindCoordinatorResponse> handle(Broker&, Caller, protocol::FindCoordinatorRequest);
Task<protocol::DescribeClusterResponse> handle(Broker&, Caller, protocol::DescribeClusterRequest);
Task<protocol::InitProducerIdResponse> handle(Broker&, Caller, protocol::InitProducerIdRequest);

Task<protocol::CreateTopicsResponse> handle(Broker&, Caller, protocol::CreateTopicsRequest);
Task<protocol::DeleteTopicsResponse> handle(Broker&, Caller, protocol::DeleteTopicsRequest);
Task<protocol::CreatePartitionsResponse> handle(Broker&, Caller, protocol::CreatePartitionsRequest);
Task<protocol::DeleteRecordsResponse> handle(Broker&, Caller, protocol::DeleteRecordsRequest);
Task<protocol::DescribeConfigsResponse> handle(Broker&, Caller, protocol::DescribeConfigsRequest);
Task<protocol::AlterConfigsResponse> handle(Broker&, Caller, protocol::AlterConfigsRequest);
Task<protocol::IncrementalAlterConfigsResponse> handle(Broker&, Caller, protocol::IncrementalAlterConfigsRequest);

Task<protocol::SaslHandshakeResponse> handle(Broker&, Caller, protocol::SaslHandshakeRequest);
Task<protocol::SaslAuthenticateResponse> handle(Broker&, Caller, protocol::SaslAuthenticateRequest);
Task<protocol::DescribeUserScramCredentialsResponse> handle(Broker&, Caller,
                                                            protocol::DescribeUserScramCredentialsRequest);
Task<protocol::AlterUserScramCredentialsResponse> handle(Broker&, Caller, protocol::AlterUserScramCredentialsRequest);
Task<protocol::DescribeClientQuotasResponse> handle(Broker&, Caller, protocol::DescribeClientQuotasRequest);

/// The ranges that ApiVersions returns, including for an unsupported request version.
std::vector<protocol::ApiVersionsResponse::Range> version_ranges();

/// Returns the error for a leader epoch mismatch (KIP-320); kNone for -1.
protocol::ErrorCode check_leader_epoch(std::int32_t epoch);

}  // namespace skerry::platform::kafka

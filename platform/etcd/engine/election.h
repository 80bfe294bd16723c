// SPDX-License-Identifier: Apache-2.0
//
// Server-side locks and elections (v3lockpb, v3electionpb), for clients without their own recipe. Both work alike: each
// contender puts a key under its lease, the key with the lowest create revision wins, and the others wait until all
// earlier keys are deleted. As in the client recipes, the key is NAME "/" followed by the lease id in hexadecimal, so
// both kinds of client share one queue.
//
//   v3lockpb::LockResponse held = co_await lock(engine, request);     // waits for its turn
//
// A cancelled wait leaves the queue. The engine must outlive all of these tasks.
#pragma once

#include <functional>

#include "proto/etcd/election.pb.h"
#include "proto/etcd/lock.pb.h"

#include "platform/etcd/engine/engine.h"

namespace skerry::platform::etcd {

// If the request has no lease, a 60-second lease is granted. It is kept alive while the call waits and then left to
// expire.

/// Errors: NotFound for an unknown lease, Unknown "mutex: session is expired" if it expired while waiting.
Task<v3lockpb::LockResponse> lock(Engine& engine, v3lockpb::LockRequest request);
Task<v3lockpb::UnlockResponse> unlock(Engine& engine, v3lockpb::UnlockRequest request);

/// Waits until elected. Campaigning again updates an existing candidate's value.
Task<v3electionpb::CampaignResponse> campaign(Engine& engine, v3electionpb::CampaignRequest request);
/// Changes the leader's value. Fails with Unknown "election: not leader".
Task<v3electionpb::ProclaimResponse> proclaim(Engine& engine, v3electionpb::ProclaimRequest request);
/// Fails with Unknown "election: no leader" when there is none.
Task<v3electionpb::LeaderResponse> leader(Engine& engine, v3electionpb::LeaderRequest request);
/// Sends the leader now and each time it or its value changes, until cancelled or `send` fails.
Task<> observe(Engine& engine, v3electionpb::LeaderRequest request,
               std::function<Task<>(v3electionpb::LeaderResponse)> send);
/// Gives leadership up, if the caller has it.
Task<v3electionpb::ResignResponse> resign(Engine& engine, v3electionpb::ResignRequest request);

}  // namespace skerry::platform::etcd

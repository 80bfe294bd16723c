// SPDX-License-Identifier: Apache-2.0
#include "platform/etcd/api/services.h"
#include "platform/etcd/api/until_stopped.h"
#include "platform/etcd/engine/election.h"

namespace skerry::platform::etcd {
namespace {

// etcd issues lock requests as its own client and forwards their error messages without the codes. Shutdown errors are
// the exception, since clients then fail over to another server.
template <class T>
Task<T> with_texts_alone(Task<T> task) {
  Result<T> outcome = co_await std::move(task).result();
  if (!outcome && outcome.error().code() != Code::kUnavailable)
    co_await Error::unknown("{}", outcome.error().message());
  co_return co_await std::move(outcome);
}

class LockService final : public v3lockpb::Lock {
 public:
  explicit LockService(Engine& engine) : engine_(engine) {}

  Task<v3lockpb::LockResponse> Lock_(v3lockpb::LockRequest request) override {
    return with_texts_alone(until_stopped(engine_, etcd::lock(engine_, std::move(request))));
  }
  Task<v3lockpb::UnlockResponse> Unlock(v3lockpb::UnlockRequest request) override {
    return with_texts_alone(etcd::unlock(engine_, std::move(request)));
  }

 private:
  Engine& engine_;
};

class ElectionService final : public v3electionpb::Election {
 public:
  explicit ElectionService(Engine& engine) : engine_(engine) {}

  Task<v3electionpb::CampaignResponse> Campaign(v3electionpb::CampaignRequest request) override {
    return with_texts_alone(until_stopped(engine_, campaign(engine_, std::move(request))));
  }
  Task<v3electionpb::ProclaimResponse> Proclaim(v3electionpb::ProclaimRequest request) override {
    return with_texts_alone(proclaim(engine_, std::move(request)));
  }
  Task<v3electionpb::LeaderResponse> Leader(v3electionpb::LeaderRequest request) override {
    return with_texts_alone(leader(engine_, std::move(request)));
  }
  Task<> Observe(v3electionpb::LeaderRequest request, grpc::Sender<v3electionpb::LeaderResponse> responses) override {
    const auto send = [&](v3electionpb::LeaderResponse response) { return responses.send(std::move(response)); };
    co_await until_stopped(engine_, observe(engine_, std::move(request), send));
  }
  Task<v3electionpb::ResignResponse> Resign(v3electionpb::ResignRequest request) override {
    return with_texts_alone(resign(engine_, std::move(request)));
  }

 private:
  Engine& engine_;
};

}  // namespace

std::shared_ptr<v3lockpb::Lock> make_lock_service(Engine& engine) { return std::make_shared<LockService>(engine); }

std::shared_ptr<v3electionpb::Election> make_election_service(Engine& engine) {
  return std::make_shared<ElectionService>(engine);
}

}  // namespace skerry::platform::etcd

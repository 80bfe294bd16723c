// SPDX-License-Identifier: Apache-2.0
#include "tests/conformance/registry/cluster.h"

#include <fmt/format.h>

#include <array>
#include <chrono>
#include <string_view>

#include "proto/etcd/cluster.skerry.h"
#include "proto/etcd/maintenance.skerry.h"

#include "skerry/async/race.h"
#include "skerry/async/sleep.h"
#include "skerry/etcd/connect.h"
#include "skerry/grpc/channel.h"

namespace skerry::conformance {
namespace {

constexpr std::chrono::seconds kClusterTimeout{50};
constexpr std::chrono::milliseconds kClusterPollInterval{20};

std::shared_ptr<etcd::Client> patient_client(const std::string& address) {
  const etcd::ClientOptions options{.call_timeout = kClusterTimeout, .backoff = {.max = kClusterPollInterval}};
  return etcd::connect({.endpoints = {address}, .client = options}).value();
}

}  // namespace

Task<> Cluster::start(Scope* scope) {
  scope_ = scope;
  for (std::size_t i = 0; i < kSize; ++i) co_await prepare_member();
  for (std::size_t i = 0; i < kSize; ++i) launch(i);
  for (const Member& member : members_) co_await patient_client(member.client_address)->get("any");
}

Task<> Cluster::prepare_member() {
  Member& member = members_.emplace_back();
  member.client_address = fmt::format("127.0.0.1:{}", free_port());
  member.peer_port = free_port();
  const net::ListenAddress bound = co_await net::bind_listen_address(*net::Address::from_ip("127.0.0.1", 0));
  member.proxy_address = bound.address.to_string();
  std::unique_ptr<net::Listener> listener = co_await net::Listener::open(bound);
  scope_->go([this, listener = std::move(listener), port = member.peer_port]() mutable {
    return run_proxy(std::move(listener), port);
  });
}

void Cluster::launch(std::size_t member) {
  std::string peers;
  for (std::size_t i = 0; i < members_.size(); ++i) {
    peers += fmt::format("{}m{}=http://{}", i == 0 ? "" : ",", i, members_[i].proxy_address);
  }
  Member& self = members_[member];
  const std::string name = fmt::format("m{}", member);
  self.process.start(
      {program_of(kind_), "--name=" + name, "--data-dir=" + directory_.path(name),
       "--listen-client-urls=http://" + self.client_address, "--advertise-client-urls=http://" + self.client_address,
       fmt::format("--listen-peer-urls=http://127.0.0.1:{}", self.peer_port),
       "--initial-advertise-peer-urls=http://" + self.proxy_address, "--initial-cluster=" + peers,
       fmt::format("--initial-cluster-state={}", member < kSize ? "new" : "existing"), "--pre-vote=true",
       // Otherwise membership changes are refused for the first five seconds.
       "--strict-reconfig-check=false"},
      directory_.path(name + ".log"));
}

std::shared_ptr<etcd::Client> Cluster::client(std::size_t first, const etcd::ClientOptions& options) const {
  etcd::ConnectOptions all{.endpoints = {}, .client = options, .shuffle_endpoints = false};
  for (std::size_t i = 0; i < members_.size(); ++i) {
    all.endpoints.push_back(members_[(first + i) % members_.size()].client_address);
  }
  return etcd::connect(std::move(all)).value();
}

Task<etcd::MemberStatus> Cluster::status(std::size_t member) {
  co_return co_await patient_client(members_[member].client_address)->status();
}

Task<std::size_t> Cluster::leader() {
  for (;;) {
    for (std::size_t i = 0; i < members_.size(); ++i) {
      const etcd::MemberStatus own = co_await status(i);
      if (own.leader == own.header.member_id) co_return i;
    }
    co_await sleep(kClusterPollInterval);
  }
}

Task<> Cluster::move_leader(std::size_t from, std::size_t to) {
  const etcd::MemberStatus target = co_await status(to);
  etcdserverpb::MoveLeaderRequest request;
  request.set_targetid(target.header.member_id);
  etcdserverpb::MaintenanceClient maintenance(grpc::Channel::create(members_[from].client_address));
  co_await maintenance.MoveLeader(request);
}

Task<> Cluster::add_learner() {
  co_await prepare_member();
  etcdserverpb::MemberAddRequest request;
  request.add_peerurls("http://" + members_[kSize].proxy_address);
  request.set_islearner(true);
  etcdserverpb::ClusterClient cluster(grpc::Channel::create(members_[0].client_address));
  co_await cluster.MemberAdd(request);
  // The learner exits if the peer that it asks has not applied the change yet. A linearizable read waits for that.
  for (std::size_t i = 0; i < kSize; ++i) co_await patient_client(members_[i].client_address)->get("any");
  launch(kSize);
  co_await status(kSize);
}

Task<> Cluster::replace_by_learner(std::size_t member) {
  const etcd::MemberStatus learner = co_await status(kSize);
  const etcd::MemberStatus old = co_await status(member);
  etcdserverpb::ClusterClient cluster(grpc::Channel::create(members_[0].client_address));
  etcdserverpb::MemberPromoteRequest promote;
  promote.set_id(learner.header.member_id);
  // Refused until the learner has caught up.
  for (bool promoted = false; !promoted;) {
    promoted = (co_await cluster.MemberPromote(promote).result()).has_value();
    co_await sleep(kClusterPollInterval);
  }
  // The leader drops a membership change while it has not applied the previous one.
  for (const Member& each : members_) co_await patient_client(each.client_address)->get("any");
  etcdserverpb::MemberRemoveRequest remove;
  remove.set_id(old.header.member_id);
  co_await cluster.MemberRemove(remove);
}

Task<> Cluster::run_proxy(std::unique_ptr<net::Listener> listener, std::uint16_t peer_port) {
  for (;;) {
    std::unique_ptr<net::Stream> caller = co_await listener->accept();
    scope_->go([this, caller = std::move(caller), peer_port]() mutable -> Task<> {
      (void)co_await relay(std::move(caller), peer_port).result();
    });
  }
}

Task<> Cluster::relay(std::unique_ptr<net::Stream> caller, std::uint16_t peer_port) {
  const std::unique_ptr<net::Stream> peer = co_await net::connect(*net::Address::from_ip("127.0.0.1", peer_port));
  std::string request_head;
  co_await race(copy(caller.get(), peer.get(), &request_head), copy(peer.get(), caller.get(), &request_head));
}

// The head of a raft request names both ends by their proxy addresses, in Host and in X-PeerURLs.
Task<> Cluster::copy(net::Stream* from, net::Stream* to, std::string* request_head) {
  std::array<char, 8192> buffer{};
  for (;;) {
    const std::size_t size = co_await net::read_some(*from, buffer);
    const std::string_view bytes(buffer.data(), size);
    if (bytes.starts_with("GET /") || bytes.starts_with("POST /")) *request_head = bytes;
    if (bytes.empty() || (!cut_off_.empty() && request_head->contains(cut_off_))) co_return;
    co_await net::write_all(*to, bytes);
  }
}

}  // namespace skerry::conformance

// SPDX-License-Identifier: Apache-2.0
//
// A cluster of real etcd processes on the loopback interface. The members reach each other through proxies in the test,
// so a member can be cut off from its peers while clients still reach it. Use it on one worker.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <string>

#include "tests/conformance/registry/server_process.h"

#include "skerry/async/scope.h"
#include "skerry/disk/temporary_directory.h"
#include "skerry/etcd/client.h"
#include "skerry/net/listener.h"

namespace skerry::conformance {

class Cluster {
 public:
  static constexpr std::size_t kSize = 3;

  explicit Cluster(ServerKind kind) : kind_(kind) {}

  /// Starts kSize members and waits until each serves reads. The proxies run in the scope.
  Task<> start(Scope* scope);
  /// A client of all members that starts with this member.
  std::shared_ptr<etcd::Client> client(std::size_t first, const etcd::ClientOptions& options = {}) const;
  /// What the member says about itself. Waits until the member answers.
  Task<etcd::MemberStatus> status(std::size_t member);
  /// Waits for a leader. Precondition: all members are running.
  Task<std::size_t> leader();

  void kill(std::size_t member) { members_[member].process.kill(); }
  /// Starts the member's process, with the data that the member has.
  void launch(std::size_t member);
  void freeze(std::size_t member) { members_[member].process.freeze(); }
  void cut_off(std::size_t member) { cut_off_ = members_[member].proxy_address; }
  Task<> move_leader(std::size_t from, std::size_t to);
  /// Adds and starts a learner, which is member number kSize.
  Task<> add_learner();
  /// Promotes the learner, then removes the member. Precondition: not member 0, which takes the requests.
  Task<> replace_by_learner(std::size_t member);

 private:
  struct Member {
    std::string client_address;
    std::uint16_t peer_port = 0;
    std::string proxy_address;
    ChildProcess process;
  };

  Task<> prepare_member();
  Task<> run_proxy(std::unique_ptr<net::Listener> listener, std::uint16_t peer_port);
  Task<> relay(std::unique_ptr<net::Stream> caller, std::uint16_t peer_port);
  Task<> copy(net::Stream* from, net::Stream* to, std::string* request_head);

  const ServerKind kind_;
  const disk::TemporaryDirectory directory_;
  std::deque<Member> members_;
  Scope* scope_ = nullptr;
  /// The proxy address of the member that is cut off, or empty.
  std::string cut_off_;
};

}  // namespace skerry::conformance

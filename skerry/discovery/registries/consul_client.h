// SPDX-License-Identifier: Apache-2.0
//
// Calls the HTTP API of Consul on one of several agents. All calls stay with one agent until that agent fails one.
// Thread-safe.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "skerry/async/live.h"
#include "skerry/http/client.h"

namespace skerry::discovery {

struct ConsulCall {
  std::string method = "GET";
  /// The path, with any query.
  std::string target;
  std::string body = {};
  std::chrono::milliseconds timeout{3'000};
};

struct ConsulReply {
  /// False for status 404.
  bool found = true;
  std::uint64_t index = 0;
  std::string body;
};

struct ConsulToken {
  /// May be empty.
  std::string value;
  /// If not empty, `value` came from this file, which is read again for each call.
  std::string file = {};
};

class ConsulClient {
 public:
  /// `tls` is optional.
  ConsulClient(std::vector<net::HostPort> agents, std::shared_ptr<net::TlsClient> tls, ConsulToken token,
               std::size_t max_services);

  std::size_t agent_count() const { return agents_.size(); }
  std::size_t current() const { return *current_.get(); }
  /// Moves on to the next agent, unless another call already has.
  void leave(std::size_t agent);

  /// Fails with PERMISSION_DENIED or INVALID_ARGUMENT if Consul refuses the call, and otherwise with UNAVAILABLE.
  Task<ConsulReply> call_on(std::size_t agent, ConsulCall request);
  /// Tries each agent once.
  Task<ConsulReply> call(ConsulCall request);

  using OnConnection = std::function<void(const Result<>&)>;
  /// `went_back` says that the index is lower than before, as when the cluster has lost its data.
  using OnReply = std::function<Result<>(const ConsulReply& reply, bool went_back)>;
  /// Repeats a blocking query until cancelled, and reports each new answer. Fails only if the very first answer is a
  /// refusal, since a cluster also refuses valid tokens while it recovers.
  Task<> follow(std::string target, OnConnection on_connection, OnReply on_reply);

 private:
  Task<std::string> token();
  Task<ConsulReply> exchange(std::size_t agent, ConsulCall request);
  Task<ConsulReply> until_left(std::size_t agent);

  const std::vector<net::HostPort> agents_;
  const std::string scheme_;
  const std::string token_file_;
  const Live<std::string> token_;
  std::atomic<bool> is_token_file_failing_{false};
  const Live<std::size_t> current_;
  http::Client http_;
};

}  // namespace skerry::discovery

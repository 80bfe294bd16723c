// SPDX-License-Identifier: Apache-2.0
//
// Opens sessions with one of several Nacos servers. documents.h and naming.h have the calls. A client is thread-safe,
// holds no connection of its own, and must outlive its tasks.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <string_view>

#include "skerry/nacos/internal/session.h"

namespace skerry::nacos {

class Client {
 public:
  using Body = std::function<Task<>(Session&)>;
  /// Returns whether to try again.
  using OnFailure = std::function<bool(const Error&)>;

  /// Does not use the network. `environment` may be null.
  static Result<std::shared_ptr<Client>> make(std::string_view url,
                                              const http::internal::ServerUrl::Environment& environment = {});
  explicit Client(Settings settings);

  const Settings& settings() const { return settings_; }

  /// Runs `body` once, on the first server that answers, and cancels it if the session breaks. Errors name the server
  /// and have private messages: UNAVAILABLE for an outage, PERMISSION_DENIED for a refused login, or those of `body`.
  Task<> with_session(Module module, Body body);
  /// Runs `body` in one session after another until it succeeds. The end of a session that has lasted is not reported,
  /// since the next one usually follows at once.
  Task<> keep_session(Module module, Body body, OnFailure on_failure);

 private:
  const Settings settings_;
  HttpApi http_api_{settings_};
  std::atomic<std::size_t> current_;
};

}  // namespace skerry::nacos

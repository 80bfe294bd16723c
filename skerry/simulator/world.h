// SPDX-License-Identifier: Apache-2.0
//
// World is what the users and the rules of a simulated System see: clients for its services, and their databases. The
// users' own host never fails, but the network between it and the services does.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "skerry/async/sleep.h"
#include "skerry/auth/identity.h"
#include "skerry/service/service.h"
#include "skerry/sql/row.h"
#include "skerry/testing/http.h"

namespace skerry::sim {

using Headers = skerry::testing::TestHeaders;

class World {
 public:
  virtual ~World() = default;

  /// Sends a request and reads the whole response. `url` is "http://SERVICE/path", or "/path" for the gateway. A body
  /// is JSON unless `headers` has another content-type. Without an answer, the status is 503, or 504 after
  /// `call_timeout`.
  virtual Task<http::Response> send(std::string method, std::string url, std::string body, Headers headers) = 0;
  Task<http::Response> get(std::string url, Headers headers = {}) {
    return send("GET", std::move(url), {}, std::move(headers));
  }
  Task<http::Response> post(std::string url, std::string body = {}, Headers headers = {}) {
    return send("POST", std::move(url), std::move(body), std::move(headers));
  }
  Task<http::Response> put(std::string url, std::string body = {}, Headers headers = {}) {
    return send("PUT", std::move(url), std::move(body), std::move(headers));
  }

  /// The users' own Service, for gRPC calls with client<S>() and for publish().
  virtual Service& app() = 0;
  /// Stores a document of live configuration. Waits while the registry is down.
  virtual Task<> configure(config::ConfigKey key, std::string text) = 0;
  /// Adds a line to the run's story, and to the states that the search has reached.
  virtual void note(const std::string& text) = 0;

  /// Has a job run now, as `skerry ctl jobs run` does, and waits for up to `settle_timeout` until that has ended.
  Task<> run_job(std::string service, std::string job);
  /// Returns an Authorization header with a token of System::identity_provider, which is valid for a day. The default
  /// issuer is the first.
  Headers sign_in(const auth::Identity& identity, std::string audience = {}, const std::string& issuer = {});

  /// Reads what a service has committed, even while it is down. No simulated time passes, so several queries see one
  /// moment of the whole system. An invalid query ends the run as a failure.
  template <class T, class... Args>
  std::vector<T> query(const std::string& service, const std::string& sql, const Args&... arguments) {
    std::vector<T> found;
    for (const sql::Row& row : rows(service, sql, sql::values(arguments...))) {
      Result<T> converted = row.as<T>();
      if (!converted) give_up(Error(converted.error()).annotate(sql));
      found.push_back(*std::move(converted));
    }
    return found;
  }
  /// The integer in the first row, as of count() or sum(). 0 for NULL and if there is no row.
  template <class... Args>
  std::int64_t number(const std::string& service, const std::string& sql, const Args&... arguments) {
    const auto found = query<std::optional<std::int64_t>>(service, sql, arguments...);
    return found.empty() ? 0 : found.front().value_or(0);
  }

 private:
  virtual std::vector<sql::Row> rows(const std::string& service, const std::string& sql,
                                     const std::vector<sql::Value>& arguments) = 0;
  /// Does not return.
  virtual void give_up(const Error& error) = 0;
};

}  // namespace skerry::sim

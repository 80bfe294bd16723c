// SPDX-License-Identifier: Apache-2.0
//
// Lets operators inspect, retry and compensate a service's sagas, through functions or through the admin routes that
// `skerry ctl saga list|show|retry|compensate` uses:
//
//   co_await saga::add_admin_routes(app.admin_routes(), *sagas);
//
//   GET  /debug/sagas?state=stuck&saga=order&limit=50&offset=0     {"sagas":[{"id":"o17","state":"stuck",...}]}
//   GET  /debug/sagas?known=false                                  the oldest open sagas that this process cannot run
//   GET  /debug/sagas/{id}                                         {"id":"o17",...,"data":{...},"steps":[...]}
//   POST /debug/sagas/{id}/retry                                   {"id":"o17","state":"running"}
//   POST /debug/sagas/{id}/compensate?reason=TEXT                  {"id":"o17","state":"compensating"}
//
// The routes return 400 for an invalid query, 404 for an unknown id, 409 if there is nothing to retry or compensate,
// and 503 if the saga's definition is not registered in this process. Reading needs SKERRY_SERVICE_TOKEN as a bearer
// token (401). A service without that variable shows the data, reasons and errors only to its own machine.
#pragma once

#include <boost/describe/class.hpp>
#include <boost/json/value.hpp>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "skerry/async/task.h"
#include "skerry/http/routes.h"
#include "skerry/saga/progress.h"
#include "skerry/saga/runner.h"

namespace skerry::saga {

inline constexpr std::int64_t kMaxListedSagas = 1'000;

struct SagaSummary {
  std::string id;
  /// The definition's name and version.
  std::string saga;
  int version = 0;
  /// See state_name().
  std::string state;
  /// The cancellation reason or, for a stuck saga, the step and its error.
  std::string reason;
  /// Milliseconds since 1970.
  std::int64_t created_ms = 0;
  std::int64_t changed_ms = 0;
  /// When the saga next continues automatically.
  std::optional<std::int64_t> due_ms;
  /// False if the definition is not registered in this process, or has other steps there. The process then does not
  /// run the saga.
  bool known = false;
};
BOOST_DESCRIBE_STRUCT(SagaSummary, (), (id, saga, version, state, reason, created_ms, changed_ms, due_ms, known))

struct SagaDetails : SagaSummary {
  /// The id of the trace that shows the whole saga. Empty if there is none.
  std::string trace_id;
  /// The runner that holds the saga's lease, and when the lease expires.
  std::optional<std::string> owner;
  std::optional<std::int64_t> lease_until_ms;
  boost::json::value data;
  std::vector<StepProgress> steps;
};
BOOST_DESCRIBE_STRUCT(SagaDetails, (SagaSummary), (trace_id, owner, lease_until_ms, data, steps))

struct ListOptions {
  std::optional<State> state;
  std::optional<std::string> saga;
  /// At most kMaxListedSagas.
  std::int64_t limit = 100;
  std::int64_t offset = 0;
};

/// Returns the matching sagas, newest first.
Task<std::vector<SagaSummary>> list_sagas(Runner& runner, ListOptions options);
/// Returns one saga with its data and steps. Errors: NOT_FOUND.
Task<SagaDetails> show_saga(Runner& runner, std::string id);
/// These run Runner::retry and Runner::cancel in their own transaction and return the new state. Errors: those of the
/// Runner functions, and FAILED_PRECONDITION if there is nothing to do.
Task<State> retry_saga(Runner& runner, std::string id);
Task<State> compensate_saga(Runner& runner, std::string id, std::string reason);

/// Adds the routes listed above. Expose them only on the admin port. The runner must outlive the routes. Errors:
/// ALREADY_EXISTS if a path is taken.
Result<> add_admin_routes(http::Routes& routes, Runner& runner);

}  // namespace skerry::saga

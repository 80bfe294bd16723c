// SPDX-License-Identifier: Apache-2.0
#include "skerry/saga/admin.h"

#include <boost/json/object.hpp>

#include <algorithm>
#include <cstdlib>

#include "skerry/auth/internal/crypto.h"
#include "skerry/auth/internal/service_token.h"
#include "skerry/base/internal/number.h"
#include "skerry/base/json.h"
#include "skerry/saga/runner/state.h"
#include "skerry/saga/runner/table.h"
#include "skerry/saga/saga_state_machine.h"
#include "skerry/telemetry/span_context.h"

namespace skerry::saga {
namespace {

std::string reason_of(const Progress& progress) {
  if (progress.state != State::kStuck) return progress.reason;
  for (const StepProgress& step : progress.steps) {
    const bool stuck = step.state == StepState::kFailed || step.state == StepState::kCompensationFailed;
    if (stuck) return fmt::format("{}: {}", step.name, step.error);
  }
  return progress.reason;
}

SagaSummary summary_of(Runner& runner, const internal::SagaRow& row, const Progress& progress) {
  const auto* definition = runner.shared().find(row.definition, row.version);
  return {.id = row.id,
          .saga = row.definition,
          .version = row.version,
          .state = row.state,
          .reason = reason_of(progress),
          .created_ms = row.created_ms,
          .changed_ms = row.changed_ms,
          .due_ms = row.due_ms,
          .known = definition != nullptr && fits(definition->plan, progress)};
}

/// A newer version may use a different progress format; the saga is then shown without steps.
Progress progress_of(const internal::SagaRow& row) { return parse_json<Progress>(row.progress).value_or(Progress()); }

Task<State> change(Runner& runner, std::string id, const char* nothing,
                   std::function<Task<bool>(sql::Transaction&)> act) {
  return runner.shared().database().transaction(
      [&runner, id = std::move(id), nothing, act = std::move(act)](sql::Transaction& tx) -> Task<State> {
        const bool changed = co_await act(tx);
        const auto state = co_await runner.state(tx, id);
        if (!changed) co_return Error::failed_precondition("saga \"{}\": {}", id, nothing);
        co_return state.value_or(State::kRunning);
      });
}

constexpr std::string_view kDefaultReason = "compensated by an operator";

Result<std::int64_t> number(const http::Request& request, std::string_view name, std::int64_t otherwise) {
  auto text = request.query_param(name);
  if (!text) return fail(std::move(text));
  if (!*text) return otherwise;
  if (const auto value = parse_number(**text); value && *value >= 0) return *value;
  return fail(Error::invalid_argument("{}: expected a non-negative integer, got \"{}\"", name, **text));
}

Result<std::optional<State>> state_parameter(const http::Request& request) {
  auto text = request.query_param("state");
  if (!text) return fail(std::move(text));
  if (!*text) return std::nullopt;
  const auto state = parse_state(**text);
  if (state) return state;
  return fail(Error::invalid_argument(
      "state: expected running, compensating, stuck, completed or cancelled, got \"{}\"", **text));
}

// Only its row shows that a saga has other steps. Such a saga never moves, so it is enough to look at the oldest ones.
Task<std::vector<SagaSummary>> unknown_sagas(Runner& runner, std::int64_t limit) {
  sql::Database& database = runner.shared().database();
  std::vector<SagaSummary> sagas;
  const std::vector<internal::OpenCount> counts = co_await internal::count_open(database);
  for (const internal::OpenCount& open : counts) {
    const auto rows = co_await internal::oldest_open(database, open, std::min(limit, kMaxListedSagas));
    for (const internal::SagaRow& row : rows) {
      SagaSummary summary = summary_of(runner, row, progress_of(row));
      if (!summary.known) sagas.push_back(std::move(summary));
    }
  }
  co_return sagas;
}

// The admin port lets anybody read, but the data is the users', and errors may quote it. A service without a token
// shows both on its machine only.
Result<bool> may_read_data(const http::Request& request) {
  using skerry::internal::kServiceTokenVariable;
  const char* variable = std::getenv(kServiceTokenVariable);  // NOLINT(concurrency-mt-unsafe): nothing sets it
  const std::string token = skerry::internal::service_token_in(variable != nullptr ? variable : "");
  if (token.empty()) return request.connection == nullptr || !skerry::internal::is_remote_inspection(request);
  if (auth::internal::is_same_secret(request.headers.get("authorization").value_or(""), "Bearer " + token)) return true;
  return fail(Error::unauthenticated("reading sagas needs the service's {}; send it as \"Authorization: Bearer TOKEN\"",
                                     kServiceTokenVariable));
}

Task<http::Response> list(Runner& runner, http::Request request) {
  const bool shows_data = co_await may_read_data(request);
  ListOptions options;
  options.state = co_await state_parameter(request);
  options.saga = co_await request.query_param("saga");
  options.limit = co_await number(request, "limit", options.limit);
  options.offset = co_await number(request, "offset", options.offset);
  const std::optional<std::string> known = co_await request.query_param("known");
  if (known && (*known != "false" || options.state || options.saga || options.offset > 0)) {
    co_return Error::invalid_argument("known: expected false, with no other parameter than limit");
  }
  auto listing = known ? unknown_sagas(runner, options.limit) : list_sagas(runner, std::move(options));
  std::vector<SagaSummary> sagas = co_await std::move(listing);
  if (!shows_data) {
    for (SagaSummary& saga : sagas) saga.reason.clear();
  }
  co_return http::json(fmt::format(R"({{"sagas":{}}})", to_json(sagas)));
}

Task<http::Response> show(Runner& runner, http::Request request) {
  const bool shows_data = co_await may_read_data(request);
  SagaDetails details = co_await show_saga(runner, request.param("id"));
  if (!shows_data) {
    details.data = nullptr;
    details.reason.clear();
    for (StepProgress& step : details.steps) step.error.clear();
  }
  co_return http::json(to_json(details));
}

http::Response changed(const std::string& id, State state) {
  return http::json(json_text(boost::json::object{{"id", id}, {"state", state_name(state)}}));
}

Task<http::Response> retry(Runner& runner, http::Request request) {
  const std::string id = request.param("id");
  const State state = co_await retry_saga(runner, id);
  co_return changed(id, state);
}

Task<http::Response> compensate(Runner& runner, http::Request request) {
  const std::string id = request.param("id");
  const auto reason = co_await request.query_param("reason");
  const State state = co_await compensate_saga(runner, id, reason.value_or(std::string(kDefaultReason)));
  co_return changed(id, state);
}

// Any page that an operator visits can post to this port. Browsers add Origin to every POST.
Task<http::Response> refuse_web_pages(http::Request request, http::Next next) {
  if (request.headers.contains("origin")) {
    co_return Error::permission_denied("web pages cannot change sagas; use the dashboard or skerry ctl saga");
  }
  co_return co_await next(std::move(request));
}

}  // namespace

Task<std::vector<SagaSummary>> list_sagas(Runner& runner, ListOptions options) {
  std::optional<std::string> state;
  if (options.state) state = state_name(*options.state);
  const auto rows = co_await internal::list_rows(runner.shared().database(), state, options.saga,
                                                 std::clamp<std::int64_t>(options.limit, 0, kMaxListedSagas),
                                                 std::max<std::int64_t>(options.offset, 0));
  std::vector<SagaSummary> sagas;
  for (const internal::SagaRow& row : rows) sagas.push_back(summary_of(runner, row, progress_of(row)));
  co_return sagas;
}

Task<SagaDetails> show_saga(Runner& runner, std::string id) {
  const auto row = co_await internal::find_row(runner.shared().database(), id);
  if (!row) co_return Error::not_found("there is no saga \"{}\"", id);
  Progress progress = progress_of(*row);
  SagaDetails details;
  static_cast<SagaSummary&>(details) = summary_of(runner, *row, progress);
  if (const auto trace = telemetry::parse_traceparent(row->traceparent)) details.trace_id = trace->trace_id.to_hex();
  details.owner = row->owner;
  details.lease_until_ms = row->lease_until_ms;
  details.data = parse_json_value(row->data).value_or(boost::json::value(row->data));
  details.steps = std::move(progress.steps);
  co_return details;
}

Task<State> retry_saga(Runner& runner, std::string id) {
  auto retry = [&runner, id](sql::Transaction& tx) { return runner.retry(tx, id); };
  return change(runner, std::move(id), "no step is stuck or waiting for a retry", std::move(retry));
}

Task<State> compensate_saga(Runner& runner, std::string id, std::string reason) {
  auto cancel = [&runner, id, reason = std::move(reason)](sql::Transaction& tx) {
    return runner.cancel(tx, id, reason);
  };
  return change(runner, std::move(id), "already cancelled", std::move(cancel));
}

Result<> add_admin_routes(http::Routes& routes, Runner& runner) {
  const auto with_runner = [&runner](auto handle) {
    return [&runner, handle](http::Request request) { return handle(runner, std::move(request)); };
  };
  Result<> added = routes.add("GET", "/debug/sagas", with_runner(list));
  if (added) added = routes.add("GET", "/debug/sagas/{id}", with_runner(show));
  if (added) added = routes.add("POST", "/debug/sagas/{id}/retry", with_runner(retry), {refuse_web_pages});
  if (added) added = routes.add("POST", "/debug/sagas/{id}/compensate", with_runner(compensate), {refuse_web_pages});
  return added;
}

}  // namespace skerry::saga

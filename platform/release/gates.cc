// SPDX-License-Identifier: Apache-2.0
#include "platform/release/gates.h"

#include <boost/json/value.hpp>
#include <sys/stat.h>

#include <cerrno>
#include <cstdio>

#include "platform/release/ledger.h"
#include "platform/release/release_request.h"
#include "skerry/async/blocking.h"
#include "skerry/async/timeout.h"
#include "skerry/base/internal/text.h"
#include "skerry/http/client.h"
#include "skerry/http/response_error.h"
#include "skerry/http/uri.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::platform::release {
namespace {

constexpr std::string_view kVersionPlaceholder = "$version";
constexpr std::chrono::seconds kConditionTimeout{15};
constexpr int kBadQueryStatus = 400;
constexpr int kFailedQueryStatus = 422;

// With that modifier, a comparison returns 0 instead of nothing.
bool compares_as_bool(std::string_view expression) {
  for (std::size_t at = expression.find("bool"); at != std::string_view::npos; at = expression.find("bool", at + 1)) {
    const std::string_view before = trim(expression.substr(0, at));
    const std::string_view next = expression.substr(at + 4, 1);
    if (!before.empty() && std::string_view("=<>").contains(before.back()) && (next == " " || next == "(")) return true;
  }
  return false;
}

// Without a filter, an expression has a result whenever there is data.
bool has_filter(std::string_view expression) {
  std::string outside_labels;
  while (!expression.empty()) {
    outside_labels += take_until(expression, '{');
    take_until(expression, '}');
  }
  return outside_labels.find_first_of("<>=") != std::string::npos || outside_labels.contains("absent") ||
         outside_labels.contains("unless");
}

Task<boost::json::value> ask_collector(const RolloutContext* context, std::string expression) {
  const telemetry::AttachTelemetry untraced(telemetry::Telemetry::none());
  http::ClientOptions options;
  if (!context->query_token.empty()) co_await options.headers.set("authorization", "Bearer " + context->query_token);
  http::Client client(std::move(options));
  http::Response response =
      co_await client.get(context->endpoints.trace_query + "/api/v1/query?query=" + http::percent_encode(expression));
  if (response.status != kBadQueryStatus && response.status != kFailedQueryStatus)
    response = co_await http::error_for_status(std::move(response));
  const std::string body = co_await response.body.read_all(kMaxJsonBytes);
  co_return co_await parse_json<boost::json::value>(body);
}

}  // namespace

// Backups leave out what has the prefix of staged files.
std::filesystem::path smoke_test_path(const std::filesystem::path& data, const std::string& service) {
  return data / fmt::format("{}smoke-test.{}", kStagedPrefix, service);
}

Result<> keep_smoke_test(const std::filesystem::path& data, const std::string& service, const std::string& staged) {
  if (Result<> runs = check_runs_here(data / staged); !runs)
    return fail(std::move(runs).error().annotate("the smoke test cannot run"));
  if (::chmod((data / staged).c_str(), S_IRWXU) == 0 &&
      std::rename((data / staged).c_str(), smoke_test_path(data, service).c_str()) == 0)
    return {};
  return fail(system_error(errno, "cannot keep the smoke test"));
}

Task<SideRunResult> run_smoke_test(RolloutContext* context, LaunchPlan plan, std::string address,
                                   std::chrono::milliseconds timeout) {
  ProcessOptions program = co_await blocking([&plan] { return plan.instance.expanded_program(); });
  program.program = smoke_test_path(context->data, plan.entry.name);
  const bool uses_tls = plan.registers_itself && context->supervisor.settings()->project.mtls;
  program.environment["SKERRY_RELEASE_URL"] = address.empty() ? "" : (uses_tls ? "https://" : "http://") + address;
  program.environment["SKERRY_GATEWAY"] = context->endpoints.gateway;
  co_return co_await with_timeout(timeout,
                                  context->side_runs.run(std::move(program), "", plan.entry.name + "-smoke-test"));
}

Task<bool> condition_holds(const RolloutContext* context, std::string expression, std::string version) {
  if (compares_as_bool(lower_case(expression)))
    co_return Error::invalid_argument("with bool, it has a result even when it is false; leave that word out");
  for (std::size_t at = 0; (at = expression.find(kVersionPlaceholder, at)) != std::string::npos; at += version.size())
    expression.replace(at, kVersionPlaceholder.size(), version);
  const boost::json::value answer = co_await with_timeout(kConditionTimeout, ask_collector(context, expression));
  boost::system::error_code missing;
  if (const boost::json::value* error = answer.find_pointer("/error", missing); error != nullptr && error->is_string())
    co_return Error(Code::kInvalidArgument, std::string(error->get_string()));
  const boost::json::value* type = answer.find_pointer("/data/resultType", missing);
  if (type == nullptr || *type != "vector" || !has_filter(lower_case(expression)))
    co_return Error::invalid_argument("it must compare an instant vector, as in sum(rate(errors_total[1m])) < 1");
  co_return answer.find_pointer("/data/result/0", missing) != nullptr;
}

}  // namespace skerry::platform::release

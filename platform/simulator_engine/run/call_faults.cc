// SPDX-License-Identifier: Apache-2.0
#include "platform/simulator_engine/run/call_faults.h"

#include <algorithm>
#include <limits>

#include "skerry/async/go.h"
#include "skerry/async/recover.h"
#include "skerry/async/sleep.h"
#include "skerry/async/sync.h"

namespace skerry::platform::simulator {
namespace {

struct LateCall {
  Event is_answered;
  std::optional<Result<http::Response>> answer;
};

telemetry::TraceId trace_of_request(const http::Request& request) {
  const auto parent = telemetry::parse_trace_headers(request.headers.get("traceparent").value_or(""), "");
  return parent ? parent->trace_id : telemetry::current_span().trace_id;
}

bool is_from_service(const http::Request& request) {
  return std::ranges::any_of(Stage::current()->nodes(), [&](const Node& node) {
    return !node.machine->name.starts_with('_') &&
           request.connection->peer.starts_with(node.host->address(0).ip() + ":");
  });
}

// The server does not know of this request, so it is not cancelled when its caller leaves.
Task<> deliver_late(Node* node, http::Request request, std::string name, const http::Handler* serve, Millis delay,
                    std::shared_ptr<LateCall> call) {
  co_await sleep(delay);
  const telemetry::TraceId trace = trace_of_request(request);
  call->answer = fail(Error::unavailable("the instance is stopping"));
  if (!node->is_stopping) {
    Stage& stage = *Stage::current();
    stage.tell(Weight::kLifecycle, node->name, "got the late request " + name, trace);
    auto ended = co_await recovered((*serve)(std::move(request))).result();
    if (ended && !*ended) stage.violate(Check::kNoPanic, fmt::format("{}: {}", node->name, ended->error().message));
    if (!ended) call->answer = fail(ended.error());
    if (ended && *ended) call->answer = **std::move(ended);
  }
  call->is_answered.set();
}

Task<http::Response> strike_call(Node* node, http::Request request, std::string name, const http::Handler* serve,
                                 Fault fault) {
  if (name.contains(' ')) request.set_route(std::string_view(name).substr(name.find(' ') + 1));
  // A user of the test need not expect to be throttled.
  if (fault.kind == FaultKind::kThrottle && is_from_service(request)) co_return http::text("too many requests", 429);
  if (fault.kind == FaultKind::kThrottle || fault.kind == FaultKind::kRefuse) co_return http::text("refused", 503);
  if (fault.kind == FaultKind::kLostAnswer) {
    (void)co_await (*serve)(std::move(request)).result();
    co_return http::text("the answer was lost", 502);
  }
  request.body = http::Body(co_await request.body.read_all(std::numeric_limits<std::int32_t>::max()));
  // NOLINTNEXTLINE(cppcoreguidelines-slicing): the copy must not refer to the server's record of the request
  http::Request copy(http::RequestHead(request), http::Body(request.body.bytes()));
  copy.connection = request.connection;
  const auto call = std::make_shared<LateCall>();
  go_named("late request", deliver_late, node, std::move(copy), name, serve, Millis(fault.ms), call);
  if (fault.kind == FaultKind::kRepeat) co_return co_await (*serve)(std::move(request));
  co_await call->is_answered.wait();
  co_return co_await *std::move(call->answer);
}

}  // namespace

Task<http::Response> intercept_call(Node& node, http::Request&& request, std::string name, const http::Handler& serve) {
  Stage& stage = *Stage::current();
  std::optional<Fault> fault;
  Moment moment{&node, kRequestMoment, name, "as it got", trace_of_request(request), &fault};
  stage.pass(moment);
  moment.verb = kRepeatableMoment;
  if (stage.options().repeats_any_call || request.headers.contains("idempotency-key") ||
      (request.method != "POST" && request.method != "PATCH"))
    stage.pass(moment);
  if (!fault) return serve(std::move(request));
  return strike_call(&node, std::move(request), std::move(name), &serve, *std::move(fault));
}

}  // namespace skerry::platform::simulator

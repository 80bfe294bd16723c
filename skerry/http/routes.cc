// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/routes.h"

#include <algorithm>
#include <ranges>

#include "skerry/base/check.h"
#include "skerry/http/error_format.h"
#include "skerry/http/http_error.h"
#include "skerry/http/internal/counted_body.h"
#include "skerry/http/internal/error_responses.h"
#include "skerry/http/internal/guard_collector.h"
#include "skerry/http/internal/handler_placement.h"
#include "skerry/http/transport/error_fields.h"
#include "skerry/http/uri.h"

namespace skerry::http {
namespace {

constexpr std::string_view kOptions = "OPTIONS";

Task<Response> answer(Result<Response> response) { co_return co_await std::move(response); }

Task<Response> with_body_counted(Request&& request, Next next) {
  internal::count_received_body(request);
  return next(std::move(request));
}

Handler wrap_all(const std::vector<Middleware>& chain, Handler handler) {
  for (const Middleware& middleware : chain | std::views::reverse) handler = wrap(middleware, std::move(handler));
  return handler;
}

/// Advice for a valid route that is probably written in another framework's syntax; empty for any other route.
std::string_view advice_on_route(std::string_view method, std::string_view pattern) {
  if (std::ranges::any_of(method, [](char c) { return (c >= 'a' && c <= 'z') || c == '|'; })) {
    return "write one method, in upper case";
  }
  if (method == "ANY" || method == "ALL") return "write * for any method";
  if (pattern.contains("/:") || pattern.contains("/<") || pattern.contains("/[")) return "write a variable as {name}";
  if (pattern.contains('*')) return "write {name} for one segment, or {name...} for the rest of the path";
  if (pattern.find_first_of("^|\\") != std::string_view::npos || pattern.contains("/(") || pattern.ends_with('$')) {
    return "regular expressions are not supported; use {name} and check the value in the handler";
  }
  if (pattern.contains('?') || pattern.contains('#')) return "a pattern has no query or fragment; use FromQuery";
  if (pattern.contains("//")) return "remove the double slash";
  if (const auto decoded = percent_decode(pattern); decoded && *decoded != pattern) {
    return "write the pattern unescaped";
  }
  return {};
}

void check_path_fields(std::string_view pattern, internal::RouteSignature& signature) {
  for (const internal::FieldShape& field : signature.path) {
    if (field.shape().kind == internal::TypeShape::Kind::kOptional) continue;
    if (pattern.contains(fmt::format("{{{}}}", field.key)) || pattern.contains(fmt::format("{{{}...}}", field.key))) {
      continue;
    }
    signature.defects.push_back(
        fmt::format("FromPath needs the variable {{{}}}; rename the variable or the member", field.key));
  }
}

/// Redirects to the path with or without its final slash. Relative, because a gateway may have removed a prefix.
Result<Response> redirect_beside(const Request& request, std::string_view path) {
  const bool adds_slash = path.size() > request.path().size();
  const std::string_view last = path.substr(path.rfind('/', path.size() - (adds_slash ? 2 : 1)) + 1);
  const std::string_view query = request.query();
  Response response(308);
  const std::string location = fmt::format("{}/{}{}{}", adds_slash ? "." : "..", last, query.empty() ? "" : "?", query);
  if (Result<> set = response.headers.set("location", location); !set) return fail(std::move(set));
  return response;
}

Error broken_route(std::string_view method, std::string_view pattern, std::string_view problem) {
  return Error::invalid_argument("the route {} {} cannot work: {}", method, pattern, problem);
}

std::vector<Middleware> guards_in(const std::vector<Middleware>& chain) {
  std::vector<Middleware> guards;
  bool may_refuse = false;
  for (const Middleware& middleware : chain) {
    internal::RouteSignature signature;
    Middleware run = internal::apply_description(middleware, signature);
    const auto is = [&](std::type_index role) { return std::ranges::count(signature.provided, role) > 0; };
    if (!run || signature.maps_errors || signature.replays_responses || is(typeid(internal::HttpOnly))) continue;
    guards.push_back(std::move(run));
    may_refuse |= !is(typeid(internal::AdmitsAll));
  }
  if (!may_refuse) guards.clear();
  return guards;
}

bool requires_caller(const internal::RouteSignature& signature) {
  return std::ranges::any_of(signature.authentications, &internal::RouteSignature::Authentication::is_required);
}

void note_guard(internal::GuardOrder& order, internal::GuardOrder::Place& place, const Middleware& middleware) {
  internal::RouteSignature signature;
  internal::apply_description(middleware, signature);
  const bool is_guard =
      requires_caller(signature) ||
      std::ranges::any_of(signature.authentications, &internal::RouteSignature::Authentication::has_policy);
  if (is_guard || !guards_in({middleware}).empty()) order.add_guard(place, !is_guard);
}

}  // namespace

Middleware public_route() {
  return internal::with_description(nullptr, [](internal::RouteSignature& signature) { signature.is_public = true; });
}

void RouteGroup::use(Middleware middleware) {
  note_guard(routes_->guard_order_, place_, middleware);
  chain_.push_back(std::move(middleware));
}

RouteGroup RouteGroup::group(std::string_view prefix) const {
  RouteGroup nested = *this;
  nested.prefix_ += prefix;
  nested.place_ = routes_->guard_order_.add_group(place_);
  // A group without a prefix of its own is a selection of routes, and stands for no path.
  if (!prefix.empty() && prefix != "/") routes_->guard_order_.add_route(nested.place_, nested.prefix_);
  return nested;
}

Result<> RouteGroup::add(std::string_view method, std::string_view pattern, RouteHandler handler,
                         const std::vector<Middleware>& around) {
  std::vector<Middleware> chain = chain_;
  chain.insert(chain.end(), around.begin(), around.end());
  // A route with its middleware is like a group of one.
  internal::GuardOrder& order = routes_->guard_order_;
  internal::GuardOrder::Place place = order.add_group(place_);
  for (const Middleware& middleware : around) note_guard(order, place, middleware);
  if (const auto* collector = chain.empty() ? nullptr : chain.back().target<internal::GuardCollector>()) {
    std::vector<Middleware>* const guards = collector->guards;
    chain.pop_back();
    *guards = guards_in(chain);
    // A gRPC method is also called without its route, so interceptors guard it, and no group does.
    order.add_guard(place, /*is_own=*/false);
  }
  internal::DescribedHandler& described = handler.described_;
  if (!is_strict_) described.make_strict = nullptr;
  const std::string path = prefix_ + std::string(pattern);
  Result<> added = routes_->add_route(method, path, std::move(described), chain);
  if (added && !routes_->signatures_.back().is_public) order.add_route(place, fmt::format("{} {}", method, path));
  return added;
}

void RouteGroup::route(std::string_view method, std::string_view pattern, RouteHandler handler,
                       const std::vector<Middleware>& around) {
  Result<> added = add(method, pattern, std::move(handler), around);
  if (!added && !routes_->refused_) routes_->refused_ = std::move(added).error();
}

Routes::Routes() : RouteGroup(*this, {}, {}) {
  unrouted_ = [this](const Request& request) { return answer(answer_unrouted(request)); };
}

void Routes::use(Middleware middleware) {
  RouteGroup::use(std::move(middleware));
  unrouted_ = wrap_all(chain_, [this](const Request& request) { return answer(answer_unrouted(request)); });
}

void Routes::format_errors(ErrorFormat format) {
  const int status = format.options.invalid_status;
  if ((status < 400 || status > 499) && !refused_) {
    refused_ = Error::invalid_argument("the error format's invalid_status is {}; expected 400 to 499", status);
  }
  error_format_ = std::make_shared<const ErrorFormat>(std::move(format));
}

void Routes::reject_broken_routes(bool reject) {
  if (reject || refused_) return;
  refused_ = Error::invalid_argument("routes that cannot work are always rejected; remove reject_broken_routes(false)");
}

Result<> Routes::check() const {
  if (refused_) return fail(Error(*refused_));
  for (std::size_t i = 0; i < names_.size(); ++i) {
    const auto& [method, pattern] = names_[i];
    const std::string_view advice = advice_on_route(method, pattern);
    if (!advice.empty()) return fail(broken_route(method, pattern, advice));
    if (!signatures_[i].defects.empty()) return fail(broken_route(method, pattern, signatures_[i].defects.front()));
  }
  return guard_order_.check(/*counts_own_middleware=*/false);
}

Result<> Routes::add_route(std::string_view method, const std::string& pattern, internal::DescribedHandler described,
                           const std::vector<Middleware>& around) {
  internal::RouteSignature signature;
  signature.method = method;
  std::vector<Middleware> chain;
  for (const Middleware& middleware : around) {
    Middleware running = internal::apply_description(middleware, signature);
    // Middleware that is null by mistake must fail its requests, not let them pass.
    if (running || !middleware) chain.push_back(std::move(running));
    if (!middleware) signature.defects.emplace_back("one of its middleware is null; assign it before you add it");
  }
  const bool middleware_reads_body = signature.body != nullptr;
  if (described.describe != nullptr) described.describe(signature);
  if (described.make_strict != nullptr) {
    described.make_strict(described.handler);
    signature.rejects_unknown_fields = !middleware_reads_body && signature.body_type == "application/json";
  }
  check_path_fields(pattern, signature);
  const std::string& id = signature.operation_id;
  if (!id.empty() && std::ranges::count(signatures_, id, &internal::RouteSignature::operation_id) > 0) {
    signature.refusals.push_back(fmt::format("another route has the operation ID {}; give each its own", id));
  }
  if (signature.is_public && requires_caller(signature)) {
    signature.refusals.emplace_back("it is marked as public but stands behind a guard; add it before the guard");
  }
  if (!signature.refusals.empty()) return fail(broken_route(method, pattern, signature.refusals.front()));

  if (signature.replays_responses) chain.emplace(chain.begin(), with_body_counted);
  Route route{.handler = wrap_all(chain, std::move(described.handler)), .options = nullptr, .index = names_.size()};
  if (!chain.empty()) {
    route.options = wrap_all(chain, [this](const Request& request) { return answer(answer_unrouted(request)); });
  }
  Result<> added = router_.add(method, pattern, std::move(route));
  if (!added) return added;
  names_.push_back({std::string(method), pattern});
  signatures_.push_back(std::move(signature));
  return added;
}

std::optional<std::size_t> Routes::index_of(const RequestHead& request) const {
  const Route* route = router_.find(request.method, request.path()).value;
  return route != nullptr ? std::optional(route->index) : std::nullopt;
}

Task<Response> Routes::handle(Request request) const {
  if (error_format_ == nullptr) return dispatch(std::move(request));
  return internal::handle_in_format(
      error_format_.get(), [this](Request&& routed) { return dispatch(std::move(routed)); }, std::move(request));
}

// Not a coroutine, so it allocates no frame.
Task<Response> Routes::dispatch(Request&& request) const {
  Router<Route>::Match match = router_.find(request.method, request.path());
  if (match.outcome != RouteOutcome::kFound) return handle_unrouted(std::move(request), match.outcome);
  request.parameters = std::move(match.parameters);
  request.set_route(match.pattern);
  if (placement_ != nullptr) return placement_->handle(match.value, match.value->handler, std::move(request));
  return match.value->handler(std::move(request));
}

Handler Routes::handler() const {
  const Result<> checked = check();
  SKERRY_CHECK(checked.has_value(), checked.error().message().c_str());
  return [this](Request&& request) { return handle(std::move(request)); };
}

Task<Response> Routes::handle_unrouted(Request request, RouteOutcome outcome) const {
  if (outcome == RouteOutcome::kMethodNotAllowed && request.method == kOptions) {
    // A CORS preflight applies to the request that will follow.
    const std::string_view wanted = request.headers.get("access-control-request-method").value_or("GET");
    const Router<Route>::Match match = router_.find(wanted, request.path());
    if (match.outcome == RouteOutcome::kFound && match.value->options) {
      request.set_route(match.pattern);
      return match.value->options(std::move(request));
    }
  }
  return unrouted_(std::move(request));
}

Result<Response> Routes::answer_unrouted(const Request& request) const {
  // "*" asks about the server as a whole (RFC 9110 section 9.3.7).
  if (request.target == "*") return Response(204);
  Router<Route>::Match match = router_.find(request.method, request.path());
  if (match.outcome == RouteOutcome::kMalformedPath) return fail(http_error(400, "the path is malformed"));
  if (match.outcome != RouteOutcome::kMethodNotAllowed) {
    const std::string_view path = request.path();
    const std::string other = path.ends_with('/') ? std::string(path, 0, path.size() - 1) : fmt::format("{}/", path);
    if (!other.empty() && router_.find(request.method, other).outcome == RouteOutcome::kFound) {
      return redirect_beside(request, other);
    }
    return fail(internal::no_route(request));
  }
  match.allow.insert(std::ranges::upper_bound(match.allow, kOptions), std::string(kOptions));
  Error wrong_method = internal::wrong_method(request, match.allow);
  if (request.method != kOptions) return fail(std::move(wrong_method));
  Response response(204);
  internal::add_error_fields(response.headers, wrong_method);
  return response;
}

}  // namespace skerry::http

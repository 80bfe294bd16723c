// SPDX-License-Identifier: Apache-2.0
#include "platform/dashboard/access/gate.h"

#include <cstdint>
#include <utility>

#include "platform/dashboard/api/response.h"
#include "skerry/auth/internal/crypto.h"
#include "skerry/base/clock.h"
#include "skerry/http/cookie.h"
#include "skerry/telemetry/attribute.h"

namespace skerry::platform::dashboard {
namespace {

constexpr std::string_view kSessionPath = "/api/session";
constexpr std::string_view kSessionPurpose = "dashboard session";

struct SignIn {
  std::string token;
  std::string name;
};
BOOST_DESCRIBE_STRUCT(SignIn, (), (token, name))

/// The cookie's content. It is sealed with the token, so a new token ends all sessions.
struct SealedSession {
  std::string name;
  std::int64_t expires = 0;
};
BOOST_DESCRIBE_STRUCT(SealedSession, (), (name, expires))

struct SessionView {
  bool token_required = false;
  bool signed_in = false;
  std::string name = {};
};
BOOST_DESCRIBE_STRUCT(SessionView, (), (token_required, signed_in, name))

std::int64_t unix_seconds_now() { return std::chrono::system_clock::to_time_t(system_now()); }

// Browsers share cookies among the ports of a host, so each dashboard needs a name of its own.
http::Cookie session_cookie(const http::Request& request) {
  const Result<http::Authority> server = http::Authority::parse(request.authority);
  return {.name = fmt::format("skerry_session_{}", server ? server->port.value_or(0) : 0),
          .secure = request.headers.get("origin").value_or("").starts_with("https://"),
          .same_site = http::SameSite::kStrict};
}

Task<http::Response> sign_out(http::Request request) {
  http::Response response(204);
  co_await http::delete_cookie(response, session_cookie(request));
  co_return response;
}

}  // namespace

void Gate::add_routes(http::Routes& routes) const {
  routes.get(kSessionPath, [this](http::Request request) { return describe_session(std::move(request)); });
  routes.post(kSessionPath, [this](http::Request request) { return sign_in(std::move(request)); });
  routes.post(std::string(kSessionPath) + "/end", sign_out);
}

Task<http::Response> Gate::check_site(http::Request request, http::Next next) const {
  const Result<> own = guard_.check_site(request);
  http::Response response;
  if (own) {
    response = co_await next.respond(std::move(request));
  } else {
    response = http::error_response(own.error());
  }
  if (response.status == 401) set_header(response, "www-authenticate", "Bearer");
  if (!response.headers.contains("cache-control")) set_header(response, "cache-control", "no-store");
  protect(response);
  co_return response;
}

Task<http::Response> Gate::check_visitor(http::Request request, http::Next next) const {
  const std::optional<std::string> session = session_of(request);
  if (!session) co_await guard_.check_token(request);
  const std::string_view claimed = request.headers.get(kActorHeader).value_or("");
  const std::string actor = session.value_or(http::percent_decode(claimed).value_or(""));
  co_await request.headers.set(kActorHeader, http::percent_encode(telemetry::bounded_text(actor, kMaxActorBytes)));
  co_return co_await next(std::move(request));
}

std::optional<std::string> Gate::session_of(const http::Request& request) const {
  if (guard_.token().empty()) return std::nullopt;
  const std::optional<std::string_view> cookie = request.cookie(session_cookie(request).name);
  if (!cookie) return std::nullopt;
  const std::optional<std::string> plain = auth::internal::unseal(guard_.token(), kSessionPurpose, *cookie);
  Result<SealedSession> session = parse_json<SealedSession>(plain.value_or(""));
  if (!session || session->expires <= unix_seconds_now()) return std::nullopt;
  return std::move(session->name);
}

Task<http::Response> Gate::describe_session(http::Request request) const {
  const std::optional<std::string> session = session_of(request);
  co_return http::json(SessionView{!guard_.token().empty(), session.has_value(), session.value_or("")});
}

Task<http::Response> Gate::sign_in(http::Request request) const {
  const SignIn form = co_await http::read_json<SignIn>(request);
  if (guard_.token().empty()) co_return Error::failed_precondition("this dashboard needs no token");
  const Result<std::string> token = auth::internal::parse_port_token(form.token, "token");
  if (!token || !auth::internal::is_same_secret(*token, guard_.token())) {
    co_return Error::unauthenticated("the token is wrong");
  }
  const std::chrono::seconds lifetime = kSessionLifetime;
  const SealedSession session{telemetry::bounded_text(form.name, kMaxActorBytes),
                              unix_seconds_now() + lifetime.count()};
  http::Cookie cookie = session_cookie(request);
  cookie.value = auth::internal::seal(guard_.token(), kSessionPurpose, to_json(session));
  cookie.max_age = lifetime;
  http::Response response = http::json(SessionView{true, true, session.name});
  co_await http::set_cookie(response, cookie);
  co_return response;
}

}  // namespace skerry::platform::dashboard

// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <array>

#include "skerry/http/client/send.h"
#include "skerry/http/uri.h"

namespace skerry::http::internal {
namespace {

/// The maximum bytes of a redirect body that are drained so that the connection can be reused.
constexpr std::size_t kMaxDrainedBytes = 16 * 1024;

/// Whether the redirect changes the method to GET (RFC 9110 section 15.4, matching browsers).
bool becomes_get(std::string_view method, int status) {
  if (status == 303) return method != "GET" && method != "HEAD";
  return method == "POST" && (status == 301 || status == 302);
}

bool is_same_origin(const Uri& a, const Uri& b) { return a.scheme == b.scheme && a.host == b.host && a.port == b.port; }

/// Whether a header does more than describe the content or the wanted response, as one with an API key does.
bool may_be_credential(Headers::Field header) {
  static constexpr std::array<std::string_view, 6> kHarmless{"cache-control", "expect",  "idempotency-key",
                                                             "range",         "trailer", "user-agent"};
  const std::string_view name = header.name;
  const bool describes = name.starts_with("accept") || name.starts_with("content-") || name.starts_with("if-");
  return !describes && !std::ranges::contains(kHarmless, name);
}

/// Rewrites the request to follow the redirect.
Result<> redirect(Request& request, bool has_body, const Response& response, const RedirectPolicy& policy) {
  const std::string_view location = response.headers.get("location").value_or("");
  const auto refuse = [&](std::string_view why) {
    return fail(
        Error::failed_precondition("cannot follow the redirect from {} to {}: {}", request.authority, location, why)
            .as_server_fault());
  };
  const std::string scheme = request.scheme.empty() ? "http" : request.scheme;
  const Result<Uri> from = Uri::parse(fmt::format("{}://{}{}", scheme, request.authority, request.target));
  if (!from) return refuse(from.error().message());
  const Result<Uri> to = from->resolve(location);
  if (!to) return refuse(to.error().message());
  if (from->scheme == "https" && to->scheme != "https" && !policy.allow_downgrade) {
    return refuse("it downgrades from https to http; set RedirectPolicy::allow_downgrade to allow this");
  }
  if (becomes_get(request.method, response.status)) {
    request.method = "GET";
    request.body = Body();
    for (const std::string_view name : {"content-type", "content-encoding", "content-language", "content-location"}) {
      request.headers.remove(name);
    }
  } else if (!has_body) {
    return refuse("a streamed request body cannot be sent twice");
  }
  if (!is_same_origin(*from, *to)) request.headers.remove_if(may_be_credential);
  request.scheme = to->scheme;
  request.authority = to->authority();
  request.target = to->target();
  return {};
}

}  // namespace

bool is_redirect(const ResponseHead& response) {
  switch (response.status) {
    case 301:
    case 302:
    case 303:
    case 307:
    case 308:
      return response.headers.contains("location");
    default:
      return false;
  }
}

Task<Response> follow_redirects(ClientCall call, Request request, bool has_body, Response response) {
  const RedirectPolicy& policy = call.options().redirects;
  call.follows = false;
  for (std::size_t count = 1; is_redirect(response); ++count) {
    if (count > policy.max) {
      co_return Error::failed_precondition("too many redirects from {}: the limit is {} (RedirectPolicy::max)",
                                           request.authority, policy.max)
          .as_server_fault();
    }
    co_await redirect(request, has_body, response, policy);
    has_body = has_body || request.method == "GET";
    (void)co_await response.body.read_all(kMaxDrainedBytes).result();
    Result<Response> next = co_await send_once(call, copy_of(request)).result();
    if (!next) co_return after_attempt(std::move(next).error());
    response = *std::move(next);
  }
  co_return std::move(response);
}

}  // namespace skerry::http::internal

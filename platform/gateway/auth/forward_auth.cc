// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/auth/forward_auth.h"

#include "platform/gateway/headers/forwarding_headers.h"
#include "platform/gateway/headers/header_spelling.h"
#include "skerry/auth/identity_headers.h"
#include "skerry/http/internal/characters.h"

namespace skerry::platform::gateway {
namespace {

void copy_auth_header(const http::Headers& from, std::string_view name, http::Headers& to) {
  to.remove(name);
  for (const auto field : from) {
    if (http::internal::equals_ignoring_case(field.name, name)) to.add_validated(field.name, field.value);
  }
}

}  // namespace

Task<http::Response> ForwardAuth::ask(const RequestContext* context) {
  const http::Request& request = context->request;
  http::Request question = co_await http::request_to("GET", settings_.url);
  for (const std::string& name : settings_.request_headers) {
    if (reads_as_header(name, "x-real-ip")) {
      co_await question.headers.set(name, context->client_address);
    } else if (context->from_trusted_proxy || !(is_forwarding_header(name) || is_override_header(name))) {
      copy_auth_header(request.headers, name, question.headers);
    }
  }
  // HTTP/2 clients split the Cookie header, which HTTP/1.1 does not allow.
  std::string cookies;
  for (const std::string_view part : question.headers.get_all("cookie"))
    cookies.append(cookies.empty() ? "" : "; ").append(part);
  if (!cookies.empty()) co_await question.headers.set("cookie", cookies);
  co_await question.headers.set("x-forwarded-method", request.method);
  co_await question.headers.set("x-forwarded-proto", context->client_scheme());
  co_await question.headers.set("x-forwarded-host", request.authority);
  co_await question.headers.set("x-forwarded-uri", context->client_target());
  co_await question.headers.set("x-forwarded-for", context->client_address);
  co_await question.headers.set("x-request-id", context->request_id);
  http::Response response = co_await client_.send(std::move(question));
  if (response.status < 200 || response.status >= 500)
    co_return Error::unavailable("the service returned status {}", response.status);
  co_return std::move(response);
}

Task<auth::IdentityPtr> ForwardAuth::authenticate(RequestContext* context, AuthReply* reply) {
  Result<http::Response> verdict = co_await ask(context).result();
  if (!verdict) co_return client_.report_failure(settings_.url, verdict.error());
  if (const int status = verdict->status; status >= 300) {
    if (!context->expects_grpc_status()) {
      http::Response& refusal = reply->refusal.emplace(status, std::move(verdict->body));
      for (const std::string_view name :
           {"content-type", "content-encoding", "location", "retry-after", "set-cookie", "www-authenticate"}) {
        copy_auth_header(verdict->headers, name, refusal.headers);
      }
    }
    if (status < 400 || status == 401) co_return auth::IdentityPtr();
    co_return Error::permission_denied("the authorization service refused the request");
  }
  for (const std::string& name : settings_.upstream_headers) {
    copy_auth_header(verdict->headers, name, context->request.headers);
    if (!is_replaced_when_forwarded(name) || !verdict->headers.contains(name)) continue;
    context->header_edits.emplace_back([name, given = verdict->headers](const RequestContext&, http::Headers& headers) {
      copy_auth_header(given, name, headers);
    });
  }
  copy_auth_header(verdict->headers, "set-cookie", reply->headers);
  auth::Identity identity = auth::read_identity_headers(verdict->headers);
  if (!settings_.subject_header.empty()) identity.subject = verdict->headers.get(settings_.subject_header).value_or("");
  co_return std::make_shared<const auth::Identity>(std::move(identity));
}

}  // namespace skerry::platform::gateway

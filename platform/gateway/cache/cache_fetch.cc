// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/cache/cache_fetch.h"

#include <utility>

#include "platform/gateway/cache/cache_settings.h"
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/http/http_error.h"

namespace skerry::platform::gateway {

Task<http::Response> CacheFetch::run(RequestContext* context, const RequestContext* asked, Next next) {
  if (has_content()) {
    http::Headers& headers = context->request.headers;
    for (const std::string_view name : {"if-none-match", "if-modified-since", "range", "if-range"})
      headers.remove(name);
    seen.entry->add_conditions(headers);
  }
  const auto requested = steady_now();
  http::Response response = co_await next(context);
  const FetchTimes times{.requested = requested, .received = steady_now(), .received_date = system_now()};
  upstream_status = response.status;
  if (response.status != 304 || !has_content()) co_return co_await keep(asked, std::move(response), times);
  if (std::optional<http::ResponseHead> updated = seen.entry->updated_head(response.headers)) {
    co_return keep_content(*asked, *std::move(updated), seen.entry->body, times);
  }
  // The 304 does not validate the entry, so ask again without its conditions.
  seen.entry = nullptr;
  const std::shared_ptr<RequestContext> again = asked->fork();
  co_return co_await run(again.get(), asked, next);
}

Task<http::Response> CacheFetch::keep(const RequestContext* asked, http::Response response, FetchTimes times) {
  const std::optional<std::uint64_t> size = response.body.size();
  const std::uint64_t max_bytes = settings->max_body_size.value;
  const bool is_plain = !response.producer && response.trailers.empty();
  // An error that could be stored does not displace the response that is to be served in its place.
  const bool is_covered =
      is_replaceable_error(response.status) && seen.entry && seen.entry->may_replace_error({}, times.received);
  if (is_plain && !is_covered && size.value_or(0) <= max_bytes && is_storable(response, has_credentials, *settings)) {
    std::shared_ptr<CachedBody> body = store->new_body();
    const auto deadline = times.received + settings->max_wait;
    const Result<bool> is_whole = co_await with_deadline(deadline, body->fill(&response.body, max_bytes)).result();
    if (!is_whole && steady_now() < deadline) {
      co_return http::http_error(502, "the upstream did not complete its response").caused_by(is_whole.error());
    }
    if (is_whole.value_or(false) && response.body.trailers().empty()) {
      http::ResponseHead& head = response;
      co_return keep_content(*asked, std::move(head), std::move(body), times);
    }
    response.body = body->followed_by(std::move(response.body), size);
  }
  // These statuses say nothing about the resource, so they leave the entry alone.
  const int status = response.status;
  const bool is_incidental = status == 206 || status == 304 || status == 400 || (status > 410 && status != 451);
  if (!is_incidental) mark_unstorable(*asked, response.headers);
  co_return std::move(response);
}

http::Response CacheFetch::keep_content(const RequestContext& asked, http::ResponseHead head,
                                        std::shared_ptr<const CachedBody> body, const FetchTimes& times) {
  const auto entry = std::make_shared<CacheEntry>(key, asked, head.headers, *settings);
  entry->set_content(std::move(head), std::move(body), times, *settings);
  // A 304 can make a stored response private.
  if (is_storable(entry->head, has_credentials, *settings)) {
    is_stored = store->put(entry, asked, seen);
  } else {
    mark_unstorable(asked, entry->head.headers);
  }
  return entry->respond(asked.request, times.received);
}

void CacheFetch::mark_unstorable(const RequestContext& asked, const http::Headers& response) const {
  store->put(std::make_shared<CacheEntry>(key, asked, response, *settings), asked, seen);
}

}  // namespace skerry::platform::gateway

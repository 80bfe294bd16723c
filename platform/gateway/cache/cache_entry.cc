// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/cache/cache_entry.h"

#include <utility>

#include "platform/gateway/cache/cache_settings.h"
#include "skerry/http/http1_serializer.h"
#include "skerry/http/internal/characters.h"
#include "skerry/http/range.h"

namespace skerry::platform::gateway {
namespace {

/// The memory of an entry's index nodes and allocator headers.
constexpr std::size_t kCacheEntryOverheadBytes = 512;

std::string_view opaque_tag(std::string_view tag) { return tag.starts_with("W/") ? tag.substr(2) : tag; }

}  // namespace

CacheEntry::CacheEntry(CacheKey with_key, const RequestContext& request, const http::Headers& response,
                       const CacheSettings& settings)
    : key(std::move(with_key)), normalizes_vary(settings.normalize_vary) {
  for (const std::string_view name : list_members(response, "vary")) {
    http::internal::copy_lower(vary.emplace_back(name).data(), name);
  }
  // Some servers compress without saying that they vary.
  if (response.contains("content-encoding")) vary.emplace_back("accept-encoding");
  selected = selecting_values(request, vary, normalizes_vary);
}

void CacheEntry::set_content(http::ResponseHead response, std::shared_ptr<const CachedBody> content,
                             const FetchTimes& times, const CacheSettings& settings) {
  head = std::move(response);
  body = std::move(content);
  freshness = Freshness(head.headers, times, settings);
  validators = {.entity_tag = std::string(head.headers.get("etag").value_or("")),
                .last_modified = http::parse_http_date(head.headers.get("last-modified").value_or(""))};
  for (const std::string_view name : {"age", "content-length", "x-request-id"}) head.headers.remove(name);
  if (!head.headers.contains("date")) {
    head.headers.add_validated("date", http::http_date(std::chrono::system_clock::to_time_t(times.received_date)));
  }
}

bool CacheEntry::may_replace_error(const CacheControl& request, Freshness::TimePoint now) const {
  return body && !is_replaceable_error(head.status) && freshness.may_replace_error(request, now);
}

std::size_t CacheEntry::size_bytes() const {
  std::size_t size = sizeof(CacheEntry) + kCacheEntryOverheadBytes + 2 * key.resource.size() + key.partition.size();
  for (const std::string& name : vary) size += sizeof(std::string) + name.size();
  return size + selected.size() + head.headers.list_size_bytes() + (body ? body->size() : 0);
}

http::Response CacheEntry::respond(const http::RequestHead& request, Freshness::TimePoint now) const {
  http::Response response(head);
  response.headers.add_validated("age", std::to_string(freshness.age(now) / std::chrono::seconds(1)));
  http::ByteRange part{.offset = 0, .size = body->size()};
  if (head.status == 200 && http::check_conditions(request, validators)) {
    response.status = 304;
    for (const std::string_view name : {"content-type", "content-encoding", "content-language"})
      response.headers.remove(name);
    return response;
  }
  const std::optional<std::string_view> range = request.headers.get("range");
  if (range && head.status == 200 && request.method == "GET" && http::range_applies(request.headers, validators)) {
    const std::optional<std::vector<http::ByteRange>> parts = http::parse_ranges(*range, body->size());
    if (parts && parts->empty()) {
      response = http::Response(416);
      response.headers.add_validated("content-range", http::content_range(std::nullopt, body->size()));
      return response;
    }
    // A request for several ranges gets the whole body.
    if (parts && parts->size() == 1) {
      part = parts->front();
      response.status = 206;
      response.headers.add_validated("content-range", http::content_range(part, body->size()));
    }
  }
  response.body = body->slice(part.offset, part.size);
  return response;
}

void CacheEntry::add_conditions(http::Headers& request) const {
  if (const auto tag = head.headers.get("etag")) request.add_validated("if-none-match", *tag);
  if (const auto date = head.headers.get("last-modified")) request.add_validated("if-modified-since", *date);
}

std::optional<http::ResponseHead> CacheEntry::updated_head(const http::Headers& not_modified) const {
  const std::optional<std::string_view> tag = not_modified.get("etag");
  if (tag && opaque_tag(*tag) != opaque_tag(validators.entity_tag)) return std::nullopt;
  const auto describes_body = [](std::string_view name) {
    return name == "content-encoding" || name == "content-type" || name == "content-range" || name == "etag";
  };
  http::ResponseHead updated{.status = head.status};
  for (const auto [name, value] : head.headers) {
    if (describes_body(name) || (name != "date" && !not_modified.contains(name)))
      updated.headers.add_validated(name, value);
  }
  for (const auto [name, value] : not_modified) {
    if (!describes_body(name)) updated.headers.add_validated(name, value);
  }
  return updated;
}

}  // namespace skerry::platform::gateway

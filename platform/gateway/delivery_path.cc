// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/delivery_path.h"

#include <algorithm>
#include <string>

#include "platform/gateway/routing/path.h"
#include "skerry/base/internal/text.h"
#include "skerry/http/uri.h"

namespace skerry::platform::gateway {
namespace {

// Begins and ends with a slash.
std::string loosest_reading(std::string_view path) {
  const std::string key = routing_key(path);
  std::string decoded = lower_case(http::percent_decode(key).value_or(key));
  std::ranges::replace(decoded, '\\', '/');
  std::string reading = "/";
  for (std::string_view rest = decoded; !rest.empty();) {
    std::string_view segment = take_until(rest, '/');
    segment = trim(segment.substr(0, segment.find_first_of(std::string_view(";#\0", 3))), " \t\r\n");
    if (segment == "..") {
      if (reading.size() > 1) reading.resize(reading.rfind('/', reading.size() - 2) + 1);
    } else if (!segment.empty() && segment != ".") {
      reading.append(segment).push_back('/');
    }
  }
  return reading;
}

// CGI and WSGI read ce_id as ce-id.
bool has_cloudevent_headers(const http::Headers& headers) {
  bool is_found = false;
  for (const http::Headers::Field field : headers) {
    const std::string name = lower_case(field.name);
    is_found = is_found || name.starts_with("ce-") || name.starts_with("ce_") ||
               (name == "content-type" && lower_case(field.value).contains("application/cloudevents"));
  }
  return is_found;
}

}  // namespace

bool is_same_delivery_path(std::string_view one, std::string_view other) {
  return loosest_reading(one) == loosest_reading(other);
}

bool may_pass_for_event(const http::Request& request, std::string_view path) {
  const std::string closed = loosest_reading(path);
  const std::string asked = loosest_reading(request.path());
  if (!asked.starts_with(closed)) return false;
  const bool is_plain_read = (request.method == "GET" || request.method == "HEAD") && request.body.size() == 0U;
  return (asked == closed && !is_plain_read) || has_cloudevent_headers(request.headers);
}

}  // namespace skerry::platform::gateway

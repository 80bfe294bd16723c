// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/headers/request_parts.h"

#include <algorithm>

#include "skerry/base/internal/text.h"
#include "skerry/http/uri.h"

namespace skerry::platform::gateway {

void remove_cookies_if(http::Headers& headers, const NameFilter& is_removed) {
  std::string kept;
  bool found = false;
  for (std::string_view rest : headers.get_all("cookie")) {
    while (!rest.empty()) {
      const std::string_view pair = rest.substr(0, rest.find(';'));
      rest.remove_prefix(std::min(rest.find_first_not_of("; ", pair.size()), rest.size()));
      if (is_removed(trim(pair.substr(0, pair.find('='))))) {
        found = true;
      } else {
        kept.append(kept.empty() ? "" : "; ").append(pair);
      }
    }
  }
  if (!found) return;
  headers.remove("cookie");
  if (!kept.empty()) (void)headers.add("cookie", kept);
}

std::vector<std::string> take_query_parameters(std::string& target, const NameFilter& is_removed) {
  std::vector<std::string> found;
  std::string_view rest = target;
  std::string kept(take_until(rest, '?'));
  while (!rest.empty()) {
    const std::string_view pair = take_until(rest, '&');
    std::string_view value = pair;
    if (const auto name = http::percent_decode(take_until(value, '=')); name && is_removed(*name)) {
      found.push_back(http::percent_decode(value).value_or(std::string(value)));
    } else {
      kept.append(kept.contains('?') ? "&" : "?").append(pair);
    }
  }
  if (!found.empty()) target = std::move(kept);
  return found;
}

}  // namespace skerry::platform::gateway

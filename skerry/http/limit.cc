// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/limit.h"

#include "skerry/http/server/telemetry.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::http {

void count_limit(std::string_view limit) {
  internal::limit_counters(telemetry::current().metrics()).with({limit}).increment();
}

void count_limit_of(const Error& error) {
  if (const std::string_view limit = error.detail(kLimitDetail); !limit.empty()) count_limit(limit);
}

}  // namespace skerry::http

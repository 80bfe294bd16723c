// SPDX-License-Identifier: Apache-2.0
#include "platform/dashboard/explore/log_routes.h"

#include <fmt/core.h>

#include "skerry/telemetry/attribute.h"
#include "skerry/telemetry/trace_id.h"

namespace skerry::platform::dashboard {
namespace {

constexpr std::size_t kMaxFoundLineBytes = 200;

struct FoundLine {
  std::string service;
  std::string message;
};
BOOST_DESCRIBE_STRUCT(FoundLine, (), (service, message))

struct FoundLines {
  std::vector<FoundLine> lines;
};
BOOST_DESCRIBE_STRUCT(FoundLines, (), (lines))

}  // namespace

void LogRoutes::add_routes(http::Routes& routes) {
  for (const char* path : {"/api/logs", "/api/logs/follow", "/api/logs/services"}) {
    routes.get(path, query_.forward_to(path));
  }
}

Task<std::vector<SearchHit>> LogRoutes::search(std::string text) {
  std::vector<SearchHit> hits;
  if (!telemetry::TraceId::from_hex(text)) co_return hits;
  const FoundLines found = co_await query_.get<FoundLines>("/api/logs?limit=1&trace_id=" + text);
  for (const FoundLine& line : found.lines) {
    hits.push_back(
        {.kind = "logs",
         .title = "Log lines of this trace",
         .detail = fmt::format("{}: {}", line.service, telemetry::bounded_text(line.message, kMaxFoundLineBytes)),
         .link = "#/logs?trace=" + text,
         .exact = false});
  }
  co_return hits;
}

}  // namespace skerry::platform::dashboard

// SPDX-License-Identifier: Apache-2.0
//
// Fuzzes LogQL, its parsers and templates, times and bulk responses. A query that parses is run on a small store, and
// must select the same lines with and without the indexes.
#include <cstdint>
#include <string_view>

#include "platform/collector/logs/ecs_bulk.h"
#include "platform/collector/logs/log_time.h"
#include "platform/collector/logs/loki/loki_json.h"
#include "skerry/base/check.h"
#include "skerry/disk/memory_disk.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace skerry::platform::collector;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  (void)parse_log_time(text);
  (void)parse_log_duration(text);
  (void)read_bulk_response(text, 1);
  const LogLine line{.time = log_clock_now(),
                     .source = std::make_shared<const LogSource>(LogSource{"order", "order-1", {{"host.name", "a"}}}),
                     .severity = Severity::kError,
                     .message = std::string(text),
                     .fields = {{"status", "500", true}}};
  (void)loki_detected_fields_json({line}, 10);
  const skerry::Result<Logql> query = parse_logql(text);
  if (!query) return 0;
  skerry::disk::MemoryDisk disk;
  const auto store = LogStore::open(disk, "logs", {}).value();
  store->append({line});
  if (query->expression) {
    (void)evaluate_log_metrics(*store, *query, {line.time, kLogTicksPerSecond, 3});
    return 0;
  }
  LineLabels labels(line);
  const LogPage page = store->search(query->pipeline.selection(0, line.time + 1), {});
  SKERRY_CHECK(query->pipeline.run(line, labels) != page.lines.empty(), "the indexes change no result");
  LokiStreams streams(query->pipeline, true);
  for (const LogLine& found : page.lines) streams.add(found);
  (void)streams.query_json({});
  return 0;
}

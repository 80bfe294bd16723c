// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/logs/log_query.h"

#include <algorithm>

#include "skerry/base/internal/text.h"

namespace skerry::platform::collector {
namespace {

bool contains_ignoring_case(std::string_view text, std::string_view part) {
  if (part.empty()) return true;
  if (text.size() < part.size()) return false;
  const char first = to_lower(part.front());
  for (std::size_t at = 0; at + part.size() <= text.size(); ++at) {
    if (to_lower(text[at]) != first) continue;
    std::size_t same = 1;
    while (same < part.size() && to_lower(text[at + same]) == to_lower(part[same])) ++same;
    if (same == part.size()) return true;
  }
  return false;
}

bool has_text(const LogLine& line, std::string_view text) {
  return contains_ignoring_case(line.message, text) ||
         std::ranges::any_of(line.fields, [text](const LogField& f) { return contains_ignoring_case(f.value, text); });
}

}  // namespace

bool LogQuery::matches(const LogLine& line) const {
  if (line.time < from || line.time >= to || line.sequence <= after_sequence) return false;
  if (line.severity < min_severity || (trace_id.valid() && line.trace_id != trace_id)) return false;
  if (!services.empty() && std::ranges::find(services, line.source->service) == services.end()) return false;
  if (!instance.empty() && line.source->instance != instance) return false;
  for (const auto& [key, value] : fields) {
    const LogField* field = line.find(key);
    if (field == nullptr || field->value != value) return false;
  }
  for (const std::string& text : texts) {
    if (!has_text(line, text)) return false;
  }
  return !accept || accept(line);
}

}  // namespace skerry::platform::collector

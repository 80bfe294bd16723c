// SPDX-License-Identifier: Apache-2.0
#include "platform/dashboard/incidents/incident_file.h"

#include "skerry/async/blocking.h"
#include "skerry/async/sleep.h"
#include "skerry/base/internal/read_file.h"
#include "skerry/disk/internal/replace_file.h"

namespace skerry::platform::dashboard {
namespace {

constexpr std::size_t kMaxIncidentsFileBytes = std::size_t{256} << 20;

Result<IncidentRecord> read_incident_record(const std::filesystem::path& path) {
  std::error_code ignored;
  if (!std::filesystem::exists(path, ignored)) return IncidentRecord();
  const auto text = read_file(path, kMaxIncidentsFileBytes);
  if (!text) return fail(text.error());
  return parse_json<IncidentRecord>(*text, {.bytes_max = kMaxIncidentsFileBytes});
}

}  // namespace

Task<IncidentRecord> IncidentFile::load() {
  if (is_loaded_ || path_.empty()) co_return IncidentRecord();
  Result<IncidentRecord> stored = co_await blocking([this] { return read_incident_record(path_); }).result();
  if (!stored && is_cancelled()) co_await stored.error();
  is_loaded_ = true;
  if (stored) co_return *std::move(stored);
  error_ =
      fmt::format("cannot read {}, which the next incident replaces: {}", path_.string(), stored.error().message());
  co_return IncidentRecord();
}

Task<> IncidentFile::save(const IncidentTracker* tracker) {
  std::string outline = tracker->outline();
  if (path_.empty() || outline == stored_outline_) co_return;
  const IncidentRecord record = tracker->record();
  const Result<> saved =
      co_await blocking([&] { return disk::internal::replace_file(path_, to_json(record)); }).result();
  error_ = saved ? "" : fmt::format("cannot write {}: {}", path_.string(), saved.error().message());
  if (saved) stored_outline_ = std::move(outline);
}

}  // namespace skerry::platform::dashboard

// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/ctl/config_text.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <set>

#include "cmd/skerry/ctl/text_table.h"

#include "platform/operations/document_admin.h"
#include "platform/operations/printable_text.h"

namespace skerry::cmd {
namespace {

std::string version_text(std::int64_t version) { return version == 0 ? "-" : std::to_string(version); }

std::string change_time_text(std::int64_t time_ms) {
  return time_ms == 0 ? ""
                      : platform::time_text(
                            std::chrono::sys_time<std::chrono::milliseconds>(std::chrono::milliseconds(time_ms)));
}

std::string gray_text(const config::GrayRelease& gray) {
  std::vector<std::string> parts;
  if (!gray.instances.empty()) parts.push_back(fmt::format("instances {}", fmt::join(gray.instances, " ")));
  if (!gray.tags.empty()) parts.push_back(fmt::format("tags {}", fmt::join(gray.tags, " ")));
  if (gray.percent > 0) parts.push_back(fmt::format("{}%", gray.percent));
  return platform::one_line(fmt::format("version {} for {}", gray.version, fmt::join(parts, ", ")));
}

std::string instance_state_text(const config::DocumentStatus& status, const config::InstanceStatus& instance) {
  if (status.is_pending(instance)) return "pending";
  if (instance.rejected) return "rejected";
  return status.gray && instance.version == status.gray->version ? "gray" : "current";
}

}  // namespace

std::string archive_text(const config::Archive& archive) {
  // One line per document, so that exports can be compared.
  std::vector<std::string> lines;
  for (const config::ArchivedDocument& document : archive.documents) lines.push_back(to_json(document));
  return fmt::format("{{\"documents\":[\n{}\n]}}\n", fmt::join(lines, ",\n"));
}

std::string import_text(const config::ImportResult& result) {
  return fmt::format("{} published, {} unchanged, {} skipped\n", result.published.size(), result.unchanged.size(),
                     result.skipped.size());
}

std::string documents_text(const std::vector<config::DocumentInfo>& documents) {
  TextTable table({"NAME", "VERSION", "FORMAT", "CHANGED", "AUTHOR", "GRAY RELEASE"});
  for (const config::DocumentInfo& document : documents) {
    std::string format = to_json(document.format);
    std::erase(format, '"');
    table.add({platform::document_name(document.key()), version_text(document.version), format,
               change_time_text(document.time_ms), document.author, document.gray ? gray_text(*document.gray) : ""});
  }
  return table.empty() ? "no documents\n" : table.text();
}

std::string history_text(const std::vector<config::Change>& changes) {
  TextTable table({"VERSION", "TIME", "ACTION", "AUTHOR", "COMMENT"});
  for (const config::Change& change : changes) {
    std::string action = config::action_name(change.action);
    if (change.source_version != 0) action += fmt::format(" ({})", change.source_version);
    table.add({version_text(change.version), change_time_text(change.time_ms), action, change.author, change.comment});
  }
  return table.empty() ? "no history\n" : table.text();
}

std::string config_status_text(const config::DocumentStatus& status) {
  std::string text = fmt::format("current version: {}\n", version_text(status.version));
  if (status.gray) text += fmt::format("gray release: {}\n", gray_text(*status.gray));
  TextTable table({"INSTANCE", "SERVICE", "VERSION", "STATE", "ERRORS"});
  std::string reasons;
  for (const config::InstanceStatus& instance : status.instances) {
    table.add({instance.instance, instance.service, version_text(instance.version),
               instance_state_text(status, instance),
               instance.gray_version != 0 ? fmt::format("{} of {}", instance.errors, instance.requests) : ""});
    if (!instance.rejected) continue;
    const auto& [version, reason] = *instance.rejected;
    reasons +=
        fmt::format("{} rejected {}: {}\n", platform::one_line(instance.instance),
                    version == 0 ? "the value" : fmt::format("version {}", version), platform::escaped_bytes(reason));
  }
  return text + (table.empty() ? "no running instance follows this document\n" : table.text()) + reasons;
}

std::string gray_selection_text(const config::DocumentStatus& status) {
  if (!status.gray) return {};
  std::set<std::string> running;
  std::set<std::string> selected;
  for (const config::InstanceStatus& instance : status.instances) {
    running.insert(instance.instance);
    if (status.gray->selects(instance.instance, instance.tags)) selected.insert(instance.instance);
  }
  const std::string text = fmt::format("selects {} of {} running instances", selected.size(), running.size());
  if (selected.empty()) return text + '\n';
  const bool is_unguarded = selected.size() == running.size() && status.gray->rollback.enabled;
  return fmt::format("{}: {}\n{}", text, platform::one_line(fmt::format("{}", fmt::join(selected, " "))),
                     is_unguarded ? "automatic rollback needs an instance without the release to compare with\n" : "");
}

}  // namespace skerry::cmd

// SPDX-License-Identifier: Apache-2.0
#include "platform/release/release_settings.h"

#include <algorithm>

#include "platform/backup/files.h"
#include "platform/release/release_request.h"
#include "platform/supervisor/launch_view.h"
#include "skerry/base/ids.h"
#include "skerry/base/internal/read_file.h"
#include "skerry/base/internal/text.h"
#include "skerry/base/internal/url.h"
#include "skerry/base/utf8.h"
#include "skerry/disk/internal/replace_file.h"

namespace skerry::platform::release {
namespace {

bool is_variable_name(std::string_view name) {
  constexpr std::string_view kAllowed = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_.-";
  return !name.empty() && name.find_first_not_of(kAllowed) == std::string_view::npos;
}

// What the value itself reveals: its text and the defaults of its references.
std::string without_references(std::string_view value) {
  std::string literal;
  for (std::size_t at = 0; (at = value.find("${")) != std::string_view::npos;) {
    const bool is_escaped = at > 0 && value[at - 1] == '$';
    literal += value.substr(0, at);
    value.remove_prefix(at + 2);
    if (is_escaped) continue;
    const std::string_view reference = take_until(value, '}');
    if (reference.contains(":-")) literal += reference.substr(reference.find(":-") + 2);
  }
  return literal.append(value);
}

bool looks_like_a_secret(const std::string& name, const std::string& value) {
  const std::string literal = lower_case(without_references(value));
  const bool refers_to_secret = value.contains("${") && !value.contains(":-") && !value.contains("$${");
  if (!refers_to_secret && !secret_values_in({{name, literal}}).empty()) return true;
  // Where a reference was the whole value of a parameter, the next separator is left.
  const Url url = Url::unencoded(literal);
  return std::ranges::any_of(url.passwords(), [&url](std::string_view password) {
    return password == url.password || !std::string_view("&; ").contains(password.front());
  });
}

Result<> add_env_file(const std::string& path, Variables& variables) {
  const Result<std::string> bytes = read_file(path, kMaxSettingsBytes);
  if (!bytes) return fail(bytes.error());
  Result<std::vector<EnvAssignment>> entries = parse_env_file(*bytes);
  if (!entries) return fail(std::move(entries).error().annotate(path));
  for (EnvAssignment& entry : *entries) {
    for (std::size_t at = 0; entry.is_literal && (at = entry.value.find("${", at)) != std::string::npos; at += 3)
      entry.value.insert(at, "$");
    variables[entry.name] = entry.is_inherited ? "${" + entry.name + "}" : entry.value;
  }
  return {};
}

// Empty if a release may set it.
std::string_view why_reserved(std::string_view name) {
  if (name == "SKERRY_DATA" || name == "SKERRY_DATABASE" || (name.starts_with("PG") && !name.starts_with("PG_")))
    return "it may move the service's data, and a canary would split that between two places";
  const bool is_tuning =
      name.starts_with("SKERRY_CONFIG_") || name.starts_with("SKERRY_LOG_") || name == "SKERRY_WORKERS";
  if (name == "PORT" || name.starts_with("OTEL_EXPORTER_") || (name.starts_with("SKERRY_") && !is_tuning))
    return "skerry must know it too";
  return {};
}

}  // namespace

Result<SettingsChange> read_settings(const SettingsFlags& flags) {
  SettingsChange change{.unset = flags.unset};
  for (const std::string& path : flags.files) {
    if (Result<> added = add_env_file(path, change.set); !added) return fail(std::move(added));
  }
  for (std::string_view rest : flags.assignments) {
    const bool is_assignment = rest.contains('=') && is_utf8(rest);
    const std::string name(take_until(rest, '='));
    if (!is_assignment || !is_variable_name(name))
      return fail(Error::invalid_argument("--env: expected NAME=VALUE, in UTF-8"));
    change.set[name] = rest;
  }
  if (!std::ranges::all_of(flags.unset, is_variable_name))
    return fail(Error::invalid_argument("--unset: expected the name of a variable"));
  for (const auto& [name, value] : change.set) {
    if (!looks_like_a_secret(name, value) || std::ranges::count(flags.not_secret, name) > 0) continue;
    return fail(Error::invalid_argument(
        "{0} looks like a secret, which releases and their backups must not hold; keep it in a file and write "
        "'{0}=${{file:PATH}}', or pass --not-secret {0}",
        name));
  }
  return change;
}

Result<std::string> stage_settings(const SettingsChange& change, const std::filesystem::path& data) {
  std::string name = std::string(kStagedPrefix) + random_id();
  Result<> done = disk::internal::replace_file(data / name, to_json(change));
  if (done) done = backup::adopt_owner(data / name);
  if (done) return name;
  (void)backup::remove_tree(data / name);
  return fail(std::move(done));
}

Result<SettingsChange> read_staged_settings(const std::filesystem::path& file) {
  const Result<std::string> text = read_file(file, kMaxJsonBytes);
  return text ? parse_json<SettingsChange>(*text) : fail(text.error());
}

Result<Variables> apply_settings(Variables variables, const SettingsChange& change) {
  for (const std::string& name : change.unset) {
    if (variables.erase(name) == 0)
      return fail(Error::invalid_argument("its current release does not set {}; see skerry ctl releases", name));
  }
  for (const auto& [name, value] : change.set) {
    if (const std::string_view why = why_reserved(name); !why.empty())
      return fail(Error::invalid_argument("a release cannot set {}, because {}; use the project file", name, why));
    variables[name] = value;
  }
  if (to_json(variables).size() <= kMaxSettingsBytes) return variables;
  return fail(Error::resource_exhausted("its variables would take more than {} KiB; refer to files with ${{file:PATH}}",
                                        kMaxSettingsBytes >> 10));
}

}  // namespace skerry::platform::release

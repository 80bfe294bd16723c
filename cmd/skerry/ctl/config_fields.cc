// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/ctl/config_fields.h"

#include <boost/json/value.hpp>
#include <fmt/ranges.h>

#include "platform/operations/printable_text.h"
#include "skerry/base/internal/standard_streams.h"
#include "skerry/base/internal/text.h"
#include "skerry/base/json.h"

namespace skerry::cmd {
namespace {

Result<> assign_field(boost::json::value& document, std::string_view assignment) {
  const bool has_value = assignment.contains('=');
  const std::string_view field = take_until(assignment, '=');
  if (!has_value || field.empty())
    return fail(Error::invalid_argument("expected FIELD=VALUE, such as log_level=debug"));
  const boost::json::value value = parse_json_value(assignment).value_or(boost::json::string(assignment));
  boost::json::value* at = &document;
  for (std::string_view path = field; !path.empty();) {
    if (at->is_null()) at->emplace_object();
    if (!at->is_object()) return fail(Error::invalid_argument("cannot set {}: it is not inside an object", field));
    const std::string_view key = take_until(path, '.');
    if (value.is_null() && (path.empty() || !at->get_object().contains(key))) {
      at->get_object().stable_erase(key);
      return {};
    }
    at = &at->get_object()[key];
  }
  *at = value;
  return {};
}

void add_removed_fields(const boost::json::value& before, const boost::json::value& after, const std::string& prefix,
                        std::vector<std::string>& paths) {
  if (!before.is_object() || !after.is_object()) return;
  for (const auto& field : before.get_object()) {
    const std::string path = prefix + std::string(field.key());
    if (const boost::json::value* kept = after.get_object().if_contains(field.key())) {
      add_removed_fields(field.value(), *kept, path + '.', paths);
    } else {
      paths.push_back(path);
    }
  }
}

}  // namespace

Result<std::string> assign_fields(const std::optional<config::Document>& current,
                                  const std::vector<std::string>& assignments) {
  if (current && current->format != config::Format::kJson) {
    return fail(
        Error::failed_precondition("`set` changes only JSON documents; edit the output of `get`, and `put` it"));
  }
  Result<boost::json::value> document = parse_json_value(current && !current->text.empty() ? current->text : "{}");
  if (!document) return fail(std::move(document).error().annotate("the current document"));
  for (const std::string& assignment : assignments) {
    if (Result<> assigned = assign_field(*document, assignment); !assigned) return fail(std::move(assigned));
  }
  return json_text(*document) + '\n';
}

std::vector<std::string> removed_fields(std::string_view before, std::string_view after) {
  std::vector<std::string> paths;
  add_removed_fields(parse_json_value(before).value_or(nullptr), parse_json_value(after).value_or(nullptr), "", paths);
  return paths;
}

void report_removed_fields(std::string_view before, std::string_view after) {
  const std::vector<std::string> paths = removed_fields(before, after);
  if (paths.empty()) return;
  print_to(stderr, "this removes {}; `skerry ctl config set` keeps the other fields\n",
           platform::one_line(fmt::format("{}", fmt::join(paths, ", "))));
}

}  // namespace skerry::cmd

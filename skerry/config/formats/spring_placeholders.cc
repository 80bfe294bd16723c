// SPDX-License-Identifier: Apache-2.0
#include "skerry/config/formats/spring_placeholders.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "skerry/base/internal/text.h"
#include "skerry/base/utf8.h"
#include "skerry/config/formats/spring_name.h"

namespace skerry::config::internal {
namespace {

constexpr int kMaxPlaceholderDepth = 32;
constexpr std::size_t kMaxResolvedBytes = std::size_t{2} << 20;

std::size_t find_outside_braces(std::string_view text, char sign) {
  int open = 0;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] == sign && open == 0) return i;
    if (text[i] == '{') ++open;
    if (text[i] == '}') --open;
  }
  return std::string_view::npos;
}

}  // namespace

Error unencrypted_reference() {
  return Error::invalid_argument(
      "only `skerry ctl config put` replaces ${{secret:...}}; use that, or paste what `skerry ctl config encrypt` "
      "prints");
}

Placeholders::Placeholders(const Reader& reader) : reader_(reader) {
  by_uniform_name_["spring.application.name"] = {reader.service, true};
}

void Placeholders::add(const boost::json::object& section, bool is_literal) {
  for (const auto& property : section) {
    const Value value{std::string(property.value().get_string()), is_literal};
    by_name_[std::string(property.key())] = value;
    by_uniform_name_[uniform_name(property.key())] = value;
  }
}

std::optional<Placeholders::Value> Placeholders::find(const std::string& name) const {
  if (name == "spring.profiles.active" && !reader_.profiles.empty()) {
    return Value{fmt::format("{}", fmt::join(reader_.profiles, ",")), true};
  }
  std::string underscored = upper_case(name);
  std::ranges::replace(underscored, '.', '_');
  std::string joined = underscored;
  std::erase(joined, '-');
  std::ranges::replace(underscored, '-', '_');
  for (const std::string& variable : {name, joined, underscored}) {
    if (std::optional<std::string> value = reader_.environment(variable))
      return Value{*std::move(value), false, variable};
  }
  const bool is_relaxed = is_canonical_name(name);
  const std::map<std::string, Value>& values = is_relaxed ? by_uniform_name_ : by_name_;
  const auto found = values.find(is_relaxed ? uniform_name(name) : name);
  return found == values.end() ? std::nullopt : std::optional(found->second);
}

Result<> Placeholders::check_variable(const std::string& variable) const {
  if (variable.empty()) return {};
  const std::string list = reader_.environment(kPlaceholderVariables).value_or("");
  for (std::string_view rest = list; !rest.empty();) {
    const std::string_view entry = trim(take_until(rest, ','));
    if (entry.ends_with('*') ? variable.starts_with(entry.substr(0, entry.size() - 1)) : variable == entry) return {};
  }
  return fail(Error::invalid_argument("documents may not read the environment variable {}; add it to the service's {}",
                                      variable, kPlaceholderVariables));
}

Result<std::string> Placeholders::replace(std::string_view placeholder, int depth) {
  const std::size_t colon = find_outside_braces(placeholder, ':');
  Result<std::string> name = resolve(placeholder.substr(0, colon), depth);
  if (!name) return name;
  if (const std::optional<Value> value = find(*name)) {
    if (Result<> allowed = check_variable(value->variable); !allowed) return fail(std::move(allowed));
    if (!is_utf8(value->text)) return fail(Error::invalid_argument("the value of ${{{}}} is not UTF-8", *name));
    if (!value->is_literal) return resolve(value->text, depth);
    bytes_read_ += value->text.size();
    return value->text;
  }
  if (placeholder.starts_with("secret:")) return fail(unencrypted_reference());
  if (colon != std::string_view::npos) return resolve(placeholder.substr(colon + 1), depth);
  return fail(Error::invalid_argument("${{{0}}} has no value; set it, or write ${{{0}:DEFAULT}}", *name));
}

Result<std::string> Placeholders::resolve(std::string_view text, int depth) {
  bytes_read_ += text.size();
  if (depth > kMaxPlaceholderDepth) return fail(Error::invalid_argument("the placeholders refer to each other"));
  if (bytes_read_ > kMaxResolvedBytes) {
    return fail(Error::invalid_argument("the placeholders expand to more than {} bytes", kMaxResolvedBytes));
  }
  if (text.starts_with("{cipher}")) {
    return fail(Error::invalid_argument("no config server has decrypted this secret; check the server's encrypt.key"));
  }
  std::string resolved;
  for (std::size_t start = text.find("${"); start != std::string_view::npos; start = text.find("${")) {
    const std::size_t length = find_outside_braces(text.substr(start + 2), '}');
    if (length == std::string_view::npos) break;
    if (text.substr(0, start).ends_with('\\')) {
      resolved.append(text.substr(0, start - 1)).append(text.substr(start, length + 3));
    } else {
      Result<std::string> value = replace(text.substr(start + 2, length), depth + 1);
      if (!value) return value;
      resolved.append(text.substr(0, start)).append(*value);
    }
    text.remove_prefix(start + length + 3);
  }
  return resolved.append(text);
}

}  // namespace skerry::config::internal

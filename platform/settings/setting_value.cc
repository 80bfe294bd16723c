// SPDX-License-Identifier: Apache-2.0
#include "platform/settings/setting_value.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "platform/settings/nearest_key.h"
#include "platform/settings/settings_document.h"
#include "platform/settings/state/document_state.h"
#include "skerry/base/json.h"
#include "skerry/config/internal/references.h"
#include "skerry/config/yaml.h"

namespace skerry::platform {
namespace {

using config::internal::kFileReference;

constexpr std::string_view kNoSingleValue = "expected a single value; quote it if it is meant as text";
constexpr std::string_view kNoLocalAccess =
    "a document from the registry cannot refer to the gateway's files or environment variables; move this setting to "
    "the project file, or set registry_config.allow_local_references there";

/// Applies YAML's rules for numbers and booleans.
template <class T>
std::optional<T> typed_scalar(const std::string& text) {
  const Result<boost::json::value> typed = config::parse_yaml(text);
  const Result<T> value = typed ? from_json<T>(*typed) : fail(typed.error());
  return value ? std::optional<T>(*value) : std::nullopt;
}

bool has_reference(std::string_view text) {
  for (std::size_t at = text.find("${"); at != std::string_view::npos; at = text.find("${", at + 1)) {
    if (at == 0 || text[at - 1] != '$') return true;
  }
  return false;
}

/// Such as $API_KEY_2, but not $1.
bool is_shell_variable(std::string_view text) {
  return text.size() > 1 && text[0] == '$' && text[1] > '9' &&
         text.find_last_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_") == 0;
}

bool is_deferred(const ReadingRules& rules, std::string_view written) {
  return rules.references == References::kDeferred && (has_reference(written) || written.starts_with(kFileReference));
}

/// 0 turns many limits off.
void refuse_if_rounded(const SettingValue& zero, std::string_view problem) {
  if (zero.rules().guards_access && zero.text().find_first_of("123456789") != std::string::npos) zero.refuse(problem);
}

std::string_view advice_on(std::string_view key, std::span<const KeyAdvice> all) {
  if (key.contains(':')) return "put a space after the colon";
  for (const auto& [keys, advice] : all) {
    if (keys.contains(fmt::format(" {} ", key))) return advice;
  }
  return {};
}

}  // namespace

SettingValue::SettingValue(DocumentState* document, const boost::json::value* value, std::string path,
                           std::shared_ptr<const ReadingRules> rules)
    : document_(document), value_(value), path_(std::move(path)), rules_(std::move(rules)) {}

SettingValue SettingValue::with(ReadingRules rules) const {
  return {document_, value_, path_, std::make_shared<const ReadingRules>(std::move(rules))};
}

SettingValue SettingValue::with(References references) const {
  ReadingRules changed = *rules_;
  changed.references = references;
  return with(std::move(changed));
}

SettingValue SettingValue::with(bool ReadingRules::* rule, bool holds) const {
  ReadingRules changed = *rules_;
  changed.*rule = holds;
  return with(std::move(changed));
}

SettingValue SettingValue::holding(const boost::json::value& content) const {
  return {document_, &document_->derived.emplace_back(content), path_, rules_};
}

bool SettingValue::is_set() const { return is_written() && !value_->is_null(); }
bool SettingValue::is_text() const { return is_written() && value_->is_string(); }
bool SettingValue::is_list() const { return is_written() && value_->is_array(); }
bool SettingValue::is_mapping() const { return is_written() && value_->is_object(); }

bool SettingValue::is_sound() const {
  // Beyond the limit, refusals are not recorded, so any value may have been refused.
  if (document_->mistakes.size() >= kMaxMistakes) return false;
  const std::set<std::string>& unsound = document_->unsound;
  const auto has_below = [&](const std::string& prefix) {
    const auto next = unsound.lower_bound(prefix);
    return next != unsound.end() && next->starts_with(prefix);
  };
  return !unsound.contains(path_) && !has_below(path_ + '.') && !has_below(path_ + '[');
}

bool SettingValue::is_remote() const {
  const std::string_view inner = std::string_view(path_).substr(path_.find('.') + 1);
  return std::ranges::count(rules_->remote_keys, inner.substr(0, inner.find_first_of(".["))) > 0;
}

SettingValue SettingValue::child(std::string_view key) const {
  return {document_, is_mapping() ? value_->get_object().if_contains(key) : nullptr,
          fmt::format("{}{}{}", path_, path_.empty() ? "" : ".", key), rules_};
}

SettingValue SettingValue::operator[](std::string_view key) const {
  if (is_set() && !is_mapping()) refuse("expected a mapping");
  return child(key);
}

std::vector<std::string> SettingValue::keys() const {
  std::vector<std::string> all;
  if (is_mapping()) {
    for (const auto& member : value_->get_object()) all.emplace_back(std::string_view(member.key()));
  } else if (is_set()) {
    refuse("expected a mapping");
  }
  return all;
}

std::vector<SettingValue> SettingValue::elements() const {
  std::vector<SettingValue> all;
  if (is_list()) {
    for (const boost::json::value& element : value_->get_array()) {
      all.push_back({document_, &element, fmt::format("{}[{}]", path_, all.size()), rules_});
    }
  } else if (is_set()) {
    refuse("expected a list");
  }
  return all;
}

std::vector<SettingValue> SettingValue::one_or_more() const {
  if (is_list()) return elements();
  if (!rules_->guards_access) return {*this};
  refuse("expected a list, in brackets as in [GET, POST] or with a dash before each entry");
  return {};
}

std::string_view SettingValue::written_text() const {
  return is_text() ? std::string_view(value_->get_string()) : std::string_view();
}

std::string SettingValue::text() const {
  if (is_list() || is_mapping()) refuse(kNoSingleValue);
  if (!is_text()) return is_set() && value_->is_primitive() ? json_text(*value_) : std::string();
  const std::string_view written = written_text();
  const References references = rules_->references;
  if (is_deferred(*rules_, written)) {
    document_->deferrals.push_back({.path = path_});
    document_->unsound.insert(path_);
    return {};
  }
  if (references == References::kVerbatim || !written.contains('$')) return std::string(written);
  if (is_shell_variable(written)) {
    refuse("$NAME is not expanded; write ${NAME} for an environment variable");
    return {};
  }
  if (has_reference(written) && is_remote()) {
    refuse(kNoLocalAccess);
    return {};
  }
  if (!document_->expansions.contains(value_))
    document_->expansions.emplace(value_, config::internal::expand_references(written, rules_->folder));
  return take(document_->expansions.at(value_)).value_or("");
}

std::string SettingValue::required_text() const {
  std::string value = text();
  if (value.empty()) refuse("this field is required");
  return value;
}

bool SettingValue::flag(bool fallback) const {
  if (is_set()) read(fallback);
  return fallback;
}

boost::json::value SettingValue::json() const {
  if (is_text()) return boost::json::string(text());
  if (is_list()) {
    boost::json::array list;
    for (const SettingValue& element : elements()) list.push_back(element.json());
    return list;
  }
  if (!is_mapping()) return is_set() ? *value_ : boost::json::value();
  boost::json::object mapping;
  for (const std::string& key : keys()) mapping[key] = child(key).json();
  return mapping;
}

std::optional<bool> SettingValue::as_switch() const {
  if (is_set() && value_->is_bool()) return value_->get_bool();
  return is_text() ? typed_scalar<bool>(text()) : std::nullopt;
}

std::optional<std::uint64_t> SettingValue::as_count() const {
  return is_text() ? typed_scalar<std::uint64_t>(text()) : std::nullopt;
}

void SettingValue::read(bool& out) const {
  const std::optional<bool> value = as_switch();
  if (!value) return refuse("expected true or false");
  out = *value;
}

void SettingValue::read(double& out) const {
  const std::optional<double> value = typed_scalar<double>(text());
  if (!value) return refuse("expected a number");
  out = *value;
}

void SettingValue::read(std::string& out) const {
  if (!is_set()) return refuse(kNoSingleValue);
  out = text();
}

void SettingValue::read(std::chrono::milliseconds& out) const {
  out = take(parse_duration_setting(text())).value_or(out);
  if (out.count() == 0) refuse_if_rounded(*this, "expected a duration of 0 or at least 1ms");
}

void SettingValue::read(ByteSize& out) const {
  const std::optional<std::uint64_t> count = as_count();
  const bool has_exponent = count && text().contains('e');
  out = take(ByteSize::parse(has_exponent ? std::to_string(*count) : text())).value_or(out);
  if (out.value == 0) refuse_if_rounded(*this, "expected a size of 0 or at least 1 byte");
}

void SettingValue::read(Secret& out) const {
  const std::string_view written = written_text();
  if (constexpr std::string_view kOpening = "${file:";
      written.starts_with(kOpening) && written.find('}') == written.size() - 1) {
    out.file = (rules_->folder / written.substr(kOpening.size(), written.size() - kOpening.size() - 1)).string();
  }
  if (is_deferred(*rules_, written) && !is_remote()) {
    read(out.value);
    document_->deferrals.back().is_secret = true;
    return;
  }
  if (!written.starts_with(kFileReference)) return read(out.value);
  if (is_remote()) return refuse(kNoLocalAccess);
  FilePath file;
  read(file);
  out.file = file.value;
  if (is_sound()) out.value = take(config::internal::read_secret(file.value)).value_or("");
}

void SettingValue::read(FilePath& out) const {
  constexpr std::string_view kPem = "-----BEGIN ";
  std::string path;
  read(path);
  // A feature that expects no PEM text would open it as a file, so it must not lead to another directory.
  if (!path.empty() && is_remote() && (!path.starts_with(kPem) || path.contains(".."))) return refuse(kNoLocalAccess);
  out.value = path;
  if (path.empty() || path.contains(kPem)) return;
  if (path.starts_with(kFileReference)) path.erase(0, kFileReference.size());
  // An empty path turns a protection off, so "file:${EMPTY}" must not become one.
  out.value = path.empty() && !rules_->guards_access ? path : (rules_->folder / path).string();
}

std::optional<std::int64_t> SettingValue::integer(std::int64_t min, std::uint64_t max) const {
  if (const std::optional<std::uint64_t> count = as_count()) {
    if (std::cmp_greater_equal(*count, min) && *count <= max) return static_cast<std::int64_t>(*count);
  } else if (const std::optional<std::int64_t> negative = typed_scalar<std::int64_t>(text()); negative >= min) {
    return negative;
  }
  refuse(fmt::format("expected an integer from {} to {}", min, max));
  return std::nullopt;
}

std::size_t SettingValue::one_of(const std::vector<std::string>& words) const {
  const auto found = std::ranges::find(words, text());
  if (found != words.end()) return static_cast<std::size_t>(found - words.begin());
  refuse(words.size() == 2 ? fmt::format("expected {} or {}", words[0], words[1])
                           : fmt::format("expected one of {}", fmt::join(words, ", ")));
  return 0;
}

std::vector<std::string_view> SettingValue::expect_keys(const std::vector<std::string_view>& known,
                                                        std::span<const KeyAdvice> advice,
                                                        std::string_view free_prefix) const {
  if (is_set() && !is_mapping()) {
    refuse(fmt::format("expected a mapping (key: value) with the keys {}", fmt::join(known, ", ")));
  }
  std::vector<std::string_view> meant;
  for (const std::string& key : keys()) {
    if (std::ranges::count(known, key) > 0 || (!free_prefix.empty() && key.starts_with(free_prefix))) continue;
    if (document_->mistakes.size() >= kMaxMistakes) break;
    // What follows a colon may be a secret.
    const std::string name = key.substr(0, key.find(':'));
    const std::string_view nearest = meant.emplace_back(nearest_key(name, known));
    std::string hint = nearest.empty() ? "" : fmt::format(" (did you mean {}?)", nearest);
    if (const std::string_view instead = advice_on(key, advice); !instead.empty()) hint = fmt::format("; {}", instead);
    child(name).refuse(fmt::format("unknown field{}; the keys here are {}", hint, fmt::join(known, ", ")));
  }
  return meant;
}

void SettingValue::refuse(std::string_view problem) const {
  if (!rules_->is_unused) ++document_->refusals;
  if (document_->mistakes.size() >= kMaxMistakes || !document_->unsound.insert(path_).second) return;
  if (rules_->is_unused) return warn(problem);
  document_->mistakes.push_back(invalid_field(path_.empty() ? "the top level" : path_, problem));
}

void SettingValue::refuse(const Error& error) const {
  const std::string field(error.detail("field"));
  const std::string_view message = error.message();
  if (field.empty() || !message.starts_with(field + ": ")) return refuse(message);
  child(field).refuse(message.substr(field.size() + 2));
}

void SettingValue::warn(std::string_view text) const {
  std::string warning = path_.empty() ? std::string(text) : fmt::format("{}: {}", path_, text);
  if (document_->warned.insert(warning).second) document_->warnings.push_back(std::move(warning));
}

}  // namespace skerry::platform

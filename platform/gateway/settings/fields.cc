// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/settings/fields.h"

#include <boost/json/value.hpp>

#include <algorithm>
#include <charconv>
#include <cmath>
#include <filesystem>

#include "platform/gateway/settings/reading.h"
#include "skerry/config/internal/references.h"
#include "skerry/config/yaml.h"

namespace skerry::platform::gateway {
namespace {

using config::internal::kFileReference;

constexpr std::string_view kDefaultsPath = "gateway.defaults";
constexpr std::string_view kNoLocalAccess =
    "a document from the registry cannot refer to the gateway's files or environment variables; move this setting to "
    "the project file, or set registry_config.allow_local_references there";

struct SettingUnit {
  std::string_view name;
  std::uint64_t factor;
};
constexpr SettingUnit kDurationUnits[] = {{"d", 86'400'000}, {"h", 3'600'000}, {"m", 60'000}, {"s", 1000}, {"ms", 1}};
constexpr SettingUnit kSizeUnits[] = {{"GiB", 1 << 30}, {"MiB", 1 << 20}, {"KiB", 1 << 10}, {"", 1}};
/// 1 TiB, or 34 years in milliseconds, which a clock can still add in nanoseconds.
constexpr double kMaxQuantity = 0x1p40;

std::optional<std::uint64_t> parse_quantity(std::string_view text, std::span<const SettingUnit> units) {
  if (text == "0") return 0;
  double number = 0;
  const char* end = text.end();
  const auto [stop, error] = std::from_chars(text.begin(), end, number, std::chars_format::fixed);
  const auto unit = std::ranges::find(units, std::string_view(stop, end), &SettingUnit::name);
  if (error != std::errc() || unit == units.end()) return std::nullopt;
  number *= static_cast<double>(unit->factor);
  if (number == 0 || (number >= 1 && number <= kMaxQuantity)) return std::llround(number);
  return std::nullopt;
}

std::string quantity_text(std::uint64_t value, std::span<const SettingUnit> units) {
  const auto unit = std::ranges::find_if(units, [&](const SettingUnit& each) { return value % each.factor == 0; });
  return value == 0 ? "0" : fmt::format("{}{}", value / unit->factor, unit->name);
}

/// kRoundRobin is written as round_robin.
std::string enumerator_key(const char* name) {
  JsonWriter json;
  skerry::internal::write_enumerator(json, name);
  std::string key = std::move(json).text();
  std::erase(key, '"');
  return key;
}

std::string enumerator_keys(std::span<const char* const> names) {
  std::string list;
  for (const char* name : names) list.append(list.empty() ? "one of " : ", ").append(enumerator_key(name));
  return list;
}

/// What to write instead of a route key from nginx, Traefik, Envoy, Spring or Kong.
std::string_view advice_on_route_key(std::string_view key) {
  constexpr std::pair<std::string_view, std::string_view> kAdvice[] = {
      {" paths prefix pathPrefix location match rule predicates ", "a route matches by path or path_prefix; "},
      {" proxy_pass upstream uri target backend cluster ", "a route leads to a service or a url; "},
      {" strip_prefix stripPrefix strip_path prefix_rewrite filters ",
       "paths are forwarded unchanged unless you add rewrite: {prefix: /}; "}};
  for (const auto& [keys, advice] : kAdvice) {
    if (keys.contains(fmt::format(" {} ", key))) return advice;
  }
  return {};
}

/// Every scalar of the document is a string. This applies YAML's rules for numbers and booleans to it.
template <class T>
Result<T> typed_scalar(const SettingValue& value) {
  std::string text;
  value.read(text);
  const Result<boost::json::value> typed = config::parse_yaml(text);
  return typed ? from_json<T>(*typed) : fail(typed.error());
}

}  // namespace

void SettingValue::refuse(std::string_view problem) const {
  if (!reading_->error) reading_->error = invalid_field(path_, problem);
}

bool SettingValue::is_remote() const {
  const std::string_view inner = std::string_view(path_).substr(path_.find('.') + 1);
  return std::ranges::count(reading_->source->remote_keys, inner.substr(0, inner.find_first_of(".["))) > 0;
}

bool SettingValue::is_mapping() const { return value_->is_object(); }

void SettingValue::read(std::string& out) const {
  if (!value_->is_string()) return refuse("expected a single value; quote it if it is meant as text");
  out = std::string_view(value_->get_string());
  if (!out.contains('$')) return;
  if (out.size() > 1 && out.find_last_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZ_") == 0) {
    Fields(*this).warn("$NAME is not expanded; write ${NAME} for an environment variable");
  }
  for (std::size_t at = out.find("${"); at != std::string::npos; at = out.find("${", at + 1)) {
    if ((at == 0 || out[at - 1] != '$') && is_remote()) return refuse(kNoLocalAccess);
  }
  Result<std::string> expanded = config::internal::expand_references(out, reading_->source->folder, nullptr);
  if (!expanded) return refuse(expanded.error().message());
  out = *std::move(expanded);
}

void SettingValue::read(Secret& out) const {
  if (!value_->is_string() || !value_->get_string().starts_with(kFileReference)) return read(out.value);
  if (is_remote()) return refuse(kNoLocalAccess);
  FilePath file;
  read(file);
  Result<std::string> text = config::internal::read_secret(file.value);
  if (!text) return refuse(text.error().message());
  out.value = *std::move(text);
}

void SettingValue::read(FilePath& out) const {
  constexpr std::string_view kPem = "-----BEGIN ";
  std::string& path = out.value;
  read(path);
  if (path.empty()) return;
  // A feature that expects no PEM text would open it as a file, so it must not lead to another directory.
  if (is_remote() && (!path.starts_with(kPem) || path.contains(".."))) return refuse(kNoLocalAccess);
  if (path.contains(kPem)) return;
  if (path.starts_with(kFileReference)) path.erase(0, kFileReference.size());
  path = (std::filesystem::path(reading_->source->folder) / path).string();
}

void SettingValue::read(bool& out) const {
  const std::optional<bool> value = as_switch();
  if (!value) return refuse("expected true or false");
  out = *value;
}

std::optional<bool> SettingValue::as_switch() const {
  if (!value_->is_string()) return std::nullopt;
  const Result<bool> value = typed_scalar<bool>(*this);
  return value ? std::optional<bool>(*value) : std::nullopt;
}

void SettingValue::read(double& out) const {
  const Result<double> value = typed_scalar<double>(*this);
  if (!value) return refuse("expected a number");
  out = *value;
}

std::int64_t SettingValue::integer(std::int64_t min, std::uint64_t max) const {
  if (min == 0) {
    const Result<std::uint64_t> value = typed_scalar<std::uint64_t>(*this);
    if (value && *value <= max) return static_cast<std::int64_t>(*value);
  } else if (const Result<std::int64_t> value = typed_scalar<std::int64_t>(*this)) {
    if (*value >= min && std::cmp_less_equal(*value, max)) return *value;
  }
  refuse(fmt::format("expected an integer from {} to {}", min, max));
  return 0;
}

void SettingValue::read(std::chrono::milliseconds& out) const {
  std::string text;
  read(text);
  const std::optional<std::uint64_t> value = parse_quantity(text, kDurationUnits);
  if (!value) return refuse("expected a duration such as 250ms, 1.5s, 2m, 1h or 7d");
  out = std::chrono::milliseconds(*value);
}

void SettingValue::read(ByteSize& out) const {
  std::string text;
  read(text);
  const std::optional<std::uint64_t> value = parse_quantity(text, kSizeUnits);
  if (!value) return refuse("expected a size such as 1000, 64KiB, 8MiB or 1GiB");
  out.value = *value;
}

std::size_t SettingValue::enumerator(std::span<const char* const> names) const {
  std::string text;
  read(text);
  for (std::size_t i = 0; i < names.size(); ++i) {
    if (enumerator_key(names[i]) == text) return i;
  }
  refuse("expected " + enumerator_keys(names));
  return 0;
}

std::vector<SettingValue> SettingValue::elements() const {
  std::vector<SettingValue> all;
  if (const boost::json::array* list = value_->if_array()) {
    for (const auto& element : *list) all.emplace_back(reading_, &element, fmt::format("{}[{}]", path_, all.size()));
  } else {
    refuse("expected a list, in brackets as in [GET, POST] or with a dash before each entry");
  }
  return all;
}

std::vector<std::pair<std::string, SettingValue>> SettingValue::members() const {
  std::vector<std::pair<std::string, SettingValue>> all;
  if (const boost::json::object* mapping = value_->if_object()) {
    for (const auto& member : *mapping) {
      const std::string_view name = member.key();
      all.emplace_back(name, SettingValue(reading_, &member.value(), fmt::format("{}.{}", path_, name)));
    }
  } else {
    refuse("expected a mapping (name: value)");
  }
  return all;
}

const boost::json::value* Fields::own_value(std::string_view key) const {
  return mapping_ != nullptr && mapping_->is_mapping() ? mapping_->value_->get_object().if_contains(key) : nullptr;
}

const boost::json::value* Fields::default_value(std::string_view key) const {
  const bool has_defaults = is_route_ && mapping_ != nullptr && mapping_->reading_->defaults != nullptr;
  return has_defaults ? mapping_->reading_->defaults->if_contains(key) : nullptr;
}

bool Fields::removes_default(std::string_view key) const {
  const boost::json::value* own = own_value(key);
  const boost::json::value* inherited = default_value(key);
  return own != nullptr && own->is_null() && inherited != nullptr && !inherited->is_null();
}

bool Fields::has_word(std::string_view key, std::string_view word) const {
  const boost::json::value* value = own_value(key) != nullptr ? own_value(key) : default_value(key);
  return value != nullptr && value->is_string() && std::string_view(value->get_string()) == word;
}

std::optional<SettingValue> Fields::find(std::string_view key) {
  if (mapping_ == nullptr) return std::nullopt;
  keys_.push_back(key);
  if (!mapping_->is_mapping()) return std::nullopt;
  const bool is_own = own_value(key) != nullptr;
  const boost::json::value* value = is_own ? own_value(key) : default_value(key);
  if (value == nullptr) return std::nullopt;
  std::string path = fmt::format("{}.{}", is_own ? std::string_view(mapping_->path_) : kDefaultsPath, key);
  if (!value->is_null()) {
    ++found_;
    return SettingValue(mapping_->reading_, value, std::move(path));
  }
  // Typically a template variable that came out empty, which can leave a route open. A gateway without routes is not.
  std::vector<std::string>* warnings = mapping_->reading_->source->warnings;
  if (warnings == nullptr || key == "routes" || removes_default(key)) return std::nullopt;
  std::string warning = path + ": the key has no value, so it is ignored; give it one or remove it";
  if (is_own || std::ranges::count(*warnings, warning) == 0) warnings->push_back(std::move(warning));
  return std::nullopt;
}

void Fields::allow(std::string_view key, std::string_view text) {
  if (rows_ != nullptr) describe_type(add_row(key, text), "mapping");
  keys_.push_back(key);
}

void Fields::miss(std::string_view key, std::size_t row) {
  if (rows_ != nullptr) (*rows_)[row].default_value = "required";
  check(fail(invalid_field(key, "this field is required")));
}

bool Fields::is_valid() const { return mapping_ != nullptr && !problem_ && !mapping_->reading_->error; }

void Fields::check(Result<> outcome) {
  if (!outcome && !problem_) problem_ = std::move(outcome).error();
}

void Fields::warn(std::string_view text) {
  std::vector<std::string>* warnings = mapping_ != nullptr ? mapping_->reading_->source->warnings : nullptr;
  if (warnings != nullptr) warnings->push_back(fmt::format("{}: {}", mapping_->path_, text));
}

void Fields::finish() {
  SettingsReading* reading = mapping_->reading_;
  const auto known = [this] {
    std::string list;
    for (const std::string_view key : keys_) list.append(list.empty() ? "" : ", ").append(key);
    return list;
  };
  const auto refuse_unknown = [&](const boost::json::object& mapping, std::string_view path) {
    for (const auto& member : mapping) {
      const std::string_view key = member.key();
      if (reading->error || std::ranges::count(keys_, key) > 0) continue;
      std::string_view advice = is_route_ ? advice_on_route_key(key) : "";
      if (key.contains(':')) advice = "put a space after the colon; ";
      reading->error = invalid_field(fmt::format("{}.{}", path, key.substr(0, key.find(':'))),
                                     fmt::format("unknown field; {}the keys here are {}", advice, known()));
    }
  };
  if (mapping_->is_mapping()) {
    refuse_unknown(mapping_->value_->get_object(), mapping_->path_);
  } else if (!mapping_->value_->is_null() && mapping_->as_switch() != true) {
    mapping_->refuse("expected a mapping (key: value) with the keys " + known());
  }
  if (is_route_ && reading->defaults != nullptr) refuse_unknown(*reading->defaults, kDefaultsPath);
  if (!problem_ || reading->error) return;
  reading->error = Error::invalid_argument("{}{}{}", mapping_->path_, problem_->detail("field").empty() ? ": " : ".",
                                           problem_->message());
}

std::size_t Fields::add_row(std::string_view key, std::string_view text) {
  rows_->push_back({.path = fmt::format("{}{}{}", path_, path_.empty() ? "" : ".", key), .text = std::string(text)});
  return rows_->size() - 1;
}

void Fields::describe_type(std::size_t row, std::string_view type, std::string default_value) {
  (*rows_)[row].type.append(type);
  (*rows_)[row].default_value = default_value.empty() ? "" : "`" + std::move(default_value) + "`";
}

void Fields::describe_enum(std::size_t row, std::span<const char* const> names, std::string_view json) {
  describe_type(row, enumerator_keys(names), std::string(json.substr(1, json.size() - 2)));
}

void Fields::describe(std::size_t row, const std::string&, bool& value) {
  describe_type(row, "boolean", fmt::format("{}", value));
}

void Fields::describe(std::size_t row, const std::string&, double& value) {
  describe_type(row, "number", fmt::format("{}", value));
}

void Fields::describe(std::size_t row, const std::string&, std::string& value) { describe_type(row, "string", value); }

void Fields::describe(std::size_t row, const std::string&, std::chrono::milliseconds& value) {
  describe_type(row, "duration", quantity_text(static_cast<std::uint64_t>(value.count()), kDurationUnits));
}

void Fields::describe(std::size_t row, const std::string&, Secret&) { describe_type(row, "secret"); }

void Fields::describe(std::size_t row, const std::string&, FilePath& value) { describe_type(row, "path", value.value); }

void Fields::describe(std::size_t row, const std::string&, ByteSize& value) {
  describe_type(row, "size", quantity_text(value.value, kSizeUnits));
}

}  // namespace skerry::platform::gateway

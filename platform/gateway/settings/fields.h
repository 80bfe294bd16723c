// SPDX-License-Identifier: Apache-2.0
//
// Fields declares the keys of a mapping in the gateway's configuration. The same declaration reads the mapping, rejects
// unknown keys and generates the reference. A member's initial value is its default.
//
//   struct MirrorSettings {
//     std::string service;
//     std::chrono::milliseconds timeout{2000};
//     void declare(Fields& fields) {
//       fields.required("service", service, "The service that receives the copies.");
//       fields.add("timeout", timeout, "How long a copy may take.");
//     }
//     Result<> validate() const;  // optional; create its errors with invalid_field()
//   };
//
// A member may be a bool, a number, a string, std::chrono::milliseconds ("250ms", "1.5s", "2m", "1h", "7d"), a Secret,
// a FilePath, a ByteSize, a described enum, a struct with declare(), or an optional, vector or string map of these. An
// optional struct also accepts `true` (its defaults) and `false`. A type with `static Result<T> parse(string_view)` is
// read from a string; if it also has declare(), the string is its short form. A null value counts as a missing key.
// A vector of structs also accepts a single mapping, and `false` for none.
#pragma once

#include <chrono>
#include <concepts>
#include <cstdint>
#include <limits>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "skerry/base/json.h"

namespace skerry::platform::gateway {

/// Also accepts file:PATH. Never print it.
struct Secret {
  std::string value;
  bool operator==(const Secret&) const = default;
};

/// Resolved relative to the configuration file. PEM text is kept as it is. Every setting that names a local file must
/// have this type, which keeps a document from the registry away from such files.
struct FilePath {
  std::string value;
  bool operator==(const FilePath&) const = default;
};

/// A number of bytes, or "64KiB", "8MiB", "1GiB".
struct ByteSize {
  std::uint64_t value = 0;
  bool operator==(const ByteSize&) const = default;
};

/// One row of the reference.
struct SettingDescription {
  /// Such as "routes[].mirror.timeout".
  std::string path;
  std::string type;
  std::string default_value;
  std::string text;
};

struct SettingsReading;

/// A position in the document. Only the first error is kept, so readers need no checks between steps.
class SettingValue {
 public:
  SettingValue(SettingsReading* reading, const boost::json::value* value, std::string path)
      : reading_(reading), value_(value), path_(std::move(path)) {}

  template <class T>
  void read(T& out) const;
  void read(bool& out) const;
  void read(double& out) const;
  void read(std::string& out) const;
  void read(std::chrono::milliseconds& out) const;
  void read(Secret& out) const;
  void read(FilePath& out) const;
  void read(ByteSize& out) const;

 private:
  friend class Fields;

  std::int64_t integer(std::int64_t min, std::uint64_t max) const;
  std::size_t enumerator(std::span<const char* const> names) const;
  std::optional<bool> as_switch() const;
  bool is_mapping() const;
  bool is_remote() const;
  std::vector<SettingValue> elements() const;
  std::vector<std::pair<std::string, SettingValue>> members() const;
  void refuse(std::string_view problem) const;

  SettingsReading* reading_;
  const boost::json::value* value_;
  std::string path_;
};

class Fields {
 public:
  /// Reads `mapping`.
  explicit Fields(const SettingValue& mapping) : mapping_(&mapping) {}
  /// Appends a row per key to `rows`.
  Fields(std::vector<SettingDescription>& rows, std::string path) : rows_(&rows), path_(std::move(path)) {}

  /// Declares a key, which must be a literal. Returns whether the document sets it.
  template <class T>
  bool add(std::string_view key, T& value, std::string_view text) {
    if (rows_ != nullptr) describe(add_row(key, text), "", value);
    const std::optional<SettingValue> found = find(key);
    if (found) found->read(value);
    return found.has_value();
  }
  template <class T>
  void required(std::string_view key, T& value, std::string_view text) {
    const std::size_t row = rows_ != nullptr ? rows_->size() : 0;
    if (!add(key, value, text)) miss(key, row);
  }
  /// Declares the keys of `settings` in this mapping and validates it. Returns whether the document sets any of them.
  template <class T>
  bool include(T& settings) {
    const std::size_t before = found_;
    settings.declare(*this);
    if constexpr (requires { settings.validate(); }) {
      if (is_valid()) check(std::as_const(settings).validate());
    }
    return found_ > before;
  }

  /// Declares a key whose mapping is read elsewhere.
  void allow(std::string_view key, std::string_view text);
  /// Whether a route sets the key to null, or to nothing, although `gateway.defaults` gives it a value.
  bool removes_default(std::string_view key) const;
  /// Whether the key's value is exactly this word. If so, declare the key with allow() instead of add().
  bool has_word(std::string_view key, std::string_view word) const;
  /// Takes missing keys from `gateway.defaults`.
  void use_route_defaults() { is_route_ = true; }

  /// Refuses the mapping if `outcome` is an error, which may come from invalid_field().
  void check(Result<> outcome);
  /// Reports a setting that is valid but probably not what its author meant.
  void warn(std::string_view text);
  /// Reports unknown keys, and otherwise the first failed check.
  void finish();

 private:
  template <class T>
  void describe(std::size_t row, const std::string& suffix, T& value);
  void describe(std::size_t row, const std::string& suffix, bool& value);
  void describe(std::size_t row, const std::string& suffix, double& value);
  void describe(std::size_t row, const std::string& suffix, std::string& value);
  void describe(std::size_t row, const std::string& suffix, std::chrono::milliseconds& value);
  void describe(std::size_t row, const std::string& suffix, Secret& value);
  void describe(std::size_t row, const std::string& suffix, FilePath& value);
  void describe(std::size_t row, const std::string& suffix, ByteSize& value);
  void describe_enum(std::size_t row, std::span<const char* const> names, std::string_view json);
  void describe_type(std::size_t row, std::string_view type, std::string default_value = {});
  std::size_t add_row(std::string_view key, std::string_view text);

  /// The key's value in this mapping and in `gateway.defaults`. Either may be missing.
  const boost::json::value* own_value(std::string_view key) const;
  const boost::json::value* default_value(std::string_view key) const;
  std::optional<SettingValue> find(std::string_view key);
  void miss(std::string_view key, std::size_t row);
  bool is_valid() const;

  const SettingValue* mapping_ = nullptr;
  std::vector<std::string_view> keys_;
  std::size_t found_ = 0;
  bool is_route_ = false;
  std::optional<Error> problem_;
  std::vector<SettingDescription>* rows_ = nullptr;
  std::string path_;
};

template <class T>
concept DeclaredSettings = requires(T& settings, Fields& fields) { settings.declare(fields); };
template <class T>
concept ParsedSetting = requires(std::string_view text) {
  { T::parse(text) } -> std::same_as<Result<T>>;
};

template <class T>
void SettingValue::read(T& out) const {
  namespace mapping = skerry::internal;
  if constexpr (std::integral<T>) {
    out = static_cast<T>(integer(std::numeric_limits<T>::min(), std::numeric_limits<T>::max()));
  } else if constexpr (mapping::DescribedEnum<T>) {
    out = mapping::enumerator_values<T>()[enumerator(mapping::enumerator_names<T>())];
  } else if constexpr (mapping::kIsOptional<T>) {
    out.reset();
    if (!DeclaredSettings<typename T::value_type> || as_switch() != false) read(out.emplace());
  } else if constexpr (mapping::kIsVector<T>) {
    out.clear();
    if constexpr (DeclaredSettings<typename T::value_type>) {
      if (as_switch() == false) return;
      if (is_mapping()) return read(out.emplace_back());
    }
    for (const SettingValue& element : elements()) element.read(out.emplace_back());
  } else if constexpr (mapping::kIsStringMap<T>) {
    out.clear();
    for (const auto& [name, member] : members()) member.read(out[name]);
  } else {
    static_assert(DeclaredSettings<T> || ParsedSetting<T>, "this type needs declare(Fields&) or parse(string_view)");
    if constexpr (DeclaredSettings<T>) {
      if (!ParsedSetting<T> || is_mapping() || as_switch() == true) {
        Fields fields(*this);
        fields.include(out);
        return fields.finish();
      }
    }
    if constexpr (ParsedSetting<T>) {
      std::string text;
      read(text);
      Result<T> parsed = T::parse(text);
      if (!parsed) return refuse(parsed.error().message());
      out = *std::move(parsed);
    }
  }
}

template <class T>
void Fields::describe(std::size_t row, const std::string& suffix, T& value) {
  namespace mapping = skerry::internal;
  if constexpr (std::integral<T>) {
    describe_type(row, "integer", std::to_string(value));
  } else if constexpr (mapping::DescribedEnum<T>) {
    describe_enum(row, mapping::enumerator_names<T>(), to_json(value));
  } else if constexpr (mapping::kIsOptional<T>) {
    typename T::value_type inner = value.value_or(typename T::value_type());
    describe(row, suffix, inner);
    if (!value) describe_type(row, "");
  } else if constexpr (mapping::kIsVector<T>) {
    using Element = typename T::value_type;
    Element element{};
    describe_type(row, "list of ");
    describe(row, suffix + "[]", element);
    describe_type(row, "");
    if constexpr (std::same_as<Element, std::string> || std::integral<Element> || mapping::DescribedEnum<Element>) {
      if (!value.empty()) describe_type(row, "", to_json(value));
    }
  } else if constexpr (mapping::kIsStringMap<T>) {
    typename T::mapped_type member{};
    describe_type(row, "name to ");
    describe(row, suffix + ".NAME", member);
    describe_type(row, "");
  } else if constexpr (DeclaredSettings<T>) {
    describe_type(row, ParsedSetting<T> ? "string or mapping" : "mapping");
    Fields(*rows_, (*rows_)[row].path + suffix).include(value);
  } else {
    describe_type(row, "string");
  }
}

}  // namespace skerry::platform::gateway

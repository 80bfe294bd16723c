// SPDX-License-Identifier: Apache-2.0
//
// Fields declares the keys of a mapping in the project file. The same declaration reads the mapping, rejects unknown
// keys, and describes it for the reference and the JSON Schema. A member's initial value is its default.
//
// A struct declares its keys in `void declare(Fields&)`. It may also have `Result<> validate() const`, whose errors
// come from invalid_field(). A member may be a bool, a number, a string, std::chrono::milliseconds, a Secret, a
// FilePath, a ByteSize, a described enum, a struct with declare(), or an optional, vector or string map of these. A
// type with `static Result<T> parse(string_view)` is read from a string; if it also has declare(), the string is its
// short form.
//
// An optional struct also accepts `true` (its defaults) and `false`. A vector also accepts a single element, and a
// vector of structs `false` for none.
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

#include "platform/settings/setting_shape.h"
#include "platform/settings/setting_value.h"
#include "platform/settings/settings_document.h"
#include "skerry/base/json.h"

namespace skerry::platform {

template <class T>
void read_setting(const SettingValue& value, T& out);
/// Fills in `shape`, with `value` as the default.
template <class T>
void describe_setting(SettingShape& shape, T& value);

template <class T>
SettingShape shape_of() {
  SettingShape shape;
  T value{};
  describe_setting(shape, value);
  shape.default_value.clear();
  return shape;
}

class Fields {
 public:
  /// Reads `mapping`.
  explicit Fields(const SettingValue& mapping);
  /// Reads nothing, and adds each key to `shape`.
  explicit Fields(SettingShape& shape);
  ~Fields();
  Fields(const Fields&) = delete;
  Fields& operator=(const Fields&) = delete;

  /// Declares a key, which must be a literal. Returns whether the document sets it.
  template <class T>
  bool add(std::string_view key, T& value, std::string_view text) {
    const SettingValue* found = find(key, text);
    if (shape_ != nullptr) describe_setting(shape_->parts.back(), value);
    if (found != nullptr) read_setting(*found, value);
    return found != nullptr;
  }
  template <class T>
  void required(std::string_view key, T& value, std::string_view text) {
    if (!add(key, value, text)) miss(key);
  }
  /// Declares a size that is kept in an integer, and may have that integer's whole range.
  template <std::unsigned_integral T>
  void add_size(std::string_view key, T& bytes, std::string_view text) {
    bytes = static_cast<T>(size_or(key, bytes, std::numeric_limits<T>::max(), text));
  }
  /// Declares a positive duration, and beside it a key that takes the same setting as a number of milliseconds. Returns
  /// `usual` if neither is set.
  std::optional<std::chrono::milliseconds> duration_or(std::string_view key, std::string_view milliseconds_key,
                                                       std::optional<std::chrono::milliseconds> usual,
                                                       std::string_view text);
  /// Declares a key that the caller reads, and that has the form of any of `Forms`; without these, of a mapping.
  template <class... Forms>
  SettingValue custom(std::string_view key, std::string_view text) {
    declare_key(key, text);
    if (shape_ != nullptr) describe_forms({shape_of<Forms>()...});
    return lookup(key);
  }
  /// Declares the keys of `settings` in this mapping and validates it. Returns whether the document sets any of them.
  template <class T>
  bool include(T& settings) {
    const std::size_t before = found_;
    settings.declare(*this);
    if constexpr (requires { settings.validate(); }) {
      if (shape_ == nullptr) check(std::as_const(settings).validate());
    }
    return found_ > before;
  }

  /// Takes missing keys from ReadingRules::defaults.
  void use_defaults();
  /// For the keys that are declared from here on, an empty text counts as a missing key, as from ${NAME:-}.
  void skip_empty_texts() { skips_empty_texts_ = true; }
  /// `advice` must outlive this object.
  void advise(std::span<const KeyAdvice> advice) { advice_ = advice; }
  /// Keys that begin with this literal are ignored.
  void ignore_prefix(std::string_view prefix);
  /// Names this mapping, so that the schema describes it once.
  void name(std::string_view name);
  /// The description of the latest key, to refine it. Null while reading.
  SettingShape* described() { return shape_ != nullptr ? &shape_->parts.back() : nullptr; }

  const ReadingRules& rules() const { return mapping_.rules(); }
  /// The key's value in this mapping, or else in the defaults.
  SettingValue lookup(std::string_view key) const;
  /// Whether the mapping sets the key to null, or to nothing, although the defaults give it a value.
  bool removes_default(std::string_view key) const;
  /// Whether the key's value is exactly this word. If so, declare the key with custom() instead of add().
  bool has_word(std::string_view key, std::string_view word) const;

  /// Refuses the mapping if `outcome` is an error, which may come from invalid_field().
  void check(Result<> outcome);
  void refuse(std::string_view key, std::string_view problem);
  /// Reports a setting that is valid but probably not what its author meant.
  void warn(std::string_view text) const { mapping_.warn(text); }
  /// Reports unknown and missing keys, and the failed checks that are not merely a result of another mistake.
  /// `accepts_true` lets `true` stand for an empty mapping.
  void finish(bool accepts_true = false);

 private:
  void declare_key(std::string_view key, std::string_view text);
  void describe_forms(std::vector<SettingShape> forms);
  /// Declares the key. The result is null if it is not set, and otherwise valid until the next call.
  const SettingValue* find(std::string_view key, std::string_view text);
  void miss(std::string_view key);
  std::uint64_t size_or(std::string_view key, std::uint64_t usual, std::uint64_t max, std::string_view text);

  /// What is read while the keys are described.
  std::optional<SettingsDocument> empty_;
  SettingValue mapping_;
  SettingShape* shape_ = nullptr;
  const SettingValue* defaults_ = nullptr;
  std::optional<SettingValue> latest_;
  std::vector<std::string_view> keys_;
  std::vector<std::string_view> missing_;
  std::vector<Error> failed_checks_;
  std::span<const KeyAdvice> advice_;
  std::string_view free_prefix_;
  bool skips_empty_texts_ = false;
  std::size_t found_ = 0;
  std::size_t refusals_before_ = 0;
  std::size_t deferrals_before_ = 0;
};

template <class T>
concept DeclaredSettings = requires(T& settings, Fields& fields) { settings.declare(fields); };
template <class T>
concept ParsedSetting = requires(std::string_view text) {
  { T::parse(text) } -> std::same_as<Result<T>>;
};
template <class T>
concept ScalarSetting = requires(const SettingValue& value, T& out) { value.read(out); };

template <class T>
void read_struct(const SettingValue& value, T& out, bool accepts_true) {
  static_assert(DeclaredSettings<T> || ParsedSetting<T>, "this type needs declare(Fields&) or parse(string_view)");
  if constexpr (DeclaredSettings<T>) {
    if (!ParsedSetting<T> || value.is_mapping() || value.as_switch() == true) {
      Fields fields(value);
      fields.include(out);
      return fields.finish(accepts_true);
    }
  }
  if constexpr (ParsedSetting<T>) {
    std::string text;
    value.read(text);
    if (std::optional<T> parsed = value.take(T::parse(text))) out = *std::move(parsed);
  }
}

template <class T>
void read_setting(const SettingValue& value, T& out) {
  namespace mapping = skerry::internal;
  if constexpr (ScalarSetting<T>) {
    value.read(out);
  } else if constexpr (std::integral<T>) {
    const auto number = value.integer(std::numeric_limits<T>::min(), std::numeric_limits<T>::max());
    if (number) out = static_cast<T>(*number);
  } else if constexpr (mapping::DescribedEnum<T>) {
    out = mapping::enumerator_values<T>()[value.one_of(enumerator_words(mapping::enumerator_names<T>()))];
  } else if constexpr (mapping::kIsOptional<T>) {
    out.reset();
    if constexpr (DeclaredSettings<typename T::value_type>) {
      if (value.as_switch() != false) read_struct(value, out.emplace(), true);
    } else {
      read_setting(value, out.emplace());
    }
  } else if constexpr (mapping::kIsVector<T>) {
    out.clear();
    if constexpr (DeclaredSettings<typename T::value_type>) {
      if (value.as_switch() == false) return;
      if (value.is_mapping()) return read_setting(value, out.emplace_back());
    }
    for (const SettingValue& element : value.one_or_more()) read_setting(element, out.emplace_back());
  } else if constexpr (mapping::kIsStringMap<T>) {
    out.clear();
    if (!value.is_mapping()) return value.refuse("expected a mapping (name: value)");
    for (const std::string& name : value.keys()) read_setting(value[name], out[name]);
  } else {
    read_struct(value, out, value.rules().guards_access);
  }
}

void describe_scalar(SettingShape& shape, bool value);
void describe_scalar(SettingShape& shape, double value);
void describe_scalar(SettingShape& shape, const std::string& value);
void describe_scalar(SettingShape& shape, std::chrono::milliseconds value);
void describe_scalar(SettingShape& shape, ByteSize value);
void describe_scalar(SettingShape& shape, const Secret& value);
void describe_scalar(SettingShape& shape, const FilePath& value);

template <class T>
void describe_setting(SettingShape& shape, T& value) {
  namespace mapping = skerry::internal;
  using Kind = SettingShape::Kind;
  if constexpr (ScalarSetting<T>) {
    describe_scalar(shape, value);
  } else if constexpr (std::integral<T>) {
    shape.kind = Kind::kInteger;
    shape.default_value = std::to_string(value);
  } else if constexpr (mapping::DescribedEnum<T>) {
    shape.kind = Kind::kWord;
    shape.words = enumerator_words(mapping::enumerator_names<T>());
    shape.default_value = to_json(value);
    std::erase(shape.default_value, '"');
  } else if constexpr (mapping::kIsOptional<T>) {
    typename T::value_type inner = value.value_or(typename T::value_type());
    describe_setting(shape, inner);
    shape.is_switch = DeclaredSettings<typename T::value_type>;
    if (!value) shape.default_value.clear();
  } else if constexpr (mapping::kIsVector<T>) {
    using Element = typename T::value_type;
    shape.kind = Kind::kList;
    shape.parts.push_back(shape_of<Element>());
    shape.is_switch = DeclaredSettings<Element>;
    if constexpr (std::same_as<Element, std::string> || std::integral<Element> || mapping::DescribedEnum<Element>) {
      if (!value.empty()) shape.default_value = to_json(value);
    }
  } else if constexpr (mapping::kIsStringMap<T>) {
    shape.kind = Kind::kNames;
    shape.parts.push_back(shape_of<typename T::mapped_type>());
  } else if constexpr (DeclaredSettings<T> && ParsedSetting<T>) {
    shape.kind = Kind::kEither;
    shape.parts.push_back(shape_of<std::string>());
    Fields(shape.parts.emplace_back()).include(value);
  } else if constexpr (DeclaredSettings<T>) {
    Fields(shape).include(value);
  } else {
    shape.kind = Kind::kString;
  }
}

}  // namespace skerry::platform

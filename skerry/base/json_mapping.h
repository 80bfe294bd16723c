// SPDX-License-Identifier: Apache-2.0
//
// The templates that implement skerry/base/json.h; include that header instead. Code that does not depend on the mapped
// type is in json_mapping.cc, to keep compile times low.
#pragma once

#include <boost/describe/enumerators.hpp>
#include <boost/describe/members.hpp>
#include <boost/describe/modifiers.hpp>
#include <boost/json/fwd.hpp>
#include <boost/mp11/algorithm.hpp>

#include <array>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>
#include <unordered_map>
#include <utility>
#include <vector>

#include "skerry/base/json_writer.h"
#include "skerry/base/result.h"

namespace skerry {
struct JsonOptions;
}

namespace skerry::internal {

/// A value in the document being parsed (see json/tape.h). Valid until parse_and_read returns.
struct JsonNode {
  const void* document = nullptr;
  std::size_t index = 0;
  explicit operator bool() const { return document != nullptr; }
};

/// A value and its path from the root. The path is a linked list on the stack and is only formatted for an error.
struct JsonPlace {
  JsonNode value;
  const JsonOptions& options;
  const JsonPlace* parent = nullptr;
  std::string_view key;   // in an object
  std::size_t index = 0;  // in an array
  bool in_array = false;
  std::size_t depth = 0;

  JsonPlace member(std::string_view name, JsonNode at) const {
    return {.value = at, .options = options, .parent = this, .key = name, .depth = depth + 1};
  }
  JsonPlace element(std::size_t position, JsonNode at) const {
    return {.value = at, .options = options, .parent = this, .index = position, .in_array = true, .depth = depth + 1};
  }
};

/// A non-owning reference to the callback for each element or member. Must not outlive the callback.
class JsonVisitor {
 public:
  template <class F>
  JsonVisitor(const F& function)
      : function_(&function),
        call_([](const void* called, const JsonPlace& place) { return (*static_cast<const F*>(called))(place); }) {}
  Result<> operator()(const JsonPlace& place) const { return call_(function_, place); }

 private:
  const void* function_;
  Result<> (*call_)(const void*, const JsonPlace&);
};

// Type-independent readers. Their errors contain the path and the value that was found.
Result<bool> read_bool(const JsonPlace& place);
Result<std::int64_t> read_signed(const JsonPlace& place, std::int64_t min, std::int64_t max);
Result<std::uint64_t> read_unsigned(const JsonPlace& place, std::uint64_t max);
Result<double> read_double(const JsonPlace& place, double max);
Result<std::string> read_string(const JsonPlace& place);
Result<std::size_t> read_enumerator(const JsonPlace& place, std::span<const char* const> names);
Result<std::size_t> read_array_size(const JsonPlace& place);
bool is_null(const JsonPlace& place);
/// Calls `visit` for each element of an array whose size has been read. Stops at the first error.
Result<> visit_elements(const JsonPlace& array, JsonVisitor visit);
/// Calls `visit` for each member of an object. Fails if the value is not an object.
Result<> visit_members(const JsonPlace& place, JsonVisitor visit);
/// Looks up members by key. Returns true if the object has other members too. Fails if the value is not an object.
Result<bool> find_members(const JsonPlace& place, std::span<const std::string_view> keys, std::span<JsonNode> found);
void read_document(const JsonPlace& place, boost::json::value& out);

Error missing_field(const JsonPlace& place, std::string_view key);
Result<> handle_unknown_fields(const JsonPlace& place, std::span<const std::string_view> known);
/// Prepends the struct's path to the field in an error from `validate`.
Error at_place(const JsonPlace& place, Error error);

/// Parses the text and calls `read` with its root.
Result<> parse_and_read(std::string_view text, const JsonOptions& options, JsonVisitor read);
/// Calls `read` with the root of a parsed document.
Result<> read_from_document(const boost::json::value& document, const JsonOptions& options, JsonVisitor read);

// Writers for values that need more than one JsonWriter call.
/// Writes null for NaN and infinity.
void write_double(JsonWriter& out, double value);
void write_document(JsonWriter& out, const boost::json::value& value);
void write_enumerator(JsonWriter& out, const char* name);

template <class T>
concept JsonInteger = std::integral<T> && !std::same_as<T, bool> && !std::same_as<T, char> && !std::same_as<T, wchar_t>;
template <class T>
concept DescribedEnum = std::is_enum_v<T> && boost::describe::has_describe_enumerators<T>::value;
template <class T>
concept DescribedStruct = std::is_class_v<T> && boost::describe::has_describe_members<T>::value;

template <class T>
constexpr bool kIsOptional = false;
template <class T>
constexpr bool kIsOptional<std::optional<T>> = true;
template <class T>
constexpr bool kIsVector = false;
template <class T, class A>
constexpr bool kIsVector<std::vector<T, A>> = true;
template <class T>
constexpr bool kIsStringMap = false;
template <class T, class C, class A>
constexpr bool kIsStringMap<std::map<std::string, T, C, A>> = true;
template <class T, class H, class E, class A>
constexpr bool kIsStringMap<std::unordered_map<std::string, T, H, E, A>> = true;
template <class T>
constexpr bool kIsUnmapped = false;

template <class T>
using JsonMembers = boost::describe::describe_members<T, boost::describe::mod_public | boost::describe::mod_inherited>;

constexpr std::string_view json_key(std::string_view member) {
  if (member.ends_with('_')) member.remove_suffix(1);
  return member;
}

template <class T>
constexpr auto json_keys() {
  return []<class... D>(boost::mp11::mp_list<D...>) {
    return std::array<std::string_view, sizeof...(D)>{json_key(D::name)...};
  }(boost::mp11::mp_rename<JsonMembers<T>, boost::mp11::mp_list>{});
}

template <class T>
constexpr bool is_required(std::string_view key) {
  if constexpr (requires { T::kRequiredFields; }) {
    for (const std::string_view required : T::kRequiredFields) {
      if (required == key) return true;
    }
  }
  return false;
}

/// Checks that each name in kRequiredFields is a field; a misspelled name would otherwise be ignored.
template <class T>
consteval bool required_fields_exist() {
  if constexpr (requires { T::kRequiredFields; }) {
    for (const std::string_view required : T::kRequiredFields) {
      bool found = false;
      for (const std::string_view key : json_keys<T>()) found = found || key == required;
      if (!found) return false;
    }
  }
  return true;
}

template <class E>
constexpr auto enumerator_names() {
  return []<class... D>(boost::mp11::mp_list<D...>) {
    return std::array<const char*, sizeof...(D)>{D::name...};
  }(boost::mp11::mp_rename<boost::describe::describe_enumerators<E>, boost::mp11::mp_list>{});
}
template <class E>
constexpr auto enumerator_values() {
  return []<class... D>(boost::mp11::mp_list<D...>) {
    return std::array<E, sizeof...(D)>{D::value...};
  }(boost::mp11::mp_rename<boost::describe::describe_enumerators<E>, boost::mp11::mp_list>{});
}

template <class T>
Result<> read_json(const JsonPlace& place, T& out);

/// Moves a leaf's value into the field.
template <class T, class V>
Result<> store(Result<V>&& value, T& out) {
  if (!value) return fail(std::move(value));
  out = static_cast<T>(*std::move(value));
  return {};
}

template <class T>
Result<> read_integer(const JsonPlace& place, T& out) {
  using Limits = std::numeric_limits<T>;
  if constexpr (std::is_signed_v<T>) {
    return store(read_signed(place, Limits::min(), Limits::max()), out);
  } else {
    return store(read_unsigned(place, Limits::max()), out);
  }
}

template <class T>
Result<> read_vector(const JsonPlace& place, T& out) {
  auto size = read_array_size(place);
  if (!size) return fail(std::move(size));
  out.clear();
  out.reserve(*size);
  const auto add = [&out](const JsonPlace& element) {
    typename T::value_type value{};
    Result<> read = read_json(element, value);
    if (read) out.push_back(std::move(value));
    return read;
  };
  return visit_elements(place, add);
}

template <class T>
Result<> read_map(const JsonPlace& place, T& out) {
  out.clear();
  const auto add = [&out](const JsonPlace& member) {
    typename T::mapped_type value{};
    Result<> read = read_json(member, value);
    if (read) out.insert_or_assign(std::string(member.key), std::move(value));
    return read;
  };
  return visit_members(place, add);
}

template <class T>
Result<> read_struct(const JsonPlace& place, T& out) {
  static_assert(required_fields_exist<T>(), "kRequiredFields names a field that BOOST_DESCRIBE_STRUCT does not list");
  static constexpr auto kKeys = json_keys<T>();
  std::array<JsonNode, kKeys.size()> found;
  const Result<bool> others = find_members(place, kKeys, found);
  if (!others) return fail(others.error());
  Result<> result;
  const JsonNode* value = found.data();
  boost::mp11::mp_for_each<JsonMembers<T>>([&](auto descriptor) {
    constexpr std::string_view key = json_key(decltype(descriptor)::name);
    const JsonNode& member = *value++;
    if (!result) return;
    if (member) {
      result = read_json(place.member(key, member), out.*descriptor.pointer);
    } else if constexpr (is_required<T>(key)) {
      result = fail(missing_field(place, key));
    }
  });
  if (result && *others) result = handle_unknown_fields(place, kKeys);
  if constexpr (requires { out.validate(); }) {
    if (result)
      result = std::as_const(out).validate();
    else
      return result;
    if (!result) result = fail(at_place(place, std::move(result).error()));
  }
  return result;
}

template <class T>
Result<> read_json(const JsonPlace& place, T& out) {
  if constexpr (std::same_as<T, boost::json::value>) {
    read_document(place, out);
    return {};
  } else if constexpr (std::same_as<T, bool>) {
    return store(read_bool(place), out);
  } else if constexpr (JsonInteger<T>) {
    return read_integer(place, out);
  } else if constexpr (std::same_as<T, double> || std::same_as<T, float>) {
    return store(read_double(place, std::numeric_limits<T>::max()), out);
  } else if constexpr (std::same_as<T, std::string>) {
    return store(read_string(place), out);
  } else if constexpr (DescribedEnum<T>) {
    static constexpr auto kNames = enumerator_names<T>();
    static constexpr auto kValues = enumerator_values<T>();
    auto index = read_enumerator(place, kNames);
    if (!index) return fail(std::move(index));
    out = kValues[*index];
    return {};
  } else if constexpr (kIsOptional<T>) {
    if (is_null(place)) {
      out.reset();
      return {};
    }
    return read_json(place, out.emplace());
  } else if constexpr (kIsVector<T>) {
    return read_vector(place, out);
  } else if constexpr (kIsStringMap<T>) {
    return read_map(place, out);
  } else if constexpr (DescribedStruct<T>) {
    return read_struct(place, out);
  } else {
    static_assert(kIsUnmapped<T>, "no JSON mapping for this type: is its BOOST_DESCRIBE_STRUCT line missing?");
  }
}

template <class T>
void write_json(const T& source, JsonWriter& out);

/// Whether an optional member starts with a value, which a missing key would bring back.
template <class T, auto kMember>
bool has_default_value() {
  if constexpr (std::default_initializable<T>) {
    static const bool kHasValue = (T{}.*kMember).has_value();
    return kHasValue;
  } else {
    return false;
  }
}

template <class T>
void write_struct(const T& source, JsonWriter& out) {
  out.begin_object();
  boost::mp11::mp_for_each<JsonMembers<T>>([&](auto descriptor) {
    const auto& field = source.*descriptor.pointer;
    if constexpr (kIsOptional<std::remove_cvref_t<decltype(field)>>) {
      if (!field && !has_default_value<T, decltype(descriptor)::pointer>()) return;
    }
    out.key(json_key(decltype(descriptor)::name));
    write_json(field, out);
  });
  out.end_object();
}

template <class T>
void write_enum(const T& source, JsonWriter& out) {
  static constexpr auto kNames = enumerator_names<T>();
  static constexpr auto kValues = enumerator_values<T>();
  for (std::size_t i = 0; i < kValues.size(); ++i) {
    if (kValues[i] == source) return write_enumerator(out, kNames[i]);
  }
  out.value(static_cast<std::int64_t>(source));
}

template <class T>
void write_json(const T& source, JsonWriter& out) {
  if constexpr (std::same_as<T, boost::json::value>) {
    write_document(out, source);
  } else if constexpr (std::same_as<T, bool> || JsonInteger<T>) {
    out.value(source);
  } else if constexpr (std::same_as<T, double> || std::same_as<T, float>) {
    write_double(out, source);
  } else if constexpr (std::convertible_to<const T&, std::string_view>) {
    out.value(std::string_view(source));
  } else if constexpr (DescribedEnum<T>) {
    write_enum(source, out);
  } else if constexpr (kIsOptional<T>) {
    source ? write_json(*source, out) : void(out.null());
  } else if constexpr (kIsVector<T>) {
    out.begin_array();
    for (const auto& element : source) write_json<typename T::value_type>(element, out);
    out.end_array();
  } else if constexpr (kIsStringMap<T>) {
    out.begin_object();
    for (const auto& [key, element] : source) {
      out.key(key);
      write_json(element, out);
    }
    out.end_object();
  } else if constexpr (DescribedStruct<T>) {
    write_struct(source, out);
  } else {
    static_assert(kIsUnmapped<T>, "no JSON mapping for this type: is its BOOST_DESCRIBE_STRUCT line missing?");
  }
}

}  // namespace skerry::internal

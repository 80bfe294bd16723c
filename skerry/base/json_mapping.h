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
#include <functional>
#include <limits>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <type_traits>
#include <unordered_map>
#include <utility>
#include <variant>
#include <vector>

#include "skerry/base/check.h"
#include "skerry/base/internal/member_rules.h"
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

class NumberTexts;

/// A value and its path from the root. The path is a linked list on the stack and is only formatted for an error.
struct JsonPlace {
  JsonNode value;
  const JsonOptions& options;
  const JsonPlace* parent = nullptr;
  std::string_view key;   // in an object
  std::size_t index = 0;  // in an array
  bool in_array = false;
  bool lists_errors = false;  // here and below, reading goes on after an invalid field
  std::size_t depth = 0;
  NumberTexts* numbers = nullptr;  // at the root, if the text of the document is known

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
/// A string as it is, or the digits of a number without its exponent.
Result<std::string> read_decimal_text(const JsonPlace& place);
/// Returns the position of the object's tag, or the number of `tags` for another one if the union is open.
Result<std::size_t> read_tag(const JsonPlace& place, std::span<const JsonTag> tags, bool is_open);
Result<std::size_t> read_enumerator(const JsonPlace& place, std::span<const char* const> names);
Result<std::size_t> read_array_size(const JsonPlace& place);
bool is_null(const JsonPlace& place);
/// Calls `visit` for each element of an array whose size has been read. Passes errors to add_error.
Result<> visit_elements(const JsonPlace& array, JsonVisitor visit);
/// Calls `visit` for each member of an object. Fails if the value is not an object.
Result<> visit_members(const JsonPlace& place, JsonVisitor visit);
/// Looks up members by key. Returns true if the object has other members too. Fails if the value is not an object.
Result<bool> find_members(const JsonPlace& place, std::span<const std::string_view> keys, std::span<JsonNode> found);
void read_document(const JsonPlace& place, boost::json::value& out);

Error missing_field(const JsonPlace& place, std::string_view key);
Error invalid_at(const JsonPlace& place, std::string_view problem);
/// Adds the error of a member or element of `place` to `all`. Returns whether to read the next one.
bool add_error(const JsonPlace& place, Result<>& all, const Error& error);
void handle_unknown_fields(const JsonPlace& place, std::span<const std::string_view> known, Result<>& all);
bool checks_rules(const JsonPlace& place);
bool checks_members(const JsonPlace& place);
/// Calls `read` with the value, and checks the constraints.
Result<> read_constrained(const JsonPlace& place, const Constraints& limits, const TextPattern* pattern,
                          JsonVisitor read);
bool meets_constraints(std::string_view json, const Constraints& limits, const TextPattern* pattern);
/// Prepends the struct's path to the field in an error from `validate`.
Error at_place(const JsonPlace& place, Error error);

/// Parses the text and calls `read` with its root.
Result<> parse_and_read(std::string_view text, const JsonOptions& options, JsonVisitor read);
/// Calls `read` with the root of a parsed document.
Result<> read_from_document(const boost::json::value& document, const JsonOptions& options, JsonVisitor read);

// Writers for values that need more than one JsonWriter call.
/// Writes null for NaN and infinity.
void write_double(JsonWriter& out, double value);
void write_float(JsonWriter& out, float value);
void write_document(JsonWriter& out, const boost::json::value& value);
void write_enumerator(JsonWriter& out, const char* name);

/// While it lives, tells to_json on this thread what its text is for. It is no parameter, because programs specialize
/// to_json. Must not live across a co_await.
class JsonPurpose {
 public:
  enum Kind : std::uint8_t {
    kUnknown,    // invalid UTF-8 is replaced
    kStorage,    // invalid UTF-8 is kept, so that the store refuses it rather than hold changed data
    kUnchecked,  // the reader copes with any fault
  };
  explicit JsonPurpose(Kind kind);
  ~JsonPurpose();
  JsonPurpose(const JsonPurpose&) = delete;
  JsonPurpose& operator=(const JsonPurpose&) = delete;

 private:
  Kind previous_;
};

/// Checks that what a writer holds could be read back.
class WrittenJson {
 public:
  /// `what` is a literal, or null for a value that is fine.
  static void note_unreadable(JsonWriter& out, const char* what) {
    if (what != nullptr) out.unreadable_ = what;
  }
  /// Takes the text, and treats its faults as the JsonPurpose says.
  static std::string take(JsonWriter& out, std::string_view type);
};

template <class T>
constexpr bool kIsUnmapped = false;

/// Does not look into structs, which check their own members.
template <class T>
constexpr bool maps_to_json(bool is_read) {
  if constexpr (Converted<T>) {
    return maps_to_json<Encoded<T>>(is_read) && (Decodable<T> || !is_read);
  } else if constexpr (Nullable<T> || Sequence<T>) {
    return maps_to_json<std::remove_cv_t<typename T::value_type>>(is_read);
  } else if constexpr (kIsStringMap<T>) {
    return maps_to_json<std::remove_cv_t<typename T::mapped_type>>(is_read);
  } else if constexpr (JsonInteger<T> || std::same_as<T, bool> || std::same_as<T, double> || std::same_as<T, float> ||
                       std::same_as<T, std::string> || std::same_as<T, boost::json::value>) {
    return true;
  } else {
    return DescribedEnum<T> || DescribedStruct<T> || TaggedUnion<T> ||
           (!is_read && std::convertible_to<const T&, std::string_view>);
  }
}

// Unlike a static_assert, this error comes without the chain of instantiations, which is long for a handler.
// Clang may miss a call that can throw, hence noexcept.
template <auto kMember>
[[gnu::error("no JSON mapping for this member's type: describe it with Boost.Describe, or specialize skerry::Mapping"),
  gnu::noinline]] void
unmapped_member() noexcept {
  SKERRY_CHECK(false, "a member has no JSON mapping");
}
// Reading and writing share this call, so that a member is reported once.
template <auto kMember>
[[gnu::noinline]] void refuse_member() {
  unmapped_member<kMember>();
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

template <class T>
Result<> read_json(const JsonPlace& place, T& out);
template <class T>
void write_json(const T& source, JsonWriter& out);

template <class T, class D>
const TextPattern* pattern_of() {
  if constexpr (kRuleOf<T, D>.constraints.pattern.empty()) {
    return nullptr;
  } else {
    static const TextPattern kPattern(kRuleOf<T, D>.constraints.pattern);
    return &kPattern;
  }
}

/// The problem that the first failing check() names.
template <class M>
std::optional<std::string_view> failed_check(const MemberRule<M>& rule, const M& value) {
  for (std::size_t i = 0; i < rule.check_count; ++i) {
    if constexpr (Nullable<M>) {
      if (value.has_value() && !rule.checks[i].holds(*value)) return rule.checks[i].problem;
    } else {
      if (!rule.checks[i].holds(value)) return rule.checks[i].problem;
    }
  }
  return std::nullopt;
}

/// A struct that is only written may have a validate() of another kind.
template <class T>
concept Validated = requires(const T& value) {
  { value.validate() } -> std::convertible_to<Result<>>;
} || requires(const T& value) {
  { value.validate() } -> std::same_as<std::optional<Error>>;
};

template <class T>
Result<> run_validate(const T& value) {
  if constexpr (std::same_as<decltype(value.validate()), std::optional<Error>>) {
    std::optional<Error> error = value.validate();
    return error ? fail(*std::move(error)) : Result<>();
  } else {
    return value.validate();
  }
}

template <class T, class D>
concept IsDeclaredRequired = is_required<T>(kJsonKey<T, D>) || (HasRule<T, D> && kRuleOf<T, D>.is_required);

template <class T, class D>
bool may_keep_member(const T& defaults);

/// Whether a default is as valid as a value that was read.
template <class M>
bool may_keep(const M& value) {
  if constexpr (Decodable<M> && Converted<M>) {
    return may_keep<Encoded<M>>(MappingOf<M>::encode(value)) && MappingOf<M>::decode(MappingOf<M>::encode(value));
  } else if constexpr (CheckedStruct<M>) {
    bool is_valid = true;
    boost::mp11::mp_for_each<JsonMembers<M>>(
        [&](auto descriptor) { is_valid = is_valid && may_keep_member<M, decltype(descriptor)>(value); });
    if constexpr (requires { value.validate(); }) is_valid = is_valid && internal::run_validate(value);
    return is_valid;
  } else {
    return true;
  }
}

template <class T, class D>
bool may_keep_member(const T& defaults) {
  using M = MemberType<T, D>;
  const M& value = defaults.*D::pointer;
  if (IsDeclaredRequired<T, D> || !may_keep<M>(value)) return false;
  if constexpr (TaggedUnion<M>) {
    if (!kRuleOf<T, D>.is_defaulted) return false;
  }
  if constexpr (HasRule<T, D> && maps_to_json<M>(false)) {
    if constexpr (Nullable<M>) {
      if (!value.has_value()) return true;
    }
    JsonWriter json;
    write_json(value, json);
    return meets_constraints(std::move(json).text(), kRuleOf<T, D>.constraints, pattern_of<T, D>()) &&
           !failed_check(kRuleOf<T, D>, value);
  } else {
    return true;
  }
}

/// Whether a missing key is an error even in data that may be older than the member, such as an event.
template <class T, class D>
bool is_required_member() {
  if constexpr (CheckedStruct<T> && std::default_initializable<T>) {
    static const bool kIsRequired = !may_keep_member<T, D>(T{});
    return kIsRequired;
  } else {
    return IsDeclaredRequired<T, D>;
  }
}

/// False for the types whose empty value says "none".
template <class M>
constexpr bool needs_value() {
  if constexpr (std::same_as<M, boost::json::value> || !maps_to_json<M>(true)) {
    return false;
  } else if constexpr (Converted<M>) {
    return std::default_initializable<M> && needs_value<Encoded<M>>();
  } else {
    return std::default_initializable<M> && !Nullable<M> && !Sequence<M> && !kIsStringMap<M>;
  }
}

/// A struct with kRequiredFields has already said which of its strings may stay empty.
template <class T, class D>
concept NeedsDefault =
    !kIsSkerrys<decltype(D::pointer)> && needs_value<MemberType<T, D>>() && std::default_initializable<T> && !requires {
      requires HasRule<T, D> && kRuleOf<T, D>.is_defaulted;
    } && !(std::same_as<MemberType<T, D>, std::string> && requires { T::kRequiredFields; });

template <class T, class D>
bool lacks_default();

/// Whether `value` is no more than the `blank` value of its type; for a struct, in a member that it needs.
template <class M>
bool is_left_blank(const M& value, const M& blank) {
  if constexpr (std::same_as<M, boost::json::value> || TaggedUnion<M> || !maps_to_json<M>(true)) {
    return true;
  } else if constexpr (Converted<M>) {
    return internal::is_left_blank<Encoded<M>>(MappingOf<M>::encode(value), MappingOf<M>::encode(blank));
  } else if constexpr (Nullable<M>) {
    return value.has_value() == blank.has_value();
  } else if constexpr (Sequence<M> || kIsStringMap<M>) {
    return value.size() == blank.size();
  } else if constexpr (DescribedStruct<M>) {
    bool found = false;
    boost::mp11::mp_for_each<JsonMembers<M>>([&](auto descriptor) {
      using D = decltype(descriptor);
      using Member = MemberType<M, D>;
      if (found || !(IsDeclaredRequired<M, D> || lacks_default<M, D>())) return;
      // A required struct that needs none of its members gives nothing to compare.
      found = (IsDeclaredRequired<M, D> && DescribedStruct<Member>) ||
              internal::is_left_blank<Member>(value.*D::pointer, blank.*D::pointer);
    });
    if constexpr (Validated<M>) found = found || !internal::run_validate(value);
    return found;
  } else {
    return std::equal_to<M>()(value, blank);
  }
}

/// Whether a missing key would leave a value that nobody chose.
template <class T, class D>
bool lacks_default() {
  using M = MemberType<T, D>;
  if constexpr (!NeedsDefault<T, D>) {
    return false;
  } else if constexpr (std::is_trivially_default_constructible_v<M> && !std::is_empty_v<M>) {
    static const bool kLacks = !has_initializer<T, D::pointer>();
    return kLacks;
  } else {
    static const bool kLacks = internal::is_left_blank<M>(T{}.*D::pointer, M{});
    return kLacks;
  }
}

/// For the schemas of requests and configurations, which must agree with read_struct().
template <class T, class D>
bool is_required_input() {
  if constexpr (NeedsDefault<T, D>) {
    if (lacks_default<T, D>()) return true;
  }
  return is_required_member<T, D>();
}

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
Result<> read_sequence(const JsonPlace& place, T& out) {
  auto size = read_array_size(place);
  if (!size) return fail(std::move(size));
  out.clear();
  if constexpr (kIsVector<T>) out.reserve(*size);
  const auto add = [&out](const JsonPlace& element) {
    typename T::value_type value{};
    Result<> read = read_json(element, value);
    if constexpr (kIsVector<T>) {
      if (read) out.push_back(std::move(value));
    } else if (read && !out.insert(std::move(value)).second) {
      read = fail(invalid_at(element, "expected no duplicates"));
    }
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
Result<> read_encoded(const JsonPlace& place, T& out) {
  Encoded<T> encoded{};
  if (Result<> read = read_json(place, encoded); !read) return read;
  Result<T> decoded = MappingOf<T>::decode(std::move(encoded));
  if (!decoded) return fail(at_place(place, std::move(decoded).error()));
  out = *std::move(decoded);
  return {};
}

template <class T>
Result<> read_converted(const JsonPlace& place, T& out) {
  if constexpr (!HasOwnMapping<T> && requires { StandardMapping<T>::read(place, out); }) {
    return StandardMapping<T>::read(place, out);
  } else {
    return read_encoded(place, out);
  }
}

template <class T>
Result<> read_union(const JsonPlace& place, T& out) {
  using Tags = UnionTags<T>;
  Result<std::size_t> index = read_tag(place, std::span(Tags::kTags).first(Tags::kTaggedCount), Tags::kIsOpen);
  if (!index) return fail(std::move(index));
  return boost::mp11::mp_with_index<std::variant_size_v<T>>(
      *index, [&](auto position) { return read_json(place, out.template emplace<decltype(position)::value>()); });
}

template <class M>
Result<> read_with_rule(const JsonPlace& place, const MemberRule<M>& rule, const TextPattern* pattern, M& out) {
  const auto read = [&out](const JsonPlace& at) { return read_json(at, out); };
  if (!checks_rules(place)) return read(place);
  if (Result<> done = read_constrained(place, rule.constraints, pattern, read); !done) return done;
  if (const auto problem = failed_check(rule, out)) return fail(invalid_at(place, *problem));
  return {};
}

template <class T>
Result<> read_struct(const JsonPlace& place, T& out) {
  static_assert(required_fields_exist<T>(), "kRequiredFields names a field that BOOST_DESCRIBE_STRUCT does not list");
  static_assert(SoundDeclarations<T>::value);
  static constexpr auto kKeys = object_keys<T>();
  std::array<JsonNode, kKeys.size()> found;
  const Result<bool> others = find_members(place, kKeys, found);
  if (!others) return fail(others.error());
  if constexpr (Tagged<T>) {
    if (found.back()) {
      if (auto tag = read_tag(place, std::span(&T::kJsonTag, 1), false); !tag) return fail(std::move(tag));
    }
  }
  Result<> result;
  bool goes_on = true;
  const JsonNode* value = found.data();
  boost::mp11::mp_for_each<JsonMembers<T>>([&](auto descriptor) {
    using D = decltype(descriptor);
    const JsonNode& member = *value++;
    if (!goes_on) return;
    if (!member) {
      bool is_missing = std::bool_constant<is_required<T>(kJsonKey<T, D>)>::value;
      if constexpr (CheckedStruct<T>) is_missing = is_missing || (checks_rules(place) && is_required_member<T, D>());
      if constexpr (NeedsDefault<T, D>) is_missing = is_missing || (checks_members(place) && lacks_default<T, D>());
      if (is_missing) goes_on = add_error(place, result, missing_field(place, kJsonKey<T, D>));
    } else if constexpr (!maps_to_json<MemberType<T, D>>(true)) {
      refuse_member<D::pointer>();
    } else if constexpr (HasRule<T, D>) {
      const Result<> read =
          read_with_rule(place.member(kJsonKey<T, D>, member), kRuleOf<T, D>, pattern_of<T, D>(), out.*D::pointer);
      if (!read) goes_on = add_error(place, result, read.error());
    } else {
      const Result<> read = read_json(place.member(kJsonKey<T, D>, member), out.*D::pointer);
      if (!read) goes_on = add_error(place, result, read.error());
    }
  });
  if (goes_on && *others) handle_unknown_fields(place, kKeys, result);
  if constexpr (requires { out.validate(); }) {
    if (!result) return result;
    result = internal::run_validate(out);
    if (!result) result = fail(at_place(place, std::move(result).error()));
  }
  return result;
}

template <class T>
Result<> read_json(const JsonPlace& place, T& out) {
  if constexpr (std::same_as<T, boost::json::value>) {
    read_document(place, out);
    return {};
  } else if constexpr (Converted<T>) {
    return read_converted(place, out);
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
  } else if constexpr (kIsPatch<T>) {
    std::optional<typename T::value_type> value;
    Result<> read = read_json(place, value);
    out = value ? T(*std::move(value)) : T(nullptr);
    return read;
  } else if constexpr (Sequence<T>) {
    return read_sequence(place, out);
  } else if constexpr (kIsStringMap<T>) {
    return read_map(place, out);
  } else if constexpr (TaggedUnion<T>) {
    return read_union(place, out);
  } else if constexpr (CheckedStruct<T>) {
    JsonPlace listing = place;
    listing.lists_errors = true;
    return read_struct(listing, out);
  } else if constexpr (DescribedStruct<T>) {
    return read_struct(place, out);
  } else {
    static_assert(kIsUnmapped<T>, "no JSON mapping for this type: is its BOOST_DESCRIBE_STRUCT line missing?");
  }
}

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

/// Whether an empty optional member is written as null.
template <class T, class D>
bool writes_null() {
  if constexpr (HasRule<T, D>) {
    if (kRuleOf<T, D>.writes_null || kRuleOf<T, D>.is_required) return true;
    if (kRuleOf<T, D>.constraints.refuses_null) return has_default_value<T, D::pointer>();
  }
  return WritesNulls<T> || has_default_value<T, D::pointer>();
}

template <class T>
void write_as_number(const T& source, JsonWriter& out) {
  if constexpr (!Converted<T>) {
    source.has_value() ? write_as_number(*source, out) : void(out.null());
  } else if constexpr (requires { typename MappingOf<T>::IsDecimal; }) {
    MappingOf<T>::write_number(source, out);
  } else {
    write_as_number(MappingOf<T>::encode(source), out);
  }
}

template <class T>
void write_struct(const T& source, JsonWriter& out) {
  static_assert(SoundDeclarations<T>::value);
  out.begin_object();
  if constexpr (Tagged<T>) out.key(T::kJsonTag.key).value(T::kJsonTag.value);
  boost::mp11::mp_for_each<JsonMembers<T>>([&](auto descriptor) {
    using D = decltype(descriptor);
    using M = MemberType<T, D>;
    [[maybe_unused]] const M& member = source.*D::pointer;
    if constexpr (kIsOptional<M>) {
      if (!member && !writes_null<T, D>()) return;
    } else if constexpr (kIsPatch<M>) {
      if (member.is_absent()) return;
    }
    if constexpr (IsWrittenAsNumber<T, D>) {
      write_as_number(member, out.key(kJsonKey<T, D>));
    } else if constexpr (maps_to_json<M>(false)) {
      write_json(member, out.key(kJsonKey<T, D>));
    } else {
      refuse_member<D::pointer>();
    }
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
  if constexpr (!kIsSkerrys<T>) WrittenJson::note_unreadable(out, kUndescribedEnumerator);
  out.value(static_cast<std::int64_t>(source));
}

template <class T>
void write_json(const T& source, JsonWriter& out) {
  if constexpr (std::same_as<T, boost::json::value>) {
    write_document(out, source);
  } else if constexpr (Converted<T>) {
    if constexpr (!HasOwnMapping<T> && requires { StandardMapping<T>::unreadable(source); }) {
      WrittenJson::note_unreadable(out, StandardMapping<T>::unreadable(source));
    }
    write_json(MappingOf<T>::encode(source), out);
  } else if constexpr (std::same_as<T, bool> || JsonInteger<T>) {
    out.value(source);
  } else if constexpr (std::same_as<T, double>) {
    write_double(out, source);
  } else if constexpr (std::same_as<T, float>) {
    write_float(out, source);
  } else if constexpr (std::convertible_to<const T&, std::string_view>) {
    out.value(std::string_view(source));
  } else if constexpr (DescribedEnum<T>) {
    write_enum(source, out);
  } else if constexpr (Nullable<T>) {
    source.has_value() ? write_json(*source, out) : void(out.null());
  } else if constexpr (Sequence<T>) {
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
  } else if constexpr (TaggedUnion<T>) {
    static_assert(UnionTags<T>::kTaggedCount > 0);
    std::visit([&out](const auto& alternative) { write_json(alternative, out); }, source);
  } else if constexpr (DescribedStruct<T>) {
    write_struct(source, out);
  } else {
    static_assert(kIsUnmapped<T>, "no JSON mapping for this type: is its BOOST_DESCRIBE_STRUCT line missing?");
  }
}

}  // namespace skerry::internal

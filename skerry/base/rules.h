// SPDX-License-Identifier: Apache-2.0
//
// Declares the valid values and the JSON keys of a struct's members. Reading JSON, parameters or configuration checks
// the rules and reports all invalid fields; OpenAPI and configuration schemas list them. A member whose default breaks
// its rules is required. See docs/build/models.md.
//
//   struct NewArticle {
//     std::string title;
//     std::vector<std::string> tag_list;
//     static constexpr auto kJsonNames = JsonNames::kCamelCase;
//     static constexpr auto kRules = rules(field(&NewArticle::title).length(1, 200));
//   };
//   BOOST_DESCRIBE_STRUCT(NewArticle, (), (title, tag_list))
//
// A derived struct inherits these declarations; a nested one has its own. A struct without rules may stop at its first
// invalid field, so give it an empty rules() to get them all. Patterns have no lookaround or backreferences.
//
// OpenAPI has the rules, required fields and defaults of a request, but not check(), validate(), or the range of a
// duration or of a Decimal that is a string. In a response, each member that is always written is required; if the
// request's schema differs, its name ends in "Input". The defaults of a configuration supply every key outside arrays,
// so use min_length(1) there rather than required().
#pragma once

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

#include "skerry/base/check.h"
#include "skerry/base/internal/field_errors.h"
#include "skerry/base/internal/text.h"
#include "skerry/base/json.h"

namespace skerry {
namespace internal {

enum class JsonNames : std::uint8_t { kUnchanged, kCamelCase, kPascalCase, kKebabCase };

/// Writes at most as many characters as `member` has.
constexpr void spell_key(JsonNames names, std::string_view member, char* out) {
  const bool joins_words = names == JsonNames::kCamelCase || names == JsonNames::kPascalCase;
  bool starts_word = names == JsonNames::kPascalCase;
  for (const char c : member) {
    if (c != '_') *out++ = starts_word ? to_upper(c) : c;
    if (c == '_' && !joins_words) *out++ = names == JsonNames::kKebabCase ? '-' : '_';
    starts_word = c == '_' && joins_words;
  }
}

/// The type that a member has in JSON if it is not null.
template <class T>
struct JsonForm : std::type_identity<T> {};
template <Converted T>
struct JsonForm<T> : JsonForm<Encoded<T>> {};
template <Nullable T>
  requires(!Converted<T>)
struct JsonForm<T> : JsonForm<typename T::value_type> {};

template <class T>
concept TextForm = std::same_as<typename JsonForm<T>::type, std::string>;
template <class T>
concept NumberForm = JsonInteger<typename JsonForm<T>::type> || std::floating_point<typename JsonForm<T>::type>;
template <class T>
concept CollectionForm = Sequence<typename JsonForm<T>::type> || kIsStringMap<typename JsonForm<T>::type>;

}  // namespace internal

/// For a struct's `kJsonNames`. The member tag_list has the key "tag_list" (kUnchanged), "tagList" (kCamelCase),
/// "TagList" (kPascalCase) or "tag-list" (kKebabCase). Columns keep the member's name.
using JsonNames = internal::JsonNames;
/// For a struct's `kJsonNulls`: whether its empty optionals are left out (kOmit, the default) or null (kWrite).
using JsonNulls = internal::JsonNulls;
/// For a struct's `kJsonTag`, which tells it from the other structs of a std::variant: JsonTag("card") is written as
/// "type":"card", and JsonTag("card", "kind") as "kind":"card". Such a member is required unless it is optional or
/// defaulted(). An unknown tag is an error, unless the last alternative is boost::json::value. A configuration cannot
/// hold a variant, and an event can only as a member.
using JsonTag = internal::JsonTag;

/// The rules of one member, made by field(). For an optional or a Patch, they apply to its value if it has one.
/// `Target` is what the next rule applies to: the member, or after each() its elements.
template <class Pointer, class Member, class Target = Member>
class FieldRules {
 public:
  using Entry = internal::RuleEntry<Pointer, Member>;
  constexpr explicit FieldRules(Entry entry) : entry_(entry) {}
  constexpr Entry entry() const { return entry_; }

  /// The length of a string, in Unicode code points.
  constexpr FieldRules length(std::size_t min, std::size_t max) { return min_length(min).max_length(max); }
  constexpr FieldRules min_length(std::size_t min) { return set(text().min_length, min); }
  constexpr FieldRules max_length(std::size_t max) { return set(text().max_length, max); }
  /// The whole string matches this RE2 expression. If the expression is invalid, reading fails with INTERNAL. RE2's \s
  /// matches only ASCII white space.
  constexpr FieldRules pattern(std::string_view expression) { return set(text().pattern, expression); }
  /// The string does not contain U+0000, which PostgreSQL cannot store. Without this rule, the client's 400 comes from
  /// the database and names no field.
  constexpr FieldRules without_nul() { return set(text().refuses_nul_character, true); }
  /// An address that a browser's e-mail field accepts, of at most 254 characters.
  constexpr FieldRules email() { return set(text().format, "email"); }

  /// The range of a number or a Decimal, including both ends.
  constexpr FieldRules range(long double low, long double high) { return min(low).max(high); }
  constexpr FieldRules min(long double low) { return set(number().minimum, low); }
  constexpr FieldRules max(long double high) { return set(number().maximum, high); }
  constexpr FieldRules greater_than(long double low) { return set(number().exclusive_minimum, low); }
  constexpr FieldRules less_than(long double high) { return set(number().exclusive_maximum, high); }

  /// A Decimal fits SQL's numeric(digits, places) without being rounded.
  constexpr FieldRules precision(int digits, int places) {
    SKERRY_CHECK(places >= 0 && places <= digits, "precision() takes all digits first, then those after the point");
    decimal().max_whole_digits = digits - places;
    return set(decimal().max_places, places);
  }
  /// A Decimal is written as a number rather than a string, for a reader that wants one.
  constexpr FieldRules as_number() {
    whole();
    return set(decimal().is_number, true);
  }

  /// The size of a vector, set or map. It is checked before the elements are read.
  constexpr FieldRules items(std::size_t min, std::size_t max) { return min_items(min).max_items(max); }
  constexpr FieldRules min_items(std::size_t min) { return set(collection().min_items, min); }
  constexpr FieldRules max_items(std::size_t max) { return set(collection().max_items, max); }
  /// The rules for strings and numbers that follow apply to each element.
  constexpr auto each() {
    collection();
    using Collection = typename internal::JsonForm<Member>::type;
    if constexpr (internal::kIsStringMap<Collection>) {
      return FieldRules<Pointer, Member, typename Collection::mapped_type>(entry_);
    } else {
      return FieldRules<Pointer, Member, typename Collection::value_type>(entry_);
    }
  }

  /// The key must be present, even if the default is valid. An optional may still be null.
  constexpr FieldRules required() { return set(whole().is_required, true); }
  /// The key may be missing, although the default is empty. The default must still meet the rules. A string, a time or
  /// another class needs this, because C++ does not show whether its empty value comes from an initializer. The strings
  /// of a struct with kRequiredFields do not.
  constexpr FieldRules defaulted() { return set(whole().is_defaulted, true); }
  /// An optional or a Patch may be absent, but not null.
  constexpr FieldRules not_null() { return set(whole().constraints.refuses_null, true); }
  /// Your own rule, which runs once the others hold, and also once on the default. Schemas do not show it. A member may
  /// have four.
  constexpr FieldRules check(bool (*holds)(const typename internal::Present<Member>::type&), std::string_view problem) {
    SKERRY_CHECK(whole().check_count < internal::kMaxChecksPerMember, "too many checks for one member; combine them");
    whole().checks[whole().check_count++] = {holds, problem};
    return *this;
  }

  /// The member's key in JSON and its name as a parameter. Errors, kRequiredFields and kSecretFields use it too.
  /// Columns and environment variables keep the member's name.
  constexpr FieldRules key(std::string_view name) { return set(whole().key, name); }
  /// An empty optional is written as null.
  constexpr FieldRules write_null() { return set(whole().writes_null, true); }

 private:
  template <class V>
  constexpr FieldRules set(V& setting, std::type_identity_t<V> value) {
    setting = value;
    return *this;
  }
  constexpr internal::MemberRule<Member>& whole() {
    static_assert(std::same_as<Target, Member>, "this rule is for the whole member: put it before each()");
    return entry_.rule;
  }
  constexpr internal::Constraints& text() {
    static_assert(internal::TextForm<Target>, "this rule is for a string; for a list, use items() or each()");
    entry_.rule.constraints.is_decimal = internal::is_decimal<Target>();
    return entry_.rule.constraints;
  }
  constexpr internal::Constraints& number() {
    static_assert(internal::NumberForm<Target> || internal::is_decimal<Target>(),
                  "this rule is for a number; for another type, use check()");
    entry_.rule.constraints.is_decimal = internal::is_decimal<Target>();
    entry_.rule.constraints.is_float = std::same_as<typename internal::JsonForm<Target>::type, float>;
    return entry_.rule.constraints;
  }
  constexpr internal::Constraints& decimal() {
    static_assert(internal::is_decimal<Target>(), "this rule is for a Decimal");
    entry_.rule.constraints.is_decimal = true;
    return entry_.rule.constraints;
  }
  constexpr internal::Constraints& collection() {
    static_assert(internal::CollectionForm<Member>, "this rule is for a vector, set or map");
    return whole().constraints;
  }

  Entry entry_;
};

/// Starts the rules of a member.
template <class Struct, class Member>
constexpr auto field(Member Struct::* member) {
  return FieldRules<Member Struct::*, std::remove_cv_t<Member>>({member, {.is_declared = true}});
}

/// The value of a struct's public `kRules`. Name each member at most once.
template <class... Fields>
constexpr auto rules(const Fields&... fields) {
  return internal::RuleList<typename Fields::Entry...>{{fields.entry()...}};
}

/// An invalid field: its path in `field`, and the problem in `message`.
using FieldError = internal::FieldError;
/// `field_errors(error)` returns all fields that an error blames, for an error format of your own.
using internal::field_errors;

/// Like invalid_field, for several fields. Precondition: there is at least one.
[[nodiscard]] Error invalid_fields(const std::vector<FieldError>& fields);

}  // namespace skerry

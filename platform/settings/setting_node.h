// SPDX-License-Identifier: Apache-2.0
//
// Reads described structs from a YAML document whose scalars are all strings (config::parse_yaml_as_strings).
//
// A member may be a bool, a number, a string, a std::chrono::milliseconds, a Secret, a FilePath, a described enum, a
// type with `static Result<T> parse(string_view)` such as ByteSize, a boost::json::value, a described struct, or an
// optional, vector or string map of these. A described struct may have kRequiredFields and validate(), as in
// skerry/base/json.h; if it also has parse(), a string is its short form. A single value stands for a list of one, and
// a null value for a missing key. References such as ${NAME} are expanded in every scalar.
#pragma once

#include <chrono>
#include <concepts>
#include <filesystem>
#include <limits>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "platform/settings/setting_types.h"
#include "skerry/base/json.h"

namespace skerry::platform {

/// A position in the document. Only the first error is kept, so readers need no checks between steps.
class SettingNode {
 public:
  struct Document {
    std::filesystem::path folder;
    std::optional<Error> error = {};
  };

  SettingNode(Document& document, const boost::json::value& value, std::string path)
      : document_(&document), value_(&value), path_(std::move(path)) {}

  template <class T>
  void read(T& out) const;
  void read(bool& out) const;
  void read(double& out) const;
  void read(std::string& out) const { out = text(); }
  void read(std::chrono::milliseconds& out) const { take(parse_duration_setting(text()), out); }
  void read(Secret& out) const;
  void read(FilePath& out) const;
  void read(boost::json::value& out) const;

 private:
  template <class T>
  void read_struct(T& out) const;
  template <class T>
  void take(Result<T> parsed, T& out) const {
    if (!parsed) return refuse(parsed.error().message());
    out = *std::move(parsed);
  }

  std::string text() const;
  std::int64_t integer(std::int64_t min, std::uint64_t max) const;
  std::size_t enumerator(std::span<const char* const> names) const;
  bool is_mapping() const;
  std::vector<SettingNode> elements() const;
  std::vector<std::pair<std::string, SettingNode>> members() const;
  std::optional<SettingNode> member(std::string_view key, bool required) const;
  void expect_keys(std::span<const std::string_view> known) const;
  /// Reports an error of validate().
  void check(const Result<>& valid) const;
  void refuse(std::string_view problem) const;

  Document* document_;
  const boost::json::value* value_;
  std::string path_;
};

template <class T>
void SettingNode::read_struct(T& out) const {
  namespace mapping = skerry::internal;
  expect_keys(mapping::json_keys<T>());
  boost::mp11::mp_for_each<mapping::JsonMembers<T>>([&](auto descriptor) {
    const std::string_view key = mapping::json_key(decltype(descriptor)::name);
    if (const auto found = member(key, mapping::is_required<T>(key))) found->read(out.*descriptor.pointer);
  });
  if constexpr (requires { out.validate(); }) {
    if (!document_->error) check(std::as_const(out).validate());
  }
}

template <class T>
void SettingNode::read(T& out) const {
  namespace mapping = skerry::internal;
  if constexpr (std::integral<T>) {
    out = static_cast<T>(integer(std::numeric_limits<T>::min(), std::numeric_limits<T>::max()));
  } else if constexpr (mapping::DescribedEnum<T>) {
    out = mapping::enumerator_values<T>()[enumerator(mapping::enumerator_names<T>())];
  } else if constexpr (mapping::kIsOptional<T>) {
    out = typename T::value_type();
    read(*out);
  } else if constexpr (mapping::kIsVector<T>) {
    out.clear();
    for (const SettingNode& element : elements()) element.read(out.emplace_back());
  } else if constexpr (mapping::kIsStringMap<T>) {
    out.clear();
    for (const auto& [name, node] : members()) node.read(out[name]);
  } else if constexpr (requires { T::parse(std::string_view()); }) {
    if constexpr (mapping::DescribedStruct<T>) {
      if (is_mapping()) return read_struct(out);
    }
    take(T::parse(text()), out);
  } else {
    static_assert(mapping::DescribedStruct<T>, "this type needs a BOOST_DESCRIBE_STRUCT line or parse(string_view)");
    read_struct(out);
  }
}

/// `path` is the name of `section` in error messages. Files are relative to `folder`.
template <class T>
Result<T> read_described(const boost::json::value& section, std::string path, std::filesystem::path folder) {
  SettingNode::Document document{.folder = std::move(folder)};
  T settings{};
  SettingNode(document, section, std::move(path)).read(settings);
  if (document.error) return fail(*std::move(document.error));
  return settings;
}

}  // namespace skerry::platform

// SPDX-License-Identifier: Apache-2.0
#include "platform/settings/fields.h"

#include <fmt/format.h>

#include <algorithm>

#include "platform/settings/failed_checks.h"
#include "platform/settings/state/document_state.h"

namespace skerry::platform {
namespace {

/// A detail of a failed check: the path of a deferred value that it may depend on.
constexpr const char* kDoubtedBy = "doubted_by";

void describe_as(SettingShape& shape, SettingShape::Kind kind, std::string default_value) {
  shape.kind = kind;
  shape.default_value = std::move(default_value);
}

}  // namespace

Fields::Fields(const SettingValue& mapping)
    : mapping_(mapping),
      refusals_before_(mapping.document_->refusals),
      deferrals_before_(mapping.document_->deferrals.size()) {}

Fields::Fields(SettingShape& shape) : empty_(std::in_place), mapping_(empty_->root()), shape_(&shape) {}

Fields::~Fields() = default;

void Fields::use_defaults() { defaults_ = rules().defaults; }

void Fields::ignore_prefix(std::string_view prefix) {
  free_prefix_ = prefix;
  if (shape_ != nullptr) shape_->free_prefix = prefix;
}

void Fields::name(std::string_view name) {
  if (shape_ != nullptr) shape_->name = name;
}

SettingValue Fields::lookup(std::string_view key) const {
  SettingValue own = mapping_.child(key);
  if (own.is_written() || defaults_ == nullptr || !mapping_.is_mapping()) return own;
  return defaults_->child(key);
}

bool Fields::removes_default(std::string_view key) const {
  const SettingValue own = mapping_.child(key);
  return own.is_written() && !own.is_set() && defaults_ != nullptr && defaults_->child(key).is_set();
}

bool Fields::has_word(std::string_view key, std::string_view word) const { return lookup(key).written_text() == word; }

void Fields::declare_key(std::string_view key, std::string_view text) {
  keys_.push_back(key);
  if (shape_ != nullptr) shape_->parts.push_back({.key = std::string(key), .text = std::string(text)});
}

void Fields::describe_forms(std::vector<SettingShape> forms) {
  SettingShape& latest = shape_->parts.back();
  if (forms.size() > 1) {
    latest.kind = SettingShape::Kind::kEither;
    latest.parts = std::move(forms);
  } else if (!forms.empty()) {
    forms[0].key = latest.key;
    forms[0].text = latest.text;
    latest = std::move(forms[0]);
  }
}

const SettingValue* Fields::find(std::string_view key, std::string_view text) {
  declare_key(key, text);
  const SettingValue& value = latest_.emplace(lookup(key));
  if (!value.is_written() || (skips_empty_texts_ && value.is_text() && value.text().empty())) return nullptr;
  if (value.is_set()) {
    ++found_;
    return &value;
  }
  if (rules().needs_values && !(rules().guards_access && removes_default(key))) {
    value.refuse("the key has no value; give it one or remove it");
  } else if (!removes_default(key)) {
    // Typically a template variable that came out empty, which can leave a route open or shorten a retention.
    value.warn("the key has no value, so it is ignored; give it one or remove it");
  }
  return nullptr;
}

void Fields::miss(std::string_view key) {
  if (shape_ != nullptr) shape_->parts.back().is_required = true;
  missing_.push_back(key);
}

std::uint64_t Fields::size_or(std::string_view key, std::uint64_t usual, std::uint64_t max, std::string_view text) {
  ByteSize size{usual};
  const SettingValue* found = find(key, text);
  if (shape_ != nullptr) describe_scalar(shape_->parts.back(), size);
  if (found == nullptr) return usual;
  if (const std::optional<std::uint64_t> count = found->as_count()) {
    size.value = *count;
  } else {
    found->read(size);
  }
  if (size.value > max) found->refuse(fmt::format("expected at most {} bytes", max));
  return size.value;
}

std::optional<std::chrono::milliseconds> Fields::duration_or(std::string_view key, std::string_view milliseconds_key,
                                                             std::optional<std::chrono::milliseconds> usual,
                                                             std::string_view text) {
  // Either key of the mapping itself overrides both keys of the defaults.
  const bool is_own = mapping_.child(key).is_written() || mapping_.child(milliseconds_key).is_written();
  const bool has_default =
      defaults_ != nullptr && (defaults_->child(key).is_set() || defaults_->child(milliseconds_key).is_set());
  const auto add_spelling = [&](std::string_view spelling, auto& value, std::string_view meaning) {
    if (!is_own || !has_default || mapping_.child(spelling).is_set()) return add(spelling, value, meaning);
    declare_key(spelling, meaning);
    return false;
  };
  const bool has_unit = add_spelling(key, usual, text);
  if (has_unit && (usual->count() == 0 || !std::in_range<std::uint32_t>(usual->count()))) {
    lookup(key).refuse("expected 1ms to 49d");
  }
  std::optional<std::uint32_t> count;
  if (!add_spelling(milliseconds_key, count, fmt::format("`{}` as a number of milliseconds.", key))) return usual;
  if (has_unit) lookup(milliseconds_key).refuse(fmt::format("conflicts with `{}`; keep one of them", key));
  if (count == 0U) lookup(milliseconds_key).refuse("expected at least 1");
  return std::chrono::milliseconds(*count);
}

void Fields::check(Result<> outcome) {
  if (outcome) return;
  const Error failure = std::move(outcome).error();
  // A check may depend on any deferred value that was read before it, except on a secret of an inner mapping.
  const std::string prefix = mapping_.child("").path_;
  std::string doubt;
  for (const DeferredValue& value : std::span(mapping_.document_->deferrals).subspan(deferrals_before_)) {
    const bool is_inner = value.path.starts_with(prefix) && value.path.find('.', prefix.size()) != std::string::npos;
    // Valid mappings fail their checks without their own secret.
    if (value.is_secret && !is_inner) return;
    if (!value.is_secret) doubt = value.path;
  }
  for (Error& error : FailedChecks::listed_in(failure)) {
    failed_checks_.push_back(std::move(error).with_detail(kDoubtedBy, doubt));
  }
}

void Fields::refuse(std::string_view key, std::string_view problem) { check(fail(invalid_field(key, problem))); }

void Fields::finish(bool accepts_true) {
  std::vector<std::string_view> meant;
  if (!accepts_true || mapping_.as_switch() != true) {
    meant = mapping_.expect_keys(keys_, advice_, free_prefix_);
    if (mapping_.is_set() && !mapping_.is_mapping()) return;
  }
  if (defaults_ != nullptr) defaults_->expect_keys(keys_, advice_);
  for (const std::string_view key : missing_) {
    if (std::ranges::count(meant, key) == 0) mapping_.child(key).refuse("this field is required");
  }
  // After a mistake or a deferred value, a check counts only if it is about a value that was read.
  const bool has_deferred = mapping_.document_->deferrals.size() > deferrals_before_;
  const bool has_mistakes = mapping_.document_->refusals > refusals_before_;
  std::erase_if(failed_checks_, [&](const Error& error) {
    const std::string field(error.detail("field"));
    const SettingValue value = lookup(field.substr(0, field.find_first_of(".[")));
    return (has_mistakes || has_deferred) && !(value.is_set() && value.is_sound());
  });
  for (const Error& error : failed_checks_) {
    const std::string doubt(error.detail(kDoubtedBy));
    if (doubt.empty()) {
      mapping_.refuse(error);
    } else {
      warn(fmt::format("{}, unless a reference such as that in {} makes it valid; run `skerry check` to find out",
                       error.message(), doubt));
    }
  }
}

void describe_scalar(SettingShape& shape, bool value) {
  describe_as(shape, SettingShape::Kind::kBoolean, fmt::format("{}", value));
}

void describe_scalar(SettingShape& shape, double value) {
  describe_as(shape, SettingShape::Kind::kNumber, fmt::format("{}", value));
}

void describe_scalar(SettingShape& shape, const std::string& value) {
  describe_as(shape, SettingShape::Kind::kString, value);
}

void describe_scalar(SettingShape& shape, std::chrono::milliseconds value) {
  describe_as(shape, SettingShape::Kind::kDuration, duration_setting_text(value));
}

void describe_scalar(SettingShape& shape, ByteSize value) {
  describe_as(shape, SettingShape::Kind::kSize, value.text());
}

void describe_scalar(SettingShape& shape, const Secret&) { describe_as(shape, SettingShape::Kind::kSecret, {}); }

void describe_scalar(SettingShape& shape, const FilePath& value) {
  describe_as(shape, SettingShape::Kind::kPath, value.value);
}

}  // namespace skerry::platform

// SPDX-License-Identifier: Apache-2.0
//
// The functions of templates. All templates have Go's predefined ones and those that Prometheus adds; a dialect adds
// its own.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "platform/collector/metrics/series_storage.h"
#include "platform/collector/templates/template_value.h"
#include "skerry/base/result.h"

namespace skerry::platform::collector {

inline constexpr std::size_t kMaxTemplateOutputBytes = 64 * 1024;
inline constexpr std::size_t kMaxTemplateSteps = 100'000;

/// What the functions know about the evaluation.
struct TemplateEnvironment {
  Timestamp time = 0;
  std::string external_url = {};
  /// Evaluates PromQL to a list of samples. If null, `query` fails.
  std::function<Result<TemplateValue>(const std::string&)> query = nullptr;
  /// The log line that is being formatted, and its time.
  std::string_view line = {};
  TemplateTime line_time = {};
  /// For replacing the matches of a regular expression, whose time the steps do not bound.
  std::chrono::steady_clock::time_point deadline = std::chrono::steady_clock::time_point::max();
};

struct TemplateDialect;

/// Arguments whose types have been checked against the function's signature.
struct TemplateCall {
  std::span<const TemplateValue> arguments;
  const TemplateEnvironment& environment;
  /// A function may stop once its result is longer than this, since that is an error.
  std::size_t max_bytes = kMaxTemplateOutputBytes;

  const std::string& text(std::size_t index) const { return *arguments[index].as<std::string>(); }
  double number(std::size_t index) const { return *arguments[index].as<double>(); }
  const TemplateTime& time(std::size_t index) const { return *arguments[index].as<TemplateTime>(); }
  const std::vector<TemplateValue>& list(std::size_t index) const {
    return **arguments[index].as<TemplateValue::List>();
  }
};

struct TemplateFunction {
  std::string_view name;
  /// One letter per argument: s is a string, n a number or its text, l a list, t a time, and a anything. A final *
  /// allows more.
  std::string_view signature;
  Result<TemplateValue> (*call)(const TemplateCall&);
};

struct TemplateDialect {
  std::span<const TemplateFunction> functions = {};
  /// Calls a method of a map or a list. The result is empty if there is no such method.
  std::optional<Result<TemplateValue>> (*call_method)(const TemplateValue& value, std::string_view name,
                                                      std::span<const TemplateValue> arguments) = nullptr;
  /// The size limit of the output, and of every string on the way to it.
  std::size_t max_bytes = kMaxTemplateOutputBytes;
  /// Each action, operand and loop iteration is a step, and so is each KiB and each label that is passed on.
  std::size_t max_steps = kMaxTemplateSteps;
  /// Whether a longer output is cut instead of being an error.
  bool cuts_output = false;

  /// Null if there is none. `and` and `or` are not functions, because they do not evaluate all their arguments.
  const TemplateFunction* find(std::string_view name) const;
  /// Fails with INVALID_ARGUMENT for the wrong number or types of arguments. Precondition: the function exists.
  Result<TemplateValue> call(std::string_view name, std::span<const TemplateValue> arguments,
                             const TemplateEnvironment& environment) const;
};

/// Like Go's Regexp.ReplaceAllString. Keeps to the limits of the call.
Result<TemplateValue> replace_matches(const std::string& pattern, const std::string& text, std::string_view replacement,
                                      const TemplateCall& call);
std::string url_query_escaped(std::string_view text);
void append_html_escaped(std::string& out, std::string_view text);

}  // namespace skerry::platform::collector

// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/error_format.h"

#include <optional>

#include "skerry/base/internal/field_errors.h"
#include "skerry/http/head.h"
#include "skerry/http/http_error.h"
#include "skerry/http/transport/trace.h"

namespace skerry::http {
namespace {

struct FieldProblem {
  std::string field;
  std::string detail;
};
BOOST_DESCRIBE_STRUCT(FieldProblem, (), (field, detail))

struct ProblemDetails {
  std::string type = "about:blank";
  std::string title;
  int status = 0;
  std::string detail;
  std::string code;
  std::optional<std::string> reason = {};
  std::optional<std::vector<FieldProblem>> errors = {};
  std::string trace_id;
};
BOOST_DESCRIBE_STRUCT(ProblemDetails, (), (type, title, status, detail, code, reason, errors, trace_id))

ProblemDetails problem_details_of(const Error& error) {
  ProblemDetails problem{.title = std::string(reason_phrase(status_of(error))),
                         .status = status_of(error),
                         .detail = error.message(),
                         .code = std::string(code_name(error.code())),
                         .trace_id = current_trace_id()};
  if (const std::string_view type = error.detail("problem_type"); !type.empty()) problem.type = type;
  if (const std::string_view reason = error.detail("reason"); !reason.empty()) problem.reason = reason;
  for (auto& [field, message] : skerry::internal::field_errors(error)) {
    if (!problem.errors) problem.errors.emplace();
    problem.errors->push_back({std::move(field), std::move(message)});
  }
  return problem;
}

}  // namespace

ErrorFormat problem_details(ErrorFormatOptions options) {
  ErrorFormat format = error_format(problem_details_of, options);
  format.content_type = "application/problem+json";
  return format;
}

std::map<std::string, std::vector<std::string>> messages_by_field(const Error& error, std::string_view other_key) {
  std::map<std::string, std::vector<std::string>> messages;
  for (auto& [field, message] : skerry::internal::field_errors(error)) messages[field].push_back(std::move(message));
  if (messages.empty()) messages[std::string(other_key)].push_back(error.message());
  return messages;
}

}  // namespace skerry::http

// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/internal/error_responses.h"

#include <utility>

#include "skerry/async/panic.h"
#include "skerry/base/internal/field_errors.h"
#include "skerry/base/json_writer.h"
#include "skerry/http/error_format.h"
#include "skerry/http/internal/client_error.h"
#include "skerry/http/internal/task_local.h"
#include "skerry/http/limit.h"
#include "skerry/http/server/connection.h"
#include "skerry/http/transport/error_fields.h"
#include "skerry/http/transport/trace.h"

namespace skerry::http::internal {
namespace {

// Written without a JSON tree, because an overloaded service sends little else.
Response standard_error_response(const Error& error) {
  JsonWriter body;
  body.begin_object().key("error").begin_object();
  body.key("code").value(code_name(error.code())).key("message").value(error.message());
  if (const auto field = error.detail("field"), reason = error.detail("reason"); !field.empty() || !reason.empty()) {
    body.key("details").begin_object();
    if (!field.empty()) body.key("field").value(field);
    if (!reason.empty()) body.key("reason").value(reason);
    body.end_object();
  }
  if (const auto fields = skerry::internal::field_errors(error); fields.size() > 1) {
    body.key("fields").begin_array();
    for (const auto& [field, message] : fields) {
      body.begin_object().key("field").value(field).key("message").value(message).end_object();
    }
    body.end_array();
  }
  body.key("trace_id").value(current_trace_id()).end_object().end_object();
  return json(std::move(body).text(), status_of(error));
}

Response formatted_error_response(const ErrorFormat& format, Error error) {
  if (status_of(error) == 400 && error.detail(kStatusDetail).empty()) {
    error = with_status(std::move(error), format.options.invalid_status);
  }
  // The server also calls this while it handles a panic.
  try {
    Response response(status_of(error), format.write(error));
    (void)response.headers.set("content-type", format.content_type);
    return response;
  } catch (...) {
    log_failure(Error::internal("the error format panicked: {}", panic_message(std::current_exception())));
    return standard_error_response(error);
  }
}

Response mapped_error_response(const ErrorAnswer& answer, const Error& cause) {
  const Error error = error_for_client(cause);
  count_limit_of(error);
  Response response = answer(error);
  add_error_fields(response.headers, error);
  return response;
}

Task<> produce_in_format(const ErrorFormat* format, BodyProducer producer, BodyWriter body) {
  TaskLocal<const ErrorFormat*> current(format);
  co_await producer(std::move(body));
}

}  // namespace

Response error_response_in(const ErrorFormat* format, const Error& error) {
  if (error.has_private_message()) return error_response_in(format, error_for_client(error));
  count_limit_of(error);
  Response response = format != nullptr ? formatted_error_response(*format, error) : standard_error_response(error);
  add_error_fields(response.headers, error);
  return response;
}

const ErrorFormat* current_error_format() {
  const ErrorFormat* const* format = TaskLocal<const ErrorFormat*>::find();
  return format != nullptr ? *format : nullptr;
}

Task<Response> handle_in_format(const ErrorFormat* format, Handler handler, Request request) {
  TaskLocal<const ErrorFormat*> current(format);
  try {
    Result<Response> response = co_await handler(std::move(request)).result();
    if (!response) co_return error_response_in(format, error_for_client(response.error()));
    // Such a producer may still answer with an error, as a streaming gRPC method does over JSON.
    if (response->producer && response->defer_head) {
      response->producer = [format, producer = std::move(response->producer)](BodyWriter body) mutable {
        return produce_in_format(format, std::move(producer), std::move(body));
      };
    }
    co_return *std::move(response);
  } catch (...) {
    if (RunningHandler* running = TaskLocal<RunningHandler>::find()) *running->panic_format = format;
    std::rethrow_exception(std::current_exception());
  }
}

Task<Response> with_errors_mapped(const ErrorAnswer* answer, Task<Response> handled) {
  TaskLocal<const ErrorAnswer*> current(answer);
  Result<Response> response = co_await handled.result();
  if (response) co_return *std::move(response);
  co_return mapped_error_response(*answer, response.error());
}

Response propagated_error_response(const Error& error) {
  const ErrorAnswer* const* answer = TaskLocal<const ErrorAnswer*>::find();
  return answer != nullptr ? mapped_error_response(**answer, error) : error_response(error_for_client(error));
}

}  // namespace skerry::http::internal

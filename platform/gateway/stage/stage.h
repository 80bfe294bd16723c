// SPDX-License-Identifier: Apache-2.0
//
// A Stage is one step of a request's way through the gateway; features.cc lists them in order. It responds, fails, or
// passes the request on. A stage that does not look at the response need not be a coroutine:
//
//   Task<http::Response> handle(RequestContext* context, Next next) const override {
//     if (!context->identity) return respond_with(Error::unauthenticated("sign in first"));
//     return next(context);
//   }
#pragma once

#include <memory>

#include "platform/gateway/stage/request_context.h"

namespace skerry::platform::gateway {

class Stage;
using StagePtr = std::shared_ptr<const Stage>;

/// The rest of the chain. Valid as long as the request's context.
class Next {
 public:
  explicit Next(const StagePtr* stages) : stages_(stages) {}

  /// Runs the remaining stages and propagates their error.
  Task<http::Response> operator()(RequestContext* context) const;
  /// Like operator(), but converts an error with RequestContext::error_response().
  Task<http::Response> respond(RequestContext* context) const;

 private:
  const StagePtr* stages_;
};

class Stage {
 public:
  virtual ~Stage() = default;
  /// Called concurrently on all workers. The context outlives the task, and keeps the stage alive.
  virtual Task<http::Response> handle(RequestContext* context, Next next) const = 0;
};

inline Task<http::Response> Next::operator()(RequestContext* context) const {
  return (*stages_)->handle(context, Next(stages_ + 1));
}

/// For a stage that is not a coroutine.
Task<http::Response> respond_with(http::Response response);
Task<http::Response> respond_with(Error error);

}  // namespace skerry::platform::gateway

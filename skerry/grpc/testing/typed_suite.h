// SPDX-License-Identifier: Apache-2.0
//
// The fixture for typed tests: the test service and a client, in-process or over the network. Tests are parameterized
// by transport and do not depend on which one they get.
#pragma once

#include <gtest/gtest.h>

#include <functional>
#include <memory>
#include <string>

#include "skerry/async/runtime.h"
#include "skerry/async/scope.h"
#include "skerry/async/sleep.h"
#include "skerry/grpc/testing/echo_service.h"
#include "skerry/testing/eventually.h"

namespace skerry::grpc {

/// A client and the implementation behind it.
struct EchoSetup {
  std::shared_ptr<testing::EchoService> client;
  std::shared_ptr<testing::EchoImplementation> implementation;
};

using EchoBody = std::function<Task<>(EchoSetup setup)>;

struct EchoTransport {
  std::string name;
  /// Starts the service, runs the body in a task and stops the service.
  std::function<Task<>(EchoBody body)> run;
};

/// All transports. Every test runs over each one.
std::vector<EchoTransport> echo_transports();

inline testing::EchoRequest echo_request(std::string text) {
  testing::EchoRequest request;
  request.set_text(std::move(text));
  return request;
}

/// Much shorter than the delay of a slow request, so that a call cannot pass for cancelled by running to completion.
inline constexpr testing::EventuallyOptions kShortWait{.timeout = std::chrono::seconds(10)};

/// A test over every transport.
class GrpcTyped : public ::testing::TestWithParam<EchoTransport> {
 protected:
  void run(EchoBody body) {
    Runtime runtime({.workers = 1});
    const Result<> outcome = runtime.run([&] { return GetParam().run(std::move(body)); });
    EXPECT_TRUE(outcome) << outcome.error().to_string();
  }
};

}  // namespace skerry::grpc

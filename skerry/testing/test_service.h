// SPDX-License-Identifier: Apache-2.0
//
// TestService runs a Service inside a test: on its own threads, on free loopback ports, with a temporary data
// directory, and without a registry, a broker, argv or signals. Its calls block, and it works with any test framework.
// Link skerry::testing_service.
//
//   skerry::testing::TestService todo("todo", set_up_todo);
//   http::Response created = todo.post("/todos", R"({"title":"buy milk"})");
//   Result<> handled = todo.deliver("payments", Paid{.todo_id = "t1"});
//   std::vector<Done> done = todo.wait_for_events<Done>("todos", 1);
//
// A call throws std::runtime_error if the service does not start, has stopped, or does not respond in time.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "skerry/events/service_bus.h"
#include "skerry/service/service.h"
#include "skerry/telemetry/span_data.h"
#include "skerry/testing/http.h"

namespace skerry::testing {

struct TestServiceOptions {
  /// Standard options and the service's own flags, such as {"--database", url}. With "--kafka", events go through that
  /// broker, and the functions for events below cannot be used. Pass "--data" to keep data between two runs.
  std::vector<std::string> arguments = {};
  /// The variables that options and flags see instead of the process's, such as SKERRY_SERVICE_CONFIG.
  std::map<std::string, std::string> environment = {};
  /// The limit for each call and each wait.
  std::chrono::milliseconds timeout = std::chrono::seconds(60);
  /// Sets the clock before the service starts, in RFC 3339: "2030-01-07T06:00:00+08:00". See advance_clock().
  std::string start_time = {};
  /// Replaces the server of each named ApiClient (skerry/service/api_client.h) by a handler, which may be called
  /// concurrently and cannot stream its response. The client then needs neither a URL nor a key. The name "*" stands
  /// for all other clients. A handler gets every request with its whole path, such as /v1/charges/c1. For several
  /// routes, pass the handler() of an http::Routes. The call has no client span, but its timeouts, retries and errors
  /// work as usual.
  std::map<std::string, http::RouteHandler> apis = {};
};

/// Use it from one thread, and not from a task.
class TestService {
 public:
  /// Calls `set_up`, which does what main() does between creating the Service and run(), and waits until the service
  /// listens. Handlers must not refer to the local variables of `set_up`.
  TestService(std::string name, const std::function<void(Service&)>& set_up, TestServiceOptions options = {});
  /// Shuts the service down gracefully.
  ~TestService();
  TestService(const TestService&) = delete;
  TestService& operator=(const TestService&) = delete;

  Service& app();
  /// The service port, as "127.0.0.1:41234".
  const std::string& address() const;

  /// Sends a request from make_request over the network, and reads the whole response. Follows no redirects.
  http::Response send(http::Request request);
  http::Response get(std::string target, const TestHeaders& headers = {});
  http::Response del(std::string target, const TestHeaders& headers = {});
  /// These send JSON unless `headers` has another content-type.
  http::Response post(std::string target, std::string body = {}, const TestHeaders& headers = {});
  http::Response put(std::string target, std::string body = {}, const TestHeaders& headers = {});
  http::Response patch(std::string target, std::string body = {}, const TestHeaders& headers = {});

  /// Runs function(), which returns a Task, on the service's runtime. A panic is rethrown here.
  template <class F, class T = typename std::invoke_result_t<F&>::value_type>
  Result<T> run(F function) {
    std::optional<Result<T>> result;
    Result<> ran = run_task([&]() -> Task<> { result.emplace(co_await function().result()); });
    if (!ran) return fail(std::move(ran));
    return *std::move(result);
  }

  /// Calls a unary gRPC method over the network, as in call(&GreeterService::Greet, request).
  template <grpc::Service S, class Request, class Response>
  Result<Response> call(Task<Response> (S::*method)(Request), std::type_identity_t<Request> request) {
    const std::unique_ptr<S> service = client<S>();
    return run([&] { return ((*service).*method)(std::move(request)); });
  }
  /// A gRPC client for use inside run(). It must not outlive this object.
  template <grpc::Service S>
  std::unique_ptr<S> client() {
    return grpc::make_client<S>(channel());
  }

  /// Gives an event to the service's subscriptions, and returns when it has been handled. Events with the same
  /// `options.id` are duplicates. Errors: see events::ServiceBus::deliver. It uses the real inbox, ordering and
  /// transactions, but retries without delays. What the service publishes also reaches its own subscriptions.
  template <events::EventMessage M>
  Result<> deliver(std::string topic, const M& message, std::string key = {}, events::PublishOptions options = {}) {
    options.topic = std::move(topic);
    Result<events::OutgoingEvent> event = events::make_event(message, "test", std::move(key), std::move(options));
    if (!event) return fail(std::move(event));
    return deliver(events::internal::to_record(*std::move(event)));
  }
  Result<> deliver(kafka::Record record);

  /// All events that the service has published to the topic, including every one whose transaction has committed.
  std::vector<events::CloudEvent> published(std::string_view topic);
  /// Those of type T.
  template <events::EventMessage T>
  std::vector<T> published(std::string_view topic) {
    return wait_for_events<T>(topic, 0);
  }
  /// Like published(), but first waits until there are at least `count`.
  template <events::EventMessage T>
  std::vector<T> wait_for_events(std::string_view topic, std::size_t count) {
    std::vector<T> messages;
    for (const events::CloudEvent& event : events_of(topic, events::event_type<T>(), count)) {
      Result<T> message = events::internal::parse<T>(event);
      if (!message) give_up(message.error());
      messages.push_back(*std::move(message));
    }
    return messages;
  }

  /// Moves the clock forwards, and waits for each job, task in memory and retry that is due on the way. The clock
  /// keeps ticking. It is that of system_now(), jobs, tokens, caches in memory, and delayed tasks and events; sleeps
  /// and timeouts do not follow it. The whole process shares it, until the last TestService is destroyed. Other
  /// services see the move as a jump. Delayed events arrive shortly afterwards, so use wait_for_events(). Rate limits,
  /// certificates, Redis, brokers and the time functions of SQL keep the real time.
  void advance_clock(std::chrono::milliseconds by);
  /// Like advance_clock(), but in one step, so that jobs miss their runs as if the service had been down.
  void jump_clock(std::chrono::milliseconds by);
  /// Calls the handler of a job once, apart from its schedule and history, and returns its result.
  Result<> run_job(std::string name);

  /// The service's finished spans. A request's span may end after its response has arrived.
  const std::vector<telemetry::SpanData>& spans();
  /// Waits for the first span with this name.
  telemetry::SpanData wait_for_span(std::string_view name);

 private:
  struct State;

  void start();
  /// Returns the time until the next job or task is due.
  std::chrono::milliseconds wait_for_jobs();
  Result<> run_task(std::function<Task<>()> task);
  std::shared_ptr<grpc::Channel> channel();
  http::Response send_json(std::string method, std::string target, std::string body, const TestHeaders& headers);
  /// An empty type matches all.
  std::vector<events::CloudEvent> events_of(std::string_view topic, std::string_view type, std::size_t count);
  [[noreturn]] void give_up(const Error& error);

  std::unique_ptr<State> state_;
};

}  // namespace skerry::testing

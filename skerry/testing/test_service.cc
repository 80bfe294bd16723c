// SPDX-License-Identifier: Apache-2.0
#include "skerry/testing/test_service.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <condition_variable>
#include <exception>
#include <mutex>
#include <set>
#include <stdexcept>
#include <thread>

#include "skerry/async/recover.h"
#include "skerry/async/timeout.h"
#include "skerry/base/internal/clock_shift.h"
#include "skerry/base/internal/rfc3339.h"
#include "skerry/disk/temporary_directory.h"
#include "skerry/http/internal/refused_calls.h"
#include "skerry/service/internal/embedding.h"
#include "skerry/service/internal/service_jobs.h"
#include "skerry/testing/eventually.h"

namespace skerry::testing {
namespace {

// The system clock overflows soon after.
constexpr std::chrono::sys_days kLatestTestDay = std::chrono::year(2200) / 1 / 1;

std::chrono::milliseconds time_from_now(std::chrono::sys_seconds time) {
  return time - std::chrono::floor<std::chrono::milliseconds>(system_now());
}

Result<> check_move(std::chrono::milliseconds by) {
  if (by.count() >= 0 && by <= time_from_now(kLatestTestDay)) return {};
  return fail(Error::invalid_argument("the clock moves only forwards, up to the year 2200; got {} ms", by.count()));
}

Task<bool> is_outbox_empty(events::ServiceBus& bus) {
  if (bus.options().database == nullptr) co_return true;
  co_return (co_await bus.outbox().backlog()).events == 0;
}

Task<http::Response> call_mock(http::Handler mock, http::Request request) {
  http::Response response = co_await call_handler(std::move(mock), std::move(request));
  if (response.producer) co_return Error::unimplemented("a handler in TestServiceOptions::apis cannot stream");
  http::internal::RefusedCalls::note(response.status);
  co_return std::move(response);
}

}  // namespace

struct TestService::State {
  ~State() {
    if (!thread.joinable()) return;
    app->stop();
    thread.join();
  }

  /// Makes a change under the mutex and wakes the test's thread.
  void announce(const std::function<void()>& change) {
    const std::lock_guard lock(mutex);
    change();
    changed.notify_all();
  }

  std::chrono::milliseconds timeout{};
  skerry::internal::MovableClock clock;
  disk::TemporaryDirectory data;
  std::mutex mutex;
  std::condition_variable changed;
  // Guarded by the mutex.
  bool started = false;
  bool exited = false;
  std::optional<Error> failure;
  std::vector<kafka::Record> records;
  std::set<std::string> undeclared_apis;
  std::function<Task<std::chrono::milliseconds>()> queues_idle_time;

  std::vector<telemetry::SpanData> spans;
  std::unique_ptr<Service> app;
  // The clients are destroyed after the runtime has ended.
  http::Client client{[] {
    http::ClientOptions options;
    options.redirects.max = 0;
    return options;
  }()};
  std::shared_ptr<grpc::Channel> channel;
  std::thread thread;
};

TestService::TestService(std::string name, const std::function<void(Service&)>& set_up, TestServiceOptions options)
    : state_(std::make_unique<State>()) {
  State& state = *state_;
  state.timeout = options.timeout;
  // The caller's variables and arguments override these.
  options.environment.insert({{"SKERRY_DATA", state.data.path().string()},
                              {"SKERRY_ETCD", "none"},
                              {"SKERRY_KAFKA", "none"},
                              {"SKERRY_WORKERS", "2"},
                              {"SKERRY_LOG_LEVEL", "warning"},
                              {"OTEL_EXPORTER_OTLP_ENDPOINT", "none"},
                              {"OTEL_TRACES_SAMPLER", "always_on"}});
  const auto keep_failure = [&state](const Error& error) { state.announce([&] { state.failure = error; }); };
  skerry::internal::Embedding embedding{std::move(options.arguments), std::move(options.environment), keep_failure};
  embedding.on_memory_queues = [&state](const auto& ask) { state.announce([&] { state.queues_idle_time = ask; }); };
  for (const auto& [api, mock] : options.apis) state.undeclared_apis.insert(api);
  state.undeclared_apis.erase("*");
  embedding.mock_of_api = [&state, mocks = std::move(options.apis)](const std::string& api) -> http::Handler {
    const auto mock = mocks.find(mocks.contains(api) ? api : "*");
    if (mock == mocks.end()) return nullptr;
    state.announce([&] { state.undeclared_apis.erase(api); });
    return std::bind_front(call_mock, http::RouteHandler(mock->second).take());
  };
  state.app = std::make_unique<Service>(std::move(name), std::move(embedding));
  state.app->telemetry().spans().open();
  state.app->events()->use_memory(
      [&state](kafka::Record record) { state.announce([&] { state.records.push_back(std::move(record)); }); });
  if (!options.start_time.empty()) {
    const std::optional<Rfc3339Time> time = parse_rfc3339(options.start_time);
    if (!time || time->whole < std::chrono::sys_seconds() || time->whole > kLatestTestDay) {
      give_up(Error::invalid_argument("start_time: expected a time from 1970 to 2199, such as 2030-01-07T06:00:00Z"));
    }
    state.clock.move(time_from_now(time->whole) + std::chrono::floor<std::chrono::milliseconds>(time->fraction));
  }
  set_up(*state.app);
  start();
}

TestService::~TestService() = default;

void TestService::start() {
  State& state = *state_;
  state.app->background("test", [&state]() -> Task<> {
    state.announce([&] { state.started = true; });
    co_return;
  });
  state.thread = std::thread([&state] {
    try {
      state.app->run();
    } catch (...) {
      state.announce([&] { state.failure = Error::internal("panic: {}", panic_message(std::current_exception())); });
    }
    state.announce([&] { state.exited = true; });
  });
  std::unique_lock lock(state.mutex);
  state.changed.wait_for(lock, state.timeout, [&] { return state.started || state.exited; });
  if (state.started && !state.undeclared_apis.empty()) {
    give_up(Error::invalid_argument("apis: the service has no ApiClient named \"{}\"", *state.undeclared_apis.begin()));
  }
  if (state.started) return;
  give_up(state.failure.value_or(Error::deadline_exceeded("it did not start within {} ms", state.timeout.count())));
}

void TestService::give_up(const Error& error) {
  throw std::runtime_error(fmt::format("TestService {}: {}", state_->app->name(), error.to_string()));
}

Service& TestService::app() { return *state_->app; }
const std::string& TestService::address() const { return state_->app->address(); }

std::shared_ptr<grpc::Channel> TestService::channel() {
  if (state_->channel == nullptr) state_->channel = grpc::Channel::create(address());
  return state_->channel;
}

Result<> TestService::run_task(std::function<Task<>()> task) {
  State& state = *state_;
  bool done = false;
  Result<> result;
  std::exception_ptr panic;
  // The references are used only while this thread waits: a task that has not run when the service exits never will.
  state.app->background("test", [&]() -> Task<> {
    // The test's own calls are not among the service's spans.
    const telemetry::AttachTelemetry none(telemetry::Telemetry::none());
    auto ended = co_await recovered(with_timeout(state.timeout, task())).result();
    if (!ended) {
      result = fail(std::move(ended).error());
    } else if (!*ended) {
      panic = ended->error().exception;
    }
    state.announce([&] { done = true; });
  });
  std::unique_lock lock(state.mutex);
  state.changed.wait(lock, [&] { return done || state.exited; });
  if (!done) give_up(state.failure.value_or(Error::unavailable("the service has stopped")));
  if (panic) std::rethrow_exception(panic);
  return result;
}

http::Response TestService::send(http::Request request) {
  request.authority = address();
  request.scheme = "http";
  Result<http::Response> answered = run([&]() -> Task<http::Response> {
    http::Response response = co_await state_->client.send(std::move(request));
    response.body = http::Body(co_await response.body.read_all(kMaxStreamedResponseBytes));
    co_return std::move(response);
  });
  if (!answered) give_up(answered.error());
  return *std::move(answered);
}

http::Response TestService::send_json(std::string method, std::string target, std::string body,
                                      const TestHeaders& headers) {
  http::Request request = make_request(std::move(method), std::move(target), headers, std::move(body));
  if (!request.headers.get("content-type")) request.headers.add_validated("content-type", "application/json");
  return send(std::move(request));
}

http::Response TestService::get(std::string target, const TestHeaders& headers) {
  return send(make_request("GET", std::move(target), headers));
}
http::Response TestService::del(std::string target, const TestHeaders& headers) {
  return send(make_request("DELETE", std::move(target), headers));
}
http::Response TestService::post(std::string target, std::string body, const TestHeaders& headers) {
  return send_json("POST", std::move(target), std::move(body), headers);
}
http::Response TestService::put(std::string target, std::string body, const TestHeaders& headers) {
  return send_json("PUT", std::move(target), std::move(body), headers);
}
http::Response TestService::patch(std::string target, std::string body, const TestHeaders& headers) {
  return send_json("PATCH", std::move(target), std::move(body), headers);
}

Result<> TestService::deliver(kafka::Record record) {
  return run([&]() -> Task<> {
    const telemetry::AttachTelemetry attached(app().telemetry());
    co_await app().events()->deliver(std::move(record));
  });
}

std::vector<events::CloudEvent> TestService::published(std::string_view topic) { return events_of(topic, "", 0); }

std::vector<events::CloudEvent> TestService::events_of(std::string_view topic, std::string_view type,
                                                       std::size_t count) {
  events::ServiceBus& bus = *app().events();
  if (bus.bus() != nullptr) give_up(Error::failed_precondition("the service uses a broker; read the events there"));
  std::vector<events::CloudEvent> found;
  const auto has_enough = [&] {
    found.clear();
    const std::lock_guard lock(state_->mutex);
    for (const kafka::Record& record : state_->records) {
      if (record.topic != topic) continue;
      Result<events::CloudEvent> event = events::decode_event(record.headers, record.value.value_or(""));
      if (event && (type.empty() || event->type == type)) found.push_back(*std::move(event));
    }
    return found.size() >= count;
  };
  Result<> waited = run([&]() -> Task<> {
    co_await eventually([&bus] { return is_outbox_empty(bus); }, {.timeout = state_->timeout});
    co_await eventually(has_enough, {.timeout = state_->timeout});
  });
  if (waited) return found;
  give_up(std::move(waited).error().annotate(
      fmt::format("expected {} events of type {} in {}, got {}", count, type, topic, found.size())));
}

std::chrono::milliseconds TestService::wait_for_jobs() {
  auto idle = std::chrono::milliseconds::max();
  skerry::internal::ServiceJobs* jobs = skerry::internal::ServiceJobs::of(app());
  std::unique_lock lock(state_->mutex);
  const auto queues_idle_time = state_->queues_idle_time;
  lock.unlock();
  if (jobs == nullptr && !queues_idle_time) return idle;
  Result<> waited = run([&] {
    return eventually(
        [&]() -> Task<bool> {
          idle = std::chrono::milliseconds::max();
          if (jobs != nullptr) idle = co_await jobs->idle_time();
          if (queues_idle_time) idle = std::min(idle, co_await queues_idle_time());
          co_return idle.count() > 0;
        },
        {.timeout = state_->timeout});
  });
  if (!waited) give_up(std::move(waited).error().annotate("waiting for the running jobs and tasks to end"));
  return idle;
}

void TestService::advance_clock(std::chrono::milliseconds by) {
  if (const Result<> valid = check_move(by); !valid) give_up(valid.error());
  const auto deadline = steady_now() + state_->timeout;
  // The time that the jobs take is part of the move.
  const auto target = system_now() + by;
  for (bool arrived = false; !arrived;) {
    if (steady_now() > deadline) give_up(Error::deadline_exceeded("too many runs are due; use jump_clock()"));
    const std::chrono::milliseconds idle = wait_for_jobs();
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(target - system_now());
    arrived = left <= idle;
    state_->clock.move(std::clamp(left, std::chrono::milliseconds(0), idle));
  }
  wait_for_jobs();
}

void TestService::jump_clock(std::chrono::milliseconds by) {
  if (const Result<> valid = check_move(by); !valid) give_up(valid.error());
  wait_for_jobs();
  state_->clock.move(by);
  wait_for_jobs();
}

Result<> TestService::run_job(std::string name) {
  skerry::internal::ServiceJobs* jobs = skerry::internal::ServiceJobs::of(app());
  if (jobs == nullptr) return fail(Error::not_found("{} has no jobs", app().name()));
  return run([&]() -> Task<> {
    const telemetry::AttachTelemetry attached(app().telemetry());
    co_await jobs->call(std::move(name));
  });
}

const std::vector<telemetry::SpanData>& TestService::spans() {
  telemetry::SpanQueue& queue = app().telemetry().spans();
  for (const auto& span : queue.drain(queue.pending())) state_->spans.push_back(std::move(*span));
  return state_->spans;
}

telemetry::SpanData TestService::wait_for_span(std::string_view name) {
  const auto has_span = [&] {
    return std::ranges::any_of(spans(), [&](const telemetry::SpanData& span) { return span.name == name; });
  };
  (void)run([&] { return eventually(has_span, {.timeout = state_->timeout}); });
  std::set<std::string> names;
  for (const telemetry::SpanData& span : spans()) {
    if (span.name == name) return span;
    names.insert(span.name);
  }
  give_up(
      Error::not_found("no span named \"{}\"; finished spans: {}", name, fmt::format("{}", fmt::join(names, ", "))));
}

}  // namespace skerry::testing

// SPDX-License-Identifier: Apache-2.0
#include "platform/release/observer.h"

#include <algorithm>
#include <utility>

#include "platform/hosting/service_login.h"
#include "platform/supervisor/port_credentials.h"
#include "skerry/async/blocking.h"
#include "skerry/async/sleep.h"
#include "skerry/base/clock.h"

namespace skerry::platform::release {
namespace {

constexpr std::chrono::seconds kScrapeTimeout{5};
constexpr std::chrono::milliseconds kBacklogInterval{500};
constexpr std::chrono::milliseconds kSilenceInterval{100};
// Each takes a connection to the broker. Further topics are judged by their pace.
constexpr std::size_t kMaxWatchedBacklogs = 32;
constexpr double kSlowWorkQuantile = 0.99;
constexpr const char* kRequestsName = "requests";

Operations minus(Operations total, const Operations& part) {
  add_operations(total, part, -1);
  return total;
}

double count_in(const Operations& operations, const std::string& name) {
  return name == kRequestsName ? routed_requests(operations).count : outcomes_of(operations, name).count;
}

}  // namespace

Task<> Observer::read() {
  unreadable_.clear();
  const SupervisedService::Instances instances = service_.instances();
  const std::string name = service_.entry().name;
  for (const auto& instance : instances) {
    if (!instance->is_serving()) continue;
    const std::string id = *instance->process().id().get();
    const bool is_new = readings_[id].is_new = instance->version == target_;
    if (instance->admin_address().empty()) continue;
    const Result<std::string> text =
        co_await context_.supervisor.prober().read(instance->admin_address(), "/metrics", kScrapeTimeout).result();
    Result<Operations> read = text ? Result<Operations>() : fail(text.error());
    if (text) read = co_await blocking([&] { return read_operations(*text, name); }).result();
    if (!read && is_new && instance->is_serving()) unreadable_ = read.error().message();
    if (read) readings_[id].own = *std::move(read);
  }
  if (!service_.entry().command.empty()) {
    const Result<> read = co_await read_gateway().result();
    if (!read) unreadable_ = "the gateway: " + read.error().message();
  }
  latest_ = {.old_version = {}, .new_version = {}, .time = steady_now()};
  for (const auto& [id, reading] : readings_) {
    add_operations(reading.is_new ? latest_.new_version : latest_.old_version, reading.own);
    add_operations(reading.is_new ? latest_.new_version : latest_.old_version, reading.of_gateway);
  }
  for (const std::string& ignored : request_.ignored.value_or(std::vector<std::string>())) {
    // The requests for a route that was removed reach none.
    const bool is_route = outcomes_of(latest_.old_version, ignored).is_request;
    for (Operations* operations : {&latest_.old_version, &latest_.new_version}) {
      operations->erase(ignored);
      if (is_route) operations->erase(kUnrouted);
    }
  }
}

Task<> Observer::read_gateway() {
  const std::string& url = context_.endpoints.admin;
  const std::string text =
      co_await context_.supervisor.prober().read(url.substr(url.rfind('/') + 1), "/metrics", kScrapeTimeout);
  const bool has_sidecar = service_.plan().registers_itself;
  auto attempts = co_await blocking([&] { return read_attempts(text, has_sidecar); });
  for (auto& [id, reading] : readings_) {
    // The gateway forgets an instance that has ended.
    if (attempts.contains(id)) reading.of_gateway = std::move(attempts.at(id));
  }
}

void Observer::begin_step(bool is_divided) {
  previous_step_ = std::exchange(step_, latest_);
  is_divided_ = is_divided;
}

void Observer::end_baseline() {
  first_ = step_.old_version;
  earlier_ = compared_from_ = latest_.old_version;
}

Evidence Observer::evidence() const {
  Evidence evidence{.earlier = earlier_,
                    .recent = minus(earlier_, first_),
                    .old_version = minus(latest_.old_version, compared_from_),
                    .new_version = minus(latest_.new_version, discarded_)};
  if (is_divided_) evidence.old_in_step = minus(latest_.old_version, step_.old_version);
  evidence.new_in_step = minus(latest_.new_version, step_.new_version);
  // The smoke test has run in this step.
  if (figures_of(evidence.new_version).count < figures_of(evidence.new_in_step).count)
    evidence.new_in_step = evidence.new_version;
  return evidence;
}

void Observer::expect(const std::string& name, const Outcomes& usual) {
  const Silence::Seconds slow(request_.tolerances.max_slowdown * usual.quantile(kSlowWorkQuantile));
  const double total = count_in(step_.old_version, name);
  std::shared_ptr<LagWatcher> backlog;
  if (!usual.topic.empty() && watched_.size() <= kMaxWatchedBacklogs)
    backlog = std::make_shared<LagWatcher>(LagEntry{{usual.topic}, usual.group}, kBacklogInterval, [] {});
  const Silence silence({.name = name,
                         .count = total - count_in(previous_step_.old_version, name),
                         .period = step_.time - previous_step_.time,
                         .was_active = total > count_in(first_, name),
                         .patience = std::max<Silence::Seconds>(kMinPatience, slow)});
  watched_.push_back({name, silence, std::move(backlog)});
}

Task<> Observer::watch_silence() {
  Outcomes requests;
  for (const auto& [name, usual] : latest_.old_version) {
    if (usual.is_request) requests.add(usual);
  }
  if (!request_.ignores(kRequestsName)) expect(kRequestsName, requests);
  for (const auto& [name, usual] : latest_.old_version) {
    if (!usual.topic.empty() && usual.count > 0) expect(name, usual);
  }
  const std::shared_ptr<const DevSettings> settings = context_.supervisor.settings();
  const skerry::kafka::ConnectionOptions broker{
      .brokers = context_.endpoints.kafka,
      .properties =
          with_broker_login(settings->project.platform.kafka_properties, embedded_broker_password(*settings))};
  Event never;
  co_await with_scope([&](Scope& scope) -> Task<> {
    for (const Watched& one : watched_) {
      if (one.backlog) scope.go([&] { return one.backlog->run(broker, &never); });
    }
    co_await judge_silence();
  });
}

bool Observer::is_excused(const std::string& name) const {
  const Outcomes& usual = outcomes_of(latest_.old_version, name);
  const auto is_new_group = [&](const auto& one) {
    return !usual.topic.empty() && one.second.topic == usual.topic && !latest_.old_version.contains(one.first);
  };
  return usual.is_paused || outcomes_of(latest_.new_version, name).is_paused ||
         std::ranges::any_of(latest_.new_version, is_new_group);
}

Task<> Observer::judge_silence() {
  for (const auto start = steady_now();; co_await sleep(kSilenceInterval)) {
    for (Watched& one : watched_) {
      std::optional<std::int64_t> waiting;
      if (one.backlog && one.backlog->error().empty() && one.backlog->lag().partitions > 0)
        waiting = one.backlog->lag().records;
      if (is_excused(one.name)) waiting = 0;
      const double handled = count_in(latest_.new_version, one.name) - count_in(discarded_, one.name);
      if (const auto found = one.silence.note(steady_now() - start, handled, waiting))
        co_await Error::aborted("{}; if that is intended, pass --ignore '{}'", *found, one.name);
    }
  }
}

bool Observer::is_undecided() const {
  return std::ranges::any_of(watched_, [](const Watched& one) { return one.silence.is_undecided(); });
}

}  // namespace skerry::platform::release

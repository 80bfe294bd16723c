// SPDX-License-Identifier: Apache-2.0
#include "skerry/kafka/librdkafka/instance.h"

#include <fmt/format.h>
#include <librdkafka/rdkafka.h>
#include <sys/prctl.h>

#include <algorithm>
#include <array>
#include <future>
#include <set>
#include <string_view>
#include <thread>
#include <utility>

#include "skerry/async/blocking.h"
#include "skerry/async/timeout.h"
#include "skerry/kafka/internal/properties_file.h"
#include "skerry/kafka/librdkafka/errors.h"
#include "skerry/net/internal/system_trust.h"
#include "skerry/telemetry/log.h"

namespace skerry::kafka::internal {
namespace {

constexpr const char* kInterceptorName = "skerry";
constexpr std::chrono::hours kDropLimit{1};
// librdkafka repeats an unchanged error every 30 s, so a longer silence ends a series of failed logins.
constexpr std::chrono::seconds kMaxLoginFailureGap{45};
// The library's main thread waits for its next timer in whole milliseconds, rounded down, and spins for the rest.
constexpr std::chrono::nanoseconds kMainThreadSlack = std::chrono::milliseconds(1);

// Runs on a librdkafka thread and only records the state. A client shares the watch with its successor.
rd_kafka_resp_err_t on_broker_state(rd_kafka_t* client, std::int32_t, const char*, const char* name, int port,
                                    const char* state, void* watch) {
  const bool up = std::string_view(state) == "UP" || std::string_view(state) == "UPDATE";
  static_cast<ConnectionWatch*>(watch)->broker_changed(fmt::format("{} {}:{}", fmt::ptr(client), name, port), up);
  return RD_KAFKA_RESP_ERR_NO_ERROR;
}

// Runs on each new librdkafka thread. The slack delays the main thread's wakeup so that its timer is already due. Other
// threads' timers (linger) are not delayed.
rd_kafka_resp_err_t on_thread_start(rd_kafka_t*, rd_kafka_thread_type_t type, const char*, void*) {
  if (type == RD_KAFKA_THREAD_MAIN) ::prctl(PR_SET_TIMERSLACK, kMainThreadSlack.count(), 0, 0, 0);
  return RD_KAFKA_RESP_ERR_NO_ERROR;
}

struct Creation {
  ConnectionWatch* watch = nullptr;
  bool intercepted = false;
};

rd_kafka_resp_err_t on_new(rd_kafka_t* client, const rd_kafka_conf_t*, void* opaque, char*, std::size_t) {
  auto* creation = static_cast<Creation*>(opaque);
  creation->intercepted = true;
  rd_kafka_interceptor_add_on_thread_start(client, kInterceptorName, on_thread_start, nullptr);
  return rd_kafka_interceptor_add_on_broker_state_change(client, kInterceptorName, on_broker_state, creation->watch);
}

// If its threads take too long to start, rd_kafka_new fails but leaves them running, and they report to the watch.
void keep_for_ever(std::shared_ptr<ConnectionWatch> watch) {
  static std::mutex mutex;
  static auto& kept = *new std::set<std::shared_ptr<ConnectionWatch>>();  // tidy: allow(new) outlives all threads
  const std::lock_guard lock(mutex);
  kept.insert(std::move(watch));
}

struct ConfDelete {
  void operator()(rd_kafka_conf_t* conf) const { rd_kafka_conf_destroy(conf); }
};

// Finds unusable certificates and logins with a client that has no brokers, and no interceptors to leak.
Result<> check_security(const std::map<std::string, std::string>& settings) {
  if (!settings.contains("security.protocol")) return {};
  std::array<char, 512> reason{};
  std::unique_ptr<rd_kafka_conf_t, ConfDelete> conf(rd_kafka_conf_new());
  rd_kafka_conf_set_log_cb(conf.get(), nullptr);
  for (const auto& [name, value] : settings) {
    if (name != "security.protocol" && !name.contains("ssl.") && !name.contains("sasl.")) continue;
    (void)rd_kafka_conf_set(conf.get(), name.c_str(), value.c_str(), reason.data(), reason.size());
  }
  rd_kafka_t* client = rd_kafka_new(RD_KAFKA_PRODUCER, conf.get(), reason.data(), reason.size());
  if (client == nullptr) return fail(Error::invalid_argument("Kafka client: {}", reason.data()));
  [[maybe_unused]] auto* owned_by_client = conf.release();
  rd_kafka_destroy(client);
  return {};
}

// Short-lived clients would each repeat a warning about a property. There is one text for each property.
bool is_repeated_warning(std::string_view facility, const char* text) {
  if (facility != "CONFWARN") return false;
  static std::mutex mutex;
  static std::set<std::string> logged;
  const std::lock_guard lock(mutex);
  return !logged.insert(text).second;
}

void write_log(const rd_kafka_t* client, rd_kafka_event_t* event, ConnectionWatch& watch, bool hides_gaps) {
  const char* facility = nullptr;
  const char* text = nullptr;
  int syslog_level = 0;
  if (rd_kafka_event_log(event, &facility, &text, &syslog_level) != 0 || is_repeated_warning(facility, text)) return;
  if (hides_gaps && (std::string_view(text).contains("enable.gapless.guarantee is") ||
                     std::string_view(text).contains("gap-less guarantee")))
    return;
  // A connection that fails before it is up, such as plaintext to a TLS port, may be reported only here, as "info".
  if (std::string_view(facility) == "FAIL" && !std::string_view(text).contains("in state UP")) {
    constexpr int kSyslogWarning = 4;
    syslog_level = std::min(syslog_level, kSyslogWarning);
    watch.note_failure(text);
  }
  constexpr std::array kLevels{telemetry::LogLevel::kError,   telemetry::LogLevel::kError,
                               telemetry::LogLevel::kError,   telemetry::LogLevel::kWarning,
                               telemetry::LogLevel::kWarning, telemetry::LogLevel::kInfo,
                               telemetry::LogLevel::kInfo,    telemetry::LogLevel::kDebug};
  log::write(kLevels[static_cast<std::size_t>(std::clamp(syslog_level, 0, 7))], "kafka client",
             {{"client", rd_kafka_name(client)}, {"about", facility}, {"text", text}});
}

}  // namespace

void ConnectionWatch::broker_changed(std::string broker, bool up) {
  std::lock_guard lock(mutex_);
  if (!up) {
    up_.erase(broker);
    return;
  }
  up_.insert(std::move(broker));
  failure_.clear();
  first_login_failure_.reset();
}

void ConnectionWatch::note(Error error, std::chrono::steady_clock::time_point now) {
  std::lock_guard lock(mutex_);
  if (error.code() == Code::kUnauthenticated) {
    if (!first_login_failure_ || now - last_login_failure_ > kMaxLoginFailureGap) first_login_failure_ = now;
    last_login_failure_ = now;
  } else if (error.detail("kafka_error") == rd_kafka_err2name(RD_KAFKA_RESP_ERR__TRANSPORT)) {
    first_login_failure_.reset();  // the broker is down, which says nothing about the credentials
  }
  last_error_ = std::move(error);
}

void ConnectionWatch::note_failure(std::string description) {
  std::lock_guard lock(mutex_);
  failure_ = std::move(description);
}

Error ConnectionWatch::explain(Error error) const {
  if (error.code() != Code::kDeadlineExceeded && error.code() != Code::kUnavailable) return error;
  std::lock_guard lock(mutex_);
  if (failure_.empty()) return error;
  Error explained = Error::make(error.code(), "{}. Last connection error: {}", error.message(), failure_);
  for (const auto& [name, value] : error.details()) explained = std::move(explained).with_detail(name, value);
  return explained;
}

std::chrono::nanoseconds ConnectionWatch::login_failure_duration() const {
  std::lock_guard lock(mutex_);
  return last_login_failure_ - first_login_failure_.value_or(last_login_failure_);
}

ConnectionState ConnectionWatch::state() const {
  std::lock_guard lock(mutex_);
  return {!up_.empty(), last_error_};
}

Instance::Instance(std::shared_ptr<Doorbell> doorbell, std::shared_ptr<ConnectionWatch> watch)
    : doorbell_(std::move(doorbell)), watch_(std::move(watch)) {}

Result<std::shared_ptr<Instance>> Instance::make(Kind kind, const Settings& settings, int events,
                                                 std::shared_ptr<Doorbell> doorbell,
                                                 std::shared_ptr<ConnectionWatch> watch) {
  if (Result<> usable = doorbell->status(); !usable) return fail(std::move(usable));
  auto merged = settings.merged();
  if (!merged) return fail(std::move(merged));
  (void)update_credentials(*merged);  // the credential watch reports an unusable file
  std::shared_ptr<Instance> instance(new Instance(std::move(doorbell), std::move(watch)));
  instance->reports_gaps_itself_ = settings.is_fixed("enable.gapless.guarantee");
  Result<> opened = instance->open(kind, *merged, events);
  if (!opened) return fail(std::move(opened));
  return instance;
}

Result<> Instance::open(Kind kind, const std::map<std::string, std::string>& settings, int events) {
  std::array<char, 512> reason{};
  std::unique_ptr<rd_kafka_conf_t, ConfDelete> conf(rd_kafka_conf_new());
  for (const auto& [name, value] : settings) {
    if (rd_kafka_conf_set(conf.get(), name.c_str(), value.c_str(), reason.data(), reason.size()) != RD_KAFKA_CONF_OK) {
      return fail(Error::invalid_argument("Kafka client property {}: {}", name, reason.data()));
    }
  }
  if (!settings.contains("ssl.ca.location") && !settings.contains("ssl.ca.pem")) {
    const std::string file = net::internal::fallback_ca_file();
    if (!file.empty())
      (void)rd_kafka_conf_set(conf.get(), "ssl.ca.location", file.c_str(), reason.data(), reason.size());
  }
  if (Result<> checked = check_security(settings); !checked) return checked;
  Creation creation{.watch = watch_.get()};
  rd_kafka_conf_set_events(conf.get(), events | RD_KAFKA_EVENT_ERROR | RD_KAFKA_EVENT_LOG);
  rd_kafka_conf_interceptor_add_on_new(conf.get(), kInterceptorName, on_new, &creation);
  client_ = rd_kafka_new(kind == Kind::kProducer ? RD_KAFKA_PRODUCER : RD_KAFKA_CONSUMER, conf.get(), reason.data(),
                         reason.size());
  // A client that fails after on_new has freed the configuration's interceptors, so destroying the rest would crash.
  if (creation.intercepted) {
    [[maybe_unused]] auto* owned_by_client = conf.release();
  }
  if (client_ == nullptr && rd_kafka_last_error() == RD_KAFKA_RESP_ERR__CRIT_SYS_RESOURCE) {
    keep_for_ever(watch_);
    return fail(Error::unavailable("cannot create a Kafka client: {}", reason.data()).as_server_fault());
  }
  if (client_ == nullptr) return fail(Error::invalid_argument("Kafka client: {}", reason.data()));

  queue_.reset(rd_kafka_queue_new(client_));
  ring_for(queue_.get());
  // For a group member, the main queue is forwarded to the consumer queue.
  const bool is_member = rd_kafka_poll_set_consumer(client_) == RD_KAFKA_RESP_ERR_NO_ERROR;
  const QueuePtr main(is_member ? rd_kafka_queue_get_consumer(client_) : rd_kafka_queue_get_main(client_));
  rd_kafka_queue_forward(main.get(), queue_.get());
  rd_kafka_set_log_queue(client_, queue_.get());
  return {};
}

Instance::~Instance() {
  // Drain the queue or librdkafka would hang: leftover events reference partitions, which reference the queue, and may
  // include a rebalance request.
  while (queue_) {
    const EventPtr event(rd_kafka_queue_poll(queue_.get(), 0));
    if (!event) break;
    if (rd_kafka_event_type(event.get()) == RD_KAFKA_EVENT_REBALANCE) rd_kafka_assign(client_, nullptr);
  }
  queue_.reset();
  if (client_ != nullptr) destroy_client();
}

void Instance::destroy_client() {
  std::chrono::nanoseconds wait = kMaxDestroyWait;
  if (close_deadline_) {
    wait = std::clamp<std::chrono::nanoseconds>(*close_deadline_ - steady_now(), kMinDestroyWait, kMaxDestroyWait);
  }
  const std::string name = rd_kafka_name(client_);
  const int flags = skip_goodbye_ ? RD_KAFKA_DESTROY_F_NO_CONSUMER_CLOSE : 0;
  // The captures keep alive what librdkafka's threads use.
  std::packaged_task<void()> destroy([client = client_, flags, doorbell = doorbell_, watch = watch_,
                                      memory = kept_alive_] { rd_kafka_destroy_flags(client, flags); });
  const std::future<void> destroyed = destroy.get_future();
  std::thread thread(std::move(destroy));  // tidy: allow(thread) the runtime would wait for a pool thread forever
  if (destroyed.wait_for(wait) == std::future_status::ready) {
    thread.join();
    return;
  }
  thread.detach();
  log::warning("a Kafka client did not shut down in time and was abandoned",
               {{"client", name}, {"librdkafka", rd_kafka_version_str()}});
}

void Instance::ring_for(rd_kafka_queue_s* queue) const {
  rd_kafka_queue_io_event_enable(queue, doorbell_->fd(), &Doorbell::kPayload, sizeof Doorbell::kPayload);
}

EventPtr Instance::next_event() {
  for (;;) {
    EventPtr event(rd_kafka_queue_poll(queue_.get(), 0));
    if (!event) return event;
    const int type = rd_kafka_event_type(event.get());
    if (type == RD_KAFKA_EVENT_LOG) {
      write_log(client_, event.get(), *watch_, reports_gaps_itself_);
      continue;
    }
    if (type == RD_KAFKA_EVENT_ERROR) {
      watch_->note(
          to_error(rd_kafka_event_error(event.get()), "Kafka client", rd_kafka_event_error_string(event.get())));
    }
    return event;
  }
}

std::optional<Error> Instance::fatal_error() const {
  std::array<char, 512> reason{};
  const rd_kafka_resp_err_t code = rd_kafka_fatal_error(client_, reason.data(), reason.size());
  if (code == RD_KAFKA_RESP_ERR_NO_ERROR) return std::nullopt;
  Error cause = to_error(code, "a Kafka producer needs the Write permission on a topic", reason.data());
  if (cause.code() == Code::kPermissionDenied) return cause;
  return to_error(RD_KAFKA_RESP_ERR__FATAL, "Kafka client", reason.data());
}

Task<> drop(std::shared_ptr<Instance> instance) {
  co_await shielded(kDropLimit, blocking([instance = std::move(instance)]() mutable { instance.reset(); }));
}

}  // namespace skerry::kafka::internal

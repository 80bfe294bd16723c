// SPDX-License-Identifier: Apache-2.0
//
// A service that can be made ill: while it is, its event handler refuses every event and its saga's step fails, so that
// there are dead letters and stuck sagas for `skerry ctl` to deal with.
//
//   PUT  /api/health           "well" or "ill"
//   POST /api/events/{text}    publishes an event
//   GET  /api/events           the texts that were handled, in their order
//   POST /api/sagas/{id}       starts a saga
//   POST /api/tasks/{text}     pushes a task, which is handled like an event; ?delay=SECONDS
//
// The variables CLINIC_TOPIC, CLINIC_GROUP and CLINIC_HOLD_KEYS change its subscription. CLINIC_QUEUE names its work
// queue; without it, there is none.
#include <boost/json/array.hpp>
#include <boost/json/value.hpp>
#include <google/protobuf/wrappers.pb.h>

#include <atomic>
#include <memory>

#include "skerry/base/json.h"
#include "skerry/events/bus.h"
#include "skerry/queue/queue.h"
#include "skerry/saga/admin.h"
#include "skerry/saga/runner.h"
#include "skerry/service/service.h"
#include "skerry/service/service_options.h"
#include "skerry/sql/database.h"

namespace {

using namespace skerry;
using google::protobuf::StringValue;

struct Treatment {
  std::string patient;
};
BOOST_DESCRIBE_STRUCT(Treatment, (), (patient))

struct ClinicSettings {
  int beds = 1;
  std::string password;

  static constexpr std::array<std::string_view, 1> kSecretFields{"password"};
  Result<> validate() const {
    if (beds > 0) return {};
    return fail(invalid_field("beds", "expected at least 1"));
  }
};
BOOST_DESCRIBE_STRUCT(ClinicSettings, (), (beds, password))

struct TaskDelay {
  int delay = 0;
};
BOOST_DESCRIBE_STRUCT(TaskDelay, (), (delay))

constexpr std::size_t kMaxBodyBytes = 100;

class Clinic {
 public:
  explicit Clinic(Service& app) : app_(app) {}

  Task<> open() {
    database_ = co_await sql::Database::open({.path = app_.data_directory() / "clinic.db"});
    co_await database_->execute("create table if not exists handled (n integer primary key, text text) strict");
    const auto properties = app_.kafka_properties();
    bus_ = co_await events::Bus::create(
        {.brokers = app_.kafka(), .source = "clinic", .database = database_.get(), .properties = properties});
    events::SubscribeOptions options;
    if (process_variable("CLINIC_HOLD_KEYS")) options.after_dead_letter = events::AfterDeadLetter::kHoldKey;
    bus_->subscribe<StringValue>(
        topic_, process_variable("CLINIC_GROUP").value_or("clinic"),
        [this](StringValue event, events::EventContext, sql::Transaction& tx) { return handle(std::move(event), tx); },
        options);
    sagas_ = std::make_unique<saga::Runner>(*database_);
    co_await sagas_->create_tables();
    co_await sagas_->add(treatment());
    co_await saga::add_admin_routes(app_.admin_routes(), *sagas_);
  }

  Task<> run_events() { return bus_->run(); }
  Task<> run_sagas() { return sagas_->run(); }

  Task<http::Response> set_health(http::Request request) {
    const std::string health = co_await request.body.read_all(kMaxBodyBytes);
    well_ = health == "well";
    co_return http::text(health);
  }

  Task<http::Response> publish(http::Request request) {
    StringValue event;
    event.set_value(request.param("text"));
    co_await bus_->publish(event, event.value(), {.topic = topic_});
    co_return http::text("published", 202);
  }

  Task<http::Response> handled(http::Request) {
    const auto texts = co_await database_->query<std::string>("select text from handled order by n");
    co_return http::json(json_text(boost::json::array(texts.begin(), texts.end())));
  }

  Task<http::Response> start(http::Request request) {
    const std::string id = request.param("id");
    co_await database_->transaction(
        [&](sql::Transaction& tx) -> Task<> { co_await sagas_->start(tx, "treatment", id, Treatment{.patient = id}); });
    co_return http::text("started", 202);
  }

  Task<> treat(Treatment task) {
    if (!well_) co_await Error::invalid_argument("the clinic is too ill for {}", task.patient);
    co_await database_->execute("insert into handled (text) values (?)", task.patient);
  }

 private:
  Task<> handle(StringValue event, sql::Transaction& tx) {
    if (!well_) co_await Error::invalid_argument("the clinic is ill");
    co_await tx.execute("insert into handled (text) values (?)", event.value());
  }

  saga::Definition<Treatment> treatment() {
    saga::Definition<Treatment> treatment("treatment", 1);
    treatment.step("cure")
        .run([this](saga::Call<Treatment>&) -> Task<> {
          if (!well_) co_await Error::unavailable("the clinic is ill");
        })
        .compensate([](saga::Call<Treatment>&) -> Task<> { co_return; })
        .retry({.max_attempts = 1})
        .when_exhausted(saga::WhenExhausted::kStick);
    return treatment;
  }

  Service& app_;
  const std::string topic_ = process_variable("CLINIC_TOPIC").value_or("clinic.events");
  std::atomic<bool> well_ = false;
  std::unique_ptr<sql::Database> database_;
  std::unique_ptr<events::Bus> bus_;
  std::unique_ptr<saga::Runner> sagas_;
};

Task<http::Response> push_task(queue::Queue<Treatment> tasks, http::Request request) {
  const TaskDelay query = co_await http::parse_query<TaskDelay>(request);
  const Treatment task{.patient = request.param("text")};
  const queue::PushOptions options{.delay = std::chrono::seconds(query.delay)};
  co_return http::text(co_await tasks.push(task, options), 202);
}

}  // namespace

int main(int argc, char** argv) {
  Service app("clinic", argc, argv);
  Clinic clinic(app);
  app.on_start([&clinic] { return clinic.open(); });
  app.background("events", [&clinic] { return clinic.run_events(); });
  app.background("sagas", [&clinic] { return clinic.run_sagas(); });
  app.put("/api/health", [&clinic](http::Request request) { return clinic.set_health(std::move(request)); });
  app.post("/api/events/{text}", [&clinic](http::Request request) { return clinic.publish(std::move(request)); });
  app.get("/api/events", [&clinic](http::Request request) { return clinic.handled(std::move(request)); });
  app.post("/api/sagas/{id}", [&clinic](http::Request request) { return clinic.start(std::move(request)); });
  const Live<ClinicSettings> settings = app.config<ClinicSettings>();
  if (const auto name = process_variable("CLINIC_QUEUE")) {
    const auto tasks = app.queue<Treatment>(*name);
    app.work(tasks, [&clinic](Treatment task) { return clinic.treat(std::move(task)); });
    app.post("/api/tasks/{text}", [tasks](http::Request request) { return push_task(tasks, std::move(request)); });
  }
  return app.run();
}

// SPDX-License-Identifier: Apache-2.0
//
// A clinic of four services, in which each of twenty mistakes can be switched on. It measures how quickly the
// simulator's search finds them. README.md lists the mistakes and their sources.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>

#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/events/service_bus.h"
#include "skerry/http/json_client.h"
#include "skerry/service/service.h"
#include "skerry/simulator/system.h"
#include "skerry/sql/database.h"
#include "skerry/telemetry/log.h"

namespace clinic {

enum class Mistake : std::uint8_t {
  kNone,
  kCountAtReadCommitted,
  kWriteSkew,
  kCursorOverSequence,
  kSumOutsideTheBody,
  kRetryOfUnknownCommit,
  kCleanUpAfterUnknownCommit,
  kMissingOnReplica,
  kGoOnAfterFailedStatement,
  kThrottlingIsFinal,
  kMarkedBeforeSent,
  kConflictWithOwnWrite,
  kNoTombstone,
  kReleaseWithoutOwner,
  kErrorMeansAbsent,
  kOrderByClock,
  kUniqueTaskHidesChange,
  kRedeliveryReopens,
  kUnfencedLease,
  kClaimNeverExpires,
  kCacheClearedOnOneInstance,
};
BOOST_DESCRIBE_ENUM(Mistake, kNone, kCountAtReadCommitted, kWriteSkew, kCursorOverSequence, kSumOutsideTheBody,
                    kRetryOfUnknownCommit, kCleanUpAfterUnknownCommit, kMissingOnReplica, kGoOnAfterFailedStatement,
                    kThrottlingIsFinal, kMarkedBeforeSent, kConflictWithOwnWrite, kNoTombstone, kReleaseWithoutOwner,
                    kErrorMeansAbsent, kOrderByClock, kUniqueTaskHidesChange, kRedeliveryReopens, kUnfencedLease,
                    kClaimNeverExpires, kCacheClearedOnOneInstance)

/// The test sets it before a simulation.
inline Mistake planted = Mistake::kNone;

inline constexpr int kPatientsPerSlot = 2;
inline constexpr std::chrono::seconds kCallTimeout{2};

struct Patient {
  int id = 0;
};
BOOST_DESCRIBE_STRUCT(Patient, (), (id))

struct Doctor {
  int id = 0;
};
BOOST_DESCRIBE_STRUCT(Doctor, (), (id))

/// An appointment, or a ride home.
struct Booking {
  int patient = 0;
  int slot = 0;
};
BOOST_DESCRIBE_STRUCT(Booking, (), (patient, slot))

struct Diet {
  int patient = 0;
  int version = 0;
};
BOOST_DESCRIBE_STRUCT(Diet, (), (patient, version))

struct Note {
  std::int64_t seq = 0;
  int patient = 0;
};
BOOST_DESCRIBE_STRUCT(Note, (), (seq, patient))

struct Document {
  std::string name;
};
BOOST_DESCRIBE_STRUCT(Document, (), (name))

/// A refusal is an answer with the status 200, so that a caller may repeat every request that fails.
struct Verdict {
  bool yes = false;
};
BOOST_DESCRIBE_STRUCT(Verdict, (), (yes))

struct Answer {
  int status = 0;
  std::string body;
};

inline skerry::Task<Answer> post_and_read(skerry::Service& app, std::string url, std::string json) {
  skerry::http::Response response = co_await app.http_client().post(url, std::move(json), "application/json");
  std::string body = co_await response.body.read_all(4096);
  co_return Answer{response.status, std::move(body)};
}

/// Posts once. Fails only if no answer arrives in time.
inline skerry::Task<Answer> ask(skerry::Service& app, std::string url, std::string json) {
  return skerry::with_timeout(kCallTimeout, post_and_read(app, std::move(url), std::move(json)));
}

/// Posts once, and returns the body of a success. Everything else is UNAVAILABLE.
inline skerry::Task<std::string> call(skerry::Service& app, std::string url, std::string json) {
  const skerry::Result<Answer> answer = co_await ask(app, url, std::move(json)).result();
  if (!answer) co_return skerry::Error::unavailable("{}: {}", url, answer.error().message());
  if (answer->status >= 300) co_return skerry::Error::unavailable("{} answered {}", url, answer->status);
  co_return answer->body;
}

/// Runs `round` again and again, also after it has failed.
inline skerry::Task<> keep_doing(std::chrono::milliseconds interval, std::function<skerry::Task<>()> round) {
  while (true) {
    co_await skerry::sleep(interval);  // tidy: allow(sleep) a service's loop, in simulated time
    const skerry::Result<> done = co_await round().result();
    if (!done) skerry::log::warning("a round failed", {{"error", done.error().to_string()}});
  }
}

/// For handlers that must outlast any series of faults.
inline skerry::events::SubscribeOptions patiently() {
  skerry::events::SubscribeOptions options;
  options.retry.max_attempts = 1000;
  options.retry.max = std::chrono::seconds(2);
  return options;
}

inline std::int64_t wall_clock_ms() {
  return std::chrono::duration_cast<std::chrono::milliseconds>(skerry::system_now().time_since_epoch()).count();
}

/// Books appointments and confirms them, keeps the rota, admits patients with a saga, and sends them home.
void set_up_desk(skerry::Service& app);
/// Has the beds, the drug cupboard, the nurses' notes and the diets.
void set_up_ward(skerry::Service& app);
/// Analyses one sample for each appointment, and knows who has withdrawn consent.
void set_up_lab(skerry::Service& app);
/// Stands in for other companies: text messages, an insurer, an archive, taxis, a kitchen and an analyser.
void set_up_partner(skerry::Service& app);

/// The services with their users and rules.
skerry::sim::System whole_clinic();

}  // namespace clinic

// SPDX-License-Identifier: Apache-2.0
//
// The users and the rules. Results of different searches are comparable only while they stay as they are.
#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <vector>

#include "tests/conformance/simulation/clinic.h"

namespace clinic {
namespace {

using namespace skerry;

/// What went wrong in the eyes of the users.
struct Complaints {
  std::vector<std::string> unanswered;
  std::vector<int> consent_after_withdrawal;
};

/// Repeats a request until it succeeds, for about five minutes. Without `json`, it is a GET.
Task<std::string> insist(sim::World& world, std::string url, std::string json = {}) {
  std::chrono::milliseconds pause(250);
  for (int attempt = 0; attempt < 40; ++attempt) {
    const http::Response response = co_await world.send(json.empty() ? "GET" : "POST", url, json, {});
    if (response.status < 300) co_return std::string(response.body.bytes());
    co_await sleep(pause);
    pause = std::min(2 * pause, std::chrono::milliseconds(8'000));
  }
  co_return Error::unavailable("{} {} never succeeded", url, json);
}

void add_users(sim::System& system, const std::shared_ptr<Complaints>& complaints) {
  const auto users = [&](int count, const std::function<Task<>(sim::World&, int)>& act) {
    system.users(count, [complaints, act](sim::World& world, int user) -> Task<> {
      const Result<> done = co_await act(world, user).result();
      if (!done) complaints->unanswered.push_back(done.error().message());
    });
  };
  users(6, [](sim::World& world, int user) -> Task<> {
    co_await insist(world, "http://desk/appointments", to_json(Booking{10 + user, user % 2}));
  });
  users(2, [](sim::World& world, int user) -> Task<> {
    co_await insist(world, "http://desk/rota/leave", to_json(Doctor{user}));
  });
  users(4, [](sim::World& world, int user) -> Task<> {
    co_await insist(world, "http://desk/stays", to_json(Patient{20 + user}));
  });
  users(2, [](sim::World& world, int user) -> Task<> {
    co_await insist(world, "http://desk/letters", to_json(Patient{30 + user}));
    co_await insist(world, "http://desk/taxis", to_json(Patient{30 + user}));
  });
  users(3, [](sim::World& world, int user) -> Task<> {
    co_await insist(world, "http://ward/doses", to_json(Patient{40 + user}));
    co_await insist(world, "http://ward/notes", to_json(Patient{40 + user}));
  });
  users(2, [](sim::World& world, int user) -> Task<> {
    co_await insist(world, "http://ward/diets", to_json(Diet{50 + user, 1}));
    co_await sleep(std::chrono::seconds(1));
    co_await insist(world, "http://ward/diets", to_json(Diet{50 + user, 2}));
  });
  users(1, [complaints](sim::World& world, int user) -> Task<> {
    const Patient patient{60 + user};
    const std::string consent = "http://lab/consents/" + std::to_string(patient.id);
    co_await insist(world, consent);
    co_await insist(world, "http://lab/withdrawals", to_json(patient));
    const std::string body = co_await insist(world, consent);
    const Verdict given = co_await parse_json<Verdict>(body);
    if (given.yes) complaints->consent_after_withdrawal.push_back(patient.id);
  });
}

void add_invariants(sim::System& system) {
  const auto no_rows = [&](std::string rule, const std::string& service, const std::string& query) {
    system.always(std::move(rule), [service, query](sim::World& world) {
      EXPECT_EQ(world.query<int>(service, query), std::vector<int>());
    });
  };
  no_rows("no slot is overbooked", "desk",
          fmt::format("select slot from appointments where accepted = 1 group by slot having count(*) > {}",
                      kPatientsPerSlot));
  no_rows("no opening is recorded twice", "ward",
          "select patient from openings group by request, patient having count(*) > 1");
  no_rows("no sample has two reports", "lab", "select patient from reports group by patient having count(*) > 1");
  no_rows("no patient has two taxis", "partner", "select patient from rides group by patient having count(*) > 1");
  system.always("a doctor is on call", [](sim::World& world) {
    EXPECT_GE(world.number("desk", "select count(*) from rota where on_call = 1"), 1);
  });
  system.always("the cupboard adds up", [](sim::World& world) {
    EXPECT_EQ(world.number("ward", "select units + (select coalesce(sum(doses.units), 0) from doses) from cupboard"),
              100);
  });
  system.always("each letter has its document", [](sim::World& world) {
    for (const std::string& name : world.query<std::string>("desk", "select document from letters"))
      EXPECT_EQ(world.number("partner", "select count(*) from documents where name = ?", name), 1) << name;
  });
}

void add_goals(sim::System& system, const std::shared_ptr<Complaints>& complaints) {
  system.eventually("each request succeeds in the end",
                    [complaints](sim::World&) { EXPECT_EQ(complaints->unanswered, std::vector<std::string>()); });
  system.eventually("a withdrawal holds at once",
                    [complaints](sim::World&) { EXPECT_EQ(complaints->consent_after_withdrawal, std::vector<int>()); });
  const std::string accepted = "select patient from appointments where accepted = 1 order by patient";
  system.eventually("each appointment is confirmed", [accepted](sim::World& world) {
    EXPECT_EQ(world.query<int>("partner", "select patient from texts order by patient"),
              world.query<int>("desk", accepted));
  });
  system.eventually("each appointment gets a report", [accepted](sim::World& world) {
    EXPECT_EQ(world.query<int>("lab", "select distinct patient from reports order by patient"),
              world.query<int>("desk", accepted));
  });
  system.eventually("exactly the admitted have beds", [](sim::World& world) {
    EXPECT_EQ(world.number("desk", "select count(*) from stays where state = 'open'"), 0);
    EXPECT_EQ(world.query<int>("ward", "select patient from beds where patient is not null order by patient"),
              world.query<int>("desk", "select patient from stays where state = 'completed' order by patient"));
  });
  system.eventually("the insurer has each note", [](sim::World& world) {
    EXPECT_EQ(world.query<int>("partner", "select patient from copied_notes order by patient"),
              world.query<int>("ward", "select patient from notes order by patient"));
  });
  system.eventually("the kitchen has the newest diets", [](sim::World& world) {
    const std::string newest = "select patient, max(version) as version from diets group by patient order by patient";
    EXPECT_EQ(to_json(world.query<Diet>("partner", "select patient, version from meals order by patient")),
              to_json(world.query<Diet>("ward", newest)));
  });
}

}  // namespace

sim::System whole_clinic() {
  sim::System system({.project_file = SKERRY_PROJECT_FILE});
  system.service("desk", set_up_desk);
  system.service("ward", set_up_ward);
  system.service("lab", set_up_lab);
  system.service("partner", set_up_partner);
  const auto complaints = std::make_shared<Complaints>();
  add_users(system, complaints);
  add_invariants(system);
  add_goals(system, complaints);
  return system;
}

}  // namespace clinic

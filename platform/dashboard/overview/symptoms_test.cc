// SPDX-License-Identifier: Apache-2.0
#include "platform/dashboard/overview/symptoms.h"

#include <gtest/gtest.h>

#include "platform/dashboard/overview/saturation.h"

namespace skerry::platform::dashboard {
namespace {

Symptom failing(std::string service, std::string operation, std::size_t depth, SymptomCause cause) {
  cause.depth = depth;
  cause.traces = 8;
  cause.trace_id = "ab";
  cause.span_id = "3";
  return {.service = std::move(service),
          .operation = std::move(operation),
          .all = 100,
          .bad = 12,
          .traces = 8,
          .causes = {std::move(cause)}};
}

OverviewFacts facts_of(std::vector<Symptom> traced, Symptoms symptoms = {}) {
  symptoms.traced.symptoms = std::move(traced);
  OverviewFacts facts;
  facts.expected = {{"payment"}, {"postgres", "down", 5432}, {.name = "risk", .may_sleep = true}};
  ServiceView& web = facts.registry.services.emplace_back();
  web.name = "web";
  for (const char* number : {"1", "2"}) {
    web.instances.emplace_back().id = std::string("web-") + number;
    web.instances.back().address = std::string("127.0.0.1:400") + number;
  }
  add_symptoms(symptoms, facts);
  return facts;
}

TEST(Symptoms, a_cascade_is_one_problem_with_its_innermost_cause) {
  const SymptomCause bank{.kind = BlamedKind::kService,
                          .service = "payment",
                          .operation = "Charge",
                          .error = "the bank does not respond",
                          .callers = {"gateway", "order"}};
  std::vector<Symptom> symptoms{failing("payment", "Charge", 4, bank), failing("gateway", "POST /api/orders", 0, bank),
                                failing("order", "Place", 2, bank), failing("order", "payment", 3, bank)};
  symptoms[0].causes[0].lasts = true;
  symptoms[3].kind = WorkKind::kCall;
  const OverviewFacts facts = facts_of(symptoms, {.counted = {{"order", {1}}}});
  ASSERT_EQ(facts.problems.size(), 1U);
  const Problem& problem = facts.problems[0];
  EXPECT_EQ(problem.title, "POST /api/orders fails for 12 % of requests");
  EXPECT_EQ(problem.cause, "Charge in payment: the bank does not respond");
  EXPECT_EQ(problem.link, "#/trace/ab?span=3");
  EXPECT_EQ(problem.service, "payment");
  EXPECT_EQ(facts.evidence.at(problem.id).victims, bank.callers);
  EXPECT_EQ(facts.evidence.at(problem.id).lasts, true);
}

TEST(Symptoms, tells_services_instances_databases_and_outside_apis_apart) {
  const auto origin = [](const SymptomCause& cause) {
    const OverviewFacts facts = facts_of({failing("gateway", "GET /", 0, cause)});
    const Origin& found = facts.evidence.at(facts.problems.at(0).id).origin;
    return found.id + ": " + found.name;
  };
  EXPECT_EQ(origin({BlamedKind::kPeer, "gateway", "127.0.0.1:4002", "web"}), "service/web: web (instance web-2)");
  EXPECT_EQ(origin({BlamedKind::kService, "payment", "payment-1"}), "service/payment: payment");
  EXPECT_EQ(origin({BlamedKind::kPeer, "web", "", "bank.test", "bank.test:443"}),
            "external/bank.test: the outside API bank.test");
  EXPECT_EQ(origin({BlamedKind::kDatabase, "payment", "", "sqlite", "", "sqlite"}),
            "service/payment: the database of payment");
  EXPECT_EQ(origin({BlamedKind::kDatabase, "web", "", "postgresql/shop", "localhost:5432", "postgresql"}),
            "service/postgres: postgres (the database postgresql/shop of web)");
  EXPECT_EQ(origin({BlamedKind::kDatabase, "web", "", "postgres", "db.test:5432", "postgres"}),
            "database/db.test:5432: the database postgres of web at db.test:5432");
}

TEST(Symptoms, a_grpc_service_that_has_never_answered_is_no_outside_api) {
  const auto origin = [](std::string address, std::string error) {
    const SymptomCause call{.kind = BlamedKind::kPeer,
                            .service = "web",
                            .peer = "shop.PaymentService",
                            .address = std::move(address),
                            .error = std::move(error)};
    const OverviewFacts facts = facts_of({failing("gateway", "GET /", 0, call)});
    return facts.evidence.at(facts.problems.at(0).id).origin.id;
  };
  EXPECT_EQ(origin("", "UNAVAILABLE: there is no endpoint for payment"), "service/payment");
  EXPECT_EQ(origin("", "UNAVAILABLE: there is no endpoint for payment.test"), "external/shop.PaymentService");
  EXPECT_EQ(origin("", "INTERNAL: cannot book the payment"), "external/shop.PaymentService");
  EXPECT_EQ(origin("bank.test:443", "UNAVAILABLE: there is no endpoint for payment"), "external/shop.PaymentService");
}

TEST(Symptoms, a_connection_that_fails_without_a_span_leaves_a_doubt) {
  const auto doubt = [](std::string error) {
    const OverviewFacts facts = facts_of(
        {failing("web", "GET /", 0, {.kind = BlamedKind::kService, .service = "web", .error = std::move(error)})});
    return facts.evidence.at(facts.problems.at(0).id).doubt;
  };
  EXPECT_TRUE(doubt("OperationalError: connection to server at 10.0.0.5 failed").contains("no span shows"));
  EXPECT_EQ(doubt("KeyError: 7"), "");
}

TEST(Symptoms, the_wait_of_one_instance_without_spans_leaves_a_doubt) {
  const auto doubt = [](bool is_wait) {
    SymptomCause cause{BlamedKind::kPeer, "gateway", "127.0.0.1:4002", "web"};
    cause.is_wait = is_wait;
    const OverviewFacts facts = facts_of({failing("gateway", "GET /", 0, cause)});
    return facts.evidence.at(facts.problems.at(0).id).doubt;
  };
  EXPECT_TRUE(doubt(true).contains("has sent no spans"));
  EXPECT_EQ(doubt(false), "");
}

TEST(Symptoms, a_few_requests_that_wake_a_service_are_no_problem) {
  Symptom symptom = failing("gateway", "GET /", 0, {.kind = BlamedKind::kPeer, .service = "gateway", .peer = "risk"});
  symptom.seconds = 2;
  EXPECT_EQ(facts_of({symptom}).problems.size(), 1U);
  symptom.bad = 4;
  EXPECT_TRUE(facts_of({symptom}).problems.empty());
}

TEST(Symptoms, a_program_that_names_itself_otherwise_is_known_by_its_instance) {
  const OverviewFacts facts = facts_of(
      {failing("web-api", "GET /", 0, {.kind = BlamedKind::kService, .service = "web-api", .sender = "web-1"})});
  EXPECT_EQ(facts.problems.at(0).id, "requests/web/GET //service/web");
}

TEST(Symptoms, a_wide_route_of_the_gateway_names_the_operation_that_fails) {
  const SymptomCause database{.kind = BlamedKind::kDatabase, .service = "web", .peer = "mysql", .operation = "SELECT"};
  Symptom route = failing("web", "GET /users/{id}", 2, database);
  route.all = route.bad;
  const OverviewFacts facts = facts_of({failing("gateway", "GET /api", 0, database), route});
  ASSERT_EQ(facts.problems.size(), 1U);
  EXPECT_EQ(facts.problems[0].title, "GET /api fails for 12 % of requests (GET /users/{id} of web: 100 %)");
  EXPECT_EQ(facts.evidence.at(facts.problems[0].id).inner_ids.back(), "requests/web/GET /users/{id}");
}

TEST(Symptoms, services_of_one_name_in_two_namespaces_are_two_origins) {
  std::vector<Symptom> symptoms;
  for (const char* space : {"blog", "shop"})
    symptoms.emplace_back(failing("api", "GET /", 0, {.service = "api", .space = space})).space = space;
  const OverviewFacts facts = facts_of(symptoms);
  EXPECT_EQ(facts.problems.at(0).id, "requests/blog/api/GET //service/blog/api");
  EXPECT_EQ(facts.problems.at(1).title, "GET / of shop/api fails for 12 % of requests");
  EXPECT_EQ(facts.evidence.at(facts.problems[1].id).origin.service, "api");
}

TEST(Symptoms, the_summary_counts_services_that_only_send_spans_and_a_gap_is_a_problem) {
  Symptoms symptoms{{.working = {{"web-api", "web-1"}, {"payment", ""}, {"flask", "f"}}}};
  FirstSeen seen;
  EXPECT_EQ(facts_of({}, symptoms).traced_only, std::vector<std::string>{"flask"});
  EXPECT_EQ(overview_of(facts_of({}, symptoms), seen, "").summary, "4 of 5 services are healthy");
  symptoms.traced.gap = "a damaged block";
  EXPECT_EQ(facts_of({}, symptoms).problems.at(0).cause, "a damaged block");
}

TEST(Symptoms, says_where_the_evidence_is_thin) {
  Symptom symptom = failing("order", "Place", 0, {BlamedKind::kService, "order"});
  symptom.causes[0].traces = 3;
  EXPECT_EQ(facts_of({symptom}).evidence.begin()->second.doubt, "3 of the 8 traces that were read lead there");
  symptom.causes.clear();
  const OverviewFacts facts = facts_of({symptom}, {.counted = {{"points", {0.5}}}});
  EXPECT_EQ(facts.problems.at(0).link, "#/traces?service=order&errors=1");
  EXPECT_EQ(facts.problems.at(1).title, "points fails 50 % of its requests");
  for (const auto& [id, evidence] : facts.evidence) EXPECT_FALSE(evidence.doubt.empty()) << id;
}

TEST(Symptoms, a_starved_machine_is_the_origin_only_if_several_services_wait) {
  const auto waiting = [](const char* service) {
    return failing(service, "GET /", 0, {.kind = BlamedKind::kService, .service = service, .is_wait = true});
  };
  OverviewFacts busy;
  busy.problems.push_back({.id = std::string(kStarvedMachine)});
  weigh_starvation(busy);
  EXPECT_TRUE(busy.problems.empty());
  for (const bool is_several : {false, true}) {
    std::vector<Symptom> symptoms{waiting("web")};
    if (is_several) symptoms.push_back(waiting("payment"));
    OverviewFacts facts = facts_of(symptoms);
    facts.problems.push_back({.id = std::string(kStarvedMachine)});
    weigh_starvation(facts);
    EXPECT_EQ(facts.problems.back().role, is_several ? Role::kShared : Role::kNotice);
    EXPECT_EQ(facts.evidence.at(facts.problems[0].id).doubt.contains("machine"), !is_several);
  }
}

}  // namespace
}  // namespace skerry::platform::dashboard

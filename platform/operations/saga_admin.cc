// SPDX-License-Identifier: Apache-2.0
#include "platform/operations/saga_admin.h"

#include <boost/json/object.hpp>
#include <boost/json/value.hpp>
#include <fmt/core.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <tuple>

#include "skerry/base/json.h"
#include "skerry/http/uri.h"

namespace skerry::platform {
namespace {

constexpr std::string_view kSagasPath = "/debug/sagas";
constexpr int kUnavailable = 503;

struct ListAnswer {
  std::vector<saga::SagaSummary> sagas;
};
BOOST_DESCRIBE_STRUCT(ListAnswer, (), (sagas))

struct StateAnswer {
  std::string state;
};
BOOST_DESCRIBE_STRUCT(StateAnswer, (), (state))

std::string list_target(const SagaFilter& filter, std::size_t limit, std::size_t offset) {
  std::string target = fmt::format("{}?limit={}&offset={}", kSagasPath, limit, offset);
  if (!filter.state.empty()) target += "&state=" + http::percent_encode(filter.state);
  if (!filter.saga.empty()) target += "&saga=" + http::percent_encode(filter.saga);
  return target;
}

std::string saga_target(const std::string& id) { return fmt::format("{}/{}", kSagasPath, http::percent_encode(id)); }

}  // namespace

Task<std::vector<ListedSaga>> SagaAdmin::list_of(std::string service, std::string admin_address, SagaFilter filter) {
  const std::size_t page = std::min<std::size_t>(filter.limit.value_or(saga::kMaxListedSagas), saga::kMaxListedSagas);
  std::vector<ListedSaga> sagas;
  for (;;) {
    const Answer answer = co_await ask(admin_address, "GET", list_target(filter, page, sagas.size()));
    if (answer.status != kOk) co_await error_of(answer.status, answer.body);
    auto listed = co_await parse_json<ListAnswer>(answer.body, {.bytes_max = kMaxAdminAnswerBytes});
    for (saga::SagaSummary& summary : listed.sagas) sagas.push_back({std::move(summary), service});
    if (listed.sagas.size() < page || (filter.limit && sagas.size() >= *filter.limit)) co_return sagas;
  }
}

Task<std::vector<ListedSaga>> SagaAdmin::list(SagaFilter filter) {
  std::map<std::pair<std::string, std::string>, ListedSaga> merged;
  for (const auto& [service, addresses] : hosts_) {
    for (const std::string& address : addresses) {
      for (ListedSaga& saga : co_await list_of(service, address, filter)) {
        auto [known, added] = merged.try_emplace({service, saga.id}, saga);
        // Another instance may have the definition that this one lacks.
        if (!added && saga.known) known->second = std::move(saga);
      }
    }
  }
  std::vector<ListedSaga> sagas;
  for (auto& [key, saga] : merged) sagas.push_back(std::move(saga));
  // Ties are broken by service, then id.
  std::ranges::sort(sagas, [](const ListedSaga& a, const ListedSaga& b) {
    return std::tie(b.created_ms, a.service, a.id) < std::tie(a.created_ms, b.service, b.id);
  });
  if (filter.limit && sagas.size() > *filter.limit) sagas.resize(*filter.limit);
  co_return sagas;
}

Task<SagaPage> SagaAdmin::page(SagaFilter filter) {
  const std::size_t limit = (*filter.limit)++;
  SagaPage found;
  found.sagas = co_await list(std::move(filter));
  found.more = found.sagas.size() > limit;
  if (found.more) found.sagas.resize(limit);
  if (!warnings().empty()) found.warnings = warnings();
  co_return found;
}

// An instance that does not know the parameter lists its newest sagas, known or not.
Task<std::vector<ListedSaga>> SagaAdmin::unknown() {
  const std::string target = fmt::format("{}?known=false&limit={}", kSagasPath, kMaxUnknownSagas);
  std::vector<ListedSaga> sagas;
  for (const auto& [service, addresses] : hosts_) {
    std::map<std::string, std::size_t> instances_by_id;
    for (const std::string& address : addresses) {
      const Answer answer = co_await ask(address, "GET", target);
      if (answer.status != kOk) co_await error_of(answer.status, answer.body);
      auto listed = co_await parse_json<ListAnswer>(answer.body, {.bytes_max = kMaxAdminAnswerBytes});
      for (saga::SagaSummary& summary : listed.sagas) {
        if (summary.known || summary.state == "completed" || summary.state == "cancelled") continue;
        if (++instances_by_id[summary.id] == addresses.size()) sagas.push_back({std::move(summary), service});
      }
    }
  }
  co_return sagas;
}

Task<std::vector<ShownSaga>> SagaAdmin::find(std::string id) {
  std::map<std::string, ShownSaga> found;
  for (const auto& [service, addresses] : hosts_) {
    for (const std::string& address : addresses) {
      const Answer answer = co_await ask(address, "GET", saga_target(id));
      if (answer.status == kNotFound) continue;
      if (answer.status != kOk) co_await error_of(answer.status, answer.body);
      auto details = co_await parse_json<saga::SagaDetails>(answer.body, {.bytes_max = kMaxAdminAnswerBytes});
      auto [known, added] = found.try_emplace(service, ShownSaga{details, service});
      if (!added && details.known) known->second = ShownSaga{std::move(details), service};
    }
  }
  std::vector<ShownSaga> sagas;
  for (auto& [service, saga] : found) sagas.push_back(std::move(saga));
  co_return sagas;
}

Task<ShownSaga> SagaAdmin::show(std::string id) {
  std::vector<ShownSaga> found = co_await find(id);
  if (found.size() == 1) co_return std::move(found.front());
  std::vector<std::string> services;
  if (found.empty()) {
    for (const auto& [service, addresses] : hosts_) services.push_back(service);
    if (services.empty()) co_return Error::not_found("no saga \"{}\": no running service has sagas", id);
    co_return Error::not_found("no saga \"{}\" in {}", id, fmt::join(services, ", "));
  }
  for (const ShownSaga& saga : found) services.push_back(saga.service);
  co_return Error::failed_precondition("saga \"{}\" exists in several services ({}); choose one with --service", id,
                                       fmt::join(services, ", "));
}

// An instance without the saga definition returns 503; another instance may succeed.
Task<std::string> SagaAdmin::change(std::string service, std::string target) {
  std::optional<Error> refusal;
  for (const std::string& address : hosts_[service]) {
    auto answer = co_await ask(address, "POST", target).result();
    if (answer && answer->status == kOk) {
      auto changed = co_await parse_json<StateAnswer>(answer->body);
      co_return std::move(changed.state);
    }
    const bool another_may = !answer || answer->status == kNotFound || answer->status == kUnavailable;
    refusal = answer ? error_of(answer->status, answer->body) : std::move(answer).error();
    if (!another_may) break;
  }
  co_return std::move(refusal).value_or(Error::not_found("the service {} has no sagas", service));
}

Task<std::string> SagaAdmin::retry(std::string service, const std::string& id) {
  return change(std::move(service), saga_target(id) + "/retry");
}

Task<std::string> SagaAdmin::compensate(std::string service, const std::string& id, const std::string& reason) {
  std::string target = saga_target(id) + "/compensate";
  if (!reason.empty()) target += "?reason=" + http::percent_encode(reason);
  return change(std::move(service), std::move(target));
}

}  // namespace skerry::platform

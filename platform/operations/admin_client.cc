// SPDX-License-Identifier: Apache-2.0
#include "platform/operations/admin_client.h"

#include <fmt/ranges.h>

#include <ranges>
#include <set>

#include "skerry/async/parallel_map.h"
#include "skerry/async/timeout.h"
#include "skerry/base/json.h"
#include "skerry/discovery/internal/activator_metadata.h"
#include "skerry/http/http_error.h"

namespace skerry::platform {
namespace {

constexpr std::size_t kMaxConcurrentProbes = 32;
constexpr std::chrono::seconds kInstanceListTimeout{5};

struct ErrorAnswer {
  struct Inner {
    std::string message;
  };
  Inner error;
};
BOOST_DESCRIBE_STRUCT(ErrorAnswer::Inner, (), (message))
BOOST_DESCRIBE_STRUCT(ErrorAnswer, (), (error))

}  // namespace

Task<std::vector<discovery::Instance>> read_instances(std::shared_ptr<discovery::Registry> registry) {
  Result<discovery::RegistryListing> listing = co_await with_timeout(kInstanceListTimeout, registry->list()).result();
  if (!listing) co_return std::move(listing).error().annotate("registry");
  co_return std::move(listing->instances);
}

Error AdminClient::error_of(int status, const std::string& body) {
  const auto told = parse_json<ErrorAnswer>(body);
  if (told && !told->error.message.empty()) return Error(http::code_of_status(status), told->error.message);
  return Error::unknown("the instance returned HTTP {}", status);
}

Task<AdminClient::Answer> AdminClient::ask(std::string admin_address, std::string method, std::string target) {
  const net::HostPort endpoint = co_await net::HostPort::parse(admin_address);
  const auto send = [&](bool with_token) {
    http::Request request({.method = method, .target = target, .authority = admin_address});
    // A token that no header can hold is missing, which the instance reports.
    if (with_token && !token_.empty()) (void)request.headers.set("authorization", "Bearer " + token_);
    return with_timeout(kAdminLimit, client_.send(std::move(request), endpoint));
  };
  http::Response response = co_await send(method != "GET");
  // An instance on another host asks for the token for reads too.
  if (response.status == 401 && method == "GET" && !token_.empty()) response = co_await send(true);
  std::string body = co_await with_timeout(kAdminLimit, response.body.read_all(kMaxAdminAnswerBytes));
  co_return Answer{.status = response.status, .body = std::move(body)};
}

Task<> AdminClient::find_services(std::string service) {
  std::vector<discovery::Instance> asked = instances_;
  std::erase_if(asked, [&](const discovery::Instance& one) { return !service.empty() && one.service != service; });
  const bool asked_somebody = !asked.empty();
  std::erase_if(asked, [](const discovery::Instance& one) { return one.admin_address.empty(); });
  // Concurrently, so that frozen instances cost one timeout together.
  std::vector<Result<Answer>> answers(asked.size());
  co_await parallel_map(std::views::iota(std::size_t{0}, asked.size()), kMaxConcurrentProbes,
                        [&](std::size_t i) { return probe(asked[i].admin_address, answers[i]); });
  for (std::size_t i = 0; i < asked.size(); ++i) add_host(asked[i], answers[i]);
  if (hosts_.empty()) co_await none_found(service, asked_somebody);
}

Task<> AdminClient::probe(std::string admin_address, Result<Answer>& answer) {
  auto asking = ask(std::move(admin_address), "GET", fmt::format("/debug/{}?limit=0", subject_));
  answer = co_await with_timeout(probe_timeout_, std::move(asking)).result();
}

void AdminClient::add_host(const discovery::Instance& instance, const Result<Answer>& answer) {
  if (!answer) {
    warnings_.push_back(
        fmt::format("{} is unreachable at {}: {}", instance.id, instance.admin_address, answer.error().message()));
  } else if (answer->status == kOk) {
    hosts_[instance.service].push_back(instance.admin_address);
    probed_[instance.admin_address] = answer->body;
  } else if (answer->status == kNotFound) {
    without_subject_.push_back(instance);
  } else {
    warnings_.push_back(fmt::format("{}: {}", instance.id, error_of(answer->status, answer->body).message()));
  }
}

bool AdminClient::is_asleep(const std::string& service) const {
  return !hosts_.contains(service) && std::ranges::any_of(instances_, [&](const discovery::Instance& one) {
    return one.service == service && one.metadata.contains(discovery::kActivatorMetadata);
  });
}

Error AdminClient::none_found(const std::string& service, bool asked_somebody) const {
  if (!warnings_.empty()) return Error::unavailable("{}", fmt::join(warnings_, "; "));
  std::set<std::string> names;
  for (const discovery::Instance& instance : instances_) names.insert(instance.service);
  if (names.empty()) return Error::not_found("no service is registered");
  if (service.empty()) {
    const auto sleeper = std::ranges::find_if(names, [this](const std::string& name) { return is_asleep(name); });
    if (sleeper == names.end())
      return Error::not_found("none of the services has {}: {}", subject_, fmt::join(names, ", "));
    return Error::not_found("no service that is awake has {0}; {1} is asleep, and `skerry ctl start {1}` wakes it",
                            subject_, *sleeper);
  }
  if (is_asleep(service)) return Error::unavailable("{0} is asleep; wake it with `skerry ctl start {0}`", service);
  if (asked_somebody) return Error::not_found("the service {} has no {}", service, subject_);
  return Error::not_found("service {} is not registered; registered services: {}", service, fmt::join(names, ", "));
}

}  // namespace skerry::platform

// SPDX-License-Identifier: Apache-2.0
#include "skerry/service/shards.h"

#include <algorithm>

#include "skerry/base/check.h"
#include "skerry/net/internal/service_tls_client.h"
#include "skerry/service/lifecycle/leader.h"
#include "skerry/service/lifecycle/state.h"

namespace skerry {

bool Slot::owns(std::string_view key) const { return discovery::slot_of_key(key, count) == index; }

namespace internal {
namespace {

Task<std::uint32_t> count_slots(const ShardCaller* caller) {
  if (!net::internal::is_service_name(caller->service)) co_return 1;
  ServiceDiscovery* discovery = caller->state->service_discovery();
  if (discovery == nullptr)
    co_return Error::failed_precondition("the slots of {} cannot be found without a registry; set --etcd",
                                         caller->service)
        .as_server_fault();
  co_return co_await discovery->count_slots(caller->service);
}

std::shared_ptr<grpc::Channel> channel_to(const ShardCaller& caller, discovery::SlotNumber slot) {
  return caller.state->grpc_channel(
      caller.service, caller.interceptors,
      net::internal::is_service_name(caller.service) ? std::optional(slot) : std::nullopt);
}

}  // namespace

Task<std::shared_ptr<grpc::Channel>> ShardCaller::owner_of(ShardCaller self, std::string key) {
  const std::uint32_t count = co_await count_slots(&self);
  co_return channel_to(self, {discovery::slot_of_key(key, count), count});
}

Task<std::map<std::uint32_t, Error>> ShardCaller::gather(ShardCaller self, GatherOptions options, Call call) {
  const auto limit =
      std::min<std::chrono::nanoseconds>(std::min<std::chrono::milliseconds>(options.timeout, std::chrono::years(1)),
                                         time_left().value_or(std::chrono::years(2)) / 10 * 9);
  const Deadline deadline = deadline_after(limit);
  const std::uint32_t count = co_await with_deadline(deadline, count_slots(&self));
  std::map<std::uint32_t, Error> failures;
  co_await with_scope([&](Scope& scope) -> Task<> {
    for (std::uint32_t slot = 0; slot < count; ++slot) {
      scope.go([&, slot]() -> Task<> {
        Result<> called = co_await with_deadline(deadline, call(slot, channel_to(self, {slot, count}))).result();
        if (!called)
          failures.emplace(slot, std::move(called).error().annotate(fmt::format("slot {} of {}", slot, self.service)));
      });
    }
    co_return;
  });
  if (failures.empty()) co_return std::move(failures);
  const Error& first = failures.begin()->second;
  if (!options.allow_partial || failures.size() == count) co_return first;
  self.state->telemetry()
      .metrics()
      .counter("skerry_shard_partial_results_total", "Calls to all slots of a service that lacked an answer",
               {{"target", self.service}})
      .add(1);
  if (self.state->service_discovery()->may_warn())
    log::warning("a result is partial", {{"missing", failures.size()}, {"error", first.to_string()}});
  co_return std::move(failures);
}

Slot ServiceShards::slot(ServiceState& state) {
  if (state.has_started() && !state.slot().number())
    state.refuse(Error::failed_precondition("call slot() before run()"));
  if (Result<> taken = state.slot().use(!state.only_answers()); !taken) {
    // It is too late to refuse the start, and what the caller writes to the temporary directory would be lost.
    SKERRY_CHECK(!state.has_started(), std::string(taken.error().message()).c_str());
    state.refuse_every_mode(std::move(taken).error());
  }
  const discovery::SlotNumber number = state.slot().number().value_or(discovery::SlotNumber());
  return {number.index, number.count, fmt::format("{}-slot-{}", state.name(), number.index), state.slot().directory()};
}

void ServiceShards::prepare(ServiceState& state, const std::string& service) { state.prepare_calls(service); }

void ServiceShards::lead(ServiceState& state, std::string role, std::function<Task<>(std::int64_t)> task) {
  if (Result<> valid = discovery::check_name("the role of lead()", role); !valid)
    return state.refuse(std::move(valid).error());
  // A test has only one instance.
  if (state.etcd_client() == nullptr && state.embedding())
    return state.add_background(role, std::bind_front(std::move(task), 1));
  if (state.etcd_client() == nullptr)
    return state.refuse(Error::failed_precondition("lead(\"{}\") holds its election in etcd; set --etcd", role));
  Candidacy candidacy{state.etcd_client(), state.name(), role, state.options().instance, std::move(task)};
  state.add_background(std::move(role), std::bind_front(campaign, std::move(candidacy)));
}

}  // namespace internal
}  // namespace skerry

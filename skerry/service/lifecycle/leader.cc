// SPDX-License-Identifier: Apache-2.0
#include "skerry/service/lifecycle/leader.h"

#include <algorithm>

#include "skerry/async/sleep.h"
#include "skerry/async/sync.h"
#include "skerry/base/defer.h"
#include "skerry/base/internal/number.h"
#include "skerry/etcd/lock.h"
#include "skerry/resilience/backoff.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::internal {

namespace {

// The lock's own token is a revision, which goes back when etcd is restored.
Task<std::int64_t> take_token(const Candidacy* candidacy, std::string key, etcd::LockHeld held) {
  const std::optional<etcd::KeyValue> last = co_await candidacy->client->get(key);
  const std::int64_t token = std::max<std::int64_t>(parse_number<std::int64_t>(last ? last->value : "").value_or(0) + 1,
                                                    system_now().time_since_epoch() / std::chrono::milliseconds(1));
  etcd::Txn record;
  record.when(etcd::create_revision_of(held.key) == held.token).then(etcd::Operation::put(key, std::to_string(token)));
  const etcd::TxnResult recorded = co_await candidacy->client->commit(record);
  if (!recorded.succeeded) co_return Error::aborted("the role was lost before the term began");
  co_return token;
}

}  // namespace

Task<> campaign(Candidacy candidacy) {
  const std::string& role = candidacy.role;
  const auto leads =
      telemetry::current().metrics().gauge("skerry_leader", "1 on the instance that holds a role", {{"role", role}});
  leads.set(0);
  const etcd::LockOptions lock{.name = fmt::format("/skerry/leaders/{}/{}", candidacy.service, role),
                               .value = candidacy.instance};
  Backoff backoff({.first = std::chrono::milliseconds(200), .max = std::chrono::seconds(5)});
  for (bool has_warned = false;; co_await sleep(backoff.next())) {
    Result<> worked;
    const Result<> term = co_await etcd::with_lock(candidacy.client, lock, [&](etcd::LockHeld held) -> Task<> {
                            const std::int64_t token = co_await take_token(&candidacy, lock.name, std::move(held));
                            log::info("elected", {{"role", role}, {"token", token}});
                            has_warned = false;
                            backoff.reset();
                            leads.set(1);
                            const Defer ended([&] { leads.set(0); });
                            Result<> outcome = co_await candidacy.task(token).result();
                            if (!outcome && !is_cancelled()) {
                              worked = std::move(outcome);
                              co_return;
                            }
                            // Otherwise each instance would run a task that has finished.
                            Event never;
                            co_await never.wait();
                          }).result();
    co_await std::move(worked);
    const Error& cause = term.error();
    if (cause.code() == Code::kPermissionDenied) co_await Error(cause).annotate("the election at " + lock.name);
    if (!std::exchange(has_warned, true))
      log::warning("leader election failed or leadership was lost; retrying",
                   {{"role", role}, {"error", cause.to_string()}});
  }
}

}  // namespace skerry::internal

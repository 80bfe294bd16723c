// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/ctl/saga_command.h"

#include <boost/json/value.hpp>
#include <fmt/core.h>

#include <cstdio>

#include "cmd/skerry/ctl/saga_text.h"

#include "platform/operations/printable_text.h"
#include "platform/operations/saga_changes.h"
#include "skerry/base/internal/standard_streams.h"
#include "skerry/base/json.h"

namespace skerry::cmd {
namespace {

Task<> list_sagas(platform::SagaAdmin& admin, SagaArguments arguments, std::string& output) {
  const platform::SagaFilter filter{.state = arguments.state, .saga = arguments.saga, .limit = arguments.limit};
  const platform::SagaPage page = co_await admin.page(filter);
  if (arguments.json) {
    output += to_json(page) + '\n';
    co_return;
  }
  output += sagas_text(page.sagas);
  if (page.more) output += fmt::format("showing the newest {}; raise --limit for more\n", arguments.limit);
}

Task<> show_sagas(platform::SagaAdmin& admin, SagaArguments arguments, std::string& output) {
  platform::ShownSagas shown;
  for (const std::string& id : arguments.ids) shown.sagas.push_back(co_await admin.show(id));
  if (arguments.json) {
    output += to_json(shown) + '\n';
    co_return;
  }
  for (const platform::ShownSaga& saga : shown.sagas)
    output += (&saga == &shown.sagas.front() ? "" : "\n") + saga_text(saga);
}

std::string changed_sagas_text(const platform::ChangedSagas& changed) {
  std::string text;
  for (const platform::ChangedSaga& saga : changed.sagas) {
    text += saga.error ? fmt::format("{}: {}\n", platform::one_line(saga.id), platform::one_line(*saga.error))
                       : fmt::format("{} {}: {}\n", platform::one_line(*saga.service), platform::one_line(saga.id),
                                     *saga.state);
  }
  return text.empty() ? "no sagas\n" : text;
}

Task<> change_sagas(platform::SagaAdmin& admin, SagaArguments arguments, std::string& output) {
  platform::SagaChanges changes(
      admin, arguments.action == SagaAction::kRetry ? platform::SagaRemedy::kRetry : platform::SagaRemedy::kCompensate,
      {{arguments.ids, arguments.all}, arguments.service, arguments.saga, arguments.state, arguments.reason});
  Result<> ended = co_await changes.run().result();
  output += arguments.json ? to_json(changes.outcomes()) + '\n' : changed_sagas_text(changes.outcomes());
  co_await std::move(ended);
  if (changes.failure()) co_await *changes.failure();
}

}  // namespace

Task<> run_saga_command(platform::SagaAdmin& admin, SagaArguments arguments, std::string& output) {
  if (arguments.action == SagaAction::kList) return list_sagas(admin, std::move(arguments), output);
  if (arguments.action == SagaAction::kShow) return show_sagas(admin, std::move(arguments), output);
  return change_sagas(admin, std::move(arguments), output);
}

Task<> run_saga_command(SagaArguments arguments, std::string& output) {
  const std::shared_ptr<discovery::Registry> registry = co_await platform::instance_registry_of(arguments);
  http::Client client;
  platform::SagaAdmin admin(client, co_await platform::read_instances(registry));
  admin.set_token(platform::service_token_of(arguments));
  co_await admin.find_services(arguments.service);
  for (const std::string& warning : admin.warnings()) print_to(stderr, "skerry ctl saga: {}\n", warning);
  co_await run_saga_command(admin, std::move(arguments), output);
}

}  // namespace skerry::cmd

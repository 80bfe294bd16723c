// SPDX-License-Identifier: Apache-2.0
#include "platform/operations/saga_changes.h"

namespace skerry::platform {

Task<> SagaChanges::run() {
  if (selection_.all) {
    const std::string stuck(state_name(saga::State::kStuck));
    const SagaFilter filter{.state = selection_.state.empty() ? stuck : selection_.state, .saga = selection_.saga};
    const std::vector<ListedSaga> sagas = co_await admin_.list(filter);
    for (const ListedSaga& saga : sagas) co_await change(saga.service, saga.id);
    co_return;
  }
  for (const std::string& id : selection_.ids) {
    Result<ShownSaga> shown = co_await admin_.show(id).result();
    if (shown) {
      co_await change(shown->service, id);
    } else {
      note({.id = id}, fail(std::move(shown)));
    }
  }
}

Task<> SagaChanges::change(std::string service, std::string id) {
  auto changing =
      remedy_ == SagaRemedy::kRetry ? admin_.retry(service, id) : admin_.compensate(service, id, selection_.reason);
  Result<std::string> state = co_await std::move(changing).result();
  note({.id = std::move(id), .service = std::move(service)}, std::move(state));
}

void SagaChanges::note(ChangedSaga saga, Result<std::string> state) {
  if (state) {
    saga.state = *std::move(state);
  } else {
    saga.error = state.error().message();
    if (!failure_) failure_ = std::move(state).error();
  }
  outcomes_.sagas.push_back(std::move(saga));
}

}  // namespace skerry::platform

// SPDX-License-Identifier: Apache-2.0
//
// SagaChanges retries or compensates sagas one after the other, and continues after a saga that cannot be changed.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "platform/operations/saga_admin.h"
#include "platform/operations/selection.h"

namespace skerry::platform {

enum class SagaRemedy : std::uint8_t { kRetry, kCompensate };

struct SagaSelection : Selection {
  /// Empty: all services that have sagas.
  std::string service = {};
  /// Filters for `all`. The default state is "stuck".
  std::string saga = {};
  std::string state = {};
  /// Why the sagas are compensated.
  std::string reason = {};
};
BOOST_DESCRIBE_STRUCT(SagaSelection, (Selection), (service, saga, state, reason))

/// Has either `state` or `error`.
struct ChangedSaga {
  std::string id;
  std::optional<std::string> service = {};
  std::optional<std::string> state = {};
  std::optional<std::string> error = {};
};
BOOST_DESCRIBE_STRUCT(ChangedSaga, (), (id, service, state, error))

struct ChangedSagas {
  std::vector<ChangedSaga> sagas;
};
BOOST_DESCRIBE_STRUCT(ChangedSagas, (), (sagas))

class SagaChanges {
 public:
  SagaChanges(SagaAdmin& admin, SagaRemedy remedy, SagaSelection selection)
      : admin_(admin), remedy_(remedy), selection_(std::move(selection)) {}

  /// Fails only if the sagas cannot be listed.
  Task<> run();
  const ChangedSagas& outcomes() const { return outcomes_; }
  /// The first saga's error, if any.
  const std::optional<Error>& failure() const { return failure_; }

 private:
  Task<> change(std::string service, std::string id);
  void note(ChangedSaga saga, Result<std::string> state);

  SagaAdmin& admin_;
  const SagaRemedy remedy_;
  const SagaSelection selection_;
  ChangedSagas outcomes_;
  std::optional<Error> failure_;
};

}  // namespace skerry::platform

// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/backend/transaction_turn.h"

#include "skerry/async/finally.h"

namespace skerry::sql::internal {

Task<> TransactionTurn::run_body(TransactionBody body) {
  Transaction tx(engine_, *this);
  co_await finally([&] { return body(tx); },
                   [&](bool succeeded) -> Task<> {
                     co_await finish(succeeded);
                     if (succeeded) tx.committed();
                   },
                   {.timeout = kFinishLimit, .prefer_cancellation = true});
}

}  // namespace skerry::sql::internal

// SPDX-License-Identifier: Apache-2.0
#include "platform/supervisor/process_output.h"

#include "skerry/async/race.h"
#include "skerry/async/sync.h"

namespace skerry::platform {
namespace {

Task<> read_to_the_end(Process* process, const TakeLine* take) {
  while (const std::optional<std::string> line = co_await process->read_line()) co_await (*take)(*line);
}

Task<ProcessExit> read_until_cancelled(Process* process, const TakeLine* take) {
  co_await read_to_the_end(process, take);
  Event never;
  co_await never.wait();
  co_return ProcessExit();
}

}  // namespace

Task<ProcessExit> read_until_exit(Process* process, TakeLine take) {
  const ProcessExit exit = co_await race(process->wait(), read_until_cancelled(process, &take));
  process->close_output();
  co_await read_to_the_end(process, &take);
  co_return exit;
}

}  // namespace skerry::platform

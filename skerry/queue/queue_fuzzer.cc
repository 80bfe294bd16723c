// SPDX-License-Identifier: Apache-2.0
//
// Reads the input as the metadata of a committed offset, and as a task's header in the form NAME=VALUE.
#include "skerry/base/check.h"
#include "skerry/queue/storage/envelope.h"
#include "skerry/queue/storage/partition_progress.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace skerry::queue::internal;
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  const PartitionProgress progress(7, input);
  SKERRY_CHECK(progress.offset() == 7, "metadata does not move the committed offset");
  SKERRY_CHECK(PartitionProgress(7, progress.metadata()).metadata() == progress.metadata(),
               "progress survives a commit");

  Envelope task;
  read_header(task, input.substr(0, input.find('=')), input.substr(input.find('=') + 1));
  route(task, Time(std::chrono::hours(1)));
  Envelope copy;
  write_headers(task, [&](std::string_view name, const std::string& value) { read_header(copy, name, value); });
  SKERRY_CHECK(copy == task, "headers survive a move");
  return 0;
}

// SPDX-License-Identifier: Apache-2.0
//
// Fuzzes etcd database files: each input must be rejected with an error or yield a readable state.
#include <cstdint>
#include <string_view>

#include "platform/etcd/backup/database_file.h"
#include "skerry/base/check.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace skerry::platform::etcd;
  const auto reader = BoltReader::open({reinterpret_cast<const char*>(data), size});
  StateMachine machine;
  if (!reader || !import_database(*reader, machine, {})) return 0;
  SKERRY_CHECK(machine.store().hash(0).has_value(), "what was imported can be read");
  return 0;
}

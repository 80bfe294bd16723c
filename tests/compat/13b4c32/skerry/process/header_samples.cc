// SPDX-License-Identifier: Apache-2.0
//
// The samples from this module's public headers. A test compiles this file; nothing runs it.
#include "skerry/process/readiness.h"

namespace skerry {
namespace {

void readiness_sample() {
  Readiness readiness;
  Live<bool> registered = readiness.add("registered");
  registered.set(true);
}

}  // namespace
}  // namespace skerry

// SPDX-License-Identifier: Apache-2.0
//
// With these headers of the release, RetryPolicy is unambiguous. Must not share a unity group with other files.
#include "skerry/events/bus.h"
#include "skerry/saga/runner.h"

using namespace skerry;
using namespace skerry::events;

RetryPolicy three_attempts() { return {.max_attempts = 3}; }

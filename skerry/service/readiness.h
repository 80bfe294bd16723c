// SPDX-License-Identifier: Apache-2.0
//
// Forwarding header: keeps a released include path working.
#pragma once

#include "skerry/process/readiness.h"

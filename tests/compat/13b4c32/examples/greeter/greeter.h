// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "skerry/service/service.h"

void set_up_greeter(skerry::Service& app);

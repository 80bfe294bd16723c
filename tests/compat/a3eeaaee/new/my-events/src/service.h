#pragma once

#include "skerry/service/service.h"

/// Adds everything that the service does. Both main() and the tests call it.
void set_up(skerry::Service& app);

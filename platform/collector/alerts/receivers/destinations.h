// SPDX-License-Identifier: Apache-2.0
//
// Turns the receivers of the settings into destinations that can send.
#pragma once

#include <vector>

#include "platform/collector/alert_settings.h"
#include "platform/collector/alerts/notify/notification.h"

namespace skerry::platform::collector::alerts {

/// Without receivers, the only destination is the log. Contacts nobody, but blocks to read certificates and templates.
Result<std::vector<Destination>> make_destinations(const AlertSettings& settings);

}  // namespace skerry::platform::collector::alerts

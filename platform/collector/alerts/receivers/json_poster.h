// SPDX-License-Identifier: Apache-2.0
//
// JsonPoster posts JSON to a receiver with its credentials. URLs and responses may hold tokens, so its errors leave
// those out, and it records no spans.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "platform/collector/alert_settings.h"
#include "platform/collector/alerts/receivers/message_formats.h"
#include "skerry/async/task.h"

namespace skerry::http {
class Client;
}

namespace skerry::platform::collector::alerts {

/// Thread-safe. Copies share their connections.
class JsonPoster {
 public:
  /// `secrets` are removed from errors, as are the path and query of `url`. Blocks.
  static Result<JsonPoster> make(const std::string& url, const ReceiverHttp& settings,
                                 std::vector<std::string> secrets);

  /// Returns the body of a 2xx response. Fails with UNAVAILABLE for a network error, 408, 429 and 5xx, and with
  /// FAILED_PRECONDITION for any other status. Does not follow redirects. This object must outlive the task.
  Task<std::string> post(JsonPost request) const;
  Error without_secrets(const Error& error) const;

 private:
  Task<std::string> exchange(JsonPost request) const;

  std::shared_ptr<http::Client> client_;
  std::vector<std::string> secrets_;
};

}  // namespace skerry::platform::collector::alerts

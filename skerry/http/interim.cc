// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/interim.h"

#include "skerry/http/server/connection.h"

namespace skerry::http {

bool send_interim(const ResponseHead& head) {
  internal::RunningHandler* handler = internal::TaskLocal<internal::RunningHandler>::find();
  if (handler == nullptr || !handler->budget.admit(head)) return false;
  return handler->relay_interim != nullptr ? (*handler->relay_interim)(head) : handler->exchange->send_interim(head);
}

}  // namespace skerry::http

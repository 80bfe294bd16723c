// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/edge/interim_relay.h"

#include "platform/gateway/stage/feature.h"

namespace skerry::platform::gateway {
namespace {

struct InterimKeys {
  bool interim_responses = true;

  void declare(Fields& fields) {
    fields.add("interim_responses", interim_responses,
               "Passes on 1xx responses such as 103 Early Hints. At most 8 of them, with 32 KiB. Some clients, such as "
               "Python's `http.client`, take one for the final response.");
  }
};

}  // namespace

http::InterimObserver relay_interim_responses(const Route& route) {
  return http::InterimObserver([&route](http::ResponseHead head) {
    if (!route.settings.get<InterimKeys>().interim_responses) return;
    http::remove_hop_by_hop(head.headers);
    http::send_interim(head);
  });
}

Feature interim_feature() { return {.route_settings = section<InterimKeys>}; }

}  // namespace skerry::platform::gateway

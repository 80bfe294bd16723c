// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/forwarding/upgrades.h"

#include <algorithm>
#include <array>
#include <utility>

#include "platform/gateway/stage/feature.h"
#include "skerry/base/internal/text.h"

namespace skerry::platform::gateway {
namespace {

std::string_view upgrade_name(std::string_view protocol) { return protocol.substr(0, protocol.find('/')); }

bool is_upgrade_token(std::string_view protocol) {
  const std::size_t slash = protocol.find('/');
  return http::is_valid_field_name(upgrade_name(protocol)) &&
         (slash == std::string_view::npos || http::is_valid_field_name(protocol.substr(slash + 1)));
}

/// Through such a tunnel, a client could send the upstream requests that no route has seen.
bool carries_http(std::string_view protocol) {
  return std::ranges::any_of(std::array{"h2c", "h2", "http", "tls"},
                             [&](const char* name) { return equals_ignoring_case(upgrade_name(protocol), name); });
}

struct UpgradeKeys {
  std::vector<std::string> protocols;

  void declare(Fields& fields) {
    fields.add("upgrades", protocols,
               "Protocols besides WebSocket that a client may switch to, such as `SPDY`, or `*`. Never `h2c`, `h2`, "
               "`HTTP` or `TLS`. The request's body may have 1 MiB. The connection is reset after "
               "`stream_idle_timeout`, and when the gateway stops.");
    for (const std::string& protocol : protocols) {
      if (!is_upgrade_token(protocol)) {
        fields.refuse("upgrades",
                      fmt::format("\"{}\" is not a protocol name; write a list such as [SPDY/3.1, tcp]", protocol));
      } else if (carries_http(protocol)) {
        fields.refuse("upgrades", fmt::format("{} would let clients bypass the routes; remove it", protocol));
      }
    }
  }

  bool allows(std::string_view offered) const {
    if (!is_upgrade_token(offered) || carries_http(offered)) return false;
    return std::ranges::any_of(protocols, [&](std::string_view listed) {
      return listed == "*" || equals_ignoring_case(listed, listed.contains('/') ? offered : upgrade_name(offered));
    });
  }
};

class UpgradeStage final : public Stage {
 public:
  explicit UpgradeStage(const UpgradeKeys& keys) : keys_(keys) {}

  Task<http::Response> handle(RequestContext* context, Next next) const override {
    std::string allowed;
    for (std::string_view rest = context->upgrade; !rest.empty();) {
      const std::string_view offered = trim(take_until(rest, ','));
      if (keys_.allows(offered)) allowed.append(allowed.empty() ? "" : ", ").append(offered);
    }
    if (allowed.empty()) return next(context);
    // By this header, the cache, the mirror and compression leave the request alone.
    context->request.headers.add_validated("upgrade", allowed);
    context->upgrade = std::move(allowed);
    context->passes_upgrade = true;
    return next(context);
  }

 private:
  const UpgradeKeys& keys_;
};

Result<StagePtr> make_upgrade_stage(Setup&, const Route& route) {
  const auto& keys = route.settings.get<UpgradeKeys>();
  if (keys.protocols.empty()) return nullptr;
  return std::make_shared<UpgradeStage>(keys);
}

}  // namespace

bool is_among_upgrades(std::string_view chosen, std::string_view offer) {
  while (!chosen.empty()) {
    const std::string_view name = upgrade_name(trim(take_until(chosen, ',')));
    bool is_offered = false;
    for (std::string_view rest = offer; !rest.empty();)
      is_offered = equals_ignoring_case(upgrade_name(trim(take_until(rest, ','))), name) || is_offered;
    if (!is_offered) return false;
  }
  return true;
}

Feature upgrades_feature() { return {.route_settings = section<UpgradeKeys>, .route_stage = make_upgrade_stage}; }

}  // namespace skerry::platform::gateway

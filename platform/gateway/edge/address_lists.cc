// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/edge/address_lists.h"

#include <algorithm>

#include "platform/gateway/stage/feature.h"
#include "platform/settings/objection.h"

namespace skerry::platform::gateway {
namespace {

std::optional<TrustedProxies> read_address_list(Fields& fields, std::string_view key, std::string_view text) {
  std::vector<std::string> entries;
  if (!fields.add(key, entries, text)) return std::nullopt;
  if (key == "deny_addresses" && std::ranges::count(entries, "::/0") > 0 &&
      std::ranges::count(entries, "0.0.0.0/0") == 0) {
    object_to(fields, key,
              "deny_addresses: ::/0 includes IPv4; to refuse only IPv6, write `allow_addresses: [0.0.0.0/0]`, and to "
              "refuse everybody, also list 0.0.0.0/0");
  }
  Result<TrustedProxies> ranges = TrustedProxies::parse(entries);
  if (ranges) return *std::move(ranges);
  fields.refuse(key, ranges.error().message());
  return std::nullopt;
}

class AddressListStage final : public Stage {
 public:
  explicit AddressListStage(const AddressKeys& lists) : lists_(lists) {}

  Task<http::Response> handle(RequestContext* context, Next next) const override {
    const std::string& client = context->client_address;
    if (!lists_.admits(client))
      return respond_with(Error::permission_denied("the address {} may not use this route", client));
    return next(context);
  }

 private:
  const AddressKeys& lists_;
};

Result<StagePtr> make_address_list_stage(Setup&, const Route& route) {
  const auto& lists = route.settings.get<AddressKeys>();
  if (!lists.allowed && !lists.denied) return nullptr;
  return std::make_shared<AddressListStage>(lists);
}

}  // namespace

void AddressKeys::declare(Fields& fields) {
  allowed = read_address_list(fields, "allow_addresses",
                              "Only clients with these addresses or CIDR ranges are admitted. `::/0` includes IPv4.");
  if (allowed && allowed->empty()) fields.refuse("allow_addresses", "list at least one address or CIDR range");
  if (fields.removes_default("allow_addresses"))
    object_to(fields, "allow_addresses",
              "allow_addresses has no value, which admits everybody; write [\"::/0\"] if you mean that");
  if (fields.removes_default("deny_addresses"))
    object_to(fields, "deny_addresses", "deny_addresses has no value, which refuses nobody; write [] if you mean that");
  denied = read_address_list(fields, "deny_addresses",
                             "Clients with these addresses or CIDR ranges are refused, even if allowed.");
}

Feature address_lists_feature() {
  return {.route_settings = section<AddressKeys>, .route_stage = make_address_list_stage};
}

}  // namespace skerry::platform::gateway

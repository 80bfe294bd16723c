// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/limits/limit.h"

#include <openssl/rand.h>
#include <openssl/sha.h>

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include "platform/gateway/auth/auth_keys.h"
#include "platform/gateway/headers/header_spelling.h"
#include "platform/gateway/limits/address_header.h"
#include "platform/gateway/limits/siphash.h"
#include "platform/gateway/protection/client_key.h"
#include "platform/gateway/protection/mechanism_board.h"
#include "platform/gateway/stage/setup.h"
#include "skerry/auth/identity.h"
#include "skerry/base/check.h"
#include "skerry/base/clock.h"
#include "skerry/base/encoding.h"

namespace skerry::platform::gateway {
namespace {

/// Not from random_u64(), whose output clients see in request IDs.
const std::array<std::uint64_t, 2>& limit_hash_secret() {
  static const auto kSecret = [] {
    std::array<std::uint64_t, 2> secret{};
    const int status = RAND_bytes(reinterpret_cast<unsigned char*>(secret.data()), sizeof secret);
    SKERRY_CHECK(status == 1, "the system's random number generator failed");
    return secret;
  }();
  return kSecret;
}

/// The bytes that tell one client of a limit from another.
class LimitedClient {
 public:
  LimitedClient(const LimitBy& by, const RequestContext& context, const GatewayOptions& options) {
    if (const std::string_view header = address_header_of(by); !header.empty()) {
      reported_address_ = address_in(header, context, options);
      use_address(reported_address_);
      return;
    }
    bytes_ = named_by(by, context);
    // Leaving out the header or the credentials must not lift the limit.
    if (bytes_.empty()) use_address(context.client_address);
  }
  LimitedClient(const LimitedClient&) = delete;
  LimitedClient& operator=(const LimitedClient&) = delete;

  std::string_view bytes() const { return bytes_; }
  /// Keeps a name that looks like an address apart from that address.
  unsigned form() const { return form_; }

 private:
  static std::string_view named_by(const LimitBy& by, const RequestContext& context) {
    using enum LimitBy::Source;
    if (by.source == kRoute) return "all";
    if (by.source == kHeader) return context.header(by.name).value_or("");
    if (by.source == kAddress || !context.identity) return {};
    if (by.source == kClaim) return context.identity->claim(by.name);
    return by.source == kKey && !context.identity->key_id.empty() ? context.identity->key_id
                                                                  : context.identity->subject;
  }

  void use_address(const std::string& address) {
    network_.emplace(address);
    form_ = network_->is_ipv6() ? 6 : 4;
    bytes_ = network_->bytes();
  }

  std::string reported_address_;
  std::string_view bytes_;
  unsigned form_ = 0;
  std::optional<ClientNetwork> network_;
};

/// Whether authentication removes this header from the requests that it accepts, before a limit can read it.
bool holds_removed_credentials(std::string_view header, Setup& setup, const Route& route) {
  const auto& providers = setup.settings<GatewayAuthKeys>().providers;
  const std::optional<RouteAuth>& wanted = route.settings.get<RouteAuthKeys>().auth;
  return wanted && std::ranges::any_of(wanted->any_of, [&](const std::string& name) {
           const auto found = providers.find(name);
           if (found == providers.end()) return false;
           const ProviderSettings& provider = found->second;
           if (provider.api_key) return reads_as_header(header, provider.api_key->header);
           return provider.basic && reads_as_header(header, "authorization");
         });
}

std::string allowance_text(const LimitRule& rule) {
  if (rule.kind == LimitKind::kConcurrency) return fmt::format("{} concurrent requests", rule.requests);
  return fmt::format("{} requests per {}s", rule.requests, static_cast<double>(rule.per.count()) / 1000);
}

Error rejection_by(const LimitRule& rule) {
  constexpr std::array<const char*, 3> kReasons = {"RATE_LIMITED", "QUOTA_EXCEEDED", "TOO_MANY_CONCURRENT_REQUESTS"};
  return Error::resource_exhausted("the {} of {} is exceeded; retry later",
                                   rule.kind == LimitKind::kQuota ? "quota" : "limit", allowance_text(rule))
      .with_detail("reason", kReasons[std::to_underlying(rule.kind)]);
}

std::string policy_parameters(const LimitRule& rule) {
  if (rule.kind == LimitKind::kConcurrency) return fmt::format("q={};qu=\"concurrent-requests\"", rule.requests);
  // The field has whole seconds.
  const auto window = std::chrono::ceil<std::chrono::seconds>(rule.per);
  const double scale = std::chrono::duration<double>(window) / rule.per;
  return fmt::format("q={};w={}", static_cast<std::uint64_t>(rule.requests * scale), window.count());
}

}  // namespace

Limit::Limit(Setup& setup, const Route& route, LimitSettings settings, int ordinal)
    : options_(&setup.options()),
      settings_(std::move(settings)),
      policy_name_(settings_.name),
      rejection_(rejection_by(settings_.rule)) {
  const LimitRule& rule = settings_.rule;
  const std::string kind(limit_kind_name(rule.kind));
  const std::string by = settings_.by.to_string();
  if (settings_.by.source == LimitBy::Source::kHeader && holds_removed_credentials(settings_.by.name, setup, route))
    settings_.by = {.source = LimitBy::Source::kKey};
  std::string name = settings_.name;
  if (name.empty()) {
    const std::string part = by.substr(0, by.find(':')) + (ordinal > 1 ? fmt::format("-{}", ordinal) : "");
    policy_name_ = kind.substr(0, kind.find('_')) + "-" + part;
    name = route.id + "@" + part;
  }
  policy_ = fmt::format("\"{}\";{}", policy_name_, policy_parameters(rule));
  identity_ = fmt::format("{} {} {} {}", kind, name, by, rule.per.count());
  // A count stays meaningful when its limit changes. The state of a token bucket does not.
  if (rule.kind == LimitKind::kRate) identity_ += fmt::format(" {} {}", rule.requests, rule.burst);
  hash_key_ = siphash(limit_hash_secret()[0], limit_hash_secret()[1], identity_);
  const std::uint32_t max_clients = setup.settings<LimitStoreKeys>().limit_store.max_clients;
  table_ =
      setup.component<CounterTable>(kind, max_clients, [&] { return std::make_shared<CounterTable>(max_clients); });
  mechanism_ = MechanismBoard::of(setup)->get(kind, name);
  mechanism_->set_detail("allowance", allowance_text(rule));
}

LimitCharge Limit::charge(const RequestContext& context) const {
  const LimitedClient client(settings_.by, context, *options_);
  const std::uint64_t key = siphash(hash_key_, limit_hash_secret()[1] + client.form(), client.bytes());
  const LimitRule& rule = settings_.rule;
  // The clock is read under the lock, so that time never runs backwards for a counter.
  const LimitDecision decision = table_->update(key, [&](std::uint64_t& state) {
    return rule.charge(
        state, rule.kind == LimitKind::kQuota ? system_now().time_since_epoch() : steady_now().time_since_epoch());
  });
  return {.limit = this, .key = key, .decision = decision};
}

void Limit::refund(const LimitCharge& charge) const {
  table_->update(charge.key, [this](std::uint64_t& state) { settings_.rule.refund(state); });
}

std::string Limit::shared_key(const RequestContext& context) const {
  const LimitedClient client(settings_.by, context, *options_);
  const std::string text = fmt::format("{}\n{}{}", identity_, client.form(), client.bytes());
  std::array<unsigned char, SHA256_DIGEST_LENGTH> digest{};
  SHA256(reinterpret_cast<const unsigned char*>(text.data()), text.size(), digest.data());
  return policy_name_ + ":" + hex_encode({reinterpret_cast<const char*>(digest.data()), digest.size() / 2});
}

Error Limit::reject() const {
  const std::string_view message = rejection_.message();
  mechanism_->note("rejecting", message.substr(0, message.find(';')));
  return rejection_;
}

}  // namespace skerry::platform::gateway

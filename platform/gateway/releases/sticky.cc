// SPDX-License-Identifier: Apache-2.0
//
// Finds the key by which a caller stays on one side of a split and on one instance, and issues its cookie.
#include <algorithm>

#include "platform/gateway/releases/branch.h"
#include "platform/gateway/stage/feature.h"
#include "skerry/auth/identity.h"
#include "skerry/auth/internal/crypto.h"
#include "skerry/base/ids.h"
#include "skerry/http/cookie.h"

namespace skerry::platform::gateway {
namespace {

constexpr std::chrono::days kStickyCookieLife{30};
constexpr std::size_t kPinBytes = 12;

struct Stickiness {
  enum class By : std::uint8_t { kNothing, kSubject, kAddress, kHeader, kCookie };
  By by = By::kNothing;
  std::string name = {};

  static Result<Stickiness> parse(std::string_view text) {
    if (text == "subject") return Stickiness{By::kSubject};
    if (text == "address") return Stickiness{By::kAddress};
    const std::string name(text.substr(text.find(':') + 1));
    if (http::is_valid_field_name(name) && text.starts_with("header:")) return Stickiness{By::kHeader, name};
    if (http::is_valid_field_name(name) && text.starts_with("cookie:")) return Stickiness{By::kCookie, name};
    return fail(Error::invalid_argument("expected subject, address, header:NAME or cookie:NAME"));
  }

  /// Empty if the request has none.
  std::string_view key_of(const RequestContext& context) const {
    if (by == By::kHeader) return context.header(name).value_or("");
    if (by == By::kCookie) return context.request.cookie(name).value_or("");
    return by == By::kSubject && context.identity ? context.identity->subject : context.client_address;
  }
};

struct StickyKeys {
  Stickiness sticky;

  void declare(Fields& fields) {
    fields.add("sticky", sticky,
               "Keeps a caller on one side of `split`, and on one instance: `subject`, `address`, `header:NAME` or "
               "`cookie:NAME`. All gateways choose alike, by a hash. A missing cookie is set for 30 days; when the "
               "application sets it, the gateway adds `NAME.sticky`. A caller moves while its instance is unhealthy.");
  }
};

class StickyStage final : public Stage {
 public:
  explicit StickyStage(const Stickiness& sticky)
      : sticky_(sticky), pin_(sticky.by == Stickiness::By::kCookie ? sticky.name + ".sticky" : "") {}

  Task<http::Response> handle(RequestContext* context, Next next) const override {
    if (!pin_.empty()) context->sticky_key = context->request.cookie(pin_).value_or("");
    if (!pin_.empty() && !context->sticky_key.empty()) return next(context);
    const std::string_view given = sticky_.key_of(*context);
    if (given.empty() && sticky_.by == Stickiness::By::kCookie) return issue_cookie(context, next, random_id());
    context->sticky_key = key_for(given);
    return pin_.empty() ? next(context) : issue_cookie(context, next, "");
  }

 private:
  /// The pin outlives the application's session, so it must not reveal that.
  std::string key_for(std::string_view value) const {
    if (pin_.empty()) return std::string(value);
    return auth::internal::base64url_encode(auth::internal::sha256(value).substr(0, kPinBytes));
  }

  /// `new_value` is empty if the request has the named cookie.
  Task<http::Response> issue_cookie(RequestContext* context, Next next, std::string new_value) const {
    if (!new_value.empty()) context->sticky_key = key_for(new_value);
    http::Response response = co_await next(context);
    const auto is_same = [&](std::string_view cookie) { return cookie.starts_with(sticky_.name + "="); };
    const bool is_upstreams = std::ranges::any_of(response.headers.get_all("set-cookie"), is_same);
    if (is_upstreams ? pin_.empty() : new_value.empty()) co_return std::move(response);
    (void)http::set_cookie(response, {.name = is_upstreams ? pin_ : sticky_.name,
                                      .value = is_upstreams ? context->sticky_key : new_value,
                                      .max_age = kStickyCookieLife,
                                      .secure = context->client_scheme() == "https"});
    co_return std::move(response);
  }

  const Stickiness& sticky_;
  /// The cookie that keeps the key once the upstream has replaced the named one, as at a login. Empty if there is none.
  const std::string pin_;
};

Result<StagePtr> make_sticky_stage(Setup&, const Route& route) {
  const Stickiness& sticky = route.settings.get<StickyKeys>().sticky;
  if (sticky.by == Stickiness::By::kNothing || route.upstream().empty()) return nullptr;
  return std::make_shared<StickyStage>(sticky);
}

}  // namespace

Feature sticky_feature() { return {.route_settings = section<StickyKeys>, .route_stage = make_sticky_stage}; }

}  // namespace skerry::platform::gateway

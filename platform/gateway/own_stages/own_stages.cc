// SPDX-License-Identifier: Apache-2.0
//
// Runs the stages of a user's program, and implements the Exchange that they get.
#include <algorithm>
#include <map>
#include <span>
#include <utility>

#include "platform/gateway/own_stage_types.h"
#include "platform/gateway/stage/feature.h"

namespace skerry::platform::gateway {
namespace {

using skerry::gateway::Place;
using skerry::gateway::internal::StageHandler;
using skerry::gateway::internal::StageType;

struct OwnStageKeys {
  std::map<std::string, boost::json::value> settings;
};

void declare_own_stages(Fields& fields, Sections& sections) {
  const SettingValue stages =
      fields.custom("stages", "Stages of your own gateway program, by name: each with its settings, or `true`.");
  if (!stages.is_set()) return;
  OwnStageKeys keys;
  for (const std::string& name : stages.keys()) {
    const SettingValue stage = stages[name];
    if (stage.as_switch() == false) continue;
    if (!stage.is_mapping() && stage.as_switch() != true) stage.refuse("expected a mapping of settings, true or false");
    keys.settings[name] = stage.is_mapping() ? stage.json() : boost::json::object();
  }
  sections.set(std::move(keys));
}

/// The user's object may hold state.
struct OwnStageObject final : Component {
  explicit OwnStageObject(StageHandler made) : handle(std::move(made)) {}

  const StageHandler handle;
};

}  // namespace
}  // namespace skerry::platform::gateway

struct skerry::gateway::internal::ExchangeState {
  platform::gateway::RequestContext* context;
  /// The user's stages that are still to run, and then the gateway's.
  std::span<const std::shared_ptr<const StageHandler>> own;
  platform::gateway::Next next;
  bool is_passed_on = false;

  static Task<http::Response> run(ExchangeState state) {
    if (state.own.empty()) co_return co_await state.next(state.context);
    const StageHandler& handle = *state.own.front();
    state.own = state.own.subspan(1);
    co_return co_await handle(Exchange(&state));
  }
};

namespace skerry::gateway {

http::Request& Exchange::request() const { return state_->context->request; }
const auth::Identity* Exchange::identity() const { return state_->context->identity.get(); }
std::string_view Exchange::client_address() const { return state_->context->client_address; }
std::string_view Exchange::route() const { return state_->context->route->name; }
std::string_view Exchange::request_id() const { return state_->context->request_id; }

Task<http::Response> Exchange::next() const {
  if (std::exchange(state_->is_passed_on, true))
    return platform::gateway::respond_with(
        Error::internal("a stage passed the request on twice; use the route's retry"));
  return internal::ExchangeState::run({state_->context, state_->own, state_->next});
}

}  // namespace skerry::gateway

namespace skerry::platform::gateway {
namespace {

class OwnStages final : public Stage {
 public:
  explicit OwnStages(std::vector<std::shared_ptr<const StageHandler>> handlers) : handlers_(std::move(handlers)) {}

  Task<http::Response> handle(RequestContext* context, Next next) const override {
    return skerry::gateway::internal::ExchangeState::run({context, handlers_, next});
  }

 private:
  const std::vector<std::shared_ptr<const StageHandler>> handlers_;
};

/// A route must not be served without a stage that it asks for, which may guard it.
Result<> check_stage_names(const OwnStageKeys& keys, const std::vector<StageType>& types) {
  for (const auto& [name, settings] : keys.settings) {
    if (std::ranges::count(types, name, &StageType::name) > 0) continue;
    std::string known;
    for (const StageType& type : types) known.append(known.empty() ? "it has " : ", ").append(type.name);
    return fail(Error::invalid_argument("stages: this program has no stage \"{}\"; {}", name,
                                        known.empty() ? "use the gateway program that adds it" : known));
  }
  return {};
}

template <Place kPlace>
Result<StagePtr> make_own_stages(Setup& setup, const Route& route) {
  const auto& keys = route.settings.get<OwnStageKeys>();
  if (keys.settings.empty()) return nullptr;
  const std::vector<StageType>& types = setup.settings<OwnStageTypes>().types;
  if (Result<> known = check_stage_names(keys, types); !known) return fail(std::move(known));
  std::vector<std::shared_ptr<const StageHandler>> handlers;
  for (const StageType& type : types) {
    const auto found = keys.settings.find(type.name);
    if (type.place != kPlace || found == keys.settings.end()) continue;
    const auto make = [&]() -> Result<std::shared_ptr<OwnStageObject>> {
      Result<StageHandler> handler = type.make(found->second);
      if (!handler) return fail(std::move(handler).error().annotate("stages." + type.name));
      return std::make_shared<OwnStageObject>(*std::move(handler));
    };
    auto object = setup.component<OwnStageObject>(type.name + " " + route.id, found->second, make);
    if (!object) return fail(std::move(object));
    handlers.emplace_back(*object, &(*object)->handle);
  }
  if (handlers.empty()) return nullptr;
  return std::make_shared<OwnStages>(std::move(handlers));
}

}  // namespace

Feature early_own_stages_feature() { return {.route_stage = make_own_stages<Place::kBeforeAuth>}; }

Feature own_stages_feature() {
  return {.route_settings = declare_own_stages, .route_stage = make_own_stages<Place::kAfterAuth>};
}

}  // namespace skerry::platform::gateway

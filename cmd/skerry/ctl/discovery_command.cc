// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/ctl/discovery_command.h"

#include <boost/json/value.hpp>

#include <algorithm>
#include <cstdio>
#include <utility>

#include "cmd/skerry/ctl/discovery_text.h"

#include "platform/control/change_note.h"
#include "platform/operations/instance_admin.h"
#include "platform/operations/printable_text.h"
#include "skerry/async/race.h"
#include "skerry/async/timeout.h"
#include "skerry/base/internal/standard_streams.h"
#include "skerry/discovery/health_checker.h"
#include "skerry/discovery/internal/settings.h"
#include "skerry/process/internal/identity.h"
#include "skerry/process/options.h"
#include "skerry/process/tls_files.h"

namespace skerry::cmd {
namespace {

struct ChangedInstance {
  std::string service;
  std::string id;
  std::string result;
};
BOOST_DESCRIBE_STRUCT(ChangedInstance, (), (service, id, result))

// Enough to try every server of a cluster.
constexpr std::chrono::seconds kDiscoveryTimeout{30};

void print_registry_warning(const std::string& warning) { print_to(stderr, "warning: {}\n", warning); }

class DiscoveryCommand {
 public:
  DiscoveryCommand(discovery::Registry& registry, DiscoveryArguments arguments)
      : registry_(registry),
        arguments_(std::move(arguments)),
        name_(arguments_.name),
        admin_(registry, name_, print_registry_warning) {}

  Task<std::string> run() {
    switch (arguments_.action) {
      case DiscoveryAction::kListServices:
        co_return services_text(co_await admin_.list(), arguments_.json);
      case DiscoveryAction::kShowService:
        co_return co_await show_service();
      case DiscoveryAction::kBalance:
        co_return co_await balance();
      case DiscoveryAction::kListInstances:
        co_return co_await list_instances();
      case DiscoveryAction::kShowInstance:
        co_return instance_text(co_await admin_.find(), arguments_.json);
      default:
        break;
    }
    const std::string result = co_await change();
    note_instance(result);
    co_return arguments_.json
        ? to_json(ChangedInstance{name_.service, name_.id, result}) + "\n"
        : fmt::format("{} {}: {}\n", platform::one_line(name_.service), platform::one_line(name_.id), result);
  }

  /// What run() has changed.
  const std::optional<platform::dashboard::RegistryChange>& made() const { return made_; }

 private:
  void note(const char* kind, std::string what) {
    if (name_.namespace_ != discovery::kDefaultNamespace) what += fmt::format(" (namespace {})", name_.namespace_);
    made_ = platform::dashboard::RegistryChange{kind, std::move(what), name_.service};
  }

  // Heartbeats would flood the timeline.
  void note_instance(const std::string& result) {
    const DiscoveryAction action = arguments_.action;
    if (action == DiscoveryAction::kHeartbeat) return;
    const bool scales = action == DiscoveryAction::kRegister || action == DiscoveryAction::kDeregister;
    note(scales ? "scaling" : "routes", fmt::format("{} {}: {}{}{}", name_.service, name_.id, result,
                                                    arguments_.reason.empty() ? "" : ": ", arguments_.reason));
  }

  Task<std::string> show_service() {
    co_await discovery::check_name("service", name_.service);
    const discovery::RegistryListing listing = co_await admin_.list();
    if (listing.instances.empty() && listing.policies.empty()) {
      co_return Error::not_found("there is no service {}; see `skerry ctl services`", name_.service);
    }
    co_return service_text(name_.service, listing, arguments_.json);
  }

  Task<std::string> list_instances() {
    const discovery::InstanceTraits wanted = co_await discovery::parse_traits(arguments_.traits);
    discovery::RegistryListing listing = co_await admin_.list();
    if (listing.instances.empty() && !name_.service.empty() && !arguments_.json)
      print_to(stderr, "check the name in `skerry ctl services`; `skerry ctl ps` also shows what is not ready\n");
    std::erase_if(listing.instances, [&](const discovery::Instance& instance) {
      return (!wanted.version.empty() && instance.version != wanted.version) ||
             (!wanted.zone.empty() && instance.zone != wanted.zone) ||
             std::ranges::any_of(wanted.tags,
                                 [&](const auto& tag) { return std::ranges::count(instance.tags, tag) == 0; });
    });
    co_return instances_text(listing.instances, arguments_.json);
  }

  Task<std::string> balance() {
    co_await discovery::check_name("service", name_.service);
    discovery::RegistryListing listing = co_await admin_.list();
    const discovery::BalancingPolicy before =
        arguments_.reset ? discovery::BalancingPolicy() : listing.policies[name_.service];
    boost::json::value document = co_await parse_json_value(to_json(before));
    const boost::json::value changes = co_await parse_json_value(to_json(arguments_.policy));
    merge_json(document, changes);
    const discovery::BalancingPolicy policy = co_await from_json<discovery::BalancingPolicy>(document);
    if (!changes.get_object().empty()) {
      co_await registry_.set_policy(name_.service, policy, name_.namespace_);
    } else if (arguments_.reset) {
      co_await registry_.set_policy(name_.service, std::nullopt, name_.namespace_);
    }
    if (!changes.get_object().empty() || arguments_.reset) {
      note("routes", fmt::format("{} is balanced by {}", name_.service, policy_text(policy)));
    }
    if (listing.instances.empty())
      print_to(stderr, "warning: {} has no instances\n", platform::one_line(name_.service));
    co_return arguments_.json ? to_json(policy) + "\n"
                              : fmt::format("{}: {}\n", platform::one_line(name_.service), policy_text(policy));
  }

  Task<> add() {
    discovery::InstanceTraits traits = co_await discovery::parse_traits(arguments_.traits);
    if (traits.check) {
      traits.check->interval_ms = arguments_.check_interval_ms.value_or(traits.check->interval_ms);
      traits.check->timeout_ms = arguments_.check_timeout_ms.value_or(traits.check->timeout_ms);
    }
    const discovery::Instance instance{.id = name_.id,
                                       .service = name_.service,
                                       .namespace_ = name_.namespace_,
                                       .address = arguments_.address,
                                       .admin_address = arguments_.admin_address,
                                       .version = traits.version,
                                       .started_at = discovery::utc_now(),
                                       .metadata = traits.metadata,
                                       .weight = traits.weight,
                                       .zone = traits.zone,
                                       .tags = traits.tags,
                                       .check = traits.check};
    co_await admin_.add(instance);
  }

  // Restoring a default needs no instance, so that the settings of a former instance can be removed.
  Task<std::string> change() {
    const DiscoveryAction action = arguments_.action;
    if (action == DiscoveryAction::kRegister) {
      co_await add();
      co_return "registered";
    }
    if (action == DiscoveryAction::kUndrain) {
      co_await registry_.undrain(name_);
      co_return "not drained";
    }
    if (action == DiscoveryAction::kWeight && arguments_.traits.weight == "default") {
      co_await registry_.set_weight(name_, std::nullopt);
      co_return "default weight";
    }
    if (action == DiscoveryAction::kHeartbeat) {
      co_await admin_.heartbeat(arguments_.reason);
      co_return arguments_.reason.empty() ? "reported healthy" : "reported unhealthy";
    }
    if (action == DiscoveryAction::kDeregister) {
      co_await admin_.remove();
      co_return "deregistered";
    }
    (void)co_await admin_.find();
    if (action == DiscoveryAction::kDrain) {
      co_await registry_.drain(name_, arguments_.reason);
      co_return "drained";
    }
    const std::uint32_t weight = co_await discovery::parse_weight(arguments_.traits.weight);
    co_await registry_.set_weight(name_, weight);
    co_return fmt::format("weight {}", weight);
  }

  discovery::Registry& registry_;
  const DiscoveryArguments arguments_;
  const discovery::InstanceName name_;
  platform::InstanceAdmin admin_;
  std::optional<platform::dashboard::RegistryChange> made_;
};

// Null if there is none. With --registry alone, a platform in this directory may have nothing to do with the change.
std::shared_ptr<etcd::Client> etcd_beside(const discovery::Registry& registry, const platform::CtlOptions& options) {
  if (std::shared_ptr<etcd::Client> own = registry.health_store()) return own;
  if (!options.registry.empty() && options.etcd.empty()) return nullptr;
  return platform::registry_of(options).value_or(nullptr);
}

Task<> run_checker(std::shared_ptr<discovery::Registry> registry, DiscoveryArguments arguments) {
  if (registry->health_store() == nullptr) {
    co_await Error::failed_precondition(
        "a checker needs etcd for its results; Consul's agents run their checks themselves, and with Nacos and Eureka "
        "each caller does");
  }
  discovery::DirectoryOptions following{.namespace_ = arguments.name.namespace_};
  following.on_connection = [failing = std::make_shared<bool>(false)](const Result<>& state) {
    if (!std::exchange(*failing, !state) && !state) print_to(stderr, "warning: {}\n", state.error().message());
  };
  const auto directory = std::make_shared<discovery::Directory>(std::move(registry), std::move(following));
  discovery::HealthCheckerOptions options{.tls = co_await make_tls_client({.ca = arguments.tls_ca})};
  if (const std::string identity = process_variable(internal::kIdentityVariable).value_or("");
      !options.tls && !identity.empty()) {
    options.tls = (co_await internal::load_identity(identity)).client;
  }
  options.on_result = [json = arguments.json](discovery::Instance instance, bool healthy, const std::string& reason) {
    instance.status.healthy = healthy;
    instance.status.health_reason = reason;
    print_to(stdout, "{}",
             json ? instance_text(instance, true) : fmt::format("{} {}: {}\n", instance.service, instance.id, reason));
    (void)std::fflush(stdout);
  };
  co_await race(directory->run(), discovery::run_health_checks(directory, std::move(options)));
}

}  // namespace

Task<> run_discovery_command(DiscoveryArguments arguments, std::string& output) {
  const std::shared_ptr<discovery::Registry> registry = co_await platform::instance_registry_of(arguments);
  if (arguments.action == DiscoveryAction::kCheck) co_return co_await run_checker(registry, std::move(arguments));
  DiscoveryCommand command(*registry, arguments);
  output += co_await with_timeout(kDiscoveryTimeout, command.run());
  if (command.made()) co_await platform::note_change(etcd_beside(*registry, arguments), *command.made());
}

}  // namespace skerry::cmd

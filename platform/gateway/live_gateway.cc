// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/live_gateway.h"

#include <boost/json/serialize.hpp>
#include <sys/stat.h>

#include <filesystem>
#include <map>
#include <utility>

#include "platform/gateway/reload/documents.h"
#include "platform/gateway/reload/lost_protections.h"
#include "platform/gateway/reload/referenced_files.h"
#include "platform/gateway/reload/registry_config.h"
#include "platform/gateway/request_gate.h"
#include "platform/gateway/routing/advertised_routes.h"
#include "platform/gateway/tcp/tcp_settings.h"
#include "platform/settings/project_source.h"
#include "skerry/async/blocking.h"
#include "skerry/async/internal/periodic.h"
#include "skerry/async/runtime.h"
#include "skerry/async/scope.h"
#include "skerry/async/sleep.h"
#include "skerry/base/ids.h"
#include "skerry/base/json.h"
#include "skerry/config/internal/followed_document.h"
#include "skerry/config/internal/local_copy.h"
#include "skerry/config/internal/spring_bus.h"
#include "skerry/config/registry_source.h"
#include "skerry/config/secrets.h"
#include "skerry/config/yaml.h"
#include "skerry/discovery/policy_balancer.h"
#include "skerry/discovery/resolver.h"
#include "skerry/process/options.h"
#include "skerry/telemetry/log.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::platform::gateway {
namespace {

/// A changed file is read once it has stayed the same for this long, so that its writer can finish.
constexpr std::chrono::milliseconds kFilePollInterval{250};
/// How long a starting gateway waits for the registry before it uses its copy of the document.
constexpr std::chrono::seconds kCopyDelay{3};
constexpr std::chrono::seconds kPollIntervalWithoutBus{30};
/// A worker can destroy the settings of this many without a noticeable delay.
constexpr std::size_t kFewRoutes = 100;

/// Changes when the file is written, touched or replaced, also behind a symbolic link. Empty for a missing file or a
/// pipe.
std::string file_signature(const std::string& path) {
  struct stat status{};
  if (::stat(path.c_str(), &status) != 0 || !S_ISREG(status.st_mode)) return {};
  return fmt::format("{} {} {} {}", status.st_ino, status.st_size, status.st_ctim.tv_sec, status.st_ctim.tv_nsec);
}

/// The signatures by path.
std::map<std::string, std::string> signatures_of(const std::set<std::string>& files) {
  std::map<std::string, std::string> signatures;
  for (const std::string& file : files) signatures[file] = file_signature(file);
  return signatures;
}

/// The project file, its overlays and its files of variables. Blocks.
std::set<std::string> files_of_project(const std::string& file) {
  if (file_signature(file).empty()) return {};
  const std::vector<std::string> files = read_project_source(file, false).value_or(ProjectSource()).files;
  return {files.begin(), files.end()};
}

bool follows_etcd(const GatewayOptions& settings, std::string_view centre) {
  return settings.settings.get<RegistryConfigKeys>().registry_config && !config::internal::is_other_centre(centre);
}

bool needs_registry(const GatewayOptions& settings, std::string_view centre) {
  const auto has_service = [](const auto& route) { return !route.service.empty(); };
  return follows_etcd(settings, centre) || std::ranges::any_of(settings.routes, has_service) ||
         std::ranges::any_of(settings.settings.get<TcpKeys>().routes, has_service);
}

Result<boost::json::value> parse_followed_document(const std::optional<std::string>& text) {
  // The ciphertext, which any reader of the registry knows, must not serve as a credential.
  if (text && config::has_secret(*text)) {
    return fail(Error::invalid_argument("the gateway does not decrypt secrets; keep them in the project file"));
  }
  return config::parse_yaml_as_strings(text.value_or(""));
}

/// Notices services that only a feature names, such as a mirror or an identity provider.
class NoticingResolver final : public http::Resolver {
 public:
  NoticingResolver(std::shared_ptr<discovery::Directory> directory, std::shared_ptr<Event> used)
      : registry_(std::move(directory)), used_(std::move(used)) {}

  Task<Live<http::Endpoints>> resolve(std::string authority) override {
    if (authority.find_first_of(".:") == std::string::npos) used_->set();
    return registry_.resolve(std::move(authority));
  }

 private:
  discovery::RegistryResolver registry_;
  const std::shared_ptr<Event> used_;
};

}  // namespace

LiveGateway::LiveGateway(LiveGatewayOptions options)
    : options_(std::move(options)), folder_(std::filesystem::absolute(options_.file).parent_path()) {
  options_.base.resolver = std::make_shared<NoticingResolver>(options_.directory, uses_services_);
  options_.base.balancer = std::make_shared<discovery::PolicyBalancer>(options_.zone);
  file_.applied = options_.section;
  references_ = signatures_of(referenced_files(file_.applied, folder_));
}

Result<std::shared_ptr<LiveGateway>> LiveGateway::make(LiveGatewayOptions options) {
  std::shared_ptr<LiveGateway> live(new LiveGateway(std::move(options)));
  Result<GatewayOptions> settings = read_settings(live->file_.applied, {.folder = live->folder_}, live->options_.base);
  if (!settings) return fail(std::move(settings));
  if (Result<> usable = live->check_registry(*settings); !usable) return fail(std::move(usable));
  Result<std::unique_ptr<Gateway>> gateway = Gateway::make(*settings);
  if (!gateway) return fail(std::move(gateway));
  live->gateway_ = *std::move(gateway);
  live->settings_ = *std::move(settings);
  if (const auto& followed = live->settings_.settings.get<RegistryConfigKeys>().registry_config) {
    live->options_.copy_source += " " + followed->key.path();
    live->registry_ = Document{"registry"};
    live->configured_.set(false);
  }
  if (live->registry_ && config::internal::is_other_centre(live->options_.centre)) {
    auto choice = config::internal::choose_centre(live->options_.centre, "gateway", process_variable);
    if (!choice) return fail(std::move(choice).error().annotate("the configuration centre"));
    live->centre_ = std::make_shared<config::internal::CentreChoice>(*std::move(choice));
  }
  live->report();
  return live;
}

std::size_t LiveGateway::route_count() const {
  return settings_.routes.size() + settings_.settings.get<TcpKeys>().routes.size();
}

Task<std::string> LiveGateway::explain(ExplainedRequest request) const {
  auto references = co_await blocking([this] { return referenced_values(file_.applied, folder_); });
  co_return co_await gateway::explain(settings_, std::move(request), std::move(references));
}

Task<> LiveGateway::run() {
  return with_scope([this](Scope& scope) { return follow(&scope); });
}

Task<> LiveGateway::wait_until_informed() {
  Live<bool>::Watcher watcher = configured_.watch();
  while (!*configured_.get()) (void)co_await watcher.changed();
  co_await options_.directory->ready();
  for (const Route& route : std::vector(settings_.routes)) {
    if (route.service.empty()) continue;
    co_await options_.directory->listed(route.service);
    if (route.pattern().empty() && rest_paths_.contains(route.service)) co_await advertise(route.service);
  }
}

Task<> LiveGateway::follow(Scope* scope) {
  // The files are real, so they must not affect the schedule of a simulation.
  if (!Runtime::current().is_simulated()) {
    scope->go([this] { return watch_file(); });
    scope->go([this] { return watch_references(); });
  }
  if (registry_) scope->go([this] { return centre_ ? watch_centre() : watch_registry(); });
  if (registry_ && !centre_ && !options_.copy_file.empty()) scope->go([this] { return fall_back_on_copy(); });
  while (true) {
    for (const Route& route : settings_.routes) {
      if (!route.pattern().empty() || !rest_paths_.try_emplace(route.service).second) continue;
      scope->go([this, service = route.service] { return watch_rest_paths(service); });
    }
    co_await changed_.wait();
    changed_.reset();
    co_await take_incoming();
    if (registry_ && !registry_->incoming) taken_.set();
    report();
  }
}

Task<> LiveGateway::watch_file() {
  std::set<std::string> files{options_.file};
  const auto list = [&files, file = options_.file] {
    if (std::set<std::string> found = files_of_project(file); !found.empty()) files = std::move(found);
  };
  const auto sign = [&files] {
    std::string all;
    for (const std::string& file : files) all += file_signature(file);
    return all;
  };
  co_await blocking(list);
  const std::string first = co_await blocking(sign);
  std::string seen = first;
  std::string loaded;
  while (true) {
    co_await skerry::internal::pause_between_rounds(kFilePollInterval);
    const std::string now = co_await blocking(sign);
    if (std::exchange(seen, now) != now || now == loaded) continue;
    // A project without a gateway section is saved for the sake of its services.
    const auto read = [file = options_.file, had_none = file_.applied.is_null()] {
      return read_gateway_section(file, had_none);
    };
    Result<boost::json::value> section = co_await blocking(read).result();
    co_await blocking(list);
    const std::string after = co_await blocking(sign);
    if (after != now) continue;
    // The first reading only catches a change during startup.
    const bool is_first = std::exchange(loaded, now).empty() && now == first;
    if (is_first && section.value_or(nullptr) == options_.section) continue;
    file_.incoming = std::move(section);
    changed_.set();
  }
}

Task<> LiveGateway::watch_references() {
  std::map<std::string, std::string> seen;
  while (true) {
    co_await skerry::internal::pause_between_rounds(kFilePollInterval);
    if (references_.empty()) continue;
    std::set<std::string> files;
    for (const auto& [file, signature] : references_) files.insert(file);
    const std::map<std::string, std::string> now = co_await blocking([files] { return signatures_of(files); });
    if (std::exchange(seen, now) != now || now == references_) continue;
    references_ = now;
    file_.incoming = co_await blocking([file = options_.file] { return read_gateway_section(file); }).result();
    have_references_changed_ = true;
    changed_.set();
  }
}

Task<> LiveGateway::watch_registry() {
  const config::ConfigKey key = settings_.settings.get<RegistryConfigKeys>().registry_config->key;
  config::RegistrySource source(options_.base.registry, key, [this](const std::optional<std::string>& text) {
    has_registry_answered_ = true;
    is_document_lost_ = false;
    registry_->incoming = parse_followed_document(text);
    changed_.set();
  });
  source.on_loss([this, path = key.path()] {
    if (registry_->applied.is_null() || std::exchange(is_document_lost_, true)) return;
    log::warning("the registry has lost the gateway's document; put it back, or new gateways start without it",
                 {{"key", path}});
    changed_.set();
  });
  Result<> ended = co_await source.run().result();
  if (!ended) co_await std::move(ended).error().annotate("cannot read " + key.path() + " from the registry");
}

Task<> LiveGateway::watch_centre() {
  config::SubscriptionOptions options;
  options.key = settings_.settings.get<RegistryConfigKeys>().registry_config->key;
  options.apply = [this](std::optional<std::string> text) { return offer_from_centre(std::move(text)); };
  options.on_rejected = [this](const std::string& reason) {
    if (reason == registry_->refusal) return;
    registry_->incoming = fail(Error(Code::kInvalidArgument, reason));
    changed_.set();
  };
  if (!options_.copy_file.empty()) options.copy_file = options_.copy_file + ".d";
  options.copies_absence = true;
  options.is_layer = true;
  // The document has no layers, and its placeholders must not reach the gateway's environment.
  config::internal::CentreChoice choice = *centre_;
  choice.reader = {};
  const auto document = config::internal::follow_in_centre(choice, std::move(options));
  co_await with_scope([&](Scope& scope) -> Task<> {
    scope.go([this] { return centre_->centre->run(); });
    if (!centre_->bus.empty()) scope.go([this] { return listen_to_bus(); });
    co_await document->run();
  });
}

Task<> LiveGateway::listen_to_bus() {
  config::internal::BusOptions brokers;
  if (options_.bus) brokers = options_.bus();
  brokers.instance = random_id();
  config::internal::SpringBus bus(*centre_, std::move(brokers));
  if (bus.check()) co_return co_await bus.run();
  // The gateway shares the URL with the services, but may be kept away from their broker.
  log::warning("no valid broker for Spring Cloud Bus, so the gateway polls; set SKERRY_AMQP or --kafka",
               {{"bus", centre_->bus}});
  while (true) {
    co_await skerry::internal::pause_between_rounds(kPollIntervalWithoutBus);
    centre_->centre->refresh();
  }
}

Task<> LiveGateway::offer_from_centre(std::optional<std::string> text) {
  const boost::json::value version = co_await parse_followed_document(text);
  const bool is_applied = *configured_.get() && registry_->refusal.empty() && registry_->applied == version;
  const bool is_refused = registry_->candidate && *registry_->candidate == version;
  if (registry_->incoming || (!is_applied && !is_refused)) {
    registry_->incoming = Result<boost::json::value>(version);
    taken_.reset();
    changed_.set();
    co_await taken_.wait();
  }
  // A change of the file can make the version valid, and this code has it offered again.
  if (!registry_->refusal.empty()) co_await Error(Code::kFailedPrecondition, registry_->refusal);
}

Task<> LiveGateway::fall_back_on_copy() {
  co_await sleep(kCopyDelay);
  if (has_registry_answered_) co_return;
  auto read = [file = options_.copy_file, source = options_.copy_source] {
    return config::internal::read_local_copy(file, source);
  };
  const Result<config::internal::Offer> copy = co_await blocking(std::move(read)).result();
  if (has_registry_answered_) co_return;
  if (!copy) {
    log::warning("the registry does not answer, and there is no usable copy of the gateway's document",
                 {{"error", copy.error().message()}});
    co_return;
  }
  log::warning("the registry does not answer; using the copy of the gateway's document",
               {{"file", options_.copy_file}});
  registry_->incoming = parse_json_value(copy->value.value_or("null"));
  changed_.set();
}

Task<> LiveGateway::save_copy() {
  auto write = [file = options_.copy_file, source = options_.copy_source,
                text = boost::json::serialize(registry_->applied)] {
    return config::internal::write_local_copy(file, source, {.value = text});
  };
  const Result<> saved = co_await blocking(std::move(write)).result();
  if (!saved) log::warning("cannot keep a copy of the gateway's document", {{"error", saved.error().message()}});
}

/// A service keeps its routes while it has no instances.
Task<> LiveGateway::watch_rest_paths(std::string service) {
  const Live<discovery::Endpoints> live = options_.directory->endpoints(service);
  Live<discovery::Endpoints>::Watcher watcher = live.watch();
  for (;; (void)co_await watcher.changed()) co_await advertise(service);
}

Task<> LiveGateway::advertise(std::string service) {
  const Mutex::Guard guard = co_await publishing_.lock();
  std::set<std::string> paths = rest_paths_of(*options_.directory->endpoints(service).get());
  if (paths.empty() || paths == rest_paths_[service]) co_return;
  rest_paths_[service].swap(paths);
  const Result<> published = co_await publish(&settings_).result();
  if (published) co_return;
  rest_paths_[service].swap(paths);
  log::error("gateway route update failed, keeping the previous routes", {{"error", published.error().message()}});
}

Task<> LiveGateway::take_incoming() {
  const Mutex::Guard guard = co_await taking_.lock();
  const bool has_new_secrets = std::exchange(have_references_changed_, false);
  if (file_.incoming) co_await take(&file_, *std::exchange(file_.incoming, std::nullopt));
  // A secret is rotated also while the saved version is not applied.
  if (has_new_secrets && (file_.candidate || !file_.refusal.empty())) {
    const Result<> rotated = co_await apply({}).result();
    if (!rotated) log::error("the gateway keeps its previous secrets", {{"error", rotated.error().message()}});
  }
  if (registry_ && registry_->incoming) co_await take(&*registry_, *std::exchange(registry_->incoming, std::nullopt));
}

Task<std::string> LiveGateway::offer(boost::json::value section, std::function<bool()> commit) {
  const Mutex::Guard guard = co_await taking_.lock();
  if (section == file_.applied) {
    commit();
    co_return std::string();
  }
  if (section.is_null()) co_return missing_gateway_section();
  co_await take(&file_, Result<boost::json::value>(std::move(section)), std::move(commit));
  report();
  changed_.set();
  if (!file_.refusal.empty() && file_.held_for.empty()) co_return Error(Code::kFailedPrecondition, file_.refusal);
  co_return file_.held_for;
}

Task<> LiveGateway::take(Document* document, Result<boost::json::value> version, std::function<bool()> commit) {
  document->candidate.reset();
  document->held_for.clear();
  Result<> outcome;
  if (version) {
    document->candidate = *std::move(version);
    const bool tries_both = file_.candidate && registry_ && registry_->candidate;
    if (tries_both) outcome = co_await apply({&file_, &*registry_}, commit).result();
    const bool file_waits = tries_both && outcome && document == &file_;
    if (document->candidate && !file_waits) outcome = co_await apply({document}, commit).result();
  } else {
    outcome = fail(std::move(version));
  }
  if (outcome) document->refusal.clear();
  // A version that waits has no outcome yet, and a refused one is offered again and again.
  if (outcome ? document->candidate.has_value() : commit && document->refusal == outcome.error().message()) co_return;
  telemetry::current()
      .metrics()
      .counter("gateway_config_reloads_total", "Versions of the configuration, by source and outcome",
               {{"source", document->name}, {"outcome", outcome ? "applied" : "refused"}})
      .increment();
  if (outcome) co_return;
  document->refusal = outcome.error().message();
  log::error("gateway configuration refused, keeping the previous version",
             {{"source", document->name}, {"error", document->refusal}});
}

Task<GatewayOptions> LiveGateway::read_version(std::vector<Document*> changed, std::vector<std::string>* warnings,
                                               std::vector<std::string>* migrations) {
  // With thousands of routes, even a copy of the settings or their destruction would hold up the worker's requests.
  const auto version = [&](const Document& of) -> const boost::json::value& {
    return std::ranges::count(changed, &of) > 0 ? *of.candidate : of.applied;
  };
  if (std::ranges::count(changed, &file_) > 0) {
    std::map<std::string, std::string> signatures = co_await blocking([&] {
      std::set<std::string> files = referenced_files(version(file_), folder_);
      files.merge(referenced_files(file_.applied, folder_));
      return signatures_of(files);
    });
    // This version may not be applied, so watch_references() must still notice what has changed.
    for (auto& [file, signature] : signatures) {
      if (references_.contains(file)) signature = references_.at(file);
    }
    references_ = std::move(signatures);
  }
  // The registry's first document belongs to the start, where there is no previous version to keep.
  const bool is_configured = *configured_.get();
  const bool may_migrate = !is_configured || (!migrations_.empty() && version(*registry_) == registry_->applied);
  GatewayOptions settings = co_await blocking([&] {
    const boost::json::value none;
    return read_layered_settings(version(file_), registry_ ? version(*registry_) : none,
                                 {.folder = folder_, .warnings = warnings}, options_.base,
                                 may_migrate ? migrations : nullptr);
  });
  co_await check_registry(settings);
  if (std::ranges::count(changed, &file_) > 0) {
    file_.held_for = changes_that_need_a_restart(options_.section, version(file_));
    if (!file_.held_for.empty())
      co_await Error::failed_precondition("{}: this change needs a restart, and the whole version waits for it",
                                          file_.held_for);
  }
  const auto is_edited = [&](const Document* one) {
    return (one == &file_ || is_configured) && *one->candidate != one->applied;
  };
  const std::set<std::string> losses = co_await blocking([&] {
    return std::ranges::any_of(changed, is_edited) ? lost_protections(settings_, settings) : std::set<std::string>();
  });
  if (!losses.empty()) co_return Error(Code::kInvalidArgument, *losses.begin());
  co_return std::move(settings);
}

Task<> LiveGateway::apply(std::vector<Document*> changed, std::function<bool()> commit) {
  std::vector<std::string> warnings;
  std::vector<std::string> migrations;
  GatewayOptions settings = co_await read_version(changed, &warnings, &migrations);
  const bool needs_offer =
      options_.waits_for_offer && std::ranges::count(changed, &file_) > 0 && *file_.candidate != file_.applied;
  bool is_agreed = false;
  Mutex::Guard guard = co_await publishing_.lock();
  co_await publish(&settings, [&] { return is_agreed = commit ? commit() : !needs_offer; });
  if (!is_agreed) co_return;
  std::swap(settings_, settings);
  guard.unlock();
  std::vector<boost::json::value> replaced;
  for (const std::string& warning : warnings) log::warning(warning);
  migrations_ = std::move(migrations);
  for (const std::string& change : migrations_)
    log::error("the gateway's document needs a correction", {{"error", change}});
  for (Document* document : changed) {
    replaced.push_back(std::exchange(document->applied, *std::exchange(document->candidate, std::nullopt)));
    document->refusal.clear();
    const bool is_change = document == &file_ || (*configured_.get() && replaced.back() != document->applied);
    if (document != &file_) configured_.set(true);
    if (!is_change) {
      log::info("gateway configuration applied", {{"source", document->name}});
    } else {
      log::info("gateway configuration applied", {{"source", document->name}, {"change", "routes"}});
    }
  }
  if (has_registry_answered_ && !options_.copy_file.empty() && !changed.empty() && changed.back() != &file_)
    co_await save_copy();
  const auto discard = [&] {
    replaced.clear();
    settings.routes = {};
  };
  // Otherwise the new state is reported in the same turn in which it takes effect.
  if (settings.routes.size() > kFewRoutes) (void)co_await blocking(discard).result();
}

Task<> LiveGateway::set_supervised(std::shared_ptr<const SupervisedServices> services) {
  const Mutex::Guard guard = co_await publishing_.lock();
  supervised_ = std::move(services);
  co_await publish(&settings_);
}

Task<> LiveGateway::publish(const GatewayOptions* settings, std::function<bool()> commit) {
  const RestPaths rest_paths = rest_paths_;
  GatewayOptions whole = co_await blocking([&] {
    GatewayOptions copy = *settings;
    copy.routes = with_advertised_routes(copy.routes, rest_paths);
    return copy;
  });
  if (supervised_) whole.settings.set(*supervised_);
  co_await gateway_->reload(std::move(whole), std::move(commit));
}

Result<> LiveGateway::check_registry(const GatewayOptions& settings) const {
  if (options_.base.registry || !needs_registry(settings, options_.centre)) return {};
  if (follows_etcd(settings, options_.centre)) {
    return fail(Error::invalid_argument("registry_config needs a configuration centre; set --etcd or platform.config"));
  }
  if (options_.directory->registry()) return {};
  return fail(Error::invalid_argument("routes to services need a registry; set --etcd or --registry"));
}

void LiveGateway::report() {
  if (registry_ || needs_registry(settings_, options_.centre)) uses_services_->set();
  std::vector<MechanismState> states;
  const auto add = [&](const Document& document, std::string state, std::string reason) {
    const bool is_refused = !document.refusal.empty() && document.held_for.empty();
    states.push_back({.kind = "configuration",
                      .name = document.name,
                      .state = is_refused ? "refused" : std::move(state),
                      .reason = is_refused ? std::string(document.refusal) : std::move(reason)});
    telemetry::current()
        .metrics()
        .gauge("gateway_config_valid", "Whether the latest version of the configuration can be applied",
               {{"source", document.name}})
        .set(document.refusal.empty() ? 1 : 0);
  };
  if (file_.candidate && file_.refusal.empty()) {
    add(file_, "waiting", "it applies with the rest of the project file; see skerry ctl status");
  } else if (!file_.held_for.empty()) {
    add(file_, "restart_needed", file_.held_for + "; all other changes wait too");
  } else {
    add(file_, "applied", "");
  }
  if (is_document_lost_) {
    add(*registry_, "lost", "the registry restarted without the document, which this gateway keeps; put it back");
  } else if (!migrations_.empty()) {
    add(*registry_, "migrated", migrations_.front() + (migrations_.size() > 1 ? "; the log has more" : ""));
  } else if (registry_) {
    add(*registry_, *configured_.get() ? "applied" : "waiting", registry_->applied.is_null() ? "no document" : "");
  }
  states_.set(std::move(states));
}

std::vector<MechanismState> LiveGateway::states() const {
  std::vector<MechanismState> states = *states_.get();
  for (MechanismState& state : gateway_->states()) states.push_back(std::move(state));
  return states;
}

}  // namespace skerry::platform::gateway

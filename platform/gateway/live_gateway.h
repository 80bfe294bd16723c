// SPDX-License-Identifier: Apache-2.0
//
// LiveGateway is a gateway that follows its configuration: the project file, a document in the registry, and the REST
// paths that services advertise. It refuses an invalid version of either document and keeps the last valid one, so a
// mistake in one does not block changes to the other. Belongs to one worker, except where noted.
#pragma once

#include <boost/json/value.hpp>

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "platform/gateway/explain.h"
#include "platform/gateway/gateway.h"
#include "skerry/async/sync.h"

namespace skerry {
class Scope;
namespace config::internal {
struct BusOptions;
struct CentreChoice;
}  // namespace config::internal
namespace discovery {
class Directory;
}
}  // namespace skerry

namespace skerry::platform::gateway {

struct SupervisedServices;

struct LiveGatewayOptions {
  /// The project file and its `gateway` section, with every scalar as a string.
  std::string file;
  boost::json::value section;
  /// What the process supplies: `registry`, `upstream_tls` and `server.tls`.
  GatewayOptions base = {};
  /// The caller runs it.
  std::shared_ptr<discovery::Directory> directory;
  /// The gateway's zone, for services whose policy prefers it.
  std::string zone = {};
  /// Where to keep the registry's document for a start during an outage, if anywhere, and the registry's URL.
  std::string copy_file = {};
  std::string copy_source = {};
  /// The URL of the configuration centre that holds the document. Empty for `base.registry`.
  std::string centre = {};
  /// The brokers for Spring Cloud Bus. run() calls it if `centre` names a bus.
  std::function<config::internal::BusOptions()> bus = {};
  /// The gateway only checks a changed section of the file, and applies it when offer() says so.
  bool waits_for_offer = false;
};

class LiveGateway {
 public:
  /// Like Gateway::make(). Uses no network.
  static Result<std::shared_ptr<LiveGateway>> make(LiveGatewayOptions options);

  Gateway& gateway() { return *gateway_; }
  /// The configured routes. Valid until the caller suspends.
  const std::vector<Route>& routes() const { return settings_.routes; }
  /// Includes the TCP routes.
  std::size_t route_count() const;
  /// See explain.h. Values from variables and files appear as their references.
  Task<std::string> explain(ExplainedRequest request) const;
  /// Applies changes until cancelled. Fails if the registry refuses access to the document.
  Task<> run();
  /// Waits, while run() runs, until the gateway has all its routes and knows their instances.
  Task<> wait_until_informed();
  /// Replaces that section of `base.settings`. After an error, it takes effect with the next reload.
  Task<> set_supervised(std::shared_ptr<const SupervisedServices> services);
  /// Applies this section of the file together with the caller's own changes, which `commit` makes; see
  /// Gateway::reload(). Without calling that, it fails if the section is refused, or returns the keys because of which
  /// it waits for a restart.
  Task<std::string> offer(boost::json::value section, std::function<bool()> commit);

  /// False until the registry's document, if one is configured, has been applied or found missing.
  const Live<bool>& configured() const { return configured_; }
  /// Set once a configuration needs the directory.
  Event& uses_services() { return *uses_services_; }
  /// Gateway::states(), and the state of each document. Thread-safe.
  std::vector<MechanismState> states() const;

 private:
  struct Document {
    std::string name;
    boost::json::value applied = {};
    /// A version that has not been looked at.
    std::optional<Result<boost::json::value>> incoming = std::nullopt;
    /// A version that is not applied. A change of the other document may still make it valid.
    std::optional<boost::json::value> candidate = std::nullopt;
    std::string refusal = {};
    /// The keys because of which `candidate` waits for a restart.
    std::string held_for = {};
  };

  explicit LiveGateway(LiveGatewayOptions options);
  Task<> watch_file();
  Task<> watch_references();
  Task<> watch_registry();
  Task<> watch_centre();
  Task<> listen_to_bus();
  Task<> offer_from_centre(std::optional<std::string> text);
  Task<> fall_back_on_copy();
  Task<> save_copy();
  Task<> watch_rest_paths(std::string service);
  Task<> advertise(std::string service);
  Task<> follow(Scope* scope);
  Task<> take_incoming();
  Task<> take(Document* document, Result<boost::json::value> version, std::function<bool()> commit = {});
  /// Leaves the candidates in place if `commit` declines. Without documents, it only reads the secrets again.
  Task<> apply(std::vector<Document*> changed, std::function<bool()> commit = {});
  Task<GatewayOptions> read_version(std::vector<Document*> changed, std::vector<std::string>* warnings,
                                    std::vector<std::string>* migrations);
  Task<> publish(const GatewayOptions* settings, std::function<bool()> commit = {});
  Result<> check_registry(const GatewayOptions& settings) const;
  void report();

  LiveGatewayOptions options_;
  const std::string folder_;
  std::unique_ptr<Gateway> gateway_;
  /// Held around take() and apply().
  Mutex taking_;
  /// Held around publish() and the change of `settings_` or `rest_paths_` that it publishes.
  Mutex publishing_;
  /// Without the advertised routes.
  GatewayOptions settings_;
  std::map<std::string, std::set<std::string>> rest_paths_;
  std::shared_ptr<const SupervisedServices> supervised_;
  Document file_{"file"};
  /// The files that it refers to, with their signatures from before they were last read.
  std::map<std::string, std::string> references_;
  bool have_references_changed_ = false;
  std::optional<Document> registry_;
  /// What migrate_section() has changed in the applied version of that document.
  std::vector<std::string> migrations_;
  bool has_registry_answered_ = false;
  bool is_document_lost_ = false;
  /// Null unless the document is in a centre other than etcd.
  std::shared_ptr<const config::internal::CentreChoice> centre_;
  Event changed_;
  Event taken_;
  const std::shared_ptr<Event> uses_services_ = std::make_shared<Event>();
  const Live<bool> configured_{true};
  const Live<std::vector<MechanismState>> states_{std::vector<MechanismState>()};
};

}  // namespace skerry::platform::gateway

// SPDX-License-Identifier: Apache-2.0
#include "skerry/nacos/testing/fake_server.h"

#include <algorithm>
#include <cctype>
#include <utility>

#include "skerry/async/finally.h"
#include "skerry/async/race.h"
#include "skerry/async/sleep.h"
#include "skerry/base/clock.h"
#include "skerry/base/defer.h"
#include "skerry/base/ids.h"
#include "skerry/grpc/framing.h"
#include "skerry/nacos/internal/documents.h"

namespace skerry::nacos {
namespace {

using namespace std::chrono_literals;

constexpr auto kSetUpDelay = 10ms;
constexpr auto kPushDelay = 500ms;
constexpr auto kDocumentDelay = 50ms;
constexpr auto kSilenceTimeout = 20s;
constexpr auto kAnswerTimeout = 5s;

std::int64_t now_ms() { return system_now().time_since_epoch() / 1ms; }

Envelope success(std::string type, boost::json::object body = {}) {
  body["resultCode"] = 200;
  body["errorCode"] = 0;
  return {std::move(type), std::move(body)};
}

Envelope refusal(int code, const std::string& message, std::string type = "ErrorResponse") {
  return {std::move(type), boost::json::object{{"resultCode", 500}, {"errorCode", code}, {"message", message}}};
}

std::tuple<std::string, std::string, std::string> document_key(LooseJson request) {
  const std::string tenant = request["tenant"].text();
  return {tenant == "public" ? "" : tenant, request["group"].text(), request["dataId"].text()};
}

bool is_document_word(const std::string& word) {
  return !word.empty() && std::ranges::all_of(word, [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 || std::string_view("-_.:").contains(c);
  });
}

// The owner of the metadata that an operator has set for a host's address.
std::string pin_of(LooseJson host) { return "pin " + host["ip"].text() + "#" + host["port"].text(); }

}  // namespace

struct FakeServer::Peer {
  /// Empty for administer().
  std::string connection;
  std::string ip;
  std::map<std::string, std::string> labels;
  std::set<Key> services;
  /// With the namespace as the client has spelled it, which its pushes repeat.
  std::map<Key, std::string> documents;
  TimePoint heard_at = steady_now();
  /// By the type and id of the expected response.
  std::map<std::string, TimePoint> unanswered;
  int pushes = 0;
  std::string output;
  Event has_output, dropped;

  void push(const std::string& name, boost::json::object body = {}) {
    const std::string id = std::to_string(++pushes);
    body["requestId"] = id;
    if (name != "SetupAck") unanswered[name + "Response" + id] = steady_now();
    output += Envelope{name + "Request", std::move(body)}.to_frame();
    has_output.set();
  }

  Task<> write_to(http::BodyWriter writer) {
    for (;;) {
      co_await has_output.wait();
      has_output.reset();
      co_await writer.write(std::exchange(output, std::string()));
    }
  }
};

FakeServer::FakeServer(FakeOptions options)
    : options_(std::move(options)),
      http_server_([this](http::Request request) { return serve_http(std::move(request)); }, {.tls = options_.tls}),
      grpc_server_([this](http::Request request) { return serve_grpc(std::move(request)); }, {.tls = options_.tls}) {}

Task<> FakeServer::run(net::Address address, int grpc_offset) {
  const net::Address grpc_address =
      co_await net::Address::from_ip(address.ip(), static_cast<std::uint16_t>(address.port() + grpc_offset));
  (void)co_await grpc_server_.listen(grpc_address);
  (void)co_await http_server_.listen(address);
  co_await finally(tick_repeatedly(), [this]() -> Task<> {
    co_await grpc_server_.stop(0s);
    co_await http_server_.stop(0s);
  });
}

Task<> FakeServer::tick_repeatedly() {
  for (;; co_await sleep(20ms)) {
    show_changes();
    for (const auto& [connection, peer] : peers_) {
      if (peer->unanswered.empty() && steady_now() - peer->heard_at > kSilenceTimeout) peer->push("ClientDetection");
      for (const auto& [id, sent] : peer->unanswered) {
        if (steady_now() - sent > kAnswerTimeout) peer->dropped.set();
      }
    }
  }
}

void FakeServer::show_changes() {
  std::erase_if(changed_services_, [this](const auto& change) {
    if (change.second > steady_now()) return false;
    for (const auto& [connection, peer] : peers_) {
      if (options_.drops_pushes || !peer->services.contains(change.first)) continue;
      peer->push("NotifySubscriber", service_info(change.first));
    }
    return true;
  });
  std::erase_if(changed_documents_, [this](const auto& change) {
    if (change.second > steady_now()) return false;
    shown_[change.first] = stored_[change.first];
    for (const auto& [connection, peer] : peers_) {
      if (options_.drops_pushes || !peer->documents.contains(change.first)) continue;
      boost::json::object body{{"dataId", std::get<2>(change.first)}, {"group", std::get<1>(change.first)}};
      if (const std::string& tenant = peer->documents[change.first]; !tenant.empty()) body["tenant"] = tenant;
      peer->push("ConfigChangeNotify", body);
    }
    return true;
  });
}

Task<http::Response> FakeServer::serve_http(http::Request request) {
  const std::string body = co_await request.body.read_all(kMaxEnvelopeBytes);
  const std::string path(request.path());
  if (path.starts_with("/fake/")) co_return http::json(json_text(administer(path.substr(6), body).body));
  if (request.method != "POST" || path != options_.login_path) co_return http::text("no such API", 404);
  ++counts_["login"];
  const http::Query form = co_await http::Query::parse(body + "&" + std::string(request.query()));
  if (form.get("username") != "nacos" || form.get("password") != options_.password) {
    co_return http::text("unknown user", 403);
  }
  const std::string token = std::to_string(random_below(1'000'000'000));
  tokens_[token] = steady_now() + options_.token_ttl;
  co_return http::json(fmt::format(R"({{"accessToken":"{}","tokenTtl":{}}})", token, options_.token_ttl.count()));
}

Task<http::Response> FakeServer::serve_grpc(http::Request request) {
  http::Response response(200);
  (void)response.headers.add("content-type", "application/grpc");
  (void)response.trailers.add("grpc-status", "0");
  if (request.target == kStreamPath) {
    request.body.lift_limits();
    response.defer_head = true;
    response.producer = [this, kept = std::move(request)](http::BodyWriter writer) mutable {
      return serve_stream(std::move(kept), std::move(writer));
    };
    co_return response;
  }
  if (request.target != kCallPath) co_return http::text("no such method", 404);
  const std::string body = co_await request.body.read_all(kMaxEnvelopeBytes);
  const grpc::Frame frame = co_await grpc::single_frame(body, kMaxEnvelopeBytes);
  const Envelope message = co_await Envelope::parse(frame.payload);
  response.body = admit(request.connection->peer, message).to_frame();
  co_return response;
}

Task<> FakeServer::serve_stream(http::Request request, http::BodyWriter writer) {
  Peer peer;
  peer.connection = request.connection->peer;
  const Defer forget([&] {
    peers_.erase(peer.connection);
    for (auto& [key, service] : services_) {
      if (service.hosts.erase(peer.connection) > 0) changed_services_.emplace(key, steady_now() + kPushDelay);
    }
  });
  (void)co_await race(read_stream(request.body, peer), peer.write_to(writer), peer.dropped.wait()).result();
}

Task<> FakeServer::read_stream(http::Body& body, Peer& peer) {
  grpc::Deframer deframer(kMaxEnvelopeBytes);
  while (std::optional<std::string> chunk = co_await body.read()) {
    deframer.feed(*std::move(chunk));
    while (const std::optional<grpc::Frame> frame = co_await deframer.next()) {
      const Envelope message = co_await Envelope::parse(frame->payload);
      ++counts_[message.type];
      peer.heard_at = steady_now();
      peer.unanswered.erase(message.type + message["requestId"].text());
      if (message.type != "ConnectionSetupRequest") continue;
      peer.ip = message.client_ip;
      peer.labels = message["labels"].texts();
      if (peer.labels["source"] != "sdk") co_return;
      co_await sleep(kSetUpDelay);
      peers_[peer.connection] = &peer;
      boost::json::object ack;
      ack["abilityTable"].emplace_object()["supportPersistentInstanceByGrpc"] = true;
      if (message["abilityTable"].value().is_object()) peer.push("SetupAck", ack);
    }
  }
}

Envelope FakeServer::admit(const std::string& connection, const Envelope& request) {
  ++counts_[request.type];
  if (request.type == "ServerCheckRequest") {
    return success("ServerCheckResponse", {{"connectionId", connection}, {"supportAbilityNegotiation", true}});
  }
  if (!peers_.contains(connection)) return refusal(301, "the connection is not set up");
  Peer& peer = *peers_[connection];
  peer.heard_at = steady_now();
  if (request.type == "HealthCheckRequest") return success("HealthCheckResponse");
  const auto token = tokens_.find(request.headers.contains("accessToken") ? request.headers.at("accessToken") : "");
  if (!options_.password.empty() && (token == tokens_.end() || token->second < steady_now())) {
    ++counts_["invalid token"];
    return refusal(403, "invalid token");
  }
  if (options_.denied.contains(request.type) || options_.denied.contains(request["serviceName"].text()))
    return refusal(403, "authorization failed");
  if (peer.labels["module"] != (request.type.starts_with("Config") ? "config" : "naming")) {
    return refusal(500, "the connection belongs to another module");
  }
  return handle(peer, request);
}

Envelope FakeServer::administer(const std::string& type, std::string_view json) {
  const Envelope request{type, parse_json_value(json).value_or(nullptr)};
  if (type == "ConnectResetRequest") {
    for (const auto& [connection, peer] : peers_) peer->push("ConnectReset");
  } else if (type == "SetPassword") {
    options_.password = request["password"].text();
    tokens_.clear();
  } else if (type == "DropServices") {
    services_.clear();
  } else {
    Peer nobody;
    return handle(nobody, request);
  }
  return success("Response");
}

Envelope FakeServer::handle(Peer& peer, const Envelope& request) {
  if (request.type == "ConfigBatchListenRequest") return handle_listen(peer, request);
  return request.type.starts_with("Config") ? handle_config(peer, request) : handle_naming(peer, request);
}

boost::json::object FakeServer::service_info(const Key& key) const {
  boost::json::array hosts;
  if (const auto service = services_.find(key); service != services_.end()) {
    for (const auto& [owner, host] : service->second.hosts) {
      if (LooseJson(host)["enabled"].text() == "false") continue;
      hosts.push_back(host);
      const auto pinned = service->second.hosts.find(pin_of(LooseJson(host)));
      if (pinned == service->second.hosts.end()) continue;
      for (const auto& [name, value] : LooseJson(pinned->second)["metadata"].texts())
        hosts.back().at("metadata").as_object()[name] = value;
    }
  }
  boost::json::object body;
  body["serviceInfo"] =
      boost::json::object{{"name", std::get<2>(key)}, {"groupName", std::get<1>(key)}, {"clusters", ""},
                          {"cacheMillis", 10'000},    {"lastRefTime", now_ms()},       {"hosts", hosts}};
  return body;
}

Envelope FakeServer::change_host(const Peer& peer, const Key& key, const Envelope& request) {
  const LooseJson host = request["instance"];
  const std::map<std::string, std::string> metadata = host["metadata"].texts();
  std::size_t size = 0;
  for (const auto& [name, value] : metadata) size += name.size() + value.size();
  if (size > 1024 || host["ip"].text().empty()) return refusal(400, "Param check invalid: metadata or ip");
  const bool is_ephemeral = request.type == "InstanceRequest";
  Service& service = services_.try_emplace(key, Service{is_ephemeral}).first->second;
  if (service.is_ephemeral != is_ephemeral) return refusal(400, "a service is either ephemeral or persistent");
  const std::string owner =
      is_ephemeral && !peer.connection.empty() ? peer.connection : host["ip"].text() + "#" + host["port"].text();
  if (request["type"].text() == "registerInstance") {
    boost::json::object& kept = (service.hosts[owner] = host.value()).as_object();
    kept["ephemeral"] = is_ephemeral;
    kept["serviceName"] = std::get<1>(key) + "@@" + std::get<2>(key);
    if (host["clusterName"].text().empty()) kept["clusterName"] = "DEFAULT";
  } else if (request["type"].text() == "pinMetadata") {  // as the console does
    service.hosts[pin_of(host)] = boost::json::object{{"enabled", false}, {"metadata", host["metadata"].value()}};
  } else if (request["type"].text() == "deregisterInstance") {
    service.hosts.erase(owner);
  } else {
    return refusal(400, "unknown type");
  }
  changed_services_.emplace(key, steady_now() + kPushDelay);
  return success("InstanceResponse");
}

Envelope FakeServer::handle_naming(Peer& peer, const Envelope& request) {
  const Key key{request["namespace"].text(), request["groupName"].text(), request["serviceName"].text()};
  if (std::get<2>(key).contains(' ')) return refusal(400, "Param check invalid: serviceName");
  if (request.type == "InstanceRequest" || request.type == "PersistentInstanceRequest") {
    return change_host(peer, key, request);
  }
  if (request.type == "ServiceQueryRequest") return success("QueryServiceResponse", service_info(key));
  if (request.type == "SubscribeServiceRequest") {
    peer.services.erase(key);
    if (request["subscribe"].text() == "true") peer.services.insert(key);
    return success("SubscribeServiceResponse", service_info(key));
  }
  if (request.type != "ServiceListRequest") return refusal(302, "no handler");
  boost::json::array names;
  const int page_size = std::max(request["pageSize"].number(0), 1);
  int count = 0;
  for (const auto& [known, service] : services_) {
    if (std::get<0>(known) != std::get<0>(key) || std::get<1>(known) != std::get<1>(key)) continue;
    if (count++ / page_size + 1 == request["pageNo"].number(0)) names.emplace_back(std::get<2>(known));
  }
  return success("ServiceListResponse", {{"count", count}, {"serviceNames", names}});
}

FakeServer::Release FakeServer::release_for(const Peer& peer, const Key& key) {
  const auto& [formal, gray] = shown_[key];
  const auto tag = peer.labels.find("app_Vipserver-Tag");
  const bool has_address = !peer.ip.empty() && ("," + gray.ips + ",").contains("," + peer.ip + ",");
  return has_address || (tag != peer.labels.end() && tag->second == gray.tag) ? gray : formal;
}

Envelope FakeServer::handle_listen(Peer& peer, const Envelope& request) {
  boost::json::array changed;
  for (const boost::json::value& item : request["configListenContexts"].items()) {
    const Key key = document_key(LooseJson(item));
    peer.documents.erase(key);
    if (request["listen"].text() != "true") continue;
    peer.documents[key] = LooseJson(item)["tenant"].text();
    const std::string content = release_for(peer, key).content;
    if (LooseJson(item)["md5"].text() != (content.empty() ? "" : md5_hex(content))) changed.push_back(item);
  }
  boost::json::object body;
  body["changedConfigs"] = changed;
  return success("ConfigChangeBatchListenResponse", body);
}

Envelope FakeServer::handle_config(Peer& peer, const Envelope& request) {
  const Key key = document_key(LooseJson(request.body));
  const std::string type = request.type.substr(0, request.type.rfind("Request")) + "Response";
  if (!is_document_word(std::get<1>(key)) || !is_document_word(std::get<2>(key))) {
    return refusal(400, "Param check invalid: dataId or group", type);
  }
  if (request.type == "ConfigQueryRequest") {
    const Release found = release_for(peer, key);
    if (found.content.empty()) return refusal(300, "no such document", type);
    return success(type, {{"content", found.content},
                          {"md5", md5_hex(found.content)},
                          {"contentType", found.type},
                          {"lastModified", found.modified_ms},
                          {"beta", !found.ips.empty()},
                          {"tag", found.tag}});
  }
  if (request.type == "ConfigPublishRequest") {
    const LooseJson more = request["additionMap"];
    const Release next{request["content"].text(), more["type"].text(), more["betaIps"].text(), more["tag"].text(),
                       now_ms()};
    if (next.content.empty()) return refusal(400, "the content is empty", type);
    Release& release = next.ips.empty() && next.tag.empty() ? stored_[key].formal : stored_[key].gray;
    const std::string expected = request["casMd5"].text();
    if (!expected.empty() && !release.content.empty() && expected != md5_hex(release.content)) {
      return refusal(500, "Cas publish fail", type);
    }
    release = next;
  } else if (request.type == "ConfigRemoveRequest") {
    (request["tag"].text().empty() ? stored_[key].formal : stored_[key].gray) = Release();
  } else {
    return refusal(302, "no handler");
  }
  if (!options_.hides_publications) changed_documents_.emplace(key, steady_now() + kDocumentDelay);
  return success(type);
}

}  // namespace skerry::nacos

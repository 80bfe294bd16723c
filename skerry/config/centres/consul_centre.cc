// SPDX-License-Identifier: Apache-2.0
#include "skerry/config/centres/consul_centre.h"

#include <algorithm>
#include <map>
#include <set>

#include "skerry/async/sleep.h"
#include "skerry/base/clock.h"
#include "skerry/base/encoding.h"
#include "skerry/base/internal/loose_json.h"
#include "skerry/base/internal/text.h"
#include "skerry/config/centres/document_names.h"
#include "skerry/config/centres/http_servers.h"
#include "skerry/config/formats/spring_text.h"
#include "skerry/config/internal/document_checks.h"
#include "skerry/http/uri.h"
#include "skerry/resilience/backoff.h"

namespace skerry::config::internal {
namespace {

using skerry::internal::LooseJson;

// Short, because only the answer shows that the agent is still there.
constexpr std::chrono::seconds kConsulHold{5};
constexpr BackoffPolicy kConsulBackoff{.first = std::chrono::milliseconds(100), .max = std::chrono::seconds(2)};

class ConsulCentre final : public Centre {
 public:
  ConsulCentre(std::unique_ptr<HttpServers> agents, std::string prefix, std::string layout,
               http::internal::ServerLogin token, std::chrono::milliseconds interval)
      : Centre("Consul", interval),
        agents_(std::move(agents)),
        prefix_(std::move(prefix)),
        layout_(std::move(layout)),
        token_(std::move(token)) {}

  // Spring Cloud Consul ranks a service's own document above the profiles of the shared one.
  std::vector<ConfigKey> layers_of(const ConfigKey& key, bool has_fields, const Reader& reader) const override {
    if (layout_ == "files" && !reader.is_spring) return layer_keys(key, has_fields, reader);
    std::vector<ConfigKey> keys;
    for (const ConfigKey& base : layer_keys(key, has_fields, {.shared = reader.shared})) {
      for (ConfigKey& layer : layer_keys(base, false, reader)) {
        if (layout_ != "files" && layer != base && !format_by_extension(base.data_id))
          layer.data_id[base.data_id.size()] = ',';
        keys.push_back(std::move(layer));
      }
    }
    return keys;
  }

  Task<CentreLayer> read(ConfigKey key) override {
    const std::string name = prefix_ + co_await short_path(key);
    const std::map<std::string, CentreDocument> entries = co_await entries_from(name);
    CentreLayer found;
    for (const std::string& candidate : with_extensions(name)) {
      if (entries.contains(candidate)) found.push_back(entries.at(candidate));
    }
    if (has_data_keys() && entries.contains(name + "/data")) {
      found.emplace_back(entries.at(name + "/data")).document.format = data_format();
    }
    boost::json::object properties;
    for (const auto& [path, entry] : entries) {
      if (layout_ != "keys" || !path.starts_with(name + '/') || path.ends_with('/')) continue;
      std::string property = path.substr(name.size() + 1);
      std::ranges::replace(property, '/', '.');
      properties[property] = entry.document.text;
    }
    if (!properties.empty())
      found.push_back({name + '/', {Format::kJson, spring_form_of(boost::json::array(1, properties))}});
    co_return found;
  }

  // One blocking query for the names at the top, whose index grows with every change below them.
  Task<> run() override {
    std::uint64_t index = 0;
    for (Backoff backoff(kConsulBackoff);; co_await sleep(backoff.next())) {
      const auto began = steady_now();
      const std::string query = fmt::format("keys&separator=/&index={}&wait={}s", index, kConsulHold.count());
      const Result<HttpReply> reply = co_await call("GET", prefix_, query, "", kConsulHold).result();
      const std::uint64_t next =
          reply ? parse_number<std::uint64_t>(reply->headers.get("x-consul-index").value_or("")).value_or(0) : 0;
      if (next < index) note_gap();
      if (next != index) refresh();
      // An agent in trouble may answer at once, again and again.
      if (index != 0 && (next > index || steady_now() - began >= kConsulHold)) backoff.reset();
      index = next;
    }
  }

  Task<std::vector<ConfigKey>> list() override {
    const HttpReply reply = co_await call("GET", prefix_, layout_ == "keys" ? "keys&separator=/" : "keys", "");
    const auto names = co_await parse_json<std::vector<std::string>>(reply.found ? reply.body : "[]");
    std::vector<ConfigKey> keys;
    for (std::string_view name : names) {
      name.remove_prefix(std::min(prefix_.size(), name.size()));
      if (layout_ == "keys" || (has_data_keys() && name.ends_with("/data"))) name = name.substr(0, name.rfind('/'));
      if (const std::optional<ConfigKey> key = key_of_path(name)) keys.push_back(*key);
    }
    co_return keys;
  }

  Task<std::string> write(ConfigKey key, CentreDocument entry) override {
    const std::string name = prefix_ + co_await short_path(key);
    if (entry.name.empty() && has_data_keys() && entry.document.format == data_format()) entry.name = name + "/data";
    if (entry.name.empty()) entry.name = co_await with_extension(name, entry.document.format);
    co_await change("PUT", entry);
    co_return std::move(entry.name);
  }

  Task<> remove(ConfigKey, CentreDocument entry) override {
    entry.document.text.clear();
    return change("DELETE", std::move(entry));
  }

 private:
  bool has_data_keys() const { return layout_ == "yaml" || layout_ == "properties"; }
  Format data_format() const { return layout_ == "yaml" ? Format::kYaml : Format::kProperties; }

  Task<HttpReply> call(std::string method, std::string key, std::string query, std::string body,
                       std::chrono::seconds hold = {}) {
    http::RequestHead head{.method = std::move(method), .target = "/v1/kv"};
    for (std::string_view rest = key; !rest.empty();) head.target += '/' + http::percent_encode(take_until(rest, '/'));
    head.target += (key.ends_with('/') ? "/?" : "?") + query;
    const std::string token = co_await token_.current_password();
    if (!token.empty() && !head.headers.add("x-consul-token", token)) {
      co_return Error::invalid_argument("the ACL token has a control character");
    }
    HttpReply reply = co_await agents_->call(std::move(head), std::move(body), hold, Absence::kAnswer);
    if (!reply.found && !reply.headers.get("x-consul-index")) {
      co_return Error::unavailable("status 404 from a server that is not Consul; check the address");
    }
    co_return reply;
  }

  Task<std::map<std::string, CentreDocument>> entries_from(std::string name) {
    const HttpReply reply = co_await call("GET", name, "recurse", "");
    // A listing leaves out what the token may not read, whereas a single key is refused.
    if (!reply.found) (void)co_await call("GET", layout_ == "files" ? name : name + "/data", "raw", "");
    const boost::json::value list = co_await parse_json_value(reply.found ? reply.body : "[]");
    std::map<std::string, CentreDocument> entries;
    const LooseJson items(list);
    for (const boost::json::value& item : items.items()) {
      const LooseJson entry(item);
      const std::string key = entry["Key"].text();
      const std::optional<std::string> value = base64_decode(entry["Value"].text());
      if (!value || key.empty()) co_return Error::unavailable("the answer is not Consul's; check the address");
      entries[key] = {key, {format_by_extension(key).value_or(Format::kText), *value}, entry["ModifyIndex"].text()};
    }
    // A rule may also hide a single key. Not every agent says so, and asking once for each absence is cheap.
    const std::vector<std::string> candidates =
        layout_ == "files" ? with_extensions(name) : std::vector(1, name + "/data");
    if (std::ranges::any_of(candidates, [&](const std::string& key) { return entries.contains(key); })) {
      known_absent_.erase(name);
    } else if (!known_absent_.contains(name)) {
      for (const std::string& key : candidates) (void)co_await call("GET", key, "raw", "");
      known_absent_.insert(name);
    }
    co_return entries;
  }

  Task<> change(std::string method, CentreDocument entry) {
    if (layout_ == "keys")
      co_await Error(Code::kUnimplemented, "layout=keys has a key for each setting; use `consul kv`");
    const std::string condition = "cas=" + (entry.revision.empty() ? "0" : entry.revision);
    const HttpReply reply = co_await call(std::move(method), entry.name, condition, entry.document.text);
    if (!reply.body.starts_with("true")) co_await Error::aborted("{} has changed meanwhile; read it again", entry.name);
  }

  const std::unique_ptr<HttpServers> agents_;
  const std::string prefix_;
  const std::string layout_;
  const http::internal::ServerLogin token_;
  std::set<std::string> known_absent_;
};

}  // namespace

Result<std::shared_ptr<Centre>> make_consul_centre(http::internal::ServerUrl url, const Reader& reader) {
  const Result<> known =
      url.allow_only({"layout", "token_file", "ca_file", "cert_file", "key_file", "timeout", "poll_interval"});
  if (!known) return fail(known.error());
  const std::string layout = url.parameter("layout", "files");
  if (layout != "files" && layout != "yaml" && layout != "properties" && layout != "keys") {
    return fail(Error::invalid_argument("layout: expected files, yaml, properties or keys"));
  }
  url.set_default_port(url.scheme == "consul" ? 8500 : 8501);
  auto agents = HttpServers::make(url, "the ACL token (CONSUL_HTTP_TOKEN) and its policy");
  if (!agents) return fail(agents.error());
  const auto interval = url.duration("poll_interval", std::chrono::minutes(1));
  if (!interval) return fail(interval.error());
  const http::internal::ServerLogin token{
      "", reader.environment("CONSUL_HTTP_TOKEN").value_or(""),
      url.parameter("token_file", reader.environment("CONSUL_HTTP_TOKEN_FILE").value_or(""))};
  if (!token.password_file.empty()) {
    if (auto read = http::internal::read_token_file(token.password_file); !read)
      return fail(std::move(read).error().annotate("token_file"));
  }
  return std::make_shared<ConsulCentre>(*std::move(agents), url.path.empty() ? "config/" : url.path + '/', layout,
                                        token, *interval);
}

}  // namespace skerry::config::internal

// SPDX-License-Identifier: Apache-2.0
#include "skerry/config/centres/spring_centre.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <ranges>

#include "skerry/base/encoding.h"
#include "skerry/base/internal/loose_json.h"
#include "skerry/base/internal/text.h"
#include "skerry/config/centres/http_servers.h"
#include "skerry/config/formats/spring_text.h"
#include "skerry/http/uri.h"

namespace skerry::config::internal {
namespace {

using skerry::internal::LooseJson;

// Keeps the spelling of each number, and all digits of a long one, which may be an account's id.
std::string with_quoted_numbers(std::string_view json) {
  std::string quoted;
  for (bool in_string = false; !json.empty();) {
    const bool is_number = !in_string && std::string_view("-0123456789").contains(json.front());
    const std::size_t escaped = json.starts_with('\\') ? 2 : 1;
    const std::string_view token = json.substr(0, is_number ? json.find_first_not_of("0123456789+-.eE") : escaped);
    if (token == "\"") in_string = !in_string;
    quoted.append(is_number ? 1 : 0, '"').append(token).append(is_number ? 1 : 0, '"');
    json.remove_prefix(token.size());
  }
  return quoted;
}

boost::json::object section_of_source(const boost::json::object& source) {
  constexpr std::string_view kUndecrypted = "invalid.";
  boost::json::object section;
  for (const auto& property : source) {
    std::string_view key = property.key();
    std::string text = LooseJson(property.value()).text();
    if (key.starts_with(kUndecrypted) && text == "<n/a>") {
      key.remove_prefix(kUndecrypted.size());
      text = "{cipher}";
    }
    // The server has acted on these.
    if (key.starts_with("spring.profiles") || key.starts_with("spring.config.")) continue;
    section[key] = text;
  }
  return section;
}

// The other properties may be secrets, so they stay only if a placeholder could need them.
void narrow_sections(boost::json::array& sections, std::string_view prefix) {
  const bool needs_others = std::ranges::any_of(sections, [&](const boost::json::value& section) {
    return std::ranges::any_of(section.get_object(), [&](const auto& property) {
      return std::string_view(property.key()).starts_with(prefix) && LooseJson(property.value()).text().contains("${");
    });
  });
  for (boost::json::value& section : sections) {
    boost::json::object kept;
    for (const auto& property : section.get_object()) {
      if (needs_others || std::string_view(property.key()).starts_with(prefix)) kept[property.key()] = property.value();
    }
    kept[kSpringPrefixKey] = prefix;
    section = std::move(kept);
  }
}

// The server drops `name: [{}]`, by which a service config of gRPC names all methods. An empty service means the same.
void restore_default_names(boost::json::object& section, const std::string& prefix) {
  std::map<std::string, bool> is_named;
  for (const auto& property : section) {
    std::string_view key = property.key();
    if (!key.starts_with(prefix + "methodConfig[") && !key.starts_with(prefix + "method_config[")) continue;
    bool& has_name = is_named[std::string(take_until(key, ']'))];
    has_name = has_name || key.starts_with(".name");
  }
  for (const auto& [entry, has_name] : is_named) {
    if (!has_name) section[entry + "].name[0].service"] = "";
  }
}

class SpringCentre final : public Centre {
 public:
  SpringCentre(std::unique_ptr<HttpServers> servers, const http::internal::ServerUrl& url, Reader reader,
               http::internal::ServerLogin login, std::chrono::milliseconds interval)
      : Centre("Spring Cloud Config", interval),
        servers_(std::move(servers)),
        root_(url.path.empty() ? "" : '/' + url.path),
        reader_(std::move(reader)),
        login_(std::move(login)) {
    const std::string label = url.parameter("label");
    for (std::string_view rest = label; !rest.empty();) {
      label_ += label_.empty() ? "/" : "(_)";
      label_ += http::percent_encode(take_until(rest, '/'));
    }
  }

  bool decrypts_secrets() const override { return true; }

  // The server knows the layers.
  std::vector<ConfigKey> layers_of(const ConfigKey& key, bool, const Reader&) const override { return {key}; }

  // Every application gets the shared properties, so the documents of Skerry itself cannot be applications.
  Task<CentreLayer> read(ConfigKey key) override {
    const std::string prefix = key.group == "runtime" ? "skerry.runtime."
                               : key.group == "grpc"  ? "skerry.grpc." + key.data_id + '.'
                                                      : "";
    const std::string target = target_of(key.group == "grpc" ? reader_.service : key.data_id);
    const HttpReply reply = co_await get(target, "application/json", Absence::kFault);
    const boost::json::value answer = parse_json_value(with_quoted_numbers(reply.body)).value_or(nullptr);
    const LooseJson sources = LooseJson(answer)["propertySources"];
    if (!sources.value().is_array()) {
      co_return Error::unavailable("the server has no property sources at {}; check the path and the label", target);
    }
    // Between two requests, the server may have been replaced by one without files.
    if (sources.items().empty()) note_gap();
    boost::json::array sections;
    for (const boost::json::value& source : sources.value().get_array() | std::views::reverse) {
      const boost::json::object* properties = LooseJson(source)["source"].value().if_object();
      if (properties == nullptr) continue;
      sections.emplace_back(section_of_source(*properties));
      if (key.group == "grpc") restore_default_names(sections.back().get_object(), prefix);
    }
    if (sections.empty()) co_return CentreLayer();
    if (!prefix.empty()) narrow_sections(sections, prefix);
    co_return CentreLayer(1, {target, {Format::kJson, spring_form_of(std::move(sections))}});
  }

  Task<std::vector<CentreLayer>> read_layers(std::vector<ConfigKey> keys, bool has_fields) override {
    if (has_fields) co_return co_await Centre::read_layers(std::move(keys), true);
    const std::string target = target_of(reader_.service) + '/' + http::percent_encode(keys.front().data_id);
    const std::string query =
        label_.empty() ? "?resolvePlaceholders=false&useDefaultLabel" : "?resolvePlaceholders=false";
    HttpReply reply = co_await get(target + query, "text/plain, */*", Absence::kAnswer);
    // A server that lacks the repository or the label answers in the same way as one that lacks the file.
    if (!reply.found) {
      const ConfigKey own{.data_id = reader_.service};
      (void)co_await read(own);
      reply = co_await get(target + query, "text/plain, */*", Absence::kAnswer);
    }
    std::vector<CentreLayer> layers(1);
    if (reply.found) layers.front().push_back({target, {Format::kText, reply.body}});
    co_return layers;
  }

 private:
  std::string target_of(const std::string& application) const {
    std::vector<std::string> names = reader_.shared;
    names.push_back(http::percent_encode(application));
    return fmt::format("{}/{}/{}{}", root_, fmt::join(names, ","), fmt::join(reader_.active_profiles(), ","), label_);
  }

  Task<HttpReply> get(std::string target, std::string_view type, Absence absence) {
    http::RequestHead head{.method = "GET", .target = std::move(target)};
    head.headers.add_validated("accept", type);
    if (!login_.username.empty()) {
      const std::string password = co_await login_.current_password();
      head.headers.add_validated("authorization", "Basic " + base64_encode(login_.username + ':' + password));
    }
    co_return co_await servers_->call(std::move(head), "", std::chrono::milliseconds(0), absence);
  }

  const std::unique_ptr<HttpServers> servers_;
  const std::string root_;
  const Reader reader_;
  const http::internal::ServerLogin login_;
  std::string label_;
};

}  // namespace

Result<std::shared_ptr<Centre>> make_spring_centre(http::internal::ServerUrl url, const Reader& reader) {
  const Result<> known = url.allow_only({"label", "bus", "bus_topic", "username", "password_file", "ca_file",
                                         "cert_file", "key_file", "timeout", "poll_interval"});
  if (!known) return fail(known.error());
  if (std::ranges::any_of(reader.shared, [](const std::string& name) { return name.contains('/'); })) {
    return fail(Error::invalid_argument("shared: the config server has no groups; name only the application"));
  }
  url.set_default_port(url.scheme == "spring" ? 8888 : 443);
  auto servers = HttpServers::make(url, "SPRING_CLOUD_CONFIG_USERNAME and SPRING_CLOUD_CONFIG_PASSWORD");
  if (!servers) return fail(servers.error());
  const auto login = url.login("SPRING_CLOUD_CONFIG", reader.environment);
  if (!login) return fail(login.error());
  const auto interval = url.duration("poll_interval", std::chrono::seconds(url.parameter("bus").empty() ? 30 : 300));
  if (!interval) return fail(interval.error());
  return std::make_shared<SpringCentre>(*std::move(servers), url, reader, *login, *interval);
}

}  // namespace skerry::config::internal

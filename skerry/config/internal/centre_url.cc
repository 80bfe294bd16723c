// SPDX-License-Identifier: Apache-2.0
#include "skerry/config/internal/centre_url.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "skerry/base/internal/text.h"
#include "skerry/config/centres/consul_centre.h"
#include "skerry/config/centres/file_centre.h"
#include "skerry/config/centres/nacos_centre.h"
#include "skerry/config/centres/spring_centre.h"
#include "skerry/http/uri.h"

namespace skerry::config::internal {
namespace {

using http::internal::ServerUrl;

constexpr std::size_t kMaxListedNames = 16;

Error unknown_centre() {
  return Error::invalid_argument("expected nacos://HOST, spring://HOST, consul://HOST, file:FOLDER or etcd://");
}

Result<ServerUrl> parse_centre_url(std::string_view text) {
  if (!text.starts_with("file:")) return text.contains("://") ? ServerUrl::parse(text) : fail(unknown_centre());
  text.remove_prefix(text.starts_with("file://") ? 7 : 5);
  const std::string_view folder = take_until(text, '?');
  Result<ServerUrl> url = ServerUrl::parse(fmt::format("file://?{}", text));
  if (url) url->path = folder;
  return url;
}

bool is_plain_name(std::string_view name) {
  return !name.empty() && http::percent_encode(name) == name && !name.starts_with('.');
}

Result<> read_name_list(std::string_view what, std::string_view text, std::vector<std::string>& names) {
  while (!text.empty()) {
    const std::string_view name = trim(take_until(text, ','));
    if (name.empty() || std::ranges::count(names, name) > 0) continue;
    std::string_view id = name;
    const bool has_bad_group = what == "shared" && id.contains('/') && !is_plain_name(take_until(id, '/'));
    if (has_bad_group || !is_plain_name(id) || names.size() == kMaxListedNames) {
      return fail(Error::invalid_argument(
          "{}: expected up to {} names of letters, digits and -_. with commas between them", what, kMaxListedNames));
    }
    names.emplace_back(name);
  }
  return {};
}

// Removes the parameters that all centres have.
Result<> take_reader(ServerUrl& url, Reader& reader) {
  const std::string syntax = url.parameter("syntax");
  if (!syntax.empty() && syntax != "spring") return fail(Error::invalid_argument("syntax: expected spring"));
  reader.is_spring = !syntax.empty() || url.scheme.starts_with("spring");
  std::string profiles = reader.environment("SKERRY_PROFILES").value_or("");
  if (profiles.empty()) profiles = url.parameter("profiles");
  if (profiles.empty() && reader.is_spring) profiles = reader.environment("SPRING_PROFILES_ACTIVE").value_or("");
  Result<> read = read_name_list("profiles", profiles, reader.profiles);
  if (read) read = read_name_list("shared", url.parameter("shared"), reader.shared);
  for (const char* name : {"syntax", "profiles", "shared"}) url.parameters.erase(name);
  return read;
}

Result<std::shared_ptr<Centre>> make_centre(const ServerUrl& url, const Reader& reader) {
  const auto is = [&](const std::string& kind) { return url.scheme == kind || url.scheme == kind + "+https"; };
  if (is("nacos")) return make_nacos_centre(url, reader);
  if (is("spring")) return make_spring_centre(url, reader);
  if (is("consul")) return make_consul_centre(url, reader);
  if (url.scheme == "file") return make_file_centre(url);
  if (url.scheme != "etcd") return fail(unknown_centre());
  if (reader.is_spring)
    return fail(Error::invalid_argument("syntax: in etcd, begin each document with `# skerry: spring`"));
  if (url.servers.empty() && url.path.empty() && url.parameters.empty()) return std::shared_ptr<Centre>();
  return fail(Error::invalid_argument("expected etcd://?shared=A,B&profiles=C,D; the address is that of --etcd"));
}

}  // namespace

Result<CentreChoice> choose_centre(std::string_view url, std::string service, ReadVariable environment) {
  Result<ServerUrl> parts = parse_centre_url(url.empty() ? "etcd://" : url);
  if (!parts) return fail(parts.error());
  CentreChoice choice{.centre = nullptr,
                      .reader = {.service = std::move(service), .environment = std::move(environment)}};
  if (const Result<> read = take_reader(*parts, choice.reader); !read) return fail(read.error());
  Result<std::shared_ptr<Centre>> centre = make_centre(*parts, choice.reader);
  if (!centre && centre.error().message().starts_with("unknown parameter")) {
    return fail(Error::invalid_argument("{}, shared, profiles, syntax", centre.error().message()));
  }
  if (!centre) return fail(centre.error());
  choice.centre = *std::move(centre);
  choice.bus = parts->parameter("bus");
  choice.bus_topic = parts->parameter("bus_topic", "springCloudBus");
  if (!choice.bus.empty() && choice.bus != "kafka" && choice.bus != "amqp")
    return fail(Error::invalid_argument("bus: expected kafka or amqp"));
  choice.identity = fmt::format("{} {} {} {}", url.substr(0, url.find('?')), fmt::join(choice.reader.shared, ","),
                                fmt::join(choice.reader.profiles, ","), choice.reader.is_spring);
  for (const char* name : {"namespace", "group", "label", "layout"}) choice.identity += ' ' + parts->parameter(name);
  return choice;
}

}  // namespace skerry::config::internal

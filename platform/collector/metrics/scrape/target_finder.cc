// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/metrics/scrape/target_finder.h"

#include <algorithm>
#include <array>
#include <set>
#include <utility>

#include "skerry/base/internal/url_parts.h"
#include "skerry/http/uri.h"

namespace skerry::platform::collector {

Labels instance_labels(const discovery::Instance& instance) {
  return {{"instance", instance.id},
          {"job", instance.service},
          {"service", instance.service},
          {"version", instance.version}};
}

Result<TargetFinder> TargetFinder::make(const ScrapeSettings& settings) {
  TargetFinder finder;
  finder.interval_ = settings.interval;
  finder.max_targets_ = settings.max_targets;
  finder.keep_down_for_ = settings.keep_down_for;
  const std::string self(kCollectorJob);
  finder.fixed_.push_back({.kind = ScrapeTarget::Kind::kCollector,
                           .labels = {{"instance", self}, {"job", self}, {"service", self}},
                           .interval = settings.interval});
  for (const StaticTarget& target : settings.targets) {
    constexpr std::string_view kDnsPrefix = "dns+";
    const bool is_dns = target.url.starts_with(kDnsPrefix);
    std::string url = target.url.substr(is_dns ? kDnsPrefix.size() : 0);
    if (!url.contains("://")) url.insert(0, "http://");
    const UrlParts parts = split_url(url).value_or(UrlParts{});
    const std::size_t path = parts.scheme.size() + std::string_view("://").size() + parts.authority.size();
    Labels labels{{"instance", std::string(parts.authority)}, {"job", target.job}};
    for (const auto& [name, value] : target.labels) labels.set(name, value);
    const Result<net::HostPort> host = net::HostPort::parse(parts.authority);
    if (url[path] != '/') url.insert(path, "/metrics");
    // The parser's message could quote a secret in the query.
    if (!http::Uri::parse(url)) {
      return fail(Error::invalid_argument("telemetry.metrics.scrape.targets[{}].url: expected host:port or a URL",
                                          finder.fixed_.size() - 1));
    }
    if (std::ranges::find(finder.fixed_, labels, &ScrapeTarget::labels) != finder.fixed_.end()) {
      return fail(Error::invalid_argument(
          "telemetry.metrics.scrape.targets[{}]: an earlier target has the same labels; use another job or add a label",
          finder.fixed_.size() - 1));
    }
    if (is_dns && (!host || target.labels.contains("instance"))) {
      return fail(Error::invalid_argument(
          "telemetry.metrics.scrape.targets[{}]: expected dns+host:port, and no label `instance`",
          finder.fixed_.size() - 1));
    }
    if (is_dns) finder.by_dns_[finder.fixed_.size()] = {*host, url.substr(path)};
    finder.fixed_.push_back({.labels = std::move(labels),
                             .url = std::move(url),
                             .bearer_token = target.bearer_token,
                             .interval = target.interval.value_or(settings.interval)});
  }
  return finder;
}

Result<> TargetFinder::recall(const SeriesStorage& storage, Timestamp now) {
  const std::array up{Matcher::equal(std::string(kMetricNameLabel), "up")};
  const auto note = [&](const Labels& labels, std::span<const Sample> samples) -> Result<> {
    const std::string_view service = labels.get("service");
    const auto is_fixed = [&](const ScrapeTarget& target) { return target.labels.get("job") == service; };
    if (labels.get("instance").empty() || service.empty() || service != labels.get("job") ||
        std::ranges::any_of(fixed_, is_fixed) || known_.size() >= max_targets_) {
      return {};
    }
    KnownService& known = known_[std::string(service)];
    known = {std::max(known.last_seen, samples.back().time), now + kRegistrationGrace};
    return {};
  };
  return storage.select(up, {now - keep_down_for_.count(), now}, note);
}

std::vector<net::HostPort> TargetFinder::dns_names() const {
  std::vector<net::HostPort> names;
  for (const auto& [index, target] : by_dns_) names.push_back(target.name);
  return names;
}

void TargetFinder::set_addresses(const net::HostPort& name, const std::vector<net::Address>& addresses) {
  for (auto& [index, target] : by_dns_) {
    if (target.name == name) target.addresses = addresses;
  }
}

std::vector<ScrapeTarget> TargetFinder::fixed_targets() const {
  std::vector<ScrapeTarget> all;
  for (std::size_t i = 0; i < fixed_.size(); ++i) {
    const auto found = by_dns_.find(i);
    if (found == by_dns_.end() || found->second.addresses.empty()) {
      all.push_back(fixed_[i]);
      continue;
    }
    for (const net::Address& address : found->second.addresses) {
      ScrapeTarget& target = all.emplace_back(fixed_[i]);
      target.labels.set("instance", address.to_string());
      target.url = "http://" + address.to_string() + found->second.path;
    }
  }
  return all;
}

std::vector<ScrapeTarget> TargetFinder::targets(std::span<const discovery::Instance> registered, Timestamp now) {
  std::vector<ScrapeTarget> all = fixed_targets();
  std::set<std::string_view> present;
  for (const discovery::Instance& instance : registered) {
    present.insert(instance.service);
    if (instance.admin_address.empty()) continue;
    if (known_.size() < max_targets_ || known_.contains(instance.service)) known_[instance.service] = {now, now};
    all.push_back({.labels = instance_labels(instance),
                   .url = "http://" + instance.admin_address + "/metrics",
                   .interval = interval_});
  }
  for (auto& [service, known] : known_) {
    // The clock has been set back.
    if (known.last_seen > now + kRegistrationGrace) known = {now, now};
  }
  std::erase_if(known_, [&](const auto& entry) { return now - entry.second.last_seen > keep_down_for_.count(); });
  for (const auto& [service, known] : known_) {
    if (present.contains(service) || now < known.reported_from) continue;
    all.push_back({.kind = ScrapeTarget::Kind::kLostService,
                   .labels = {{"job", service}, {"service", service}},
                   .interval = interval_});
  }
  return all;
}

}  // namespace skerry::platform::collector

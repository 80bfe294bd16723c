// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/metrics/scrape/target_finder.h"

#include <algorithm>
#include <array>
#include <set>
#include <utility>

#include "skerry/base/internal/url.h"
#include "skerry/http/uri.h"

namespace skerry::platform::collector {

Labels instance_labels(const discovery::Instance& instance) {
  return {{"instance", instance.id},
          {"job", instance.service},
          {"service", instance.service},
          {"version", instance.version}};
}

Result<TargetFinder> TargetFinder::make(const ScrapeSettings& settings) {
  Result<std::shared_ptr<const ScrapeJob>> job = ScrapeJob::make({}, settings);
  if (!job) return fail(std::move(job).error().annotate("telemetry.metrics.scrape"));
  TargetFinder finder;
  finder.registered_ = {
      .labels = {}, .interval = settings.interval, .timeout = settings.timeout, .job = *std::move(job)};
  finder.max_targets_ = settings.max_targets;
  finder.keep_down_for_ = settings.keep_down_for;
  const std::string self(kCollectorJob);
  finder.fixed_.push_back({.kind = ScrapeTarget::Kind::kCollector,
                           .labels = {{"instance", self}, {"job", self}, {"service", self}},
                           .interval = settings.interval,
                           .timeout = settings.timeout,
                           .job = std::make_shared<const ScrapeJob>()});
  for (const StaticTarget& entry : settings.targets) {
    if (Result<> added = finder.add_static(entry, settings); !added) return fail(std::move(added));
  }
  return finder;
}

Result<> TargetFinder::add_static(StaticTarget entry, const ScrapeSettings& settings) {
  const auto refuse = [&](std::string_view key, std::string_view problem) {
    return fail(Error::invalid_argument("telemetry.metrics.scrape.targets[{}]{}: {}", fixed_.size() - 1, key, problem));
  };
  constexpr std::string_view kDnsPrefix = "dns+";
  const bool is_dns = entry.url.starts_with(kDnsPrefix);
  std::string url = entry.url.substr(is_dns ? kDnsPrefix.size() : 0);
  if (!url.substr(0, url.find('?')).contains("://")) url.insert(0, "http://");
  const Url parts(url);
  const std::size_t path = parts.scheme.size() + std::string_view("://").size() + parts.authority.size();
  const Result<net::HostPort> host = net::HostPort::parse(parts.authority);
  if (url[path] != '/') url.insert(path, "/metrics");
  // The parser's message could quote a secret in the query.
  if (!http::Uri::parse(url)) return refuse(".url", "expected host:port or a URL");
  if (is_dns && (!host || entry.labels.contains("instance"))) {
    return refuse("", "expected dns+host:port, and no label `instance`");
  }
  if (is_dns && url.starts_with("https:") && entry.tls_config.server_name.empty())
    entry.tls_config.server_name = host->host;
  Result<std::shared_ptr<const ScrapeJob>> job = ScrapeJob::make(entry, settings);
  if (!job) return refuse("", job.error().message());
  ScrapeTarget written{.labels = {{"job", entry.job}},
                       .url = std::move(url),
                       .interval = entry.interval.value_or(settings.interval),
                       .timeout = settings.timeout,
                       .job = *std::move(job)};
  for (const auto& [name, value] : entry.labels) written.labels.set(name, value);
  ScrapeTarget target = relabelled(written);
  if (!target.problem.empty() && !is_dns) return refuse("", target.problem);
  const auto is_same = [&](const ScrapeTarget& other) {
    return other.kind != ScrapeTarget::Kind::kDropped && other.labels == target.labels;
  };
  if (target.kind != ScrapeTarget::Kind::kDropped && std::ranges::any_of(fixed_, is_same)) {
    return refuse("", "an earlier target has the same labels; use another job or add a label");
  }
  if (is_dns) by_dns_[fixed_.size()] = {*host, std::move(written)};
  fixed_.push_back(std::move(target));
  return {};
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
    if (target.name != name) continue;
    target.found.clear();
    for (const net::Address& address : addresses) {
      ScrapeTarget one = target.written;
      const std::size_t host = one.url.find("//") + 2;
      one.url.replace(host, one.url.find('/', host) - host, address.to_string());
      target.found.push_back(relabelled(std::move(one)));
    }
  }
}

std::vector<ScrapeTarget> TargetFinder::fixed_targets() const {
  std::vector<ScrapeTarget> all;
  for (std::size_t i = 0; i < fixed_.size(); ++i) {
    const auto found = by_dns_.find(i);
    if (found == by_dns_.end() || found->second.found.empty()) {
      all.push_back(fixed_[i]);
    } else {
      all.insert(all.end(), found->second.found.begin(), found->second.found.end());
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
    ScrapeTarget& target = all.emplace_back(registered_);
    target.labels = instance_labels(instance);
    target.url = "http://" + instance.admin_address + "/metrics";
  }
  for (auto& [service, known] : known_) {
    // The clock has been set back.
    if (known.last_seen > now + kRegistrationGrace) known = {now, now};
  }
  std::erase_if(known_, [&](const auto& entry) { return now - entry.second.last_seen > keep_down_for_.count(); });
  for (const auto& [service, known] : known_) {
    if (present.contains(service) || now < known.reported_from) continue;
    ScrapeTarget& target = all.emplace_back(registered_);
    target.kind = ScrapeTarget::Kind::kLostService;
    target.labels = {{"job", service}, {"service", service}};
  }
  return all;
}

}  // namespace skerry::platform::collector

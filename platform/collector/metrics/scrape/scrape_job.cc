// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/metrics/scrape/scrape_job.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "skerry/base/internal/url.h"
#include "skerry/http/uri.h"

namespace skerry::platform::collector {
namespace {

constexpr std::string_view kParameterPrefix = "__param_";

/// As in Prometheus, a label __param_NAME replaces the first value of that parameter. Other parameters stay as written.
std::string query_with_labels(std::string_view written, const http::Query& parsed, const Labels& labels) {
  std::vector<std::pair<std::string, std::string>> parameters = parsed.parameters();
  for (const Label& label : labels) {
    if (!label.name.starts_with(kParameterPrefix)) continue;
    std::string name = label.name.substr(kParameterPrefix.size());
    const auto found = std::ranges::find(parameters, name, &std::pair<std::string, std::string>::first);
    (found != parameters.end() ? *found : parameters.emplace_back(std::move(name), "")).second = label.value;
  }
  if (parameters == parsed.parameters()) return std::string(written);
  http::Query query;
  for (auto& [name, value] : parameters) query.add(std::move(name), std::move(value));
  return query.to_string();
}

/// Takes the address, the times and the visible labels from the result of relabelling. Returns what is wrong with it.
std::string_view adopt_labels(ScrapeTarget& target, const Labels& labels, const std::string& query) {
  const std::string_view address = labels.get("__address__");
  const std::string_view scheme = labels.get("__scheme__");
  const std::string_view path = labels.get("__metrics_path__");
  std::vector<Label> visible{{"instance", std::string(address)}};
  std::ranges::copy_if(labels, std::back_inserter(visible),
                       [](const Label& label) { return !label.name.starts_with("__"); });
  if (labels.get("job").empty()) return "the label job is missing";
  target.labels = Labels(std::move(visible));
  if (address.empty() || !http::is_valid_authority(address)) return "__address__ is not host:port";
  if (scheme != "http" && scheme != "https") return "__scheme__ is neither http nor https";
  const std::string url = fmt::format("{}://{}{}{}{}{}", scheme, address, path.starts_with('/') ? "" : "/", path,
                                      query.empty() ? "" : "?", query);
  if (!http::Uri::parse(url)) return "__metrics_path__ is not the path of a URL";
  const auto interval = parse_duration_setting(labels.get("__scrape_interval__"));
  const auto timeout = parse_duration_setting(labels.get("__scrape_timeout__"));
  if (!interval || *interval < kMinScrapeInterval) return "__scrape_interval__ is not a duration of at least 100ms";
  if (!timeout || timeout->count() == 0) return "__scrape_timeout__ is not a duration above 0";
  target.url = url;
  target.interval = *interval;
  target.timeout = *timeout;
  return "";
}

}  // namespace

Result<std::shared_ptr<const ScrapeJob>> ScrapeJob::make(const StaticTarget& entry, const ScrapeSettings& settings) {
  std::vector<RelabelRule> all = entry.metric_relabel_configs;
  all.insert(all.end(), settings.metric_relabel_configs.begin(), settings.metric_relabel_configs.end());
  Result<Relabeler> for_series = Relabeler::make(all);
  if (!for_series) return fail(std::move(for_series).error().annotate("metric_relabel_configs"));
  Result<Relabeler> for_targets = Relabeler::make(entry.relabel_configs);
  if (!for_targets) return fail(std::move(for_targets).error().annotate("relabel_configs"));
  ScrapeJob job{.series = {entry.honor_labels, *std::move(for_series)},
                .target_rules = *std::move(for_targets),
                .user = entry.basic_auth.username,
                .scheme = entry.authorization.type,
                .secret = entry.authorization.credentials};
  if (!job.user.empty()) job.secret = entry.basic_auth.password;
  if (entry.bearer_token != Secret()) job.secret = entry.bearer_token;
  if (entry.tls_config != ClientTls()) {
    Result<std::shared_ptr<net::TlsClient>> tls = entry.tls_config.make_client({"http/1.1"});
    if (!tls) return fail(std::move(tls).error().annotate("tls_config"));
    job.tls = *std::move(tls);
  }
  return std::make_shared<const ScrapeJob>(std::move(job));
}

ScrapeTarget relabelled(ScrapeTarget target) {
  const std::string url = target.url.substr(0, target.url.find('#'));
  const Url parts(url);
  const std::size_t path = parts.scheme.size() + std::string_view("://").size() + parts.authority.size();
  const std::size_t mark = std::min(url.find('?'), url.size());
  const std::string written = url.substr(std::min(mark + 1, url.size()));
  Labels labels = target.labels;
  labels.set("__address__", parts.authority);
  labels.set("__scheme__", parts.scheme);
  labels.set("__metrics_path__", url.substr(path, mark - path));
  labels.set("__scrape_interval__", duration_setting_text(target.interval));
  labels.set("__scrape_timeout__", duration_setting_text(target.timeout));
  target.discovered = labels;
  const http::Query query = http::Query::parse(written).value_or(http::Query());
  for (const auto& [name, value] : query.parameters())
    labels.set(std::string(kParameterPrefix) + name, *query.get(name));
  if (!target.job->target_rules.apply(labels)) {
    target.kind = ScrapeTarget::Kind::kDropped;
  } else if (const auto problem = adopt_labels(target, labels, query_with_labels(written, query, labels));
             !problem.empty()) {
    target.problem = fmt::format("after relabel_configs, {}", problem);
  }
  return target;
}

}  // namespace skerry::platform::collector

// SPDX-License-Identifier: Apache-2.0
#include "skerry/otlp/internal/settings.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <charconv>
#include <chrono>
#include <cstdint>
#include <initializer_list>
#include <ranges>
#include <utility>

#include "skerry/base/internal/text.h"
#include "skerry/grpc/metadata.h"
#include "skerry/http/headers.h"
#include "skerry/http/uri.h"

namespace skerry::otlp {
namespace {

constexpr std::string_view kDefaultGrpcUrl = "http://127.0.0.1:4317";
constexpr std::string_view kDefaultHttpUrl = "http://127.0.0.1:4318";
constexpr std::chrono::milliseconds kDefaultMetricsInterval{60'000};

// Also strips line breaks: a value that comes from a secret file often ends with one.
std::string stripped(std::string_view text) { return std::string(trim(text, " \t\r\n")); }

std::vector<std::string> comma_separated(std::string_view text) {
  std::vector<std::string> items;
  for (const auto part : std::views::split(text, ',')) {
    std::string item = stripped(std::string_view(part.begin(), part.end()));
    if (!item.empty()) items.push_back(std::move(item));
  }
  return items;
}

template <class T>
std::optional<T> parse_setting_number(std::string_view text) {
  T number{};
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return number;
}

bool is_sendable_header(Protocol protocol, const std::string& name, const std::string& value) {
  if (protocol == Protocol::kHttp) return http::Headers().add(name, value).has_value();
  grpc::Metadata metadata;
  metadata.add(name, value);
  return grpc::check_metadata(metadata).has_value();
}

class SettingsReader {
 public:
  SettingsReader(const ReadVariable& environment, Settings& settings)
      : environment_(environment), settings_(settings) {}

  void read_resource() {
    // A canary keeps the name of its service, so its spans need something else to tell them apart.
    if (const std::string release = text("SKERRY_REGISTER_AS"); !release.empty()) {
      settings_.resource.push_back(telemetry::to_attribute({"skerry.release", release}));
    }
    for (const auto& [key, value] : pairs("OTEL_RESOURCE_ATTRIBUTES")) {
      if (key != "service.name") {
        settings_.resource.push_back(telemetry::to_attribute({key, value}));
      } else if (!value.empty()) {
        settings_.service_name = value;
      }
    }
    if (std::string name = text("OTEL_SERVICE_NAME"); !name.empty()) settings_.service_name = std::move(name);
  }

  void read_sampler() {
    const std::string name =
        choice("OTEL_TRACES_SAMPLER", {"always_on", "always_off", "traceidratio", "parentbased_always_on",
                                       "parentbased_always_off", "parentbased_traceidratio"});
    if (name.empty()) return;
    telemetry::SamplingRule rule{.ratio = name.ends_with("off") ? 0.0F : 1.0F,
                                 .parent_based = name.starts_with("parent")};
    const std::string argument = text("OTEL_TRACES_SAMPLER_ARG");
    if (name.ends_with("ratio") && !argument.empty()) {
      const float ratio = parse_setting_number<float>(argument).value_or(-1.0F);
      if (ratio >= 0 && ratio <= 1) {
        rule.ratio = ratio;
      } else {
        warn("OTEL_TRACES_SAMPLER_ARG: expected a number from 0 to 1");
      }
    }
    settings_.sampling = rule;
  }

  void read_limits() {
    ProcessLimits& limits = settings_.limits;
    // The variable for spans overrides the general one.
    for (const std::string prefix : {"OTEL_", "OTEL_SPAN_"}) {
      read_limit(prefix + "ATTRIBUTE_COUNT_LIMIT", limits.span.max_attributes, 0, 10'000);
      read_limit(prefix + "ATTRIBUTE_VALUE_LENGTH_LIMIT", limits.span.max_attribute_bytes, 0, 1 << 20);
    }
    read_limit("OTEL_SPAN_EVENT_COUNT_LIMIT", limits.span.max_events, 0, 10'000);
    read_limit("OTEL_SPAN_LINK_COUNT_LIMIT", limits.span.max_links, 0, 10'000);
    read_limit("OTEL_BSP_MAX_QUEUE_SIZE", limits.max_queued_spans, 2, 1 << 18);
    read_limit("OTEL_BLRP_MAX_QUEUE_SIZE", limits.max_queued_logs, 2, 1 << 18);
    read_limit("SKERRY_MAX_LOG_MESSAGE_BYTES", limits.max_log_message_bytes, 1, 1 << 20);
    read_limit("OTEL_LOGRECORD_ATTRIBUTE_VALUE_LENGTH_LIMIT", limits.max_log_field_bytes, 0, 1 << 20);
    read_limit("SKERRY_MAX_SERIES_PER_METRIC", limits.max_series_per_metric, 1, 1'000'000);
    // The registry of metrics reads this one itself, but cannot warn.
    choice("SKERRY_NATIVE_HISTOGRAMS", {"true", "false"});
  }

  Result<> read_export(std::string_view url) {
    if (url.empty() || url == "none" || choice("OTEL_SDK_DISABLED", {"true", "false"}) == "true") return {};
    for (const auto& [signal, slot] : {std::pair{"TRACES", &settings_.traces}, std::pair{"METRICS", &settings_.metrics},
                                       std::pair{"LOGS", &settings_.logs}}) {
      if (!is_exported(signal)) continue;
      Result<Destination> read = destination(signal, url);
      if (!read) return fail(std::move(read));
      *slot = *std::move(read);
    }
    ExporterOptions& options = settings_.exporter;
    options.spans = settings_.traces.has_value();
    options.logs = settings_.logs.has_value();
    if (settings_.metrics) options.metrics_interval = duration("OTEL_METRIC_EXPORT_INTERVAL", kDefaultMetricsInterval);
    options.timeout = duration("OTEL_EXPORTER_OTLP_TIMEOUT", options.timeout);
    options.batch_delay = duration("OTEL_BSP_SCHEDULE_DELAY", options.batch_delay);
    return {};
  }

 private:
  // Each signal reads the shared variables again.
  void warn(std::string warning) {
    if (std::ranges::count(settings_.warnings, warning) == 0) settings_.warnings.push_back(std::move(warning));
  }

  // An empty variable counts as unset.
  std::string text(const std::string& variable) const { return stripped(environment_(variable).value_or("")); }

  // The signal's own variable if that is set, else the shared one.
  std::string variable_for(std::string_view signal, std::string_view option) const {
    std::string own = fmt::format("OTEL_EXPORTER_OTLP_{}_{}", signal, option);
    if (!text(own).empty()) return own;
    return fmt::format("OTEL_EXPORTER_OTLP_{}", option);
  }

  // The value in lower case if it is allowed, else empty.
  std::string one_of(std::string_view variable, std::string value, std::initializer_list<std::string_view> allowed) {
    make_lower_case(value);
    if (value.empty() || std::ranges::count(allowed, std::string_view(value)) > 0) return value;
    warn(fmt::format("{}: expected one of {}", variable, fmt::join(allowed, ", ")));
    return {};
  }

  std::string choice(const std::string& variable, std::initializer_list<std::string_view> allowed) {
    return one_of(variable, text(variable), allowed);
  }

  std::chrono::milliseconds duration(const std::string& variable, std::chrono::milliseconds fallback) {
    const std::string value = text(variable);
    const std::int32_t number = parse_setting_number<std::int32_t>(value).value_or(0);
    if (number > 0) return std::chrono::milliseconds(number);
    if (!value.empty()) warn(fmt::format("{}: expected a positive number of milliseconds", variable));
    return fallback;
  }

  void read_limit(const std::string& variable, std::size_t& limit, std::size_t least, std::size_t most) {
    const std::string value = text(variable);
    if (const auto number = parse_setting_number<std::size_t>(value); number && *number >= least && *number <= most) {
      limit = *number;
    } else if (!value.empty()) {
      warn(fmt::format("{}: expected a number from {} to {}", variable, least, most));
    }
  }

  // "key=value,key=value" with percent-encoded values. The text may be secret, so a warning gives only the position.
  std::vector<std::pair<std::string, std::string>> pairs(const std::string& variable) {
    std::vector<std::pair<std::string, std::string>> read;
    std::size_t position = 0;
    for (const std::string& item : comma_separated(text(variable))) {
      ++position;
      const std::size_t equals = item.find('=');
      std::optional<std::string> value;
      if (equals != 0 && equals != std::string::npos) value = http::percent_decode(stripped(item.substr(equals + 1)));
      if (value) {
        read.emplace_back(stripped(item.substr(0, equals)), *std::move(value));
      } else {
        warn(fmt::format("{}: entry {} is not key=value with a percent-encoded value", variable, position));
      }
    }
    return read;
  }

  bool is_exported(std::string_view signal) {
    const std::string variable = fmt::format("OTEL_{}_EXPORTER", signal);
    bool exported = signal == "TRACES";
    for (const std::string& item : comma_separated(text(variable))) {
      const std::string name = one_of(variable, item, {"otlp", "none"});
      if (!name.empty()) exported = name == "otlp";
    }
    return exported;
  }

  Result<Destination> destination(std::string_view signal, std::string_view url) {
    std::optional<Protocol> protocol;
    const std::string protocol_name = choice(variable_for(signal, "PROTOCOL"), {"grpc", "http/protobuf"});
    if (!protocol_name.empty()) protocol = protocol_name == "grpc" ? Protocol::kGrpc : Protocol::kHttp;

    const std::string own_variable = fmt::format("OTEL_EXPORTER_OTLP_{}_ENDPOINT", signal);
    const std::string own_url = text(own_variable);
    if (!own_url.empty()) {
      url = own_url;
    } else if (protocol == Protocol::kHttp && url == kDefaultGrpcUrl && text("OTEL_EXPORTER_OTLP_ENDPOINT").empty()) {
      url = kDefaultHttpUrl;
    }
    Result<Endpoint> endpoint = Endpoint::parse(url, protocol);
    if (!endpoint) return fail(std::move(endpoint).error().annotate(own_url.empty() ? "--otlp" : own_variable.c_str()));
    Destination to{.endpoint = *std::move(endpoint)};
    if (const Result<http::Uri> uri = http::Uri::parse(own_url)) to.request.path = uri->path;
    if (!url.contains("://")) to.endpoint.tls = choice(variable_for(signal, "INSECURE"), {"true", "false"}) == "false";

    to.request.gzip = choice(variable_for(signal, "COMPRESSION"), {"gzip", "none"}) == "gzip";
    const std::string headers_variable = variable_for(signal, "HEADERS");
    for (auto& header : pairs(headers_variable)) {
      if (is_sendable_header(to.endpoint.protocol, header.first, header.second)) {
        to.request.headers.push_back(std::move(header));
      } else {
        warn(fmt::format("{}: an entry has a reserved name or a character that headers cannot contain",
                         headers_variable));
      }
    }
    if (!to.endpoint.tls) return to;
    Result<std::shared_ptr<net::TlsClient>> tls = tls_client(signal);
    if (!tls) return fail(std::move(tls));
    to.tls = *std::move(tls);
    return to;
  }

  Result<std::shared_ptr<net::TlsClient>> tls_client(std::string_view signal) const {
    const std::string ca = variable_for(signal, "CERTIFICATE");
    const std::string cert = variable_for(signal, "CLIENT_CERTIFICATE");
    const std::string key = variable_for(signal, "CLIENT_KEY");
    net::TlsClientOptions options{.ca = text(ca), .certificate = {.chain = text(cert), .key = text(key)}};
    if (options.certificate.chain.empty() != options.certificate.key.empty()) {
      return fail(Error::invalid_argument("{} and {} must be set together", cert, key));
    }
    if (options.ca.empty() && options.certificate.chain.empty()) return nullptr;
    Result<std::shared_ptr<net::TlsClient>> client = net::TlsClient::make(std::move(options));
    if (!client) return fail(std::move(client).error().annotate(fmt::format("{}, {} or {}", ca, cert, key)));
    return client;
  }

  const ReadVariable& environment_;
  Settings& settings_;
};

// Sends each signal to its own destination. The exporter never sends a signal that has none.
class PerSignalTransport final : public Transport {
 public:
  explicit PerSignalTransport(const Settings& settings)
      : traces_(settings.traces ? make_transport(*settings.traces) : nullptr),
        metrics_(settings.metrics ? make_transport(*settings.metrics) : nullptr),
        logs_(settings.logs ? make_transport(*settings.logs) : nullptr) {}

  Task<SendOutcome> send_traces(std::shared_ptr<const TraceRequest> request) override {
    return traces_->send_traces(std::move(request));
  }
  Task<SendOutcome> send_metrics(std::shared_ptr<const MetricsRequest> request) override {
    return metrics_->send_metrics(std::move(request));
  }
  Task<SendOutcome> send_logs(std::shared_ptr<const LogsRequest> request) override {
    return logs_->send_logs(std::move(request));
  }

 private:
  const std::unique_ptr<Transport> traces_;
  const std::unique_ptr<Transport> metrics_;
  const std::unique_ptr<Transport> logs_;
};

}  // namespace

telemetry::TelemetryOptions ProcessLimits::applied_to(telemetry::TelemetryOptions options) const {
  const auto queue_of = [](std::size_t items) -> telemetry::ExportQueueLimits {
    constexpr telemetry::ExportQueueLimits kUsual;
    return {.items = items, .bytes = std::max(kUsual.bytes, kUsual.bytes / kUsual.items * items)};
  };
  options.span_limits = span;
  options.log.max_message_bytes = max_log_message_bytes;
  options.log.max_field_bytes = max_log_field_bytes;
  options.span_queue = queue_of(max_queued_spans);
  options.log_queue = queue_of(max_queued_logs);
  options.metrics.max_series_per_metric = max_series_per_metric;
  return options;
}

Result<Settings> read_settings(std::string_view url, const ReadVariable& environment) {
  Settings settings;
  SettingsReader reader(environment, settings);
  reader.read_resource();
  reader.read_sampler();
  reader.read_limits();
  if (Result<> read = reader.read_export(stripped(url)); !read) return fail(std::move(read));
  return settings;
}

std::unique_ptr<Exporter> start_export(telemetry::Telemetry& telemetry, const Settings& settings) {
  for (const std::string& warning : settings.warnings) {
    telemetry.logger().write(telemetry::LogLevel::kWarning, "telemetry setting ignored", {{"reason", warning}});
  }
  if (!settings.traces && !settings.metrics && !settings.logs) return nullptr;
  auto exporter = std::make_unique<Exporter>(telemetry, std::make_unique<PerSignalTransport>(settings),
                                             settings.exporter, settings.resource);
  exporter->start();
  return exporter;
}

}  // namespace skerry::otlp

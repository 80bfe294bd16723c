// SPDX-License-Identifier: Apache-2.0
#include "skerry/telemetry/internal/ecs_log.h"

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <utility>

namespace skerry::telemetry {
namespace {

constexpr const char* kEcsVersion = "8.11.0";
constexpr std::pair<const char*, const char*> kEcsKeys[] = {
    {"time", "@timestamp"},      {"level", "log.level"},   {"message", "message"},
    {"service", "service.name"}, {"trace_id", "trace.id"}, {"span_id", "span.id"},
};

std::string ecs_label_value(const boost::json::value& value) {
  if (value.is_string()) return std::string(value.get_string());
  // Boost.JSON writes 0.5 as 5E-1, and its parser may be off in the last of 17 digits.
  return value.is_double() ? fmt::format("{:.15g}", value.get_double()) : boost::json::serialize(value);
}

boost::json::object ecs_labels(const boost::json::object& fields) {
  boost::json::object labels;
  for (const boost::json::key_value_pair& field : fields) {
    std::string key(field.key());
    std::ranges::replace(key, '.', '_');
    labels[key] = ecs_label_value(field.value());
  }
  return labels;
}

class EcsSink final : public LogSink {
 public:
  explicit EcsSink(std::unique_ptr<LogSink> output) : output_(std::move(output)) {}

  void write(std::string_view line) override {
    boost::system::error_code failed;
    boost::json::value parsed = boost::json::parse(boost::json::string_view(line.data(), line.size()), failed);
    boost::json::object* entry = parsed.if_object();
    if (entry == nullptr) return output_->write(line);
    boost::json::object ecs;
    for (const auto& [from, to] : kEcsKeys) {
      if (boost::json::value* value = entry->if_contains(from)) ecs[to] = std::move(*value);
    }
    ecs["ecs.version"] = kEcsVersion;
    if (const boost::json::value* fields = entry->if_contains("fields"); fields != nullptr && fields->is_object()) {
      ecs["labels"] = ecs_labels(fields->get_object());
    }
    output_->write(boost::json::serialize(ecs));
  }
  std::uint64_t dropped() const override { return output_->dropped(); }

 private:
  const std::unique_ptr<LogSink> output_;
};

}  // namespace

std::unique_ptr<LogSink> make_ecs_sink(std::unique_ptr<LogSink> output) {
  return std::make_unique<EcsSink>(std::move(output));
}

}  // namespace skerry::telemetry

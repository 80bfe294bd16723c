// SPDX-License-Identifier: Apache-2.0
#include "skerry/grpc/service_config.h"

#include <google/protobuf/util/json_util.h>

#include <algorithm>
#include <charconv>

#include "grpc/service_config/service_config.pb.h"

#include "skerry/base/internal/saved_text.h"
#include "skerry/grpc/internal/protobuf_versions.h"
#include "skerry/grpc/json.h"

namespace skerry::grpc {
namespace {

namespace wire = ::grpc::service_config;
using std::chrono::nanoseconds;

constexpr double kMaxTokens = 1000;

nanoseconds duration_of(const google::protobuf::Duration& duration) {
  return std::chrono::seconds(duration.seconds()) + nanoseconds(duration.nanos());
}

Error wrong(std::string_view what) { return Error::invalid_argument("service config: {}", what); }

Result<CallRetryPolicy> retry_policy(const wire::MethodConfig::RetryPolicy& policy) {
  if (policy.max_attempts() < 2) return fail(wrong("retryPolicy.maxAttempts must be at least 2"));
  const nanoseconds first = duration_of(policy.initial_backoff());
  const nanoseconds max = duration_of(policy.max_backoff());
  if (first.count() <= 0 || max.count() <= 0 || !(policy.backoff_multiplier() > 0)) {
    return fail(wrong("initialBackoff, maxBackoff and backoffMultiplier of a retryPolicy must be greater than 0"));
  }
  CallRetryPolicy out{.attempts = static_cast<int>(std::min<std::uint32_t>(policy.max_attempts(), kCallAttemptsMax)),
                      .backoff = {.first = first, .max = max, .factor = policy.backoff_multiplier()}};
  for (const int code : policy.retryable_status_codes()) {
    if (code <= 0 || code > static_cast<int>(Code::kUnauthenticated)) {
      return fail(wrong("retryPolicy.retryableStatusCodes must contain only gRPC error codes"));
    }
    out.codes |= 1U << static_cast<unsigned>(code);
  }
  if (out.codes == 0) return fail(wrong("retryPolicy.retryableStatusCodes must not be empty"));
  return out;
}

Result<MethodConfig> method_config(const wire::MethodConfig& config) {
  MethodConfig out;
  if (config.has_timeout()) out.timeout = duration_of(config.timeout());
  if (out.timeout && out.timeout->count() <= 0) return fail(wrong("timeout must be greater than 0"));
  if (config.has_wait_for_ready()) out.wait_for_ready = config.wait_for_ready().value();
  if (config.has_max_request_message_bytes()) {
    out.request_message_bytes_max = config.max_request_message_bytes().value();
  }
  if (config.has_max_response_message_bytes()) {
    out.response_message_bytes_max = config.max_response_message_bytes().value();
  }
  if (config.has_retry_policy()) {
    Result<CallRetryPolicy> policy = retry_policy(config.retry_policy());
    if (!policy) return fail(std::move(policy));
    out.retry = *policy;
  }
  return out;
}

Result<std::string> key_of(const wire::MethodConfig::Name& name) {
  if (!name.service().empty()) return "/" + name.service() + "/" + name.method();
  if (!name.method().empty()) return fail(wrong("a methodConfig name has a method but no service"));
  return std::string();
}

}  // namespace

Result<ServiceConfig> ServiceConfig::parse(std::string_view json) {
  json = without_bom(json);
  wire::ServiceConfig document;
  google::protobuf::util::JsonParseOptions options;
  options.ignore_unknown_fields = true;
  const auto status =
      google::protobuf::util::JsonStringToMessage(grpc::internal::protobuf_text(json), &document, options);
  if (!status.ok()) return fail(wrong({status.message().data(), status.message().size()}));
  ServiceConfig out;
  for (const wire::MethodConfig& config : document.method_config()) {
    Result<MethodConfig> made = method_config(config);
    if (!made) return fail(std::move(made));
    const auto shared = std::make_shared<const MethodConfig>(*std::move(made));
    for (const wire::MethodConfig::Name& name : config.name()) {
      Result<std::string> key = key_of(name);
      if (!key) return fail(std::move(key));
      if (!out.methods_.emplace(*key, shared).second) {
        return fail(wrong("duplicate methodConfig name \"" + *key + "\""));
      }
    }
  }
  if (document.has_retry_throttling()) {
    const double tokens = document.retry_throttling().max_tokens();
    const double ratio = document.retry_throttling().token_ratio();
    if (!(tokens > 0 && tokens <= kMaxTokens && ratio > 0)) {
      return fail(wrong("retryThrottling requires maxTokens from 1 to 1000 and a tokenRatio greater than 0"));
    }
    out.throttle_ = std::make_shared<RetryBudget>(tokens, ratio);
  }
  return out;
}

const MethodConfig* ServiceConfig::find(const Method& method) const {
  if (methods_.empty()) return nullptr;
  const std::string_view service = method.path.substr(0, method.path.rfind('/') + 1);
  for (const std::string_view key : {method.path, service, std::string_view()}) {
    if (const auto found = methods_.find(key); found != methods_.end()) return found->second.get();
  }
  return nullptr;
}

RetryPolicy CallRetryPolicy::to_policy() const {
  return {.attempts = attempts, .backoff = backoff, .retryable = [mask = codes](const Error& error) {
            return CallRetryPolicy{.codes = mask}.has(error.code());
          }};
}

std::optional<nanoseconds> CallRetry::next_delay(Code code, std::optional<std::string_view> pushback, double random) {
  ++attempts_;
  std::optional<std::uint32_t> milliseconds;
  if (pushback) {
    std::uint32_t value = 0;
    const std::string_view text = *pushback;
    const auto [stop, error] = std::from_chars(text.data(), text.data() + text.size(), value);
    if (error == std::errc() && stop == text.data() + text.size()) milliseconds = value;
  }
  const bool refused = pushback && !milliseconds;
  if (!policy_.has(code) && !refused) return std::nullopt;
  // The throttle counts the failure even if it is final.
  const bool affordable = throttle_ == nullptr || throttle_->failed();
  const RetryPolicy policy = policy_.to_policy();
  if (refused || !affordable || !policy.has_attempts_left(attempts_)) return std::nullopt;
  if (milliseconds) {
    failures_in_row_ = 0;
    return std::chrono::milliseconds(*milliseconds);
  }
  return policy.delay_after(++failures_in_row_, random);
}

}  // namespace skerry::grpc

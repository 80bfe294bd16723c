// SPDX-License-Identifier: Apache-2.0
#include "platform/deploy/job_wait.h"

#include <boost/json/value.hpp>
#include <fmt/format.h>

#include <chrono>
#include <utility>

#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/base/internal/read_file.h"
#include "skerry/base/internal/text.h"
#include "skerry/base/json.h"
#include "skerry/http/client.h"
#include "skerry/net/stream.h"
#include "skerry/process/options.h"
#include "skerry/process/tls_files.h"

namespace skerry::platform::deploy {
namespace {

constexpr std::chrono::seconds kJobPollInterval{2};
constexpr std::chrono::seconds kJobRequestTimeout{10};
// Helm creates a Job after the Deployments, and a new role takes a moment to apply.
constexpr int kMaxPollsWithoutJob = 15;
constexpr int kMaxConnectionAttempts = 300;
constexpr std::size_t kMaxJobListBytes = 1024 * 1024;

const boost::json::value& part_of(const boost::json::value& whole, std::string_view pointer) {
  static const boost::json::value kAbsent;
  boost::system::error_code ignored;
  const boost::json::value* found = whole.find_pointer(pointer, ignored);
  return found != nullptr ? *found : kAbsent;
}

Result<std::string> account_file(std::string_view name) {
  return read_file(std::filesystem::path(kServiceAccountFolder) / name, kMaxJobListBytes);
}

Task<std::string> ask_api_server(http::Client* client, std::string url) {
  // The kubelet replaces the token.
  const std::string token = co_await account_file("token");
  http::Request request = co_await http::request_to("GET", url);
  co_await request.headers.add("authorization", fmt::format("Bearer {}", trim(token, "\r\n")));
  http::Response response = co_await client->send(std::move(request));
  std::string body = co_await response.body.read_all(kMaxJobListBytes);
  if (response.status != 200) co_return Error::unavailable("the API server answers {}: {}", response.status, body);
  co_return std::move(body);
}

Task<JobState> ask_for_job(http::Client* client, std::string server, std::string space, std::string name) {
  const std::string list = co_await ask_api_server(
      client,
      fmt::format("https://{}/apis/batch/v1/namespaces/{}/jobs?fieldSelector=metadata.name%3D{}", server, space, name));
  const JobState state = co_await state_of_job(list);
  if (state != JobState::kMissing) co_return state;
  const std::string current = co_await ask_api_server(
      client, fmt::format("https://{}/api/v1/namespaces/{}/configmaps/{}", server, space, kCurrentJobs));
  co_return co_await state_of_missing_job(current, name);
}

}  // namespace

Result<JobState> state_of_missing_job(std::string_view current, std::string_view name) {
  const Result<boost::json::value> parsed = parse_json_value(current, {.bytes_max = kMaxJobListBytes});
  if (!parsed) return fail(parsed.error());
  const boost::json::value& wanted = part_of(*parsed, fmt::format("/data/{}", name.substr(0, name.rfind('-'))));
  return wanted == boost::json::value(name) ? JobState::kMissing : JobState::kReplaced;
}

Result<JobState> state_of_job(std::string_view list) {
  const Result<boost::json::value> parsed = parse_json_value(list, {.bytes_max = kMaxJobListBytes});
  if (!parsed) return fail(parsed.error());
  const boost::json::value& job = part_of(*parsed, "/items/0");
  if (job.is_null()) return JobState::kMissing;
  const boost::json::array* conditions = part_of(job, "/status/conditions").if_array();
  if (conditions == nullptr) return JobState::kRunning;
  for (const boost::json::value& condition : *conditions) {
    if (part_of(condition, "/status") != "True") continue;
    if (part_of(condition, "/type") == "Complete") return JobState::kComplete;
    if (part_of(condition, "/type") == "Failed") return JobState::kFailed;
  }
  return JobState::kRunning;
}

Task<> wait_for_job(std::string name, std::function<void(std::string_view)> say) {
  const std::string host = process_variable("KUBERNETES_SERVICE_HOST").value_or("");
  if (host.empty()) co_await Error::invalid_argument("KUBERNETES_SERVICE_HOST is not set; run this command in a pod");
  const net::HostPort server = co_await net::HostPort::parse(
      fmt::format("[{}]:{}", host, process_variable("KUBERNETES_SERVICE_PORT").value_or("443")));
  const std::string own_namespace = co_await account_file("namespace");
  const TlsFiles authority{.ca = fmt::format("{}/ca.crt", kServiceAccountFolder)};
  http::ClientOptions options;
  options.tls = co_await make_tls_client(authority);
  http::Client client(options);
  std::string said;
  for (int polls_without_job = 0;;) {
    const Result<JobState> asked =
        co_await with_timeout(kJobRequestTimeout, ask_for_job(&client, server.to_string(), own_namespace, name))
            .result();
    const JobState state = asked.value_or(JobState::kMissing);
    if (state == JobState::kComplete) co_return say(fmt::format("the Job {} is complete", name));
    if (state == JobState::kFailed) {
      co_await Error::failed_precondition(
          "the Job {0} has failed; see `kubectl logs job/{0}`, then delete the Job and deploy again", name);
    }
    std::string reason = state == JobState::kRunning ? "it has not finished" : "it does not exist";
    if (!asked) reason = asked.error().message();
    polls_without_job = state == JobState::kRunning ? 0 : polls_without_job + 1;
    if (polls_without_job > kMaxPollsWithoutJob) {
      // The pods of the previous release must still start while the new one is stuck.
      if (state == JobState::kReplaced) co_return say(fmt::format("another release has replaced the Job {}", name));
      co_await Error::unavailable("cannot find the Job {}: {}; apply the manifests again", name, reason);
    }
    if (std::exchange(said, reason) != reason) say(fmt::format("waiting for the Job {}: {}", name, reason));
    co_await sleep(kJobPollInterval);
  }
}

Task<> wait_for_address(std::string address, std::function<void(std::string_view)> say) {
  const net::HostPort target = co_await net::HostPort::parse(address);
  for (int attempt = 1;; ++attempt) {
    const auto stream = co_await with_timeout(kJobRequestTimeout, net::connect(target)).result();
    if (stream) co_return say(address + " is ready");
    if (attempt == kMaxConnectionAttempts) co_await Error(stream.error()).annotate(address + " has no ready pod");
    if (attempt == 1) say(fmt::format("waiting for {}: {}", address, stream.error().message()));
    co_await sleep(kJobPollInterval);
  }
}

}  // namespace skerry::platform::deploy

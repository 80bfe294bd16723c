// SPDX-License-Identifier: Apache-2.0
#include "skerry/profile/internal/profile_routes.h"

#include <fmt/format.h>

#include <atomic>
#include <cstdlib>
#include <memory>
#include <utility>

#include "skerry/async/blocking.h"
#include "skerry/async/timeout.h"
#include "skerry/base/internal/number.h"
#include "skerry/base/internal/text.h"
#include "skerry/http/response_error.h"
#include "skerry/profile/internal/own_profiles.h"
#include "skerry/profile/internal/pprof.h"

namespace skerry::profile {
namespace {

constexpr int kDefaultCpuSeconds = 30;
constexpr std::string_view kProfileIndex =
    R"(Profiles of this process, in the format of `go tool pprof`:

/debug/pprof/profile?seconds=30   where the processor time goes; hz=100 sets the samples per second
/debug/pprof/heap                 the memory in use, by the code that allocated it
/debug/pprof/allocs               all memory allocated since the start

With seconds=N, heap and allocs return the changes within that time.
)";

Result<int> number_parameter(const http::Request& request, std::string_view name, int otherwise, std::int64_t most) {
  const Result<std::optional<std::string>> text = request.query_param(name);
  if (!text) return fail(text.error());
  if (!*text) return otherwise;
  const int number = parse_number<int>(**text).value_or(0);
  if (number >= 1 && number <= most) return number;
  return fail(Error::invalid_argument("{}: expected a whole number from 1 to {}", name, most));
}

Task<> send_profile(Task<Profile> taking, std::string default_type, http::BodyWriter writer) {
  Profile profile = co_await std::move(taking);
  profile.default_type = std::move(default_type);
  std::string file = co_await blocking([&profile] { return to_pprof(profile); });
  co_await writer.write(std::move(file));
}

// The body comes from a producer, so that a profile in progress does not hold up a process that stops.
Task<http::Response> profile_response(Task<Profile> taking, ProfileKind kind, std::shared_ptr<void> held = nullptr) {
  http::Response response(200);
  co_await response.headers.set("content-type", std::string(kPprofContentType));
  co_await response.headers.set("content-disposition", fmt::format("attachment; filename=\"{}.pb.gz\"", kind.name));
  response.ends_with_server = true;
  response.producer = [taking = std::move(taking), kind, held = std::move(held)](http::BodyWriter writer) mutable {
    return send_profile(std::move(taking), std::string(kind.amount_type), std::move(writer));
  };
  co_return std::move(response);
}

Task<http::Response> serve_cpu_profile(http::Request request) {
  const int seconds = co_await number_parameter(request, "seconds", kDefaultCpuSeconds, kMaxProfileDuration.count());
  const int rate = co_await number_parameter(request, "hz", kDefaultCpuRate, kMaxCpuRate);
  std::shared_ptr<CpuSampler> sampler = co_await start_cpu_profile(rate);
  co_return co_await profile_response(finish_cpu_profile(std::move(sampler), std::chrono::seconds(seconds)), kCpuKind);
}

Task<Profile> heap_after(Profile now, std::chrono::seconds duration) {
  if (duration.count() == 0) co_return std::move(now);
  co_return co_await heap_changes(std::move(now), duration);
}

Task<http::Response> serve_heap_profile(http::Request request, ProfileKind kind) {
  const int seconds = co_await number_parameter(request, "seconds", 0, kMaxProfileDuration.count());
  static std::atomic<int> requests{0};
  std::shared_ptr<std::atomic<int>> counted(&requests, [](std::atomic<int>* count) { --*count; });
  if (++requests > kMaxHeapRequests) {
    co_return Error::resource_exhausted("{} heap profiles are being taken; wait until one has ended", kMaxHeapRequests);
  }
  Profile now = co_await heap_profile();
  co_return co_await profile_response(heap_after(std::move(now), std::chrono::seconds(seconds)), kind, counted);
}

Task<std::string> read_profile_file(http::Client* client, std::string url) {
  http::Response response = co_await client->get(url);
  // An instance on another host asks for the token.
  if (const char* token = std::getenv("SKERRY_SERVICE_TOKEN");  // NOLINT(concurrency-mt-unsafe): nothing sets it
      response.status == 401 && token != nullptr) {
    http::Request again = co_await http::request_to("GET", url);
    co_await again.headers.set("authorization", fmt::format("Bearer {}", trim(token, " \t\r\n")));
    response = co_await client->send(std::move(again));
  }
  if (response.status == 404) {
    co_return Error::unimplemented("the program serves no profiles; build it with this version of Skerry");
  }
  response = co_await http::error_for_status(std::move(response));
  co_return co_await response.body.read_all(kMaxPprofBytes);
}

}  // namespace

void add_profile_routes(http::Routes& routes) {
  const auto index = [](http::Request) -> Task<http::Response> { co_return http::text(std::string(kProfileIndex)); };
  (void)routes.add("GET", "/debug/pprof", index);
  (void)routes.add("GET", "/debug/pprof/", index);
  (void)routes.add("GET", "/debug/pprof/profile", serve_cpu_profile);
  for (const ProfileKind* kind : {&kHeapKind, &kAllocsKind}) {
    (void)routes.add("GET", fmt::format("/debug/pprof/{}", kind->name),
                     [kind](http::Request request) { return serve_heap_profile(std::move(request), *kind); });
  }
}

Task<Profile> fetch_profile(http::Client* client, std::string admin_address, ProfileKind kind,
                            std::chrono::seconds duration, int rate) {
  const bool is_cpu = kind.name == kCpuKind.name;
  if (kind.is_snapshot) duration = {};
  std::string url = fmt::format("http://{}/debug/pprof/{}", admin_address, is_cpu ? "profile" : kind.name);
  if (duration.count() > 0) url += fmt::format("?seconds={}", duration.count());
  if (is_cpu) url += fmt::format("&hz={}", rate);
  const std::string file = co_await with_timeout(duration + kProfileGrace, read_profile_file(client, std::move(url)));
  if (file.empty()) co_return Error::unavailable("the program stopped before the profile was complete");
  co_return co_await blocking([&]() -> Result<Profile> {
    Result<Profile> whole = from_pprof(file);
    if (!whole) return fail(Error::failed_precondition("{}", whole.error().message()));
    Profile profile(kind.types());
    profile.merge(*whole);
    profile.start = whole->start;
    profile.duration = duration;
    return profile;
  });
}

}  // namespace skerry::profile

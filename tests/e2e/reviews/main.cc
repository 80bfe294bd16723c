// SPDX-License-Identifier: Apache-2.0
//
// A service with three faults that only certain requests bring out, for incidents_test.py.
#include <cstdlib>
#include <cstring>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "skerry/service/service.h"

using namespace skerry;

namespace reviews {

[[gnu::noinline]] std::uint64_t rank_by_similarity(std::uint64_t rounds) {
  std::uint64_t hash = 1;
  for (std::uint64_t i = 0; i < rounds; ++i) hash = (hash ^ i) * 1099511628211U;
  return hash;
}

[[gnu::noinline]] std::size_t remember_thumbnail(char colour) {
  static std::mutex mutex;
  // As a C library would allocate. Unlike operator new, malloc is also sampled under a sanitizer.
  static std::vector<std::unique_ptr<void, decltype(&std::free)>> thumbnails;
  constexpr std::size_t kBytes = std::size_t{1} << 20;
  const std::lock_guard lock(mutex);
  std::memset(thumbnails.emplace_back(std::malloc(kBytes), &std::free).get(), colour, kBytes);
  return thumbnails.size();
}

[[gnu::noinline]] std::size_t parse_stars(const std::string& text) {
  if (text == "six") std::abort();
  return text.size();
}

}  // namespace reviews

int main(int argc, char** argv) {
  Service app("reviews", argc, argv);
  app.get("/api/reviews/similar", [](http::Request request) -> Task<http::Response> {
    co_return http::text(std::to_string(reviews::rank_by_similarity(30'000'000 + request.target.size())));
  });
  app.get("/api/reviews/thumbnail", [](http::Request) -> Task<http::Response> {
    co_return http::text(std::to_string(reviews::remember_thumbnail('x')));
  });
  app.get("/api/reviews/stars/{stars}", [](http::Request request) -> Task<http::Response> {
    co_return http::text(std::to_string(reviews::parse_stars(request.param("stars"))));
  });
  return app.run();
}

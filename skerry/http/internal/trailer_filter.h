// SPDX-License-Identifier: Apache-2.0
//
// Some servers, such as Uvicorn, add a request's trailers to its headers. A proxy that keeps a client from sending a
// header must therefore remove the trailer of that name too.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "skerry/http/body.h"
#include "skerry/http/internal/header_spelling.h"

namespace skerry::http::internal {

template <class Predicate>
class TrailerFilter final : public BodyReader {
 public:
  TrailerFilter(Body body, Predicate is_removed) : body_(std::move(body)), is_removed_(std::move(is_removed)) {}

  Task<std::optional<std::string>> read() override { return body_.read(); }
  Headers& trailers() override {
    if (!body_.trailers().empty()) trailers_ = body_.take_trailers();
    remove_headers_if(trailers_, is_removed_);
    return trailers_;
  }
  void lift_limits() override { body_.lift_limits(); }
  void set_kept_bytes(std::size_t bytes) override { body_.set_kept_bytes(bytes); }

 private:
  Body body_;
  const Predicate is_removed_;
  Headers trailers_;
};

/// A streamed body keeps a copy of `is_removed`, which must therefore own what it uses.
template <class Predicate>
void remove_trailers_if(Body& body, const Predicate& is_removed) {
  if (!body.is_complete()) {
    const std::optional<std::uint64_t> size = body.size();
    body = Body(std::make_unique<TrailerFilter<Predicate>>(std::move(body), is_removed), size);
  } else if (!body.trailers().empty()) {
    Headers trailers = body.take_trailers();
    remove_headers_if(trailers, is_removed);
    body = Body(body.take_bytes(), std::move(trailers));
  }
}

}  // namespace skerry::http::internal

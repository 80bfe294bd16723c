// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/internal/route_signature.h"

#include <boost/core/demangle.hpp>

#include <algorithm>
#include <iterator>
#include <utility>

#include "skerry/base/internal/text.h"

namespace skerry::http::internal {
namespace {

struct DescribedMiddleware {
  Middleware run;
  DescribeRoute describe;

  Task<Response> operator()(Request&& request, Next next) const {
    return run ? run(std::move(request), next) : next(std::move(request));
  }
};

}  // namespace

void RouteSignature::add_path(ShapeFunction shape) { std::ranges::copy(shape().fields, std::back_inserter(path)); }

void RouteSignature::add_query(ShapeFunction shape) { std::ranges::copy(shape().fields, std::back_inserter(query)); }

void RouteSignature::add_headers(ShapeFunction shape) {
  std::ranges::copy(shape().fields, std::back_inserter(headers));
}

void RouteSignature::add_body(ShapeFunction shape, std::string_view type) {
  if (body != nullptr) defects.emplace_back("two parameters read the body; keep one FromJson or FromForm");
  body = shape;
  body_type = type;
}

void RouteSignature::add_success(int status, ShapeFunction shape) {
  if (std::ranges::count(successes, status, &Success::status) > 0) {
    refusals.push_back(fmt::format("two results have the status {}; give each its own with http::WithStatus", status));
  }
  successes.push_back({status, shape});
}

void RouteSignature::require_value(std::type_index type) {
  if (std::ranges::count(provided, type) > 0) return;
  refusals.push_back(fmt::format("no middleware provides {}; add http::provide or http::attaches before the route",
                                 boost::core::demangle(type.name())));
}

std::string header_name(std::string_view key) {
  const bool may_be_camel_case = key.find_first_of("-_") == std::string_view::npos;
  std::string name;
  for (const char c : key) {
    const bool follows_word = !name.empty() && (name.back() < 'A' || name.back() > 'Z');
    if (may_be_camel_case && c >= 'A' && c <= 'Z' && follows_word) name += '-';
    name += c == '_' ? '-' : c;
  }
  return lower_case(name);
}

Middleware with_description(Middleware middleware, DescribeRoute describe) {
  return DescribedMiddleware{std::move(middleware), std::move(describe)};
}

Middleware apply_description(const Middleware& middleware, RouteSignature& signature) {
  const auto* described = middleware.target<DescribedMiddleware>();
  if (described == nullptr) return middleware;
  described->describe(signature);
  return described->run ? apply_description(described->run, signature) : nullptr;
}

}  // namespace skerry::http::internal

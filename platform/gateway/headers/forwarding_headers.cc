// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/headers/forwarding_headers.h"

#include <algorithm>
#include <span>

#include "platform/gateway/headers/header_spelling.h"

namespace skerry::platform::gateway {
namespace {

constexpr std::string_view kForwardingHeaders[] = {"x-forwarded-*", "forwarded", "x-real-ip"};
/// A CGI program takes `Proxy` for its HTTP_PROXY variable, and gunicorn cuts `SCRIPT_NAME` off the path.
constexpr std::string_view kOverrideHeaders[] = {"x-original-url", "x-rewrite-url", "script_name", "path_info",
                                                 "proxy"};
constexpr std::string_view kVendorHeaders[] = {"cf-connecting-ip",
                                               "client-ip",
                                               "fastly-client-ip",
                                               "forwarded-for",
                                               "front-end-https",
                                               "true-client-ip",
                                               "x-client-ip",
                                               "x-cluster-client-ip",
                                               "x-envoy-external-address",
                                               "x-envoy-original-path",
                                               "x-forwarded",
                                               "x-host",
                                               "x-original-forwarded-for",
                                               "x-original-host",
                                               "x-original-method",
                                               "x-original-uri",
                                               "x-scheme",
                                               "x-url-scheme"};
constexpr std::string_view kHopHeaders[] = {"http2-settings", "proxy-authorization", "proxy-connection",
                                            "traceparent",    "tracestate",          "via"};

bool matches_one_of(std::span<const std::string_view> patterns, std::string_view name) {
  return std::ranges::any_of(patterns, [&](std::string_view pattern) { return header_name_matches(pattern, name); });
}

}  // namespace

bool is_forwarding_header(std::string_view name) { return matches_one_of(kForwardingHeaders, name); }

bool is_override_header(std::string_view name) { return matches_one_of(kOverrideHeaders, name); }

bool is_vendor_header(std::string_view name) { return matches_one_of(kVendorHeaders, name); }

bool is_method_override(std::string_view name) {
  return reads_as_header(name, "x-http-method-override") || reads_as_header(name, "x-http-method") ||
         reads_as_header(name, "x-method-override");
}

bool is_replaced_when_forwarded(std::string_view name) {
  return is_forwarding_header(name) || is_override_header(name) || matches_one_of(kHopHeaders, name);
}

void remove_untrusted_headers(http::Headers& headers, bool from_trusted_proxy,
                              const std::vector<std::string>& trusted_headers) {
  http::internal::remove_headers_if(headers, [&](std::string_view name) {
    if (std::ranges::count(trusted_headers, name) > 0) return !from_trusted_proxy;
    return is_forwarding_header(name) || is_override_header(name) || is_vendor_header(name) ||
           reads_as_header(name, "baggage") || std::ranges::any_of(trusted_headers, [&](const std::string& listed) {
             return reads_as_header(name, listed);
           });
  });
}

}  // namespace skerry::platform::gateway

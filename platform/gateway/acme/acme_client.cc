// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/acme/acme_client.h"

#include <algorithm>
#include <utility>

#include "platform/gateway/acme/dns_command.h"
#include "platform/gateway/acme/x509.h"
#include "skerry/async/finally.h"
#include "skerry/async/sleep.h"
#include "skerry/auth/claims.h"
#include "skerry/auth/internal/crypto.h"
#include "skerry/base/internal/text.h"
#include "skerry/base/json.h"
#include "skerry/base/version.h"
#include "skerry/http/response_error.h"
#include "skerry/resilience/retry_after.h"
#include "skerry/telemetry/log.h"

namespace skerry::platform::gateway {
namespace {

using auth::internal::base64url_encode;

constexpr std::chrono::seconds kAcmeCallTimeout{30};
/// A stop of the gateway waits for it.
constexpr std::chrono::seconds kDnsCleanupTimeout{30};
constexpr int kMaxNonceAttempts = 20;
constexpr std::chrono::milliseconds kFirstPollDelay{250};
constexpr std::chrono::milliseconds kMaxPollDelay{8000};
constexpr std::string_view kAcmeErrorPrefix = "urn:ietf:params:acme:error:";
constexpr std::string_view kAcmeProblemDetail = "acme_problem";

struct AcmeProblem {
  std::string type, detail;
};
BOOST_DESCRIBE_STRUCT(AcmeProblem, (), (type, detail))

struct OfferedChallenge {
  std::string type, url, token;
  std::optional<AcmeProblem> error;
};
BOOST_DESCRIBE_STRUCT(OfferedChallenge, (), (type, url, token, error))

/// An order or an authorization.
struct AcmeResource {
  std::string status;
  std::optional<std::vector<std::string>> authorizations;
  std::optional<std::string> finalize, certificate;
  std::optional<std::vector<OfferedChallenge>> challenges;
  std::optional<AcmeProblem> error;
};
BOOST_DESCRIBE_STRUCT(AcmeResource, (), (status, authorizations, finalize, certificate, challenges, error))

Result<AcmeResource> parse_acme_resource(std::string_view json) {
  Result<AcmeResource> resource = parse_json<AcmeResource>(json);
  if (!resource)
    return fail(Error::unavailable("the ACME server's answer is malformed: {}", resource.error().message()));
  return resource;
}

std::string problem_text(const AcmeProblem& problem) {
  const std::string_view type = problem.type;
  return fmt::format("{:.500} ({:.60})", problem.detail,
                     type.substr(type.starts_with(kAcmeErrorPrefix) ? kAcmeErrorPrefix.size() : 0));
}

auth::Identity members_of(std::string_view json) {
  return {.claims = auth::parse_claims(json).value_or(auth::Claims())};
}

std::string canonical_jwk(const auth::Key& key) {
  const auth::Identity set = members_of(auth::Key::to_jwks({key}));
  return fmt::format(R"({{"crv":"P-256","kty":"EC","x":"{}","y":"{}"}})", set.claim("keys.x"), set.claim("keys.y"));
}

template <class Sign>
Result<std::string> signed_json(std::string_view header, std::string_view payload, Sign sign) {
  const std::string encoded_header = base64url_encode(header);
  const std::string encoded_payload = base64url_encode(payload);
  Result<std::string> signature = sign(encoded_header + '.' + encoded_payload);
  if (!signature) return signature;
  return fmt::format(R"({{"protected":"{}","payload":"{}","signature":"{}"}})", encoded_header, encoded_payload,
                     base64url_encode(*signature));
}

/// RFC 8555 section 7.3.4.
Result<std::string> account_binding(const ExternalAccountSettings& account, const std::string& url,
                                    std::string_view jwk) {
  const std::string secret = auth::internal::base64url_decode(trim_end(account.hmac_key.value, "=")).value_or("");
  return signed_json(fmt::format(R"({{"alg":"HS256","kid":{},"url":{}}})", to_json(account.key_id), to_json(url)), jwk,
                     [&](const std::string& text) { return auth::internal::hmac("SHA256", secret, text); });
}

}  // namespace

AcmeClient::AcmeClient(const AcmeSettings& settings, std::shared_ptr<net::TlsClient> tls, auth::Key account,
                       Present present)
    : settings_(settings),
      http_({.timeout = kAcmeCallTimeout, .tls = std::move(tls)}),
      key_(std::move(account)),
      jwk_(canonical_jwk(key_)),
      present_(std::move(present)) {}

Task<std::string> AcmeClient::obtain(std::string host) {
  co_await open_account();
  std::string refusals;
  for (const std::string& type : settings_.challenges) {
    if (host.starts_with('*') && type != kDnsChallenge) continue;
    Result<std::string> pem = co_await order(host, type).result();
    if (pem) co_return *std::move(pem);
    if (pem.error().code() != Code::kPermissionDenied) {
      co_return refusals.empty() ? std::move(pem).error() : std::move(pem).error().annotate(refusals + "then");
    }
    refusals += fmt::format("{}: {}; ", type, pem.error().message());
  }
  if (!settings_.dns_command.value.empty()) {
    co_return Error::permission_denied("{}check that dns_command publishes the record, and that dns_delay is enough",
                                       refusals);
  }
  co_return Error::permission_denied(
      "{}check that the name leads to this gateway, on port 443 for tls-alpn-01 or 80 for http-01", refusals);
}

Task<> AcmeClient::open_account() {
  const http::Response listing = co_await call("GET", settings_.directory, "");
  const auth::Identity directory = members_of(listing.body.bytes());
  nonce_url_ = directory.claim("newNonce");
  order_url_ = directory.claim("newOrder");
  const std::string url(directory.claim("newAccount"));
  if (url.empty()) co_await Error::failed_precondition("{} is not an ACME directory", settings_.directory);
  std::string payload = R"({"termsOfServiceAgreed":true)";
  if (!settings_.email.empty()) payload += fmt::format(R"(,"contact":[{}])", to_json("mailto:" + settings_.email));
  if (settings_.external_account) {
    const std::string binding = co_await account_binding(*settings_.external_account, url, jwk_);
    payload += R"(,"externalAccountBinding":)" + binding;
  }
  // For a known key, the server returns the account that it has.
  account_url_.clear();
  const http::Response account = co_await post(url, payload + "}");
  account_url_ = account.headers.get("location").value_or("");
  if (account_url_.empty()) co_await Error::unavailable("the ACME server has not named the account");
}

Task<std::string> AcmeClient::order(std::string host, std::string type) {
  const http::Response created =
      co_await post(order_url_, fmt::format(R"({{"identifiers":[{{"type":"dns","value":"{}"}}]}})", host));
  const std::string url(created.headers.get("location").value_or(""));
  const AcmeResource placed = co_await parse_acme_resource(created.body.bytes());
  for (const std::string& authorization : placed.authorizations.value_or(std::vector<std::string>()))
    co_await authorize(authorization, host, type);
  (void)co_await await_status(url, "pending");
  const SigningRequest request = co_await make_signing_request(host);
  (void)co_await post(placed.finalize.value_or(""), fmt::format(R"({{"csr":"{}"}})", base64url_encode(request.der)));
  const std::string text = co_await await_status(url, "processing");
  const AcmeResource ended = co_await parse_acme_resource(text);
  if (!ended.certificate) {
    co_return Error::unavailable("the order is {:.20}: {}", ended.status,
                                 problem_text(ended.error.value_or(AcmeProblem())));
  }
  const http::Response chain = co_await post(*ended.certificate, "");
  co_return request.key_pem + chain.body.bytes();
}

Task<> AcmeClient::authorize(std::string url, std::string host, std::string type) {
  const http::Response read = co_await post(url, "");
  const AcmeResource offered = co_await parse_acme_resource(read.body.bytes());
  if (offered.status == "valid") co_return;
  const std::vector<OfferedChallenge> challenges = offered.challenges.value_or(std::vector<OfferedChallenge>());
  const auto challenge = std::ranges::find(challenges, type, &OfferedChallenge::type);
  if (challenge == challenges.end()) co_await Error::permission_denied("the CA does not offer it");
  AcmeChallenge answer{host, challenge->token, challenge->token + '.' + base64url_encode(auth::internal::sha256(jwk_))};
  if (type != kDnsChallenge) {
    co_await present_(std::move(answer));
    co_return co_await validate(std::move(url), challenge->url);
  }
  const DnsRecord record = DnsRecord::of(host, answer.key_authorization);
  const std::string& program = settings_.dns_command.value;
  co_await finally(
      [&]() -> Task<> {
        co_await run_dns_command(program, "present", record);
        co_await sleep(settings_.dns_delay);
        co_await validate(url, challenge->url);
      },
      [&]() -> Task<> {
        // A record that stays does no harm to the certificate.
        if (const Result<> removed = co_await run_dns_command(program, "cleanup", record).result(); !removed)
          log::warning("cannot remove the DNS record of a challenge", {{"error", removed.error().message()}});
      },
      {.timeout = kDnsCleanupTimeout});
}

Task<> AcmeClient::validate(std::string url, std::string challenge_url) {
  (void)co_await post(std::move(challenge_url), "{}");
  const std::string text = co_await await_status(url, "pending");
  const AcmeResource judged = co_await parse_acme_resource(text);
  if (judged.status == "valid") co_return;
  std::string reason = fmt::format("the authorization is {:.20}", judged.status);
  for (const OfferedChallenge& tried : judged.challenges.value_or(std::vector<OfferedChallenge>())) {
    if (tried.error) reason = problem_text(*tried.error);
  }
  co_await Error::permission_denied("{}", reason);
}

Task<std::string> AcmeClient::await_status(std::string url, std::string waiting) {
  for (std::chrono::milliseconds delay = kFirstPollDelay;; delay = std::min(2 * delay, kMaxPollDelay)) {
    http::Response response = co_await post(url, "");
    const AcmeResource resource = co_await parse_acme_resource(response.body.bytes());
    if (resource.status != waiting) co_return response.body.take_bytes();
    co_await sleep(delay);
  }
}

Task<http::Response> AcmeClient::post(std::string url, std::string payload) {
  for (int attempt = 1;; ++attempt) {
    if (nonce_.empty()) (void)co_await call("HEAD", nonce_url_, "");
    const std::string signer = account_url_.empty() ? R"("jwk":)" + jwk_ : R"("kid":)" + to_json(account_url_);
    const std::string header = fmt::format(R"({{"alg":"ES256","nonce":{},"url":{},{}}})",
                                           to_json(std::exchange(nonce_, "")), to_json(url), signer);
    std::string body =
        co_await signed_json(header, payload, [this](const std::string& text) { return key_.sign(text); });
    Result<http::Response> response = co_await call("POST", url, std::move(body)).result();
    // A server may reject any nonce, and sends a new one with the refusal.
    if (response || attempt == kMaxNonceAttempts || !response.error().detail(kAcmeProblemDetail).ends_with(":badNonce"))
      co_return co_await std::move(response);
  }
}

Task<http::Response> AcmeClient::call(std::string method, std::string url, std::string body) {
  if (!url.starts_with("https://"))
    co_return Error::unavailable("the ACME server names \"{:.200}\", which is no https URL", url);
  http::Request request = co_await http::request_to(method, url, std::move(body));
  request.headers.add_validated("user-agent", fmt::format("skerry/{}", kVersion));
  if (method == "POST") request.headers.add_validated("content-type", "application/jose+json");
  Result<http::Response> response = co_await http_.send(std::move(request)).result();
  if (!response) co_return Error::unavailable("cannot reach the ACME server: {}", response.error().message());
  if (const std::optional<std::string_view> nonce = response->headers.get("replay-nonce")) nonce_ = *nonce;
  if (response->status / 100 == 2) co_return *std::move(response);
  const AcmeProblem problem = parse_json<AcmeProblem>(response->body.bytes()).value_or(AcmeProblem());
  Error refusal = Error::unavailable("the ACME server answered {}{}", response->status,
                                     problem.type.empty() ? "" : ": " + problem_text(problem))
                      .with_detail(std::string(kAcmeProblemDetail), problem.type);
  const auto pause = http::internal::wanted_pause(response->headers);
  co_return pause ? retry_after(*pause, std::move(refusal)) : std::move(refusal);
}

}  // namespace skerry::platform::gateway

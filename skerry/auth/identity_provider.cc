// SPDX-License-Identifier: Apache-2.0
#include "skerry/auth/identity_provider.h"

#include "skerry/async/go.h"
#include "skerry/async/sleep.h"
#include "skerry/auth/claims.h"
#include "skerry/auth/internal/key_copy.h"
#include "skerry/auth/internal/provider_client.h"
#include "skerry/base/clock.h"
#include "skerry/base/defer.h"
#include "skerry/telemetry/log.h"

namespace skerry::auth {
namespace {

Result<ProviderMetadata> parse_metadata(std::string_view json, const std::string& issuer) {
  const Identity document{.claims = parse_claims(json).value_or(Claims())};
  if (document.claim("issuer") != issuer) {
    return fail(Error::invalid_argument(
        "the discovery document is for the issuer \"{:.200}\"; the configured issuer must match exactly",
        document.claim("issuer")));
  }
  ProviderMetadata metadata{.issuer = issuer};
  const std::pair<std::string_view, std::string*> endpoints[] = {
      {"jwks_uri", &metadata.jwks_uri},
      {"authorization_endpoint", &metadata.authorization_endpoint},
      {"token_endpoint", &metadata.token_endpoint},
      {"userinfo_endpoint", &metadata.userinfo_endpoint},
      {"end_session_endpoint", &metadata.end_session_endpoint}};
  for (const auto& [name, url] : endpoints) {
    *url = document.claim(name);
    if (url->empty() && name != "jwks_uri") continue;
    if (!url->starts_with("https://") && !(url->starts_with("http://") && issuer.starts_with("http://"))) {
      return fail(Error::invalid_argument("{} in the discovery document is not an https URL", name));
    }
  }
  return metadata;
}

std::int64_t key_copy_time() {
  return std::chrono::floor<std::chrono::milliseconds>(system_now()).time_since_epoch().count();
}

}  // namespace

IdentityProvider::IdentityProvider(std::string issuer, JwksOptions options, const ProviderConnection& connection)
    : issuer_(std::move(issuer)),
      options_(std::move(options)),
      copy_file_(internal::key_copy_file(connection.key_folder, issuer_, options_.url)),
      client_(std::make_unique<internal::ProviderClient>(connection)),
      waiters_(internal::kMaxProviderWaiters) {}

IdentityProvider::~IdentityProvider() = default;

std::uint64_t IdentityProvider::poll() {
  const Time now = steady_now();
  if (now >= refresh_at_.load()) {
    const std::lock_guard lock(mutex_);
    start_fetch();
  }
  return now < trusted_until_.load() ? version_.load() : 0;
}

Task<IdentityProvider::Snapshot> IdentityProvider::get() {
  poll();
  co_return co_await refresh(0);
}

Task<IdentityProvider::Snapshot> IdentityProvider::refresh(std::uint64_t version) {
  const Time asked = steady_now();
  for (;;) {
    std::shared_ptr<Event> fetched;
    {
      const std::lock_guard lock(mutex_);
      if (asked < trusted_until_.load() && state_->version != version) co_return state_;
      if (failure_ && asked < next_allowed_) co_return *failure_;
      if (!failure_ && last_started_ >= asked) co_return state_;
      fetched = start_fetch();
    }
    if (!waiters_.try_acquire())
      co_return Error::unavailable("too many requests are waiting for signing keys; retry later");
    const Defer leave([this] { waiters_.release(); });
    co_await fetched->wait();
  }
}

std::optional<Error> IdentityProvider::last_failure() const {
  const std::lock_guard lock(mutex_);
  return failure_ ? std::optional(*failure_->cause()) : std::nullopt;
}

std::shared_ptr<Event> IdentityProvider::start_fetch() {
  if (!fetching_) {
    fetching_ = std::make_shared<Event>();
    refresh_at_ = Time::max();
    // Detached, so that a slow provider's keys arrive even if every caller gives up.
    go_named("JWKS fetch", &IdentityProvider::fetch, shared_from_this(), next_allowed_);
  }
  return fetching_;
}

Task<> IdentityProvider::fetch(std::shared_ptr<IdentityProvider> self, Time not_before) {
  Time started = steady_now();
  Result<State> fetched = fail(Error::cancelled("the fetch was cancelled"));
  const Defer finish([&] { self->finish_fetch(started, std::move(fetched)); });
  if (started < not_before) co_await sleep(not_before - started);
  started = steady_now();
  internal::KeyCopy copy{.fetched_at = key_copy_time()};
  fetched = co_await self->download(&copy).result();
  if (self->copy_file_.empty()) co_return;
  Result<> copied;
  if (fetched) {
    copied = co_await internal::write_key_copy(self->copy_file_, std::move(copy)).result();
  } else if (self->version_ == 0 && !self->last_failure()) {
    // Only now, because the copy may have a key that the issuer has withdrawn.
    copied = co_await self->restore().result();
  }
  if (copied || copied.error().code() == Code::kCancelled || (!fetched && copied.error().code() == Code::kNotFound))
    co_return;
  log::warning("the copy of the issuer's keys is unusable, so tokens fail after a start during an outage",
               {{"file", self->copy_file_}, {"error", copied.error().message()}});
}

Task<> IdentityProvider::restore() {
  const internal::KeyCopy copy = co_await internal::read_key_copy(copy_file_);
  const std::int64_t now = key_copy_time();
  if (copy.fetched_at > now || copy.fetched_at <= now - options_.max_age.count())
    co_await Error::failed_precondition("it is too old, or the clock has gone back");
  State state{.metadata = {.issuer = issuer_, .jwks_uri = options_.url}};
  if (options_.url.empty()) state.metadata = co_await parse_metadata(copy.discovery, issuer_);
  state.keys = co_await Key::from_jwks(copy.jwks);
  const std::lock_guard lock(mutex_);
  state.version = ++version_;
  state_ = std::make_shared<const State>(std::move(state));
  trusted_until_ = steady_now() + options_.max_age - std::chrono::milliseconds(now - copy.fetched_at);
}

Task<IdentityProvider::State> IdentityProvider::download(internal::KeyCopy* documents) {
  State state{.metadata = {.issuer = issuer_, .jwks_uri = options_.url}};
  if (options_.url.empty()) {
    documents->discovery =
        co_await client_->get(issuer_ + (issuer_.ends_with('/') ? "" : "/") + ".well-known/openid-configuration");
    state.metadata = co_await parse_metadata(documents->discovery, issuer_);
  }
  documents->jwks = co_await client_->get(state.metadata.jwks_uri);
  state.keys = co_await Key::from_jwks(documents->jwks);
  co_return std::move(state);
}

void IdentityProvider::finish_fetch(Time started, Result<State> fetched) {
  const Time now = steady_now();
  const std::lock_guard lock(mutex_);
  next_allowed_ = now + options_.min_refresh_interval;
  refresh_at_ = fetched ? now + options_.refresh_interval : next_allowed_;
  if (fetched) {
    if (!state_ || Key::to_jwks(state_->keys) != Key::to_jwks(fetched->keys)) ++version_;
    fetched->version = version_;
    state_ = std::make_shared<const State>(*std::move(fetched));
    trusted_until_ = now + options_.max_age;
    last_started_ = started;
    failure_.reset();
  } else if (fetched.error().code() == Code::kCancelled) {
    failure_ = Error::unavailable("the signing keys could not be fetched; retry later").caused_by(fetched.error());
  } else {
    failure_ = client_->report_failure(options_.url.empty() ? issuer_ : options_.url, fetched.error());
  }
  std::exchange(fetching_, nullptr)->set();
}

}  // namespace skerry::auth

// SPDX-License-Identifier: Apache-2.0
//
// Certificates that are renewed, lost, or about to expire.
#include <fcntl.h>
#include <gtest/gtest.h>
#include <openssl/pem.h>
#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <functional>
#include <mutex>
#include <string>
#include <vector>

#include "skerry/async/race.h"
#include "skerry/async/scope.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/base/unique_fd.h"
#include "skerry/disk/temporary_directory.h"
#include "skerry/net/internal/certificate_watch.h"
#include "skerry/net/internal/certificates.h"
#include "skerry/net/testing/tls_pair.h"
#include "skerry/sim/simulation.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::net::testing {
namespace {

using namespace std::chrono_literals;

/// Stops this thread's clocks, so that a test can move them. OpenSSL keeps verifying by the real time.
class MovedClock {
 public:
  MovedClock() : previous_(skerry::internal::set_thread_clock(&clock_)) {}
  ~MovedClock() { skerry::internal::set_thread_clock(previous_); }
  MovedClock(const MovedClock&) = delete;
  MovedClock& operator=(const MovedClock&) = delete;

  void advance(std::chrono::seconds time) { clock_.steady += time; }
  void advance_date(std::chrono::hours time) { clock_.system += time; }

 private:
  skerry::internal::SimulatedClock clock_{steady_now(), system_now()};
  const skerry::internal::SimulatedClock* const previous_;
};

class RenewalLog final : public telemetry::LogSink {
 public:
  explicit RenewalLog(std::vector<std::string>* lines) : lines_(lines) {}
  void write(std::string_view line) override {
    const std::lock_guard lock(mutex_);
    lines_->emplace_back(line);
  }

 private:
  std::mutex mutex_;
  std::vector<std::string>* const lines_;
};

class TlsRenewal : public ::testing::Test {
 protected:
  TlsCertificate write(const std::string& name, const CertificateAuthority::Subject& subject) const {
    const TlsCertificate pem = authority_.issue(subject);
    TlsCertificate files{.chain = directory_.path(name + ".crt"), .key = directory_.path(name + ".key")};
    std::ofstream(files.chain) << pem.chain;
    std::ofstream(files.key) << pem.key;
    return files;
  }
  /// The common name of the certificate that a new client gets.
  Task<std::string> served(TlsServer* server, std::string host = "localhost") const {
    const std::shared_ptr<TlsClient> client = co_await TlsClient::make({.ca = authority_.certificate()});
    const StreamPair pair = co_await tls_pair(*server, *client, host);
    co_return pair.client->tls()->peer->common_name;
  }
  /// Whether the third connection is resumed, a day after the second one was.
  Task<bool> resumes_a_day_later(std::chrono::hours server_life, std::chrono::hours client_life) const {
    MovedClock clock;
    const std::shared_ptr<TlsServer> server =
        TlsServer::make(
            {.certificates = {authority_.issue({.valid_until = server_life})}, .client_ca = authority_.certificate()})
            .value();
    const std::shared_ptr<TlsClient> client =
        TlsClient::make({.ca = authority_.certificate(), .certificate = authority_.issue({.valid_until = client_life})})
            .value();
    Address address = *Address::from_ip("127.0.0.1", 0);
    bool resumed = false;
    for (int i = 0; i < 3; ++i) {
      EXPECT_EQ(resumed, i == 2);
      if (i == 2) clock.advance_date(24h);
      const StreamPair pair = co_await tls_pair(*server, *client, "localhost", address);
      address = pair.server->local_address();
      // The ticket comes with the server's first bytes.
      co_await write_all(*pair.server, "hello");
      co_await read_text(*pair.client);
      resumed = pair.server->tls()->resumed;
    }
    co_return resumed;
  }
  static internal::CertificateStatus status_of(const std::string& file) {
    for (const internal::CertificateStatus& status : internal::check_certificates()) {
      if (status.file == file) return status;
    }
    ADD_FAILURE() << "no status for " << file;
    return {};
  }
  auto logged(std::string_view text) const {
    return std::ranges::count_if(lines_, [text](const std::string& line) { return line.contains(text); });
  }

  const CertificateAuthority authority_;
  const disk::TemporaryDirectory directory_;
  std::vector<std::string> lines_;
  telemetry::Telemetry telemetry_{{.log = {.sink = std::make_unique<RenewalLog>(&lines_)}}};
};

/// A revocation list that is overdue, as PEM.
std::string revocation_of(const TlsCertificate& revoked) {
  const std::unique_ptr<BIO, decltype(&BIO_free)> text(BIO_new(BIO_s_mem()), &BIO_free);
  BIO_puts(text.get(), revoked.chain.c_str());
  const std::unique_ptr<X509, decltype(&X509_free)> leaf(PEM_read_bio_X509(text.get(), nullptr, nullptr, nullptr),
                                                         &X509_free);
  const std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)> key(EVP_EC_gen("P-256"), &EVP_PKEY_free);
  const std::unique_ptr<X509_CRL, decltype(&X509_CRL_free)> list(X509_CRL_new(), &X509_CRL_free);
  ASN1_TIME* past = X509_getm_notBefore(leaf.get());
  X509_REVOKED* entry = X509_REVOKED_new();
  X509_REVOKED_set_serialNumber(entry, X509_get_serialNumber(leaf.get()));
  X509_REVOKED_set_revocationDate(entry, past);
  X509_CRL_add0_revoked(list.get(), entry);
  X509_CRL_set_issuer_name(list.get(), X509_get_issuer_name(leaf.get()));
  X509_CRL_set1_lastUpdate(list.get(), past);
  X509_CRL_set1_nextUpdate(list.get(), past);
  X509_CRL_sign(list.get(), key.get(), EVP_sha256());
  PEM_write_bio_X509_CRL(text.get(), list.get());
  std::string pem(BIO_ctrl_pending(text.get()), ' ');
  BIO_read(text.get(), pem.data(), static_cast<int>(pem.size()));
  return pem;
}

Task<bool> is_heard(TlsServer* server, std::string ca, TlsCertificate own) {
  const std::shared_ptr<TlsClient> client = TlsClient::make({.ca = ca, .certificate = own}).value();
  StreamPair pair = co_await plain_pair();
  pair.server = server->accept(std::move(pair.server));
  Result<std::unique_ptr<Stream>> connected;
  Result<std::string> heard;
  co_await with_scope([&](Scope& scope) -> Task<> {
    scope.go([&]() -> Task<> { heard = co_await read_text(*pair.server).result(); });
    connected = co_await client->connect(std::move(pair.client), "localhost").result();
    if (connected) (void)co_await write_all(**connected, "ping").result();
  });
  co_return heard.value_or("") == "ping";
}

TEST_F(TlsRenewal, a_revocation_list_among_the_authorities_shuts_out_only_what_it_lists) {
  const CertificateAuthority other("other");
  const TlsCertificate own = authority_.issue({});
  const TlsCertificate stolen = authority_.issue({});
  const std::string& ca = authority_.certificate();
  const std::string file = directory_.path("ca.crt");
  std::ofstream(file) << ca << other.certificate();
  run_tls([&]() -> Task<> {
    MovedClock clock;
    const std::shared_ptr<TlsServer> server = TlsServer::make({.certificates = {own}, .client_ca = file}).value();
    EXPECT_TRUE(co_await is_heard(server.get(), ca, stolen));
    std::ofstream(file, std::ios::app) << revocation_of(stolen);
    clock.advance(1s);
    EXPECT_FALSE(co_await is_heard(server.get(), ca, stolen));
    EXPECT_TRUE(co_await is_heard(server.get(), ca, own));
    EXPECT_TRUE(co_await is_heard(server.get(), ca, other.issue({})));
    EXPECT_FALSE(co_await is_heard(server.get(), ca + revocation_of(own), own));
  });
  EXPECT_FALSE(TlsClient::make({.ca = ca + "-----BEGIN X509 CRL-----\nAAAA\n-----END X509 CRL-----\n"}));
}

TEST_F(TlsRenewal, missing_files_hold_up_no_other_certificate) {
  run_tls([&]() -> Task<> {
    const telemetry::AttachTelemetry attached(telemetry_);
    MovedClock clock;
    const TlsCertificate retired = write("b", {.common_name = "retired", .names = {"b.example"}});
    const std::shared_ptr<TlsServer> server = co_await TlsServer::make({.certificates = {write("a", {}), retired}});
    std::filesystem::remove(retired.chain);
    const TlsCertificate renewed = write("a", {.common_name = "renewed"});
    clock.advance(1s);
    EXPECT_EQ(co_await served(server.get()), "renewed");
    EXPECT_EQ(co_await served(server.get(), "b.example"), "retired");
    for (const std::uint64_t failures : {0U, 1U, 2U}) {
      EXPECT_EQ(status_of(retired.chain).reload_failures, failures);
      clock.advance(1s);
    }
    EXPECT_EQ(status_of(renewed.chain).reload_failures, 0U);
    EXPECT_EQ(logged("cannot read " + retired.chain), 1);
  });
}

TEST_F(TlsRenewal, a_client_takes_its_new_certificate_while_its_authorities_are_missing) {
  MovedClock clock;
  const std::string authorities = directory_.path("ca.crt");
  std::ofstream(authorities) << authority_.certificate();
  const auto client = TlsClient::make({.ca = authorities, .certificate = write("own", {})}).value();
  std::filesystem::remove(authorities);
  const TlsCertificate own = write("own", {.valid_until = 100h});
  clock.advance(1s);
  EXPECT_GT(status_of(own.chain).expires, system_now() + 99h);
}

TEST_F(TlsRenewal, an_expired_certificate_neither_replaces_nor_hides_a_valid_one) {
  run_tls([&]() -> Task<> {
    const telemetry::AttachTelemetry attached(telemetry_);
    MovedClock clock;
    const CertificateAuthority::Subject expired{.valid_from = -48h, .valid_until = -24h};
    const TlsServerOptions options{.certificates = {write("old", expired), write("a", {.common_name = "valid"})}};
    const std::shared_ptr<TlsServer> server = co_await TlsServer::make(options);
    write("a", expired);
    clock.advance(1s);
    EXPECT_EQ(co_await served(server.get()), "valid");
    EXPECT_EQ(logged("a.crt expired on"), 1);
    EXPECT_EQ(logged("old.crt expired on"), 1);
  });
}

TEST_F(TlsRenewal, a_certificate_that_is_not_valid_yet_hides_no_valid_one) {
  run_tls([&]() -> Task<> {
    const TlsServerOptions options{
        .certificates = {write("next", {.valid_from = 24h, .valid_until = 48h}), write("a", {.common_name = "valid"})}};
    const std::shared_ptr<TlsServer> server = co_await TlsServer::make(options);
    EXPECT_EQ(co_await served(server.get()), "valid");
  });
}

TEST_F(TlsRenewal, files_are_tried_again_without_a_change) {
  MovedClock clock;
  const auto server = TlsServer::make({.certificates = {write("a", {})}}).value();
  const TlsCertificate early = write("a", {.valid_from = 2h, .valid_until = 100h});
  clock.advance(1s);
  EXPECT_LT(status_of(early.chain).begins, system_now());
  clock.advance_date(3h);
  clock.advance(1s);
  EXPECT_GT(status_of(early.chain).expires, system_now() + 90h);
}

TEST_F(TlsRenewal, warns_in_the_last_quarter_of_the_lifetime_but_at_most_two_weeks_ahead) {
  const auto warning = [&](std::chrono::hours age, std::chrono::hours left) {
    const TlsCertificate files = write("a", {.valid_from = -age, .valid_until = left});
    const auto server = TlsServer::make({.certificates = {files}}).value();
    return status_of(files.chain).warning;
  };
  EXPECT_EQ(warning(12h, 12h), "");
  EXPECT_TRUE(warning(20h, 4h).contains("a.crt expires on"));
  EXPECT_EQ(warning(350 * 24h, 15 * 24h), "");
  EXPECT_TRUE(warning(352 * 24h, 13 * 24h).contains("a.crt expires on"));
  EXPECT_TRUE(warning(-2h, 24h).contains("a.crt is not valid before"));
}

TEST_F(TlsRenewal, a_ca_file_ends_with_the_first_link_of_a_chain_but_with_the_last_of_several_roots) {
  const TlsCertificate root = internal::make_authority({"root", {}, -1000h, 9000h}).value();
  const auto warning = [&](const Result<TlsCertificate>& first) {
    const std::string file = directory_.path("ca.crt");
    std::ofstream(file) << first.value().chain << root.chain;
    const auto client = TlsClient::make({.ca = file}).value();
    return status_of(file).warning;
  };
  EXPECT_TRUE(warning(internal::issue_certificate({"link", {}, -900h, 48h}, root)).contains("ca.crt expires on"));
  for (const char* name : {"root", "old root"})
    EXPECT_EQ(warning(internal::make_authority({name, {}, -900h, 48h})), "");
}

TEST_F(TlsRenewal, a_warning_waits_for_a_logger_and_is_repeated_daily) {
  MovedClock clock;
  const auto server = TlsServer::make({.certificates = {write("a", {.valid_from = -1000h})}}).value();
  clock.advance(1s);
  (void)internal::check_certificates();
  const telemetry::AttachTelemetry attached(telemetry_);
  for (const auto& [pause, lines] : {std::pair(1h, 1), {1h, 1}, {23h, 2}}) {
    clock.advance(pause);
    (void)internal::check_certificates();
    EXPECT_EQ(logged("a.crt expires on"), lines);
  }
}

TEST_F(TlsRenewal, exports_each_file_once_while_it_is_in_use) {
  run_tls([&]() -> Task<> {
    const telemetry::AttachTelemetry attached(telemetry_);
    const TlsCertificate files = write("a", {});
    std::shared_ptr<TlsServer> server = co_await TlsServer::make({.certificates = {files}});
    std::shared_ptr<TlsClient> client = co_await TlsClient::make({.certificate = files});
    const auto exported = [&](std::string_view name) {
      std::vector<double> values;
      for (const telemetry::MetricSnapshot& metric : telemetry_.metrics().snapshot()) {
        if (metric.name != name) continue;
        for (const auto& sample : metric.samples) {
          if (sample.label_values.front() == files.chain) values.push_back(sample.value);
        }
      }
      return values;
    };
    (void)co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go(internal::watch_certificates);
      constexpr std::string_view kExpiry = "tls_certificate_expiry_timestamp_seconds";
      while (exported(kExpiry).empty()) co_await sleep(1ms);
      const auto expires = static_cast<double>(status_of(files.chain).expires.time_since_epoch().count());
      EXPECT_EQ(exported(kExpiry), std::vector{expires});
      EXPECT_EQ(exported("tls_reload_failures_total"), std::vector{0.0});
      server.reset();
      client.reset();
      while (!exported(kExpiry).empty()) co_await sleep(10ms);
      scope.cancel();
    }).result();
  });
}

TEST_F(TlsRenewal, connections_do_not_wait_while_the_watch_reads_a_slow_file) {
  run_tls([&]() -> Task<> {
    const telemetry::AttachTelemetry attached(telemetry_);
    const TlsCertificate files = write("a", {.common_name = "old"});
    const std::shared_ptr<TlsServer> server = co_await TlsServer::make({.certificates = {files}});
    const std::shared_ptr<TlsServer> other = co_await TlsServer::make({.certificates = {files}});
    std::filesystem::remove(files.chain);
    EXPECT_EQ(::mkfifo(files.chain.c_str(), 0600), 0);
    const std::function<Task<>()> connect([&]() -> Task<> {
      // It opens once the watch is reading, which then lasts until it is closed.
      UniqueFd writer;
      while (!writer) {
        co_await sleep(1ms);
        writer.reset(::open(files.chain.c_str(), O_WRONLY | O_NONBLOCK | O_CLOEXEC));
      }
      co_await sleep(kTlsFileInterval);
      EXPECT_EQ(co_await served(server.get()), "old");
      EXPECT_EQ(co_await served(other.get()), "old");
      std::filesystem::remove(files.chain);
      write("a", {.common_name = "renewed"});
      writer.reset();
      while (co_await served(server.get()) != "renewed") co_await sleep(10ms);
    });
    co_await race(internal::watch_certificates(), connect());
    EXPECT_GE(logged("failed to reload"), 1);
    EXPECT_FALSE(internal::are_certificates_watched());
  });
}

TEST_F(TlsRenewal, the_watch_follows_files_in_a_simulation) {
  sim::Simulation simulation({.seed = 1});
  const Result<> outcome = simulation.run([&]() -> Task<> {
    const telemetry::AttachTelemetry attached(telemetry_);
    const TlsCertificate files = write("a", {});
    const std::shared_ptr<TlsServer> server = co_await TlsServer::make({.certificates = {files}});
    std::filesystem::remove(files.chain);
    (void)co_await with_timeout(2s, internal::watch_certificates()).result();
  });
  EXPECT_TRUE(outcome);
  EXPECT_EQ(logged("failed to reload"), 1);
}

TEST_F(TlsRenewal, a_session_ends_with_the_certificate_of_either_side) {
  run_tls([&]() -> Task<> {
    EXPECT_TRUE(co_await resumes_a_day_later(48h, 48h));
    EXPECT_FALSE(co_await resumes_a_day_later(48h, 2h));
    EXPECT_FALSE(co_await resumes_a_day_later(2h, 48h));
  });
}

TEST_F(TlsRenewal, an_authority_that_is_not_valid_yet_issues_nothing) {
  const TlsCertificate early = internal::make_authority({"early", {}, 8h, 100h}).value();
  const Result<TlsCertificate> issued = internal::issue_certificate({"order", {}, 0h, 1h}, early);
  ASSERT_FALSE(issued);
  EXPECT_TRUE(issued.error().message().contains("check the system clock"));
}

}  // namespace
}  // namespace skerry::net::testing

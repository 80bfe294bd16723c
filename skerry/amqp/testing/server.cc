// SPDX-License-Identifier: Apache-2.0
#include "skerry/amqp/testing/server.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cstdlib>
#include <fstream>

#include "skerry/testing/certificate_authority.h"

namespace skerry::amqp {
namespace {

constexpr const char* kErlangFlags =
    "ERL_FLAGS=+S 1:1 +SDcpu 1:1 +SDio 4 +sbwt none +sbwtdcpu none +sbwtdio none -start_epmd false "
    "-kernel inet_dist_use_interface {127,0,0,1}";

// Debian's wrappers in /usr/sbin switch to the system's user and directories.
std::string program(std::string_view name) {
  const char* chosen = std::getenv("SKERRY_RABBITMQ_BIN");  // NOLINT(concurrency-mt-unsafe): no test sets it
  return fmt::format("{}/{}", chosen != nullptr ? chosen : "/usr/lib/rabbitmq/bin", name);
}

}  // namespace

TestServer::TestServer() {
  write_configuration();
  const std::uint16_t epmd_port = conformance::free_port();
  options_.directory = directory_.path().string();
  options_.environment = {"HOME=" + directory_.path().string(),
                          "LC_ALL=C.UTF-8",
                          kErlangFlags,
                          "ERL_EPMD_ADDRESS=127.0.0.1",
                          fmt::format("ERL_EPMD_PORT={}", epmd_port),
                          fmt::format("RABBITMQ_DIST_PORT={}", conformance::free_port()),
                          "RABBITMQ_NODENAME=test@localhost",
                          "RABBITMQ_SERVER_ERL_ARGS=+P 32768 +Q 4096",
                          "RABBITMQ_CONF_ENV_FILE=" + file("none"),
                          "RABBITMQ_CONFIG_FILE=" + file("rabbitmq.config"),
                          "RABBITMQ_ENABLED_PLUGINS_FILE=" + file("plugins"),
                          "RABBITMQ_MNESIA_BASE=" + file("data"),
                          "RABBITMQ_LOG_BASE=" + directory_.path().string(),
                          "RABBITMQ_LOGS=-"};
  epmd_.start({"epmd"}, file("epmd.log"), options_);
  epmd_.wait_until([&] { return conformance::accepts_connections(epmd_port); });
  process_.start({program("rabbitmq-server")}, file("server.log"), options_);
  process_.wait_until([this] { return conformance::accepts_connections(port_); });
}

void TestServer::write_configuration() const {
  const auto write = [this](std::string_view name, const std::string& text) { std::ofstream(file(name)) << text; };
  const testing::CertificateAuthority authority;
  const auto issue = [&](std::string_view name, const testing::CertificateAuthority::Subject& subject) {
    const net::TlsCertificate issued = authority.issue(subject);
    write(name, issued.chain + issued.key);
  };
  write("ca.pem", authority.certificate());
  issue("server.pem", {});
  issue("app.pem", {.common_name = "app"});
  issue("expired.pem",
        {.names = {"expired.test"}, .valid_from = std::chrono::hours(-2), .valid_until = std::chrono::hours(-1)});
  write("plugins", "[rabbitmq_auth_mechanism_ssl].\n");
  std::string configuration;
  std::getline(std::ifstream(SKERRY_RABBITMQ_FILES "/rabbitmq.config"), configuration, '\0');
  const auto fill_in = [&](std::string_view name, const std::string& value) {
    configuration.replace(configuration.find(name), name.size(), value);
  };
  fill_in("@PORT@", std::to_string(port_));
  fill_in("@TLS_PORT@", std::to_string(tls_port_));
  fill_in("@FILES@", SKERRY_RABBITMQ_FILES);
  write("rabbitmq.config", configuration);
}

std::string TestServer::url_of(const std::vector<std::uint16_t>& ports) {
  return fmt::format("amqp://app:s3cret@127.0.0.1:{}", fmt::join(ports, ",127.0.0.1:"));
}

void TestServer::restart() {
  // RabbitMQ 3.10 saves the names of new quorum queues with a delay, and cannot recover a queue without its name. This
  // saves that table, and no messages.
  control({"eval", R"([_ | _] = [dets:sync(T) || T <- dets:all(),
                                 filename:basename(dets:info(T, filename)) =:= "names.dets"].)"});
  process_.restart();
  process_.wait_until([this] { return conformance::accepts_connections(port_); });
}

std::string TestServer::control(std::vector<std::string> arguments) const {
  arguments.insert(arguments.begin(), program("rabbitmqctl"));
  return conformance::output_of(std::move(arguments), options_);
}

}  // namespace skerry::amqp

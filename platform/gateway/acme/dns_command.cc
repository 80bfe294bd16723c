// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/acme/dns_command.h"

#include <algorithm>

#include "platform/child/process.h"
#include "platform/gateway/acme/acme_settings.h"
#include "skerry/async/race.h"
#include "skerry/async/timeout.h"
#include "skerry/auth/internal/crypto.h"
#include "skerry/telemetry/span.h"

namespace skerry::platform::gateway {
namespace {

constexpr std::size_t kMaxShownOutputBytes = 400;

Task<> keep_last_output(Process* process, std::string* output) {
  while (const std::optional<std::string> line = co_await process->read_line()) {
    output->append(" ").append(*line);
    output->erase(0, output->size() - std::min(output->size(), kMaxShownOutputBytes));
  }
}

Task<> await_exit(Process* process) { (void)co_await process->wait(); }

Task<ProcessExit> run_to_its_end(ProcessOptions options, std::string* output) {
  const std::unique_ptr<Process> process = co_await Process::start(options);
  co_await process->started();
  // A helper that it leaves behind may keep the output open.
  co_await race(keep_last_output(process.get(), output), await_exit(process.get()));
  const ProcessExit exit = co_await process->wait();
  process->close_output();
  co_await keep_last_output(process.get(), output);
  co_return exit;
}

}  // namespace

DnsRecord DnsRecord::of(const std::string& host, const std::string& key_authorization) {
  return {fmt::format("_acme-challenge.{}.", without_wildcard(host)),
          auth::internal::base64url_encode(auth::internal::sha256(key_authorization))};
}

Task<> run_dns_command(std::string program, std::string action, DnsRecord record) {
  std::string output;
  ProcessOptions options{.program = std::move(program), .arguments = {action, record.name, record.value}};
  const Result<ProcessExit> exit =
      co_await with_timeout(kDnsCommandTimeout, run_to_its_end(std::move(options), &output)).result();
  if (exit && exit->clean()) co_return;
  if (!exit && exit.error().code() == Code::kCancelled) co_await exit.error();
  const std::string ending = exit ? "it " + exit->to_string() : exit.error().message();
  co_await Error::failed_precondition("dns_command {} {}: {}{}{}", action, record.name, ending,
                                      output.empty() ? "" : ":", telemetry::bounded_text(output, output.size()));
}

}  // namespace skerry::platform::gateway

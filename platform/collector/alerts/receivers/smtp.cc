// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/alerts/receivers/smtp.h"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "platform/collector/alerts/alert.h"
#include "platform/collector/alerts/receivers/mail_message.h"
#include "skerry/async/timeout.h"
#include "skerry/base/encoding.h"
#include "skerry/base/internal/text.h"
#include "skerry/net/stream.h"

namespace skerry::platform::collector::alerts {
namespace {

constexpr std::size_t kMaxSmtpErrorBytes = 300;
constexpr std::chrono::seconds kSmtpQuitTimeout{1};

class SmtpSession {
 public:
  SmtpSession(const EmailSettings& settings, std::shared_ptr<net::TlsClient> tls)
      : settings_(settings), tls_(std::move(tls)) {}

  Task<> open() {
    const net::HostPort server = co_await net::HostPort::parse(settings_.smarthost);
    const bool implicit_tls = settings_.force_implicit_tls.value_or(server.port == 465);
    stream_ = co_await net::connect(server);
    if (implicit_tls) stream_ = co_await tls_->connect(std::move(stream_), server.host);
    co_await expect("", "the connection", 220);
    co_await greet();
    if (!implicit_tls && settings_.require_tls) {
      if (!extensions_.contains("\nSTARTTLS")) {
        co_await Error::failed_precondition(
            "the mail server does not offer STARTTLS; set require_tls: false to send "
            "in the clear, or force_implicit_tls: true for a port that begins with TLS");
      }
      co_await expect("STARTTLS", "STARTTLS", 220);
      // Nothing that arrived in the clear may count as a reply inside TLS.
      input_.clear();
      stream_ = co_await tls_->connect(std::move(stream_), server.host);
      co_await greet();
    }
    if (!settings_.auth_username.empty()) co_await authenticate();
  }

  Task<> send(std::string message, std::set<std::string>* reached) {
    const std::string sender = mail_addresses({settings_.from})->front();
    co_await expect("MAIL FROM:<" + sender + ">", "the sender", 250);
    const std::vector<std::string> recipients = mail_addresses(settings_.to).value();
    std::vector<std::string> accepted;
    Result<> outcome;
    for (const std::string& recipient : recipients) {
      if (reached->contains(recipient)) continue;
      const Result<SmtpReply> reply =
          co_await expect("RCPT TO:<" + recipient + ">", "the recipient " + recipient, 250).result();
      if (reply) {
        accepted.push_back(recipient);
        continue;
      }
      const bool is_deferred = reply.error().code() == Code::kUnavailable;
      if (!is_deferred && reply.error().code() != Code::kFailedPrecondition) co_await reply.error();
      // A deferral wins over a refusal, because it earns further attempts.
      if (outcome || is_deferred) outcome = fail(reply.error());
    }
    if (!accepted.empty()) {
      co_await expect("DATA", "the message", 354);
      co_await expect(message + ".", "the message", 250);
      reached->insert(accepted.begin(), accepted.end());
    }
    (void)co_await with_timeout(kSmtpQuitTimeout, expect("QUIT", "QUIT", 221)).result();
    co_await std::move(outcome);
  }

 private:
  // Errors name `subject` and not the command, which may hold a password.
  Task<SmtpReply> expect(std::string command, std::string subject, int code) {
    if (!command.empty()) {
      command += "\r\n";
      co_await net::write_all(*stream_, command);
    }
    std::optional<SmtpReply> reply = co_await parse_smtp_reply(input_);
    while (!reply) {
      std::array<char, 4096> buffer{};
      const std::size_t size = co_await net::read_some(*stream_, buffer);
      if (size == 0) co_return Error::unavailable("the mail server closed the connection before accepting {}", subject);
      input_.append(buffer.data(), size);
      reply = co_await parse_smtp_reply(input_);
    }
    input_.erase(0, reply->size);
    if (reply->code / 100 == code / 100) co_return *std::move(reply);
    reply->text.pop_back();
    co_return Error::make(reply->code / 100 == 4 ? Code::kUnavailable : Code::kFailedPrecondition,
                          "the mail server refused {}: {} {}", subject, reply->code,
                          shortened(reply->text, kMaxSmtpErrorBytes));
  }

  Task<> greet() {
    const SmtpReply reply = co_await expect("EHLO " + settings_.hello, "EHLO", 250);
    extensions_ = upper_case(reply.text);
  }

  Task<> authenticate() {
    const std::size_t begin = std::min(extensions_.size(), extensions_.find("\nAUTH"));
    const std::string mechanisms = extensions_.substr(begin, extensions_.find('\n', begin + 1) - begin);
    const std::string& user = settings_.auth_username;
    const std::string& password = settings_.auth_password.value;
    if (mechanisms.contains("PLAIN")) {
      co_await expect("AUTH PLAIN " + base64_encode('\0' + user + '\0' + password), "the user or password", 235);
    } else if (mechanisms.contains("LOGIN")) {
      co_await expect("AUTH LOGIN", "AUTH LOGIN", 334);
      co_await expect(base64_encode(user), "the user", 334);
      const std::string encoded_password = password.empty() ? "=" : base64_encode(password);
      co_await expect(encoded_password, "the user or password", 235);
    } else {
      co_await Error::failed_precondition("the mail server offers neither AUTH PLAIN nor AUTH LOGIN");
    }
  }

  const EmailSettings& settings_;
  const std::shared_ptr<net::TlsClient> tls_;
  std::unique_ptr<net::Stream> stream_;
  std::string input_;
  /// The reply to EHLO, in upper case.
  std::string extensions_;
};

}  // namespace

Result<std::optional<SmtpReply>> parse_smtp_reply(std::string_view input) {
  SmtpReply reply;
  for (std::size_t end = input.find('\n'); end < kMaxSmtpReplyBytes; end = input.find('\n', reply.size)) {
    std::string_view line = input.substr(reply.size, end - reply.size);
    reply.size = end + 1;
    if (line.ends_with('\r')) line.remove_suffix(1);
    if (line.size() < 3 || line.find_first_not_of("0123456789") < 3) {
      return fail(Error::failed_precondition("the server does not speak SMTP; check smarthost"));
    }
    reply.code = std::stoi(std::string(line.substr(0, 3)));
    reply.text.append(line.substr(std::min<std::size_t>(4, line.size()))).append("\n");
    if (!line.substr(3).starts_with('-')) return reply;
  }
  if (input.size() < kMaxSmtpReplyBytes) return std::nullopt;
  return fail(Error::failed_precondition("the mail server's reply is longer than {} bytes", kMaxSmtpReplyBytes));
}

Task<> send_mail(EmailSettings settings, std::shared_ptr<net::TlsClient> tls, std::string message,
                 std::set<std::string>* reached) {
  SmtpSession session(settings, std::move(tls));
  co_await session.open();
  co_await session.send(std::move(message), reached);
}

}  // namespace skerry::platform::collector::alerts

// SPDX-License-Identifier: Apache-2.0
#include "skerry/auth/internal/port_guard.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "skerry/auth/internal/crypto.h"
#include "skerry/base/encoding.h"
#include "skerry/base/internal/saved_text.h"
#include "skerry/base/internal/text.h"
#include "skerry/disk/posix_disk.h"
#include "skerry/http/uri.h"
#include "skerry/net/address.h"

namespace skerry::auth::internal {
namespace {

std::string presented_port_token(const http::Request& request) {
  const std::string_view header = request.headers.get("authorization").value_or("");
  const std::size_t space = header.find(' ');
  if (space == std::string_view::npos) return {};
  const std::string scheme = lower_case(header.substr(0, space));
  const std::string_view credentials = header.substr(space + 1);
  if (scheme == "bearer") return std::string(credentials);
  const std::optional<std::string> pair = scheme == "basic" ? base64_decode(credentials) : std::nullopt;
  return pair && pair->contains(':') ? pair->substr(pair->find(':') + 1) : std::string();
}

Task<http::Response> refuse_at_port(Error error) {
  http::Response response = http::error_response(error);
  // Makes a browser that follows a link ask for the password.
  if (response.status == 401) response.headers.add_validated("www-authenticate", R"(Basic realm="Skerry")");
  co_return response;
}

Result<> store_port_token(disk::Disk& disk, const std::filesystem::path& file, const std::string& token) {
  const std::string directory = file.has_parent_path() ? file.parent_path().string() : ".";
  const std::string fresh = file.string() + ".new";
  if (Result<> made = disk.create_directories(directory); !made) return made;
  (void)disk.remove(fresh);
  const Result<std::unique_ptr<disk::File>> created = disk.create(fresh);
  if (!created) return fail(created.error());
  Result<> written = (*created)->append(token + "\n");
  if (written) written = (*created)->sync();
  if (written) written = disk.rename(fresh, file.string());
  return written ? disk.sync_directory(directory) : written;
}

}  // namespace

PortGuard::PortGuard(std::string token, std::vector<std::string> allowed_hosts)
    : token_(std::move(token)), allowed_hosts_(std::move(allowed_hosts)) {
  for (std::string& host : allowed_hosts_) host = lower_case(host);
}

bool PortGuard::is_allowed(std::string_view host) const {
  return std::ranges::find(allowed_hosts_, host) != allowed_hosts_.end();
}

Result<> PortGuard::check_site(const http::Request& request) const {
  // Only HTTP/1.0 may omit Host, and browsers never do.
  if (!request.authority.empty()) {
    const Result<http::Authority> server = http::Authority::parse(request.authority);
    if (!server) return fail(Error::permission_denied("the Host header is invalid"));
    if (server->host != "localhost" && !net::Address::from_ip(server->host, 0) && !is_allowed(server->host)) {
      return fail(Error::permission_denied(
          "the host name {0} is not allowed; if it is this server's, start the server with --allowed-host {0}",
          server->host));
    }
  }
  if (const std::optional<std::string_view> origin = request.headers.get("origin")) {
    const Result<http::Uri> page = http::Uri::parse(*origin);
    const bool is_own = page && page->authority() == lower_case(request.authority);
    // A reverse proxy may have replaced Host. If it has not, another port of that host is another origin.
    const auto is_proxied = [&] {
      const Result<http::Authority> server = http::Authority::parse(request.authority);
      return is_allowed(page->host) && !(server && server->host == page->host && server->port);
    };
    if (is_own || (page && is_proxied())) return {};
    return fail(Error::permission_denied("requests from the pages of another origin are refused"));
  }
  // Browsers send no Origin for images, scripts and frames.
  const std::string_view site = request.headers.get("sec-fetch-site").value_or("none");
  const bool is_link = request.method == "GET" && request.headers.get("sec-fetch-dest") == "document";
  if (site == "none" || site == "same-origin" || is_link) return {};
  return fail(Error::permission_denied("requests from the pages of another origin are refused"));
}

Result<> PortGuard::check_token(const http::Request& request) const {
  if (token_.empty()) return {};
  const std::string presented = presented_port_token(request);
  if (is_same_secret(presented, token_)) return {};
  return fail(Error::unauthenticated("{}; send the server's token as \"Authorization: Bearer TOKEN\"",
                                     presented.empty() ? "this port needs a token" : "the token is wrong"));
}

http::Handler PortGuard::around(http::Handler handler) const {
  return [guard = *this, handler = std::move(handler)](http::Request&& request) {
    Result<> admitted = guard.check_site(request);
    if (admitted) admitted = guard.check_token(request);
    return admitted ? handler(std::move(request)) : refuse_at_port(std::move(admitted).error());
  };
}

Result<std::string> parse_port_token(std::string_view text, std::string_view source) {
  text = trim(without_bom(text), " \t\r\n");
  const bool is_printable = std::ranges::all_of(text, [](char c) { return c > ' ' && c <= '~'; });
  if (is_printable && text.size() >= kMinPortTokenBytes && text.size() <= kMaxPortTokenBytes) return std::string(text);
  return fail(Error::invalid_argument("{}: a token must have {} to {} printable ASCII characters and no spaces", source,
                                      kMinPortTokenBytes, kMaxPortTokenBytes));
}

Result<std::string> load_port_token(const std::filesystem::path& file) {
  disk::PosixDisk disk;
  Result<std::string> stored = disk.read(file.string(), 0, 2 * kMaxPortTokenBytes);
  if (stored) return parse_port_token(*stored, file.string());
  if (stored.error().code() != Code::kNotFound) return stored;
  std::string token = hex_encode(random_bytes());
  if (Result<> written = store_port_token(disk, file, token); !written) return fail(std::move(written));
  return token;
}

}  // namespace skerry::auth::internal

// SPDX-License-Identifier: Apache-2.0
#include "skerry/discovery/registries/dns_registry.h"

#include <algorithm>
#include <map>
#include <sstream>
#include <utility>

#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/base/ids.h"
#include "skerry/discovery/registries/each_service.h"
#include "skerry/net/stream.h"
#include "skerry/resilience/backoff.h"

namespace skerry::discovery {
namespace {

constexpr std::uint16_t kDnsPort = 53;
constexpr std::chrono::seconds kDnsTimeout{3};
// The bounds of the time between two lookups of a service.
constexpr std::uint32_t kMinDnsSeconds = 1;
constexpr std::uint32_t kMaxDnsSeconds = 30;
constexpr std::uint32_t kEmptyDnsSeconds = 2;
constexpr BackoffPolicy kDnsBackoff{.first = std::chrono::seconds(2), .max = std::chrono::seconds(15)};

Task<std::string> read_dns_bytes(net::Stream& stream, std::size_t count) {
  std::string bytes(count, '\0');
  for (std::size_t have = 0; have < count;) {
    const std::size_t got = co_await net::read_some(stream, std::span(bytes).subspan(have));
    if (got == 0) co_return Error::unavailable("the server closed the connection");
    have += got;
  }
  co_return bytes;
}

// Each message is preceded by its length in two bytes.
Task<DnsAnswer> ask_dns_server(net::HostPort server, std::uint16_t id, std::string query) {
  const std::unique_ptr<net::Stream> stream = co_await net::connect(std::move(server));
  query.insert(0, {static_cast<char>(query.size() >> 8), static_cast<char>(query.size() & 0xff)});
  co_await net::write_all(*stream, query);
  const std::string length = co_await read_dns_bytes(*stream, 2);
  const std::size_t size =
      std::size_t{static_cast<unsigned char>(length[0])} << 8 | static_cast<unsigned char>(length[1]);
  co_return co_await parse_dns_answer(id, co_await read_dns_bytes(*stream, size));
}

Result<std::vector<net::HostPort>> system_name_servers(const std::string& file) {
  const Result<std::string> text = read_edited_file(file);
  if (!text) return fail(text.error());
  std::vector<net::HostPort> servers;
  std::istringstream lines(*text);
  for (std::string line; std::getline(lines, line);) {
    std::string keyword;
    std::string host;
    if (std::istringstream(line) >> keyword >> host && keyword == "nameserver") servers.push_back({host, kDnsPort});
  }
  if (servers.empty()) return fail(Error::invalid_argument("{} names no server; use dns://HOST:PORT/DOMAIN", file));
  return servers;
}

// SRV weights go up to 65535, and 0 means "rarely" rather than "never".
std::vector<Instance> instances_from_dns(const std::vector<DnsRecord>& records, const std::string& namespace_name,
                                         const std::string& service) {
  std::uint32_t largest = kMaxWeight;
  for (const DnsRecord& record : records) largest = std::max<std::uint32_t>(largest, record.weight);
  std::vector<Instance> instances;
  for (const DnsRecord& record : records) {
    const std::string address = net::HostPort{record.value, record.port}.to_string();
    instances.push_back({.id = address,
                         .service = service,
                         .namespace_ = namespace_name,
                         .address = address,
                         .weight = std::max(1U, record.weight * kMaxWeight / largest)});
  }
  return instances;
}

}  // namespace

Result<std::shared_ptr<Registry>> DnsRegistry::open(RegistryUrl url, const RegistryOptions& options) {
  if (Result<> known = url.allow_only({"port", "srv", "max_services"}); !known) return fail(std::move(known));
  const Result<ServiceLimit> limit = service_limit_of(url);
  if (!limit) return fail(limit.error());
  const Result<std::uint16_t> port = parse_json<std::uint16_t>(url.parameter("port", "0"));
  if (!port || (url.parameters.contains("port") && (*port == 0 || url.parameters.contains("srv")))) {
    return fail(
        Error::invalid_argument("expected port=1 to 65535 for A records or srv=PREFIX for SRV records, not both"));
  }
  if (Result<std::string> valid = make_dns_query(0, url.path, DnsType::kA); !valid) return fail(std::move(valid));
  if (url.servers.empty()) {
    Result<std::vector<net::HostPort>> servers = system_name_servers("/etc/resolv.conf");
    if (!servers) return fail(std::move(servers));
    url.servers = *std::move(servers);
  }
  url.set_default_port(kDnsPort);
  return std::make_shared<DnsRegistry>(std::move(url), *port, *limit, options);
}

DnsRegistry::DnsRegistry(RegistryUrl url, std::uint16_t port, ServiceLimit limit, const RegistryOptions& options)
    : ReadOnlyRegistry(options, "change the records in DNS"), ServiceLimit(limit), url_(std::move(url)), port_(port) {}

Task<DnsAnswer> DnsRegistry::ask(std::string name, DnsType type) {
  const auto id = static_cast<std::uint16_t>(random_u64());
  const Result<std::string> query = make_dns_query(id, name, type);
  // A name that cannot exist has no records.
  if (!query) co_return DnsAnswer();
  const std::size_t first = current_;
  for (std::size_t tried = 1;; ++tried) {
    const std::size_t at = (first + tried - 1) % url_.servers.size();
    Result<DnsAnswer> answer =
        co_await with_timeout(kDnsTimeout, ask_dns_server(url_.servers[at], id, *query)).result();
    if (answer) {
      current_ = at;
      co_return *std::move(answer);
    }
    if (tried == url_.servers.size()) {
      co_return Error::unavailable("DNS at {} for {}: {}", url_.servers[at].to_string(), name, answer.error().message())
          .as_server_fault();
    }
  }
}

// A host with both kinds of address would otherwise count twice.
Task<std::vector<DnsRecord>> DnsRegistry::addresses_of(std::string name) {
  DnsAnswer answer = co_await ask(name, DnsType::kA);
  if (answer.records.empty()) answer = co_await ask(name, DnsType::kAaaa);
  std::erase_if(answer.records, [](const DnsRecord& record) { return record.type == DnsType::kSrv; });
  co_return std::move(answer.records);
}

Task<std::vector<DnsRecord>> DnsRegistry::look_up(std::string service) {
  const std::string name = url_.path.empty() ? service : service + "." + url_.path;
  std::vector<DnsRecord> found;
  if (port_ != 0) {
    found = co_await addresses_of(name);
    for (DnsRecord& record : found) record.port = port_;
    co_return found;
  }
  const std::string prefix = url_.parameter("srv");
  DnsAnswer answer = co_await ask(prefix.empty() ? name : prefix + "." + name, DnsType::kSrv);
  // The target "." says that the service is not offered.
  std::erase_if(answer.records,
                [](const DnsRecord& record) { return record.type != DnsType::kSrv || record.value.empty(); });
  std::ranges::sort(answer.records, {}, &DnsRecord::priority);
  for (const DnsRecord& target : answer.records) {
    if (!found.empty() && target.priority != found.back().priority) break;
    std::vector<DnsRecord> addresses;
    for (const DnsType type : {DnsType::kA, DnsType::kAaaa}) {
      if (!addresses.empty()) break;
      std::ranges::copy_if(answer.additional, std::back_inserter(addresses),
                           [&](const DnsRecord& record) { return record.name == target.value && record.type == type; });
    }
    if (addresses.empty()) addresses = co_await addresses_of(target.value);
    for (const DnsRecord& address : addresses) {
      found.push_back(target);
      found.back().value = address.value;
      found.back().ttl = std::min(target.ttl, address.ttl);
    }
  }
  co_return found;
}

Task<> DnsRegistry::watch_service(std::string service, RegistryWatch watcher) {
  for (Backoff backoff(kDnsBackoff);;) {
    const Result<std::vector<DnsRecord>> records = co_await look_up(service).result();
    watcher.on_connection(records ? Result<>() : fail(records.error()));
    if (!records) {
      co_await sleep(backoff.next());
      continue;
    }
    backoff.reset();
    std::uint32_t seconds = records->empty() ? kEmptyDnsSeconds : kMaxDnsSeconds;
    for (const DnsRecord& record : *records) seconds = std::clamp(record.ttl, kMinDnsSeconds, seconds);
    // An empty answer is as likely to be a fault of DNS as the end of the service.
    watcher.on_update({.entries = {.key_values = entries_of(instances_from_dns(*records, watcher.namespace_, service))},
                       .prefixes = {service_prefix(service, watcher.namespace_)},
                       .has_expired = [&](const std::string&) { return records->empty(); }});
    co_await sleep(std::chrono::seconds(seconds));
  }
}

Task<> DnsRegistry::watch_instances(RegistryWatch watcher) {
  if (!watcher.only_requested && watcher.requested.get()->empty()) {
    watcher.on_warning("DNS cannot list services; only those that are named are looked up");
  }
  watcher.on_connection({});
  co_await watch_each_service(watcher.requested, false, watcher, [this](std::string service, RegistryWatch one) {
    return watch_service(std::move(service), std::move(one));
  });
}

}  // namespace skerry::discovery

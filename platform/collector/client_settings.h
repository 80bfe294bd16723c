// SPDX-License-Identifier: Apache-2.0
//
// The credentials and certificates with which the collector calls scrape targets and receivers. The keys have the names
// that Prometheus and Alertmanager use.
#pragma once

#include <boost/describe/class.hpp>

#include <memory>
#include <string>
#include <vector>

#include "platform/settings/setting_types.h"
#include "skerry/base/result.h"
#include "skerry/net/tls.h"

namespace skerry::platform::collector {

struct ClientTls {
  FilePath ca_file = {};
  FilePath cert_file = {};
  FilePath key_file = {};
  std::string server_name = {};
  bool insecure_skip_verify = false;

  /// Blocks to read the files, which the client then follows. `protocols` is the ALPN list.
  Result<std::shared_ptr<net::TlsClient>> make_client(std::vector<std::string> protocols) const;
  void declare(Fields& fields);
  bool operator==(const ClientTls&) const = default;
};

struct ClientBasicAuth {
  std::string username = {};
  Secret password = {};

  void declare(Fields& fields);
};
BOOST_DESCRIBE_STRUCT(ClientBasicAuth, (), (username, password))

struct ClientAuthorization {
  std::string type = "Bearer";
  Secret credentials = {};

  void declare(Fields& fields);
};
BOOST_DESCRIBE_STRUCT(ClientAuthorization, (), (type, credentials))

/// For a mapping that has the two as `basic_auth` and `authorization`.
Result<> check_credentials(const ClientBasicAuth& basic_auth, const ClientAuthorization& authorization);

}  // namespace skerry::platform::collector

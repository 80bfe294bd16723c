// SPDX-License-Identifier: Apache-2.0
//
// The etcd versions that this server reports. Clients use them to detect features; Kubernetes, for example, requests
// progress notifications from 3.5.13 on.
#pragma once

#include <string_view>

namespace skerry::platform::etcd {

inline constexpr std::string_view kEtcdVersion = "3.5.16";
inline constexpr std::string_view kEtcdClusterVersion = "3.5.0";

}  // namespace skerry::platform::etcd

// SPDX-License-Identifier: Apache-2.0
//
// An instance's fields as the metadata of Nacos and Eureka, under Spring Cloud's names where it has one. Pure.
#pragma once

#include <map>
#include <string>

#include "skerry/discovery/instance.h"
#include "skerry/net/address.h"

namespace skerry::discovery {

using TextMap = std::map<std::string, std::string>;

/// Adds everything but the service, address and weight to `flat`. Metadata whose key is taken, or with `for_xml` cannot
/// name an XML element, is packed into one value.
TextMap flat_metadata(const Instance& instance, TextMap flat, bool for_xml);
/// Sets the fields that `flat` has.
void read_flat_metadata(TextMap flat, Instance& instance);

/// Spring puts a registered host into a URL as it is, so one of IPv6 is registered in brackets.
net::HostPort registered_address(const Instance& instance);
/// Takes a host with or without those brackets.
std::string listed_address(const net::HostPort& registered);

/// Removes a key and returns its value.
std::string take_text(TextMap& texts, const std::string& key, std::string fallback = {});

}  // namespace skerry::discovery

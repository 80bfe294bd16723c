// SPDX-License-Identifier: Apache-2.0
//
// Claims are flat, so `orgs: [{id, role}, ...]` becomes the lists "orgs.id" and "orgs.role". To tell which values
// belong together, such a claim has a companion with one value for each array around it: "[]orgs.id" = {"0,1 orgs"}
// says that the values come from the elements 0 and 1 of `orgs`. Being a claim, it travels in sessions and identity
// headers.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/auth/identity.h"

namespace skerry::auth::internal {

/// Where a value is: the element's index for each array of objects around it, by the array's dotted name.
using ClaimPosition = std::map<std::string, std::size_t, std::less<>>;

/// The names under which the positions of Identity::roles and Identity::scopes are kept. A claim inside an array
/// always has a dot in its name, so these are free.
inline constexpr std::string_view kRolesPositions = "roles";
inline constexpr std::string_view kScopesPositions = "scopes";

/// The name of a claim's companion.
std::string positions_name(std::string_view claim);
/// The claim that a companion describes. Returns any other name unchanged.
std::string_view described_claim(std::string_view name);

/// Stores one position for each value of the claim. Stores nothing if no value is inside an array.
void write_positions(Claims& claims, std::string_view claim, const std::vector<ClaimPosition>& positions);
/// Empty if no value of the claim is inside an array.
std::vector<ClaimPosition> read_positions(const Claims& claims, std::string_view claim);

/// Each entry lists the positions at which one condition is met. Returns whether one can be chosen from each so that
/// they agree on the element of every array.
bool meet_in_one_element(const std::vector<std::vector<ClaimPosition>>& conditions);

/// Adds the claims that `claims` lacks, but never mixes two versions of one array.
void merge_claims(Claims& claims, Claims more);

}  // namespace skerry::auth::internal

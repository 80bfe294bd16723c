// SPDX-License-Identifier: Apache-2.0
//
// The former name of skerry::testing::CertificateAuthority.
#pragma once

#include "skerry/testing/certificate_authority.h"

namespace skerry::net::testing {

using TestAuthority = skerry::testing::CertificateAuthority;

}  // namespace skerry::net::testing

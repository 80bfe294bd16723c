// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <boost/describe/class.hpp>

#include <string>

namespace ledger {

struct Entry {
  std::string text;
};
BOOST_DESCRIBE_STRUCT(Entry, (), (text))

}  // namespace ledger

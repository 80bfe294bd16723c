// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/panic.h"

#include <boost/core/demangle.hpp>
#include <cxxabi.h>

#include <typeinfo>

namespace skerry {

void panic(const std::string& message) { throw Panic(message); }

std::string panic_message(const std::exception_ptr& caught) {
  try {
    std::rethrow_exception(caught);
  } catch (const std::exception& exception) {
    return exception.what();
  } catch (...) {
    const std::type_info* type = abi::__cxa_current_exception_type();
    return type != nullptr ? "exception of type " + boost::core::demangle(type->name()) : "unknown exception";
  }
}

}  // namespace skerry

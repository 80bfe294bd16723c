// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/postgres/libpq.h"

#include <dlfcn.h>

namespace skerry::sql::internal::postgres {
namespace {

#if defined(SKERRY_STATIC_LIBPQ)
Result<Libpq> open_libpq() {
  Libpq functions;
// NOLINTNEXTLINE(bugprone-macro-parentheses): names a member
#define SKERRY_LINK(name) functions.name = &::name;
  SKERRY_LIBPQ_FUNCTIONS(SKERRY_LINK)
  SKERRY_LIBPQ_TLS_FUNCTIONS(SKERRY_LINK)
#undef SKERRY_LINK
#if defined(LIBPQ_HAS_ASYNC_CANCEL)
// NOLINTNEXTLINE(bugprone-macro-parentheses): names a member
#define SKERRY_LINK(member, name) functions.member = &::name;
  SKERRY_LIBPQ_CANCEL_FUNCTIONS(SKERRY_LINK)
#undef SKERRY_LINK
#endif
  return functions;
}
#else
Result<Libpq> open_libpq() {
  void* library = ::dlopen("libpq.so.5", RTLD_NOW);
  bool found = library != nullptr;
  // dlsym() also searches the libraries that libpq depends on.
  const auto find = [&]<class Function>(Function& function, const char* name) {
    if (found) function = reinterpret_cast<Function>(::dlsym(library, name));
    found = function != nullptr;
  };
  Libpq functions;
#define SKERRY_FIND(name) find(functions.name, #name);
  SKERRY_LIBPQ_FUNCTIONS(SKERRY_FIND)
  if (!found) {
    const char* reason = ::dlerror();  // NOLINT(concurrency-mt-unsafe): glibc keeps the message per thread
    return fail(Error::failed_precondition("PostgreSQL needs libpq 15 or later; install libpq5 ({})", reason));
  }
  SKERRY_LIBPQ_TLS_FUNCTIONS(SKERRY_FIND)
  found = true;
  SKERRY_FIND(gss_release_buffer)
  SKERRY_FIND(gss_unwrap)
  SKERRY_FIND(gss_wrap)
#undef SKERRY_FIND
  found = true;
#define SKERRY_FIND(member, name) find(functions.member, #name);
  SKERRY_LIBPQ_CANCEL_FUNCTIONS(SKERRY_FIND)
#undef SKERRY_FIND
  return functions;
}
#endif

const Result<Libpq>& opened_libpq() {
  static const Result<Libpq> kOpened = open_libpq();
  return kOpened;
}

}  // namespace

Result<> load_libpq() {
  if (!opened_libpq()) return fail(opened_libpq().error());
  return {};
}

const Libpq& libpq() { return *opened_libpq(); }

}  // namespace skerry::sql::internal::postgres

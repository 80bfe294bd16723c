// SPDX-License-Identifier: Apache-2.0
//
// Loads libpq when the first PostgreSQL URL is parsed. It depends on some twenty shared libraries (Kerberos, LDAP,
// GnuTLS), which a service without PostgreSQL should neither have to install nor map at every start. A
// static build (cmake/static_linking.cmake) links a libpq without those libraries instead.
#pragma once

#include <libpq-fe.h>
#include <openssl/err.h>
#include <openssl/ssl.h>

#include <cstddef>
#include <cstdint>

#include "skerry/base/result.h"

#define SKERRY_LIBPQ_FUNCTIONS(X) \
  X(PQbackendPID)                 \
  X(PQconnectPoll)                \
  X(PQconnectStartParams)         \
  X(PQconninfoFree)               \
  X(PQconninfoParse)              \
  X(PQdb)                         \
  X(PQerrorMessage)               \
  X(PQfinish)                     \
  X(PQfreeCancel)                 \
  X(PQgetCancel)                  \
  X(PQgetgssctx)                  \
  X(PQgssEncInUse)                \
  X(PQparameterStatus)            \
  X(PQsetErrorVerbosity)          \
  X(PQsetNoticeReceiver)          \
  X(PQsetnonblocking)             \
  X(PQsocket)                     \
  X(PQsslInUse)                   \
  X(PQsslStruct)                  \
  X(PQstatus)

// Those of the OpenSSL that libpq uses, which need not be the program's own.
#define SKERRY_LIBPQ_TLS_FUNCTIONS(X) \
  X(ERR_clear_error)                  \
  X(SSL_get_error)                    \
  X(SSL_has_pending)                  \
  X(SSL_read)                         \
  X(SSL_set_read_ahead)               \
  X(SSL_write)

// Those of libpq 17 and later, which may be newer than the header that Skerry is compiled with.
#define SKERRY_LIBPQ_CANCEL_FUNCTIONS(X) \
  X(cancel_error, PQcancelErrorMessage)  \
  X(cancel_finish, PQcancelFinish)       \
  X(cancel_poll, PQcancelPoll)           \
  X(cancel_socket, PQcancelSocket)       \
  X(cancel_start, PQcancelStart)         \
  X(cancel_create, PQcancelCreate)

struct pg_cancel_conn;

namespace skerry::sql::internal::postgres {

/// gss_buffer_desc of RFC 2744.
struct GssBuffer {
  std::size_t length = 0;
  void* value = nullptr;
};

/// SSL_write or gss_wrap is null if libpq was built without that library, and cancel_create before libpq 17.
struct Libpq {
// NOLINTNEXTLINE(bugprone-macro-parentheses): declares a member
#define SKERRY_DECLARE(name) decltype(&::name) name = nullptr;
  SKERRY_LIBPQ_FUNCTIONS(SKERRY_DECLARE)
  SKERRY_LIBPQ_TLS_FUNCTIONS(SKERRY_DECLARE)
#undef SKERRY_DECLARE
  pg_cancel_conn* (*cancel_create)(PGconn*) = nullptr;
  int (*cancel_start)(pg_cancel_conn*) = nullptr;
  int (*cancel_socket)(const pg_cancel_conn*) = nullptr;
  PostgresPollingStatusType (*cancel_poll)(pg_cancel_conn*) = nullptr;
  char* (*cancel_error)(const pg_cancel_conn*) = nullptr;
  void (*cancel_finish)(pg_cancel_conn*) = nullptr;
  using Status = std::uint32_t;
  Status (*gss_wrap)(Status*, void*, int, std::uint32_t, GssBuffer*, int*, GssBuffer*) = nullptr;
  Status (*gss_unwrap)(Status*, void*, GssBuffer*, GssBuffer*, int*, std::uint32_t*) = nullptr;
  Status (*gss_release_buffer)(Status*, GssBuffer*) = nullptr;
};

/// Fails with FAILED_PRECONDITION if libpq is missing or too old. Thread-safe.
Result<> load_libpq();
/// Precondition: load_libpq() has succeeded.
const Libpq& libpq();

}  // namespace skerry::sql::internal::postgres

// SPDX-License-Identifier: Apache-2.0
//
// Loads libpq when the first PostgreSQL URL is parsed. It depends on some twenty shared libraries (Kerberos, LDAP,
// GnuTLS), which a service without PostgreSQL should neither have to install nor map at every start. A
// static build (cmake/static_linking.cmake) links a libpq without those libraries instead.
#pragma once

#include <libpq-fe.h>

#include "skerry/base/result.h"

#define SKERRY_LIBPQ_FUNCTIONS(X) \
  X(PQbackendPID)                 \
  X(PQcancel)                     \
  X(PQclear)                      \
  X(PQcmdStatus)                  \
  X(PQcmdTuples)                  \
  X(PQconnectPoll)                \
  X(PQconnectStartParams)         \
  X(PQconninfoFree)               \
  X(PQconninfoParse)              \
  X(PQconsumeInput)               \
  X(PQdb)                         \
  X(PQenterPipelineMode)          \
  X(PQerrorMessage)               \
  X(PQexitPipelineMode)           \
  X(PQfinish)                     \
  X(PQflush)                      \
  X(PQfname)                      \
  X(PQfreemem)                    \
  X(PQftype)                      \
  X(PQfreeCancel)                 \
  X(PQgetCancel)                  \
  X(PQgetCopyData)                \
  X(PQgetResult)                  \
  X(PQgetisnull)                  \
  X(PQgetlength)                  \
  X(PQgetvalue)                   \
  X(PQisBusy)                     \
  X(PQnfields)                    \
  X(PQnparams)                    \
  X(PQnotifies)                   \
  X(PQntuples)                    \
  X(PQparameterStatus)            \
  X(PQparamtype)                  \
  X(PQpipelineStatus)             \
  X(PQpipelineSync)               \
  X(PQputCopyData)                \
  X(PQputCopyEnd)                 \
  X(PQresultErrorField)           \
  X(PQresultErrorMessage)         \
  X(PQresultStatus)               \
  X(PQsendDescribePrepared)       \
  X(PQsendPrepare)                \
  X(PQsendQuery)                  \
  X(PQsendQueryParams)            \
  X(PQsendQueryPrepared)          \
  X(PQsetErrorVerbosity)          \
  X(PQsetNoticeReceiver)          \
  X(PQsetSingleRowMode)           \
  X(PQsetnonblocking)             \
  X(PQsocket)                     \
  X(PQsslStruct)                  \
  X(PQstatus)                     \
  X(PQtransactionStatus)

namespace skerry::sql::internal::postgres {

struct Libpq {
// NOLINTNEXTLINE(bugprone-macro-parentheses): declares a member
#define SKERRY_DECLARE(name) decltype(&::name) name = nullptr;
  SKERRY_LIBPQ_FUNCTIONS(SKERRY_DECLARE)
#undef SKERRY_DECLARE
};

/// Fails with FAILED_PRECONDITION if libpq is missing or too old. Thread-safe.
Result<> load_libpq();
/// Precondition: load_libpq() has succeeded.
const Libpq& libpq();

}  // namespace skerry::sql::internal::postgres

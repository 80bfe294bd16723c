// SPDX-License-Identifier: Apache-2.0
//
// The functions of libbacktrace that Skerry calls. They are declared here because the copy inside libstdc++exp.a, which
// is all that many systems have, comes without a header and puts a prefix before each name.
#pragma once

#include <cstdint>

namespace skerry::internal::libbacktrace {

struct State;
using OnError = void (*)(void* data, const char* message, int error);
using OnLine = int (*)(void* data, std::uintptr_t address, const char* file, int line, const char* function);
using OnSymbol = void (*)(void* data, std::uintptr_t address, const char* name, std::uintptr_t, std::uintptr_t);

#ifdef SKERRY_BACKTRACE_PREFIX
State* create_state(const char* program, int threaded, OnError, void* data) asm(SKERRY_BACKTRACE_PREFIX "create_state");
int pcinfo(State*, std::uintptr_t address, OnLine, OnError, void* data) asm(SKERRY_BACKTRACE_PREFIX "pcinfo");
int syminfo(State*, std::uintptr_t address, OnSymbol, OnError, void* data) asm(SKERRY_BACKTRACE_PREFIX "syminfo");
#else
// Without the library, reports show addresses.
inline State* create_state(const char*, int, OnError, void*) { return nullptr; }
inline int pcinfo(State*, std::uintptr_t, OnLine, OnError, void*) { return 0; }
inline int syminfo(State*, std::uintptr_t, OnSymbol, OnError, void*) { return 0; }
#endif

}  // namespace skerry::internal::libbacktrace

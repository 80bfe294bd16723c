// SPDX-License-Identifier: Apache-2.0
//
// A single-file program has an unwinder of its own, while glibc and shared libraries use that of libgcc_s. Either one
// can be asked about the other's frames, and aborts then unless it has already walked a stack.
#include <execinfo.h>
#include <unwind.h>

namespace {

[[gnu::constructor]] void prepare_unwinders() {
  _Unwind_Backtrace([](_Unwind_Context*, void*) { return _URC_END_OF_STACK; }, nullptr);
  // Loads libgcc_s, and does nothing on a system without it.
  void* frame = nullptr;
  ::backtrace(&frame, 1);
}

}  // namespace

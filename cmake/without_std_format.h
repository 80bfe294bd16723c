// SPDX-License-Identifier: Apache-2.0
//
// Part of GCC's precompiled headers. <chrono> and <ostream> include <format>, and GCC then instantiates all of it in
// every source, which takes a second each. Skerry formats with fmt. libstdc++ itself declares the same for C++20.
#pragma once

#include <format>

#if _GLIBCXX_RELEASE == 16
namespace std::__format {
extern template _Sink_iter<char> __do_vformat_to<char, 1>(_Sink_iter<char>, string_view, format_context&);
extern template _Sink_iter<wchar_t> __do_vformat_to<wchar_t, 1>(_Sink_iter<wchar_t>, wstring_view, wformat_context&);
}  // namespace std::__format
#endif

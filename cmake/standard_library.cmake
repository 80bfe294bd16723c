# skerry_standard_library(RESULT): names the project's C++ standard library, such as "libstdc++ 16", with the settings
# that change its types. The installed package uses this file too.

function(skerry_standard_library result)
  set(CMAKE_TRY_COMPILE_CONFIGURATION ${CMAKE_BUILD_TYPE})
  # From C++20 on, CMake would scan for modules, with a tool that may be missing.
  try_compile(ignored SOURCE_FROM_CONTENT standard_library.cc [[
#include <version>
#define QUOTE(x) #x
#define TEXT(x) QUOTE(x)
#if defined(_LIBCPP_VERSION)
#define NAME "libc++"
#elif defined(_GLIBCXX_DEBUG)
#define NAME "libstdc++ " TEXT(_GLIBCXX_RELEASE) " with _GLIBCXX_DEBUG"
#elif !_GLIBCXX_USE_CXX11_ABI
#define NAME "libstdc++ " TEXT(_GLIBCXX_RELEASE) " with _GLIBCXX_USE_CXX11_ABI=0"
#else
#define NAME "libstdc++ " TEXT(_GLIBCXX_RELEASE)
#endif
static_assert(false, "uses<" NAME ">");
]] CXX_STANDARD 17 NO_CACHE NO_LOG OUTPUT_VARIABLE output)
  set(${result} "no standard library that CMake can compile with" PARENT_SCOPE)
  if(output MATCHES "uses<([^\">]+)>")
    set(${result} "${CMAKE_MATCH_1}" PARENT_SCOPE)
  endif()
endfunction()

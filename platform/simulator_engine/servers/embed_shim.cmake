# Writes the bytes of the library SHIM into the source file OUTPUT, so that a test program needs no file beside it.
file(READ ${SHIM} bytes HEX)
string(REGEX REPLACE "(..)" "\\\\x\\1" bytes "${bytes}")
file(SIZE ${SHIM} size)
file(WRITE ${OUTPUT} "#include <string_view>
namespace skerry::platform::simulator {
std::string_view shim_library() { return {\"${bytes}\", ${size}}; }
}
")

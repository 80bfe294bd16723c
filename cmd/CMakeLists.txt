add_subdirectory(protoc-gen-skerry)
add_subdirectory(skerry)
add_subdirectory(skerry-check-awaits)

# A script, which starts the program `hello` beside it in the build folder.
configure_file(bench_profile.py ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/bench_profile COPYONLY)
add_custom_target(bench_profile)

# A script and its parts: they start the programs that stand beside them in the build folder.
configure_file(bench_wake.py ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/bench_wake COPYONLY)
foreach(part IN ITEMS wake_day wake_latency wake_project wake_sidecar)
  configure_file(${part}.py ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/${part}.py COPYONLY)
endforeach()
add_custom_target(bench_wake)

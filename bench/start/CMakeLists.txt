# Scripts: they start the programs that stand beside them in the build folder.
foreach(name IN ITEMS bench_build bench_start)
  configure_file(${name}.py ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/${name} COPYONLY)
  add_custom_target(${name})
endforeach()

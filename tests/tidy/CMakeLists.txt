# The repository's own rules, each a test of its own; and for each rule a test that it can fail.
set(python ${Python3_EXECUTABLE} -B)
foreach(check layers whole_classes sizes banned_calls coroutines markers tests_run names unlisted_sources documents
    header_samples)
  add_test(NAME tidy.${check} COMMAND ${python} ${CMAKE_CURRENT_SOURCE_DIR}/tidy.py ${PROJECT_SOURCE_DIR} ${check})
endforeach()
# The reference pages that are written from the source. The second test also covers those that the programs print.
set(check_reference ${python} ${PROJECT_SOURCE_DIR}/docs/tools/reference.py check)
add_test(NAME tidy.reference COMMAND ${check_reference})
if(SKERRY_BUILD_EXAMPLES)
  add_test(NAME docs.commands COMMAND ${check_reference} $<TARGET_FILE:skerry> $<TARGET_FILE:hello>)
endif()
add_test(NAME docs.reference_test.py COMMAND ${python} ${PROJECT_SOURCE_DIR}/docs/tools/reference_test.py)
foreach(test calls_test.py coroutines_test.py documents_test.py layers_test.py listing_test.py messages_test.py
    modules_test.py samples_test.py sizes_test.py)
  add_test(NAME tidy.${test} COMMAND ${python} ${CMAKE_CURRENT_SOURCE_DIR}/${test})
endforeach()

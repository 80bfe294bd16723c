# The tests of web/, by the runner that belongs to it.
foreach(tests logic page)
  add_test(NAME page.${tests}
    COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/page_test.py ${PROJECT_SOURCE_DIR}/web ${tests})
  set_tests_properties(page.${tests} PROPERTIES TIMEOUT 600 SKERRY_NEEDS page SKIP_RETURN_CODE 77)
  skerry_long_tests(page.${tests})
endforeach()

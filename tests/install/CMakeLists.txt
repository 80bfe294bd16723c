add_test(NAME install.version_test.py COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/version_test.py
  ${PROJECT_BINARY_DIR} ${PROJECT_VERSION})

# The projects outside are built by GCC, as users build them, whichever compiler has built Skerry.
# A sanitized library can only be linked into a sanitized program, which the project outside is not.
if(NOT SKERRY_SANITIZE)
  add_test(NAME install.install_test.py COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/install_test.py
    ${PROJECT_BINARY_DIR} g++)
  add_test(NAME install.new_test.py COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/new_test.py
    ${PROJECT_BINARY_DIR} g++)
  set_tests_properties(install.new_test.py PROPERTIES TIMEOUT 900 LABELS "conformance;long"
    SKERRY_NEEDS skerry_installable)
  set_tests_properties(install.install_test.py PROPERTIES TIMEOUT 600 LABELS long SKERRY_NEEDS skerry_installable)
  skerry_long_tests(install.new_test.py install.install_test.py)
  add_test(NAME install.configure_test.py COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/configure_test.py
    ${PROJECT_BINARY_DIR} g++)
  set_tests_properties(install.configure_test.py PROPERTIES LABELS conformance)
  add_test(NAME install.neighbours_test.py
    COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/neighbours_test.py ${PROJECT_BINARY_DIR})
  set_tests_properties(install.neighbours_test.py PROPERTIES TIMEOUT 900 LABELS conformance
    SKERRY_NEEDS skerry_installable)

  add_executable(debugged debugged.cc)
  target_link_libraries(debugged PRIVATE skerry::async)
  target_compile_options(debugged PRIVATE -O0 -g $<$<CXX_COMPILER_ID:Clang>:-fstandalone-debug>)
  add_test(NAME install.gdb_test.py
    COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/gdb_test.py $<TARGET_FILE:debugged>)
endif()

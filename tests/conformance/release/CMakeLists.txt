# Good and bad releases of the shop under load, and upgrades of the platform. ./dev conformance makes 20 of each kind,
# and ./dev test NAME one.
add_test(NAME conformance.release.shop
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/shop_test.py ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
set_tests_properties(conformance.release.shop PROPERTIES TIMEOUT 1800 SKERRY_NEEDS programs)

# Every kind of bad release under load, and good ones. ./dev conformance makes all, and ./dev test NAME one of each.
add_test(NAME conformance.release.verdicts
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/verdicts_test.py ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
set_tests_properties(conformance.release.verdicts PROPERTIES TIMEOUT 1800 SKERRY_NEEDS "programs;e2e-moody")

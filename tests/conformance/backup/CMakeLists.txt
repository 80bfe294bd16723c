# Backups of the shop under load, restored and audited. ./dev conformance takes 20, and ./dev test NAME one.
add_test(NAME conformance.backup.moments
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/moments_test.py ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
# The steps of docs/operate/engines.md.
add_test(NAME conformance.backup.postgres_and_kafka
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/external_test.py ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
# What a backup sends to a restic repository. ./dev conformance measures it with 1 GB, and ./dev test NAME with 100 MB.
add_test(NAME conformance.backup.repository
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/repository_test.py ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
# Under a sanitizer, one shop needs two cores while it copies its seed data.
set_tests_properties(conformance.backup.moments conformance.backup.postgres_and_kafka conformance.backup.repository
  PROPERTIES PROCESSORS 2
  TIMEOUT 1800 SKIP_RETURN_CODE 77 SKERRY_NEEDS programs)
# `skerry migrate` to Apache Kafka and etcd.
add_test(NAME conformance.backup.migrate
  COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/engines_test.py ${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
set_tests_properties(conformance.backup.migrate PROPERTIES
  TIMEOUT 900 SKIP_RETURN_CODE 77 SKERRY_NEEDS e2e_programs)

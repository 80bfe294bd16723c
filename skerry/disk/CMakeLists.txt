skerry_library(disk
  SRCS memory_disk.cc posix_disk.cc temporary_directory.cc wal.cc wal_format.cc
  DEPS skerry::base
  TESTS disk_test.cc wal_format_test.cc wal_test.cc)
skerry_header_samples(disk SRC header_samples.cc)

skerry_fuzzer(wal SRC wal_fuzzer.cc DEPS skerry::disk CORPUS ${PROJECT_SOURCE_DIR}/tests/fuzz/corpus/wal)

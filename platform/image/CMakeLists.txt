skerry_library(platform_image
  SRCS elf_program.cc oci_archive.cc project_images.cc system_files.cc tar.cc
  DEPS skerry::auth skerry::disk skerry::grpc skerry::platform_project skerry::platform_supervisor
  PRIVATE_DEPS skerry_re2
  TESTS elf_program_test.cc oci_archive_test.cc)
skerry_fuzzer(elf_program SRC elf_program_fuzzer.cc DEPS skerry::platform_image
  CORPUS ${PROJECT_SOURCE_DIR}/tests/fuzz/corpus/elf_program)

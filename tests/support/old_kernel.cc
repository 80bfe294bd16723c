// SPDX-License-Identifier: Apache-2.0
//
// old_kernel ENOSYS|EPERM|EINVAL PROGRAM [ARGUMENT...]: runs a program for which every system call that is newer than
// Linux 4.18 fails with that error.
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstddef>
#include <cstdio>
#include <map>
#include <string_view>

int main(int argc, char** argv) {
  // From this number on, all architectures count alike.
  constexpr unsigned kFirstNewCall = 424;
  // glibc starts no thread if this call fails with another error than ENOSYS.
  constexpr unsigned kClone3 = 435;
  const std::map<std::string_view, unsigned> errors{{"ENOSYS", ENOSYS}, {"EPERM", EPERM}, {"EINVAL", EINVAL}};
  const auto error = errors.find(argc < 3 ? "" : argv[1]);
  if (error == errors.end()) {
    (void)std::fputs("usage: old_kernel ENOSYS|EPERM|EINVAL PROGRAM [ARGUMENT...]\n", stderr);
    return 2;
  }
  auto steps = std::to_array<sock_filter>({
      BPF_STMT(BPF_LD | BPF_ABS, offsetof(seccomp_data, nr)),
      BPF_JUMP(BPF_JMP | BPF_JEQ, kClone3, 0, 1),
      BPF_STMT(BPF_RET, SECCOMP_RET_ERRNO | ENOSYS),
      BPF_JUMP(BPF_JMP | BPF_JGE, kFirstNewCall, 0, 1),
      BPF_STMT(BPF_RET, SECCOMP_RET_ERRNO | error->second),
      BPF_STMT(BPF_RET, SECCOMP_RET_ALLOW),
  });
  const sock_fprog filter{.len = steps.size(), .filter = steps.data()};
  // Without the filter, the last call fails with EBADF.
  if (::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 && ::prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter) == 0 &&
      ::syscall(kFirstNewCall, -1, 0, nullptr, 0) != 0 && errno != EBADF) {
    ::execvp(argv[2], argv + 2);
  }
  std::perror("old_kernel");
  return 1;
}

# SPDX-License-Identifier: Apache-2.0
"""Which toolchain ./dev takes, and what it says when it cannot install one. The package managers are stand-ins."""

import fcntl
import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(sys.argv.pop(1)).resolve()
sys.path.insert(0, str(ROOT / "tests/support"))
from processes import Process  # noqa: E402

BASIC_PROGRAMS = ("bash", "cat", "chmod", "dirname", "env", "grep", "ln", "mkdir", "mv", "printenv", "realpath", "rm",
                  "rmdir", "sed", "tail", "uname")
CREATE = 'while [ "$1" != --prefix ]; do shift; done; mkdir -p "$2/bin" "$2/conda-meta"; ln -s "$0" "$2/bin/g++"'


class ToolchainTest(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        self.clone = self.folder / "clone"
        for name in ("cmake", "packaging"):
            shutil.copytree(ROOT / name, self.clone / name)
        shutil.copy(ROOT / "dev", self.clone)
        for name in BASIC_PROGRAMS:
            (self.folder / name).symlink_to(shutil.which(name))
        for name in ("apt-get", "clang++-22", "dpkg-query", "ninja"):
            self.program(name)
        self.program("cmake", "echo cmake version 4.4.0")
        self.program("g++", "echo g++ 16.2.0")
        self.program("node", "echo v26.0.0")
        self.program("nproc", "echo 2")
        self.program("id", "echo 0")
        self.program("df", "echo disk 0 0 99000000 1% /")
        self.program("micromamba", CREATE)
        self.environment = {"PATH": self.folder, "SKERRY_OS_RELEASE": self.folder / "release"}

    def program(self, name, script=""):
        (self.folder / name).write_text(f'#!/bin/sh\necho {name} "$@" >>{self.folder}/calls\n{script}\n')
        (self.folder / name).chmod(0o755)

    def build(self, system, *options, fails=False):
        """Returns the programs that were called, or the last line of the error."""
        (self.folder / "calls").write_text("")
        (self.folder / "release").write_text('ID={}\nVERSION_ID="{}"\n'.format(*system.split()))
        done = subprocess.run([self.clone / "dev", "build", "--quick", *options], capture_output=True, text=True,
                              env=self.environment, timeout=60)
        self.assertEqual(done.returncode, int(fails), done.stderr)
        return done.stderr.splitlines()[-1] if fails else (self.folder / "calls").read_text()

    def test_debian_and_ubuntu_get_packages_by_their_own_names(self):
        for system, boost in (("debian 12", "json1.81"), ("debian 13", "json"), ("ubuntu 24.04", "json")):
            calls = self.build(system)
            self.assertRegex(calls, f"apt-get .* install .* libboost-{boost}-dev ")
            self.assertNotIn("micromamba", calls)

    def test_a_tool_that_is_too_old_comes_from_conda_alone(self):
        self.program("tool", "! command -v openssl")
        links = f'for name in cmake openssl; do ln -s {self.folder}/tool "$2/bin/$name"; done'
        self.program("micromamba", f"{CREATE}; {links}")
        for version, is_too_old in (("3.25.1", True), ("4.3.9", True), ("4.10.0", False), ("5.0.0", False)):
            self.program("cmake", f"echo cmake version {version}")
            calls = self.build("debian 12")
            self.assertEqual("/build/tools/cmake cmake=4.4\n" in calls, is_too_old, calls)
            self.assertRegex(calls, f"(?m)^{'tool' if is_too_old else 'cmake'} --preset quick")
            shutil.rmtree(self.clone / "build")

    def test_an_old_gcc_is_replaced_by_one_that_uses_the_systems_libraries(self):
        self.program("g++", "echo g++ 12.2.0")
        self.program("fetched")
        link = f'ln -s {self.folder}/fetched "$2/bin/$(uname -m)-conda-linux-gnu-g++"'
        self.program("micromamba", f'{CREATE}; {link}; mkdir -p "$2/lib/gcc/a/16"; : >"$2/lib/gcc/a/16/specs"')
        self.program("ninja", "g++ -c a.cc")
        calls = self.build("debian 12")
        self.assertRegex(calls, "/build/tools/gcc gxx_impl_linux-.*=16")
        self.assertRegex(calls, "(?m)^fetched --sysroot=/ .* -c a.cc$")

    def test_the_compiler_can_be_chosen(self):
        self.assertIn("/cmake/clang.cmake", self.build("debian 12"))
        self.environment["SKERRY_CXX"] = "g++"
        self.assertIn(f"COMPILER={self.folder}/g++ --fresh", self.build("debian 12"))
        self.environment["SKERRY_CXX"] = "g++-17"
        self.assertIn("g++-17 is not on PATH", self.build("debian 12", fails=True))

    def test_without_an_installer_an_old_cmake_stops_the_build_and_an_old_node_does_not(self):
        (self.folder / "micromamba").unlink()
        self.program("node", "echo v18.20.4")
        self.assertIn("cmake --preset quick", self.build("debian 12"))
        self.program("cmake", "echo cmake version 3.25.1")
        self.assertIn("install cmake 4.4 or later", self.build("debian 12", fails=True))

    def test_other_systems_and_users_without_root_get_conda(self):
        for system, user in (("rocky 9.4", 0), ("ubuntu 22.04", 0), ("debian 12", 1000)):
            self.program("id", f"echo {user}")
            self.program("g++", "echo g++ 11.4.0")
            calls = self.build(system)
            self.assertIn(f"COMPILER={self.clone}/build/toolchain/bin/g++", calls)
            self.assertNotIn("apt-get", calls)
            shutil.rmtree(self.clone / "build")

    def test_the_choice_stays_until_another_one_configures_afresh(self):
        self.build("debian 12")
        self.assertNotIn("--fresh", self.build("debian 12"))
        self.assertIn("--fresh", self.build("debian 12", "--toolchain", "conda"))
        self.assertNotRegex(self.build("debian 12"), "apt-get|micromamba|--fresh")
        self.assertRegex(self.build("debian 12", "--toolchain=system"), r"clang[.]cmake --fresh")

    def test_a_moved_clone_installs_again(self):
        self.build("fedora 43")
        self.clone = self.clone.rename(self.folder / "moved")
        self.assertIn("micromamba create", self.build("fedora 43"))

    def test_any_of_the_installers_will_do(self):
        (self.folder / "micromamba").unlink()
        self.assertIn("put micromamba, mamba, conda or pixi on PATH", self.build("fedora 43", fails=True))
        for name in ("pixi", "conda", "mamba"):
            self.program(name, CREATE)
            self.assertRegex(self.build("fedora 43"), f"(?m)^{name} .*create")
            shutil.rmtree(self.clone / "build")

    def test_a_failed_installation_says_what_to_do_and_is_repeated(self):
        for output, advice in (("Could not resolve host", "check the network"), ("No space left", "free 4 GB"),
                               ("Connect: invalid peer certificate", "set SSL_CERT_FILE"),
                               ("Download error: Failed writing received data", "free 4 GB"),
                               ("nothing provides", "toolchain.log says why")):
            self.program("micromamba", f"{CREATE}; echo {output}; exit 1")
            self.assertIn(advice, self.build("fedora 43", fails=True))
        self.assertEqual((self.clone / "build/toolchain.downloads").stat().st_mode & 0o77, 0)

    def test_a_failed_or_interrupted_update_keeps_the_toolchain(self):
        self.build("fedora 43")
        library = self.clone / "build/toolchain/library"
        library.touch()
        (self.clone / "packaging/toolchain/build.txt").write_bytes(b"\xef\xbb\xbf# From Notepad\r\nnewer=2\r\n")
        for ending in ("exit 1", "kill $PPID"):
            self.program("micromamba", f"{CREATE}; {ending}")
            self.build("fedora 43", fails=True)
            self.assertTrue(library.exists())
        self.program("micromamba", CREATE)
        self.assertIn("/toolchain newer=2\n", self.build("fedora 43"))
        self.assertEqual(list(self.clone.rglob("library")), [])

    def test_a_linked_folder_is_used_only_if_it_is_empty(self):
        own = self.folder / "own/conda-meta"
        own.mkdir(parents=True)
        (self.clone / "build").mkdir()
        (self.clone / "build/toolchain").symlink_to(own.parent)
        for _ in range(2):
            self.assertIn("move it away", self.build("fedora 43", fails=True))
        own.rmdir()
        self.build("fedora 43")

    def test_the_kit_checks_its_program_and_activates_in_any_shell(self):
        kit = (self.clone / "packaging").rename(self.folder / "bjørn")
        (kit / "toolchain").rename(kit / "bin")
        shutil.copy(kit / "bin/install.sh", kit / "kit")

        def shell(name, *words):
            return subprocess.run([shutil.which(name), *words], cwd=kit, env={"PATH": self.folder, "HOME": kit},
                                  capture_output=True, encoding="utf-8", timeout=60)

        self.assertIn("x86-64 Linux", shell("sh", "kit/setup.sh").stderr)
        self.program("bjørn/bin/skerry")
        (kit / "share/skerry").mkdir(parents=True)
        (kit / "share/skerry/skerry_gdb.py").touch()
        self.assertIn("incomplete", shell("sh", "kit/setup.sh").stderr)
        shutil.copy(kit / "skerry_gdb.py", kit / "share/skerry")
        gcc = "lib/gcc/x86_64-conda-linux-gnu/16"
        folders = f"include/curl {gcc} x86_64-conda-linux-gnu/sysroot/usr/include/sys"
        self.program("micromamba", f'{CREATE}; cd "$2"; mkdir -p {folders}; : >include/omp.h; : >{gcc}/builtin.specs')
        self.assertIn("ready", shell("sh", "kit/setup.sh").stdout)
        self.assertEqual([path.name for path in kit.glob("toolchain/include/*")], ["omp.h"])
        for name in filter(shutil.which, ("sh", "bash", "zsh", "fish")):
            self.assertEqual(shell(name, "-c", ". ./activate; printenv CMAKE_PREFIX_PATH").stdout,
                             f"{kit}:{kit}/kit:{kit}/toolchain\n")
        self.program("bjørn/cat", "exit 1")
        (kit / "cat").replace(self.folder / "cat")
        self.assertEqual(shell("sh", "kit/setup.sh").returncode, 1)
        self.assertIn("export PATH", (kit / "activate").read_text(encoding="utf-8"))

    def test_a_path_that_would_break_the_tools_is_refused(self) -> None:
        for name, advice in (("ø" * 120, "a shorter one"), ("a[1]", "one without"), ("a b", "one without")):
            self.environment["LC_ALL"] = "C.UTF-8"
            self.clone = self.clone.rename(self.folder / name)
            self.assertIn(advice, self.build("fedora 43", fails=True))

    def test_the_umask_decides_who_may_change_the_toolchain(self) -> None:
        self.addCleanup(os.umask, os.umask(0o022))
        self.program("micromamba", f'{CREATE}; cd "$2"; : >ld; : >libc.a; chmod 775 ld; chmod 664 libc.a')
        self.build("fedora 43")
        for name, mode in (("ld", 0o755), ("libc.a", 0o644)):
            self.assertEqual((self.clone / "build/toolchain" / name).stat().st_mode & 0o777, mode)

    def test_the_toolchain_never_links_into_the_downloads(self) -> None:
        self.environment["CONDA_ALWAYS_SOFTLINK"] = "true"
        self.program("micromamba", f'{CREATE}; [ "$CONDA_ALWAYS_SOFTLINK $MAMBA_ALLOW_SOFTLINKS" = "false false" ]')
        self.build("fedora 43")

    def test_a_user_needs_no_home(self) -> None:
        self.environment["HOME"] = self.folder / "missing"
        self.program("micromamba", f'{CREATE}; [ -w "$HOME" ]')
        self.program("ninja", 'mkdir -p "$XDG_CACHE_HOME" "$npm_config_cache"')
        self.build("fedora 43")
        self.assertTrue((self.clone / "build/cache/npm").is_dir())

    def test_the_password_of_a_mirror_is_not_kept(self) -> None:
        self.environment["SKERRY_CONDA_CHANNEL"] = "https://ann:secret@mirror.invalid"
        self.program("micromamba", rf'all=$*; {CREATE}; printf "# cmd: $all\n+ninja\n" >"$2/conda-meta/history"')
        self.assertIn("secret", self.build("fedora 43"))
        self.assertEqual((self.clone / "build/toolchain/conda-meta/history").read_text(), "+ninja\n")

    def add_page(self, npm: str) -> None:
        (self.clone / "web").mkdir()
        (self.clone / "web/package.json").touch()
        for name in ("find", "flock", "sha256sum", "sort", "xargs"):
            (self.folder / name).symlink_to(shutil.which(name))
        self.program("npm", f"mkdir -p dist; : >dist/index.html; {npm}")

    def test_npm_trusts_the_ca_bundle_of_the_system_unless_a_variable_names_another(self) -> None:
        seen, proxy, own = (self.folder / name for name in ("seen", "proxy.pem", "own.pem"))
        self.add_page(f"printenv NODE_EXTRA_CA_CERTS >{seen}")

        def ca_bundle(**variables) -> Path:
            self.environment |= variables
            shutil.rmtree(self.clone / "web/dist", ignore_errors=True)
            self.build("debian 12")
            return Path(seen.read_text().strip())

        self.assertIn(b"BEGIN CERTIFICATE", ca_bundle().read_bytes())
        self.assertEqual(ca_bundle(SSL_CERT_FILE=proxy), proxy)
        self.assertEqual(ca_bundle(NODE_EXTRA_CA_CERTS=own), own)

    def test_cdpath_leads_into_no_other_project(self) -> None:
        self.add_page("")
        (self.folder / "web").mkdir()
        self.environment["CDPATH"] = self.folder
        self.build("debian 12")
        self.assertEqual(list((self.folder / "web").iterdir()), [])

    def test_dev_runs_through_a_link_and_with_sh(self) -> None:
        (self.folder / "link").symlink_to(self.clone / "dev")
        self.assertIn(b"usage", subprocess.check_output(["sh", self.folder / "link", "help"], timeout=60))

    def test_a_build_folder_that_cannot_be_written_is_named(self) -> None:
        (self.clone / "build").touch()
        self.assertIn("check its owner", self.build("debian 12", fails=True))

    def test_a_second_build_waits_for_the_first(self) -> None:
        self.add_page("")
        for name in ("cmake", "ninja"):
            self.program(name, "echo version 4.4; ! flock -n build/quick.lock env")
        self.build("debian 12")
        settings = [f"{name}={value}" for name, value in self.environment.items()]
        for name in ("page", "quick"):
            with open(self.clone / f"build/{name}.lock", "w") as lock:
                fcntl.flock(lock, fcntl.LOCK_EX)
                second = self.enterContext(Process(["env", "-i", *settings, self.clone / "dev", "build", "--quick"]))
                second.wait_for(f"waiting for another ./dev that builds {name}")
            self.assertEqual(second.wait(timeout=60), 0)

    def test_a_file_system_needs_no_locks(self) -> None:
        self.program("flock", "exit 71")
        self.build("fedora 43")

    def test_an_outdated_page_is_not_packaged(self) -> None:
        self.add_page("[ ! -e broken ]")
        self.program("python3", "echo Python 3.14.0")
        self.build("debian 12")
        (self.clone / "web/broken").touch()
        done = subprocess.run([self.clone / "dev", "package"], env=self.environment, capture_output=True, timeout=60)
        self.assertIn(b"package: the dashboard's page was not built", done.stderr)

    def test_a_full_disk_is_named(self):
        self.program("df", "echo disk 0 0 3 99% /")
        self.assertIn("free some space", self.build("fedora 43", fails=True))
        self.program("ninja", "exit 1")
        self.assertIn("free some space", self.build("debian 12", fails=True))


if __name__ == "__main__":
    unittest.main()

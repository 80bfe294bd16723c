# SPDX-License-Identifier: Apache-2.0
"""The Conan 2 recipe: `conan create packaging/conan`. See docs/learn/install.md."""

import re
import shutil
from pathlib import Path
from typing import Any

from conan import ConanFile
from conan.errors import ConanInvalidConfiguration
from conan.tools.build import check_min_cppstd
from conan.tools.cmake import CMake, CMakeToolchain, cmake_layout
from conan.tools.files import copy
from conan.tools.scm import Version

SOURCES = ("cmake", "cmd", "packaging", "platform", "proto", "skerry", "web")
# Those of cmake/dependencies.cmake, which looks for them again in a consumer's build.
LIBRARIES = ("boost/[>=1.81 <2]", "brotli/[>=1 <2]", "cli11/[>=2.1 <3]", "librdkafka/[>=2 <3]", "libxcrypt/[>=4 <5]",
             "lz4/[>=1.9 <2]", "openssl/[>=3 <4]", "prometheus-cpp/[>=1 <2]", "protobuf/[>=3.21 <8]",
             "re2/[>=20220601]", "simdjson/[>=3 <5]", "snappy/[>=1.1 <2]", "spdlog/[>=1.10 <2]", "sqlite3/[>=3.40 <4]",
             "yaml-cpp/[>=0.7 <1]", "zlib/[>=1.2 <2]", "zstd/[>=1.5 <2]")
OLDEST_COMPILERS = {"clang": "19", "gcc": "16"}


class Skerry(ConanFile):
    name = "skerry"
    description = "A microservices platform for C++: the library and the skerry program"
    license = "Apache-2.0"
    package_type = "static-library"
    # Conan replaces the names with an object.
    settings: Any = ("os", "arch", "compiler", "build_type")
    generators = ("CMakeDeps", "PkgConfigDeps")
    default_options = {
        # libpq is loaded at run time.
        "libpq/*:shared": True,
        "librdkafka/*:ssl": True,
        "librdkafka/*:zlib": True,
        "librdkafka/*:zstd": True,
        "prometheus-cpp/*:with_pull": False,
        "prometheus-cpp/*:with_push": False,
        "sqlite3/*:enable_preupdate_hook": True,
    }

    def _repository(self) -> Path:
        return Path(self.recipe_folder).parents[1]

    def set_version(self) -> None:
        header = (self._repository() / "skerry/base/version.h").read_text(encoding="utf-8")
        self.version = re.findall(r'kVersion.*"(\d+\.\d+\.\d+)', header)[0]

    def export_sources(self) -> None:
        for folder in SOURCES:
            shutil.copytree(self._repository() / folder, Path(self.export_sources_folder, folder),
                            ignore=shutil.ignore_patterns("node_modules", "dist", "test_package", "__pycache__"))
        for file in ("CMakeLists.txt", "LICENSE"):
            shutil.copy(self._repository() / file, self.export_sources_folder)

    def requirements(self) -> None:
        # spdlog chooses the version of fmt.
        for library in (*LIBRARIES, "fmt/[>=9 <13]"):
            self.requires(library, transitive_headers=True, transitive_libs=True)
        self.requires("libpq/[>=15]")
        self.requires("jemalloc/[>=5 <6]", visible=False)
        self.requires("tomlplusplus/[>=3.3 <4]", visible=False)

    def validate(self) -> None:
        oldest = OLDEST_COMPILERS.get(str(self.settings.compiler))
        if self.settings.os != "Linux" or not oldest or Version(self.settings.compiler.version) < oldest:
            raise ConanInvalidConfiguration("Skerry needs Linux, and a profile with clang 19 or GCC 16 or later")
        check_min_cppstd(self, 23)

    def layout(self) -> None:
        cmake_layout(self)

    def generate(self) -> None:
        toolchain = CMakeToolchain(self)
        toolchain.cache_variables.update(SKERRY_BUILD_TESTS=False, SKERRY_BUILD_EXAMPLES=False, SKERRY_UNITY_BUILD=True)
        toolchain.generate()

    def build(self) -> None:
        if shutil.which("npm"):
            self.run("npm ci --no-audit --no-fund && npm run build", cwd=f"{self.source_folder}/web")
        else:
            self.output.warning("npm is not installed, so the dashboard will serve only its JSON API")
        cmake = CMake(self)
        cmake.configure()
        cmake.build(target="skerry_installable")

    def package(self) -> None:
        CMake(self).install()
        copy(self, "LICENSE", self.source_folder, f"{self.package_folder}/licenses", excludes="*/*")

    def package_info(self) -> None:
        # Skerry's own package file has the generator and the CMake functions.
        self.cpp_info.set_property("cmake_find_mode", "none")
        self.cpp_info.builddirs = ["lib/cmake/skerry"]
        self.runenv_info.prepend_path("PATH", f"{self.package_folder}/bin")
        self.runenv_info.prepend_path("CMAKE_PREFIX_PATH", self.package_folder)

# SPDX-License-Identifier: Apache-2.0
"""What `skerry new` and `skerry add` write builds against the installed package, passes its test and answers."""

import os
import subprocess
import sys
import tempfile
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import cheap_builds

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "e2e"))
from running import Running, wait_until  # noqa: E402

BUILD, COMPILER = sys.argv[1:3]
KINDS = ("grpc", "events", "http")
# Debug information would only slow the test down.
CONFIGURE = ("cmake", "--preset", "debug", "-DCMAKE_CXX_FLAGS_DEBUG=-g0")
# ccache cannot keep what uses a precompiled header, so only one project has it.
CONFIGURE_CACHED = (*CONFIGURE, "-DCMAKE_DISABLE_PRECOMPILE_HEADERS=ON")
# These tests each build a further project.
# tidy: allow(skip) ./dev conformance long runs them
long_form = unittest.skipUnless("SKERRY_LONG_TESTS" in os.environ, "run ./dev conformance long")
MAILER = """
#include "service.h"

#include "events/board.h"
#include "greeter.skerry.h"
#include "skerry/events/service_bus.h"

using namespace skerry;
using namespace board_events;

void set_up_mailer(Service& app) {
  const auto greeter = app.client<greeter_api::GreeterService>();

  app.subscribe<NoteSubmitted>(kNotesTopic, [greeter](NoteSubmitted note) -> Task<> {
    greeter_api::GreetRequest request;
    request.set_name(note.text);
    const greeter_api::GreetResponse greeting = co_await greeter->Greet(request);
    log::info("mailed", {{"text", greeting.text()}});
  });
}
"""
MAILER_TEST = """
#include <gtest/gtest.h>
#include "events/board.h"
#include "service.h"
#include "services/greeter/service.h"
#include "skerry/testing/test_service.h"

TEST(Mailer, calls_the_greeter) {
  skerry::testing::TestService service("mailer", [](skerry::Service& app) { set_up_greeter(app); set_up_mailer(app); });
  EXPECT_TRUE(service.deliver(board_events::kNotesTopic, board_events::NoteSubmitted{"Ada"}));
  EXPECT_FALSE(service.deliver(board_events::kNotesTopic, board_events::NoteSubmitted{""}));
}
"""
MISTAKES = """
Task<int> without_co_return() { co_await Result<>(); }
int without_return() {}
void without_co_await() { without_co_return(); }
void dropped() { Error::permission_denied("no"); }
Result<int> user_of_request();
void unchecked() { user_of_request(); }
Task<> unawaited() { co_await without_co_return().result(); }
struct Half { int a, b; };
BOOST_DESCRIBE_STRUCT(Half, (), (a))
std::string half() { return to_json(Half{}); }
"""
MISCOMPILED = """
Task<int> remove_all();
Task<int> clean_up(bool dry_run) { co_return dry_run ? 0 : co_await remove_all(); }
"""
FINISHED_TASK_TEST = """
#include "skerry/async/runtime.h"
#include "skerry/async/sleep.h"

skerry::Task<> lend(int** lent) { int own = 1; *lent = &own; co_await skerry::yield(); }
skerry::Task<> borrow() {
  int* lent = nullptr;
  for (int i = 0; i < 3; ++i) co_await lend(&lent);
  ++*lent;
}
TEST(SanitizerDeathTest, sees_frames) { EXPECT_DEATH((void)skerry::Runtime().run(borrow), "heap-use-after-free"); }
"""


def replace_in(file: Path, old: str, new: str) -> None:
    assert old in file.read_text(), file
    file.write_text(file.read_text().replace(old, new))


class Projects(unittest.TestCase):
    """What holds for the projects of every release; tests/conformance/compat runs it on released ones."""

    folder: Path
    environment: dict[str, str]

    @classmethod
    def setUpClass(cls) -> None:
        folder = tempfile.TemporaryDirectory()
        cls.addClassCleanup(folder.cleanup)
        cls.folder = Path(folder.name)
        # Only PATH tells CMake where the package is.
        cls.environment = {"PATH": f"{cls.folder / 'prefix/bin'}:{os.environ['PATH']}", "CXX": COMPILER}
        cls.environment |= cheap_builds.environment(cls.folder)
        cls.command(cls.folder, "cmake", "--install", str(Path(BUILD).resolve()), "--prefix", "prefix")
        with ThreadPoolExecutor(2) as pool:
            list(pool.map(cls.create_and_build, KINDS))

    @classmethod
    def command(cls, directory: Path, *words: str) -> str:
        result = subprocess.run(words, cwd=directory, env=os.environ | cls.environment, text=True, timeout=600,
                                stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        if result.returncode != 0 or "warning:" in result.stdout:
            raise AssertionError(f"{' '.join(words)}\n{result.stdout}")
        return result.stdout

    @classmethod
    def create(cls, kind: str) -> None:
        cls.command(cls.folder, "skerry", "new", f"my-{kind}", "--kind", kind)

    @classmethod
    def create_and_build(cls, kind: str) -> None:
        cls.create(kind)
        project = cls.folder / f"my-{kind}"
        cls.command(project, *(CONFIGURE if kind == "http" else CONFIGURE_CACHED))
        cls.command(project, "cmake", "--build", "--preset", "debug", "--parallel", "1")

    def passes_its_test_and_runs(self, kind: str) -> Running:
        project = self.folder / f"my-{kind}"
        self.assertIn("100% tests passed", self.command(project, "ctest", "--preset", "debug"))
        return Running(project / "skerry.yaml", self.folder / "prefix/bin", ["--watch"], environment=self.environment)

    def test_http_answers_and_follows_an_edit(self) -> None:
        with self.passes_its_test_and_runs("http") as dev:
            self.assertEqual(dev.request("GET", "/hello/world").json, {"text": "Hello, world!"})
            source = self.folder / "my-http/src/service.cc"
            self.assertIn(str(source), (self.folder / "my-http/build/debug/compile_commands.json").read_text())
            source.write_text(source.read_text().replace("Hello, ", "Ahoy, "))
            wait_until("the new answer", lambda: b"Ahoy, world!" in dev.request("GET", "/hello/world").body, limit=300)

    def test_grpc_answers(self) -> None:
        with self.passes_its_test_and_runs("grpc") as dev:
            self.assertEqual(dev.request("GET", "/hello/world").json, {"text": "Hello, world!"})
            answer = dev.request("POST", "/my_grpc_api.MyGrpcService/Greet", {"name": "Ada"})
            self.assertEqual(answer.json, {"text": "Hello, Ada!"})

    def test_events_pass_through_the_broker(self) -> None:
        with self.passes_its_test_and_runs("events") as dev:
            self.assertEqual(dev.request("POST", "/notes", {"text": "buy milk"}).status, 204)
            self.assertEqual(wait_until("the note", lambda: dev.request("GET", "/notes").json), ["buy milk"])


class NewTest(Projects):
    def errors_with(self, code: str) -> str:
        project = self.folder / "my-http"
        source = project / "src/service.cc"
        self.addCleanup(source.write_text, source.read_text())
        source.write_text(source.read_text() + code)
        with self.assertRaises(AssertionError) as failure:
            self.command(project, "cmake", "--build", "--preset", "debug", "--target", "my-http_lib")
        return str(failure.exception)

    def test_events_have_their_sql_checked(self):
        project = self.folder / "my-events"
        check = ("cmake", "--build", "--preset", "debug", "--target", "my-events_sql")
        self.assertIn("SQL on SQLite: 2 statements checked, 0 not checked, 0 mistakes", self.command(project, *check))
        source = project / "src/service.cc"
        self.addCleanup(source.write_text, source.read_text())
        replace_in(source, "insert into notes", "insert into nodes")
        # The check compiles a copy, which needs what CMake says about the original.
        build = project / "CMakeLists.txt"
        self.addCleanup(build.write_text, build.read_text())
        build.write_text(build.read_text() + "set_property(SOURCE src/service.cc PROPERTY COMPILE_DEFINITIONS OWN)\n")
        source.write_text(source.read_text() + "static_assert(OWN);\n")
        with self.assertRaisesRegex(AssertionError, r"src/service.cc:\d+: .*no such table: nodes"):
            self.command(project, *check)

    @long_form
    def test_added_services_share_a_proto_and_an_event_and_follow_their_changes(self) -> None:
        self.command(self.folder, "skerry", "new", "office", "--empty")
        project = self.folder / "office"
        for name, kind in (("greeter", "grpc"), ("board", "events"), ("mailer", "http")):
            self.command(project, "skerry", "add", name, "--kind", kind)
        (project / "services/mailer/service.cc").write_text(MAILER)
        (project / "services/mailer/service_test.cc").write_text(MAILER_TEST)
        replace_in(project / "CMakeLists.txt", "DEPS skerry::service)",
                   "DEPS greeter_api skerry::service_events TEST_DEPS greeter_lib)")
        self.command(project, *CONFIGURE_CACHED)
        self.command(project, "cmake", "--build", "--preset", "debug", "--parallel", "2")
        self.assertRegex(self.command(project, "ctest", "--preset", "debug", "-R", "_test"),
                         r"100% tests passed.* out of 3\n")
        programs = self.folder / "prefix/bin"
        with Running(project / "skerry.yaml", programs, ["--watch"], environment=self.environment) as dev:
            def expect_mail(name: str) -> None:
                self.assertEqual(dev.request("POST", "/api/board/notes", {"text": name}).status, 204)
                wait_until("the mail", lambda: f"Hello, {name}!" in dev.output())

            def pids(*services: str) -> set[int]:
                return {pid for service in services for pid in dev.pids(service).values()}

            self.assertEqual(dev.request("GET", "/api/greeter/hello/world").json, {"text": "Hello, world!"})
            expect_mail("Ada")
            affected, (unaffected,) = pids("board", "mailer"), pids("greeter")
            replace_in(project / "events/board.h", "board.notes", "board.renamed")
            wait_until("both restarts", lambda: affected.isdisjoint(pids("board", "mailer")), limit=300)
            expect_mail("Grace")
            self.assertEqual(pids("greeter"), {unaffected})

    @long_form
    def test_skerry_simulate_keeps_a_failure_until_it_is_corrected(self) -> None:
        self.command(self.folder, "skerry", "new", "notes", "--kind", "events")
        project = self.folder / "notes"
        source = project / "src/service.cc"
        correct = source.read_text()
        replace_in(source, "[](NoteSubmitted note, sql::Transaction& tx)", "[&tx = db](NoteSubmitted note)")
        self.command(project, *CONFIGURE_CACHED)
        with self.assertRaisesRegex(AssertionError, "(?s)Broken: no event takes effect twice.*It is kept"):
            self.command(project, "skerry", "simulate", "--seeds", "2000")
        with self.assertRaisesRegex(AssertionError, "It comes from .*/simulation.seeds"):
            self.command(project, "ctest", "--preset", "debug", "-R", "simulation")
        source.write_text(correct)
        self.assertIn("6 runs passed", self.command(project, "skerry", "simulate", "--seeds", "1"))

    def test_a_space_in_the_path_does_not_make_every_build_generate_again(self) -> None:
        project = self.folder / "a b c/spaced"
        project.parent.mkdir()
        self.command(project.parent, "skerry", "new", "spaced", "--kind", "grpc")
        self.command(project, *CONFIGURE)
        for output in ("Generating C++", "no work to do"):
            self.assertIn(output, self.command(project / "build/debug", "ninja", "generated/spaced_api/api.pb.h"))

    def test_services_share_one_precompiled_header_that_tools_do_not_see(self) -> None:
        self.command(self.folder, "skerry", "new", "one")
        project = self.folder / "one"
        for name in ("two", "plain"):
            self.command(project, "skerry", "add", name)
        replace_in(project / "CMakeLists.txt", "(plain ", "(plain NO_PRECOMPILED_HEADER ")
        self.command(project, *CONFIGURE)
        commands = self.command(project / "build/debug", "ninja", "-t", "commands", "one", "two", "plain")
        self.assertEqual((commands.count("-x c++-header"), commands.count("_test.cc")), (1, 0))
        self.assertRegex(commands, "(?s)cmake_pch[^\n]*src/service.cc.*cmake_pch[^\n]*two/service.cc")
        self.assertNotRegex(commands, "cmake_pch.*services/plain")
        self.assertNotIn("cmake_pch", (project / "build/debug/compile_commands.json").read_text())

    def test_the_tests_find_a_handler_whose_task_outlives_its_parameter(self) -> None:
        self.command(self.folder, "skerry", "new", "dangling")
        project = self.folder / "dangling"
        source = project / "src/service.cc"
        source.write_text(source.read_text().replace("void set_up(Service& app) {", """
            Task<Greeting> greet(const std::string& name) { co_return Greeting{name}; }
            void set_up(Service& app) {
              app.get("/{name}", [](http::FromPath<Person> person) { return greet(person->name); });
              app.put("/{name}", [](http::FromPath<Person> other) { return greet((*other).name); });"""))
        self.command(project, *CONFIGURE_CACHED)
        self.assertIn("-D_GLIBCXX_ASSERTIONS", (project / "build/debug/compile_commands.json").read_text())
        dangles = "error: .*stack memory associated with parameter"
        with self.assertRaisesRegex(AssertionError, f"(?s){dangles} 'person'.*{dangles} 'other'"):
            self.command(project, "ctest", "--preset", "debug", "-R", "lifetimes")
        self.command(project, *CONFIGURE_CACHED, "-DSKERRY_CLANG=OFF")
        with self.assertRaisesRegex(AssertionError, "apt-get install clang-22"):
            self.command(project, "ctest", "--preset", "debug", "-R", "lifetimes")

    def test_the_build_stops_at_everyday_mistakes(self) -> None:
        errors = self.errors_with(MISTAKES)
        self.assertEqual(errors.count("error: ignoring return"), 3, errors)
        for error in ("return-type", "lacks a member", "without co_return", "this Result is dropped"):
            self.assertRegex(errors, f"error: .*{error}")

    def test_the_build_stops_at_what_gcc_would_compile_wrongly(self) -> None:
        self.assertRegex(self.errors_with(MISCOMPILED), r"service.cc:\d+: error: GCC may run this co_await")

    def test_clang_builds_a_project_too(self) -> None:
        self.command(self.folder, "skerry", "new", "by-clang")
        project = self.folder / "by-clang"
        self.command(project, *CONFIGURE, f"--toolchain={Path(__file__).resolve().parents[2] / 'cmake/clang.cmake'}")
        self.command(project, "cmake", "--build", "--preset", "debug", "--target", "by-clang_test")
        tests = self.command(project, "ctest", "--preset", "debug", "-R", "_test|_lifetimes")
        self.assertRegex(tests, r"100% tests passed.* out of 2\n")

    @long_form
    def test_the_test_preset_passes_and_finds_the_use_of_a_finished_task(self) -> None:
        self.command(self.folder, "skerry", "new", "sanitized")
        project = self.folder / "sanitized"
        test = project / "tests/service_test.cc"
        test.write_text(test.read_text() + FINISHED_TASK_TEST)
        self.command(project, "cmake", "--preset", "test", "-DCMAKE_DISABLE_PRECOMPILE_HEADERS=ON")
        self.assertIn("100% tests passed", self.command(project, "cmake", "--workflow", "--preset", "test"))

    @long_form
    def test_the_optimised_library_reports_a_blocking_call_of_a_debug_build(self) -> None:
        if "CMAKE_BUILD_TYPE:STRING=Debug" in (Path(BUILD) / "CMakeCache.txt").read_text():
            self.skipTest("a debug library aborts")  # tidy: allow(skip) debug_checks_test.cc covers that
        self.command(self.folder, "skerry", "new", "blocked")
        project = self.folder / "blocked"
        source = project / "src/service.cc"
        call = "for (int i = 0; i < 100; ++i) ::usleep(5'000);"  # tidy: allow(sleep) under test
        source.write_text("#include <unistd.h>\n" + source.read_text().replace("co_return", f"{call} co_return"))
        self.command(project, *CONFIGURE_CACHED)
        self.command(project, "cmake", "--build", "--preset", "debug", "--parallel", "1", "--target", "blocked")
        with Running(project / "skerry.yaml", self.folder / "prefix/bin", environment=self.environment) as dev:
            def is_reported():
                self.assertEqual(dev.request("GET", "/hello/world").json, {"text": "Hello, world!"})
                return "holds worker" in dev.output()

            wait_until("the watchdog's report", is_reported)

    def test_without_the_package_the_build_says_what_to_do_or_fetches_the_tag(self) -> None:
        repository = self.folder / "repository"
        repository.mkdir()
        (repository / "CMakeLists.txt").write_text('message(FATAL_ERROR "the tagged sources were reached")\n')
        git = ("git", "-c", "user.name=test", "-c", "user.email=test@example.com")
        for words in (("init",), ("add", "."), ("commit", "-m", "stand-in"), ("tag", "v1")):
            self.command(repository, *git, *words)
        self.command(self.folder, "skerry", "new", "fetched", "--git-url", str(repository), "--git-tag", "v1")
        configure = ("cmake", "--preset", "debug", "-DCMAKE_DISABLE_FIND_PACKAGE_skerry=ON")
        with self.assertRaisesRegex(AssertionError, "the tagged sources were reached"):
            self.command(self.folder / "fetched", *configure)
        with self.assertRaisesRegex(AssertionError, "is not installed"):
            self.command(self.folder / "fetched", *configure, "-DSKERRY_GIT_URL=")


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1], defaultTest="NewTest")

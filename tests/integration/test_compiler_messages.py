"""For common mistakes, the compiler's error or warning is a plain sentence. So is CMake's for missing libraries."""

import glob
import itertools
import os
import pathlib
import re
import subprocess
import tempfile
import unittest

from support.compilers import CLANG
from support.privileges import ONE_USER, needs_prefix

SOURCE = pathlib.Path(__file__).resolve().parents[2]

PLACEMENT = """
#include "muster/placement/entities.hpp"
struct cart : muster::actor<int> { explicit cart(int) {} void receive(context&, int) override {} };
class till : public muster::actor<int> {
  ~till() override = default;
 public:
  explicit till(const std::string&) {}
  void receive(context&, int) override {}
};

void no_key(const muster::entities<int>& carts) { carts.host<cart>(1); }
void private_destructor_is_allowed(const muster::entities<int>& tills) { tills.host<till>(); }
"""

UNNAMED_REPLIES = """
#include <muster/placement/entities.hpp>
#include <muster/receptionist/cluster_key.hpp>
struct receipt { int number; };
struct invoice { int number; };
template <typename Reply>
struct order { static constexpr std::string_view message_name = "order"; muster::actor_ref<Reply> reply_to; };

const muster::cluster_key<order<receipt>> key{"orders"};
auto make(muster::actor_system& system) {
  return std::make_unique<muster::entities<order<invoice>>>(system, nullptr, "cart");
}
const muster::cluster_key<order<int>> named{"named"};
const muster::cluster_key<order<std::variant<receipt, int>>> partly_named{"partly"};
"""

COROUTINES = """
#include "muster/actor/coroutine.hpp"
using context = muster::actor_context<int>;
struct quote { std::string article; muster::actor_ref<int> reply_to; };

void in_braces(context&, muster::awaitable<std::string> article) { quote request{co_await article}; }
void by_reference(context&, const quote&) { co_return; }
void captures(context& self, int number) { auto call = self.run_blocking([&] { return number; }); }
"""

LIKELY_ERRORS = """
#include "muster/actor/actor_system.hpp"
#include "muster/actor/coroutine.hpp"
struct quote { using reply = int; };
struct refund {};
struct till : muster::actor_of<quote> { explicit till(int) {} int receive(quote) { return 1; } };
struct wordy : muster::actor_of<quote> { std::string receive(quote) { return "one"; } };
struct partial : muster::actor_of<std::variant<quote, refund>> { int receive(quote) { return 1; } };

muster::awaitable<int> without_self(int cents) { co_return cents; }
void spawn_all(muster::actor_system& system) {
  system.spawn<till>("wrong argument", "seven");
  system.spawn<wordy>("wrong reply");
  system.spawn<partial>("missing receive");
}
"""

# Release 0.2.0 compiled these.
LIKELY_WARNINGS = """
#include "muster/actor/actor_system.hpp"
#include "muster/actor/coroutine.hpp"
struct query { muster::actor_ref<int> reply_to{}; };
struct flush { using reply = void; };
void early(muster::actor_context<flush>& self, flush) { co_return; }
struct saver : muster::actor<int> {
  void receive(context& self, int) override { save(self, std::string(100, 'x')); }
  void save(context& self, std::string_view) { co_return; }
  void on_stop(context& self) override { co_await self.sleep({}); }
};
void use(muster::actor_system& system, muster::actor_ref<query> account) {
  system.spawn<saver>("saver");
  (void)system.ask<std::string>(account, [](auto) { return query{}; }, {});
}
"""
COMPILERS = ((os.environ["MUSTER_CXX"],), CLANG)


class CompilerMessages(unittest.TestCase):
    def assert_errors(self, program: str, *patterns: str, compiler: tuple[str, ...] = COMPILERS[0]) -> None:
        """Each pattern matches one error, and there is no other. A program has several mistakes, to save time."""
        command = [*compiler, "-std=c++23", "-DICE_CPP11_MAPPING", f"-I{SOURCE}", "-fsyntax-only"]
        output = subprocess.run([*command, "-x", "c++", "-"], input=program, capture_output=True, text=True,
                                check=False).stderr
        errors = re.findall(r" error: (.*)", output)
        self.assertEqual(len(errors), len(patterns), output)
        for pattern in patterns:
            self.assertEqual(sum(bool(re.search(pattern, error)) for error in errors), 1, f"{pattern}\n{output}")

    def test_a_reply_without_a_name_compiles_with_a_warning_even_from_system_headers(self) -> None:
        for compiler, include in itertools.product(COMPILERS, ("-I", "-isystem")):
            with self.subTest(compiler=compiler, include=include):
                command = [*compiler, "-std=c++23", "-pedantic-errors", include, str(SOURCE), "-fsyntax-only"]
                run = subprocess.run([*command, "-x", "c++", "-"], input=UNNAMED_REPLIES, capture_output=True,
                                     text=True, check=False)
                self.assertEqual(run.returncode, 0, run.stderr)
                warnings = re.findall(r" warning: (.*)", run.stderr)
                # GCC warns only once for each line of a header, so it names the second type after the first is fixed.
                replies = ("receipt", "invoice") if compiler == CLANG else ("receipt",)
                self.assertEqual(len(warnings), len(replies), run.stderr)
                for reply in replies:
                    pattern = f"{reply}.* is deprecated: .*give that type a message_name.*-Wdeprecated-declarations"
                    self.assertRegex("\n".join(warnings), pattern)

    def test_an_entity_without_its_key(self) -> None:
        self.assert_errors(PLACEMENT, "an entity's constructor must take its key")

    def test_references_and_captures_in_coroutines(self) -> None:
        self.assert_errors(COROUTINES, "conver.*void", "must take all parameters after the context by value",
                           "so it cannot capture")

    def test_an_older_standard_is_named_in_the_first_error(self) -> None:
        command = [*COMPILERS[0], "-std=c++20", "-fmax-errors=1", f"-I{SOURCE}", "-E", "-o", os.devnull,
                   SOURCE / "muster/muster.hpp"]
        errors = subprocess.run(command, capture_output=True, text=True, check=False).stderr
        self.assertIn("Muster needs C++23", errors.partition(" error: ")[2].partition("\n")[0])

    def test_each_likely_mistake_gives_one_sentence_and_no_template_error(self) -> None:
        for compiler in COMPILERS:
            with self.subTest(compiler=compiler):
                self.assert_errors(LIKELY_ERRORS, "the arguments of spawn.. after the name must match",
                                   "the handler returns the wrong type", "has no handler: an actor needs a public",
                                   "takes the actor's context as its first parameter", compiler=compiler)

    def test_the_likely_mistakes_that_a_release_compiled_give_a_warning(self) -> None:
        for compiler in COMPILERS:
            with self.subTest(compiler=compiler):
                # g++ finds the coroutine `on_stop` only when it generates code.
                command = [*compiler, "-std=c++23", "-isystem", str(SOURCE), "-S", "-o", os.devnull, "-x", "c++", "-"]
                run = subprocess.run(command, input=LIKELY_WARNINGS, capture_output=True, text=True, check=False)
                self.assertEqual(run.returncode, 0, run.stderr)
                warnings = re.findall(r" warning: (.*)", run.stderr)
                self.assertEqual(len(warnings), 4, run.stderr)
                for sentence in ("a view as its parameter dangles", "on_stop cannot be a coroutine",
                                 "the Reply in ask<Reply>() differs", "answers its request at the first co_await"):
                    self.assertIn(sentence, "\n".join(warnings))

    @needs_prefix(*ONE_USER, "--mount")
    def test_fetch_content_names_all_missing_libraries_in_one_message(self) -> None:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (folder / "CMakeLists.txt").write_text(
            "cmake_minimum_required(VERSION 4.4)\nproject(shop LANGUAGES CXX)\ninclude(FetchContent)\n"
            f'FetchContent_Declare(muster SOURCE_DIR "{SOURCE}")\nFetchContent_MakeAvailable(muster)\n')
        # In a mount namespace of its own, the machine has neither of the two libraries.
        hidden = ("/usr/include/boost", "/usr/include/fmt", "/usr/lib/*/cmake", "/usr/share/cmake")
        mounts = "".join(f"mount -t tmpfs none {path} && " for pattern in hidden for path in glob.glob(pattern))
        script = mounts + "env -u Boost_ROOT -u CPLUS_INCLUDE_PATH cmake -S . -B build -G Ninja"
        run = subprocess.run([*ONE_USER, "--mount", "sh", "-c", script], cwd=folder,
                             capture_output=True, text=True, check=False)
        self.assertEqual(re.findall("CMake (Error|Warning)", run.stderr), ["Error"], run.stderr)
        self.assertRegex(run.stderr, r"apt install libboost(1\.81)?-dev libfmt-dev\n")

    def test_cmake_names_another_version_of_ice_and_can_still_configure_the_library(self) -> None:
        for version, header in (("3.6.5", "IceUtil/Config.h"), ("3.8.0", "Ice/Config.h")):
            folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
            for name, text in (("Ice/Ice.h", ""), (header, f'#define ICE_STRING_VERSION "{version}" // "A.B.C"\n')):
                (folder / "include" / name).parent.mkdir(parents=True, exist_ok=True)
                (folder / "include" / name).write_text(text)
            cmake = ["cmake", "-S", SOURCE, "-B", folder / "build", "-G", "Ninja", f"-DCMAKE_PREFIX_PATH={folder}"]
            run = subprocess.run(cmake, capture_output=True, text=True, check=False)
            self.assertIn(f"The registry needs Ice 3.7 to build, but {folder}/include has Ice {version}.",
                          " ".join(run.stderr.split()))
            output = subprocess.check_output([*cmake, "-DMUSTER_REGISTRY=OFF"], text=True)
            self.assertIn("but not muster::runtime", output)


if __name__ == "__main__":
    unittest.main()

"""For common mistakes with requests, entities and coroutines, the compiler's error or warning is a plain sentence."""

import itertools
import os
import pathlib
import re
import subprocess
import unittest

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

void temporary(context& self, muster::actor_ref<quote> to) { co_await self.ask(to, quote{"tea"}, {}); }
void in_braces(context&, muster::awaitable<std::string> article) { quote request{co_await article}; }
void by_reference(context&, const quote&) { co_return; }
void captures(context& self, int number) { auto call = self.run_blocking([&] { return number; }); }
"""


class CompilerMessages(unittest.TestCase):
    def assert_errors(self, program: str, *patterns: str) -> None:
        """Each pattern matches one error, and there is no other. A program has several mistakes, to save time."""
        command = [os.environ["MUSTER_CXX"], "-std=c++20", "-DICE_CPP11_MAPPING", f"-I{SOURCE}", "-fsyntax-only"]
        output = subprocess.run([*command, "-x", "c++", "-"], input=program, capture_output=True, text=True,
                                check=False).stderr
        errors = re.findall(r" error: (.*)", output)
        self.assertEqual(len(errors), len(patterns), output)
        for pattern in patterns:
            self.assertEqual(sum(bool(re.search(pattern, error)) for error in errors), 1, f"{pattern}\n{output}")

    def test_a_reply_without_a_name_compiles_with_a_warning_even_from_system_headers(self) -> None:
        for compiler, include in itertools.product((os.environ["MUSTER_CXX"], "clang++"), ("-I", "-isystem")):
            with self.subTest(compiler=compiler, include=include):
                command = [compiler, "-std=c++20", "-pedantic-errors", include, str(SOURCE), "-fsyntax-only"]
                run = subprocess.run([*command, "-x", "c++", "-"], input=UNNAMED_REPLIES, capture_output=True,
                                     text=True, check=False)
                self.assertEqual(run.returncode, 0, run.stderr)
                warnings = re.findall(r" warning: (.*)", run.stderr)
                self.assertEqual(len(warnings), 2, run.stderr)
                for reply in ("receipt", "invoice"):
                    pattern = f"{reply}.* is deprecated: .*give that type a message_name.*-Wdeprecated-declarations"
                    self.assertRegex("\n".join(warnings), pattern)

    def test_an_entity_without_its_key(self) -> None:
        self.assert_errors(PLACEMENT, "an entity's constructor must take its key")

    def test_temporaries_references_and_captures_in_coroutines(self) -> None:
        self.assert_errors(COROUTINES, "co_await takes a variable", "conver.*void",
                           "must take all parameters after the context by value", "so it cannot capture")


if __name__ == "__main__":
    unittest.main()

"""Common mistakes with requests, entities and coroutines do not compile, and the error is a plain sentence."""

import os
import pathlib
import re
import subprocess
import unittest

SOURCE = pathlib.Path(__file__).resolve().parents[2]

PLACEMENT = """
#include "muster/placement/entities.hpp"
struct receipt { int number; };
template <typename Reply>
struct order { static constexpr std::string_view message_name = "order"; muster::actor_ref<Reply> reply_to; };
struct cart : muster::actor<order<int>> { explicit cart(int) {} void receive(context&, order<int>) override {} };

void unnamed_reply(muster::actor_system& system) { muster::entities<order<receipt>>{system, nullptr, "cart"}; }
void allowed() { muster::message::require_sendable<order<std::variant<receipt, int>>>(); }
void no_key(const muster::entities<order<int>>& carts) { carts.host<cart>(1); }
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

    def test_a_reply_without_a_name_and_an_entity_without_its_key(self) -> None:
        self.assert_errors(PLACEMENT, "the type of this request's reply_to has no message_name",
                           "an entity's constructor must take its key")

    def test_temporaries_references_and_captures_in_coroutines(self) -> None:
        self.assert_errors(COROUTINES, "co_await takes a variable", "conver.*void",
                           "must take all parameters after the context by value", "so it cannot capture")


if __name__ == "__main__":
    unittest.main()

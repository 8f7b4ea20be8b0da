"""The library in a program with shared libraries, and in a project that brings its own dependencies."""

import json
import unittest

from support.installed import CFLAGS, LIBS, InstalledTest

# MEMBER differs between the program and its library.
MESSAGES = """#include <muster/muster.hpp>
struct greet { static constexpr std::string_view message_name = "greet"; using reply = std::string; std::string who; };
struct namesake { static constexpr std::string_view message_name = "namesake"; MEMBER value; };
namespace { struct unshared { int value; }; }
const muster::cluster_key<greet> greeters{"greeters"};
const muster::cluster_key<namesake> namesakes{"namesakes"};
[[gnu::visibility("default")]] std::string greet_world(muster::node& node);
[[gnu::visibility("default")]] bool is_mistaken(muster::node& node, const muster::any_ref& actor);
"""
PART = """#include "messages.hpp"
std::string greet_world(muster::node& node) {
  const auto answer = node.service(greeters).ask(greet{"world"}, std::chrono::seconds{30}).get();
  return answer ? *answer : answer.error().message;
}
bool is_mistaken(muster::node& node, const muster::any_ref& actor) {
  return node.system().resolve<namesake>(actor.address()) || node.system().resolve<unshared>(actor.address());
}
"""
MAIN = """#include "messages.hpp"
int main() {
  muster::node node;
  node.offer(greeters, [](const greet& request) { return "Hello, " + request.who; });
  fmt::print("{} {} {}", greet_world(node), is_mistaken(node, node.spawn<namesake>("a", [](namesake) {})),
             is_mistaken(node, node.spawn<unshared>("b", [](unshared) {})));
}
"""

PROJECT = """cmake_minimum_required(VERSION 4.4)
project(shop CXX)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
{}
file(WRITE shop.cpp "")
add_executable(shop shop.cpp)
target_link_libraries(shop muster::actors)
"""
OWN_TARGETS = """foreach(name fmt::fmt Boost::headers Boost::pfr)
  string(REPLACE "::" "_" own ${name})
  add_library(${own} INTERFACE)
  add_library(${name} ALIAS ${own})
  target_compile_definitions(${own} INTERFACE OWN_${own})
endforeach()
set(CMAKE_DISABLE_FIND_PACKAGE_fmt ON)
set(CMAKE_DISABLE_FIND_PACKAGE_Boost ON)
add_subdirectory($ENV{SOURCES} muster)
"""


class EmbeddingTest(InstalledTest):
    def test_a_library_with_hidden_symbols_reaches_the_actors_and_mistakes_no_type(self):
        for name, text in (("messages.hpp", MESSAGES), ("part.cpp", PART), ("main.cpp", MAIN)):
            self.write(name, text)
        compiler = f"$MUSTER_CXX -fvisibility=hidden -fvisibility-inlines-hidden {CFLAGS}"
        self.shell(f"{compiler} -DMEMBER=float -shared -fPIC part.cpp -o libpart.so {LIBS}")
        self.shell(f"{compiler} -DMEMBER=int main.cpp ./libpart.so {LIBS}")
        self.assertEqual(self.shell("./a.out"), "Hello, world false false")

    def compile_command(self, name, lines, options=""):
        """How the project would compile its own source."""
        self.write(f"{name}/CMakeLists.txt", PROJECT.format(lines))
        self.shell(f"cmake -G Ninja -S {name} -B {name}/build -DCMAKE_CXX_COMPILER=$MUSTER_CXX {options}")
        [entry] = json.loads((self.folder / name / "build/compile_commands.json").read_text())
        return entry["command"]

    def test_the_targets_of_a_parent_project_are_not_called_missing(self):
        command = self.compile_command("parent", OWN_TARGETS)
        for name in ("fmt_fmt", "Boost_headers", "Boost_pfr"):
            self.assertIn(f"-DOWN_{name}", command)


if __name__ == "__main__":
    unittest.main()

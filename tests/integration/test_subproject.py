"""Muster inside another CMake project. Only the needed libraries are built, and that project keeps its settings."""

import json
import os
import shutil
import subprocess
import unittest

SOURCES = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

PROJECT = """cmake_minimum_required(VERSION 4.4)
project(shop LANGUAGES CXX)
include(CTest)

function(remember into)
  get_cmake_property(names VARIABLES)
  list(FILTER names INCLUDE REGEX "^(CMAKE|CPACK|BUILD)_")
  # Ignore variables that depend on the current command, and those that FindThreads sets.
  # Muster cannot avoid FindThreads, because its libraries link Threads::Threads.
  list(FILTER names EXCLUDE REGEX "^CMAKE_(CURRENT_FUNCTION.*|CURRENT_LIST_.*|HAVE_.*|THREAD_.*)$")
  list(FILTER names EXCLUDE REGEX "^CMAKE_(USE_.*THREADS.*|FIND_.*)$")
  set(all "")
  foreach(name IN LISTS names)
    string(APPEND all "${name}=${${name}}\\n")
  endforeach()
  foreach(property COMPILE_OPTIONS COMPILE_DEFINITIONS INCLUDE_DIRECTORIES LINK_OPTIONS LINK_DIRECTORIES)
    get_directory_property(value ${property})
    string(APPEND all "${property}=${value}\\n")
  endforeach()
  file(WRITE ${PROJECT_BINARY_DIR}/${into} "${all}")
endfunction()

include(FetchContent)
FetchContent_Declare(muster GIT_REPOSITORY "${MUSTER_URL}" GIT_TAG main)
remember(settings-before)
FetchContent_MakeAvailable(muster)
remember(settings-after)

add_executable(shop shop.cpp)
target_link_libraries(shop PRIVATE
    muster::runtime muster::message muster::receptionist muster::placement muster::routing)
install(TARGETS shop)
add_test(NAME shop COMMAND shop)
"""

PROGRAM = """#include <future>
#include <iostream>
#include <string>

#include "muster/muster.hpp"

struct question {
  static constexpr std::string_view message_name = "shop.question";
  std::string text;
  muster::actor_ref<std::string> reply_to;
};

int main() {
  const auto pool = muster::os::actor_pool::make({}).value();
  muster::actor_system system{"shop", {.runs_on = pool}};
  const auto cluster = muster::cluster::join(system, {.name = "anna"});
  const muster::service_key<question> key{"till"};
  const auto services = muster::receptionist::start(system, cluster);
  services.tell(muster::receptionist::register_{
      key, system.spawn<question>("till", [](const question& request) {
        request.reply_to.tell(request.text + ", says anna");
      })});

  std::promise<std::string> answer;
  const auto asker = system.spawn<std::string>("asker", [&](const std::string& text) { answer.set_value(text); });
  using questions = muster::listing<question>;
  const auto found = system.spawn<questions>("found", [&](auto& self, const questions& now) {
    if (now.refs.empty()) return;
    now.refs[0].tell({"hello", asker});
    self.stop();
  });
  services.tell(muster::receptionist::subscribe{key, found});
  std::cout << answer.get_future().get() << std::endl;
}
"""


def run(*command, timeout=60):
    result = subprocess.run(command, capture_output=True, text=True, timeout=timeout, check=False)
    if result.returncode != 0:
        raise AssertionError(f"{' '.join(command)}\n{result.stdout[-4000:]}\n{result.stderr[-4000:]}")
    return result.stdout


def commit_sources(repository: str) -> str:
    """Commits the current working tree to a new repository, and returns its URL."""
    run("git", "init", "--quiet", "--bare", "--initial-branch=main", repository)
    git = ("git", "-C", SOURCES, f"--git-dir={repository}", f"--work-tree={SOURCES}",
           "-c", "user.name=test", "-c", "user.email=test@example.invalid")
    run(*git, "add", "--all")
    run(*git, "commit", "--quiet", "--no-verify", "--no-gpg-sign", "--message=Muster")
    return f"file://{repository}"


class SubprojectTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        # Use a fixed path instead of a temporary folder, so that ccache can reuse the results of earlier runs.
        cls.folder = os.path.join(os.environ["MUSTER_BUILD"], "subproject")
        shutil.rmtree(cls.folder, ignore_errors=True)
        os.mkdir(cls.folder)
        cls.addClassCleanup(shutil.rmtree, cls.folder)
        cls.build = os.path.join(cls.folder, "build")
        for name, text in (("CMakeLists.txt", PROJECT), ("shop.cpp", PROGRAM)):
            with open(os.path.join(cls.folder, name), "w", encoding="utf-8") as file:
                file.write(text)
        url = commit_sources(os.path.join(cls.folder, "muster.git"))
        # Hide the packages that only the registry needs.
        disable_package_options = [f"-DCMAKE_DISABLE_FIND_PACKAGE_{name}=ON"
                                   for name in ("spdlog", "EXPAT")]
        launcher = ["-DCMAKE_CXX_COMPILER_LAUNCHER=ccache"] if shutil.which("ccache") else []
        run("cmake", "-S", cls.folder, "-B", cls.build, "-G", "Ninja", f"-DMUSTER_URL={url}",
            f"-DCMAKE_CXX_COMPILER={os.environ['MUSTER_CXX']}", *launcher, *disable_package_options)

    def test_a_program_that_links_muster_joins_a_cluster_and_the_registry_is_not_built(self):
        run("cmake", "--build", self.build, timeout=850)
        self.assertEqual(run(os.path.join(self.build, "shop")), "hello, says anna\n")
        libraries = {name for _, _, names in os.walk(self.build) for name in names if name.endswith(".a")}
        self.assertIn("libmuster_ice_runtime.a", libraries)
        registry_libraries = {name for name in libraries
                              if any(part in name for part in ("registry", "catalog", "locate"))}
        self.assertEqual(registry_libraries, set())
        run("cmake", "--install", self.build, "--prefix", os.path.join(self.folder, "installed"))
        installed = [os.path.join(folder, name) for folder, _, names in os.walk(os.path.join(self.folder, "installed"))
                     for name in names]
        self.assertEqual(installed, [os.path.join(self.folder, "installed", "bin", "shop")])

    def test_muster_changes_none_of_the_projects_targets_tests_and_settings(self):
        query = run("ninja", "-C", self.build, "-t", "query", "all")
        self.assertEqual(query.split("input: phony\n")[1].split("outputs:")[0].split(), ["shop"])
        tests = json.loads(run("ctest", "--test-dir", self.build, "--show-only=json-v1"))["tests"]
        self.assertEqual([test["name"] for test in tests], ["shop"])
        settings = []
        for name in ("settings-before", "settings-after"):
            with open(os.path.join(self.build, name), encoding="utf-8") as file:
                settings.append(file.read().splitlines())
        self.assertEqual(*settings)


if __name__ == "__main__":
    unittest.main()

"""`cmake --install` installs the headers that the manual names. The names in library_names.txt and the examples in
the headers' comments compile against the installed files."""

import glob
import os
import re
import subprocess
import tempfile
import unittest

SOURCES = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
# These test headers are installed, because users need them for their own tests.
PUBLIC_TEST_HEADERS = {"actor/test_system.hpp", "cluster/test_transport.hpp"}
# The manual or an example includes these, although the class reference does not list them.
FURTHER_HEADERS = {"muster/muster.hpp", "muster/actor/test_system.hpp", "muster/os/entropy.hpp"}

# Some headers have examples in their comments. These strings declare the names that the examples use.
API = """struct api_message { static constexpr std::string_view message_name = "shop.api"; std::string path; };
class api_actor : public muster::actor<api_message> { public: void receive(context&, api_message) override {} };
"""
MONEY = """class money {
 public:
  explicit money(std::uint64_t cents) : cents_{cents} {}
  std::uint64_t cents() const { return cents_; }
 private:
  std::uint64_t cents_;
};
"""
JOB = """struct job { static constexpr std::string_view message_name = "shop.job"; std::string user; };
void f(const muster::receptionist::handle& receptionist, const muster::service_key<job>& worker_key) {
"""
REGISTRATION = """using namespace muster::receptionist;
void f(const handle& receptionist, const muster::service_key<api_message>& api_key,
       const muster::actor_ref<api_message>& api) {
"""
PLACEMENT = """struct add_item { static constexpr std::string_view message_name = "shop.add"; std::string name; };
using cart_message = add_item;
using ticket_request = add_item;
struct cart : muster::actor<add_item> { cart(auto...) {} void receive(context&, add_item) override {} };
using ticket_office = cart;
void f(muster::actor_system& system, std::shared_ptr<muster::cluster::node> cluster, int database, std::string reply_to,
       const muster::node& node,
       muster::receptionist::handle services, muster::cluster_key<ticket_request> ticket_key) {
"""
# For each header, the code to put before and after its examples so that they compile. In the header, the lines of an
# example begin with "///     ".
EXAMPLE_CONTEXT = {
    "placement/entities.hpp": (f"namespace p {{ {PLACEMENT}", "} }"),
    "placement/singleton.hpp": (f"namespace q {{ {PLACEMENT}", "} }"),
    "actor/message_name.hpp": ("", ""),
    "message/codec.hpp": (MONEY, ""),
    "actor/actor_system.hpp": (f"namespace a {{ {API} void f() {{", "} }"),
    "actor/test_system.hpp": (f"namespace b {{ {API} using muster::testing::test_system; void f() {{", "} }"),
    "runtime/join.hpp": ("namespace c { void f() {", "} }"),
    "receptionist/service_key.hpp": (f"namespace d {{ {API}", "}"),
    "receptionist/options.hpp": ("namespace e { using namespace muster; void f(actor_system& system) {", "} }"),
    "receptionist/messages.hpp": (f"namespace g {{ {API} {REGISTRATION}", "} }"),
    "receptionist/group_router.hpp": (f"namespace h {{ {JOB}", "} }"),
}

ARBITER_USER = """#include <muster/muster.hpp>
int main() {
  muster::actor_system system{"shop", {.runs_on = muster::os::actor_pool::make({}).value()}};
  fmt::print("{}", muster::cluster::try_join(system, {.arbiter = {.kind = "etcd"}}).error().message);
}
"""
ARBITER_USER_BUILD = """cmake_minimum_required(VERSION 4.4)
project(user CXX)
find_package(muster REQUIRED COMPONENTS arbiter registry)
find_package(PkgConfig REQUIRED)
pkg_check_modules(MODULE REQUIRED muster-arbiter)
add_library(main OBJECT main.cpp)
target_link_libraries(main muster::runtime)
foreach(program without with_cmake with_pkg_config)
  add_executable(${program} $<TARGET_OBJECTS:main>)
endforeach()
target_link_libraries(without muster::runtime muster::message muster::receptionist muster::placement muster::routing)
target_link_libraries(with_cmake muster::runtime muster::arbiter)
target_link_libraries(with_pkg_config ${MODULE_LDFLAGS})
"""


def read(*path):
    with open(os.path.join(*path), encoding="utf-8") as file:
        return file.read()


def public_names():
    """Yields the qualified names and the headers of each line in library_names.txt."""
    for headers, names in re.findall(r"^([^#\n]+): (.*)", read(SOURCES, "tests/integration/library_names.txt"), re.M):
        yield names.split(), headers.split()


class InstallTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.prefix = cls.enterClassContext(tempfile.TemporaryDirectory(prefix="muster-install-"))
        subprocess.run(["cmake", "--install", os.environ["MUSTER_BUILD"], "--prefix", cls.prefix, "--component", "dev"],
                       check=True, capture_output=True, text=True, timeout=300)
        cls.headers = os.path.join(cls.prefix, "include", "muster")

    def compile(self, text):
        result = subprocess.run([os.environ["MUSTER_CXX"], "-std=c++23", "-fsyntax-only", "-x", "c++", "-I",
                                 os.path.dirname(self.headers), "-"], input=text, capture_output=True, text=True,
                                timeout=600, check=False)
        self.assertEqual(result.returncode, 0, text + result.stderr[:4000])

    def test_headers_that_the_guides_name_are_installed_and_internal_test_headers_are_not(self):
        # A link to a source file for further reading does not tell users to include it.
        named_headers = {header for folder in ("guide", "reference")
                         for page in glob.glob(os.path.join(SOURCES, "docs", folder, "*.md"))
                         for header in re.findall(r"(?<!/)muster/([a-z_/]+\.hpp)", read(page))}
        self.assertIn("actor/test_system.hpp", named_headers)
        for header in named_headers:
            self.assertTrue(os.path.exists(os.path.join(self.headers, header)), header)
        test_headers = {os.path.relpath(os.path.join(folder, name), self.headers)
                        for folder, _, names in os.walk(self.headers) for name in names
                        if name.startswith("test_") or ".test." in name}
        self.assertEqual(test_headers, PUBLIC_TEST_HEADERS)

    def test_names_in_the_reference_compile_against_the_installed_headers(self):
        text = ""
        # For each line of the list, include its headers and then use its names. Include muster.hpp only afterwards:
        # it declares nearly all names, so the test would pass even if a line named the wrong header.
        for names, headers in public_names():
            text += "".join(f"#include <muster/{header}>\n" for header in headers)
            text += "".join(f"namespace uses_{name.replace('::', '_')} {{ using {name}; }}\n" for name in names)
        self.assertIn("using muster::cluster::try_join;", text)
        text += "#include <muster/muster.hpp>\n"
        self.compile(text)

    def test_the_setting_of_an_arbiter_works_only_if_the_program_links_the_arbiter(self):
        folder = self.enterContext(tempfile.TemporaryDirectory(prefix="muster-arbiter-user-"))
        for name, text in (("main.cpp", ARBITER_USER), ("CMakeLists.txt", ARBITER_USER_BUILD)):
            with open(os.path.join(folder, name), "w", encoding="utf-8") as file:
                file.write(text)

        def run(*command):
            result = subprocess.run(command, cwd=folder, capture_output=True, text=True, timeout=600, check=False)
            self.assertEqual(result.returncode, 0, result.stdout + result.stderr)
            return result.stdout

        run("cmake", ".", "-G", "Ninja", f"-DCMAKE_PREFIX_PATH={self.prefix}",
            f"-DCMAKE_CXX_COMPILER={os.environ['MUSTER_CXX']}")
        run("ninja")
        self.assertIn("does not link muster::arbiter", run("./without"))
        for program in ("./with_cmake", "./with_pkg_config"):
            self.assertIn("the arbiter etcd needs endpoints", run(program))

    def test_each_pkg_config_module_links_with_the_command_of_the_manual(self):
        [command] = re.findall(r"`(g\+\+ .*pkg-config.*)`", read(SOURCES, "docs/guide/receptionist.md"))
        [modules] = glob.glob(os.path.join(self.prefix, "**/pkgconfig"), recursive=True)
        folder = self.enterContext(tempfile.TemporaryDirectory(prefix="muster-pkg-config-"))
        with open(os.path.join(folder, "greeter.cpp"), "w", encoding="utf-8") as file:
            file.write("#include <muster/base/error.hpp>\n"
                       "int main() { return to_string(muster::errc::timed_out).empty(); }")
        self.assertEqual(len(os.listdir(modules)), 5)
        for module in (name.removesuffix(".pc") for name in os.listdir(modules)):
            # All objects of the module are linked, so that it must name each library that one of them needs.
            whole = f"-Wl,--whole-archive $(pkg-config --libs {module} | grep -oE -- '-(L\\S+|lmuster\\w+)' | sort -u)"
            line = command.replace("muster-actors", module).replace("-o ", f"{whole} -Wl,--no-whole-archive -o ")
            result = subprocess.run(f"{line} && ./greeter", shell=True, cwd=folder, capture_output=True, text=True,
                                    env={**os.environ, "PKG_CONFIG_PATH": modules}, timeout=600, check=False)
            self.assertEqual(result.returncode, 0, f"{line}\n{result.stderr[:4000]}")

    def test_the_library_links_into_a_shared_library(self):
        [modules] = glob.glob(os.path.join(self.prefix, "**/pkgconfig"), recursive=True)
        folder = self.enterContext(tempfile.TemporaryDirectory(prefix="muster-shared-"))
        sources = {"plugin.cpp": """#include <muster/muster.hpp>
                       struct twice { using reply = int; int number; };
                       int answer() {
                         muster::node node;
                         const muster::service_key<twice> key{"twice"};
                         node.offer(key, [](twice wanted) { return 2 * wanted.number; });
                         return node.service(key).ask(twice{21}).get().value();
                       }""",
                   "main.cpp": "int answer(); int main() { return answer() != 42; }"}
        for name, text in sources.items():
            with open(os.path.join(folder, name), "w", encoding="utf-8") as file:
                file.write(text)
        line = ("$MUSTER_CXX -std=c++23 -shared -fPIC plugin.cpp -o libplugin.so -Wl,--no-undefined "
                "$(pkg-config --cflags --libs --static muster-actors) && "
                "$MUSTER_CXX main.cpp ./libplugin.so && ./a.out")
        result = subprocess.run(line, shell=True, cwd=folder, capture_output=True, text=True,
                                env={**os.environ, "PKG_CONFIG_PATH": modules}, timeout=600, check=False)
        self.assertEqual(result.returncode, 0, result.stderr[:4000])

    def test_a_new_internal_header_is_installed_only_if_an_installed_one_includes_it(self):
        installed = {os.path.relpath(path, os.path.dirname(self.headers))
                     for path in glob.glob(os.path.join(self.headers, "**/*.h*"), recursive=True)}
        included = {name for header in installed
                    for name in re.findall(r'#include "(muster/.*)"', read(self.prefix, "include", header))}
        named = set(re.findall(r"muster/\S+\.hpp", read(SOURCES, "docs/Doxyfile")))
        self.assertEqual(installed, included | named | FURTHER_HEADERS)

    def test_a_message_may_have_a_nested_type_reply_with_a_c_array(self):
        self.compile("""#include <muster/muster.hpp>
            template <std::size_t Size>
            struct ping {
              static constexpr std::string_view message_name = "ping";
              struct reply { int code; char text[Size]; std::string more; };
              int number;
            };
            template <typename Ping>
            void use(muster::node& node) {
              const muster::cluster_key<Ping> key{"ping"};
              const auto actor = node.system().template spawn<Ping>("ping", [](const Ping&) {});
              node.receptionist().tell(muster::receptionist::register_{key, actor});
            }
            void f(muster::node& node) { use<ping<1>>(node); use<ping<16>>(node); use<ping<4096>>(node); }
        """)

    def test_muster_hpp_includes_the_standard_and_fmt_headers_that_programs_rely_on(self):
        self.compile("#include <muster/muster.hpp>\n"
                     "std::jthread thread; std::promise<int> promise; std::condition_variable condition;\n"
                     "std::map<int, int> map; std::set<int> set; std::vector<int> vector;\n"
                     'std::string text = fmt::format("{}", fmt::join(vector, ","));\n')

    def test_examples_in_header_comments_compile_against_the_installed_headers(self):
        text = "#include <muster/muster.hpp>\n" + "".join(f"#include <muster/{header}>\n" for header in EXAMPLE_CONTEXT)
        for header, (before, after) in EXAMPLE_CONTEXT.items():
            code = "\n".join(re.findall(r"^ *///     (.*)$", read(self.headers, header), re.MULTILINE))
            self.assertNotEqual(code, "", header)
            text += f'{before}\n# 1 "{header}"\n{code.replace("...", "")}\n{after}\n'
        self.compile(text)


if __name__ == "__main__":
    unittest.main()

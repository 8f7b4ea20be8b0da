"""Programs with other libraries, their own operators or unusual flags work with the installed library."""

import os
import re
import subprocess
import tempfile
import unittest
from pathlib import Path

from support.compilers import CLANG

SOURCES = Path(__file__).resolve().parents[2]

PRELUDE = r"""
#include <iostream>
#include "muster/muster.hpp"
using namespace std::chrono_literals;
#define NAMED(name) static constexpr std::string_view message_name = name

template <typename Request>
void echo_between_nodes(std::initializer_list<Request> requests, auto to_text) {
  const muster::cluster_key<Request> key{"echo"};
  const muster::node server;
  const muster::node caller{{.seeds = {server.address()}}};
  server.offer(key, [](const Request& request) { return request.body; });
  for (const Request& request : requests) {
    for (const muster::node* from : {&server, &caller}) {
      const auto answer = from->service(key).ask(request, 60s).get();
      std::cout << (answer ? to_text(*answer) : answer.error().message) << "\n";
    }
  }
}
"""

WITH_RECIPES = r"""
#include <google/protobuf/wrappers.pb.h>
using nlohmann::json;
struct document { NAMED("document"); using reply = json; json body; };
struct label { NAMED("label"); using reply = google::protobuf::StringValue; reply body; };
int main() {
  echo_between_nodes<document>({{R"({"a":1})"_json}, {R"({"a":null})"_json}, {"[[],1.5]"_json}, {"null"_json}},
                               [](const json& body) { return body.dump(); });
  label tea;
  tea.body.set_value("tea");
  echo_between_nodes({tea}, [](const label::reply& body) { return body.value(); });
}
"""

WITHOUT_CODECS = r"""
#include <nlohmann/json.hpp>
#include "muster/placement/entities.hpp"
using nlohmann::json;
struct document { NAMED("document"); using reply = json; json body; };
struct sum { NAMED("sum"); __int128 cents; };
const muster::cluster_key<sum> sums{"sums"};
static_assert(!muster::sendable<document> && !muster::sendable<sum>);
static_assert(!muster::message::serialisable<nlohmann::ordered_json> && !muster::message::serialisable<json::array_t>);
struct file : muster::actor_of<document> {
  explicit file(std::string) {}
  json receive(document stored) { return stored.body; }
};
int main() {
  const document sent{R"({"a":1})"_json};
  echo_between_nodes({sent}, [](const json& body) { return body.dump(); });

  const muster::node host;
  const muster::node caller{{.seeds = {host.address()}}};
  for (const muster::node* from : {&host, &caller}) {
    const muster::entities<document> files{from->system(), from->cluster(), "files"};
    if (from == &host) files.host<file>();
    const auto answer = from->system().ask(files.ref("a"), sent, 60s).get();
    std::cout << (answer ? answer->dump() : answer.error().message) << "\n";
  }
  host.spawn<json>("", [](const json& body) { std::cout << body << "\n"; }).tell(sent.body);
}
"""

OWN_PRINTING = r"""
namespace receptionist = muster::receptionist;
std::ostream& operator<<(std::ostream& out, const muster::any_ref&) { return out << "ref "; }
template <typename Stream> Stream& operator<<(Stream& out, receptionist::rejection) { out << "reason "; return out; }
std::ostream& operator<<(std::ostream& out, std::byte) { return out; }
template <> struct muster::codec<std::byte> { static void sees_global_operators() { std::cout << std::byte{}; } };
namespace muster {
inline std::ostream& operator<<(std::ostream& out, const error&) { return out << "error "; }
template <typename T> std::ostream& operator<<(std::ostream& out, const service_key<T>&) { return out << "key "; }
}
template <> struct fmt::formatter<receptionist::rejection> : fmt::formatter<int> {
  auto format(receptionist::rejection, auto& context) const { return fmt::formatter<int>::format(1, context); }
};
template <std::same_as<receptionist::refusal> Enum> struct fmt::formatter<Enum> : fmt::formatter<int> {
  auto format(Enum, auto& context) const { return fmt::formatter<int>::format(2, context); }
};
int main() {
  std::cout << muster::error{} << muster::actor_ref<int>{} << muster::cluster_key<int>{"k"}
            << receptionist::rejection{} << fmt::format("{} {}", receptionist::rejection{}, receptionist::refusal{});
}
"""

EMPTY_PROGRAM = '#include "muster/actor/actor_system.hpp"\nint main() {}'
NEEDS_CODEC = ".*cannot be sent to .* needs a muster::codec\n"


class UserProgramsTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="muster-programs-")))
        subprocess.run(["cmake", "--install", os.environ["MUSTER_BUILD"], "--prefix", cls.folder, "--component", "dev"],
                       check=True, capture_output=True)
        [module] = cls.folder.rglob("muster-actors.pc")
        cls.flags = subprocess.check_output(["pkg-config", "--cflags", "--libs", "--static", module], text=True).split()

    def run_command(self, *command, status=0):
        result = subprocess.run(command, cwd=self.folder, capture_output=True, text=True, timeout=600, check=False)
        self.assertEqual(result.returncode, status, result.stderr[:6000])
        return result

    def build(self, source, *flags, compiler=(os.environ["MUSTER_CXX"],), status=0):
        """Returns the compiler's messages."""
        (self.folder / "main.cpp").write_text(source)
        return self.run_command(*compiler, "main.cpp", "-o", "main", *self.flags, *flags, status=status).stderr

    def test_json_and_protobuf_arrive_equal_with_the_codecs_of_the_guide(self):
        guide = (SOURCES / "docs/guide/clusters.md").read_text("utf-8")
        recipes = re.findall(r"```cpp\n([^`]*muster::codec<[^`]*)```", guide)
        self.assertEqual(self.build(PRELUDE + "".join(recipes) + WITH_RECIPES, "-lprotobuf"), "")
        values = ('{"a":1}', '{"a":null}', "[[],1.5]", "null", "tea")
        self.assertEqual(self.run_command("./main").stdout, "".join(f"{value}\n" * 2 for value in values))

    def test_json_without_a_codec_warns_works_locally_and_does_not_crash_its_sender(self):
        # GCC warns only once for each line of a header, so it names one type at a time.
        for compiler, flags, names in ((CLANG, ["-fsyntax-only"], ("basic_json", "__int128")),
                                       ((os.environ["MUSTER_CXX"],), [], ("(basic_json|__int128)",))):
            messages = self.build(PRELUDE + WITHOUT_CODECS, "-std=gnu++23", "-isystem", "include", *flags,
                                  compiler=compiler)
            for name in names:
                self.assertRegex(messages, f"warning: .*{name}.*template <> struct muster::codec")
        local = re.escape('{"a":1}\n')
        self.assertRegex(self.run_command("./main").stdout, f"^{local}{NEEDS_CODEC}{local}{NEEDS_CODEC}{local}$")

    def test_a_program_keeps_its_own_operators_and_formatters(self):
        self.build(PRELUDE + OWN_PRINTING, "-fsyntax-only", compiler=CLANG)
        self.build(PRELUDE + OWN_PRINTING)
        self.assertEqual(self.run_command("./main").stdout, "error ref key reason 1 2")

    def test_a_flag_that_the_library_lacks_is_named_with_its_remedy(self):
        self.build(EMPTY_PROGRAM, "-Werror", "-fsanitize=thread", "-D_GLIBCXX_DEBUG")
        warnings = self.run_command("./main").stderr
        self.assertRegex(warnings, "^.*-fsanitize=thread.*FetchContent.*\n.*-D_GLIBCXX_DEBUG.*FetchContent.*\n$")
        self.assertIn("FetchContent", self.build(EMPTY_PROGRAM, "-D_GLIBCXX_USE_CXX11_ABI=0", status=1))


if __name__ == "__main__":
    unittest.main()

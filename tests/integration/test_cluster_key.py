"""A `cluster_key` compiles only for messages that can be sent to other nodes. Otherwise the error says why not."""

import os
import pathlib
import subprocess
import tempfile
import unittest

SOURCE = pathlib.Path(__file__).resolve().parents[2]

PROGRAM = """
#include "muster/receptionist/cluster_key.hpp"
{type}
inline const muster::cluster_key<message> key{{"service"}};
"""


def compile_key(message_type):
    return compile_program(PROGRAM.format(type=message_type))


def compile_program(source):
    """Returns the compiler's messages, which are empty if the program compiles."""
    with tempfile.TemporaryDirectory() as folder:
        program = pathlib.Path(folder, "program.cpp")
        program.write_text(source)
        result = subprocess.run(
            [os.environ["MUSTER_CXX"], "-std=c++23", "-DICE_CPP11_MAPPING", f"-I{SOURCE}", "-fsyntax-only", program],
            capture_output=True,
            text=True,
            check=False,
        )
        return result.stderr


class ClusterKey(unittest.TestCase):
    def test_a_named_message_with_sendable_members_compiles(self):
        errors = compile_key(
            """struct message {
                 static constexpr std::string_view message_name = "shop.api";
                 std::string path;
                 muster::actor_ref<int> reply_to;
               };"""
        )
        self.assertEqual(errors, "")

    def test_the_error_names_the_member_that_cannot_be_sent(self):
        errors = compile_key(
            """struct message {
                 static constexpr std::string_view message_name = "shop.api";
                 std::string path;
                 const char* buffer;
               };"""
        )
        self.assertIn("this member cannot be sent to another node", errors)
        self.assertIn("message::buffer", errors)

    def test_a_message_without_a_name_does_not_compile(self):
        self.assertIn("a message to other nodes needs a name", compile_key("struct message { int number; };"))

    def test_a_variant_that_other_nodes_would_not_find_gets_a_warning(self):
        output = compile_key("using message = std::variant<int, std::string>;")
        self.assertRegex(output, "warning: .*its std::variant has no name")
        self.assertNotIn("error:", output)


class TypeErrors(unittest.TestCase):
    def test_an_ask_without_a_reply_and_a_subscriber_of_the_wrong_type_each_get_one_sentence(self):
        output = compile_program("""
            #include "muster/muster.hpp"
            template <int> struct job {};
            template <int N> const muster::service_key<job<N>> key{"jobs"};
            template <typename T> concept can_be_asked = requires(muster::group_router<T> to) { to.ask(T{}); };
            static_assert(!can_be_asked<job<1>>);
            void call(muster::node& node, muster::actor_context<int>& self) {
              if (!node.service(key<1>).ask(job<1>{}).get()) return;
              node.system().ask(muster::actor_ref<job<2>>{}, job<2>{}, std::chrono::seconds{1}, [](auto) {});
              self.ask(muster::actor_ref<job<3>>{}, job<3>{});
              self.ask(node.service(key<4>), job<4>{});
              node.receptionist().tell(muster::receptionist::subscribe{key<1>, self.self()});
              node.receptionist().tell(muster::receptionist::find{key<1>, self.self()});
            }""")
        errors = [line for line in output.splitlines() if "error:" in line]
        self.assertEqual(len(errors), 6, output)
        self.assertEqual(output.count("the message has no `reply` type"), 4)
        self.assertEqual(output.count("// the actor must accept muster::listing<T>"), 2)


if __name__ == "__main__":
    unittest.main()

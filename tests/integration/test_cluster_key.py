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
    """Returns the compiler's messages, which are empty if the program compiles."""
    with tempfile.TemporaryDirectory() as folder:
        program = pathlib.Path(folder, "program.cpp")
        program.write_text(PROGRAM.format(type=message_type))
        result = subprocess.run(
            [os.environ["MUSTER_CXX"], "-std=c++20", "-DICE_CPP11_MAPPING", f"-I{SOURCE}", "-fsyntax-only", program],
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


if __name__ == "__main__":
    unittest.main()

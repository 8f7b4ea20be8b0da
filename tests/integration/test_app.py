"""Runs `muster app` against Muster's registry and against the stock one (Ice's own icegridregistry)."""

import json
import os
import subprocess
import unittest
from pathlib import Path
from typing import Any

from support.certificates import Authority
from support.grid import INSTANCE, MUSTER, WAIT_MAX_S
from support.ice_client import IceGrid
from support.nodes import NodeGrid

SAMPLES = Path(__file__).resolve().parent / "descriptors"
EVERYTHING_XML = str(SAMPLES / "everything.xml")
DEFAULTS = str(SAMPLES / "default_templates.xml")


def server(name: str, exe: str = "run", colour: str = "red", content: str = "") -> str:
    return f'<server id="{name}" exe="{exe}"><property name="Colour" value="{colour}"/>{content}</server>'


def to_comparable(value: Any) -> Any:
    """Converts a descriptor to lists and dictionaries, because `==` does not compare Ice class instances by value."""
    if isinstance(value, list):
        return [to_comparable(element) for element in value]
    if isinstance(value, dict):
        return {key: to_comparable(element) for key, element in value.items()}
    return {type(value).__name__: to_comparable(vars(value))} if hasattr(value, "__dict__") else value


class AppTest(unittest.TestCase):
    is_stock = False
    maxDiff = None

    def setUp(self) -> None:
        self.grid = self.enterContext(
            NodeGrid(self.is_stock, properties={"IceGrid.Registry.DefaultTemplates": DEFAULTS}))

    def write(self, name: str, *servers: str, head: str = "") -> str:
        """Writes an application with one node, and returns the file's name. `head` is XML to put before <node>."""
        Path(self.grid.directory, f"{name}.xml").write_text(
            f'<icegrid><application name="{name}">{head}<node name="n">\n{"".join(servers)}</node></application>'
            "</icegrid>")
        return f"{name}.xml"

    def app(self, *arguments: str, status: int = 0) -> subprocess.CompletedProcess[str]:
        locator = ["--locator", self.grid.locator] if self.grid.replicas else []
        result = subprocess.run([MUSTER, "app", *arguments, *locator], cwd=self.grid.directory, capture_output=True,
                                encoding="utf-8", timeout=WAIT_MAX_S, check=False)
        self.assertEqual(result.returncode, status, result.stdout + result.stderr)
        return result

    def results(self, *arguments: str) -> list[dict[str, Any]]:
        return json.loads(self.app(*arguments, "--json").stdout)["applications"]

    def refusal(self, *arguments: str) -> str:
        return self.app(*arguments, status=1).stderr


class WithoutARegistry(AppTest):
    def test_validate_reports_every_file(self) -> None:
        files = [self.write("Typo", "<sever/>"), self.write("Good", server("a")),
                 self.write("Undefined", server("a", exe="${where}")), "missing.xml"]
        result = self.app("validate", *files, status=1)
        self.assertEqual(result.stdout,
                         "Good.xml: application 'Good' is valid: 1 server on 1 node, 0 adapters, 0 replica groups\n")
        self.assertRegex(result.stderr, r"\Amuster app validate: error: Typo.xml:2:1: .*<sever>.*\n"
                                        r".*Undefined.xml:2:1: .*where.*\n.*missing.xml.*\n\Z")
        report = json.loads(self.app("validate", "--json", *files, status=1).stdout)
        self.assertEqual([entry["file"] for entry in report["applications"]], ["Good.xml"])
        self.assertEqual([entry["code"] for entry in report["errors"]], ["invalid_argument"] * 2 + ["not_found"])

    def test_errors_of_the_expansion_have_file_line_and_column(self) -> None:
        Path(self.grid.directory, "A.xml").write_text(
            '<icegrid><application name="A"><variable name="server"/>\n'
            '<replica-group id="good"/>\n<replica-group id="${group}"/>\n'
            '<node name="n" load-factor="heavy"><server id="good" exe="x"/><include file="part.xml"/>\n'
            '  <server-instance template="Missing"/></node></application></icegrid>')
        Path(self.grid.directory, "part.xml").write_text('<icegrid>\n <server id="s" exe="${exe}"/></icegrid>')
        self.assertRegex(self.app("validate", "A.xml", status=1).stderr,
                         "A.xml:1:10: .*reserved.*\n.*A.xml:3:1: .*group.*\n.*A.xml:4:1: .*heavy.*\n"
                         ".*part.xml:2:2: .*exe.*\n.*A.xml:5:3: .*Missing")

    def test_show_expands_templates_and_variables(self) -> None:
        # "debug" enables the XML inside each <target name="debug">, and "city=Graz" sets a variable.
        arguments = ("show", EVERYTHING_XML, "debug", "city=Graz", "--default-templates", DEFAULTS)
        servers = self.results(*arguments)[0]["servers"]
        self.assertEqual([servers["Desk"]["properties"][name] for name in ("City", "Debug", "Price")],
                         ["Graz", "1", "${literal}"])
        self.assertEqual(servers["North"]["services"]["Titles"]["adapters"]["Titles"]["id"], "North.Titles.Titles")
        self.assertEqual(servers["North"]["properties"]["Audit"], "${node.data}/servers/North/data/audit")
        text = self.app(*arguments).stdout
        self.assertIn("\n    Clock:\n      node: west\n      exe: clock\n      activation: manual\n", text)
        self.assertIn('\n        Unset: ""\n', text)

    def test_warnings_do_not_fail_a_file(self) -> None:
        file = self.write("A", server("a", content='<dbenv name="d"/><adapter name="H" replica-group="Elsewhere"/>'))
        result = self.app("validate", file, "debgu", "--json")  # "debgu" names a <target> that does not exist
        for cause in ("debgu", "dbenv", "Elsewhere"):
            self.assertRegex(result.stderr, f"warning: A.xml: .*{cause}")
        self.assertEqual(len(json.loads(result.stdout)["warnings"]), 3)

    def test_a_cycle_of_includes_is_detected_through_a_symlink(self) -> None:
        os.symlink(self.write("A", '<include file="./link.xml"/>'), Path(self.grid.directory, "link.xml"))
        self.assertIn("A.xml:2:1: the includes form a cycle: A.xml -> ./link.xml", self.refusal("validate", "A.xml"))

    def test_a_file_of_100_megabytes_is_refused(self) -> None:
        os.truncate(Path(self.grid.directory, self.write("A")), 100_000_000)
        self.assertIn("'A.xml' is larger than", self.refusal("validate", "A.xml"))

    def test_an_error_does_not_repeat_megabytes_of_proxy_options(self) -> None:
        head = f'<variable name="a" value="{"x" * 1000}"/><variable name="b" value="{"${a}" * 1000}"/>'
        for options in ("${b}", "'${b}", "-f '${b}"):
            stderr = self.refusal("validate", self.write(
                "A", head=f'{head}<replica-group id="G" proxy-options="{options}"/>'))
            self.assertLess(len(stderr), 1000)
            self.assertIn("replica group `G': invalid proxy options", stderr)

    def test_a_byte_order_mark_in_the_middle_of_a_file_is_reported(self) -> None:
        file = Path(self.grid.directory, self.write("A"))
        file.write_bytes(b"<!-- header -->\n\xef\xbb\xbf" + file.read_bytes())
        self.assertIn("A.xml:2:1: a byte order mark", self.refusal("validate", file.name))

    def test_errors_say_what_is_missing(self) -> None:
        self.assertIn("--default-templates FILE", self.refusal("validate", EVERYTHING_XML))
        self.assertIn("--locator", self.refusal("list"))
        self.assertIn("FILE is required", self.app("add", status=2).stderr)
        self.grid.add("Master")  # not started
        self.assertIn("the master cannot be reached", self.refusal("add", self.write("A")))


class WithARegistry(AppTest):
    def setUp(self) -> None:
        super().setUp()
        self.master = self.grid.add("Master").start()

    def revisions(self, *options: str) -> dict[str, int]:
        return {entry["name"]: entry["revision"] for entry in self.results("list", *options)}

    def test_an_application_is_added_updated_and_removed(self) -> None:
        file = self.write("A", server("a"))
        self.assertIn("does not exist", self.refusal("update", file))
        self.assertEqual(self.app("add", file, "-u", "ada").stdout, "application 'A' added\n  servers added: a\n")
        self.assertIn("already exists", self.refusal("add", file))
        self.app("update", self.write("A", server("a", exe="new")), "-u", "bob")
        description, = self.results("describe", "A")
        self.assertEqual([description[key] for key in ("created_by", "updated_by", "problems")], ["ada", "bob", []])
        self.assertEqual(self.grid.admin().getServerInfo("a").descriptor.exe, "new")
        self.assertRegex(self.app("list").stdout, r"\AA  revision 2 of \S+Z by bob: 1 server on 1 node")
        self.assertEqual([entry["outcome"] for entry in self.results("sync", file, self.write("B"))],
                         ["unchanged", "added"])
        self.app("remove", "A", "B")
        self.assertEqual(self.revisions(), {})
        for verb in ("describe", "remove"):
            self.assertIn("'A' does not exist", self.refusal(verb, "A"))

    def test_diff_and_dry_runs_show_the_effect_and_change_nothing(self) -> None:
        self.app("add", self.write("A", *map(server, ("same", "tuned", "rebuilt", "old"))))
        file = self.write("A", server("same"), server("tuned", colour="blue"), server("rebuilt", "run2"), server("new"))
        self.assertEqual(self.app("diff", file).stdout.splitlines(), [
            "application 'A' would be updated",
            "  servers added: new",
            "  servers removed, with their data: old",
            "  servers changed without a restart: tuned",
            "  servers restarted: rebuilt",
            "  servers left alone: same",
            "  ~ servers / tuned / properties / Colour: red -> blue",
            "  ~ servers / rebuilt / exe: run -> run2",
            "  - servers / old",
            "  + servers / new"])
        self.assertIn({"path": ["servers", "rebuilt", "exe"], "before": "run", "after": "run2"},
                      self.results("update", "--dry-run", file)[0]["changes"])
        self.assertEqual(len(self.results("remove", "--dry-run", "A")[0]["servers"]["removed"]), 4)
        self.app("add", "--dry-run", self.write("B"))
        self.assertEqual(self.revisions(), {"A": 1})

    def test_the_option_no_restart_refuses_an_update_and_names_the_servers_that_would_stop(self) -> None:
        self.app("add", self.write("A", server("a"), server("b"), server("c")))
        self.app("update", "--no-restart", self.write("A", server("a", colour="blue"), server("b"), server("c")))
        for verb in ("diff", "update"):
            self.assertIn("would stop b, c\n",
                          self.refusal(verb, "--no-restart", self.write("A", server("a"), server("b", exe="new"))))
        self.assertEqual(self.revisions(), {"A": 2})

    def test_a_change_that_only_adds_the_session_id_is_shown_and_needs_a_restart(self) -> None:
        def write(user: str) -> str:
            return self.write("A", f'<server id="a" exe="run" activation="session" user="{user}"/>')
        self.app("add", write(""))
        diff, = self.results("diff", write("${session.id}"))
        self.assertEqual(diff["servers"]["restarted"], ["a"])
        self.assertEqual(diff["changes"], [{"path": ["servers", "a", "user"], "before": "", "after": "${session.id}"}])

    def test_no_file_is_sent_if_one_of_them_has_a_conflict(self) -> None:
        self.app("add", self.write("A", server("taken")))
        files = self.write("B", server("b")), self.write("C", server("taken"))
        for verb in ("diff", "add"):
            self.assertRegex(self.refusal(verb, *files), "C.xml: .*taken")
        self.assertIn("more than once", self.refusal("sync", "B.xml", "B.xml"))
        self.assertEqual(self.revisions(), {"A": 1})

    def test_a_conflict_names_both_applications_and_the_node_server_and_adapter(self) -> None:
        adapter = '<adapter name="H" id="taken" endpoints="tcp"/>'
        self.app("add", self.write("A", server("a", content=adapter)))
        self.assertIn(
            "B.xml: application `B': node `n': server `b': adapter `taken' is already registered by application `A'",
            self.refusal("add", self.write("B", server("b", content=adapter))))

    def test_the_reason_is_shown_when_the_registry_refuses_a_change(self) -> None:
        self.grid.admin().addObjectWithType(self.grid.client().stringToProxy("taken@Adapter"), "::T")
        file = self.write("A", head='<replica-group id="G"><object identity="taken"/></replica-group>')
        self.assertRegex(self.refusal("add", file), "A.xml: .*taken")

    def test_patching_fails_only_if_a_server_would_get_files(self) -> None:
        # In IceGrid, patching copies the files of a <distrib> from IcePatch2 to servers. Muster does not support that.
        def add(name: str, source: str, uses_distrib: str) -> None:
            self.app("add", self.write(
                name, f'<server id="{name}" exe="run" application-distrib="{uses_distrib}"/>',
                head=f'<variable name="source" value="{source}"/><distrib icepatch="${{source}}"/>'))
        add("TurnedOff", "", "true")
        add("LeftOut", "IcePatch2/server", "false")
        add("Distributed", "IcePatch2/server", "true")
        for patch in (self.grid.admin().patchApplication, self.grid.admin().patchServer):
            patch("TurnedOff", False)
            patch("LeftOut", False)
            self.assertRaises(IceGrid.PatchException, patch, "Distributed", False)

    def test_default_templates_come_from_the_registry(self) -> None:
        self.app("add", EVERYTHING_XML)
        self.assertIn("Clock", self.grid.admin().getAllServerIds())

    def test_a_slave_answers_queries_but_refuses_changes(self) -> None:
        self.grid.add("Slave").start()
        self.app("add", self.write("A"))
        self.assertEqual(self.revisions("--replica", "Slave"), {"A": 1})
        self.assertIn("master", self.refusal("remove", "A", "--replica", "Slave"))
        self.assertIn("the replica 'Other' cannot be reached", self.refusal("list", "--replica", "Other"))
        self.master.kill()
        self.assertEqual(self.revisions(), {"A": 1})
        self.assertIn("the master cannot be reached", self.refusal("remove", "A"))


class LoggingIn(AppTest):
    def test_a_wrong_password_is_refused_with_a_helpful_reason(self) -> None:
        passwords = Path(self.grid.directory, "passwords")
        passwords.write_bytes(b"ada " + subprocess.check_output(["openssl", "passwd", "-6", "secret"]))
        self.grid.add("Master", IceGrid__Registry__AdminPermissionsVerifier=None,
                      IceGrid__Registry__AdminCryptPasswords=passwords).start()
        self.app("list", "-u", "ada", "-p", "secret")
        self.assertIn("it does not accept the credentials (check IceGridAdmin.Username",
                      self.refusal("list", "-u", "ada", "-p", "wrong"))

    def test_a_certificate_names_the_administrator(self) -> None:
        authority = Authority(self.grid.directory, "ours")
        self.grid.protocol = "ssl"
        self.grid.add("Master", IceGrid__Registry__AdminSSLPermissionsVerifier=f"{INSTANCE}/NullSSLPermissionsVerifier",
                      **authority.issue("Master")).start()
        tls = [f"--{name}={value}" for name, value in authority.issue("ada").items()]
        self.app("add", self.write("A"), "--IceGridAdmin.AuthenticateUsingSSL", *tls)
        self.assertIn("CN=ada", self.results("list", *tls)[0]["created_by"])


class WithAStockRegistry(AppTest):
    is_stock = True

    def setUp(self) -> None:
        super().setUp()
        self.grid.add("Master").start()

    def remove_and_return_descriptor(self) -> Any:
        descriptor = self.grid.admin().getApplicationInfo("Library").descriptor
        self.app("remove", "Library")
        return to_comparable(descriptor)

    def test_adding_a_file_stores_the_same_descriptor_as_icegridadmin(self) -> None:
        descriptors = []
        # An argument with "=" sets a variable. Any other enables a <target>, optionally only in one node or service.
        for arguments in ([], ["debug", "verbose"], ["Library.east.debug"], ["Library.west.Box.Search.debug"],
                          ["verbose", "city=Graz", "extra=a=b"]):
            with self.subTest(arguments):
                self.grid.icegridadmin(f"application add -n '{EVERYTHING_XML}' {' '.join(arguments)}")
                expected = self.remove_and_return_descriptor()
                self.assertNotIn(expected, descriptors)
                descriptors.append(expected)
                self.app("add", EVERYTHING_XML, *arguments)
                self.assertEqual(self.remove_and_return_descriptor(), expected)

    def test_list_and_describe_show_the_problems_of_a_stored_application(self) -> None:
        # A stock registry does not notice a cycle of variables that are never used.
        file = self.write("A", head='<variable name="loop" value="${loop}"/>')
        self.grid.icegridadmin(f"application add '{self.grid.directory}/{file}'")
        for arguments in (["list"], ["describe", "A"]):
            self.assertRegex(self.app(*arguments).stdout, "\n  problem: .*loop")
        self.app("update", self.write("A"))
        self.assertEqual(self.results("list")[0]["problems"], [])

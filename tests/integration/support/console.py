"""The base class of the console's tests."""

from urllib.parse import quote

from support.browser import Browser
from support.services import ServiceTest


class ConsoleCase(ServiceTest):
    @classmethod
    def setUpClass(cls):
        cls.page = cls.enterClassContext(Browser())

    def setUp(self):
        super().setUp()
        self.page.resize(1400, 1000)

    def tearDown(self):
        self.page.get("about:blank")
        # Exceptions, and violations of the content security policy.
        self.assertEqual([entry for entry in self.page.get_log("browser") if entry["source"] != "network"], [])

    def open(self, page="", name=""):
        self.page.get(f"http://127.0.0.1:{self.master.http_port}/ui/#/{page}/{quote(name, safe='')}")

    def start_as_admin(self, node="node1", user="ann"):
        self.start_replicas()
        self.node = self.start_node(node)
        self.log_in(user=user)

    def log_in(self, page="", user="ann"):
        self.open(page)
        self.page.click("Log in")
        self.page.log_in(user, "any")
        self.page.wait_text("Log out")

    def cells(self, table, title):
        """The texts in one column of a table."""
        titles = [one.get_property("textContent") for one in self.page.all(f"table[aria-label={table}] th")]
        return [one.text for one in self.page.all(f"table[aria-label={table}] td:nth-child({titles.index(title) + 1})")]

"""Who gets into /api/v1/, and what each right shows."""

import contextlib
import http.client
import shutil
import ssl
import unittest

from support.api import OPERATIONS, Api, events, login
from support.certificates import Authority
from support.commands import muster, run
from support.descriptors import XML, script
from support.grid import WAIT_MAX_S, wait_until
from support.ice_client import communicator
from support.operator_test import OperatorTest

HTTP = "Muster.Registry.Http."


class AccessTest(OperatorTest):
    def setUp(self):
        super().setUp()
        self.tokens = self.grid.scratch / "tokens"
        self.tokens.write_text("\ufeff# As an editor on Windows saves it.\r\n# No line end:")
        self.grid.properties[HTTP + "Tokens"] = self.tokens

    def token(self, right, file=None):
        return "Bearer " + muster("token", f"{right}-user", "--right", right, "--file", file or self.tokens).strip()

    def start_master(self, **properties):
        self.master = self.grid.add("Master").start(**properties)

    def test_each_route_needs_its_right(self):
        self.start_master()
        stranger = Api(self.master, None)
        reader, service = (Api(self.master, self.token(right)) for right in ("read", "register"))
        for (method, path), operation in OPERATIONS.items():
            target = path.removeprefix("/api/v1").format(name="x")
            stranger.call(method, target, status=401)
            if operation["x-right"] == "admin":
                reader.call(method, target, status=403)
                service.call(method, target, status=403)
        Api(self.master, self.token("admin")).post("/applications/sync", XML)
        self.assertEqual(service.get("/applications")[0]["updated_by"], "admin-user")

    def test_a_reader_sees_no_property_option_environment_or_output(self):
        self.grid.properties[HTTP + "Anonymous"] = "read"
        self.start_grid()
        self.deploy(script("a", "echo s3cret >&2; exit 3", envs=["KEY=s3cret"], properties={"Key": "s3cret"}))
        self.start_failure("a")
        admin, reader = Api(self.master), Api(self.master, None)
        for target in ("/problems", "/status", "/servers", "/servers/a", "/applications/app"):
            wait_until(lambda: "s3cret" in str(admin.get(target)), f"{target} shows it to an administrator")
            self.assertNotIn("s3cret", str(reader.get(target)))
        with reader.open("GET", "/stream") as stream:
            self.assertNotIn("s3cret", str(next(events(stream))))
        reader.get("/servers/a/logs", status=401)
        wait_until(lambda: "server_ended" in str(admin.get("/events")), "the event is written")
        self.assertNotIn("s3cret", str(admin.get("/events")))

    def test_a_script_with_a_revoked_token_keeps_no_login_out(self):
        self.start_master()

        def is_slowed():
            with Api(self.master, "Bearer revoked").open("GET", "/status") as response:
                return response.status == 429
        wait_until(is_slowed, "the token's failures are slowed down")
        Api(self.master).get("/status")

    def test_a_token_that_leaves_the_file_loses_its_access_and_its_stream(self):
        self.start_master()
        token = self.token("read")
        self.assertNotIn(token[-20:], self.tokens.read_text())
        api = Api(self.master, token)
        stream = events(self.enterContext(api.open("GET", "/stream")))
        next(stream)
        self.tokens.write_text("")
        api.get("/status", status=401)
        self.deploy()
        self.assertFalse(any("applications" in data for _, data in stream))

    def test_the_master_checks_a_passed_on_change_itself(self):
        own_file = self.grid.scratch / "slave-tokens"
        token = self.token("admin", own_file)
        self.start_master()
        api = Api(self.grid.add("slave1").start(**{HTTP + "Tokens": own_file}), token)
        self.assertIn("the master does not accept", api.post("/applications/sync", XML, status=403))
        self.tokens.write_text(own_file.read_text())
        self.assertEqual(api.post("/applications/sync", XML)["outcome"], "added")

    def test_the_null_verifier_does_not_count_behind_a_proxy(self):
        self.start_master()
        Api(self.master).get("/status")
        Api(self.master).get("/status", X_Forwarded_For="127.0.0.9", status=401)

    def test_failed_logins_are_slowed_down_and_tokens_are_not(self):
        passwords = self.grid.scratch / "passwords"
        passwords.write_text("ann " + run("openssl", "passwd", "-6", "se:cret").stdout)
        self.start_master(**{"IceGrid.Registry.AdminPermissionsVerifier": None,
                             "IceGrid.Registry.AdminCryptPasswords": passwords})
        token = self.token("read")

        def status_of(password):
            with Api(self.master, login("ann", password)).open("GET", "/status") as response:
                return response.status
        self.assertEqual([status_of(word) for word in ("se:cret", *"12345")], [200] + [401] * 5)
        wait_until(lambda: status_of("wrong") == 429, "logins are refused unchecked")
        Api(self.master, token).get("/status")
        wait_until(lambda: status_of("se:cret") == 200, "the delay has passed")

    def test_a_verifier_that_fails_admits_no_login_and_the_password_file_is_no_fallback(self):
        passwords = self.grid.scratch / "passwords"
        passwords.write_text("ann " + run("openssl", "passwd", "-6", "secret").stdout)
        adapter = self.enterContext(communicator()).createObjectAdapterWithEndpoints("Empty", "tcp -h 127.0.0.1")
        adapter.activate()
        self.start_master(**{"IceGrid.Registry.AdminPermissionsVerifier": f"missing:{adapter.getEndpoints()[0]}",
                             "IceGrid.Registry.AdminCryptPasswords": passwords})
        self.master.wait_log("has no effect, because IceGrid.Registry.AdminPermissionsVerifier is set")
        for _ in range(7):  # So many wrong passwords would be slowed down.
            self.assertIn("has not answered", Api(self.master, login("ann", "secret")).get("/status", status=503))
        self.master.wait_log("event=permissions_verifier_failed")
        Api(self.master, self.token("read")).get("/status")

    def test_a_token_with_a_bad_name_is_not_added_to_the_file(self):
        before = self.tokens.read_bytes()
        for name in ("ann admin", "ann\nbo", "x" * 65):
            self.assertIn("1 to 64 letters", muster("token", name, "--file", self.tokens, status=2))
        self.assertEqual(self.tokens.read_bytes(), before)

    def test_a_page_from_another_origin_or_under_a_rebound_name_gets_nothing(self):
        self.start_master(**{HTTP + "Hosts": "a.example, Grid.example"})
        api = Api(self.master)
        for headers in ({"Origin": "http://other.example"}, {"Origin": "null"}, {"Origin": "http://127.0.0.1:1"},
                        {"Sec-Fetch-Site": "cross-site"}, {"Host": "127.0.0.1.other.example"},
                        {"Host": "other.example:80", "Origin": "http://other.example:80"}):
            api.get("/status", status=403, **headers)
            api.post("/applications/sync", XML, status=403, **headers)
        self.assertEqual(api.get("/applications", Host="grid.example:81", Origin="http://grid.example:81"), [])

    def test_tls_uses_the_replicas_certificate(self):
        authority = Authority(self.grid.directory, "ca")
        self.start_with_https(authority.issue("localhost"))
        api = self.https_api(authority)
        self.assertEqual(api.post("/applications/sync", XML + " " * 100000)["outcome"], "added")
        with api.open("GET", "/stream") as stream:
            self.assertIn("app", next(events(stream))[1]["applications"])

    def start_with_https(self, certificate, **properties):
        self.start_master(wait=False, **certificate, **properties, **{HTTP + "Tls": "1"})
        self.master.wait_log("event=serving")

    def https_api(self, authority):
        return Api(self.master, tls=ssl.create_default_context(cafile=authority.path("ca.pem")))

    def test_a_renewed_certificate_is_not_ignored_and_a_bad_one_is(self):
        old, new = (Authority(self.grid.directory, name) for name in ("old", "new"))
        files, renewed = old.issue_expiring("localhost"), new.issue("localhost", days=100)
        self.start_with_https(files)
        old_api, new_api = self.https_api(old), self.https_api(new)
        wait_until(lambda: "certificate_expiring" in str(old_api.get("/status")), "the old certificate is a problem")

        with old_api.open("GET", "/stream") as stream:
            shutil.copy(renewed["IceSSL.CertFile"], files["IceSSL.CertFile"])
            self.master.wait_log("event=tls_files_refused used_by=https")
            self.assertEqual(old_api.get("/applications"), [])

            shutil.copy(renewed["IceSSL.KeyFile"], files["IceSSL.KeyFile"])
            self.master.wait_log("event=tls_files_renewed used_by=https")
            new_api.post("/applications/sync", XML)
            self.assertTrue(any("app" in data.get("applications", ()) for _, data in events(stream)))
        self.master.wait_log("event=problem_ended kind=certificate_expiring")
        self.assertEqual(self.master.log().count("event=tls_files_refused"), 1)

    def test_a_renewal_does_not_hide_the_expired_certificate_that_ice_still_uses(self):
        authority = Authority(self.grid.directory, "ca")
        self.start_with_https(authority.issue("localhost", days=-1), **{
            "IceGrid.Registry.Server.Endpoints": "tcp -h 127.0.0.1:ssl -h 127.0.0.1"})
        authority.issue("localhost", days=100)
        self.master.wait_log("event=tls_files_renewed")
        context = ssl.create_default_context(cafile=authority.path("ca.pem"))
        with contextlib.closing(http.client.HTTPSConnection("localhost", self.master.http_port, timeout=WAIT_MAX_S,
                                                            context=context)) as connection:
            connection.request("GET", "/health")
            self.assertIn("the certificate has expired", connection.getresponse().read().decode())

    def test_wrong_settings_stop_the_start_and_name_the_property(self):
        damaged = self.grid.scratch / "damaged"
        damaged.write_text("ann root 12\n")
        self.assertIn("line 1", muster("token", "bo", "--file", damaged, status=1))
        master = self.grid.add("Master")
        for name, value in (("Anonymous", "admin"), ("Tls", "1"), ("Tokens", damaged)):
            self.assertEqual(master.start(wait=False, **{HTTP + name: value}).wait_end(), 1)
            self.assertIn(HTTP + name, master.log())


if __name__ == "__main__":
    unittest.main()

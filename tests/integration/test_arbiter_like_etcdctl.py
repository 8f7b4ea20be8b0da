"""Where etcdctl works, the port to etcd works too, or says why not."""

import tempfile
import unittest
from pathlib import Path

from support.arbiter_test import MISSING, Port
from support.arbiters import Server, write_file
from support.certificates import CompanyCA
from support.commands import run
from support.grid import wait_until
from support.ports import free_port


class LikeEtcdctlTest(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.ca = CompanyCA(self.folder / "company")
        self.ca.add("issuing", "root")
        self.etcd = Server(self.folder, "etcd", tls=True)
        self.addCleanup(self.etcd.kill)
        self.client_files = {}

    def start_etcd(self, *options, usage="serverAuth,clientAuth"):
        request, own = self.folder / "request.pem", self.ca.directory / "etcd"
        run("openssl", "req", "-new", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
            "-addext", "subjectAltName=IP:127.0.0.1", "-addext", f"extendedKeyUsage={usage}", "-keyout", f"{own}.key",
            "-subj", "/CN=etcd", "-out", request)
        self.ca.sign(request, own, "issuing")
        chain = write_file(self.folder / "chain.pem", self.ca.text_of("etcd", "issuing"))
        self.etcd.command = ["etcd", f"--data-dir={self.folder}/data", f"--listen-client-urls={self.etcd.url}",
                             f"--advertise-client-urls={self.etcd.url}", "--bcrypt-cost=4",
                             f"--listen-peer-urls=http://127.0.0.1:{free_port()}", f"--cert-file={chain}",
                             f"--key-file={own}.key", *options]
        self.etcd.start()
        wait_until(lambda: self.etcdctl("get", "x"), "etcd serves")

    def etcdctl(self, *words, ca_file=None):
        files = [f"--{name.removesuffix('-file')}={path}" for name, path in self.client_files.items()]
        return run("etcdctl", f"--endpoints={self.etcd.url}", f"--cacert={ca_file or self.ca.directory / 'root'}",
                   *files, *words).returncode == 0

    def port(self, **more):
        settings = {"kind": "etcd", "endpoints": [self.etcd.url], "key": "test", "timeout": "30s", "lease": "10s",
                    "ca-file": self.ca.directory / "root", **self.client_files,
                    **{name.replace("_", "-"): value for name, value in more.items()}}
        return self.enterContext(Port({name: value if name == "endpoints" else str(value)
                                       for name, value in settings.items()}, {}))

    def test_a_password_works_before_and_after_authentication_is_enabled(self):
        self.start_etcd()
        for line in ("user add root:word", "role add root", "user grant-role root root"):
            self.assertTrue(self.etcdctl(*line.split()))
        port = self.port(user="root", password_file=write_file(self.folder / "password", "word"))
        record = MISSING
        for change in ("get x", "auth enable", "auth disable"):
            self.assertTrue(self.etcdctl("--user=root:word", *change.split()))
            record = port.replace(record, change)
            self.assertEqual(record.get("value"), change, record)

    def test_a_ca_file_need_not_have_a_root(self):
        self.start_etcd()
        for name in ("root", "issuing", "etcd"):
            with self.subTest(name):
                self.assertTrue(self.etcdctl("get", "x", ca_file=self.ca.directory / name))
                self.assertEqual(self.port(ca_file=self.ca.directory / name).read(), MISSING)
        self.ca.add("other", "root")
        self.assertIn("its certificate is refused", self.port(ca_file=self.ca.directory / "other").read()["message"])

    def test_a_corrupt_certificate_does_not_hide_the_others_in_a_ca_file(self):
        self.start_etcd()
        corrupt = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n"
        bundle = write_file(self.folder / "bundle", corrupt + self.ca.text_of("root") + corrupt)
        self.assertEqual(self.port(ca_file=bundle).read(), MISSING)

    def test_a_gateway_that_cannot_call_its_own_etcd_is_explained(self):
        client = self.ca.issue("client", usage="clientAuth")
        self.client_files = {"cert-file": client / "cert.pem", "key-file": client / "key.pem"}
        self.start_etcd("--client-cert-auth", f"--trusted-ca-file={self.ca.directory}/root", usage="serverAuth")
        self.assertRegex(self.port().read()["message"], "JSON gateway.*listen-client-http-urls.*clientAuth")


if __name__ == "__main__":
    unittest.main()

"""Certificates for the tests, issued by a temporary certificate authority."""

import os
import subprocess
import time
from pathlib import Path

from support.commands import muster
from support.grid import wait_until


def _openssl(*arguments):
    subprocess.run(["openssl", *arguments], capture_output=True, text=True, timeout=60, check=True)


def machine_properties(directory, name, role):
    """Makes a machine's folder with `muster tls`, from the authority `ca` in the directory. Returns its properties."""
    authority, folder = os.path.join(directory, "ca"), os.path.join(directory, f"tls-{name}-{role}")
    if not os.path.exists(authority):
        muster("tls", "authority", authority)
    muster("tls", "certificate", name, "--ca", authority, "--out", folder, *(["--server"] if role == "server" else []))
    return {**properties_for(folder), "IceSSL.VerifyPeer": 1}


class Authority:
    def __init__(self, directory, name):
        self.directory = os.path.join(directory, f"authority-{name}")
        os.makedirs(self.directory)
        self._new_key("ca")
        _openssl("req", "-x509", "-new", "-key", self.path("ca.key"), "-subj", f"/O=Test/CN={name}", "-days", "2",
                 "-addext", "keyUsage=critical,keyCertSign,cRLSign", "-out", self.path("ca.pem"))
        # Python 3.13 refuses a certificate that does not name the key of its authority.
        Path(self.path("extensions")).write_text("authorityKeyIdentifier=keyid\n", "ascii")

    def path(self, name):
        return os.path.join(self.directory, name)

    def _new_key(self, name):
        _openssl("ecparam", "-name", "prime256v1", "-genkey", "-noout", "-out", self.path(f"{name}.key"))

    def issue(self, common_name, days=2, for_guests=False):
        """Makes a certificate (an expired one if `days` < 0), and returns the IceSSL properties that use it."""
        self._new_key(common_name)
        request = self.path(f"{common_name}.csr")
        prefix = r"guest\/" if for_guests else ""
        _openssl("req", "-new", "-key", self.path(f"{common_name}.key"), "-subj", f"/O=Test/CN={prefix}{common_name}",
                 "-out", request)
        _openssl("x509", "-req", "-in", request, "-CA", self.path("ca.pem"), "-CAkey", self.path("ca.key"),
                 "-CAcreateserial", "-days", str(max(days, 0)), "-extfile", self.path("extensions"),
                 "-out", self.path(f"{common_name}.pem"))
        if days < 0:  # newer versions of openssl refuse a negative number
            last_second = int(time.time())
            wait_until(lambda: time.time() >= last_second + 1, "the certificate has expired")
        return {
            **self.trust(),
            "IceSSL.CertFile": self.path(f"{common_name}.pem"),
            "IceSSL.KeyFile": self.path(f"{common_name}.key"),
        }

    def issue_expiring(self, name):
        """Like `issue`, for a certificate that is a year old, and has one day left."""
        properties = self.issue(name)
        CompanyCA(self.path(f"dated-{name}")).sign(self.path(f"{name}.csr"), properties["IceSSL.CertFile"],
                                                   self.path("ca.pem"), ends=1)
        return properties

    def issue_for_hosts(self, name, *hosts):
        """Makes a certificate without a common name, for hosts such as "IP:127.0.0.1". Returns its file and key."""
        self._new_key(name)
        certificate, key = self.path(f"{name}.pem"), self.path(f"{name}.key")
        _openssl("req", "-x509", "-new", "-key", key, "-subj", f"/O={name}", "-days", "2", "-out", certificate,
                 "-CA", self.path("ca.pem"), "-CAkey", self.path("ca.key"),
                 "-addext", f"subjectAltName={','.join(hosts)}", "-addext", "basicConstraints=CA:FALSE")
        return certificate, key

    @staticmethod
    def encrypt(key_file, password):
        """Returns the path of an encrypted copy of the key."""
        encrypted = f"{key_file}.encrypted"
        _openssl("pkey", "-in", key_file, "-aes256", "-passout", f"pass:{password}", "-out", encrypted)
        return encrypted

    def trust(self):
        """The properties of a program that trusts this authority and has no certificate."""
        return {"Ice.Plugin.IceSSL": "IceSSL:createIceSSL", "IceSSL.CAs": self.path("ca.pem")}


class CompanyCA:
    """A root named "root", below which a test builds chains. `begins` and `ends` are days from now."""

    def __init__(self, directory):
        self.directory = Path(directory)
        self.directory.mkdir()
        (self.directory / "index").touch()
        # Before OpenSSL 3.4, only `openssl ca` takes a start date.
        (self.directory / "ca.conf").write_text(
            f"[ca]\ndefault_ca=ours\n[ours]\ndatabase={directory}/index\nserial={directory}/serial\n"
            f"new_certs_dir={directory}\nunique_subject=no\ndefault_md=sha256\ncopy_extensions=copy\n"
            "policy=names\n[names]\norganizationName=optional\norganizationalUnitName=optional\ncommonName=supplied\n")
        self.add("root", "root", ends=3650)

    def sign(self, request, certificate, issuer, begins=-400, ends=365):
        def date(days):
            return time.strftime("%Y%m%d%H%M%SZ", time.gmtime(time.time() + days * 86400))
        signer = self.directory / issuer
        _openssl("ca", "-batch", "-notext", "-create_serial", "-config", self.directory / "ca.conf", "-in", request,
                 "-out", certificate, "-keyfile", signer.with_suffix(".key"), "-startdate", date(begins),
                 "-enddate", date(ends), *(["-selfsign"] if certificate == signer else ["-cert", signer]))

    def add(self, name, issuer, subject=None, extension="basicConstraints=critical,CA:TRUE", **dates):
        """By default, it makes an intermediate CA."""
        file = self.directory / name
        _openssl("req", "-new", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-addext", extension,
                 "-subj", subject or f"/CN={name}", "-keyout", f"{file}.key", "-out", f"{file}.csr")
        self.sign(f"{file}.csr", file, issuer, **dates)

    def text_of(self, *names):
        return "".join((self.directory / name).read_text() for name in names)

    def issue(self, name, units="/OU=server", issuer="root", chain=(), trusted=("root",), usage="serverAuth,clientAuth",
              **dates):
        """Fills or renews a machine's directory, and returns it."""
        self.add(name, issuer, f"{units}/CN={name}", f"extendedKeyUsage={usage}", **dates)
        out = self.directory / f"{name}.tls"
        out.mkdir(exist_ok=True)
        for file, names in (("key.pem", [f"{name}.key"]), ("cert.pem", [name, *chain]), ("ca.pem", trusted)):
            (out / file).write_text(self.text_of(*names))
        return out


def properties_for(directory):
    """The IceSSL properties for a machine's directory."""
    return {"IceSSL.CAs": f"{directory}/ca.pem", "IceSSL.CertFile": f"{directory}/cert.pem",
            "IceSSL.KeyFile": f"{directory}/key.pem"}

"""What the servers of one test file share: an address, free ports, a folder and a certificate."""
import datetime
import ipaddress
import pathlib
import shutil
import tempfile
from concurrent.futures import ThreadPoolExecutor

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from local import take_ports

USER, PASSWORD = "covey", "open-sesame-42"


def certificate(name, key, signer, host=None):
    """Of an authority, or with `host` of a server."""
    def named(text):
        return x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, text)])

    now, day = datetime.datetime.now(datetime.timezone.utc), datetime.timedelta(days=1)
    made = x509.CertificateBuilder(named("authority"), named(name), key.public_key(), x509.random_serial_number(), now - day, now + day)
    made = made.add_extension(x509.BasicConstraints(ca=host is None, path_length=None), critical=True)
    # Python's strict verification requires the key identifiers, and a key usage of an authority.
    made = made.add_extension(x509.SubjectKeyIdentifier.from_public_key(key.public_key()), critical=False)
    made = made.add_extension(x509.AuthorityKeyIdentifier.from_issuer_public_key(signer.public_key()), critical=False)
    if host:
        made = made.add_extension(x509.SubjectAlternativeName([x509.IPAddress(ipaddress.ip_address(host))]), critical=False)
    else:
        usage = x509.KeyUsage(digital_signature=False, content_commitment=False, key_encipherment=False, data_encipherment=False,
                              key_agreement=False, key_cert_sign=True, crl_sign=False, encipher_only=False, decipher_only=False)
        made = made.add_extension(usage, critical=True)
    return made.sign(signer, hashes.SHA256()).public_bytes(serialization.Encoding.PEM).decode()


class Site:
    """The certificate is for the numeric address alone, so the name "localhost" does not fit it."""

    def __init__(self, host="127.0.0.1"):
        self.host = host
        self.dir = pathlib.Path(tempfile.mkdtemp(prefix="covey-brokers-"))
        base, self.ports_lock = take_ports()
        self.ports = iter([base + hundred + k for hundred in (100, 200, 300) for k in range(1, 9)])
        self.servers = {}
        authority, server, stranger = (ec.generate_private_key(ec.SECP256R1()) for _ in range(3))
        self.ca = self.file("ca.pem", certificate("authority", authority, authority))
        self.other_ca = self.file("other-ca.pem", certificate("authority", stranger, stranger))
        chain = certificate("server", server, authority, host)
        key = server.private_bytes(serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()).decode()
        self.certificate, self.key = self.file("server.pem", chain), self.file("server.key", key)
        self.key_and_certificate = self.file("both.pem", key + chain)

    def file(self, name, text):
        (self.dir / name).write_text(text)
        return str(self.dir / name)

    def start(self, kinds):
        """Returns {name: server} when all of them answer."""
        self.servers = {kind.name: kind(self) for kind in kinds}
        with ThreadPoolExecutor(len(kinds)) as pool:
            list(pool.map(lambda server: server.start(), self.servers.values()))
        return self.servers

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for server in self.servers.values():
            server.close()
        self.ports_lock.close()
        shutil.rmtree(self.dir, ignore_errors=True)

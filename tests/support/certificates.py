"""An authority that signs certificates for the servers and clients of a test."""
import subprocess


class Authority:
    """Signs certificates with openssl."""

    def __init__(self, directory, name="ca"):
        self.directory = directory
        self.file, self.key = directory / f"{name}.pem", directory / f"{name}.key"
        self._openssl("req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "2",
                      "-addext", "keyUsage=keyCertSign", "-subj", f"/CN={name}", "-keyout", self.key, "-out", self.file)

    def sign(self, name, *places, subject="/O=hearsay", days=2):
        """Returns a certificate for these names and IP addresses, and its key."""
        cert, key, request = (self.directory / f"{name}.{kind}" for kind in ("pem", "key", "csr"))
        more = self.directory / f"{name}.ext"
        kinds = ",".join(("IP:" if place[-1].isdigit() else "DNS:") + place for place in places)
        more.write_text(f"extendedKeyUsage=serverAuth,clientAuth\nsubjectAltName={kinds}\n")
        self._openssl("req", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", subject,
                      "-keyout", key, "-out", request)
        self._openssl("x509", "-req", "-in", request, "-CA", self.file, "-CAkey", self.key, "-CAcreateserial",
                      "-days", days, "-extfile", more, "-out", cert)
        return cert, key

    @staticmethod
    def _openssl(*words):
        subprocess.run(["openssl", *map(str, words)], check=True, capture_output=True, timeout=30)

"""Masked jobs for wire_site.py, as docs/protocol.md has them. Needs the package cryptography (python3-cryptography).

An example: it has no list of trusted sites, destroys a key only at the farewell, and is slow for large models.
"""

import datetime
import json
import math
import os
import random
import re
import ssl
import struct
import time
from decimal import Decimal
from hashlib import sha256

from cryptography import x509
from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, padding, rsa, x25519
from cryptography.hazmat.primitives.ciphers import Cipher, algorithms, modes
from cryptography.hazmat.primitives.kdf.hkdf import HKDF
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

from tributary_wire import Refused, bitmap, message

Q, N, PSI = 2**50 - 2**14 + 1, 2048, 765727830662934
SITE, SIGNER = "1.3.6.1.5.5.7.3.2", "2.25.142178360019378324289476962383194212552"  # extended key usages


def require(holds, otherwise):
    if not holds:
        raise Refused(otherwise)


def words(key, n):
    cipher = Cipher(algorithms.AES(key), modes.CTR(struct.pack(">QQ", n, 0))).encryptor()
    while True:
        yield from struct.unpack("<512Q", cipher.update(bytes(4096)))


def residues(key, n):
    good = (word % 2**50 for word in words(key, n) if word % 2**50 < Q)
    return [next(good) for _ in range(N)]


def small(key, n):
    ones = (bin(word).count("1") for word in words(key, n))
    return [next(ones) + next(ones) - 64 for _ in range(N)]


def packed(values):
    return sum(value % Q << 50 * i for i, value in enumerate(values)).to_bytes(12800, "little")


def fourier(values, root):
    """The polynomial's values at the powers of root."""
    if len(values) == 1:
        return values
    even, odd = fourier(values[::2], root * root % Q), fourier(values[1::2], root * root % Q)
    odd = [value * pow(root, i, Q) for i, value in enumerate(odd)]
    return [(e + sign * o) % Q for sign in (1, -1) for e, o in zip(even, odd)]


def product(a_values, key):
    at = fourier([c * pow(PSI, i, Q) for i, c in enumerate(key)], PSI**2 % Q)  # number r: at PSI^(2r + 1)
    back = fourier([value * a_values[int(f"{r:011b}"[::-1], 2)] for r, value in enumerate(at)], pow(PSI, -2, Q))
    return [c * pow(PSI, 2 * N - i, Q) * pow(N, -1, Q) % Q for i, c in enumerate(back)]


def scheme(key, digest=hashes.SHA256()):
    if isinstance(key, ec.EllipticCurvePublicKey):
        return [ec.ECDSA(digest)]
    return [padding.PKCS1v15(), digest] if isinstance(key, rsa.RSAPublicKey) else []


def holds(key, signature, text, digest=hashes.SHA256()):
    try:
        key.verify(signature, text, *scheme(key, digest))
        return True
    except InvalidSignature:
        return False


def spki(key):
    return key.public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo)


def read(path):
    with open(path, "rb") as file:
        return file.read()


def extension(certificate, kind):
    return certificate.extensions.get_extension_for_class(kind).value


class Masks:
    """A site's keys, a file a run: private key, then committee digest, then round and digest of the last set."""

    def __init__(self, options, name, write_durably):
        self._name, self._write, self._folder = name, write_durably, os.path.join(options.home, "masks")
        os.makedirs(self._folder, mode=0o700, exist_ok=True)
        self._root = x509.load_pem_x509_certificate(read(options.ca))
        self._signer = serialization.load_pem_private_key(read(options.key), None)
        pems = re.findall("(?s)-----BEGIN CERTIFICATE.*?END CERTIFICATE-----", read(options.cert).decode())
        self._chain = b"".join(map(ssl.PEM_cert_to_DER_cert, pems))
        self._stated, self._heads = {}, {}

    def _file(self, run):
        return os.path.join(self._folder, run)

    def _key(self, run):
        key = x25519.X25519PrivateKey.from_private_bytes(read(self._file(run))[:32])
        return key, key.public_key().public_bytes(Encoding.Raw, PublicFormat.Raw)

    def _sign(self, text):
        return self._signer.sign(text, *scheme(self._signer.public_key()))

    def statement(self, run):
        if not os.path.exists(self._file(run)):
            self._write(self._file(run), os.urandom(32))
        body = message(f1=1, f2=run, f3=self._name, f4=self._key(run)[1], f5=int(time.time() * 1000))
        return message(f1=body, f2=self._sign(b"tributary site key v1\0" + body), f3=self._chain)

    def destroy(self, run):
        if run in os.listdir(self._folder):
            os.remove(self._file(run))

    def _verified(self, statement, purpose, role, millis):
        """The certificate that has signed a statement."""
        try:
            chain, rest = [], statement.data(3)
            while rest:
                size = 4 + int.from_bytes(rest[2:4], "big")
                chain, rest = chain + [x509.load_der_x509_certificate(rest[:size])], rest[size:]
            then = datetime.datetime(1970, 1, 1) + datetime.timedelta(milliseconds=millis)
            for own, issuer in zip(chain, chain[1:] + [self._root]):
                signed = own.signature, own.tbs_certificate_bytes, own.signature_hash_algorithm
                require(holds(issuer.public_key(), *signed), "a certificate is not under the root")
                require(extension(issuer, x509.BasicConstraints).ca, "an issuer is no authority")
                require([u.dotted_string for u in extension(own, x509.ExtendedKeyUsage)] == [role], "a wrong role")
                require(own.not_valid_before <= then <= own.not_valid_after, "a certificate was not valid then")
            require(holds(chain[0].public_key(), statement.data(2), purpose + statement.data(1)), "a wrong signature")
            return chain[0]
        except (ValueError, IndexError, OverflowError, x509.ExtensionNotFound):
            raise Refused("a certificate cannot be read") from None

    def stated(self, run, statement):
        """Checks a key statement, and remembers it; returns name, X25519 key and the certificate's key."""
        body = statement.sub(1)
        certificate = self._verified(statement, b"tributary site key v1\0", SITE, body.number(5))
        try:
            names = [name.value for name in extension(certificate, x509.SubjectAlternativeName)]
            x25519.X25519PrivateKey.generate().exchange(x25519.X25519PublicKey.from_public_bytes(body.data(4)))
        except (ValueError, x509.ExtensionNotFound):
            raise Refused("a statement has no name or no usable key") from None
        require((body.number(1), body.text(2), names) == (1, run, ["tributary://site/" + body.text(3)]), "a wrong name")
        row = self._stated[run, body.data(4)] = body.text(3), body.data(4), spki(certificate.public_key())
        return row

    def logged(self, entries):
        for entry in entries.all(2):
            self._heads[entries.text(1)] = entry  # verified when it is needed

    def lacks_entry(self, key):
        return key[0] not in self._heads or self._heads[key[0]].sub(1).number(3) < key[1] - 1

    def _committee(self, run, committee, job_json):
        """Checks it, and records the first; returns job, N, threshold, rows and digest."""
        job, body = json.loads(job_json), committee.sub(1)
        sites = math.ceil(job["round"]["cohort"] * Decimal(str(job["round"]["over-selection"])))
        rows, named = [self.stated(run, member) for member in committee.all(2)], job["privacy"].get("members")
        names, t = [row[0] for row in rows], 2 if named and len(named) == sites == 3 else 2 * len(rows) // 3 + 1
        require(3 <= len(rows) <= 10 and names == sorted(set(named or names)), "these are not the job's members")
        require((body.text(2), body.data(3), body.number(4)) == (run, sha256(job_json).digest(), t), "a wrong committee")
        require(rows == [(row.text(1), row.data(2), row.data(3)) for row in body.all(5)], "rows without statements")
        require(self._name in names or (named and t > 2), "this site is no member")
        require(all(row[2] == spki(self._signer.public_key()) for row in rows if row[0] == self._name), "not its key")
        digest, kept = sha256(b"tributary committee v1\0" + committee.data(1)).digest(), read(self._file(run))
        require(kept[32:64] in (b"", digest) and job["round"]["quorum"] >= 3, "another committee, or a small quorum")
        self._write(self._file(run), kept[:32] + digest + kept[64:])
        return job, sites, t, rows, digest

    @staticmethod
    def _pad(own, other, nonce, bound, member):
        secret = own.exchange(x25519.X25519PublicKey.from_public_bytes(other))
        return residues(HKDF(hashes.SHA256(), 32, nonce, b"tributary mask pad v1\0" + bound + member).derive(secret), 0)

    def mask(self, key, offer, model, delta, weight):
        """Returns the bytes of the update, and their context."""
        job, sites, t, rows, digest = self._committee(key[0], offer.sub(5), offer.data(2))
        run, number, (own, public) = key[0].encode() + b"\0", struct.pack(">I", key[1]), self._key(key[0])
        most = 1 if job["aggregation"]["rule"] == "unweighted-mean" else job["update"]["max-weight"]
        k = (1152 * sites).bit_length()
        factor = min(weight, most) * 2.0 ** (48 - k - math.ceil(math.log2(sites * most * job["update"]["max-abs"])))
        seed, nonce, blob = os.urandom(32), os.urandom(16), b""
        ring, secret = sha256(b"tributary mask ring v1\0" + run + digest + number).digest(), small(seed, 0)
        for j in range(math.ceil(len(delta) / N)):
            for mask, error, value in zip(product(residues(ring, j), secret), small(seed, 1 + j), delta[j * N :]):
                m = math.floor(value * factor + random.random())
                blob += (((mask + error + m * 2**k) % Q + 512) >> 10).to_bytes(5, "little")
        bound = run + number + sha256(model).digest() + sha256(offer.data(2)).digest() + digest + public
        f, blob = [secret] + [self._pad(own, row[1], nonce, bound, row[1]) for row in rows], blob + nonce
        for x in range(t, len(f)):
            lagrange = [math.prod((x - b) * pow(a - b, -1, Q) for b in range(t) if b != a) for a in range(t)]
            blob += packed(sum(lagrange[a] * f[a][i] for a in range(t)) - f[x][i] for i in range(N))
        return blob, sha256(b"tributary mask context v1\0" + bound).digest()

    def answer(self, key, request):
        """The fields of an OpenAnswer, but for its key."""
        run, base, job_digest = key[0], request.data(2), sha256(request.data(6)).digest()
        if run not in os.listdir(self._folder):
            return message(f6="it has no key of this committee", f7=1)
        entry = self._heads[run].sub(1)
        self._verified(self._heads[run], b"tributary log entry v1\0", SIGNER, entry.number(11))
        logged = entry.text(2), entry.number(3) + 1, entry.data(5), entry.data(10)
        require(logged == (run, key[1], job_digest, base), "the job or the model is not that of the log")
        (job, _, t, rows, digest), (own, public) = self._committee(run, request.sub(5), request.data(6)), self._key(run)
        parts = [(part.data(1), part.data(2), part.data(3)) for part in request.all(3)]
        number, keys, kept = struct.pack(">I", key[1]), [part[0] for part in parts], read(self._file(run))
        head = run.encode() + b"\0" + number + base
        text = b"tributary opened set v1\0" + head + digest + b"".join(map(b"".join, parts))
        record = number + sha256(text).digest()
        if public not in [row[1] for row in rows] or (kept[64:68] >= number and kept[64:] != record):
            return message(f6="it has no key of this committee, or has recorded another set", f7=1)
        require(len(keys) >= job["round"]["quorum"] and keys == sorted(set(keys)), "too few updates, or no order")
        require(all(list(map(len, part)) == [32, 16, 32] for part in parts), "a malformed contribution")
        lacking = {i for i, each in enumerate(keys) if (run, each) not in self._stated}
        if lacking:
            return message(f2=record[4:], f5=bitmap(len(keys), lacking))
        sites = dict(self._stated[run, each][::2] for each in keys)
        require(len(sites) == len(keys) and (t > 2 or sites == dict(row[::2] for row in rows)), "the wrong sites")
        agreed = request.all(4)
        signed = sum(holds(serialization.load_der_public_key(row[2]), by.data(2), text) for row, by in zip(rows, agreed))
        require(not agreed or signed >= t, "too few members have signed this set")
        self._write(self._file(run), kept[:64] + record)
        if not agreed:
            return message(f2=record[4:], f3=message(f2=self._sign(text)))
        pads = [self._pad(own, site, nonce, head + job_digest + digest + site, public) for site, nonce, _ in parts]
        return message(f2=record[4:], f4=packed(map(sum, zip(*pads))))

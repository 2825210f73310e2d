"""Masked jobs for wire_site.py, as contributor and as member: the section of that name in docs/design/protocol.md.

It needs the package cryptography. The names are the document's. Python's integers do not compute in constant time.
"""

import calendar
import hashlib
import itertools
import json
import math
import os
import random
import re
import struct
import time
from collections import namedtuple
from decimal import Decimal
from pathlib import Path

from cryptography import x509
from cryptography.exceptions import InvalidSignature, UnsupportedAlgorithm
from cryptography.hazmat.primitives.asymmetric import ec, ed25519, padding, rsa
from cryptography.hazmat.primitives.asymmetric.x25519 import X25519PrivateKey, X25519PublicKey
from cryptography.hazmat.primitives.ciphers import Cipher, algorithms, modes
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.kdf.hkdf import HKDF
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat
from cryptography.hazmat.primitives.serialization import load_der_public_key, load_pem_private_key

from tributary_wire import Message, Refused, bitmap, message, write_durably

DEGREE, Q, PSI = 2048, 2**50 - 2**14 + 1, 765727830662934
SITE, RECEIPT_SIGNER = "1.3.6.1.5.5.7.3.2", "2.25.142178360019378324289476962383194212552"  # roles
Member = namedtuple("Member", "site x25519 public_key")
Committee = namedtuple("Committee", "digest t members")


class RefusedForGood(Refused):
    """Asking this member again would not help."""


def require(condition, reason, refusal=Refused):
    if not condition:
        raise refusal(reason)


def sha256(data):
    return hashlib.sha256(data).digest()


# Arithmetic. A polynomial is the list of its coefficients.


def stream(key, n):
    cipher = Cipher(algorithms.AES(key), modes.CTR(struct.pack(">QQ", n, 0))).encryptor()
    while True:
        yield from struct.unpack("<512Q", cipher.update(bytes(4096)))


def residues(key, n):
    low = (word % 2**50 for word in stream(key, n))
    return list(itertools.islice((value for value in low if value < Q), DEGREE))


def small(key, n):
    ones = (bin(word).count("1") for word in stream(key, n))
    return [next(ones) + next(ones) - 64 for _ in range(DEGREE)]


def packed(values):
    return sum((value % Q) << 50 * i for i, value in enumerate(values)).to_bytes(12800, "little")


def polynomial(values, e=DEGREE):
    """The one with these n values at the roots of X^n - PSI^e, in bit-reversed order."""
    n = len(values)
    if n == 1:
        return values
    pairs = list(zip(polynomial(values[: n // 2], e // 2), polynomial(values[n // 2 :], e // 2 + DEGREE)))
    half, inverse_root = (Q + 1) // 2, pow(PSI, 2 * DEGREE - e // 2, Q)
    return [(u + v) * half % Q for u, v in pairs] + [(u - v) * half * inverse_root % Q for u, v in pairs]


def product(a, b, i):
    """Coefficient i of a * b. A large model would multiply values at the roots instead."""
    return sum(a[n] * b[i - n] * (1 if n <= i else -1) for n in range(DEGREE))


def interpolated(known, x):
    """f(x) for each coefficient, from f(0), f(1) and so on."""
    places = range(len(known))
    factors = [math.prod((x - j) * pow(i - j, -1, Q) for j in places if j != i) % Q for i in places]
    return [sum(factor * value for factor, value in zip(factors, column)) for column in zip(*known)]


def exchange(secret, public):
    try:
        return secret.exchange(X25519PublicKey.from_public_bytes(public))
    except ValueError:  # another length, or all zeros
        raise Refused("an X25519 key is not usable") from None


def pad(shared, nonce, bound, member_key):
    return residues(HKDF(SHA256(), 32, nonce, b"tributary mask pad v1\0" + bound + member_key).derive(shared), 0)


# Certificates and signatures.


def scheme(public_key, digest=SHA256()):
    if isinstance(public_key, ec.EllipticCurvePublicKey):
        return [ec.ECDSA(digest)]
    if isinstance(public_key, rsa.RSAPublicKey):
        return [padding.PKCS1v15(), digest]
    require(isinstance(public_key, ed25519.Ed25519PublicKey), "a certificate has an unknown kind of key")
    return []


def holds(public_key, signature, data, digest=SHA256()):
    try:
        public_key.verify(signature, data, *scheme(public_key, digest))
        return True
    except InvalidSignature:
        return False


def key_info(certificate):
    return certificate.public_key().public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo)


def extension(certificate, kind):
    return next((found.value for found in certificate.extensions if isinstance(found.value, kind)), ())


def roles(certificate):
    return [usage.dotted_string for usage in extension(certificate, x509.ExtendedKeyUsage)]


def is_valid(certificate, millis):
    suffix = "_utc" if hasattr(certificate, "not_valid_after_utc") else ""  # since version 42
    first, last = (getattr(certificate, name + suffix).timetuple() for name in ("not_valid_before", "not_valid_after"))
    return calendar.timegm(first) <= millis // 1000 <= calendar.timegm(last)


def from_pem(path):
    blocks = re.findall(b"-----BEGIN CERTIFICATE-----.*?-----END CERTIFICATE-----", Path(path).read_bytes(), re.S)
    return [x509.load_pem_x509_certificate(block) for block in blocks]


def from_der(data):
    while data:
        head = 2 + (data[1] & 0x7F)  # a tag, how many bytes the length has, the length
        size = head + int.from_bytes(data[2:head], "big")
        yield x509.load_der_x509_certificate(data[:size])
        data = data[size:]


class Identity:
    """This site's certificate, and the root under which it believes others."""

    def __init__(self, name, ca, certificate, key):
        self.name, self.chain, self._root = name, from_pem(certificate), from_pem(ca)[0]
        self._key = load_pem_private_key(Path(key).read_bytes(), None)

    def sign(self, data):
        return self._key.sign(data, *scheme(self._key.public_key()))

    def signer(self, statement, label, role, millis):
        """The certificate of a SignedStatement that holds."""
        try:
            chain = list(from_der(statement.data(3)))
            require(1 <= len(chain) <= (2 if role == SITE else 1), "a chain has another length")
            require(roles(chain[0]) == [role], "a certificate has another role")
            for child, parent in zip(chain, chain[1:] + [self._root]):
                limits, signed = extension(parent, x509.BasicConstraints), child.tbs_certificate_bytes
                require(limits and limits.ca and role in (roles(parent) or [role]), "an issuer may not issue that")
                is_signed = holds(parent.public_key(), child.signature, signed, child.signature_hash_algorithm)
                require(is_signed and child.issuer == parent.subject, "a chain does not lead to the root")
                require(is_valid(child, millis), "a certificate was not valid at the time of its statement")
            require(holds(chain[0].public_key(), statement.data(2), label + statement.data(1)), "a signature is wrong")
        except (ValueError, TypeError, IndexError, UnsupportedAlgorithm, x509.InvalidVersion, x509.DuplicateExtension):
            raise Refused("a certificate is malformed") from None
        return chain[0]


class Terms:
    """What masks need of a job."""

    def __init__(self, text):
        try:
            job = json.loads(text)
            require(job["privacy"]["masked"] is True, "the job is not masked")
            self.digest, self.rounds, self.quorum = sha256(text), int(job["rounds"]), int(job["round"]["quorum"])
            self.members = sorted(job["privacy"].get("members", []))
            self.n = math.ceil(job["round"]["cohort"] * Decimal(str(float(job["round"]["over-selection"]))))
            self.w = 1 if job["aggregation"]["rule"] == "unweighted-mean" else job["update"]["max-weight"]
            self.k = (1152 * self.n).bit_length()
            fraction, exponent = math.frexp(self.n * self.w * job["update"]["max-abs"])
            self.scale = 2.0 ** (48 - self.k - (exponent - 1 if fraction == 0.5 else exponent))
        except (KeyError, TypeError, ValueError, RecursionError, OverflowError):
            raise Refused("the job is not a masked one that this site can read") from None


class Run:
    """One masked run. Its file has the key, the committee's digest and the newest set; the rest can be asked for."""

    def __init__(self, identity, run_id, path):
        self._identity, self._id, self._run, self._path = identity, run_id, run_id.encode() + b"\0", path
        self._kept = json.loads(Path(path).read_bytes()) if os.path.exists(path) else {}
        self._sites, self.log = {}, []  # names by X25519 key; bodies of entries, from 0

    def _keep(self, **changes):
        kept = {**self._kept, **changes}
        if kept != self._kept:
            write_durably(self._path, json.dumps(kept).encode())
            self._kept = kept

    def has_key(self):
        return bool(self._kept.get("key"))

    def destroy_key(self):
        if self.has_key():
            self._keep(key=None)

    def _keys(self):
        require(self.has_key(), "this site has no key of the run", RefusedForGood)
        secret = X25519PrivateKey.from_private_bytes(bytes.fromhex(self._kept["key"]))
        return secret, secret.public_key().public_bytes(Encoding.Raw, PublicFormat.Raw)

    def statement(self, terms):
        """Of this site's key, which is made if there is none."""
        if not self.has_key():
            self._keep(key=os.urandom(32).hex(), rounds=terms.rounds)
        body = message(f1=1, f2=self._id, f3=self._identity.name, f4=self._keys()[1], f5=int(time.time() * 1000))
        chain = b"".join(certificate.public_bytes(Encoding.DER) for certificate in self._identity.chain)
        return message(f1=body, f2=self._identity.sign(b"tributary site key v1\0" + body), f3=chain)

    def take_statement(self, statement):
        body = statement.sub(1)
        require(body.number(1) == 1 and body.text(2) == self._id, "a key is stated in another format or run")
        certificate = self._identity.signer(statement, b"tributary site key v1\0", SITE, body.number(5))
        name = x509.UniformResourceIdentifier("tributary://site/" + body.text(3).encode("ascii", "replace").decode())
        require(list(extension(certificate, x509.SubjectAlternativeName)) == [name], "a key is stated for another site")
        exchange(X25519PrivateKey.generate(), body.data(4))
        self._sites.setdefault(body.data(4), body.text(3))
        return Member(body.text(3), body.data(4), key_info(certificate))

    def take_entries(self, entries):
        """Returns whether earlier ones are lacking."""
        for entry in entries:
            body = entry.sub(1)
            self._identity.signer(entry, b"tributary log entry v1\0", RECEIPT_SIGNER, body.number(11))
            require(body.number(1) == 1 and body.text(2) == self._id, "a log entry is of another format or run")
            if body.number(3) == self._kept["rounds"]:
                self.destroy_key()
            if body.number(3) > len(self.log):
                return True
            if body.number(3) == len(self.log):
                previous = sha256(b"tributary log entry hash v1\0" + self.log[-1]) if self.log else bytes(32)
                require(body.data(4) == previous, "a log entry does not follow the one before")
                self.log.append(entry.data(1))
        return False

    def committee(self, offered, terms):
        """Checks it, and keeps to the first that passed."""
        body, digest = offered.sub(1), sha256(b"tributary committee v1\0" + offered.data(1))
        members = [Member(row.text(1), row.data(2), row.data(3)) for row in body.each(5)]
        names, me = [member.site for member in members], self._identity.name
        t = 2 if len(terms.members) == terms.n == 3 else 2 * len(members) // 3 + 1
        require((body.number(1), body.text(2), body.data(3)) == (1, self._id, terms.digest), "another job's committee")
        require(3 <= len(members) <= 10 and body.number(4) == t, "the committee has a wrong size or threshold")
        require(names == sorted(set(names)) == (terms.members or names), "the committee has other members than the job")
        require(me in names or terms.members and t > 2, "this site would have to be a member")
        require(members == [self.take_statement(one) for one in offered.each(2)], "members differ from statements")
        own = key_info(self._identity.chain[0])
        require(all(one.public_key == own for one in members if one.site == me), "another key has this site's name")
        require(self._kept.get("committee", digest.hex()) == digest.hex(), "the run has another committee")
        self._keep(committee=digest.hex())
        return Committee(digest, t, members)

    def mask(self, terms, committee, this_round, model, deltas, weight):
        """The bytes of an update whose values are within update.max-abs, and their context."""
        (secret, public), seed, nonce = self._keys(), os.urandom(32), os.urandom(16)
        key, round_bytes, values = small(seed, 0), struct.pack(">I", this_round), b""
        ring = sha256(b"tributary mask ring v1\0" + self._run + committee.digest + round_bytes)
        for j, start in enumerate(range(0, len(deltas), DEGREE)):
            a, noise = polynomial(residues(ring, j)), small(seed, 1 + j)
            for i, delta in enumerate(deltas[start : start + DEGREE]):
                m = math.floor(delta * (min(weight, terms.w) * terms.scale) + random.random())
                values += (((product(a, key, i) + noise[i] + m * 2**terms.k) % Q + 512) >> 10).to_bytes(5, "little")
        bound = self._run + round_bytes + sha256(model) + terms.digest + committee.digest + public
        f = [key] + [pad(exchange(secret, one.x25519), nonce, bound, one.x25519) for one in committee.members]
        corrections = b"".join(
            packed(share - its_pad for share, its_pad in zip(interpolated(f[: committee.t], x), f[x]))
            for x in range(committee.t, len(f))
        )
        return values + nonce + corrections, sha256(b"tributary mask context v1\0" + bound)

    def answer(self, this_round, request):
        """An OpenAnswer without its key, or None while log entries are lacking."""
        try:
            return self._open(this_round, request)
        except Refused as reason:
            return message(f6=str(reason), f7=isinstance(reason, RefusedForGood))

    def _open(self, this_round, request):
        (secret, public), terms, base = self._keys(), Terms(request.data(6)), request.data(2)
        committee = self.committee(request.sub(5), terms)
        require(1 <= this_round <= terms.rounds, "the job has no such round")
        if len(self.log) < this_round:
            return None
        entry = Message(self.log[this_round - 1])
        require((entry.data(5), entry.data(10)) == (terms.digest, base), "the log has another job or model")

        rows = [(row.data(1), row.data(2), row.data(3)) for row in request.each(3)]
        start = self._run + struct.pack(">I", this_round) + base
        the_set = b"tributary opened set v1\0" + start + committee.digest + b"".join(map(b"".join, rows))
        digest, members = sha256(the_set), {member.site: member.x25519 for member in committee.members}
        require(members.get(self._identity.name) == public, "the committee lacks this site's key", RefusedForGood)
        is_free = this_round > self._kept.get("round", 0) or digest.hex() == self._kept["set"]
        require(is_free, "this site has recorded another set", RefusedForGood)

        keys = [row[0] for row in rows]
        require(len(rows) >= terms.quorum, "fewer contributions than the quorum")
        require(all(list(map(len, row)) == [32, 16, 32] for row in rows), "a contribution is malformed")
        require(keys == sorted(set(keys)), "the contributions do not ascend")
        lacking = [i for i, key in enumerate(keys) if key not in self._sites]
        if lacking:
            print(f"round {this_round}: asking for {len(lacking)} of {len(keys)} key statements", flush=True)
            return message(f2=digest, f5=bitmap(len(keys), lacking))
        sites = {self._sites[key] for key in keys}
        require(len(sites) == len(keys), "a site contributes twice")
        require(committee.t > 2 or sites <= set(members), "only members may contribute")

        agreed = list(zip(committee.members, request.each(4)))
        signed = sum(holds(load_der_public_key(who.public_key), its.data(2), the_set) for who, its in agreed)
        require(not agreed or signed >= committee.t, "too few members have signed this set")

        self._keep(round=this_round, set=digest.hex())
        if not agreed:
            return message(f2=digest, f3=message(f2=self._identity.sign(the_set)))
        start += terms.digest + committee.digest
        pads = [pad(exchange(secret, key), nonce, start + key, public) for key, nonce, _ in rows]
        return message(f2=digest, f4=packed(map(sum, zip(*pads))))

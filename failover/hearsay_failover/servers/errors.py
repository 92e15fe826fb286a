"""How servers fail, and what an operator can do about it."""
import ssl

from hearsay_failover.decisions.liveness import Symptom
from hearsay_failover.messages import option

ALLOW_COMMANDS = ("remove rename-command for that, or give the ACL user +replicaof +config +info +function|load "
                  "+fcall_ro +publish +client +multi +discard, and allchannels or &hearsay:*")
# Redis gives these errors the general code ERR, so only their first words tell them apart.
CODES_BY_PREFIX = {"ERR unknown": "UNKNOWN", "ERR Unknown": "UNKNOWN", "ERR Function not found": "NOFUNCTION",
                   "ERR AUTH": "NOPASSWORD"}


class Refusal(OSError):
    """An error of the Redis protocol. Its first word is its code."""

    def __init__(self, line: str):
        super().__init__(line)
        known = [code for prefix, code in CODES_BY_PREFIX.items() if line.startswith(prefix)]
        self.code = known[0] if known else line.partition(" ")[0]


class NoHandshake(TimeoutError):
    """The server has accepted the connection, and does not speak TLS on it."""


class Taken(OSError):
    """The server at this address belongs to another group."""


def code_of(error: OSError | None) -> str:
    return error.code if isinstance(error, Refusal) else ""


def is_wrong_password(error: OSError) -> bool:
    return code_of(error) in ("WRONGPASS", "NOAUTH")


def is_missing_command(error: OSError) -> bool:
    return code_of(error) in ("UNKNOWN", "NOPERM")


def is_closed(error: OSError) -> bool:
    return isinstance(error, (ConnectionResetError, BrokenPipeError, ssl.SSLEOFError, ssl.SSLZeroReturnError))


def symptom_of(error: OSError | None) -> Symptom:
    if isinstance(error, ConnectionRefusedError):
        return Symptom.REFUSES
    if isinstance(error, Taken):
        return Symptom.TAKEN
    return {"LOADING": Symptom.LOADING, "BUSY": Symptom.BUSY}.get(code_of(error), Symptom.SILENT)


def advice_for(error: OSError, port: int) -> str:
    if isinstance(error, ssl.SSLError):
        return (f"{option('tls_ca_file')} must have signed its certificate, and with tls-auth-clients it wants "
                f"{option('tls_cert_file')}")
    if is_missing_command(error):
        return ALLOW_COMMANDS
    if is_wrong_password(error):
        return (f"the password must be the servers' requirepass, or that of {option('user')}; "
                f"in {option('password_file')} it has no quotes or spaces around it")
    if symptom_of(error) in (Symptom.LOADING, Symptom.BUSY):
        return "try again when it has finished"
    if isinstance(error, NoHandshake):
        return f"{port} must be its tls-port"
    if is_closed(error) or code_of(error) == "DENIED":
        return ("it may be in protected mode: give it a password, or set protected-mode no; "
                f"or it wants TLS ({option('tls_ca_file')})")
    return f"it needs a server of version 7 or later on port {port} of its member's address (bind)"

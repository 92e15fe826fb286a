"""What the program tells its operator."""
import sys
import threading

names_keys = False  # the settings come from a file, and not from flags
this_thread = threading.local()  # `prefix` names its group, if there are several


def option(key: str) -> str:
    """A setting, as this operator writes it."""
    return key if names_keys else "--" + key.replace("_", "-")


def printable(text: str) -> str:
    return "".join(letter if letter.isprintable() else " " for letter in text)


def name_thread(prefix: str) -> None:
    this_thread.prefix = prefix


def thread_prefix() -> str:
    return str(getattr(this_thread, "prefix", ""))


def log(text: str) -> None:
    sys.stderr.write(f"{thread_prefix()}{printable(text)}\n")


class Complaint:
    """Logs a fault once, however long it lasts."""

    def __init__(self) -> None:
        self.last = ""

    def __enter__(self) -> None:
        pass

    def __exit__(self, _kind: object, error: BaseException | None, _trace: object) -> bool:
        if isinstance(error, OSError) and str(error) != self.last:
            log(str(error))
        self.last = str(error or "")
        return isinstance(error, OSError)

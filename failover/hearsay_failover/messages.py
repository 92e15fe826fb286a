"""What the program tells its operator."""
import sys
import threading
import time

OVER_SECONDS = 10  # an error that has not happened for this time is over
names_keys = False  # the settings come from a file, and not from flags
this_thread = threading.local()  # `prefix` names its group, if there are several


def option(key: str) -> str:
    """A setting, as this operator writes it."""
    return key if names_keys else "--" + key.replace("_", "-")


def printable(text: str) -> str:
    return "".join(letter if letter.isprintable() else " " for letter in text)


def name_thread(prefix: str) -> None:
    this_thread.prefix = prefix


def log(text: str) -> None:
    sys.stderr.write(f"{getattr(this_thread, 'prefix', '')}{printable(text)}\n")


class LoggedOnce:
    """Catches OSError, and logs it once, however long it lasts."""

    def __init__(self) -> None:
        self.recent: dict[str, float] = {}  # when each error last happened

    def __enter__(self) -> None:
        pass

    def __exit__(self, _kind: object, error: BaseException | None, _trace: object) -> bool:
        if not isinstance(error, OSError):
            return False
        now = time.monotonic()
        self.recent = {text: last for text, last in self.recent.items() if now < last + OVER_SECONDS}
        if str(error) not in self.recent:
            log(str(error))
        self.recent[str(error)] = now
        return True

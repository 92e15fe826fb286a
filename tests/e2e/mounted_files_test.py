"""Files that are mounted by themselves, as by `docker run -v FILE:FILE`, cannot be renamed over."""
import base64
import json

import pytest


def with_mount(outside, inside, before="true"):
    """Goes before a command, which gets mounts of its own."""
    inside.touch()
    return ["unshare", "-m", "sh", "-c", f'{before} && mount --bind {outside} {inside} && exec "$@"', "sh"]


def test_a_mounted_keyring_gets_the_new_key(cluster):
    outside, inside = cluster.directory / "outside.json", cluster.directory / "keyring.json"
    old, new = (base64.b64encode(bytes([byte] * 32)).decode() for byte in (1, 2))
    outside.write_text(json.dumps([old]))
    agent = cluster.hearsay("a", "--keyring-file", str(inside))
    agent.prefix = [*agent.prefix, *with_mount(outside, inside)]
    agent.start().ask("keys", "install", new)
    assert json.loads(outside.read_text()) == [old, new]


@pytest.mark.parametrize("mode", ["rw", "ro"])
def test_file_get_overwrites_a_mounted_file_in_any_directory(cluster, mode):
    agent = cluster.hearsay("a", "--data-dir", cluster.directory / "data").start()
    source, outside, folder = (cluster.directory / name for name in ("app", "outside", "etc"))
    source.write_text("new")
    outside.write_text("old and longer")
    folder.mkdir()
    agent.ask("file", "put", str(source))
    agent.prefix = [*agent.prefix, *with_mount(outside, folder / "app", f"mount --bind -o {mode} {folder} {folder}")]
    agent.ask("file", "get", "app", "--to", str(folder / "app"))
    assert outside.read_text() == "new" and [path.name for path in folder.iterdir()] == ["app"]

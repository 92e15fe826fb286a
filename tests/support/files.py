"""Agents that hold files, and questions to them."""
import json
import random

from support.cluster import wait_until

MIB = 1 << 20


def holder(cluster, name, *flags, **options):
    return cluster.hearsay(name, "--data-dir", cluster.directory / name, *flags, **options)


def together(cluster, *agents):
    for agent in agents:
        agent.start()
    for agent in agents[1:]:
        agent.join(agents[0])
    cluster.agree({agent.name: "alive" for agent in agents}, agents)
    return agents


def holders(cluster, count, *flags, **options):
    return together(cluster, *[holder(cluster, f"n{i + 1}", *flags, **options) for i in range(count)])


def made(cluster, size, name="app.bin"):
    path = cluster.directory / name
    path.write_bytes(random.Random(f"{name}{size}").randbytes(size))
    return path


def status(agent, name="app.bin"):
    return json.loads(agent.ask("file", "status", name, "--format", "json", check=False).stdout)


def figures(agent):
    return agent.info()["node"]["files"]


def all_have(agent, count, name="app.bin"):
    wait_until(f"{count} have {name}", lambda: status(agent, name)["held"] == count)


def stored(agent, name="app.bin"):
    return agent.cluster.directory / agent.name / "files" / status(agent, name)["file"]["id"]


def got(agent, name="app.bin"):
    path = agent.cluster.directory / f"{agent.name}.out"
    agent.ask("file", "get", name, "--to", str(path), "--timeout", "25s")
    return path.read_bytes()


def put(agent, contents, *flags, name="app.bin", wait="all"):
    """Returns the file as the agent shows it."""
    path = agent.cluster.directory / "to-put"
    path.write_bytes(contents)
    return agent.json("file", "put", str(path), "--as", name, "--wait", wait, *flags)["file"]

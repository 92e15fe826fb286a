"""Forms clusters of real agents with identities."""


def agent(cluster, name, *flags, **options):
    config = cluster.directory / "roles.toml"
    config.write_text('[[access_role]]\nname = "web"\nwrite = ["service:web*", "kv:web/*", "agent"]\n'
                      f'[[on]]\nevent = "go"\nrun = ["/bin/sh", "-c", "echo $HEARSAY_FROM >> {cluster.directory}/senders"]\n')
    data = cluster.directory / f"data{len(cluster.agents)}"
    one = cluster.hearsay(name, "--data-dir", data, "--config", config, *flags, **options)
    one.data, one.owner = data, f"--key {cluster.directory}/owner.pem"
    return one.start()


def run(one, line):
    return one.ask(*line.split()).stdout


def refusal(one, line):
    done = one.ask(*line.split(), check=False)
    assert done.returncode != 0, done.stdout
    return done.stderr


def invite(admitter, name, more="--role full"):
    return run(admitter, f"invite --name {name} {more}").removeprefix("hearsay ").strip()


def closed_cluster(cluster, *roles):
    first = agent(cluster, "n1")
    run(first, f"identity init {first.owner}")
    run(first, "identity require")
    for number, role in enumerate(roles, 2):
        run(agent(cluster, f"n{number}"), invite(first, f"n{number}", f"--role {role}"))
    cluster.agree({one.name: "alive" for one in cluster.agents})
    return list(cluster.agents)

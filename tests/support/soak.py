"""The work of script/soak, whose --help is the manual."""
import argparse
import os
import random
import shutil
import signal
import sys
import time

from support.cluster import ROOT, Cluster
from support.kv_crashes import KvCrashes
from support.loss import UnderLoss
from support.namespaces import NetworkCluster
from support.soak_all import Soak
from support.soak_churn import Churn


def losses(text):
    udp, _, tcp = text.partition("/")
    return int(udp), int(tcp or 0)


def arguments():
    parser = argparse.ArgumentParser(prog="script/soak")
    parser.add_argument("what", nargs="?", choices=["loss", "kv", "all", "churn"], default="loss")
    parser.add_argument("--minutes", type=float, default=10)
    parser.add_argument("--nodes", type=int)
    parser.add_argument("--loss", type=losses, action="append", metavar="UDP/TCP")
    parser.add_argument("--without-serf", action="store_true")
    parser.add_argument("--seed", type=int)
    parser.add_argument("--zones", action="store_true")
    parser.add_argument("--family", choices=["swim", "heartbeat"])
    parser.add_argument("--ephemeral", action="store_true")
    options = parser.parse_args()
    modes = {"nodes": ["loss", "all", "churn"], "ephemeral": ["churn"], "loss": ["loss"], "without_serf": ["loss"],
             "seed": ["all"], "zones": ["all"], "family": ["all"]}
    for name, where in modes.items():
        if options.what not in where and getattr(options, name) is not parser.get_default(name):
            parser.error(f"--{name.replace('_', '-')} has no meaning for \"{options.what}\"; leave it out")
    if options.what == "all" and options.nodes is not None and not 7 <= options.nodes <= 200:
        parser.error("\"all\" needs --nodes from 7 to 200")
    if options.zones and options.family == "heartbeat":
        parser.error("the heartbeat protocol has no zones; leave out --zones or --family")
    return options


def table(clusters):
    print(f"{'cluster':<8} {'UDP %':>5} {'TCP %':>5} {'deaths':>7} {'suspicions':>10} {'refutations':>11} {'lost':>8} "
          f"{'CPU s/node/min':>14} {'MiB before':>10} {'now':>5}")
    for c in clusters:
        print(f"{c.kind:<8} {c.losses['udp_loss']:>5} {c.losses['tcp_loss']:>5} {len(c.deaths):>7} {c.suspicions:>10} "
              f"{c.refutations:>11} {c.lost:>8} {c.cpu:>14.3f} {c.memory_before / 1024:>10.1f} {c.memory / 1024:>5.1f}",
              flush=True)


def crash(directory, minutes):
    """Kills agents while clients write the shared configuration, and checks the result every minute."""
    directory.mkdir(parents=True)
    cluster = Cluster(directory)
    try:
        began = time.monotonic()
        crashes = KvCrashes(cluster, seed=time.time_ns())
        while (left := began + minutes * 60 - time.monotonic()) > 0:
            crashes.run(min(left, 60))
            crashes.look()
            print(f"after {(time.monotonic() - began) / 60:.1f} min: {crashes}", flush=True)
        print("soak: passed")
        return 0
    except AssertionError as fault:
        print(f"soak: failed\n{fault}")
        return 1
    finally:
        cluster.close()


def everything(options):
    """Each run has its own directory, so that several can run side by side."""
    seed = random.randrange(1_000_000) if options.seed is None else options.seed
    directory = ROOT / f"build/soak/all-{seed}-{os.getpid()}"
    shutil.rmtree(directory, ignore_errors=True)
    print(f"seed {seed}; the journal and the logs are in {directory}", flush=True)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("soak: terminated"))
    cluster = NetworkCluster(directory)
    try:
        soak = Soak(cluster, seed, options.nodes or (9 if options.zones else 7), options.zones, options.family or "swim")
        findings = soak.run(options.minutes * 60)
    finally:
        cluster.close()
    soak.print_table()
    print("\n".join(["soak: failed", *findings]) if findings else "soak: passed")
    return 1 if findings else 0


def churn(directory, options):
    directory.mkdir(parents=True)
    cluster = Cluster(directory)
    try:
        findings = Churn(cluster, options.nodes or 5000, options.ephemeral).run()
    finally:
        cluster.close()
    print("\n".join([*findings[:20], f"soak: failed, with {len(findings)} findings"]) if findings else "soak: passed")
    return 1 if findings else 0


def main():
    options = arguments()
    if options.what == "all":
        return everything(options)
    wanted = options.loss or [(10, 0), (20, 0), (30, 0), (25, 25)]
    directory = ROOT / "build/soak" / options.what
    shutil.rmtree(directory, ignore_errors=True)
    if options.what == "kv":
        return crash(directory, options.minutes)
    if options.what == "churn":
        return churn(directory, options)
    clusters = []
    try:
        for udp, tcp in wanted:
            # Serf is compared only if TCP packets are lost as well. If only datagrams are lost, neither may declare a
            # death.
            for kind in ["hearsay"] + (["serf"] if tcp and not options.without_serf else []):
                clusters.append(UnderLoss(directory / f"{kind}-{udp}-{tcp}", kind, options.nodes or 10, udp, tcp))
        for cluster in clusters:
            cluster.begin(options.minutes * 60)
        until = time.monotonic() + options.minutes * 60
        while (left := until - time.monotonic()) > 0:
            time.sleep(min(left, 60))
            for cluster in clusters:
                cluster.look()
            print(f"after {options.minutes - max(0, until - time.monotonic()) / 60:.1f} min:")
            table(clusters)
        faults = []
        for cluster in clusters:
            peers = [c for c in clusters if c.kind == "serf" and c.losses == cluster.losses]
            allowed = len(peers[0].deaths) if peers else 0
            if cluster.kind == "hearsay" and len(cluster.deaths) > allowed:
                faults.append(f"{cluster}; allowed: {allowed}")
                faults += cluster.deaths[:20]
        print("\n".join(["soak: failed", *faults]) if faults else "soak: passed")
        return 1 if faults else 0
    finally:
        for cluster in clusters:
            cluster.close()


if __name__ == "__main__":
    sys.exit(main())

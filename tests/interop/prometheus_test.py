"""Prometheus finds what it is to scrape from an agent, while the cluster changes."""
import json

from support import foreign
from support.cluster import free_port, wait_until
from support.services import Program, WebServer, discovering, fetch


def test_prometheus_finds_services_and_agents(cluster):
    agents = discovering(cluster, 3)
    webs = [WebServer(agent, f"web{number + 1}").start() for number, agent in enumerate(agents[:2])]
    webs[0].register(tags=["eu"])
    place = f"{agents[0].ip}:{free_port(agents[0].ip)}"
    config = cluster.directory / "prometheus.yml"
    config.write_text(json.dumps({"global": {"scrape_interval": "1s"}, "scrape_configs": [
        {"job_name": name, "http_sd_configs": [{"url": f"http://{agents[2].http}/v1/prometheus/{name}", "refresh_interval": "1s"}]}
        for name in ("targets", "agents")]}))
    Program(cluster, "prometheus", foreign.program("prometheus"), f"--config.file={config}", f"--web.listen-address={place}",
            f"--storage.tsdb.path={cluster.directory}/prometheus",
            is_ready=lambda: "Ready" in fetch(f"http://{place}/-/ready")).start()

    def state(job):
        targets = json.loads(fetch(f"http://{place}/api/v1/targets"))["data"]["activeTargets"]
        return {target["labels"]["member"]: target["health"] for target in targets if target["labels"]["job"] == job}

    wait_until("all agents are scraped", lambda: state("agents") == {"n1": "up", "n2": "up", "n3": "up"})
    wait_until("the service is scraped", lambda: state("targets") == {"n1": "up"})
    webs[1].register()
    wait_until("the second instance is scraped", lambda: state("targets") == {"n1": "up", "n2": "up"})
    webs[1].kill()  # Prometheus is to see that it is down
    wait_until("it is down", lambda: state("targets") == {"n1": "up", "n2": "down"})
    agents[1].api("DELETE", "/v1/instances/web2")
    wait_until("it is gone", lambda: state("targets") == {"n1": "up"})

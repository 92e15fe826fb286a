#include "cli/help/examples.h"

#include <CLI/CLI.hpp>
#include <cstddef>

#include "cli/help/manual.h"

namespace hearsay::cli {
namespace {

// An example belongs to the command with which it begins. The most typical one comes first.
constexpr const char* kCommandExamples[] = {
    "hearsay agent --name web1 --data-dir /var/lib/hearsay --join 10.0.0.1",
    "hearsay agent --config /etc/hearsay/agent.toml --check",
    "hearsay join 10.0.0.1 10.0.0.2",
    "hearsay join --invitation - < invitation.txt",
    "hearsay wait --members 3 --timeout 1m",
    "hearsay leave --drain 30s",
    "hearsay tags --set role=web --delete canary",
    "hearsay reload",
    "hearsay repair-generation /var/lib/hearsay",
    "hearsay members",
    "hearsay members --status alive --tag role=web",
    "hearsay summary",
    "hearsay top",
    "hearsay zones",
    "hearsay rtt web1 db1",
    "hearsay force-leave web3",
    "hearsay force-leave --tag rack=7 --dry-run",
    "hearsay info",
    "hearsay info --settings swim.probe_interval",
    "hearsay why web3",
    "hearsay monitor --last 50",
    "hearsay timeline",
    "hearsay reach",
    "hearsay spread --key app/limit",
    "hearsay kv get app/limit",
    "hearsay kv put app/limit 100 --wait all",
    "hearsay kv put web/nginx.conf --file nginx.conf",
    "hearsay kv deploy ./config --prefix web/ --dry-run",
    "hearsay kv deploy ./config --prefix web/ --wait applied",
    "hearsay kv delete app/limit",
    "hearsay kv delete --prefix app/ --dry-run",
    "hearsay kv list app/",
    "hearsay kv watch app/",
    "hearsay kv history app/limit",
    "hearsay kv siblings notes/today",
    "hearsay kv status app/limit",
    "hearsay kv repair web2",
    "hearsay kv export app/ > app.jsonl",
    "hearsay kv import app.jsonl",
    "hearsay kv sync /etc/nginx/conf.d --prefix web/ --then 'systemctl reload nginx'",
    "hearsay kv sign app/limit 100 --key signer.pem",
    "hearsay file put app.tar --as web/app.tar --tag role=web --wait all",
    "hearsay file get web/app.tar --to /srv/app.tar",
    "hearsay file list web/",
    "hearsay file status web/app.tar",
    "hearsay file history web/app.tar",
    "hearsay file rollback web/app.tar --wait all",
    "hearsay file delete web/app.tar",
    "hearsay file sync /srv/app --prefix web/ --stages 1,50% --then 'systemctl restart app'",
    "hearsay sync /etc/hearsay/sync/web.toml",
    "hearsay render upstreams.conf.mustache",
    "hearsay rollout status web/ --wait",
    "hearsay rollout resume web/",
    "hearsay rollout abort web/",
    "hearsay rollout skip web/ web3",
    "hearsay snapshot save cluster.snapshot",
    "hearsay snapshot inspect cluster.snapshot",
    "hearsay snapshot restore cluster.snapshot --dry-run",
    "hearsay services",
    "hearsay services web --passing --near self",
    "hearsay service register web --port 8080 --check http://localhost:8080/health",
    "hearsay service deregister web",
    "hearsay service maintenance web --reason 'kernel upgrade'",
    "hearsay service maintenance web --end",
    "hearsay service report service:web warning 'the disk is nearly full'",
    "hearsay service list --member web2",
    "hearsay leader scheduler --wait",
    "hearsay leader scheduler --take 10.0.0.5:9000 --epoch 7 --ttl 10s",
    "hearsay ring owners user:42 --replicas 3",
    "hearsay ring status --tag role=cache",
    "hearsay event deploy v7 --wait all",
    "hearsay query load --tag role=web",
    "hearsay query reload v7 --member web2",
    "hearsay state get web1 load",
    "hearsay state set load 0.7 --ttl 1m",
    "hearsay state publish dc=eu rack=7",
    "hearsay state delete load",
    "hearsay state watch web1",
    "hearsay aggregate load avg --where dc=eu",
    "hearsay identity init --key owner.pem",
    "hearsay identity invite --name web4 --role full",
    "hearsay identity revoke web4 --wait all",
    "hearsay identity adopt",
    "hearsay identity require --wait all",
    "hearsay identity list",
    "hearsay identity certify web2 --admitter --key owner.pem",
    "hearsay identity cancel $INVITATION_ID",
    "hearsay identity keygen --key second-owner.pem",
    "hearsay identity add-owner $PUBLIC_KEY --key owner.pem",
    "hearsay identity remove-owner $PUBLIC_KEY --key owner.pem",
    "hearsay invite --name web4 --role full",
    "hearsay invite --name 'worker-*' --role worker --uses 100 --ttl 24h",
    "hearsay revoke web4 --wait all",
    "hearsay keys list",
    "hearsay keys rotate",
    "hearsay keys install --key-file new.key",
    "hearsay keys use --key-file new.key",
    "hearsay keys remove be45cb26",
    "hearsay keygen",
    "hearsay token create --role web --description 'the web shop'",
    "hearsay token list",
    "hearsay token revoke $TOKEN_ID",
    "hearsay token show --token-file web.token",
    "hearsay sim cluster --nodes 100 --loss 0.05 --crash 7@10s",
    "hearsay sim replay --nodes 5 --crash 3@5s --node 3",
    "hearsay sim swarm --all --seeds 20",
    "hearsay sim spread --nodes 100000 --mode push-pull",
    "hearsay sim relay --nodes 1000",
    "hearsay sim sweep --nodes 20 --crash 7@10s --vary network.loss=0,0.05,0.1",
    "hearsay sim files --nodes 50 --size 100MiB",
    "hearsay help kv put",
    "hearsay completion bash > ~/.local/share/bash-completion/completions/hearsay",
    "hearsay version",
};

constexpr std::size_t kGroupExamplesMax = 3;

}  // namespace

std::vector<std::string> examples_of(const CLI::App& app) {
  if (app.get_parent() == nullptr)
    return {"hearsay agent --join 10.0.0.1", "hearsay members", "hearsay kv put app/limit 100"};
  std::vector<std::string> examples;
  for (const CLI::App* command : commands_of(app)) {
    const auto own = examples_of(*command);
    if (!own.empty() && examples.size() < kGroupExamplesMax) examples.push_back(own.front());
  }
  if (!examples.empty()) return examples;
  const std::string beginning = full_name(&app) + " ";
  for (const char* example : kCommandExamples) {
    if ((std::string(example) + " ").starts_with(beginning)) examples.emplace_back(example);
  }
  return examples;
}

}  // namespace hearsay::cli

#include "cli/sim/plan_options.h"

#include <CLI/CLI.hpp>
#include <string>

#include "cli/options.h"

namespace hearsay::cli {

void add_plan_options(CLI::App& app, experiments::PlanSource& plan) {
  app.add_option("FILE", plan.file,
                 "a plan in TOML: cluster, network, faults, limits, what to sweep; flags override it")
      ->type_name("");
  app.add_option("--config", plan.agent_file, "an agent's configuration: its knobs are tried")->type_name("FILE");
  const auto add_key = [&](const char* flag, const char* key, const char* type, const char* help) {
    add_each(app, flag, type, help,
             [&plan, flag, key](const std::string& value) { plan.values.push_back({key, flag, value}); });
  };
  const auto add_switch = [&](const char* flag, const char* key, const char* help) {
    const auto take = [&plan, flag, key] { plan.values.push_back({key, flag, "true"}); };
    app.add_flag_callback(flag, take, help);
  };
  add_key("--nodes", "cluster.nodes", "N", "how many nodes, 2 to 20000 (default: 10)");
  add_switch("--joined", "cluster.joined",
             "begin with a cluster that has joined: all know all, and no gossip is pending");
  add_key("--family", "family", "swim|heartbeat", "the protocol family (default: swim)");
  add_key("--profile", "profile", "local|lan|wan", "timings of all nodes (default: lan)");
  add_key("--for", "cluster.for", "TIME", "virtual time, after all have joined (default: 60s)");
  add_key("--loss", "network.loss", "P", "share of datagrams that is lost, 0 to 1 (default: 0)");
  add_key("--latency", "network.latency", "TIME", "one way (default: 500us)");
  add_key("--jitter", "network.jitter", "TIME", "added to the latency, uniform from 0 to this (default: 0s)");
  add_key("--link", "link", "FROM:TO PATH",
          "of one way between ranges of nodes: \"0-2:3-9 latency=80ms,loss=0.1\"");
  add_key("--zone", "zone", "NAME:NODES", "the next nodes form a zone: \"eu:100\"; repeatable");
  add_switch("--zoned", "cluster.zoned", "the nodes know their zones, as agents with the setting zone do");
  add_switch("--data-dirs", "cluster.data_dirs",
             "the nodes keep data directories and handle events and queries, as agents do");
  add_switch("--thief", "cluster.thief", "somebody lies with a stolen key; needs --identities");
  add_switch("--limited-roles", "cluster.limited_roles",
             "only the first node may write every key; needs --identities");
  add_switch("--identities", "cluster.identities",
             "the nodes adopt identities once all have joined; implies --data-dirs");
  add_key("--voters", "cluster.voters", "N", "the first N nodes elect a leader: 1, or 3 to 9; implies --data-dirs");
  add_key("--ephemeral", "cluster.ephemeral", "N", "the last N nodes are ephemeral; implies --data-dirs");
  add_key("--services", "cluster.services", "N",
          "the first N nodes offer an instance of a service; implies --data-dirs");
  const auto add_fault = [&](const char* flag, const char* what, const char* type, const char* help) {
    const auto take = [&plan, flag, what](const std::string& value) {
      plan.values.push_back({"fault", flag, what + (" " + value)});
    };
    // Applied in the order of the command line, because a fault's number chooses its random stream.
    add_each(app, flag, type, help, take)->trigger_on_parse();
  };
  add_fault("--crash", "crash", "NODE@TIME",
            "the process is gone; nodes are numbered from 0; repeatable, as all faults");
  add_fault("--power-off", "power-off", "NODE@TIME[+DOWN]", "its machine is gone, permanently or for this long");
  add_fault("--dump", "dump", "NODE@TIME/TAKES", "it crashes, and its memory or core file takes this long to go");
  add_fault("--restart", "restart", "NODE@TIME+DOWN", "it crashes and comes back with its disk");
  add_fault("--wipe", "wipe", "NODE@TIME+DOWN", "it crashes and comes back without its disk");
  add_fault("--pause", "pause", "NODE@TIME+DURATION", "SIGSTOP, SIGCONT");
  add_fault("--cut", "cut", "NODE[-LAST]@TIME+DURATION",
            "a partition: this node, or these, on one side; 0-2 are the first three; 0-2:5-7 cuts only between "
            "these groups");
  add_fault("--reject", "reject", "NODE[-LAST]@TIME+DURATION",
            "a firewall around this node, or these, refuses instead of being silent");
  add_fault("--one-way", "one-way", "FROM:TO@TIME+DURATION", "nothing arrives from one at the other");
  add_fault("--leave", "leave", "NODE@TIME", "it leaves, and its process exits");
  add_fault("--tags", "tags", "NODE@TIME", "it publishes another tag");
  add_fault("--lossy", "loss", "SHARE@TIME+DURATION", "this share of all datagrams is lost meanwhile");
  add_fault("--flap", "flap", "NODE[-LAST]@TIME+DURATION/TURN", "a partition that comes and goes repeatedly");
  add_fault("--swizzle", "swizzle", "NODE[-LAST]@TIME+DURATION",
            "link after link is cut, then healed in another order");
  add_fault("--slow", "slow", "NODE@TIME+DURATION/EACH", "each packet keeps its processor busy for this long");
  add_fault("--jump", "jump", "NODE@TIME/BY", "its wall clock is set forward, or back: -1h");
  add_fault("--drift", "drift", "NODE@TIME+DURATION/PPM",
            "its clocks run fast by this many parts per million, or slow: -200ppm");
  add_fault("--corrupt", "corrupt", "SHARE@TIME+DURATION", "in this share of all datagrams a bit is flipped");
  add_fault("--mass-restart", "mass-restart", "SHARE@TIME+DOWN/WINDOW",
            "this share of all nodes restarts cleanly within a time");
  add_fault("--join-storm", "join-storm", "COUNT@TIME", "this many new nodes join at once");
  add_fault("--lose-disk", "lose-disk", "NODE@TIME", "its disk is lost; it misses it at its next start");
  add_fault("--write", "write", "NODE@TIME", "it sets or deletes some keys of its own state");
  add_fault("--event", "event", "NODE@TIME", "it fires a user event");
  add_fault("--query", "query", "NODE@TIME", "it asks all members something, or one of them");
  add_fault("--kv", "kv", "NODE@TIME", "it sets or deletes some keys of the shared configuration");
  add_fault("--stop", "stop", "NODE@TIME[+DOWN]",
            "it shuts down cleanly, permanently or for this long; this and the following faults imply --data-dirs");
  add_fault("--crash-on-write", "crash-on-write", "NODE@TIME+DURATION",
            "it crashes during a write to its disk in this time, and comes back at the end");
  add_fault("--power-cut", "power-cut", "SHARE@TIME+DOWN/WINDOW",
            "this share of all machines loses power at once; they come back within the window");
  add_fault("--backup", "backup", "NODE@TIME", "its data directory is copied");
  add_fault("--restore", "restore", "NODE@TIME+DOWN", "it crashes and comes back with the last copy");
  add_fault("--force-leave", "force-leave", "AT:NODE@TIME", "an operator at one node forces another to leave");
  add_fault("--prune", "prune", "AT:NODE@TIME", "an operator at one node prunes another");
  add_fault("--reload", "reload", "NODE@TIME", "it changes some settings");
  add_fault("--health", "health", "NODE@TIME", "the check of its service fails, or passes again");
  add_fault("--keys", "keys", "NODE@TIME", "an operator there rotates, installs, uses or removes a key");
  add_fault("--file", "file", "NODE@TIME", "it announces a file, or deletes one");
  add_fault("--rollout", "rollout", "NODE@TIME", "it writes a version that all apply in stages; half are bad");
  add_fault("--deadly-rollout", "deadly-rollout", "NODE@TIME+DURATION",
            "the same with a version that switches its machines off for this time");
  add_fault("--full-disk", "full-disk", "NODE@TIME+DURATION", "its sync can write nothing during this time");
  add_fault("--churn", "churn", "COUNT@TIME+DURATION", "this many short-lived nodes come, write a key, and go");
  add_key("--seed", "cluster.seed", "S", "the seed for all random choices (default: 1)");
  add_each(app, "--set", "KEY=VALUE",
           "any key of a plan, or of the agent's configuration: swim.probe_interval=500ms; repeatable",
           [&plan](const std::string& pair) {
             const std::string key = pair.substr(0, pair.find('='));
             plan.values.push_back({key, "--set " + key, pair.substr(std::min(key.size() + 1, pair.size()))});
           });
}

}  // namespace hearsay::cli

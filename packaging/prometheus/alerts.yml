# Alert rules for Prometheus. They expect one job for each cluster, which scrapes /metrics of every agent.
groups:
  - name: hearsay
    rules:
      - alert: HearsayAgentDown
        expr: up == 0 and on (job) count by (job) (last_over_time(hearsay_build_info[1d]))
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not answer Prometheus"
          description: "Run `systemctl status hearsay` there."
      - alert: HearsayMemberFailed
        expr: max by (job) (hearsay_members{status="failed"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Failed members: {{ $value }}"
          description: "`hearsay members --status failed` names them, and `hearsay why NAME` gives the reason."
      - alert: HearsayViewsDiffer
        expr: max by (job) (hearsay_members{status="alive"}) != min by (job) (hearsay_members{status="alive"})
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "The agents do not agree on who is alive"
          description: "Compare `hearsay members` on several machines. `hearsay join ADDRESS` merges two clusters."
      - alert: HearsayCutOff
        expr: hearsay_cut_off == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has lost most members"
          description: "It may be cut off itself. Look at its network."
      - alert: HearsayAddressUnseen
        expr: hearsay_address_unseen == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "No member knows {{ $labels.instance }}"
          description: "Set `advertise` to an address that the others reach."
      - alert: HearsayZoneCutOff
        expr: max by (job) (hearsay_zones_cut_off) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Zones that are cut off: {{ $value }}"
          description: "`hearsay zones` names them."
      - alert: HearsayAgentSlow
        expr: hearsay_local_health > 2
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is slow or badly connected"
          description: "Look there for CPU load, swap and lost packets."
      - alert: HearsayKeysDiffer
        expr: hearsay_keys_differ > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} hears members with other keys"
          description: "`hearsay keys list` shows who has which key."
      - alert: HearsayLeaderless
        expr: max by (job) (hearsay_leaders_lost > 0 or hearsay_configured_elections_leaderless > 0)
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Names without a leader: {{ $value }}"
          description: "`hearsay leader` shows them."
      - alert: HearsayConfigurationUnsaved
        expr: hearsay_kv_unsaved > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot save the shared configuration"
          description: "Look whether the disk of its data directory is full."
      - alert: HearsayLimitNear
        expr: max by (job, name) (hearsay_limit_used / hearsay_limit_max) >= 0.8
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The limit {{ $labels.name }} is near"
          description: "docs/autoscaling.md says what makes room."
      - alert: HearsayLimitReached
        expr: >
          rate(hearsay_dropped_members_limit_total[5m]) + rate(hearsay_dropped_rumor_limit_total[5m])
          + rate(hearsay_dropped_stream_limit_total[5m]) + rate(hearsay_dropped_state_limit_total[5m])
          + rate(hearsay_dropped_output_limit_total[5m]) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} keeps dropping messages at a limit"
          description: "`hearsay info --all` there shows which counter grows."
      - alert: HearsayHandlersFail
        expr: increase(hearsay_handlers_failures_total[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "A handler on {{ $labels.instance }} has failed"
          description: "The agent's log has its last line."
      - alert: HearsayShutOut
        expr: hearsay_identities_shut_out > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is revoked, or its invitation is not accepted"
          description: "Its log says why. `hearsay invite` makes another invitation."
      - alert: HearsayForbiddenWrites
        expr: increase(hearsay_identities_forbidden[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} gets updates that their author's role forbids"
          description: "A role was changed, or a key is stolen. `hearsay identity list` shows the roles."
      - alert: HearsayRolloutHalted
        expr: max by (job) (hearsay_rollouts_halted + hearsay_rollouts_blocked) > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Rollouts that are halted or blocked: {{ $value }}"
          description: "`hearsay rollout status` says why."

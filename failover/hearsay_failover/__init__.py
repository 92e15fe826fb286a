"""Replaces the primary of a group of Redis or Valkey servers when it fails (docs/failover.md).

It runs beside each voter's agent. For each group, the voters elect one of these programs as the coordinator.

  command, settings, setup/     the command line and the configuration
  service                       the loop of each group: poll, act, sleep
  group_view                    what every program knows; naming and supporter are what it does with that
  coordinator/                  what the elected program does
  decisions/                    the rules, without any input or output; begin with facts and steps
  sentinel/                     answers the clients of Sentinel
  servers/, agent/              talk to the servers, and to hearsay
  watchdog, processes           give the lease back if this program hangs
"""
__version__ = "0.5.0"

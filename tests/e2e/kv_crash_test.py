"""The shared configuration while members are killed at random moments. `script/soak kv` does the same for longer."""
from support.kv_crashes import KvCrashes


def test_no_acknowledged_write_is_lost_and_none_comes_back(cluster):
    crashes = KvCrashes(cluster)
    crashes.run(seconds=20)
    crashes.look()
    print(crashes)

"""Makes a Python program a member of a hearsay cluster.

    with hearsay.Host("ada", seeds=["10.0.0.1"]) as host:  # leaves the cluster at the end
        for notice in host.watch():
            print(notice)

The gossip runs on a thread of the C++ library, which never needs the interpreter's lock. So a busy program does not
look dead to the others. Any thread may use these objects. docs/c-and-python.md has more.
"""
from ._errors import Code, Error
from ._host import Host
from ._ring import Ring
from ._types import (Event, Instance, KvChange, KvValue, Leader, LeaderChange, LogLine, Member, MemberChange, Missed, Notice,
                     Query, QueryResult, ServiceChange, StateChange)
from ._watch import Watch

__all__ = ["Code", "Error", "Event", "Host", "Instance", "KvChange", "KvValue", "Leader", "LeaderChange", "LogLine", "Member",
           "MemberChange", "Missed", "Notice", "Query", "QueryResult", "Ring", "ServiceChange", "StateChange", "Watch"]

"""A member of a cluster."""
import os
import weakref
from collections.abc import Iterable, Iterator, Mapping
from contextlib import contextmanager, suppress
from ctypes import byref
from typing import Literal

from . import _c
from ._c import library
from ._errors import Code, Error
from ._handle import Handle
from ._ring import Ring
from ._settings import to_pairs
from ._types import Health, Instance, KvValue, Leader, Member, Query, QueryResult
from ._watch import Watch


@contextmanager
def _unless_not_found() -> Iterator[None]:
    try:
        yield
    except Error as error:
        if error.code != Code.NOT_FOUND:
            raise


class Host:
    """Binds the sockets and starts; it does not wait for the seeds. The end of a `with` block leaves the cluster.

    name       unique in the cluster
    bind       an IP, an interface or a host name, optionally with ":PORT"; default: port 7946 of all addresses
    advertise  where others reach this host; default: found by itself
    seeds      addresses or host names, contacted until one answers
    keys       for encryption, in base64 (hearsay keygen); the first one encrypts
    data_dir   for what must survive a restart; default: nothing is saved
    cluster    the name of the cluster
    zone       the data centre
    profile    timings for the distance between members; default: "lan"
    settings   any others by name: {"label": "blue", "swim.probe_interval": "2s", "kv.signers": {"app/": PUBLIC_KEY}}

    Calls that fail raise hearsay.Error. A str as a value or payload is sent as UTF-8; all values come back as bytes.
    """

    def __init__(self, name: str, *, bind: str | None = None, advertise: str | None = None, seeds: Iterable[str] = (),
                 tags: Mapping[str, str] | None = None, keys: Iterable[str] = (),
                 data_dir: str | os.PathLike[str] | None = None, profile: Literal["local", "lan", "wan"] | None = None,
                 cluster: str | None = None, zone: str | None = None, settings: Mapping[str, object] | None = None) -> None:
        options = _c.Options(_c.to_text(name), _c.to_optional(bind), _c.to_optional(advertise), _c.to_list(seeds),
                             _c.to_tags(tags), _c.to_list(keys), None if data_dir is None else _c.to_text(os.fspath(data_dir)),
                             _c.to_optional(profile), _c.to_optional(cluster), _c.to_optional(zone))
        self._handle = Handle("host", library.hearsay_close, library.hearsay_start_with_version,
                              library.hearsay_library_version(), byref(options), _c.to_list(to_pairs(settings or {})))
        self._parts: weakref.WeakSet[Watch | Ring] = weakref.WeakSet()
        self._has_left = False

    def __enter__(self) -> "Host":
        return self

    def __exit__(self, *_: object) -> None:
        try:
            if not self._has_left and not self._handle.closed:
                self.leave()
        except Error as error:
            if error.code != Code.UNREACHABLE:  # it has left all the same
                raise
        finally:
            self.close()

    def join(self, peers: Iterable[str]) -> None:
        """Contacts these peers once, and waits until this host knows their members."""
        with self._handle.use() as host:
            self._has_left = False
            library.hearsay_join(host, _c.to_list(peers))

    def wait_until_ready(self, timeout: float | None = None) -> None:
        """Waits until this host has fetched the keys, services and leaders, or has found nobody to fetch them from."""
        with self._handle.use() as host:
            library.hearsay_wait_until_ready(host, _c.to_ms(timeout, "timeout"))

    def leave(self) -> None:
        """Hands over what only this member has, leaves the cluster, and waits until the others know: a second or two."""
        with self._handle.use() as host:
            self._has_left = True
            library.hearsay_leave(host)

    def close(self) -> None:
        """Stops the host with its watches and rings. Without leave(), the others expect a restart within 30 s."""
        with suppress(Error), self._handle.use() as host:
            library.hearsay_stop_queries(host)
        self._handle.close()
        for part in list(self._parts):
            part.close()
        self._handle.wait_for_release(2)

    def members(self) -> list[Member]:
        """All members by name, including this one and those that have failed or left."""
        with self._handle.use() as host, _c.result(_c.Members, library.hearsay_list_members, host) as members:
            return _c.from_members(members)

    def set_tag(self, key: str, value: str | None) -> None:
        """None removes the tag."""
        with self._handle.use() as host:
            library.hearsay_set_tag(host, _c.to_text(key), _c.to_optional(value))

    def publish(self, key: str, value: bytes | str, *, ttl: float | None = None) -> None:
        """Publishes a value of this member. It is deleted after `ttl` seconds without another write."""
        with self._handle.use() as host:
            library.hearsay_publish(host, _c.to_text(key), *_c.to_value(value), _c.to_ms(ttl))

    def unpublish(self, key: str) -> None:
        with self._handle.use() as host:
            library.hearsay_unpublish(host, _c.to_text(key))

    def state(self, member: str) -> dict[str, bytes]:
        """What a member has published. An unknown member is an error."""
        with self._handle.use() as host, \
                _c.result(_c.Entries, library.hearsay_read_state, host, _c.to_text(member)) as entries:
            return _c.from_entries(entries)

    def fire_event(self, name: str, payload: bytes | str = b"") -> None:
        """Sends an event to all members, including this one."""
        with self._handle.use() as host:
            library.hearsay_fire_event(host, _c.to_text(name), *_c.to_value(payload))

    def kv_put(self, key: str, value: bytes | str, *, ttl: float | None = None, if_version: str | None = None,
               replaces: Iterable[str] | None = None) -> str:
        """Writes a key of the configuration that all members share, and returns its version.

        if_version  raises WRONG_STATE unless this host has that version; "": unless it has no such key
        replaces    with kv.siblings, the versions that you have read; default: `if_version`, or without it all
        """
        return self._kv_write(_c.CKvChange(_c.to_text(key), *_c.to_value(value), _c.to_ms(ttl), _c.to_optional(if_version),
                                           None if replaces is None else _c.to_list(replaces)))

    def kv_delete(self, key: str, *, if_version: str | None = None) -> None:
        self._kv_write(_c.CKvChange(_c.to_text(key), if_version=_c.to_optional(if_version)))

    def _kv_write(self, change: _c.CKvChange) -> str:
        with self._handle.use() as host, _c.result(_c.CKvValue, library.hearsay_kv_write, host, byref(change), 1) as written:
            return _c.from_text(written.version)

    def kv_get(self, key: str) -> bytes | None:
        """None if this host has no such key. A host that has just joined gets the entries within seconds."""
        with _unless_not_found(), self._handle.use() as host, \
                _c.result(_c.Entry, library.hearsay_kv_get, host, _c.to_text(key)) as entry:
            return _c.from_value(entry)
        return None

    def kv_list(self, prefix: str = "") -> dict[str, bytes]:
        with self._handle.use() as host, _c.result(_c.Entries, library.hearsay_kv_list, host, _c.to_text(prefix)) as entries:
            return _c.from_entries(entries)

    def kv_versions(self, key: str) -> list[KvValue]:
        """The present value with its version. It is empty if the key is missing, and may have several with kv.siblings."""
        with self._handle.use() as host, _c.result(_c.KvValues, library.hearsay_kv_versions, host, _c.to_text(key)) as values:
            return _c.from_kv_values(values)

    def kv_history(self, key: str) -> list[KvValue]:
        """The present value and then earlier ones, as far as this host remembers them."""
        with self._handle.use() as host, _c.result(_c.KvValues, library.hearsay_kv_history, host, _c.to_text(key)) as values:
            return _c.from_kv_values(values)

    def register_service(self, service: str, *, port: int = 0, id: str | None = None, address: str | None = None,
                         tags: Iterable[str] = (), meta: Mapping[str, str] | None = None, weight: int = 1,
                         health: Health = "passing") -> None:
        """Replaces the instance with the same id (default: the service's name). Call it again when the health changes."""
        registration = _c.Registration(_c.to_text(service), _c.to_optional(id), _c.to_optional(address),
                                       _c.to_number("port", port, 0, 16), _c.to_number("weight", weight, 1, 16),
                                       _c.to_service_tags(tags), _c.to_meta(meta), _c.to_text(health))
        with self._handle.use() as host:
            library.hearsay_register_service(host, byref(registration))

    def deregister_service(self, id: str) -> None:
        with self._handle.use() as host:
            library.hearsay_deregister_service(host, _c.to_text(id))

    def services(self) -> list[str]:
        """The names of all services in the cluster."""
        with self._handle.use() as host, _c.result(_c.Strings, library.hearsay_list_services, host) as names:
            return list(_c.from_strings(names))

    def instances(self, service: str, *, tags: Iterable[str] = (), worst: Health = "warning") -> list[Instance]:
        """The instances that have all these tags, and whose health is `worst` or better."""
        with self._handle.use() as host, _c.result(_c.Instances, library.hearsay_find_instances, host, _c.to_text(service),
                                                   _c.to_service_tags(tags), _c.to_text(worst)) as found:
            return [_c.from_instance(instance) for instance in found.items[:found.count]]

    def query(self, name: str, payload: bytes | str = b"", *, members: Iterable[str] | None = None,
              tags: Mapping[str, str] | None = None, timeout: float | None = None) -> QueryResult:
        """Asks members, including this one, and waits until no more answers can come. `tags` has regular expressions."""
        options = _c.QueryOptions(_c.to_text(name), *_c.to_value(payload), None if members is None else _c.to_list(members),
                                  _c.to_tags(tags), _c.to_ms(timeout, "timeout"))
        with self._handle.use() as host, _c.result(_c.CQueryResult, library.hearsay_query, host, byref(options)) as result:
            return QueryResult(_c.from_entries(result.answers), _c.from_strings(result.silent), result.asked)

    def take_queries(self, names: Iterable[str]) -> None:
        """Sets which queries this program answers; "*": all. They come through watch(queries=True), so call that first."""
        with self._handle.use() as host:
            library.hearsay_take_queries(host, _c.to_list(names))

    def answer(self, query: Query, payload: bytes | str | None) -> bool:
        """None says that there is no answer. Returns False if the query is over, or was answered before."""
        with _unless_not_found(), self._handle.use() as host:
            library.hearsay_answer_query(host, query.ticket, *_c.to_optional_value(payload))
            return True
        return False

    def leader(self, name: str) -> Leader | None:
        """None if nobody leads at this moment, as far as this host knows."""
        with _unless_not_found(), self._handle.use() as host, \
                _c.result(_c.CLeader, library.hearsay_read_leader, host, _c.to_text(name)) as leader:
            return Leader(name, _c.from_text(leader.address), _c.from_text(leader.member), leader.epoch)
        return None

    def join_election(self, name: str, voters: Iterable[str], *, address: str | None, lease: float | None = None,
                      voters_number: int = 1) -> None:
        """Takes part in an election by voters, each of which needs a data_dir. `address` is announced if this member wins.
        With None it only votes, and resigns if it leads."""
        election = _c.Election(_c.to_text(name), _c.to_list(voters), _c.to_optional(address), _c.to_ms(lease, "lease"),
                               _c.to_number("voters_number", voters_number, 1, 32))
        with self._handle.use() as host:
            library.hearsay_join_election(host, byref(election))

    def leave_election(self, name: str) -> None:
        with self._handle.use() as host:
            library.hearsay_leave_election(host, _c.to_text(name))

    def take_lead(self, name: str, epoch: int, address: str, *, lasts: float | None = None) -> None:
        """Announces the winner of an election that another system has held. Repeat it within `lasts` seconds."""
        with self._handle.use() as host:
            library.hearsay_take_lead(host, _c.to_text(name), _c.to_number("epoch", epoch, 1, 63), _c.to_text(address),
                                      _c.to_ms(lasts, "duration"))

    def step_down(self, name: str, epoch: int) -> None:
        """Ends what take_lead has announced."""
        with self._handle.use() as host:
            library.hearsay_step_down(host, _c.to_text(name), _c.to_number("epoch", epoch, 1, 63))

    def invite(self, name: str, *, role: str = "full", write: Iterable[str] | None = None, uses: int = 1,
               ttl: float | None = None) -> str:
        """On an admitter. Returns the secret, which lasts `ttl` seconds (default: 15 minutes). Any role but "full" needs
        `write`, such as ["service:web*"]."""
        options = _c.InvitationOptions(_c.to_text(name), _c.to_text(role), None if write is None else _c.to_list(write),
                                       _c.to_number("uses", uses, 1, 32), _c.to_ms(ttl))
        with self._handle.use() as host, _c.result(_c.Entry, library.hearsay_invite, host, byref(options)) as made:
            return _c.from_value(made).decode()

    def join_by_invitation(self, invitation: str) -> None:
        """Gets an identity, and waits until this host has joined. It needs a data_dir. It can be repeated."""
        with self._handle.use() as host:
            library.hearsay_join_by_invitation(host, _c.to_text(invitation))

    def revoke(self, member: str) -> None:
        """On an admitter. Shuts a member out for good."""
        with self._handle.use() as host:
            library.hearsay_revoke(host, _c.to_text(member))

    def watch(self, *, members: bool = True, events: bool = True, state: bool = False, kv: str | None = None,
              log: bool = False, services: bool = False, leaders: bool = False, queries: bool = False) -> Watch:
        """Collects notices from now on. `kv` is a prefix of keys, "" for all; their present entries come first."""
        wanted = {_c.MEMBER: members, _c.EVENT: events, _c.STATE: state, _c.KV: kv is not None, _c.LOG: log,
                  _c.SERVICE: services, _c.LEADER: leaders, _c.QUERY: queries}
        watch = Watch(self._handle, _c.MISSED + sum(kind for kind, on in wanted.items() if on), kv)
        self._parts.add(watch)
        return watch

    def ring(self, *, replicas: int = 1, tokens: int = 256, slots: int = 0, tags: Mapping[str, str] | None = None) -> Ring:
        """A ring of the members that have these tags. Use the same options on all members."""
        ring = Ring(self._handle, replicas, tokens, slots, tags)
        self._parts.add(ring)
        return ring

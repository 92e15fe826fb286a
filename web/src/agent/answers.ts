// The answers of the agent, and the parts of them that a simulated run or an earlier time has, too.
import type * as api from "./api";

export type * from "./api";

export type Status = api.Member["status"];
export type Level = api.Summary["level"];
export type Health = api.Instance["health"];
export type Change = api.Notice;
export type Notice = api.TimelineNotice;
export type NoticeGroup = Notice["group"];
export type Sample = Omit<api.Sample, "local_health" | "packets_in" | "packets_out" | "probes_failed">;

export type Member = Pick<api.Member, "name" | "addr" | "status" | "status_since" | "tags" | "incarnation" | "self">
  & Partial<Pick<api.Member, "zone" | "unreachable_since">>
  & {
    /** Set by the page: the summary says that it did not answer. */
    silent?: boolean;
  };

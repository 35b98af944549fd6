// The table of metrics. Their types are read from the source, and test/repository/tables.long.test.ts compares the names.
import { readSources, table } from "./markdown.ts"

/** The description of each metric, by section. A key has the metric's name in Prometheus, and its labels. */
const sections: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  "Cluster and node metrics": {
    "sworm_ready": "1 while the node is ready for work",
    "sworm_condition{condition}": "1 while the cluster has this [condition](./conditions.md)",
    "sworm_members{status}": "Nodes in the cluster, as seen by this node",
    "sworm_members_missing": "Dead nodes that have neither returned nor been replaced",
    "sworm_dead_voters": "Dead nodes that still count towards a majority",
    "sworm_news_behind": "Updates from other nodes that haven't been replicated to this node yet",
    "sworm_clock_difference_seconds": "Largest clock skew between this node and another",
    "sworm_event_loop_lag_seconds": "How long the event loop was recently blocked",
    "sworm_web_connections":
      "WebSockets and HTTP requests that [web clients](../browsers.md) have open. The dashboard shows this number " +
      "for each node.",
    "sworm_web_stalled_clients_total":
      "Web clients that were disconnected because the server's unsent data exceeded `maxUnsentBytes`",
    "sworm_memory_full":
      "Fraction of the memory limit in use. At 1, the node is [full](../operate.md#out-of-memory-a-full-node).",
    "sworm_kept{of}":
      "Records that this node keeps for the cluster, such as snapshots and tombstones of deleted processes",
    "sworm_certificate_seconds_left": "Time until the earliest expiry in this node's certificate chain"
  },
  "Process metrics": {
    "sworm_names{sworm}": "Processes in memory, across the cluster",
    "sworm_sleeping_names{sworm}":
      "Sleeping processes, across the cluster. The count can be a minute old, and in large sworms several minutes " +
      "per million processes. Counting is much slower on a node that doesn't host the sworm or has no SQL store.",
    "sworm_processes{sworm,type,status}": "Processes on this node",
    "sworm_process_events_total{sworm,event}": "Starts, crashes and other events of this node's processes",
    "sworm_states_lost_total": "States that were lost",
    "sworm_states_dropped_total": "States that were deliberately discarded",
    "sworm_moves_total{sworm,state}": "Processes that moved away from this node",
    "sworm_move_seconds{sworm}": "How long processes paused during a move",
    "sworm_move_bytes_total{sworm}": "Size of the moved states",
    "sworm_conflicts_settled_total":
      "Resolved conflicts, in which a process had two instances after a network partition",
    "sworm_snapshots_sent_total": "Number of snapshots sent to other nodes",
    "sworm_snapshots_sent_bytes_total": "Size of those snapshots",
    "sworm_snapshots_not_kept_total": "Snapshots that no other node kept. Sworm sends these again."
  },
  "Message metrics": {
    "sworm_waiting_messages{sworm}": "Messages queued for this node's processes",
    "sworm_calls_total{sworm,type,message,outcome}":
      "Calls made. The outcome is `answered`, `Declared` (an error that the message declares), or the " +
      "[code](../troubleshooting.md#a-call-fails) of the failure.",
    "sworm_call_seconds{sworm}": "Latency as seen by callers, sampled from one in 64 calls",
    "sworm_handled_calls_total{sworm,type,message}": "Approximate number of calls and timers handled",
    "sworm_handled_call_seconds_total{sworm,type,message,part}":
      "Time spent on handled calls, [by part](../operate.md#find-slow-calls)",
    "sworm_calls_refused_total": "Calls rejected because too many were queued",
    "sworm_casts_dropped_total": "Casts that no process accepted",
    "sworm_casts_lost_total": "Casts lost in transit",
    "sworm_timers_failed_total": "Timers that failed",
    "sworm_timers_dropped_total": "Timers dropped when two instances were merged after a network partition",
    "sworm_projection_backlog{sworm,type,projection}":
      "Changes that a [projection](../projections.md) has yet to write, counted up to 1,000. One host reports " +
      "each projection.",
    "sworm_projection_lag_seconds{sworm,type,projection}":
      "Age of the oldest of those changes, or the time for which a host has lacked the projection",
    "sworm_pending_sends{sworm}":
      "[Sends](../sends.md) from this node's processes that haven't been acknowledged. They count only while " +
      "their sender is in memory, so they are missing during a failover of the sender.",
    "sworm_oldest_send_seconds{sworm}": "Age of the oldest pending send",
    "sworm_sends_returned_total{sworm,reason}":
      "Sends returned to their sender. The reason is `Failed`, `Crashed`, `NotRegistered` or `OutcomeUnknown`.",
    "sworm_sends_dropped_total":
      "How often pending sends were dropped because their sender was reset or forcibly deleted",
    "sworm_inbox_dead_letters{inbox}":
      "Dead letters of an [inbox](../sends.md#inboxes-stored-and-delayed-messages) in the whole cluster. Every 15 " +
      "seconds, each node counts those of up to 10,000 receivers.",
    "sworm_inbox_failing_messages{inbox}": "Messages that have failed and are being retried, counted in the same way",
    "sworm_inbox_lag_seconds{inbox}":
      "How long the oldest waiting message has been due. A message that is being delivered counts as a pending " +
      "send instead."
  },
  "Room metrics": {
    "sworm_room_connections": "Connections to rooms whose sockets are on this node",
    "sworm_room_slow_clients_total": "Clients that fell more than `maxLagBytes` behind their room, and had to resume",
    "sworm_room_dropped_signals_total{reason}":
      "Dropped signals. A web server counts `SlowClient` for each client, and the room's node counts `SlowServer` " +
      "for each web server. Signals that a client misses while it is offline, or while the room moves, are not " +
      "counted.",
    "sworm_room_events_total": "Events that the rooms on this node have stored and published",
    "sworm_room_closes_total{reason}":
      "Connections that the rooms on this node have closed. The reason is `Left`, `Lost` or `Kicked`.",
    "sworm_room_close_failures_total":
      "Runs of a room's `close` hook that died, and will be retried. Any increase indicates a bug in the hook."
  },
  "Query metrics": {
    "sworm_query_open{query}": "Names for which this web server repeats a [live query](../browsers.md#live-lists)",
    "sworm_query_runs_total{query,outcome}":
      "Runs of a live query on this web server. The outcome is `Succeeded`, `Failed` or `TooLarge`.",
    "sworm_document_hook_failures_total{type,hook}":
      "Failed calls of a Yjs document's [`initial` or `onChange`](../yjs.md#initial-content-and-changes) on this " +
      "node"
  },
  "Network metrics": {
    "sworm_sent_bytes_total{lane}": "Traffic to other nodes. The lane is `protocol` or `user`.",
    "sworm_received_bytes_total": "Traffic from other nodes",
    "sworm_unsent_bytes{node}": "Bytes queued for another node",
    "sworm_transport_rejected_total{kind}": "Rejected peers, handshakes and frames",
    "sworm_visitors_refused_total": "Rejected requests from visitors",
    "sworm_multicast_dropped_total{reason}": "Ignored multicast announcements",
    "sworm_etcd_failures_total{reason}": "Failed etcd requests and watches"
  }
}

const notes: Readonly<Record<string, string>> = {
  "Room metrics":
    "A web server counts its own clients. Events and closes are counted on the node that runs the [room](../rooms.md)."
}

/** The type of each metric that the source declares, by its name in Prometheus. */
export const declaredMetrics = (): ReadonlyMap<string, string> =>
  new Map(
    readSources("src", "adapters").matchAll(/\bMetric\.(\w+)\(\s*"(sworm_\w+?)(?:_total)?"/g)
      .map(([, type, name]) => [type === "counter" ? `${name}_total` : name!, type!] as const)
  )

export const metricsPage = (): string => {
  const types = declaredMetrics()
  const rowOf = ([key, text]: readonly [string, string]) => [`\`${key}\``, types.get(key.split("{")[0]!) ?? "", text]
  return [
    "# Metrics",
    "Each node serves its metrics at `/metrics`, in the format of [Prometheus](../monitoring.md#prometheus). To use " +
    "another of Effect's exporters, provide `Observe.metrics`. Sworm then doesn't add the suffix `_total` to the names. " +
    "Labels never contain process names, so the number of time series doesn't grow with the number of processes.",
    ...Object.entries(sections).flatMap(([title, metrics]) => [
      `## ${title}`,
      notes[title] ?? [],
      table(["Metric", "Type", "Description"], Object.entries(metrics).map(rowOf))
    ]).flat()
  ].join("\n\n") + "\n"
}

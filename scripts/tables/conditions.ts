// The table of conditions. Their order comes from adapters/observe, and their delays from the alerting rules.
import { readFileSync } from "node:fs"
import { join } from "node:path"
import { type ConditionName, CONDITIONS } from "../../adapters/observe/conditions.ts"
import { root } from "../run.ts"
import { table } from "./markdown.ts"

const texts: Readonly<Record<ConditionName, readonly [meaning: string, remedy: string]>> = {
  StoreFails: [
    "A request to a store failed in the last minute.",
    "[Repair the store](../troubleshooting.md#a-store-fails-or-a-process-doesnt-wake)."
  ],
  LeaseLost: [
    "A node can't renew its lease, so the node runs no processes.",
    "Restore access to [PostgreSQL or etcd](../troubleshooting.md#a-store-fails-or-a-process-doesnt-wake). The " +
    "node rejoins automatically."
  ],
  QuorumLost: [
    "A node can't reach enough members for a sworm's [majority or " +
    "quorum](../gossip.md#choose-which-side-continues), so the node runs none of that sworm's processes.",
    "Restore the network, or restart the members that the message names. Run [`sworm " +
    "forget`](../membership.md#evict-a-dead-node) only for machines that you have confirmed as stopped."
  ],
  StateUnreachable: [
    "A process in memory [waits for its state](../failures.md#when-a-process-waits-for-its-state), because its " +
    "node and all its replicas are dead or cut off.",
    "Restore the network, or restart the nodes that the message names. If their machines have stopped for good, " +
    "run [`sworm forget`](../membership.md#evict-a-dead-node) for each."
  ],
  StoreOverloaded: [
    "In the last minute, the store's queue was so long that requests were late or calls were rejected.",
    "[Add database capacity, or store less data](../operate.md#a-slow-or-overloaded-database)."
  ],
  WritesLost: [
    "In the last hour, processes were rolled back because the database had [lost acknowledged " +
    "writes](../postgres.md#failover-to-a-standby-that-lags).",
    "Repeat the changes that were acknowledged just before the failover, and replicate synchronously."
  ],
  StateUnreadable: [
    "No node can read the stored state of a process.",
    "[Deploy a version that can read the state](../troubleshooting.md#a-state-cant-be-read)."
  ],
  ProcessesPause: [
    "A process is paused because it crashed too often.",
    "Fix the error that `sworm explain` shows, then run `sworm restart`."
  ],
  Quarantine: [
    "A process is suspected of [killing its nodes](../operate.md#quarantine-processes-that-crash-their-node).",
    "Fix the code, then run `sworm restart`. To delete the process instead, run `sworm end`. If one send or " +
    "inbox message is the cause, run `sworm return`, because a message with `start` would create a deleted " +
    "process again."
  ],
  StartsFail: [
    "No process can start on one of the nodes, or a process has been unable to run for a minute.",
    "Run `sworm explain` to see why. If a deploy is the cause, [roll it back](../operate.md#a-bad-deploy)."
  ],
  TimersFail: [
    "A [timer](../timers.md) has failed seven times, has recently failed without a retry, has hung for 15 " +
    "minutes, can't be decoded, or can't wake its process.",
    "Fix the code, then run `sworm restart`."
  ],
  SendsWait: [
    "A send stays pending.",
    "[Find out what blocks the send](../troubleshooting.md#a-send-is-not-delivered)."
  ],
  InboxLags: [
    "An [inbox](../sends.md#inboxes-stored-and-delayed-messages) is retrying messages that have failed, or a " +
    "waiting message has been due for a minute.",
    "Fix the error in the log, or speed up the receiver. The messages then arrive automatically."
  ],
  DeadLetters: [
    "An inbox has [dead letters](../sends.md#failures-and-dead-letters).",
    "List them with `sworm inboxes`, fix the cause, and run `sworm retry` or `sworm discard`."
  ],
  ExecutionsStuck: [
    "A workflow execution is [waiting for an operator](../workflows.md#stuck-executions).",
    "Fix the cause and run `sworm resume`, or cancel the execution with `sworm interrupt`."
  ],
  ProjectionLags: [
    "A [projection](../projections.md#monitor-the-lag) is a minute behind, a host has lacked it for a minute, " +
    "its backfill is stuck, or its table can't be compared with the store.",
    "Repair the table, finish the deploy, or add `Projection.layer`. The hosts' logs have the table's error."
  ],
  UnknownRows: [
    "The table of a projection has rows that belong to no process, or a second projection writes to it.",
    "[Check the table and the database](../projections.md#rows-that-belong-to-no-process), then confirm the " +
    "deletion."
  ],
  CallsFail: [
    "In the last minute, at least 5 calls from one node failed, and they were at least 5% of that node's calls " +
    "with the same message.",
    "Resolve any other conditions first, then [look up the code](../troubleshooting.md#a-call-fails)."
  ]
}

/** How long a condition must hold before its alert fires. */
const delayOf = (name: ConditionName, rules: string): string => {
  const rule = rules.split("- alert: ").find((text) => text.startsWith(`Sworm${name}\n`))
  if (rule === undefined) throw new Error(`examples/observe/alerts.yml has no alert for the condition ${name}`)
  return (/^ +for: (\w+)$/m.exec(rule)?.[1] ?? "0m").replace(/m$/, " min")
}

export const conditionsPage = (): string => {
  const rules = readFileSync(join(root, "examples/observe/alerts.yml"), "utf8")
  return [
    "# Conditions",
    "A condition is a problem that needs an operator's attention. Each has an [alert](../operate.md#alerts) with the " +
    "prefix `Sworm`, such as `SwormStoreFails`. A condition can take 10 seconds to appear in the log, and 25 seconds " +
    "to appear in the metric `sworm_condition`.",
    table(
      ["condition", "meaning", "what to do", "alert after"],
      CONDITIONS.map((name) => [`\`${name}\``, ...texts[name], delayOf(name, rules)])
    ),
    "## Which calls count as failed",
    "`CallsFail` doesn't count errors that a message declares, interrupted calls, or mistakes of the caller " +
    "such as `NotRegistered` and `Forbidden`. It also ignores the internal calls that deliver sends or maintain " +
    "rooms, because Sworm retries them.",
    "A call whose handler dies counts as failed on the process's node. Any other failure, such as a timeout, " +
    "counts on the caller's node, unless the caller is a [visitor](../security.md#visitors)."
  ].join("\n\n") + "\n"
}

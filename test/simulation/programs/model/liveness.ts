/** The rules for a cluster whose faults have stopped. `play.ts` waits for each condition, and records the result. */
import type { Expectation } from "../history.ts"
import type { Quotation, Rule } from "./rule.ts"

const SENTENCES: Readonly<Record<Expectation, Quotation>> = {
  quiet: ["internals/programs", "Every wait ends"],
  shutdown: ["upgrading", "Allow 30 seconds between SIGTERM and SIGKILL"],
  response: ["guarantees", "The processes of a dead node run again on other nodes."],
  sleep: ["state", "After passivation, a durable process is unloaded from memory: it sleeps."],
  balance: ["handoff", "Every node computes the same home, and a process moves when its home changes."],
  agreement: ["guarantees", "Once the cluster has settled, all nodes see the same members, names, epochs and groups."],
  watch: ["guarantees", "It reports the existing names, and then at least the latest change of each name."],
  monitor: [
    "registry",
    "current status of the process, and then an event whenever the process is up, has moved or is down"
  ],
  follow: ["browsers", "The stream continues through moves, crashes and failovers"],
  singleton: ["supervisor", "Sworm.singleton runs the effect on one of the nodes that have the singleton's layer."],
  expiry: ["registry", "is deleted if nobody calls renew(name) for that long."],
  schedule: [
    "process-reference",
    "these jobs follow the new schedule within a minute after the last old node has left"
  ],
  crowd: ["guarantees", "A timer that comes due while no node runs the process fires as soon as a node does."],
  cleanup: [
    "guarantees",
    "Departed nodes, deleted processes and finished calls leave nothing behind permanently."
  ]
}

export const livenessRules: ReadonlyArray<Rule> = Object.entries(SENTENCES).map(([id, cites]) => ({
  id,
  cites,
  needs: "always",
  check: ({ history }) =>
    history.expectations.flatMap(({ kind, problem }) => kind === id && problem ? [{ text: problem }] : [])
}))

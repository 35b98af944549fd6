/** The rules for a cluster whose faults have stopped. `play.ts` waits for each condition, and records the result. */
import type { Expectation } from "../history.ts"
import type { Rule } from "./rule.ts"

const SENTENCES: Readonly<Record<Expectation, string>> = {
  quiet: "Once the faults and the clients have ended, the cluster becomes quiet.",
  shutdown: "A node that shuts down gracefully exits within its time limit.",
  response: "Once the cluster has settled, every process responds. " +
    "A durable process also responds after all nodes were killed.",
  sleep: "A process that stays idle for its `idleTimeout` goes to sleep.",
  balance:
    "Once the cluster has settled, rebalancing has moved each process to its home, unless it was moved manually.",
  agreement:
    "Once the cluster has settled, all nodes see the same registry, and their lists and queries agree with it.",
  watch: "A watch ends up with the node of each running process, and with no deleted name.",
  monitor: "A monitor ends up with the node of its running process, or with a final `Down` if the process was deleted.",
  follow: "A follower continues through moves, crashes and failovers, and ends up with the latest state.",
  singleton: "Once the cluster has settled, a singleton runs on exactly one node.",
  expiry: "A process whose lease nobody renews is deleted.",
  schedule: "Cron jobs follow a deployed schedule within a minute after the last old node has left.",
  crowd: "If the timers of many sleeping processes come due together, all of them fire.",
  cleanup: "Deleted processes leave no name, instance or group behind."
}

export const livenessRules: ReadonlyArray<Rule> = Object.entries(SENTENCES).map(([id, says]) => ({
  id,
  says,
  needs: "always",
  check: ({ history }) =>
    history.expectations.flatMap(({ kind, problem }) => kind === id && problem ? [{ text: problem }] : [])
}))

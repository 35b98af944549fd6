/** The checks of `sworm doctor` for stores that fail, processes and timers that don't run, and sends that wait, on all nodes. */
import { STORE_ADVICE } from "../../src/services/inspection/conditions.ts"
import type { Condition } from "../../src/services/inspection/conditions.ts"
import type { ObstacleKind } from "../../src/services/inspection/problems.ts"
import type { Finding } from "./finding.ts"

const STORES: ReadonlyArray<ObstacleKind> = ["snapshots", "names"]

/** The advice for each kind, in the order of the findings. */
const advices: Readonly<Record<ObstacleKind, string>> = {
  snapshots: STORE_ADVICE,
  names: STORE_ADVICE,
  "unreadable state":
    "run a program that can read it; sworm explain says what doesn't fit. A reset of the name deletes the state",
  pause: "correct the cause, which sworm explain shows; sworm restart ends the pause",
  quarantine:
    "it keeps its data, and is tried again after a growing pause. Correct the cause; then sworm restart resumes it, or sworm end ends it",
  "failing starts": "that node is not ready: roll its deploy back, or give it what its processes need",
  "dead member": "start it again; if it is gone for good, run sworm forget with its id",
  "crashed timer": "correct the cause, which sworm explain shows; then sworm restart fires the timer again",
  "unreadable timer": "run a program that has its message, with a payload that fits",
  "pending send":
    "no send is lost. Remove the cause: bring the receiver or the store back, upgrade its node or sworm move it, or run a " +
    "program that can handle the send. sworm explain lists the sends of a process"
}

export const quoted = (nodes: ReadonlyArray<string>): string => nodes.map((node) => `"${node}"`).join(", ")

export const hasFailingStore = ({ problems }: Condition): boolean =>
  problems?.obstacles.some(({ kind }) => STORES.some((store) => store === kind)) === true

/** One finding for each kind of obstacle, however many nodes and names have it. */
export const obstacles = (conditions: ReadonlyArray<Condition>): ReadonlyArray<Finding> =>
  (Object.keys(advices) as Array<ObstacleKind>).flatMap((kind): ReadonlyArray<Finding> => {
    const found = conditions.flatMap(({ node, problems }) =>
      (problems?.obstacles ?? []).filter((one) => one.kind === kind).map((one) => ({ ...one, node }))
    )
    const [first] = found
    if (first === undefined) return []
    const advice = advices[kind]
    if (STORES.includes(kind)) {
      const text = `${first.text} (it has failed on ${quoted(found.map(({ node }) => node))} in the last minute)`
      return [{ of: "store", isWell: false, isCritical: true, text, advice }]
    }
    const counts = found.map(({ count }) => count)
    // every node reports the same dead members, and the names that wait on no node
    const others = (kind === "unreadable state" || kind === "dead member"
      ? Math.max(...counts)
      : counts.reduce((sum, count) =>
        sum + count
      )) - 1
    const text = others === 0 ? first.text : `${first.text} (and ${others} more like this)`
    return [{ of: "processes", isWell: false, text, advice }]
  })

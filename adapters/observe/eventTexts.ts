/** The texts with which the dashboard describes events. */
import type { HappenedEvent } from "./responses.ts"

/** The level and the wording of one kind of event. */
export interface EventWords {
  readonly level: HappenedEvent["level"]
  /** The text that follows the name of a single process or node. */
  readonly one: string
  /** The text for several processes. Default: `singular`. */
  readonly many?: string
}

/** The wording by kind of event. The kinds are the tags of `SupervisorEvent`, and the further kinds that nodes log. */
const eventWords: Readonly<Record<string, EventWords>> = {
  Started: { level: "info", one: "started" },
  Stopped: { level: "info", one: "ended" },
  Passivated: { level: "info", one: "became idle" },
  Restored: { level: "info", one: "continued from a snapshot", many: "continued from snapshots" },
  Followed: { level: "info", one: "restarted with a process that it is linked to", many: "restarted with linked ones" },
  Moved: { level: "info", one: "moved" },
  Crashed: { level: "error", one: "crashed" },
  GivenUp: { level: "error", one: "crashed too often and was given up", many: "crashed too often and were given up" },
  StateLost: { level: "error", one: "lost its state", many: "lost their states" },
  StateUnreachable: { level: "error", one: "can't reach its state", many: "can't reach their states" },
  StateDropped: { level: "warning", one: "dropped a state", many: "dropped states" },
  CastDropped: { level: "warning", one: "missed a cast", many: "missed casts" },
  TimerFailed: { level: "error", one: "has a timer that failed", many: "have timers that failed" },
  TimerDropped: { level: "warning", one: "dropped a timer", many: "dropped timers" },
  SendReturned: { level: "info", one: "got a send back", many: "got sends back" },
  SendsDropped: { level: "error", one: "dropped pending sends" },
  StartFailed: { level: "error", one: "could not be started" },
  AliasLost: { level: "warning", one: "lost an alias to another process", many: "lost aliases to other processes" },
  Conflict: {
    level: "warning",
    one: "ran twice after a network partition, and was merged",
    many: "ran twice after a network partition, and were merged"
  },
  Returned: { level: "warning", one: "came back after the others had forgotten it" },
  Forgotten: { level: "warning", one: "was dead for so long that it was forgotten" },
  LeaseLost: { level: "error", one: "lost its lease, and stopped its processes" },
  LeaseRegained: { level: "info", one: "has a lease again" },
  NodeJoined: { level: "info", one: "joined" },
  NodeLeft: { level: "info", one: "left" },
  NodeDied: { level: "error", one: "died" },
  NodeSuspected: { level: "warning", one: "does not respond" },
  NodeCordoned: { level: "info", one: "was cordoned: it gets no new processes" },
  NodeUncordoned: { level: "info", one: "takes new processes again" }
}

interface DescribedEvent {
  readonly kind: string
  readonly count: number
  readonly sworm: string
  readonly node: string
  readonly names: ReadonlyArray<string>
  readonly detail: string
}

/**
 * Returns the wording of a kind of event. A node of a later release may report unknown kinds, which get a generic text.
 */
export const wordsOf = (kind: string): EventWords => eventWords[kind] ?? { level: "info", one: `reported "${kind}"` }

/** Returns the sentence that describes an event, such as `"a" of "counters" crashed, 3 times`. */
export const textOf = ({ count, detail, kind, names, node, sworm }: DescribedEvent): string => {
  const { many, one } = wordsOf(kind)
  const isSingular = names.length < 2 && (count === 1 || names.length === 1)
  const subject = sworm === ""
    ? `"${node}"`
    : isSingular && names.length === 1
    ? `"${names[0]}" of "${sworm}"`
    : `${count} processes of "${sworm}"`
  const predicate = isSingular || sworm === "" ? one : many ?? one
  const destination = kind === "Moved" ? ` to "${node}"` : ""
  const repetitions = isSingular && count > 1 ? `, ${count} times` : ""
  return `${subject} ${predicate}${destination}${repetitions}${detail === "" ? "" : `: ${detail}`}`
}

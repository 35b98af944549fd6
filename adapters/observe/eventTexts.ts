/** The texts with which the dashboard describes events. */
import type { HistoryEventGroup } from "./responses.ts"

/** The level and the wording of one kind of event. */
export interface EventWording {
  readonly level: HistoryEventGroup["level"]
  /** The text that follows the name of a single process or node. */
  readonly singular: string
  /** The text for several processes. Default: `singular`. */
  readonly plural?: string
}

/** The wording by kind of event. The kinds are the tags of `SupervisorEvent`, and the further kinds that nodes log. */
const wordingByEventKind: Readonly<Record<string, EventWording>> = {
  Started: { level: "info", singular: "started" },
  Stopped: { level: "info", singular: "ended" },
  Passivated: { level: "info", singular: "became idle" },
  Restored: { level: "info", singular: "continued from a snapshot", plural: "continued from snapshots" },
  Followed: {
    level: "info",
    singular: "restarted with a process that it is linked to",
    plural: "restarted with linked ones"
  },
  Moved: { level: "info", singular: "moved" },
  Crashed: { level: "error", singular: "crashed" },
  GivenUp: {
    level: "error",
    singular: "crashed too often and was given up",
    plural: "crashed too often and were given up"
  },
  StateLost: { level: "error", singular: "lost its state", plural: "lost their states" },
  StateGone: {
    level: "warning",
    singular: "started again, and its state is gone",
    plural: "started again, and their states are gone"
  },
  StateUnreachable: { level: "error", singular: "can't reach its state", plural: "can't reach their states" },
  StateDropped: { level: "warning", singular: "dropped a state", plural: "dropped states" },
  CastDropped: { level: "warning", singular: "missed a cast", plural: "missed casts" },
  TimerFailed: { level: "error", singular: "has a timer that failed", plural: "have timers that failed" },
  TimerDropped: { level: "warning", singular: "dropped a timer", plural: "dropped timers" },
  SendReturned: { level: "info", singular: "got a send back", plural: "got sends back" },
  SendsDropped: { level: "error", singular: "dropped pending sends" },
  StartFailed: { level: "error", singular: "could not be started" },
  AliasLost: {
    level: "warning",
    singular: "lost an alias to another process",
    plural: "lost aliases to other processes"
  },
  Conflict: {
    level: "warning",
    singular: "ran twice after a network partition, and was merged",
    plural: "ran twice after a network partition, and were merged"
  },
  Returned: { level: "warning", singular: "came back after the others had forgotten it" },
  Forgotten: { level: "warning", singular: "was dead for so long that it was forgotten" },
  LeaseLost: { level: "error", singular: "lost its lease, and stopped its processes" },
  LeaseRegained: { level: "info", singular: "has a lease again" },
  NodeJoined: { level: "info", singular: "joined" },
  NodeLeft: { level: "info", singular: "left" },
  NodeDied: { level: "error", singular: "died" },
  NodeSuspected: { level: "warning", singular: "does not respond" },
  NodeCordoned: { level: "info", singular: "was cordoned: it gets no new processes" },
  NodeUncordoned: { level: "info", singular: "takes new processes again" }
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
export const wordingOfEvent = (kind: string): EventWording =>
  wordingByEventKind[kind] ?? { level: "info", singular: `reported "${kind}"` }

/** Returns the sentence for an event that `reporter` has logged, such as `"a" of "counters" crashed, 3 times`. */
export const textOf = ({ count, detail, kind, names, node, sworm }: DescribedEvent, reporter: string): string => {
  const { plural, singular } = wordingOfEvent(kind)
  const isSingular = names.length < 2 && (count === 1 || names.length === 1)
  const subject = sworm === ""
    ? `"${node}"`
    : isSingular && names.length === 1
    ? `"${names[0]}" of "${sworm}"`
    : `${count} processes of "${sworm}"`
  const predicate = isSingular || sworm === "" ? singular : plural ?? singular
  const route = kind === "Moved" ? ` from "${reporter}" to "${node}"` : ""
  const repetitions = isSingular && count > 1 ? `, ${count} times` : ""
  return `${subject} ${predicate}${route}${repetitions}${detail === "" ? "" : `: ${detail}`}`
}

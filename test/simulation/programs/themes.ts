/**
 * Some features matter only in combination, and independent choices seldom enable all parts of one. A theme enables such a
 * combination and makes it frequent. Unlike a scenario, a theme fixes no script: the program stays random.
 */
import type { FaultKind, OperationKind, Options } from "./program.ts"

/** For each option, the share of seeds that set it, and its values. */
export type OptionShares = { readonly [Name in keyof Options]?: readonly [number, ...Array<Options[Name]>] }

export interface Theme {
  readonly operations: ReadonlyArray<OperationKind>
  readonly faults: ReadonlyArray<FaultKind>
  readonly options?: OptionShares
  readonly durable?: boolean
  readonly minNames?: number
  /** Whether `run` works until it is interrupted. */
  readonly hasWorker?: true
  /** Whether most timers are due so late that their processes leave memory. */
  readonly hasLongTimers?: true
  /** Whether a client links the processes before the faults begin. */
  readonly isLinked?: true
  /** Whether the first fault fills the memory of one node or of all nodes. */
  readonly hasFullMemory?: true
}

const SOON_IDLE: OptionShares = { idleTimeout: [1, 30, 1000] }
const EACH_TURN: OptionShares = { snapshot: [0.3, { every: "call", groupCommit: true }] }

export const THEMES: Readonly<Record<string, Theme>> = {
  "sends and deletions": {
    operations: ["send", "unregister"],
    faults: [],
    options: EACH_TURN,
    durable: true,
    minNames: 2
  },
  "groups of idle processes": {
    operations: ["join", "publish", "multicall"],
    faults: ["databaseOutage"],
    options: SOON_IDLE
  },
  "changes of names": {
    operations: ["join", "leave", "alias", "unalias", "setMetadata"],
    faults: ["databaseOutage", "offline", "partition", "kill"]
  },
  "stored work that calls another sworm": {
    operations: ["relay", "after", "send", "sleep"],
    faults: ["restartAll", "restartNode"],
    options: EACH_TURN,
    durable: true
  },
  "rollbacks": {
    operations: ["interrupt", "fail", "stop", "keyedCall", "after", "put", "stream"],
    faults: [],
    options: EACH_TURN,
    durable: true
  },
  "sends that fail": {
    operations: ["send", "fail"],
    faults: ["kill", "partition", "move", "restartNode"],
    options: EACH_TURN,
    durable: true,
    minNames: 2
  },
  "timers of sleeping processes": {
    operations: ["after", "every", "cancel"],
    faults: ["partition", "kill", "restartAll"],
    options: { ...EACH_TURN, ...SOON_IDLE },
    durable: true,
    hasLongTimers: true
  },
  "links": { operations: ["die"], faults: ["kill", "restartAll"], minNames: 2, isLinked: true },
  "crashes": { operations: ["die", "keyedCall", "follow", "after"], faults: [] },
  "background work": {
    operations: ["mark", "sleep"],
    faults: ["move", "rejectedMove", "addNode", "restartNode", "restartAll", "restartAll", "databaseOutage"],
    options: { ...EACH_TURN, idleTimeout: [0.3, 8000] },
    hasWorker: true
  },
  "moves without a store": {
    operations: [],
    faults: ["move", "move", "rejectedMove", "failingInit", "addNode", "kill", "killAll", "killAll", "databaseOutage"],
    options: { snapshot: [0.2, { every: "call" }, { every: 500 }], handoff: [0.25, false] },
    durable: false
  },
  "outages without a store": {
    operations: [],
    faults: ["databaseOutage", "offline", "partition", "stall", "restartNode"],
    options: { snapshot: [0.25, { every: "call" }, { every: 500 }], placement: [0.3, "quorum", "keepMajority"] },
    durable: false
  }
}

/** Only these themes have stale `Ref`s and full nodes. */
export const RARE_THEMES: Readonly<Record<string, Theme>> = {
  "changes through the Ref of an earlier start": {
    operations: ["staleMark", "die", "commit"],
    faults: [],
    options: EACH_TURN,
    durable: true
  },
  "full nodes": { operations: [], faults: ["kill", "move", "restartNode"], hasFullMemory: true },
  "sleeping processes on full nodes": {
    operations: ["after"],
    faults: [],
    options: SOON_IDLE,
    durable: true,
    hasLongTimers: true,
    hasFullMemory: true
  }
}

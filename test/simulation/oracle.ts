/** The true events of a simulated history, seen from outside: living copies, handled messages and responses. */
import type { SwormError } from "@sworm/sworm"
import type { Process } from "@sworm/sworm"
import type { Simulation } from "@sworm/sworm/testing"
import { Ref } from "effect"
import type { Operation } from "./operations.ts"
import type { Node } from "./nodes.ts"

/** Errors of the clients' operations. */
export type AnyError =
  | SwormError.RegisterError
  | SwormError.CallError
  | SwormError.NotRegistered
  | SwormError.NameTaken
  | SwormError.HandoffError

/** A copy of a process, from the end of its `init` to the end of its scope. */
export interface Copy {
  readonly sworm: string
  readonly name: string
  readonly node: string
  readonly machine: Simulation.Machine
  readonly epoch: number
  /** Whether the process was started or restarted, rather than moved or woken. */
  readonly isNew: boolean
  readonly sinceMs: number
  endedMs: number | undefined
  /** Why its process was closed there. */
  why: Process.StopReason | "Lost" | undefined
}

/** A message that a copy has handled. */
export interface Execution {
  readonly message: number
  readonly sworm: string
  readonly name: string
  readonly node: string
  readonly epoch: number
  readonly atMs: number
  /** All that the state remembers, this message last: over moves and merges, those of one unbroken life. */
  readonly history: ReadonlyArray<number>
}

/** A change of a process of `Cells` whose call has succeeded. */
export interface Acknowledged {
  readonly message: number
  readonly name: string
  /** Number of the request that registered the process. */
  readonly registration: number
  readonly handledMs: number
  /** The nodes that can have stored it: its holder, and those that it saw from the change until the answer. */
  readonly nodes: ReadonlyArray<string>
}

/** The end of a run of a node, or its return after an eviction, at which it drops what it knew. */
export interface Departure {
  readonly node: string
  /** `"handed over"`: it left a cluster without faults, in which another node could take its processes. */
  readonly how: "lost" | "handed over" | "evicted"
  readonly atMs: number
  /** The names that it ran, as `sworm/name`. */
  readonly held: ReadonlyArray<string>
}

/** The epoch at which a node has last seen a name. */
export interface Sighting {
  readonly epoch: number
  readonly atMs: number
  /** Whether the name has been missing since. */
  hasEnded: boolean
}

/** A node sees a name at another epoch than before. */
export interface EpochChange {
  readonly node: string
  /** `sworm/name` */
  readonly key: string
  readonly before: Sighting
  readonly epoch: number
  readonly atMs: number
  /** If the epoch has fallen: when the node last saw it below the earlier one. */
  lowMs: number
  /** When the node first saw each of the others. */
  readonly met: ReadonlyMap<string, number>
}

/** A message that a process with a quorum has handled. */
export type Tick = Pick<Execution, "name" | "node" | "epoch" | "atMs">

/** A message that a client has cast, and when its node sent it: between two moments of the oracle. */
export interface Cast {
  /** The run of the node. */
  readonly from: Node
  readonly begun: number
  ended: number | undefined
}

/** State of the simulated processes. */
export interface State {
  readonly name: string
  readonly node: string
  readonly asked: number
  readonly messages: ReadonlyArray<number>
}

/** A process that serves at a place, or served there last. */
export interface Served {
  readonly sworm: string
  readonly name: string
  readonly node: string
  readonly machine: Simulation.Machine
  readonly self: Process.Self<State>
}

/** A streamed answer, where it is made. */
export interface Source {
  readonly sworm: string
  readonly name: string
  readonly node: string
  readonly machine: Simulation.Machine
  readonly message: number
  isOpen: boolean
}

/** Elements of a streamed answer, distinct from those of all others. */
export const elementOf = (message: number, index: number): number => message * 1000 + index

/** A copy that takes part in a merge. */
export interface Claimant {
  readonly node: string
  readonly epoch: number
  readonly asked: number
}

/** A resolved conflict: the surviving and the superseded copy. */
export interface Settled {
  readonly sworm: string
  readonly name: string
  readonly winner: Claimant
  readonly loser: Claimant
  readonly atMs: number
}

/** A request that a client has made on a node. */
export interface Asked {
  readonly id: number
  readonly node: Node
  readonly operation: Operation
  readonly sinceMs: number
  endedMs: number | undefined
  outcome: Outcome | undefined
  /** Whether the node saw no other member when the request was answered. */
  wasAlone: boolean
  /** For a renewal that failed: the name ran at a node that this one did not see alive. */
  wasBeyond: boolean
  /** For the end of a registration: which one was seen there, before. */
  ends: number | undefined
}

export type Outcome =
  | { readonly _tag: "Done"; readonly value: unknown }
  | { readonly _tag: "Failed"; readonly error: AnyError }
  /** An unexpected failure: always a violation. */
  | { readonly _tag: "Died"; readonly detail: string }

/** Whether the operation may have taken effect, or may still do so. */
export const isUnknown = (outcome: Outcome | undefined): boolean =>
  outcome === undefined || outcome._tag === "Died" ||
  (outcome._tag === "Failed" && (outcome.error._tag === "Unavailable" || outcome.error._tag === "StartFailed"))

export class Oracle {
  /** How many nodes there are, running or not. */
  readonly size: number
  /** The states of Cells are kept on two other nodes with each call. */
  readonly keepsEachCall: boolean
  /**
   * How evicted nodes treat their processes when they return. If set, dead nodes are evicted as soon as any name has
   * ended.
   */
  readonly forgetful: "register" | "stop" | undefined
  readonly copies: Array<Copy> = []
  readonly executions: Array<Execution> = []
  /** Messages handled by processes with a quorum, in the order of events. */
  readonly ticks: Array<Tick> = []
  readonly asked: Array<Asked> = []
  readonly startedMs = new Map<Simulation.Machine, number>()
  /** Messages whose calls have succeeded. */
  readonly answered = new Set<number>()
  /** Casts by message. */
  readonly casts = new Map<number, Cast>()
  /** Calls of looping callers by message, in rising order, each with the copy that ran on its node when it was made. */
  readonly looped = new Map<number, Copy>()
  #moment = 0
  /** Elements of streamed answers that their readers have received, by message. */
  readonly read = new Map<number, Array<number>>()
  readonly sources: Array<Source> = []
  readonly settled: Array<Settled> = []
  /** Processes that may have lost their state, and when: they crashed, or their node crashed or left. */
  readonly lost: Array<
    { readonly sworm: string; readonly name: string; readonly node: string; readonly atMs: number }
  > = []
  readonly endings: Array<{ readonly node: string; readonly atMs: number }> = []
  readonly epochChanges: Array<EpochChange> = []
  readonly departures: Array<Departure> = []
  /** Moments at which the cluster had recovered from all faults, with the nodes that ran. */
  readonly recoveries: Array<{ readonly atMs: number; readonly nodes: ReadonlyArray<string> }> = []
  readonly acknowledged: Array<Acknowledged> = []
  /** Changes by message, as their latest execution made them. */
  readonly #changes = new Map<number, Acknowledged & { readonly peers: () => ReadonlyArray<string> }>()
  /** Kinds of faults that there were. */
  readonly faults = new Set<string>()
  readonly #served = new Map<string, Served>()
  /** Found on the way; any is a failure. */
  readonly violations: Array<string> = []
  /** Names whose last registration may be lost, since when: every node that knew of it is gone. */
  readonly excused = new Map<string, number>()
  /** Times at which nodes crashed, or left without another node for their processes. */
  readonly losses: Array<number> = []

  constructor(size: number, keepsEachCall = false, forgetful: Oracle["forgetful"] = undefined) {
    this.size = size
    this.keepsEachCall = keepsEachCall
    this.forgetful = forgetful
  }

  /** Called when an evicted node has returned. */
  returned: (node: string) => void = () => {}

  /** Returns a function that lists the other nodes which the current run of this node sees. */
  viewOf: (node: string) => () => ReadonlyArray<string> = () => () => []

  /** Called with events, for the trace. */
  note: (text: string) => void = () => {}

  /** Whether anything but starts has happened to the nodes or the network. */
  get hasFaults(): boolean {
    return [...this.faults].some((fault) => fault !== "Start")
  }

  /** Copies that have not ended, on machines that run. */
  get living(): ReadonlyArray<Copy> {
    return this.copies.filter((copy) => copy.endedMs === undefined && !copy.machine.isDead)
  }

  /** Records that a copy has handled a message; `registration` is the request that registered it. */
  handles(execution: Execution, registration: number): void {
    this.executions.push(execution)
    const { atMs: handledMs, message, name, node, sworm } = execution
    if (sworm !== "Cells" || this.casts.has(message)) return
    const peers = this.viewOf(node)
    this.#changes.set(message, { message, name, registration, handledMs, nodes: [node, ...peers()], peers })
  }

  /** Records that a call has succeeded. */
  answers(message: number): void {
    this.answered.add(message)
    const made = this.#changes.get(message)
    if (made === undefined) return
    const { nodes: [holder, ...before], peers, ...change } = made
    const now = peers()
    this.acknowledged.push({ ...change, nodes: [holder!, ...before.filter((node) => now.includes(node))] })
  }

  casting(message: number, from: Node): Cast {
    const cast: Cast = { from, begun: ++this.#moment, ended: undefined }
    this.casts.set(message, cast)
    return cast
  }

  hasCast(cast: Cast): void {
    cast.ended = ++this.#moment
  }

  /** Records that a client begins to read a streamed answer; returns the list for its elements. */
  reads(message: number): Array<number> {
    const elements: Array<number> = []
    this.read.set(message, elements)
    return elements
  }

  makes(source: Omit<Source, "isOpen">): Source {
    const made = { ...source, isOpen: true }
    this.sources.push(made)
    return made
  }

  /** A process is about to be closed where it is. */
  stops(
    { name, sworm }: Process.Self<State>,
    { nowMs: atMs, id: node }: Simulation.Machine,
    why: Process.StopReason
  ): void {
    const copy = this.living.findLast((copy) => copy.sworm === sworm && copy.name === name && copy.node === node)
    if (copy !== undefined) copy.why = why
    if (why === "Followed") this.lost.push({ sworm, name, node, atMs })
  }

  /** A node has crashed. */
  crashed(atMs: number): void {
    for (const copy of this.copies) {
      if (copy.endedMs === undefined && copy.machine.isDead) [copy.endedMs, copy.why] = [atMs, "Lost"]
    }
  }

  serves(served: Served): void {
    this.#served.set(`${served.sworm}/${served.name} at ${served.node}`, served)
  }

  servedAt(sworm: string, name: string, node: string): Served | undefined {
    return this.#served.get(`${sworm}/${name} at ${node}`)
  }

  /** State of the living copy of a name. */
  stateOf({ name, node, sworm }: Copy): State | undefined {
    const served = this.servedAt(sworm, name, node)
    return served === undefined ? undefined : Ref.getUnsafe(served.self.state)
  }

  /** `mine` takes `theirs` in: by the claims that they had when the one gave its state to the other, which may be long ago. */
  settles(context: Process.ConflictContext, mine: State, theirs: State, atMs: number): void {
    const claimantOf = ({ asked }: State, { epoch, node }: Process.ConflictSide): Claimant => ({ node, epoch, asked })
    const [winner, loser] = [claimantOf(mine, context.mine), claimantOf(theirs, context.theirs)]
    this.settled.push({ sworm: context.sworm, name: mine.name, winner, loser, atMs })
  }

  /** Records that a node ends, or is asked to: the states of its processes may be lost. */
  loses(node: string, atMs: number): void {
    this.endings.push({ node, atMs })
    for (const copy of this.living) if (copy.node === node) this.lost.push({ ...copy, atMs })
    // an end that only this node knew of is lost with it, and the other side's copy goes on without that state
    for (const copy of this.copies) {
      if (copy.node === node && copy.why === "Unregistered") this.lost.push({ ...copy, atMs: copy.endedMs ?? atMs })
    }
  }

  violation(text: string): void {
    if (!this.violations.includes(text)) this.violations.push(text)
  }
}

/** The state of one node that the modules of the engine share. */
import { Effect, Semaphore } from "effect"
import type { LocalProcess } from "../process/localProcess.ts"
import { Warming } from "../membership/warming.ts"
import { Closings } from "./closings.ts"
import { Quorum } from "./placement/quorum.ts"
import { Hosts } from "./placement/hosts.ts"
import { Placing } from "./placement/placing.ts"
import type { CoreParts } from "./parts.ts"
import { Reports } from "./reports.ts"
import { LinkedFailures } from "./linkedFailures.ts"
import { Names } from "./names.ts"
import { Operations } from "./operations.ts"
import { type Adopted, Launcher } from "./launcher.ts"
import { WantedNames } from "./wantedNames.ts"
import { FirstStarts } from "./firstStarts.ts"
import { withClosingClock } from "../util/closingClock.ts"

const MAX_CONCURRENT_RESTORES = 64

/** Builds and holds the services of the `node` layer, on which all higher layers depend. */
export class Core {
  readonly parts: CoreParts
  /**
   * The processes that moved here while another instance of them existed. Their states may lack the effects of calls
   * that this node had already acknowledged.
   */
  readonly forkedProcesses = new WeakSet<LocalProcess>()
  /** Adopted names of this node, by key. */
  readonly adopted = new Map<string, Adopted>()
  /** Limits how many adopted names are registered again concurrently. */
  readonly restorePermits = Semaphore.makeUnsafe(MAX_CONCURRENT_RESTORES)
  /** Counts the processes that no other node took over when this node left, and how many of them had a state. */
  readonly shutdownLosses = { processes: 0, states: 0 }

  readonly warming: Warming
  readonly names: Names
  readonly linkedFailures: LinkedFailures
  readonly operations: Operations
  readonly launcher: Launcher
  readonly reports: Reports
  readonly closings: Closings
  readonly hosts: Hosts
  readonly quorum: Quorum
  readonly placing: Placing
  readonly wanted: WantedNames
  readonly firstStarts: FirstStarts

  constructor(parts: CoreParts) {
    this.parts = parts
    this.reports = new Reports(parts)
    this.names = new Names(parts)
    this.linkedFailures = new LinkedFailures(parts, this.names)
    this.operations = new Operations((sworm, name) => parts.listener.part.onUnlocked(sworm, name))
    this.warming = new Warming(parts.members)
    this.closings = new Closings(parts)
    const { node, options: { stopWithinMs } } = parts
    const self = node.id
    this.hosts = new Hosts({ ...parts, self: () => node.section })
    this.quorum = new Quorum({ ...parts, self, stopWithinMs, hosts: this.hosts })
    const { hosts, quorum } = this
    this.placing = new Placing({ ...parts, self, hosts, quorum, warn: (...line) => this.reports.warnAbout(...line) })
    this.wanted = new WantedNames(parts, hosts)
    this.firstStarts = new FirstStarts(parts, (text, kind) => this.reports.warn(text, kind))
    this.launcher = new Launcher(this)
  }

  /**
   * Returns whether the external store has committed the write with this version. Without such a store, it returns
   * `true`.
   */
  accepted(version: number): Effect.Effect<boolean> {
    return this.parts.authority?.accepted(version) ?? Effect.succeed(true)
  }

  /**
   * Runs a step of this node's shutdown with a special clock, so that the step's timeouts expire even under a
   * `TestClock`.
   */
  shuttingDown<A>(step: Effect.Effect<A>): Effect.Effect<A> {
    return withClosingClock(step, { awaitsIo: () => this.parts.workload.store.openRequests > 0 })
  }
}

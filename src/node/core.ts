/** The engine's shared state on one node: its parts, and what several rooms need to know of the same process. */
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

const MAX_RESTORED = 64

export class Core {
  readonly parts: CoreParts
  /**
   * Processes that were moved here while another copy existed: their states may lack calls that this node had
   * acknowledged before.
   */
  readonly forked = new WeakSet<LocalProcess>()
  /** Adopted names of this node, by key. */
  readonly adopted = new Map<string, Adopted>()
  /** Limits how many adopted names are registered again concurrently. */
  readonly restoring = Semaphore.makeUnsafe(MAX_RESTORED)
  /** Totals of what was lost when this node left: processes that no other node took over, and the states among them. */
  readonly ended = { processes: 0, states: 0 }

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
    this.operations = new Operations((sworm, name) => parts.listener.part.free(sworm, name))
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

  /** Whether the external store has committed this write; always true without one. */
  accepted(version: number): Effect.Effect<boolean> {
    return this.parts.authority?.accepted(version) ?? Effect.succeed(true)
  }

  /** Runs a step of this node's shutdown, which must end under a `TestClock`, too. */
  shuttingDown<A>(step: Effect.Effect<A>): Effect.Effect<A> {
    return withClosingClock(step, { awaitsIo: () => this.parts.workload.store.openRequests > 0 })
  }
}

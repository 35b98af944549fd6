/** The state of one node that the modules of the engine share. */
import { Effect, Semaphore } from "effect"
import { InitialSync } from "../membership/initialSync.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import { withShutdownClock } from "../util/time/shutdownClock.ts"
import { AwaitedNames } from "./awaitedNames.ts"
import { BadDeployDetector } from "./badDeployDetector.ts"
import { ClaimConfirmations } from "./claimConfirmations.ts"
import { ClosingProcesses } from "./closingProcesses.ts"
import { ClusterFields } from "./clusterFields.ts"
import type { CoreParts } from "./coreParts.ts"
import { CutOffNodes } from "./cutOffNodes.ts"
import { EventReporter } from "./eventReporter.ts"
import { type Adopted, Launcher } from "./launcher.ts"
import { LinkedFailures } from "./linkedFailures.ts"
import { NameLocks } from "./nameLocks.ts"
import { OwnClaims } from "./ownClaims.ts"
import { Hosts } from "./placement/hosts.ts"
import { NodeSelector } from "./placement/nodeSelector.ts"
import { Quorum } from "./placement/quorum.ts"
import { Readiness } from "./readiness.ts"
import { StartFailures } from "./startFailures.ts"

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

  readonly initialSync: InitialSync
  readonly names: OwnClaims
  readonly linkedFailures: LinkedFailures
  readonly nameLocks: NameLocks
  readonly launcher: Launcher
  readonly reports: EventReporter
  readonly closingProcesses: ClosingProcesses
  readonly hosts: Hosts
  readonly quorum: Quorum
  readonly claimConfirmations: ClaimConfirmations
  readonly cutOffNodes: CutOffNodes
  readonly readiness: Readiness
  readonly nodeSelector: NodeSelector
  readonly awaitedNames: AwaitedNames
  readonly startFailures: StartFailures
  readonly badDeployDetector: BadDeployDetector
  readonly declaredFields: ClusterFields

  constructor(parts: CoreParts) {
    this.parts = parts
    this.reports = new EventReporter(parts)
    this.names = new OwnClaims(parts)
    this.linkedFailures = new LinkedFailures(parts, this.names)
    this.nameLocks = new NameLocks((sworm, name) => parts.listener.part.onUnlocked(sworm, name))
    this.initialSync = new InitialSync(parts.members)
    this.closingProcesses = new ClosingProcesses(parts)
    const { node, options: { stopWithinMs } } = parts
    const self = node.id
    const warn = (text: string, kind: string): void => this.reports.warn(text, kind)
    this.hosts = new Hosts({ ...parts, self: () => node.section })
    this.quorum = new Quorum({ ...parts, self, stopWithinMs, hosts: this.hosts, warn })
    const { hosts, quorum } = this
    this.claimConfirmations = new ClaimConfirmations(parts, quorum)
    this.cutOffNodes = new CutOffNodes(parts, quorum)
    this.nodeSelector = new NodeSelector({
      ...parts,
      self,
      hosts,
      quorum,
      warn: (...line) => this.reports.warnAbout(...line)
    })
    this.awaitedNames = new AwaitedNames(parts, hosts)
    this.startFailures = new StartFailures(parts, hosts)
    this.badDeployDetector = new BadDeployDetector(parts, warn)
    this.declaredFields = new ClusterFields(parts)
    this.readiness = new Readiness(this)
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
    return withShutdownClock(step, { awaitsIo: () => this.parts.loadMonitor.store.openRequests > 0 })
  }
}

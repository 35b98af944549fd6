/**
 * Warns about options of a sworm that this node's stores or the cluster can't satisfy. Each warning is logged once, and
 * only an unsatisfiable `durable: true` is an error. A lack of suitable nodes is reported only if it persists, because
 * nodes start and are replaced one after another.
 */
import { Context, Effect } from "effect"
import type { Hosted, HostedType } from "../model/hosted/hostedSworm.ts"
import type { Core } from "../node/core.ts"
import { SnapshotStore } from "../SnapshotStore.ts"
import { InvalidInput } from "../SwormError.ts"
import { warn } from "../util/log.ts"
import { warnOfMistake } from "../util/options/setupMistakes.ts"
import { type NodeSetup, SQL_STORE_EXAMPLE, takesSnapshots, whatIsLost, whyNotDurable } from "./durabilityChecks.ts"

const GRACE_PERIOD_MS = 60_000

/** Whether the backend is `Memory.layer`. See `NodeSetup.isOnlyNode`. */
export const IsOnlyNode: Context.Reference<boolean> = Context.Reference("sworm/IsOnlyNode", {
  defaultValue: () => false
})

/** A requirement that a sworm has of the cluster, such as enough nodes for its replicas. */
interface ClusterRequirement {
  readonly hosted: Hosted
  /** Returns the warning while the requirement is not met, and `undefined` otherwise. */
  readonly warning: () => string | undefined
  sinceMs?: number | undefined
}

/**
 * Checks the options of each hosted sworm against this node's stores and the cluster, and warns about those that can't
 * be met.
 */
export class UnmetOptions {
  readonly #core: Core
  readonly #setup: NodeSetup
  /** The sworms' requirements of the cluster for which no warning has been logged yet. */
  readonly #requirements = new Set<ClusterRequirement>()
  #isCheckScheduled = false

  constructor(core: Core, setup: NodeSetup) {
    this.#core = core
    this.#setup = setup
  }

  readonly #isStoreMisplaced = Effect.map(
    Effect.serviceOption(SnapshotStore),
    (provided) => provided._tag === "Some" && this.#setup.snapshots === undefined
  )

  /** Dies if a sworm has `durable: true` and this node can't satisfy that. Called before the node hosts the sworm. */
  require({ durable, id }: Hosted): Effect.Effect<void> {
    return Effect.flatMap(this.#isStoreMisplaced, (isMisplaced) => {
      const detail = durable === true ? whyNotDurable(this.#setup, isMisplaced) : undefined
      return detail === undefined ? Effect.void : Effect.die(new InvalidInput({ what: `sworm "${id}"`, detail }))
    })
  }

  /**
   * Warns about a sworm's unmet options, and starts watching its requirements of the cluster. Called when the node
   * begins to host the sworm.
   */
  check(hosted: Hosted): Effect.Effect<void> {
    for (const type of [...hosted.types.values()].filter(takesSnapshots)) {
      if (this.#needsReplicas(type)) {
        this.#requirements.add({
          hosted,
          warning: () => this.#missingReplicasWarning(hosted, type)
        })
      }
    }
    if (hosted.names === "durable" && this.#core.parts.authority === undefined) {
      this.#requirements.add({ hosted, warning: () => this.#undurableHostWarning(hosted) })
    }
    this.checkNeeds()
    const { authority } = this.#core.parts
    return Effect.flatMap(this.#isStoreMisplaced, (isStoreMisplaced) => {
      const text = hosted.names === "memory" && authority !== undefined
        ? `Option names: "memory" of sworm "${hosted.id}" has no effect: ${authority.store} keeps every name until it ends, ` +
          "also if all nodes are lost. Leave the option out, and unregister names that are not to come back"
        : whatIsLost(hosted, this.#setup, { isStoreMisplaced, isStrict: authority !== undefined })
      return text === undefined ? Effect.void : warnOfMistake(text)
    })
  }

  /**
   * Whether a process type deserves a warning if the cluster has too few nodes for its replicas. The default of one
   * replica deserves no warning if the node has a snapshot store, or if the whole cluster runs in one program.
   */
  #needsReplicas({ options }: HostedType): boolean {
    const { isInMemoryCluster, snapshots } = this.#setup
    return options.snapshot!.replicas > (snapshots !== undefined || isInMemoryCluster ? 1 : 0)
  }

  #missingReplicasWarning({ id }: Hosted, { name, options }: HostedType): string | undefined {
    const { hosts, parts: { node } } = this.#core
    const { replicas } = options.snapshot!
    const otherHostCount = hosts.of(id, name).filter((host) => host.id !== node.id).length
    if (otherHostCount >= replicas) return undefined
    const problem =
      `Snapshots of "${name}" of "${id}" have ${otherHostCount} of ${replicas} replicas, since too few nodes host it`
    return otherHostCount === 0 && this.#setup.snapshots === undefined
      ? `${problem}: the loss of this node loses their states. Start more nodes, or provide a store, such as ${SQL_STORE_EXAMPLE}`
      : `${problem}. Run ${replicas + 1} such nodes, or lower snapshot.replicas`
  }

  #undurableHostWarning({ id }: Hosted): string | undefined {
    const { hosts, parts: { directory } } = this.#core
    const hostWithoutStore = hosts.of(id).find(({ section }) => directory.storeOf(id, section) === undefined)
    return hostWithoutStore === undefined
      ? undefined
      : `Option names: "durable" of sworm "${id}" is not met on "${hostWithoutStore.id}", which lacks that option: names that begin ` +
        "or end there are not stored. Give all its hosts the option, and the same store"
  }

  /**
   * Warns about the requirements that have been unmet for `GRACE_PERIOD_MS`, and schedules a check for when the next
   * one is due.
   */
  checkNeeds(): void {
    const { fork, nowMs, processes } = this.#core.parts
    let nextMs = Infinity
    for (const requirement of this.#requirements) {
      const isHosted = processes.hosted(requirement.hosted.id) === requirement.hosted
      const text = isHosted ? requirement.warning() : undefined
      requirement.sinceMs = text === undefined ? undefined : requirement.sinceMs ?? nowMs()
      const remainingMs = (requirement.sinceMs ?? Infinity) + GRACE_PERIOD_MS - nowMs()
      if (!isHosted || remainingMs <= 0) this.#requirements.delete(requirement)
      if (remainingMs <= 0) fork(warn(text!))
      else nextMs = Math.min(nextMs, remainingMs)
    }
    if (nextMs === Infinity || this.#isCheckScheduled) return
    this.#isCheckScheduled = true
    fork(Effect.map(Effect.sleep(nextMs), () => {
      this.#isCheckScheduled = false
      this.checkNeeds()
    }))
  }
}

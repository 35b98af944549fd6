/**
 * Warns of options of a sworm that this node's stores, or the cluster, can't meet. Each is logged once, and nothing is
 * refused. A lack of the cluster counts only when it lasts, since nodes start, and are replaced, one after another.
 */
import { Context, Effect } from "effect"
import type { Hosted, HostedType } from "../hosted/hosted.ts"
import type { NameStore } from "../NameStore.ts"
import type { Core } from "../node/core.ts"
import { hasImage } from "../process/unusedOptions.ts"
import type { SnapshotStore } from "../SnapshotStore.ts"
import { warn } from "../util/log.ts"
import { isInMemory } from "../util/storesInMemory.ts"

const LASTING_MS = 60_000

const SQL = "Sql.layerSqlite({ file }) or Sql.layer() of @sworm/sworm/sql"

/** Whether the whole cluster is within this program, as with `Memory.layer`. */
export const IsOneProgram: Context.Reference<boolean> = Context.Reference("sworm/IsOneProgram", {
  defaultValue: () => false
})

export interface NodeSetup {
  readonly snapshots: SnapshotStore | undefined
  readonly names: NameStore | undefined
  readonly isOneProgram: boolean
}

/** Something that a sworm needs of the cluster. */
interface ClusterNeed {
  readonly hosted: Hosted
  /** Returns the warning while the need is not met. */
  readonly lack: () => string | undefined
  sinceMs?: number | undefined
}

export class UnmetOptions {
  readonly #core: Core
  readonly #setup: NodeSetup
  /** Needs without a warning so far. */
  readonly #needs = new Set<ClusterNeed>()
  #isWaiting = false

  constructor(core: Core, setup: NodeSetup) {
    this.#core = core
    this.#setup = setup
  }

  /** Called when this node has begun to host a sworm. */
  check(hosted: Hosted): Effect.Effect<void> {
    const kept = [...hosted.types.values()].filter((type) => type.options.snapshot !== undefined && hasImage(type))
    for (const type of kept) {
      if (this.#needsReplicas(type)) this.#needs.add({ hosted, lack: () => this.#lackOfReplicas(hosted, type) })
    }
    if (hosted.names === "durable" && this.#core.parts.authority === undefined) {
      this.#needs.add({ hosted, lack: () => this.#lackOfKeepers(hosted) })
    }
    this.look()
    const text = this.#lackOfStores(hosted, kept)
    return text === undefined ? Effect.void : warn(text)
  }

  /** `kept`: the types that take snapshots. */
  #lackOfStores({ id, names: wanted }: Hosted, kept: ReadonlyArray<HostedType>): string | undefined {
    const { authority } = this.#core.parts
    const { names, snapshots } = this.#setup
    if (wanted === "memory" && authority !== undefined) {
      return `Option names: "memory" of sworm "${id}" has no effect: ${authority.store} keeps every name until it ends, ` +
        "also if all nodes are lost. Leave the option out, and unregister names that are not to come back"
    }
    if (wanted !== "durable") return undefined
    const doNamesLast = authority !== undefined || (names !== undefined && !isInMemory(names))
    const doStatesLast = snapshots !== undefined && !isInMemory(snapshots)
    if (doStatesLast && !doNamesLast) {
      return `Option names: "durable" of sworm "${id}" is not met: this node's store keeps only states, so the names are ` +
        `in memory, and gone after a restart. Provide a store that keeps both: ${SQL}`
    }
    if (doStatesLast || !doNamesLast || kept.length === 0) return undefined
    const types = kept.map(({ name }) => `"${name}"`).join(", ")
    return `The names of "${id}" are durable, but no store keeps the snapshots of ${types}: after the loss of all nodes, ` +
      `these processes start from their args. Provide a store to the backend, such as ${SQL}`
  }

  /** One replica is the default, which a store replaces, and which a cluster within one program has no use for. */
  #needsReplicas({ options }: HostedType): boolean {
    const { isOneProgram, snapshots } = this.#setup
    return options.snapshot!.replicas > (snapshots !== undefined || isOneProgram ? 1 : 0)
  }

  #lackOfReplicas({ id }: Hosted, { name, options }: HostedType): string | undefined {
    const { hosts, parts: { node } } = this.#core
    const { replicas } = options.snapshot!
    const others = hosts.of(id, name).filter((host) => host.id !== node.id).length
    if (others >= replicas) return undefined
    const lack = `Snapshots of "${name}" of "${id}" have ${others} of ${replicas} replicas, since too few nodes host it`
    return others === 0 && this.#setup.snapshots === undefined
      ? `${lack}: the loss of this node loses their states. Start more nodes, or provide a store, such as ${SQL}`
      : `${lack}. Run ${replicas + 1} such nodes, or lower snapshot.replicas`
  }

  #lackOfKeepers({ id }: Hosted): string | undefined {
    const { hosts, parts: { directory } } = this.#core
    const other = hosts.of(id).find(({ section }) => directory.storeOf(id, section) === undefined)
    return other === undefined
      ? undefined
      : `Option names: "durable" of sworm "${id}" is not met on "${other.id}", which hosts it without: names that begin ` +
        "or end there are not stored. Give all its hosts the option, and the same store"
  }

  /** Warns of the lacks that have lasted, and looks again when the next one would. */
  look(): void {
    const { fork, nowMs, processes } = this.#core.parts
    let nextMs = Infinity
    for (const need of this.#needs) {
      const isHosted = processes.hosted(need.hosted.id) === need.hosted
      const text = isHosted ? need.lack() : undefined
      need.sinceMs = text === undefined ? undefined : need.sinceMs ?? nowMs()
      const leftMs = (need.sinceMs ?? Infinity) + LASTING_MS - nowMs()
      if (!isHosted || leftMs <= 0) this.#needs.delete(need)
      if (leftMs <= 0) fork(warn(text!))
      else nextMs = Math.min(nextMs, leftMs)
    }
    if (nextMs === Infinity || this.#isWaiting) return
    this.#isWaiting = true
    fork(Effect.map(Effect.sleep(nextMs), () => {
      this.#isWaiting = false
      this.look()
    }))
  }
}

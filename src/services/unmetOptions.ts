/**
 * Warns of options of a sworm that this node's stores, or the cluster, can't meet. Each is logged once; only
 * `durable: true` is refused. A lack of the cluster counts only when it lasts, since nodes start, and are replaced, one after another.
 */
import { Context, Effect } from "effect"
import type { Hosted, HostedType } from "../model/hosted/hosted.ts"
import type { Core } from "../node/core.ts"
import { SnapshotStore } from "../SnapshotStore.ts"
import { InvalidInput } from "../SwormError.ts"
import { warn } from "../util/log.ts"
import { warnOfMistake } from "../util/mistakes.ts"
import { type NodeSetup, SQL, takesSnapshots, whatIsLost, whyNotDurable } from "./durability.ts"

const LASTING_MS = 60_000

/** See `NodeSetup`. */
export const IsOnlyNode: Context.Reference<boolean> = Context.Reference("sworm/IsOnlyNode", {
  defaultValue: () => false
})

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

  readonly #isStoreMisplaced = Effect.map(
    Effect.serviceOption(SnapshotStore),
    (provided) => provided._tag === "Some" && this.#setup.snapshots === undefined
  )

  /** Called before this node hosts a sworm. */
  require({ durable, id }: Hosted): Effect.Effect<void> {
    return Effect.flatMap(this.#isStoreMisplaced, (isMisplaced) => {
      const detail = durable === true ? whyNotDurable(this.#setup, isMisplaced) : undefined
      return detail === undefined ? Effect.void : Effect.die(new InvalidInput({ what: `sworm "${id}"`, detail }))
    })
  }

  /** Called when this node has begun to host a sworm. */
  check(hosted: Hosted): Effect.Effect<void> {
    for (const type of [...hosted.types.values()].filter(takesSnapshots)) {
      if (this.#needsReplicas(type)) this.#needs.add({ hosted, lack: () => this.#lackOfReplicas(hosted, type) })
    }
    if (hosted.names === "durable" && this.#core.parts.authority === undefined) {
      this.#needs.add({ hosted, lack: () => this.#lackOfDurableNames(hosted) })
    }
    this.look()
    const { authority } = this.#core.parts
    return Effect.flatMap(this.#isStoreMisplaced, (isStoreMisplaced) => {
      const text = hosted.names === "memory" && authority !== undefined
        ? `Option names: "memory" of sworm "${hosted.id}" has no effect: ${authority.store} keeps every name until it ends, ` +
          "also if all nodes are lost. Leave the option out, and unregister names that are not to come back"
        : whatIsLost(hosted, this.#setup, { isStoreMisplaced, isStrict: authority !== undefined })
      return text === undefined ? Effect.void : warnOfMistake(text)
    })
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

  #lackOfDurableNames({ id }: Hosted): string | undefined {
    const { hosts, parts: { directory } } = this.#core
    const other = hosts.of(id).find(({ section }) => directory.storeOf(id, section) === undefined)
    return other === undefined
      ? undefined
      : `Option names: "durable" of sworm "${id}" is not met on "${other.id}", which lacks that option: names that begin ` +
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

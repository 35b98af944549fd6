/**
 * Finds out whether all hosts of a sworm commit to one snapshot store. The first node that uses a store writes an id into it, and
 * each node announces the id that it has read.
 *
 * Only then is an `"eachCall"` process *cached*: its row has all that it has acknowledged, so it takes the row instead of merging
 * states, and needs no replicas.
 */
import { Effect } from "effect"
import type { HostedType } from "../hosted/hosted.ts"
import type { Core } from "../node/core.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import type { Held } from "../protocol/rules/claims.ts"
import { nodeOf, type SectionId } from "../protocol/rules/ids.ts"
import { ROW_STORE_KEY } from "../protocol/wire/entries.ts"
import { ITEMS } from "../rows/transactions.ts"
import type { RowStore } from "./rowStore.ts"

const ID_KEY = "store id"
const RETRY_MS = 5000

export class StoreSharing {
  readonly #core: Core
  readonly #rows: RowStore | undefined
  #id: string | undefined
  #isAsked = false
  /** Sworms that have had a host with another store. This store may lack its changes, also after it has left. */
  readonly #divided = new Set<string>()
  /** Lists of hosts that are known to share the store. */
  readonly #sharing = new WeakSet<object>()

  constructor(core: Core, rows: RowStore | undefined) {
    this.#core = core
    this.#rows = rows?.isFenced === true ? rows : undefined
  }

  /** Announces the store's id; while the store is away, that goes on in the background. */
  readonly announce: Effect.Effect<void> = Effect.suspend(() => {
    const rows = this.#rows
    if (rows === undefined || this.#isAsked) return Effect.void
    this.#isAsked = true
    const { fork, sections } = this.#core.parts
    const own = rows.newId()
    const read = rows.requests.run("read its id", (store) => store.get(ITEMS, ID_KEY))
    const create = rows.requests.run(
      "write its id",
      (store) => store.fenced!.put(ITEMS, ID_KEY, new TextEncoder().encode(own), { epoch: 1, copy: own })
    )
    const attempt = read.pipe(
      Effect.flatMap((found) => found === undefined ? Effect.andThen(create, read) : Effect.succeed(found)),
      Effect.map((found) => void (found && sections.write(ROW_STORE_KEY, this.#id = new TextDecoder().decode(found))))
    )
    return Effect.catch(attempt, () => Effect.sync(() => fork(Effect.eventually(Effect.delay(attempt, RETRY_MS)))))
  })

  /** Compares the stores of new hosts. */
  look(): void {
    for (const { id } of this.#core.parts.processes.sworms()) this.isShared(id)
  }

  /** `held`: the claims of a name, whose nodes count although they may be dead. Earlier releases announce no id. */
  isShared(sworm: string, held: ReadonlyArray<Held> = []): boolean {
    if (this.#id === undefined || this.#divided.has(sworm)) return false
    const hosts = this.#core.hosts.of(sworm)
    if (!this.#sharing.has(hosts) && !this.#areSharing(sworm, hosts)) return false
    this.#sharing.add(hosts)
    return held.length === 0 || this.#areSharing(sworm, held)
  }

  #areSharing(sworm: string, nodes: ReadonlyArray<{ readonly section: SectionId }>): boolean {
    const ids = nodes.map(({ section }) => this.#core.parts.sections.replica.get(section, ROW_STORE_KEY))
    const other = nodes.find((_, at) => ids[at] !== undefined && ids[at] !== this.#id)
    if (other !== undefined) {
      this.#divided.add(sworm)
      const text =
        `"${nodeOf(other.section)}" has another snapshot store than this node, so the states of "${sworm}" rely on ` +
        "replicas, and may go back when all nodes restart. Give all nodes the same store"
      this.#core.reports.warn(text, `snapshot store of ${sworm}`)
    }
    return ids.every((id) => id === this.#id)
  }

  /** Whether the processes of a type are cached once the store is shared. */
  canCache({ implementation, options }: HostedType): boolean {
    return this.#rows !== undefined && options.snapshot?.everyMs === 0 && implementation?.resolveConflict === undefined
  }

  isCached({ snapshots, sworm, type }: LocalProcess): boolean {
    return snapshots !== undefined && this.canCache(type) && this.isShared(sworm)
  }
}

/**
 * Names that no node runs, and for which a caller waits. Their home starts them before others that wait in line
 * (`supervisor/takeoverLine.ts`). A caller notes its name each time that it looks for it, so a lost request does no harm.
 */
import { Effect } from "effect"
import type { Hosts } from "./placement/hosts.ts"
import { Method } from "../messaging/requests/table.ts"
import type { CoreParts } from "./parts.ts"
import { Port } from "../util/port.ts"

/** Delay of the request to other nodes. Most names run by then, and need none. */
const SEND_AFTER_MS = 100
/** Limit of names in one request. */
const MAX_NAMES = 200
const TIMEOUT_MS = 1000

type WantedListener = (sworm: string, name: string) => void

export class WantedNames {
  readonly #parts: CoreParts
  readonly #hosts: Hosts
  /** Names for the next request, by sworm. */
  readonly #unsent = new Map<string, Set<string>>()
  /** Is called with each name for which a caller on any node waits. */
  readonly listener: Port<WantedListener> = new Port()

  constructor(parts: CoreParts, hosts: Hosts) {
    this.#parts = parts
    this.#hosts = hosts
    parts.requests.answer(Method.wanted, ({ names, sworm }) => {
      for (const name of names.slice(0, MAX_NAMES)) this.listener.connected?.(sworm, name)
      return Effect.void
    })
  }

  note(sworm: string, name: string): void {
    const { fork, hasSnapshotStore, processes } = this.#parts
    // names wait in line only for a store, and all hosts of a sworm have the same
    if (!hasSnapshotStore && processes.hosted(sworm) !== undefined) return
    this.listener.connected?.(sworm, name)
    const names = this.#unsent.get(sworm)
    if (names === undefined) {
      this.#unsent.set(sworm, new Set([name]))
      fork(Effect.delay(Effect.suspend(() => this.#send(sworm)), SEND_AFTER_MS))
    } else if (names.size < MAX_NAMES) names.add(name)
  }

  /** Notifies all hosts: a node that only calls doesn't know the placement, and so the home. */
  #send(sworm: string): Effect.Effect<void> {
    const { directory, isVisitor, node, requests } = this.#parts
    const names = [...this.#unsent.get(sworm)!].filter((name) => directory.find(sworm, name) === undefined)
    this.#unsent.delete(sworm)
    const others = this.#hosts.of(sworm).filter(({ id }) => id !== node.id)
    if (names.length === 0 || others.length === 0) return Effect.void
    const asked: ReadonlyArray<Effect.Effect<unknown, unknown>> = isVisitor
      // a visitor may only locate names: the member that it asks notes them
      ? names.map((name) => requests.ask(others[0]!.id, Method.locate, { sworm, name, canWake: false }, TIMEOUT_MS))
      : others.map(({ id }) => requests.ask(id, Method.wanted, { sworm, names }, TIMEOUT_MS))
    return Effect.forEach(asked, (one) => Effect.ignore(one), { concurrency: "unbounded", discard: true })
  }
}

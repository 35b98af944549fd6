/**
 * Keeps a node from starting beside live nodes of another backend on its store: both would run every name. A killed node leaves
 * its mark behind, so only a renewal proves that a node lives. A store that doesn't answer keeps no node from starting.
 */
import { Clock, Context, Effect } from "effect"
import { Node } from "../../Node.ts"
import type { SnapshotStore } from "../../SnapshotStore.ts"
import { InvalidInput } from "../../SwormError.ts"
import { info } from "../../util/log.ts"
import * as Mark from "./storeMark.ts"

export const GOSSIP = "gossip"

export interface OwnBackend {
  /** The backend's name in the mark, which later releases have to keep. */
  readonly name: string
  /** Finds the backend of a node whose mark names none: gossip, unless the node has a lease. */
  readonly backendOf: (node: string) => Effect.Effect<string, unknown>
}

export const OwnBackend: Context.Reference<OwnBackend> = Context.Reference<OwnBackend>("sworm/OwnBackend", {
  defaultValue: () => ({ name: GOSSIP, backendOf: () => Effect.succeed(GOSSIP) })
})

/** Whether a node marks its store from the start, and not from the first snapshot: a singleton has none. */
export const MarksAtStart: Context.Reference<boolean> = Context.Reference("sworm/MarksAtStart", {
  defaultValue: () => false
})

const POLL_MS = 250
/** The longest gap between renewals: a node skips its turn if another has just renewed the mark. */
const SILENCE_MS = 2 * Mark.RENEW_MS + Mark.MARK_TIMEOUT_MS

/** Fails if nodes of another backend keep renewing the mark. */
export const requireOneBackend = Effect.fnUntraced(function* (store: SnapshotStore) {
  const last = yield* outwaitOthers(store)
  const [{ cluster, id }, { name }, atMs] = [yield* Node, yield* OwnBackend, yield* Clock.currentTimeMillis]
  const isOfOtherCluster = last?.cluster !== cluster && Mark.ageOfMark(last, atMs) < Mark.EXPIRY_MS
  if (!(yield* MarksAtStart) || store.fenced === undefined || isOfOtherCluster) return
  // a conditional write, which only one of two backends wins if they start at the same moment
  const own = Mark.encodeMark({ cluster, node: id, atMs, backend: name })
  const write = store.fenced.put(...Mark.MARK_KEY, own, { epoch: last?.atMs ?? 0, copy: name })
  if ((yield* orUnknown(() => write)) === false) yield* outwaitOthers(store)
})

/** Returns the mark as soon as it is not that of another backend, or has stood still for too long. */
const outwaitOthers = Effect.fnUntraced(function* (store: SnapshotStore) {
  const own = yield* OwnBackend
  const seen: Array<Mark.StoreMark> = []
  for (let silentMs = 0;; silentMs += POLL_MS) {
    const mark = yield* orUnknown(() => Mark.readMark(store))
    const other = mark && (yield* backendIn(mark))
    if (mark === undefined || other === undefined || other === own.name || silentMs > SILENCE_MS) return mark
    if (mark.atMs !== seen.at(-1)?.atMs) {
      // one write of a second node may be its last, after it has given up its lease
      if (seen.length > 1 || seen[0]?.node === mark.node) return yield* refusal(own.name, other, mark.node)
      if (seen.push(mark) === 1) yield* info(`This node waits to see whether "${mark.node}" still uses its store`)
      silentMs = 0
    }
    yield* Effect.sleep(POLL_MS)
  }
})

/** The backend of a mark's writer; `undefined` if the mark has expired, or the writer's lease can't be looked up. */
const backendIn = Effect.fnUntraced(function* (mark: Mark.StoreMark) {
  if (Mark.ageOfMark(mark, yield* Clock.currentTimeMillis) >= Mark.EXPIRY_MS) return undefined
  if (mark.backend !== undefined || mark.cluster !== (yield* Node).cluster) return mark.backend
  const { backendOf } = yield* OwnBackend
  return yield* orUnknown(() => backendOf(mark.node), SILENCE_MS)
})

export const orUnknown = <A>(
  ask: () => Effect.Effect<A, unknown>,
  ms = Mark.MARK_TIMEOUT_MS
): Effect.Effect<A | undefined> => Effect.catchCause(Effect.timeout(Effect.suspend(ask), ms), () => Effect.undefined)

export const twoBackends = (own: string, other: string, node: string): string =>
  `"${node}" uses the same store with another backend: it runs on ${other}, and this node on ${own}. As two clusters, ` +
  "they can run each name twice. Give all nodes the same backend; to change it, stop all nodes first"

const refusal = (own: string, other: string, node: string): InvalidInput =>
  new InvalidInput({ what: "backend", detail: twoBackends(own, other, node) })

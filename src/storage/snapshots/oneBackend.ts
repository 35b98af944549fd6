/**
 * Keeps a node from starting beside live nodes of another backend or of an older release on its store: both would run every
 * name. A killed node leaves its mark behind, so only a renewal proves that a node lives. A store that doesn't answer keeps no
 * node from starting.
 */
import { Clock, Context, Effect } from "effect"
import { Node } from "../../Node.ts"
import { olderReleaseReason } from "../../protocol/rules/versions.ts"
import type { SnapshotStore } from "../../SnapshotStore.ts"
import { InvalidInput } from "../../SwormError.ts"
import { info } from "../../util/log.ts"
import * as Mark from "./storeMark.ts"

export const GOSSIP = "gossip"

/** The name of this node's backend in the mark, which later releases have to keep. */
export const OwnBackend: Context.Reference<string> = Context.Reference<string>("sworm/OwnBackend", {
  defaultValue: () => GOSSIP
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
  const [{ cluster, id }, name, atMs] = [yield* Node, yield* OwnBackend, yield* Clock.currentTimeMillis]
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
    if (mark === undefined || silentMs > SILENCE_MS || !(yield* isIncompatible(mark))) return mark
    if (mark.atMs !== seen.at(-1)?.atMs) {
      // one write of a second node may be its last, after it has given up its lease
      if (seen.length > 1 || seen[0]?.node === mark.node) return yield* refusal(own, mark)
      if (seen.push(mark) === 1) yield* info(`This node waits to see whether "${mark.node}" still uses its store`)
      silentMs = 0
    }
    yield* Effect.sleep(POLL_MS)
  }
})

/** Whether a recent mark comes from another backend, or from an older release in this cluster, whose marks name no backend. */
const isIncompatible = Effect.fnUntraced(function* (mark: Mark.StoreMark) {
  if (Mark.ageOfMark(mark, yield* Clock.currentTimeMillis) >= Mark.EXPIRY_MS) return false
  return mark.backend === undefined ? mark.cluster === (yield* Node).cluster : mark.backend !== (yield* OwnBackend)
})

export const orUnknown = <A>(ask: () => Effect.Effect<A, unknown>): Effect.Effect<A | undefined> =>
  Effect.catchCause(Effect.timeout(Effect.suspend(ask), Mark.MARK_TIMEOUT_MS), () => Effect.undefined)

export const twoBackends = (own: string, other: string, node: string): string =>
  `"${node}" uses the same store with another backend: it runs on ${other}, and this node on ${own}. As two clusters, ` +
  "they can run each name twice. Give all nodes the same backend; to change it, stop all nodes first"

const refusal = (own: string, { backend, node }: Mark.StoreMark): InvalidInput =>
  new InvalidInput({
    what: "backend",
    detail: backend === undefined ? olderReleaseReason(node) : twoBackends(own, backend, node)
  })

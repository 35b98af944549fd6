/** Snapshots on a node that leaves (H23): it waits, for a limited time, until other replicas have them. */
import { Effect } from "effect"
import { extrasOf } from "../../protocol/rules/claimExtras.ts"
import type { Snapshot, SnapshotTable } from "../../protocol/rules/snapshots.ts"
import type { Core } from "../../node/core.ts"
import { keyOf } from "../../util/keyOf.ts"
import { Method } from "../../messaging/requests/table.ts"

const TIMEOUT_MS = 2000
/** Polling interval. */
const LOOK_MS = 20
const CONCURRENCY = 16

/** Waits until other replicas have what this node keeps, if there are any that could, or until the time limit. */
export const passOn = Effect.fnUntraced(function* (core: Core, table: SnapshotTable): Effect.fn.Return<void> {
  const untilMs = core.parts.nowMs() + TIMEOUT_MS
  yield* handOn(core, table)
  while (core.parts.nowMs() < untilMs && isNeeded(core, table)) yield* Effect.sleep(LOOK_MS)
})

/** Hands over snapshots of names that wait for a node that can decode them: no holder replicates those. */
const handOn = (core: Core, table: SnapshotTable): Effect.Effect<void> => {
  const { directory, members, node, requests } = core.parts
  const names = [...table.names()].filter(([sworm, name]) => directory.whyNot(sworm, name) !== undefined)
  const others = members.view().active.filter(({ id }) => id !== node.id)
  if (names.length === 0 || others.length === 0) return Effect.void
  const handOnName = ([sworm, name]: typeof names[number], at: number): Effect.Effect<void> => {
    const { id } = core.hosts.of(sworm).find((host) => host.id !== node.id) ?? others[at % others.length]!
    const send = (snapshot: Snapshot) =>
      Effect.ignore(requests.ask(id, Method.keep, { sworm, name, snapshot }, TIMEOUT_MS))
    return Effect.forEach(table.of(keyOf(sworm, name)), send, { discard: true })
  }
  return Effect.asVoid(
    Effect.timeoutOption(Effect.forEach(names, handOnName, { concurrency: CONCURRENCY }), TIMEOUT_MS)
  )
}

const isNeeded = (core: Core, table: SnapshotTable): boolean => {
  const { directory, node } = core.parts
  for (const [sworm, name] of table.names()) {
    const top = directory.view(sworm, name).claims[0]
    if (top === undefined || directory.isGone(top.section)) continue
    const nodes = extrasOf(top.claim).replicas?.nodes
    if (nodes?.includes(node.section) !== true) continue
    const others = core.hosts.candidates(sworm, top.claim.spec?.type)
      .filter(({ id, section }) => id !== node.id && section !== top.section)
    if (others.length >= nodes.length) return true
  }
  return false
}

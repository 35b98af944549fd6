/**
 * Makes a leaving node wait, for a limited time, until other replicas have the snapshots that it holds.
 */
import { Effect } from "effect"
import { extrasOf } from "../../protocol/rules/claimExtras.ts"
import type { Snapshot, SnapshotTable } from "../../protocol/rules/snapshots.ts"
import type { Core } from "../../node/core.ts"
import { keyOf } from "../../util/keyOf.ts"
import { Method } from "../../messaging/requests/table.ts"

const TIMEOUT_MS = 2000
const POLL_MS = 20
const CONCURRENCY = 16

/**
 * Waits until other nodes have replaced this leaving node as a replica, or until the time limit. Processes for which
 * too few other nodes exist are not waited for.
 */
export const awaitReplicaHandoff = Effect.fnUntraced(
  function* (core: Core, table: SnapshotTable): Effect.fn.Return<void> {
    const untilMs = core.parts.nowMs() + TIMEOUT_MS
    yield* handOverSnapshotsWithoutInstance(core, table)
    while (core.parts.nowMs() < untilMs && isStillListedAsReplica(core, table)) yield* Effect.sleep(POLL_MS)
  }
)

/**
 * Sends to another node the snapshots of processes that wait for a node that can decode their state. Such a process has
 * no instance that would replicate these snapshots again.
 */
const handOverSnapshotsWithoutInstance = (core: Core, table: SnapshotTable): Effect.Effect<void> => {
  const { directory, members, node, requests } = core.parts
  const names = [...table.names()].filter(([sworm, name]) => directory.whyNot(sworm, name) !== undefined)
  const others = members.view().active.filter(({ id }) => id !== node.id)
  if (names.length === 0 || others.length === 0) return Effect.void
  const handOverName = ([sworm, name]: typeof names[number], at: number): Effect.Effect<void> => {
    const { id } = core.hosts.of(sworm).find((host) => host.id !== node.id) ?? others[at % others.length]!
    const send = (snapshot: Snapshot) =>
      Effect.ignore(requests.ask(id, Method.keep, { sworm, name, snapshot }, TIMEOUT_MS))
    return Effect.forEach(table.of(keyOf(sworm, name)), send, { discard: true })
  }
  return Effect.asVoid(
    Effect.timeoutOption(Effect.forEach(names, handOverName, { concurrency: CONCURRENCY }), TIMEOUT_MS)
  )
}

const isStillListedAsReplica = (core: Core, table: SnapshotTable): boolean => {
  const { directory, node } = core.parts
  for (const [sworm, name] of table.names()) {
    const topClaim = directory.view(sworm, name).claims[0]
    if (topClaim === undefined || directory.isGone(topClaim.section)) continue
    const nodes = extrasOf(topClaim.claim).replicas?.nodes
    if (nodes?.includes(node.section) !== true) continue
    const others = core.hosts.candidates(sworm, topClaim.claim.spec?.type)
      .filter(({ id, section }) => id !== node.id && section !== topClaim.section)
    if (others.length >= nodes.length) return true
  }
  return false
}

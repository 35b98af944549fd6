/** Snapshots on a node that leaves (H23): it waits, for a limited time, until other replicas have them. */
import { Effect } from "effect"
import { extrasOf } from "../protocol/rules/claimExtras.ts"
import type { SnapshotTable } from "../protocol/rules/snapshots.ts"
import type { Core } from "../node/core.ts"
import { keyOf } from "../util/keyOf.ts"
import { Method } from "../requests/table.ts"

const TIMEOUT_MS = 2000
/** Polling interval. */
const LOOK_MS = 20
const CONCURRENCY = 16

/** Waits until other replicas have what this node keeps, if there are any that could, or until the time limit. */
export const passOn = (core: Core, table: SnapshotTable): Effect.Effect<void> =>
  Effect.suspend(() => {
    const untilMs = core.parts.nowMs() + TIMEOUT_MS
    const again = Effect.suspend((): Effect.Effect<void> => {
      const isOver = core.parts.nowMs() >= untilMs
      return isOver || !isNeeded(core, table) ? Effect.void : Effect.andThen(Effect.sleep(LOOK_MS), again)
    })
    return Effect.andThen(handOn(core, table), again)
  })

/** Hands over snapshots of names that wait for a node that can decode them: no holder replicates those. */
const handOn = (core: Core, table: SnapshotTable): Effect.Effect<void> => {
  const { directory, members, node, requests } = core.parts
  const names = [...table.names()].filter(([sworm, name]) => directory.whyNot(sworm, name) !== undefined)
  const others = members.view().active.filter(({ id }) => id !== node.id)
  if (names.length === 0 || others.length === 0) return Effect.void
  return Effect.forEach(
    names,
    ([sworm, name], at) => {
      const { id } = core.hosts.of(sworm).find((host) => host.id !== node.id) ?? others[at % others.length]!
      return Effect.forEach(
        table.of(keyOf(sworm, name)),
        (snapshot) => Effect.ignore(requests.ask(id, Method.keep, { sworm, name, snapshot }, TIMEOUT_MS)),
        { discard: true }
      )
    },
    { concurrency: CONCURRENCY, discard: true }
  ).pipe(Effect.timeoutOrElse({ duration: TIMEOUT_MS, orElse: () => Effect.void }))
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

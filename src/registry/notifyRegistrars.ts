/**
 * Notifies registrars of unregistered names, so that all nodes can register those names again.
 */
import { Effect, Exit } from "effect"
import { QUICK_REQUEST_TIMEOUT_MS, retrying, tryAgain, type WritePosition } from "../node/retries.ts"
import { nodeOf } from "../protocol/rules/ids.ts"
import type { Core } from "../node/core.ts"
import { registrarOf } from "./registrarOf.ts"
import { Method } from "../messaging/requests/table.ts"

type WrittenDeletion = readonly [name: string, WritePosition]
type EndNotice = readonly [registrar: string, ...WrittenDeletion]

/**
 * Waits until the reachable registrars of the names have the tombstones. A registrar gets only one request for each
 * node that has written tombstones, about the last of them, since each node's writes are replicated in order.
 */
export const notifyRegistrars = (core: Core, deletions: ReadonlyArray<WrittenDeletion>): Effect.Effect<void> => {
  const { members, node } = core.parts
  const lastNotices = new Map<string, EndNotice>()
  for (const [name, position] of deletions) {
    const { section, version } = position
    const registrar = registrarOf(members, name)
    if (registrar === undefined || registrar === node.id || registrar === nodeOf(section)) continue
    const key = `${section} ${registrar}`
    if (version > (lastNotices.get(key)?.[2].version ?? 0)) lastNotices.set(key, [registrar, name, position])
  }
  if (lastNotices.size === 0) return Exit.void
  return Effect.forEach(lastNotices.values(), (notice) => notify(core, notice), {
    concurrency: "unbounded",
    discard: true
  })
}

/**
 * Notifies one registrar. The request is retried if its connection breaks, since a living registrar would keep
 * rejecting the name.
 */
const notify = (core: Core, [registrar, name, { section, version }]: EndNotice): Effect.Effect<void> => {
  const { members, requests } = core.parts
  const attempt = (): Effect.Effect<unknown> =>
    Effect.catch(
      requests.ask(registrar, Method.ended, { name, section, version }, QUICK_REQUEST_TIMEOUT_MS),
      ({ reason }) => reason === "Unreachable" && members.member(registrar)?.status === "alive" ? tryAgain : Effect.void
    )
  return Effect.ignore(retrying(core, `unregister "${name}"`, QUICK_REQUEST_TIMEOUT_MS, attempt, () => true))
}

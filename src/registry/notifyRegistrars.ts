/** Tells registrars of ends, so that their names are free for all nodes. */
import { Effect, Exit } from "effect"
import { nodeOf } from "../protocol/rules/ids.ts"
import { again, ASK_TIMEOUT_MS, retrying, type WritePosition } from "../node/attempts.ts"
import type { Core } from "../node/core.ts"
import { registrarOf } from "./registrarOf.ts"
import { Method } from "../messaging/requests/table.ts"

type WrittenEnd = readonly [name: string, WritePosition]
type EndNotice = readonly [registrar: string, ...WrittenEnd]

/**
 * Waits until the registrars have the tombstones, if they can be reached, so that everybody can register the names
 * again. A registrar gets one request per holder, about its last tombstone: sections are replicated in order.
 */
export const notifyRegistrars = (core: Core, ended: ReadonlyArray<WrittenEnd>): Effect.Effect<void> => {
  const { members, node } = core.parts
  const last = new Map<string, EndNotice>()
  for (const [name, written] of ended) {
    const { section, version } = written
    const registrar = registrarOf(members, name)
    if (registrar === undefined || registrar === node.id || registrar === nodeOf(section)) continue
    const key = `${section} ${registrar}`
    if (version > (last.get(key)?.[2].version ?? 0)) last.set(key, [registrar, name, written])
  }
  if (last.size === 0) return Exit.void
  return Effect.forEach(last.values(), (notice) => notify(core, notice), { concurrency: "unbounded", discard: true })
}

/** Repeats the request if its connection breaks, since a registrar that is still alive goes on refusing the name. */
const notify = (core: Core, [registrar, name, { section, version }]: EndNotice): Effect.Effect<void> => {
  const { members, requests } = core.parts
  const attempt = (): Effect.Effect<unknown> =>
    Effect.catch(
      requests.ask(registrar, Method.ended, { name, section, version }, ASK_TIMEOUT_MS),
      ({ reason }) => reason === "Unreachable" && members.member(registrar)?.status === "alive" ? again : Effect.void
    )
  return Effect.ignore(retrying(core, `unregister "${name}"`, ASK_TIMEOUT_MS, attempt, () => true))
}

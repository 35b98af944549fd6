/** Details of one name for the page and the command: timers, groups, metadata, mailbox, sends. */
import { Effect } from "effect"
import { extrasOf } from "../protocol/rules/claimExtras.ts"
import { withoutBusy } from "../protocol/rules/timers.ts"
import { entryOf } from "../registry/nameEntries.ts"
import { Method } from "../requests/table.ts"
import type { InspectedParts } from "./parts.ts"
import { known } from "./explain.ts"
import { inspectAt, type Inspection, type WaitingMessage } from "./inspecting.ts"
import { type SeenSends, sendsOf } from "./pendingSends.ts"

export interface SeenTimer {
  readonly id: string
  readonly message: string
  readonly atMs: number
  readonly everyMs: number | undefined
}

export interface Details {
  readonly type: string | undefined
  readonly aliases: ReadonlyArray<string>
  readonly groups: ReadonlyArray<string>
  readonly metadata: unknown
  readonly timers: ReadonlyArray<SeenTimer>
  /** Messages in its mailbox; missing if its node does not answer. */
  readonly waiting: number | undefined
  /** The first of these. Missing if its node runs an earlier release. */
  readonly mailbox: ReadonlyArray<WaitingMessage> | undefined
  /** Names of the views that its type declares: `/view` shows them. Missing if its node runs an earlier release. */
  readonly views: ReadonlyArray<string> | undefined
  /** Stored sends and senders. Missing if the process has none, or its node does not answer. */
  readonly sends: SeenSends | undefined
}

/** Returns `undefined` if nobody has the name. */
export type DetailsOf = (sworm: string, name: string) => Effect.Effect<Details | undefined>

const MAX_MESSAGES = 50

const inspect = (engine: InspectedParts, sworm: string, name: string): Inspection => {
  const { home, pendingMove, why } = known(engine, sworm, name)
  const process = engine.core.parts.processes.answering(sworm, name)
  const queued = process?.queued ?? []
  return {
    why,
    home,
    pendingMove,
    waiting: queued.length,
    mailbox: queued.slice(0, MAX_MESSAGES).map(({ from, message }) => ({ message: message.tag, from: from?.name })),
    views: [...process?.type.declared.views.keys() ?? []],
    sends: process === undefined ? undefined : sendsOf(engine.sends, process)
  }
}

export const makeDetails = (engine: InspectedParts): DetailsOf => {
  const { core, witnesses } = engine
  const { directory, node, requests } = core.parts
  requests.answer(Method.inspect, ({ name, sworm }) => Effect.sync(() => inspect(engine, sworm, name)))
  return Effect.fnUntraced(function* (sworm, asked) {
    const slot = directory.resolve(sworm, asked)
    const ref = directory.ref(sworm, asked)
    if (slot?.top === undefined || ref === undefined) return undefined
    const { groups, metadata, names, type } = entryOf(slot, slot.top)
    const timers = withoutBusy(extrasOf(slot.top.claim).timers).map(({ atMs, everyMs, id, tag }) => ({
      id,
      message: tag,
      atMs,
      everyMs
    }))
    const found = ref.node === node.id
      ? inspect(engine, sworm, slot.name)
      : yield* inspectAt(core, ref.node, sworm, slot.name)
    const waiting = found?.waiting ?? (yield* witnesses.waiting(sworm, slot.name, ref.node))
    const aliases = names.slice(1)
    const { mailbox, sends, views } = found ?? {}
    return { type, aliases, groups, metadata, timers, waiting, mailbox, views, sends }
  })
}

/** Details of one name for the page and the command: timers, groups, metadata, mailbox, sends. */
import { Effect } from "effect"
import { Method } from "../../messaging/requests/table.ts"
import type { InspectedParts } from "./parts.ts"
import { known } from "./explain.ts"
import { inspectAt, type Inspection, type WaitingMessage } from "./inspecting.ts"
import { type SeenSends, sendsOf } from "./pendingSends.ts"
import { findAsleep, readAsleep, summaryOf } from "./sleepingNames.ts"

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
  requests.answer(Method.asleep, ({ name, sworm }) => readAsleep(engine, sworm, name))
  return Effect.fnUntraced(function* (sworm, asked) {
    const slot = directory.resolve(sworm, asked)
    const ref = directory.ref(sworm, asked)
    if (slot?.top === undefined || ref === undefined) {
      const asleep = yield* findAsleep(engine, sworm, asked)
      // a view would wake it
      return asleep && { ...asleep, waiting: 0, mailbox: [], views: [], sends: undefined }
    }
    const summary = summaryOf(slot.name, slot.top.claim)
    const found = ref.node === node.id
      ? inspect(engine, sworm, slot.name)
      : yield* inspectAt(core, ref.node, sworm, slot.name)
    const waiting = found?.waiting ?? (yield* witnesses.waiting(sworm, slot.name, ref.node))
    const { mailbox, sends, views } = found ?? {}
    // only the holder of a life has its present timers
    const held = waiting !== undefined && directory.isStored(sworm) && (yield* findAsleep(engine, sworm, slot.name))
    return { ...held || summary, waiting, mailbox, views, sends }
  })
}

/** Collects the details of one process for the dashboard and the CLI: timers, groups, metadata, mailbox and sends. */
import { Effect } from "effect"
import { crashErasesState } from "../../kinds/stateLoss.ts"
import { Method } from "../../messaging/requests/table.ts"
import { localExplanation } from "./explain.ts"
import type { InspectedParts } from "./inspectedParts.ts"
import { type Inspection, inspectOnHost, type WaitingMessage } from "./inspectOnHost.ts"
import { sendsOf, type SendsSummary } from "./pendingSends.ts"
import { findSleepingName, readSleepingName, summaryOf } from "./sleepingNames.ts"

export interface TimerSummary {
  readonly id: string
  readonly message: string
  readonly atMs: number
  readonly everyMs: number | undefined
}

export interface ProcessDetails {
  readonly type: string | undefined
  readonly aliases: ReadonlyArray<string>
  readonly groups: ReadonlyArray<string>
  readonly metadata: unknown
  readonly timers: ReadonlyArray<TimerSummary>
  /** The number of messages in the mailbox. Missing if the process's node doesn't respond. */
  readonly waiting: number | undefined
  /** The first messages in the mailbox. Missing if the process's node doesn't respond. */
  readonly mailbox: ReadonlyArray<WaitingMessage> | undefined
  /** The names of the type's views, which `/view` shows. Missing if the process's node doesn't respond. */
  readonly views: ReadonlyArray<string> | undefined
  /** The pending sends and the senders of the process. Missing if it has neither, or if its node doesn't respond. */
  readonly sends: SendsSummary | undefined
  /** What a restart would do to the process. Missing if the process sleeps, or its node doesn't respond. */
  readonly restart?: Inspection["restart"] | undefined
  /** Whether rebalancing moves the process to its home. Missing if the process sleeps, or its node doesn't respond. */
  readonly isRebalanced?: boolean | undefined
}

/** Returns the details of a process, or `undefined` if no process has the name. */
export type DetailsOf = (sworm: string, name: string) => Effect.Effect<ProcessDetails | undefined>

const MAX_MESSAGES = 50

const inspect = (engine: InspectedParts, sworm: string, name: string): Inspection => {
  const { home, pendingMove, why } = localExplanation(engine, sworm, name)
  const process = engine.core.parts.processes.getProcessOrAdopted(sworm, name)
  const queued = process?.queued ?? []
  const supervised = engine.core.parts.processes.get(sworm, name)
  return {
    why,
    home,
    pendingMove,
    waiting: queued.length,
    mailbox: queued.slice(0, MAX_MESSAGES).map(({ from, message }) => ({ message: message.tag, from: from?.name })),
    views: [...process?.type.declared.views.keys() ?? []],
    restart: supervised?.spec.restart === "temporary"
      ? "deletes"
      : supervised !== undefined && crashErasesState(engine.kinds.of(supervised.hosted).exit, supervised)
      ? "erases state"
      : "keeps state",
    isRebalanced: home !== undefined && supervised?.hosted.redistribution === "active",
    sends: process === undefined ? undefined : sendsOf(engine.sends, process)
  }
}

export const makeDetails = (engine: InspectedParts): DetailsOf => {
  const { core, processReports } = engine
  const { directory, node, requests } = core.parts
  requests.answer(Method.inspect, ({ name, sworm }) => Effect.sync(() => inspect(engine, sworm, name)))
  requests.answer(Method.asleep, ({ name, sworm }) => readSleepingName(engine, sworm, name))
  return Effect.fnUntraced(function* (sworm, nameOrAlias) {
    const slot = directory.resolve(sworm, nameOrAlias)
    const ref = directory.ref(sworm, nameOrAlias)
    if (slot?.top === undefined || ref === undefined) {
      const storedSummary = yield* findSleepingName(engine, sworm, nameOrAlias)
      // No views are listed, because showing a view would wake the process.
      return storedSummary && { ...storedSummary, waiting: 0, mailbox: [], views: [], sends: undefined }
    }
    const summary = summaryOf(slot.name, slot.top.claim)
    const inspection = ref.node === node.id
      ? inspect(engine, sworm, slot.name)
      : yield* inspectOnHost(core, ref.node, sworm, slot.name)
    const waiting = inspection?.waiting ?? (yield* processReports.mailboxLength(sworm, slot.name, ref.node))
    const { isRebalanced, mailbox, restart, sends, views } = inspection ?? {}
    // The summary of a durable process is requested from the node that runs it, since only that node knows the
    // process's current timers.
    const holderSummary = waiting !== undefined && directory.isStored(sworm) &&
      (yield* findSleepingName(engine, sworm, slot.name))
    return { ...holderSummary || summary, waiting, mailbox, views, sends, restart, isRebalanced }
  })
}

/** What is wrong on one node and needs an operator, for `sworm doctor` and `sworm status` on any node. */
import type { Envelope } from "../../process/envelope.ts"
import { stuckTimersOf } from "../../process/timers/retries.ts"
import { storeTrouble } from "../../supervisor/unreadable.ts"
import { lastWarnings, type Warning } from "../../util/log.ts"
import { MAX_WARNINGS } from "../../messaging/requests/messages/reports.ts"
import type { InspectedParts } from "./parts.ts"
import { longSends } from "./pendingSends.ts"
import { currentMistakes } from "../../util/mistakes.ts"
import { foldWarnings } from "./foldedWarnings.ts"
import { awaitedMembers } from "./forgetting.ts"
import { skippingTimerOf } from "../../process/timers/queue.ts"

/** How long a warning of the log is shown. */
const WARNINGS_MS = 10 * 60_000
/** How long a failure or an overload is shown: as long as the calls that it has delayed count in the call times. */
const FAILURES_MS = 60_000
/** How long the message of a timer may wait or be handled before that is reported. It has no caller who would time out. */
const HANGING_MINUTES = 15

export type ObstacleKind =
  | "snapshots"
  | "names"
  | "overloaded store"
  | "lost lease"
  | "unreadable state"
  | "crashed timer"
  | "unreadable timer"
  | "spent timer"
  | "hanging timer"
  | "skipping timer"
  | "overdue name"
  | "waiting name"
  | "pause"
  | "quarantine"
  | "failing starts"
  | "dead member"
  | "relayed member"
  | "pending send"

/** All obstacles of one kind: a store that fails, processes and timers that don't run, or sends that wait. */
export interface Obstacle {
  /** An `ObstacleKind`; adapters and later releases add others. */
  readonly kind: string
  readonly count: number
  /** The description of one of them. */
  readonly text: string
}

export interface Problems {
  readonly obstacles: ReadonlyArray<Obstacle>
  /** Recent warnings of the log, oldest first. */
  readonly warnings: ReadonlyArray<string>
}

/** Selects the last different warnings that are recent enough. */
export const recentWarnings = (warnings: ReadonlyArray<Warning>, nowMs: number): ReadonlyArray<string> =>
  foldWarnings(warnings.filter(({ atMs }) => nowMs - atMs < WARNINGS_MS).map(({ text }) => text)).slice(-MAX_WARNINGS)

/** Mistakes in the setup don't pass with time. */
export const warningsAndMistakes = (): ReadonlyArray<Warning> => [
  ...currentMistakes().map((text) => ({ atMs: Infinity, text })),
  ...lastWarnings()
]

export const obstaclesOf = (
  { core, leavingMemory, names, reconciler, sends }: InspectedParts
): ReadonlyArray<Obstacle> => {
  const { firstStarts: { whyFailing }, parts: { authority, directory, members, nowMs, processes, workload }, reports } =
    core
  const found = new Map<ObstacleKind, Obstacle>()
  const add = (kind: ObstacleKind, text: string | undefined): void => {
    if (text === undefined) return
    const before = found.get(kind)
    found.set(kind, { kind, count: (before?.count ?? 0) + 1, text: before?.text ?? text })
  }
  const ifRecent = (last: Warning | undefined): string | undefined =>
    last !== undefined && nowMs() - last.atMs < FAILURES_MS ? last.text : undefined
  for (const { store, text } of reports.storeFailures.within(FAILURES_MS)) add(store, text)
  add("names", ifRecent(authority?.lastFailure))
  add("spent timer", ifRecent(reports.spentTimer))
  if (nowMs() - workload.store.overloadedMs < FAILURES_MS) {
    add("overloaded store", "The store is overloaded: calls wait for it, or are refused")
  }
  const { id, status, synced } = members.self()
  if (synced && status === "alive" && authority?.holds() === false) {
    add("lost lease", `"${id}" has lost its lease in ${authority.store}, and runs no process`)
  }
  for (const sworm of directory.sworms()) {
    for (const name of directory.undecodable.names(sworm)) {
      const why = directory.isClaimed(sworm, name) ? directory.whyNot(sworm, name) : undefined
      if (why === undefined || storeTrouble(why) !== undefined) continue
      add("unreadable state", `"${name}" of "${sworm}" waits with a state that no node can read`)
    }
  }
  // only hosts report these, since the names of a sworm that a deploy has removed wait for ever
  for (const sworm of processes.sworms()) {
    add("waiting name", reconciler.longWaits.describe(sworm.id))
    add("skipping timer", names.due.skippingTimer(sworm.id))
    add("overdue name", names.due.overdue(sworm.id))
  }
  const hangingMs = nowMs() - HANGING_MINUTES * 60_000
  const hangs = (envelope: Envelope): boolean => (envelope.firedMs ?? Infinity) < hangingMs
  for (const process of processes.all()) {
    const { atHand, name, sworm } = process
    if (process.probation?.quarantine !== undefined) {
      add("quarantine", `"${name}" of "${sworm}" is in quarantine: ${process.probation?.quarantine}`)
    }
    if (names.due.skippingTimer(sworm) === undefined) add("skipping timer", skippingTimerOf(process))
    if (process.isPaused) add("pause", `"${name}" of "${sworm}" has crashed too often, and pauses`)
    if (atHand !== undefined && (hangs(atHand) || process.queued.some(hangs))) {
      const timer = `A timer of "${name}" of "${sworm}" has fired over ${HANGING_MINUTES} minutes ago`
      add("hanging timer", `${timer}, and the handler "${atHand.message.tag}" still runs`)
    }
    for (const { hasFailed, id } of stuckTimersOf(process)) {
      const timer = `Timer "${id}" of "${name}" of "${sworm}" is kept`
      if (hasFailed) add("crashed timer", `${timer}: it has failed or crashed its process too often`)
      else add("unreadable timer", `${timer}, and does not fire: its message can't be read`)
    }
  }
  add("failing starts", whyFailing)
  for (const { address, id: other } of members.view().present) {
    const via = address === "" ? undefined : core.parts.relayOf(other)
    add(
      "relayed member",
      via && `"${id}" has no connection to "${other}" at ${address}, so "${via}" relays their messages`
    )
  }
  const [dead] = awaitedMembers(core)
  if (dead !== undefined && leavingMemory.awaitsMembers) {
    const text = `Idle names stay in memory, since the dead node "${dead.id}" may return`
    found.set("dead member", { kind: "dead member", count: awaitedMembers(core).length, text })
  }
  const long = longSends(sends)
  if (long !== undefined) found.set("pending send", { kind: "pending send", ...long })
  return [...found.values(), ...reports.obstacles]
}

export const problemsOf = (engine: InspectedParts): Problems => ({
  obstacles: obstaclesOf(engine),
  warnings: recentWarnings(warningsAndMistakes(), engine.core.parts.wallMs())
})

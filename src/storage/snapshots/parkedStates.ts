/**
 * States of processes that were closed because their node's lease in a strict backend ran out. The next holder, this node or
 * another, continues from such a state if no copy has run in between. So a stall, or an outage of the store, loses nothing that
 * nobody has taken over.
 */
import { Effect } from "effect"
import { sectionOf } from "../../membership/views.ts"
import type { HostedType } from "../../model/hosted/hosted.ts"
import { encodeState, packImage } from "../../process/image/formats.ts"
import { encodeHandled } from "../../process/image/handled.ts"
import type { Image } from "../../process/image/image.ts"
import { bytesOf } from "../../process/image/packedState.ts"
import type { Core } from "../../node/core.ts"
import type { LocalProcess } from "../../process/localProcess.ts"
import type { Held } from "../../protocol/rules/claims.ts"
import { type ClaimId, claimId, nodeOf, type SectionId } from "../../protocol/rules/ids.ts"
import type { Snapshot } from "../../protocol/rules/snapshots.ts"
import type { Slot } from "../../node/directory/nameEntries.ts"
import { Method } from "../../messaging/requests/table.ts"
import { whileAnswered } from "../../membership/strict/whileAnswered.ts"
import { keyOf } from "../../util/keyOf.ts"
import { polling } from "../../util/loops.ts"

/** A former holder that answers nothing for this long is taken for dead, and is not asked again for a while. */
const SILENT_MS = 500
const SKIP_MS = 10_000
/** The same if this node has lost its lease, too: then the others are coming back as it does. */
const TOGETHER_MS = 3000
const ASK_MS = 20_000
const RETRY_MS = 100
const LOOK_MS = 1000
/** Above the number of any snapshot of the same copy. */
const LAST_SEQ = 2 ** 40

interface Parked {
  readonly process: LocalProcess
  readonly image: Image
  readonly continuity: number
}

/** Whether a process may have a state that no snapshot has. */
const isParkable = ({ hasState, options }: HostedType): boolean =>
  hasState && options.handoff && options.snapshot?.everyMs !== 0

/** The claim of a parked state. The next claim lists it as merged, which tells its node that the state has gone on. */
export const parkedBy = ({ epoch, holder, seq }: Snapshot): ReadonlyArray<ClaimId> =>
  seq === LAST_SEQ ? [claimId(epoch, holder)] : []

export class ParkedStates {
  readonly #core: Core
  readonly #parked = new Map<string, Parked>()
  readonly #skippedUntilMs = new Map<SectionId, number>()
  #answers = 0
  /** When this node last had no lease. */
  #lapsedMs = -Infinity

  constructor(core: Core) {
    this.#core = core
    core.parts.requests.answer(
      Method.parked,
      ({ epoch, name, sworm }) => Effect.sync(() => this.#take(sworm, name, epoch))
    )
  }

  /** Called when the lease has run out, before the processes close. */
  parkAll(): void {
    for (const process of this.#core.parts.processes.all()) this.#park(process)
  }

  leaseRegained(): void {
    this.#lapsedMs = this.#core.parts.nowMs()
    this.#skippedUntilMs.clear()
  }

  #park(process: LocalProcess): void {
    const { late, name, options, sworm, type } = process
    const hasState = (process.isServing || process.isFrozen) && (late === undefined || late.state !== undefined)
    const claim = hasState && isParkable(type) && options.handoff
      ? this.#core.names.entry(sworm, name)?.claim
      : undefined
    if (claim?.mode !== "live") return
    this.#parked.set(keyOf(sworm, name), {
      process,
      image: process.image.capture(),
      continuity: claim.continuity
    })
    this.#poll(this.#core.parts.fork)
  }

  /** The state of this node's copy, unless that is older than its claim with this epoch. */
  #take(sworm: string, name: string, epoch: number): ReadonlyArray<Snapshot> {
    const { parts } = this.#core
    const running = parts.processes.get(sworm, name)
    // after a stall the request may be read before the lease is looked at
    if (running !== undefined && parts.authority?.holds() === false) this.#park(running)
    const parked = this.#parked.get(keyOf(sworm, name))
    if (parked === undefined || parked.process.epoch < epoch) return []
    const { continuity, image, process } = parked
    const encoded = encodeState(process.type, image)
    if (encoded._tag === "Failure") return []
    return [{
      epoch: process.epoch,
      seq: LAST_SEQ,
      holder: parts.node.section,
      after: process.snapshots?.ancestry.after ?? [],
      takenMs: parts.wallMs(),
      continuity,
      // a handler may have been interrupted halfway
      isComplete: false,
      type: process.type.name,
      state: bytesOf(packImage(encoded.value, image)),
      handled: encodeHandled(parts, sworm, name, process, { floors: [] })
    }]
  }

  /** The last claim of a name, if its node may have parked the state. */
  holderOf({ name, sworm, view }: Slot): Held | undefined {
    const { authority, members, node, nowMs, processes } = this.#core.parts
    const last = authority === undefined ? undefined : view.claims.find(({ claim }) => claim.mode !== "prepared")
    const type = last && processes.hosted(sworm)?.types.get(last.claim.spec?.type ?? "")
    if (last === undefined || type === undefined || !isParkable(type)) return undefined
    if (last.section === node.section) return this.#parked.has(keyOf(sworm, name)) ? last : undefined
    const member = members.member(nodeOf(last.section))
    const mayRun = member !== undefined && sectionOf(member) === last.section && member.status !== "left"
    return mayRun && nowMs() >= (this.#skippedUntilMs.get(last.section) ?? 0) ? last : undefined
  }

  /** Gets the parked state of a name, if there is one. */
  fetch(slot: Slot): Effect.Effect<ReadonlyArray<Snapshot>> {
    const { node, nowMs, requests } = this.#core.parts
    const last = this.holderOf(slot)
    if (last === undefined) return Effect.succeed([])
    const body = { sworm: slot.sworm, name: slot.name, epoch: last.claim.epoch }
    if (last.section === node.section) return Effect.sync(() => this.#take(body.sworm, body.name, body.epoch))
    const isTogether = (): boolean => nowMs() - this.#lapsedMs < TOGETHER_MS
    const ask: Effect.Effect<ReadonlyArray<Snapshot>, unknown> = Effect.catchIf(
      Effect.suspend(() => requests.ask(nodeOf(last.section), Method.parked, body, ASK_MS)),
      isTogether,
      () => Effect.delay(ask, RETRY_MS)
    )
    const limitMs = isTogether() ? TOGETHER_MS : SILENT_MS
    return Effect.match(whileAnswered(ask, { answered: () => this.#answers, limitMs, orElse: () => "silent" }), {
      onFailure: () => {
        for (const [section, untilMs] of this.#skippedUntilMs) {
          if (untilMs < nowMs()) this.#skippedUntilMs.delete(section)
        }
        this.#skippedUntilMs.set(last.section, nowMs() + SKIP_MS)
        return []
      },
      onSuccess: (found) => {
        this.#answers++
        return found.filter(({ holder }) => holder === last.section)
      }
    })
  }

  /** Drops the states whose names have gone on, and reports those that are lost by that. */
  readonly #poll = polling(LOOK_MS, () => this.#parked.size > 0, () => {
    const { parts: { authority, directory, node }, reports } = this.#core
    if (!authority!.holds()) return
    for (const [key, { process }] of this.#parked) {
      const [top] = directory.view(process.sworm, process.name).claims
      if (top !== undefined && top.claim.epoch <= process.epoch) continue
      this.#parked.delete(key)
      const isTaken = top?.claim.merged.includes(claimId(process.epoch, node.section))
      if (top === undefined || isTaken || process.snapshots !== undefined) continue
      const detail = "another node has started it from its args, while this one was stalled or cut off"
      reports.emit({ _tag: "StateLost", ref: process.ref, detail })
    }
  })
}

/**
 * States of processes that were closed because their node's lease in a strict backend ran out. The next holder, this node or
 * another, continues from such a state if no copy has run in between. So a stall, or an outage of the store, loses nothing that
 * nobody has taken over.
 */
import { Effect } from "effect"
import { whileAnswered } from "../../membership/strict/whileAnswered.ts"
import { sectionOf } from "../../membership/views.ts"
import { type BodyOf, Method } from "../../messaging/requests/table.ts"
import type { HostedType } from "../../model/hosted/hosted.ts"
import type { Core } from "../../node/core.ts"
import type { Slot } from "../../node/directory/nameEntries.ts"
import { encodeState, packImage } from "../../process/image/formats.ts"
import type { Image } from "../../process/image/image.ts"
import type { LocalProcess } from "../../process/localProcess.ts"
import { extrasOf } from "../../protocol/rules/claimExtras.ts"
import { type Held, union } from "../../protocol/rules/claims.ts"
import { claimId, nodeOf, type SectionId } from "../../protocol/rules/ids.ts"
import type { Snapshot } from "../../protocol/rules/snapshots.ts"
import { keyOf } from "../../util/keyOf.ts"
import { polling } from "../../util/loops.ts"
import { reportAbandoned } from "./droppedStates.ts"
import { finalSnapshot } from "./finalSnapshots.ts"
import { Alarms, later } from "../../util/alarms.ts"

/** A former holder that answers nothing for this long is taken for dead, and is not asked again for a while. */
const SILENT_MS = 500
const SKIP_MS = 10_000
/** The same if this node has lost its lease, too: then the others are coming back as it does. */
const TOGETHER_MS = 3000
const ASK_MS = 20_000
const RETRY_MS = 100
const LOOK_MS = 1000

interface Parked {
  readonly process: LocalProcess
  /** The working image, unless each turn is stored. */
  readonly image: Image | undefined
  /** The claim's epoch is above the process's if a failed move has raised it, and the process has had no lease to resume. */
  readonly epoch: number
  readonly continuity: number
  /** Whether the store may lack its first claim. The name can then disappear although nobody has ended it. */
  isNew: boolean
}

/** Whether a process may have a state that no store has. Its replicas are no substitute, since they may have lost their leases, too. */
const isParkable = ({ parts }: Core, { hasState, options }: HostedType): boolean =>
  hasState && (options.snapshot?.everyMs === 0 ? !parts.hasSnapshotStore : options.handoff)

export class ParkedStates {
  readonly #core: Core
  readonly #deadlines: Alarms
  readonly #parked = new Map<string, Parked>()
  readonly #skippedUntilMs = new Map<SectionId, number>()
  #answers = 0
  /** When this node last had no lease. */
  #lapsedMs = -Infinity
  /** When this node has last joined, which includes its first lease. */
  #joinedMs = -Infinity

  constructor(core: Core) {
    this.#core = core
    this.#deadlines = new Alarms(core.parts.nowMs, (millis, run) => core.parts.fork(later(millis, run)))
    core.parts.requests.answer(
      Method.parked,
      ({ epoch, name, sworm }) => Effect.sync(() => this.#take(sworm, name, epoch))
    )
  }

  /** Called when the lease has run out, before the processes close. */
  parkAll(): void {
    for (const process of this.#core.parts.processes.all()) {
      this.#park(process)
      const isLoss = process.isServing && !process.isAtomic && !process.options.handoff
      if (isLoss) reportAbandoned(this.#core, process, "its node has lost its lease")
    }
  }

  joined(): void {
    this.#joinedMs = this.#core.parts.nowMs()
  }

  leaseRegained(): void {
    this.#lapsedMs = this.#core.parts.nowMs()
    this.#skippedUntilMs.clear()
  }

  #park(process: LocalProcess): void {
    const { image, isAtomic, late, name, options, status, sworm, type } = process
    const hasState = isAtomic
      ? image.stored !== undefined && status !== "closed"
      : options.handoff && (process.isServing || process.isFrozen) && (late === undefined || late.state !== undefined)
    const claim = hasState && isParkable(this.#core, type) ? this.#core.names.entry(sworm, name)?.claim : undefined
    if (claim?.mode !== "live") return
    this.#parked.set(keyOf(sworm, name), {
      process,
      image: isAtomic ? undefined : image.capture(),
      epoch: Math.max(claim.epoch, process.epoch),
      continuity: claim.continuity,
      isNew: this.#core.parts.authority?.isNew(sworm, name) === true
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
    if (parked === undefined || parked.epoch < epoch) return []
    // The next holder has found this node by its claim.
    parked.isNew = false
    const { continuity, image, process } = parked
    const encoded = image && encodeState(process.type, image)
    const packed = encoded === undefined
      ? process.image.stored?.packed
      : encoded._tag === "Success" && packImage(encoded.value, image!)
    if (!packed) return []
    const id = { epoch: parked.epoch, continuity, holder: parts.node.section }
    return [finalSnapshot(this.#core, process, "parked", packed, id)]
  }

  /**
   * The claims of a name whose nodes may have parked the state, the latest first. A released claim doesn't tell which copy
   * ran last: the target of a move may have served under a prepared claim, and a claim from a record has never served.
   */
  holdersOf({ name, sworm, view }: Slot): ReadonlyArray<Held> {
    const { authority, members, node, processes } = this.#core.parts
    const last = authority === undefined ? undefined : view.claims.find(({ claim }) => claim.mode !== "prepared")
    const type = last && processes.hosted(sworm)?.types.get(last.claim.spec?.type ?? "")
    if (last === undefined || type === undefined || !isParkable(this.#core, type)) return []
    const continues = ({ claim }: Held): boolean => claim.continuity === last.claim.continuity
    const candidates = last.claim.mode === "released" ? view.claims.filter(continues) : [last]
    return candidates.filter(({ claim, section }) => {
      if (section === node.section) return this.#parked.has(keyOf(sworm, name))
      // A node can't release a claim without a lease, so a stranger's released claim is that of a graceful stop.
      if (claim.mode === "released" && members.member(nodeOf(section)) === undefined) return false
      return this.#mayAnswer(section)
    })
  }

  #mayAnswer(section: SectionId): boolean {
    const { members, nowMs } = this.#core.parts
    const member = members.member(nodeOf(section))
    const mayRun = member === undefined
      ? nowMs() < this.#returnsUntilMs(section)
      : sectionOf(member) === section && member.status !== "left"
    return mayRun && nowMs() >= (this.#skippedUntilMs.get(section) ?? 0)
  }

  /**
   * Until when a node may still be coming back from an outage of the store. A node that has started during the outage
   * knows neither of the outage nor of the earlier members, so it waits for those that it has never seen.
   */
  #returnsUntilMs(section: SectionId): number {
    const isKnown = this.#core.parts.members.member(nodeOf(section)) !== undefined
    return (isKnown ? this.#lapsedMs : this.#joinedMs) + TOGETHER_MS
  }

  /** Gets the parked state of a name. Without one, it asks the replicas that have no lease, and so count as gone. */
  fetch(slot: Slot, nextEpoch: number): Effect.Effect<ReadonlyArray<Snapshot>> {
    const { authority, hasSnapshotStore, members } = this.#core.parts
    const { name, sworm } = slot
    return Effect.flatMapEager(this.#fetchLatest(slot, this.holdersOf(slot)), (parked) => {
      if (parked.length > 0 || authority === undefined || hasSnapshotStore) return Effect.succeed(parked)
      const replicas = union(...slot.view.claims.map(({ claim }) => extrasOf(claim).replicas?.nodes ?? []))
      const absent = replicas.filter((section) => members.isGone(section) && this.#mayAnswer(section))
      const ask = (section: SectionId) => this.#ask(section, Method.recall, { sworm, name, epoch: nextEpoch })
      return Effect.map(Effect.forEach(absent, ask, { concurrency: "unbounded" }), (all) => all.flat())
    })
  }

  #fetchLatest(slot: Slot, [latest, ...earlier]: ReadonlyArray<Held>): Effect.Effect<ReadonlyArray<Snapshot>> {
    if (latest === undefined) return Effect.succeed([])
    const [{ name, sworm }, { claim: { epoch }, section }] = [slot, latest]
    const parked = section === this.#core.parts.node.section
      ? Effect.sync(() => this.#take(sworm, name, epoch))
      : this.#ask(section, Method.parked, { sworm, name, epoch })
    return Effect.flatMap(parked, (found) => {
      const own = found.filter(({ holder }) => holder === section)
      return own.length > 0 ? Effect.succeed(own) : this.#fetchLatest(slot, earlier)
    })
  }

  #ask(
    section: SectionId,
    method: typeof Method.parked,
    body: BodyOf<typeof method>
  ): Effect.Effect<ReadonlyArray<Snapshot>> {
    const { members, nowMs, requests } = this.#core.parts
    const untilMs = this.#returnsUntilMs(section)
    const isTogether = (): boolean => nowMs() < Math.max(untilMs, this.#returnsUntilMs(section))
    const ask: Effect.Effect<ReadonlyArray<Snapshot>, unknown> = Effect.catchIf(
      // A node that this one has never seen as a member may belong to the original of a copied store.
      Effect.suspend((): Effect.Effect<ReadonlyArray<Snapshot>, unknown> =>
        members.member(nodeOf(section)) === undefined
          ? Effect.fail("no member")
          : requests.ask(nodeOf(section), method, body, ASK_MS)
      ),
      isTogether,
      () => Effect.delay(ask, RETRY_MS)
    )
    const limitMs = isTogether() ? TOGETHER_MS : SILENT_MS
    const limit = { deadlines: this.#deadlines, answered: () => this.#answers, limitMs, orElse: () => "silent" }
    return Effect.match(whileAnswered(ask, limit), {
      onFailure: () => {
        for (const [other, untilMs] of this.#skippedUntilMs) {
          if (untilMs < nowMs()) this.#skippedUntilMs.delete(other)
        }
        this.#skippedUntilMs.set(section, nowMs() + SKIP_MS)
        return []
      },
      onSuccess: (found) => {
        this.#answers++
        return found
      }
    })
  }

  /** Drops the states whose names have gone on, and reports those that are lost by that. */
  #dropOutdated(): void {
    const { authority, directory, node } = this.#core.parts
    if (authority?.holds() !== true) return
    for (const [key, { epoch, isNew, process }] of this.#parked) {
      // The higher claim of a prepared copy proves nothing, since its move may never finish.
      const { claims } = directory.view(process.sworm, process.name)
      const top = claims.find(({ claim }) => claim.mode !== "prepared") ?? claims[0]
      if (top !== undefined && top.claim.epoch <= epoch) continue
      this.#parked.delete(key)
      const isTaken = top?.claim.merged.includes(claimId(epoch, node.section))
      if ((top !== undefined || isNew) && !isTaken && !process.isAtomic) {
        reportAbandoned(this.#core, process, "its node was stalled or cut off")
      }
    }
  }

  readonly #poll = polling(LOOK_MS, () => this.#parked.size > 0, () => this.#dropOutdated())

  /** Called when this node leaves. No other node can fetch a state from it any more. */
  abandonAll(): void {
    this.#dropOutdated()
    for (const { process } of this.#parked.values()) {
      reportAbandoned(this.#core, process, "its node has left without a lease")
    }
    this.#parked.clear()
  }
}

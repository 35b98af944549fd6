/**
 * Conflict resolution (PROTOCOL R7). After a network partition, two copies of a name can live. The one whose claim is first in
 * the order of `compareClaims` survives, and merges the state of the other. This file is the side of the superseded copy,
 * `merging.ts` that of the surviving one.
 *
 * ```text
 *   superseded copy                     surviving copy
 *     freezes
 *     | --- claim, state ------------>  merges the state, and lists the other claim as merged
 *     | <-- version of that claim ----
 *     closes when it has that version
 * ```
 *
 * Faults:
 * - The response is lost: the state is sent again, and merged once.
 * - The nodes can't connect: a third node relays the state (H18).
 * - The surviving copy can't read the state: the superseded one raises its epoch, and survives instead.
 * - The superseded copy has stored sends, and the surviving one runs on a node without durable names: the same.
 * - The state could not be sent within `settleTimeout`, or doesn't encode: the surviving copy merges its last snapshot instead.
 *   Without one, the copy closes all the same, and reports `StateLost`.
 *
 * Copies that are superseded by one node are sent as a batch; a copy for which that fails is sent alone.
 */
import { Effect, Ref } from "effect"
import type { Held } from "../protocol/rules/claims.ts"
import { nodeOf, type SectionId } from "../protocol/rules/ids.ts"
import { bytesAbove, weigh } from "../protocol/wire/weigh.ts"
import { encodeAttachments, encodeState } from "../process/image/formats.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import type { Core } from "../node/core.ts"
import { encodeHandled, type Floors } from "../process/image/handled.ts"
import { takesSends } from "../node/placement/sendHosts.ts"
import { isInUse } from "../protocol/rules/sends.ts"
import type { NoAnswer } from "../messaging/requests/requests.ts"
import { Method } from "../messaging/requests/table.ts"
import type { MergeReply, SupersededImage } from "../messaging/requests/messages/images.ts"
import type { Slot } from "../node/directory/nameEntries.ts"
import { isBlank } from "../storage/snapshots/mergeInto.ts"
import type { SnapshotMerger } from "../storage/snapshots/snapshotMerger.ts"
import { inGroups } from "../util/slices.ts"
import { Merging } from "./merging.ts"
import type { StoreSharing } from "../storage/snapshots/storeSharing.ts"

/** Limits of the backoff between tries. The copy is frozen meanwhile. */
const RETRY_MIN_MS = 20
const RETRY_MAX_MS = 200

/** Maximum size of a batch: a larger one would delay other messages at the receiving node. */
const MAX_TOGETHER = 64
/**
 * Timeout of a batch, as a share of `handoffTimeout`. A reachable node answers at once; for an unreachable one, a third
 * node relays single copies only.
 */
const TOGETHER_SHARE = 1 / 10

/** The share of `settleTimeout` in which answers to messages with a key are sent. */
const ANSWERS_SHARE = 1 / 2

/** A superseded copy. */
interface SupersededCopy {
  readonly slot: Slot
  readonly process: LocalProcess | undefined
}

interface SupersededState extends SupersededCopy {
  /** The copy closes without its state, which could not be sent within `settleTimeout`. */
  readonly isGivenUp: boolean
}

/** Whether a copy has a state to send. A moved copy may be frozen before its deferred `init` has returned one. */
const hasState = ({ image, type }: LocalProcess): boolean => type.hasState && !image.awaitsInit

export class ConflictResolver {
  readonly #core: Core
  /** The superseded copies of this turn, by the surviving copy's node. */
  readonly #superseded = new Map<SectionId, Array<SupersededCopy>>()
  /** When conflict resolution of a copy began. It counts only for the same epoch: a higher one has served since. */
  readonly #since = new WeakMap<LocalProcess, { readonly epoch: number; readonly atMs: number }>()
  readonly #raised = new WeakMap<LocalProcess, Set<SectionId>>()
  /** Copies whose last request had no state, because that does not encode. */
  readonly #unfit = new WeakSet<LocalProcess>()

  constructor(core: Core, merger: SnapshotMerger, sharing: StoreSharing) {
    this.#core = core
    const { options, requests } = core.parts
    // relays for a copy that can't reach the surviving one (H18)
    requests.answer(
      Method.relaySettle,
      ({ survivor, ...copy }) =>
        Effect.orElseSucceed(requests.ask(survivor, Method.settle, copy, options.handoffTimeoutMs), () => undefined)
    )
    new Merging(core, this.#raised, merger, sharing)
  }

  /** Begins to resolve a conflict in which this node's copy is superseded. */
  resolve(slot: Slot, { section }: Held, process: LocalProcess | undefined): void {
    if (!this.#core.operations.begin(slot.sworm, slot.name)) return
    if (this.#superseded.size === 0) queueMicrotask(() => this.#resolveAll())
    const copies = this.#superseded.get(section) ?? []
    this.#superseded.set(section, copies)
    copies.push({ slot, process })
  }

  #resolveAll(): void {
    const { fork } = this.#core.parts
    const all = [...this.#superseded]
    this.#superseded.clear()
    for (const [survivor, copies] of all) {
      const together: Array<SupersededCopy> = []
      for (const copy of copies) {
        if (copies.length > 1 && this.#goesAtOnce(copy)) together.push(copy)
        else fork(this.#mergeInto(survivor, [copy]))
      }
      for (const some of inGroups(together, MAX_TOGETHER)) fork(this.#mergeInto(survivor, some))
    }
  }

  /** Whether the copy can be sent in a batch: at the first try, with nothing to wait for, and with a small state. */
  #goesAtOnce({ process }: SupersededCopy): boolean {
    if (process === undefined || process.snapshots !== undefined || !process.lifecycle.freezesAtOnce("merge")) {
      return false
    }
    if ((process.image.parts.answers?.size ?? 0) > 0) return false
    if (this.#triedSinceMs(process) !== undefined) return false
    const roomBytes = this.#core.parts.options.deltaBytes / MAX_TOGETHER
    return !hasState(process) || weigh(Ref.getUnsafe(process.state)) <= roomBytes
  }

  /** Freezes the copies and sends their states. The reconciler looks again at those for which that fails. */
  #mergeInto(survivor: SectionId, copies: ReadonlyArray<SupersededCopy>): Effect.Effect<void> {
    const freeze = Effect.forEach(copies, ({ process }) => process?.lifecycle.freeze("merge") ?? Effect.void, {
      discard: true
    })
    return Effect.suspend(() => {
      const states = copies.map((copy) => ({ ...copy, isGivenUp: this.#isGivenUp(copy.process) }))
      return Effect.andThen(freeze, Effect.suspend(() => this.#merge(survivor, states)))
    }).pipe(
      Effect.catchCause(() => Effect.succeed(false)),
      Effect.flatMap((isMerged) => isMerged ? Effect.void : this.#pause(copies)),
      Effect.timeoutOrElse({ duration: this.#core.parts.options.handoffTimeoutMs, orElse: () => Effect.void }),
      Effect.ensuring(Effect.sync(() => {
        for (const { slot: { name, sworm } } of copies) this.#core.operations.end(sworm, name)
      }))
    )
  }

  /** Sends the states of frozen copies to the surviving copy's node. Returns `false` if one of them has to be sent again. */
  #merge(survivor: SectionId, copies: ReadonlyArray<SupersededState>): Effect.Effect<boolean, unknown> {
    const { dispatch, options, requests, sections } = this.#core.parts
    const floors = [...dispatch.calls.floors()]
    const isAlone = copies.length === 1
    const sent: Array<SupersededState> = []
    const bodies: Array<SupersededImage> = []
    for (const copy of copies) {
      if (copy.process !== undefined && this.#wouldLoseSends(copy.process, survivor)) {
        this.#rise(copy.process, survivor)
        continue
      }
      const body = this.#pack(copy, survivor, isAlone ? floors : [])
      if (body === undefined) continue
      sent.push(copy)
      bodies.push(body)
    }
    if (sent.length === 0) return Effect.succeed(false)
    const replies = isAlone ? Effect.map(this.#send(nodeOf(survivor), bodies[0]!), (reply) => [reply]) : requests.ask(
      nodeOf(survivor),
      Method.settleAll,
      { floors, copies: bodies },
      options.handoffTimeoutMs * TOGETHER_SHARE
    )
    return Effect.flatMap(replies, (replies) => {
      const versions = sent.map((copy, at) => this.#versionAfter(copy, survivor, replies[at]!))
      const version = Math.max(0, ...versions.map((version) => version ?? 0))
      const what = isAlone ? `"${copies[0]!.slot.name}"` : `${sent.length} names`
      return Effect.as(sections.have(survivor, version, `settle ${what}`), !versions.includes(undefined))
    })
  }

  /** Whether a copy has stored sends or senders, which the node of the surviving one would erase. */
  #wouldLoseSends({ image, sworm }: LocalProcess, survivor: SectionId): boolean {
    const { directory, node } = this.#core.parts
    return isInUse(image.stored?.image.ledger) && takesSends(directory, sworm, node.section) &&
      directory.offer(sworm, survivor) !== undefined && !takesSends(directory, sworm, survivor)
  }

  /** Sends a single copy, directly or else through a third node. */
  #send(survivor: string, copy: SupersededImage): Effect.Effect<MergeReply, NoAnswer> {
    const { members, node, options, random, requests } = this.#core.parts
    return Effect.catch(requests.ask(survivor, Method.settle, copy, options.handoffTimeoutMs / 3), (error) => {
      const others = members.view().present.filter(({ id }) => id !== node.id && id !== survivor)
      const other = others[Math.floor(random() * others.length)]
      if (other === undefined) return Effect.fail(error)
      return Effect.flatMap(
        requests.ask(other.id, Method.relaySettle, { survivor, ...copy }, options.handoffTimeoutMs / 2),
        (reply) => reply === undefined ? Effect.fail(error) : Effect.succeed(reply)
      )
    })
  }

  /**
   * Whether `settleTimeout` is over: the copy then closes without its state, which is reported. The first call begins
   * the time.
   */
  #isGivenUp(process: LocalProcess | undefined): boolean {
    if (process === undefined) return false
    const { nowMs, options } = this.#core.parts
    const sinceMs = this.#triedSinceMs(process)
    if (sinceMs === undefined) this.#since.set(process, { epoch: process.epoch, atMs: nowMs() })
    return sinceMs !== undefined && nowMs() - sinceMs >= options.settleTimeoutMs
  }

  #triedSinceMs(process: LocalProcess): number | undefined {
    const since = this.#since.get(process)
    return since?.epoch === process.epoch ? since.atMs : undefined
  }

  /** The copies of a batch are sent alone at once; for a single copy, exponential backoff. */
  #pause(copies: ReadonlyArray<SupersededCopy>): Effect.Effect<void> {
    if (copies.length > 1) return Effect.void
    const process = copies[0]?.process
    const now = this.#core.parts.nowMs()
    const sinceMs = process === undefined ? 0 : this.#triedSinceMs(process) ?? now
    return Effect.sleep(Math.min(RETRY_MAX_MS, Math.max(RETRY_MIN_MS, now - sinceMs)))
  }

  /**
   * The version of the other section that lists the copy as merged; 0 if this copy has become the surviving one, and
   * `undefined` if it has to be sent again.
   */
  #versionAfter(
    { isGivenUp, process }: SupersededState,
    survivor: SectionId,
    { isRecalled, ok, undecodable, version }: MergeReply
  ): number | undefined {
    if (ok) {
      if (process !== undefined) this.#ended(process, isGivenUp, isRecalled === true)
      return version
    }
    if (process === undefined || undecodable === undefined) return undefined
    this.#rise(process, survivor)
    return 0
  }

  /** Reports a state that was not sent. `isRecalled`: the surviving copy has merged its last snapshot. */
  #ended(process: LocalProcess, isGivenUp: boolean, isRecalled: boolean): void {
    this.#since.delete(process)
    if (!hasState(process) || (!isGivenUp && !this.#unfit.has(process))) return
    if (isRecalled && process.snapshots?.current !== undefined) return
    const { ref } = process
    const why = isGivenUp
      ? "it could not be handed to the surviving instance within settleTimeout"
      : "it does not fit its schema, and could not be handed to the surviving instance"
    this.#core.reports.emit(
      isRecalled
        ? { _tag: "StateDropped", ref, detail: `${why}. That instance has merged the last snapshot instead` }
        : { _tag: "StateLost", ref, detail: why }
    )
  }

  /** The request for one copy; `undefined` while it can't be sent. */
  #pack(
    { isGivenUp, process, slot: { name, sworm } }: SupersededState,
    survivor: SectionId,
    floors: Floors
  ): SupersededImage | undefined {
    const { names, parts } = this.#core
    const claim = names.entry(sworm, name)?.claim
    if (claim === undefined) return undefined
    // while the copy restarts or wakes, its state is not final
    if (process !== undefined && !process.lifecycle.isStopped) return undefined
    const encoded = process !== undefined && hasState(process) && !isGivenUp
      ? encodeState(process.type, process.image.capture())
      : undefined
    const isRead = encoded?._tag === "Success"
    if (process !== undefined) {
      if (encoded?._tag === "Failure") this.#unfit.add(process)
      else this.#unfit.delete(process)
    }
    if (isRead && bytesAbove(encoded.value, parts.options.maxStateBytes) !== undefined) return undefined
    const handled = encodeHandled(parts, sworm, name, process, { floors })
    const hasAnswers = process !== undefined && (isRead || !process.type.hasState) && this.#sendsAnswers(process)
    const surviving = process !== undefined && isBlank(process, claim)
      ? parts.directory.view(sworm, name).claims.find(({ section }) => section === survivor)?.claim
      : undefined
    return {
      sworm,
      name,
      section: parts.node.section,
      // as the older lineage, its state would replace what the surviving copy has acknowledged
      claim: { ...claim, continuity: Math.max(claim.continuity, surviving?.continuity ?? 0) },
      withState: isRead,
      state: isRead ? encoded.value : null,
      handled,
      snapshot: process?.snapshots?.current,
      orders: process?.snapshots?.row.orders.length === 0 ? undefined : process?.snapshots?.row.orders,
      attachments: hasAnswers ? encodeAttachments(process.image.capture()) : undefined
    }
  }

  /**
   * Whether the answers to messages with a key go along. They may be why the request fails, and behind a relay nobody says
   * why it has: so the last tries do without. An `"eachCall"` image is never divided: it has timers and sends, too, and
   * if it doesn't arrive, its last snapshot is merged.
   */
  #sendsAnswers(process: LocalProcess): boolean {
    const { nowMs, options } = this.#core.parts
    const sinceMs = this.#triedSinceMs(process) ?? nowMs()
    return process.isAtomic || nowMs() - sinceMs < options.settleTimeoutMs * ANSWERS_SHARE
  }

  /** The other node can't read this copy's image. This copy becomes the surviving one: it may be able to read the other's. */
  #rise(process: LocalProcess, survivor: SectionId): void {
    const { name, sworm } = process
    const { names } = this.#core
    const claim = names.entry(sworm, name)?.claim
    if (claim?.mode !== "live" || !process.lifecycle.isStopped) return
    this.#raised.set(process, (this.#raised.get(process) ?? new Set()).add(survivor))
    const epoch = names.nextEpoch(sworm, name)
    names.apply(sworm, name, { _tag: "Rise", epoch })
  }
}

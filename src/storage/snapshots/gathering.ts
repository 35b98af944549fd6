/**
 * Collects the snapshots of a name from the store and from other nodes. It waits longer for the nodes that the claim lists as
 * replicas, and each node that answers rejects snapshots of earlier epochs from then on (H23).
 */
import { Effect } from "effect"
import type { Held } from "../../protocol/rules/claims.ts"
import { extrasOf } from "../../protocol/rules/claimExtras.ts"
import { type ClaimId, nodeOf, type SectionId } from "../../protocol/rules/ids.ts"
import type { HolderState, Snapshot, SnapshotTable } from "../../protocol/rules/snapshots.ts"
import type { Moment } from "../../protocol/rules/keyedAnswers.ts"
import { joinedBytes } from "../../protocol/wire/patchedBytes.ts"
import type { HostedType } from "../../model/hosted/hosted.ts"
import { describe } from "../../util/describe.ts"
import { unpackImage } from "../../process/image/formats.ts"
import type { Side } from "../../process/image/merge.ts"
import type { Core } from "../../node/core.ts"
import { keyOf } from "../../util/keyOf.ts"
import { sectionOf } from "../../membership/views.ts"
import { type BodyOf, Method } from "../../messaging/requests/table.ts"
import type { Slot } from "../../node/directory/nameEntries.ts"
import type { LoadedRow, RowStore } from "./rowStore.ts"
import type { Unstored } from "./storeRequests.ts"

/** Timeout of members that are not listed as replicas. */
const ASK_TIMEOUT_MS = 1000
/**
 * Timeout of listed replicas, which may have a large state to send over a slow link. Only their death ends the wait
 * earlier.
 */
const KEEPER_TIMEOUT_MS = 20_000
const RETRY_MS = 100

export type Snapshots = ReadonlyArray<Snapshot>

/** The snapshots of a name that were found; `stored` is one of them. */
export interface Gathered {
  readonly found: Snapshots
  readonly stored?: LoadedRow | undefined
  /** Why the store's snapshot, if there is one, is not among them. */
  readonly failure?: Unstored | undefined
}

/** A state exists, but does not decode here: the reason. */
export interface UndecodableSnapshot {
  readonly undecodable: string
  /** The snapshots that were found, for a `reset` that discards them. */
  readonly found?: { readonly after: ReadonlyArray<ClaimId>; readonly epoch: number }
}

export type RowLoad = Effect.Effect<LoadedRow | undefined, Unstored>

export class Gathering {
  readonly #core: Pick<Core, "parts">
  readonly #table: SnapshotTable
  readonly #rows: RowStore | undefined

  constructor(core: Pick<Core, "parts">, table: SnapshotTable, rows: RowStore | undefined) {
    this.#core = core
    this.#table = table
    this.#rows = rows
  }

  /** All present members but this node. */
  others(): ReadonlyArray<SectionId> {
    const { members, node } = this.#core.parts
    return members.view().present.filter(({ id }) => id !== node.id).map(sectionOf)
  }

  /** Collects the snapshots of a name from these nodes, this one and the store. */
  gather(
    slot: Slot,
    epoch: number,
    asked: ReadonlyArray<SectionId>,
    load: RowLoad | undefined = this.#rows?.load(slot)
  ): Effect.Effect<Gathered> {
    const { name, sworm, view } = slot
    const { node, nowMs, options } = this.#core.parts
    const listed = new Set(view.claims.flatMap(({ claim }) => extrasOf(claim).replicas?.nodes ?? []))
    const untilMs = nowMs() + options.handoffTimeoutMs
    return Effect.suspend(() => {
      const own = this.#table.promise(keyOf(sworm, name), epoch)
      const others = asked.filter((other) => other !== node.section)
      const ask = (other: SectionId) => this.#ask(other, { sworm, name, epoch }, listed.has(other) ? untilMs : 0)
      const answers = Effect.forEach(others, ask, { concurrency: "unbounded" })
      const read = Effect.result(load ?? Effect.undefined)
      const both = Effect.all([answers, read], { concurrency: others.length === 0 ? 1 : 2 })
      return Effect.map(both, ([answered, result]): Gathered => {
        const found = [...own, ...answered.flat()]
        if (result._tag === "Failure") return { found, failure: result.failure }
        return { found: result.success === undefined ? found : [...found, result.success], stored: result.success }
      })
    })
  }

  #ask(section: SectionId, body: BodyOf<typeof Method.recall>, untilMs: number): Effect.Effect<Snapshots> {
    const { members, nowMs, requests } = this.#core.parts
    const isKeeper = untilMs > 0
    const answer = requests.ask(nodeOf(section), Method.recall, body, isKeeper ? KEEPER_TIMEOUT_MS : ASK_TIMEOUT_MS)
    const gone = Effect.as(Effect.repeat(Effect.sleep(RETRY_MS), { until: () => members.isGone(section) }), [])
    const orAgain = (): Effect.Effect<Snapshots> =>
      nowMs() >= untilMs || members.isGone(section) ? Effect.succeed([]) : Effect.delay(ask, RETRY_MS)
    const ask = Effect.catch(isKeeper ? Effect.raceFirst(answer, gone) : answer, orAgain)
    return ask
  }
}

/** The states that a copy contains once it has merged these snapshots, and the states of these claims. */
export function* accountedBy(snapshots: Snapshots, held: ReadonlyArray<Held>): Generator<HolderState> {
  yield* snapshots
  for (const { claim, section } of held) yield { holder: section, epoch: claim.epoch, seq: 0 }
}

export const decodeSide = (
  type: HostedType,
  { continuity, epoch, holder, state }: Snapshot,
  now: Moment
): Side | UndecodableSnapshot => {
  const decoded = unpackImage(type, joinedBytes(state), now)
  if (decoded._tag === "Success") return { section: holder, epoch, continuity, ...decoded.value }
  return { undecodable: `the state that "${nodeOf(holder)}" had can't be read here: ${describe(decoded)}` }
}

export const isUndecodableSide = (side: Side | UndecodableSnapshot): side is UndecodableSnapshot =>
  "undecodable" in side

/** Snapshots in the program's `SnapshotStore`, if it provides one: they outlive the cluster. */
import { Cause, Effect, Exit } from "effect"
import { Patience } from "../node/patience.ts"
import { describe } from "../util/describe.ts"
import { keyOf } from "../util/keyOf.ts"
import { msgpack } from "../protocol/wire/codec.ts"
import { extrasOf } from "../protocol/rules/claimExtras.ts"
import { type ClaimId, nodeOf, sectionOfClaim } from "../protocol/rules/ids.ts"
import { joinedBytes } from "../protocol/wire/patchedBytes.ts"
import { afterAll, decodeSnapshot, encodeSnapshot, isNewer, type Snapshot } from "../protocol/rules/snapshots.ts"
import type { SnapshotStore, SnapshotWriter } from "../SnapshotStore.ts"
import { SnapshotStoreError } from "../SwormError.ts"
import type { LogParts } from "../hosted/ownCode.ts"
import type { Core } from "../node/core.ts"
import { type PackedState, unpackState } from "../image/packedState.ts"
import type { StorageOutcome } from "../process/commits.ts"
import { endMarker, endWriter, isEndMarker } from "./endMarker.ts"
import { isStranger } from "./formerHolders.ts"
import { makeLogParts } from "./logParts.ts"
import { type FinalEpoch, Removals } from "./removals.ts"
import { type NamedProcess, StoredAnswers } from "./storedAnswers.ts"
import { StoreUse } from "./storeUse.ts"
import { partKeysIn } from "../protocol/rules/logs.ts"

const TIMEOUT_MS = 2000
/** How often a snapshot is read again, if another one replaces it meanwhile. */
const READS = 3

/** An operation of the store failed; its content is unknown. */
export interface Unstored {
  readonly detail: string
  /** Set if another cluster uses the store. */
  readonly refused?: string
  /** Set if the store has answered with something that is no snapshot, or that the snapshot is damaged. */
  readonly isDamaged?: boolean
}

/** Takes a damaged snapshot for missing. A process that runs has had its state from a replica, or was reset. */
export const orMissing = (
  read: Effect.Effect<Snapshot | undefined, Unstored>
): Effect.Effect<Snapshot | undefined, Unstored> =>
  Effect.catch(read, (failure) => failure.isDamaged === true ? Effect.undefined : Effect.fail(failure))

export const outcomeOf = ({ refused }: Unstored): StorageOutcome => refused === undefined ? "not kept" : { refused }

export class Stored {
  readonly #core: Core
  readonly #store: SnapshotStore | undefined
  readonly #use: StoreUse | undefined
  readonly #answers: StoredAnswers<Unstored> | undefined
  readonly #removals: Removals
  readonly #limit: Patience
  /** `undefined` without a store. */
  readonly logParts: LogParts | undefined
  #onRefusal: ((process: NamedProcess, stored: Snapshot) => void) | undefined

  constructor(core: Core, store: SnapshotStore | undefined, finalEpoch: FinalEpoch) {
    this.#core = core
    this.#store = store
    this.#limit = new Patience(core.parts, TIMEOUT_MS)
    this.#removals = new Removals(core, finalEpoch, (...drop) => this.drop(...drop), store?.fenced !== undefined)
    this.#use = store === undefined ? undefined : new StoreUse(core, store)
    this.logParts = store && makeLogParts(core.parts.node.section, store, (what, ask) => this.#trying(what, ask))
    this.#answers = store === undefined ? undefined : new StoredAnswers({
      get: (...place) => this.#trying("read answers", () => store.get(...place)),
      put: (sworm, name, record, writer) => this.#put("write answers", { sworm, name }, writer, () => record),
      remove: (...place) => this.#trying("remove answers", () => store.remove(...place))
    })
  }

  /** Finishes removals, and lets other clusters use the store if this is the last node of its own. */
  get end(): Effect.Effect<void> {
    return Effect.all([this.#removals.finish, this.#limit.outlive, this.#use?.end ?? Effect.void], { discard: true })
  }

  /** Whether the store has conditional writes. */
  get isFenced(): boolean {
    return this.#store?.fenced !== undefined
  }

  get isThere(): boolean {
    return this.#store !== undefined
  }

  /** Runs a store operation with a timeout; logs a warning if it fails. */
  #trying<A, E>(
    what: string,
    ask: () => Effect.Effect<A, E>,
    record?: string,
    isAwaited = false
  ): Effect.Effect<A, Unstored> {
    const onLate = (why: string): void =>
      this.#core.reports.storeFailures.report("snapshots", `The snapshot store failed to ${what}: ${why}`)
    return Effect.catchCause(this.#limit.run(Effect.suspend(ask), record, isAwaited ? onLate : undefined), (cause) => {
      const detail = `The snapshot store failed to ${what}: ${describe(Exit.failCause(cause))}`
      const error = Cause.squash(cause)
      const isDamaged = error instanceof SnapshotStoreError && error.isDamaged === true
      if (isDamaged) this.#core.reports.warn(detail)
      else this.#core.reports.storeFailures.report("snapshots", detail)
      return Effect.fail({ detail, isDamaged })
    })
  }

  /** Writes a record, conditionally if the store can; returns `false` if a later writer has been there. */
  #put(
    what: string,
    { name, sworm }: NamedProcess,
    writer: SnapshotWriter,
    bytes: () => Uint8Array,
    isAwaited = false
  ): Effect.Effect<boolean, Unstored> {
    const store = this.#store!
    return this.#trying(
      what,
      () => store.fenced?.put(sworm, name, bytes(), writer) ?? Effect.as(store.put(sworm, name, bytes()), true),
      // a store with conditional writes refuses a late one of an earlier epoch
      `${store.fenced === undefined ? "" : writer.epoch} ${keyOf(sworm, name)}`,
      isAwaited
    )
  }

  /** Fails instead of running `use` while another cluster uses the store. */
  #unlessRefused<A>(use: Effect.Effect<A, Unstored>): Effect.Effect<A, Unstored> {
    return Effect.flatMap(
      this.#use!.refusal,
      (refused): typeof use => refused === undefined ? use : Effect.fail({ detail: refused, refused })
    )
  }

  #damaged(what: string, error: unknown): Effect.Effect<never, Unstored> {
    const detail = `The snapshot store has something else than ${what}: ${String(error)}`
    this.#core.reports.warn(detail)
    return Effect.fail({ detail, isDamaged: true })
  }

  /** Reads a snapshot. */
  get(sworm: string, name: string): Effect.Effect<Snapshot | undefined, Unstored> {
    return this.#completed({ sworm, name }, this.#read(name, (store) => store.get(sworm, name)))
  }

  /** Like `get`, before a write: older answers may be missing. */
  #get(sworm: string, name: string): Effect.Effect<Snapshot | undefined, Unstored> {
    return orMissing(this.#read(name, (store) => store.get(sworm, name)))
  }

  /**
   * Like `get`, for the next holder of a name: from then on a store that can refuses snapshots of epochs before this one.
   */
  fence(sworm: string, name: string, epoch: number): Effect.Effect<Snapshot | undefined, Unstored> {
    const read = this.#read(name, (store) => store.fenced?.fence(sworm, name, epoch) ?? store.get(sworm, name))
    return this.#completed({ sworm, name }, read)
  }

  /** Adds the answers that are stored beside a snapshot. */
  #completed(
    process: NamedProcess,
    read: Effect.Effect<Snapshot | undefined, Unstored>,
    reads = READS
  ): Effect.Effect<Snapshot | undefined, Unstored> {
    return Effect.flatMap(read, (snapshot) => {
      if (snapshot === undefined) return Effect.undefined
      const completed = Effect.catchDefect(
        Effect.suspend(() => this.#answers!.complete(process, joinedBytes(snapshot.state))),
        (error) => this.#damaged(`the answers of "${process.name}"`, error)
      )
      return Effect.flatMap(completed, (state) => {
        if (state !== undefined) return Effect.succeed({ ...snapshot, state })
        if (reads > 1) return this.#completed(process, read, reads - 1)
        this.#core.reports.warn(
          `The snapshot store lacks answers to messages with a key to "${process.name}", or replaces them while they are read`
        )
        return Effect.succeed(snapshot)
      })
    })
  }

  #read(
    name: string,
    ask: (store: SnapshotStore) => ReturnType<SnapshotStore["get"]>
  ): Effect.Effect<Snapshot | undefined, Unstored> {
    const store = this.#store
    if (store === undefined) return Effect.succeed(undefined)
    const read = this.#unlessRefused(this.#trying(`read "${name}"`, () => ask(store)))
    return Effect.flatMap(read, (bytes): Effect.Effect<Snapshot | undefined, Unstored> => {
      try {
        return Effect.succeed(bytes === undefined ? undefined : decodeSnapshot(msgpack.decode(bytes)))
      } catch (error) {
        return this.#damaged(`a snapshot of "${name}"`, error)
      }
    })
  }

  /**
   * Writes a snapshot, unless the store has a newer one, or one of another copy with the same epoch, as after a
   * partition. If all nodes are lost, the store alone has what that copy acknowledged.
   */
  put(process: NamedProcess, snapshot: Snapshot, state: PackedState): Effect.Effect<StorageOutcome | "fenced"> {
    if (this.#store === undefined) return Effect.succeed("kept")
    const { name, sworm } = process
    return Effect.match(this.#removals.watch(process, this.#write(process, snapshot, state)), {
      onFailure: outcomeOf,
      onSuccess: (outcome) => {
        // the name ended during the write, perhaps on the node that the process had moved to
        const { endedEpoch, endReason } = this.#core.parts.directory.view(sworm, name)
        if (endedEpoch >= snapshot.epoch && endReason !== "GivenUp") this.#removals.begin(sworm, name, endedEpoch)
        return outcome
      }
    })
  }

  /** `"fenced"`: nobody has written a later snapshot, but a failover has read the last one. */
  #write(
    process: NamedProcess,
    snapshot: Snapshot,
    state: PackedState
  ): Effect.Effect<StorageOutcome | "fenced", Unstored> {
    const { name, sworm } = process
    const writer = writerOf(snapshot)
    const read = Effect.suspend(() => this.#get(sworm, name))
    // a periodic snapshot doesn't wait for a slow store: its replicas must get the next one
    const write = (state: Uint8Array) =>
      this.#put(`write "${name}"`, process, writer, () => encode({ ...snapshot, state }), snapshot.isComplete)
    const writeAfter = (last: typeof read) =>
      this.#answers!.put(process, state, { writer, last: Effect.map(last, stateIn), write })
    const compared = Effect.flatMap(read, (stored): Effect.Effect<StorageOutcome | "fenced", Unstored> => {
      if (stored !== undefined && !isAfter(snapshot, stored)) return this.#outdated(process, stored)
      return this.isFenced ? Effect.succeed("fenced") : Effect.as(writeAfter(Effect.succeed(stored)), "kept")
    })
    // a store without conditional writes is read first, the others only after a refusal
    if (!this.isFenced) return compared
    return Effect.flatMap(
      this.#unlessRefused(writeAfter(read)),
      (isWritten): typeof compared => isWritten ? Effect.succeed("kept") : compared
    )
  }

  /** Sets the listener that learns of each write which another copy's snapshot has refused. */
  onRefusal(listener: (process: NamedProcess, stored: Snapshot) => void): void {
    this.#onRefusal = listener
  }

  #outdated(process: NamedProcess, stored: Snapshot): Effect.Effect<StorageOutcome> {
    return Effect.map(this.#use!.refusalNow, (refused): StorageOutcome => {
      if (refused !== undefined) return { refused }
      this.#warnOfStranger(process.name, stored)
      this.#onRefusal?.(process, stored)
      return "superseded"
    })
  }

  /**
   * Warns of a second cluster with the same name, which `StoreUse` can't tell apart: its nodes are unknown here, unlike
   * those of another partition side.
   */
  #warnOfStranger(name: string, { holder }: Snapshot): void {
    const { members, node } = this.#core.parts
    if (members.member(nodeOf(holder)) !== undefined) return
    const text =
      `The snapshot store has a newer state of "${name}", from "${nodeOf(holder)}", which is no node of this ` +
      `cluster: changes here are not kept. If two clusters named "${node.cluster}" use the store, give each a store of its own`
    this.#core.reports.warn(text, "unknown holder")
  }

  /** Removes the snapshot of a name that has ended, up to this epoch. */
  remove(sworm: string, name: string, epoch: number): void {
    if (this.#store === undefined) return
    const { directory, processes } = this.#core.parts
    const { claims } = directory.view(sworm, name)
    const types = processes.hosted(sworm)?.types
    const isKept = claims.some(({ claim }) =>
      extrasOf(claim).replicas !== undefined || types?.get(claim.spec?.type ?? "")?.options.snapshot !== undefined
    )
    if (isKept) this.#removals.begin(sworm, name, epoch)
  }

  /** Removes the snapshot of a name whose node was lost while the name was closing, and so perhaps before the removal. */
  resumeRemoval(sworm: string, name: string, epoch: number): void {
    const isUnfinished = this.#core.parts.directory.closing.of(sworm, name).size > 0
    if (this.#store !== undefined && isUnfinished) this.#removals.begin(sworm, name, epoch)
  }

  /** Whether no member is away, and so no copy of a process can run unknown to this node. */
  get isClusterWhole(): boolean {
    return this.#core.parts.members.everyone().every(({ status }) => status === "alive" || status === "left")
  }

  /** The copies in the ancestry of a snapshot whose nodes this one has never heard of. */
  strangersIn(last: Snapshot | undefined): ReadonlyArray<ClaimId> {
    const claims = last === undefined ? [] : afterAll(last.after, [last])
    return claims.filter((claim) => isStranger(this.#core.parts.members, sectionOfClaim(claim)))
  }

  /** Whether a copy that this node can't reach may still write the name. `last` is its stored snapshot. */
  #mayRunElsewhere(last: Snapshot | undefined): boolean {
    // a node that has started behind a partition knows no member that is away
    return !this.isClusterWhole || this.strangersIn(last).length > 0
  }

  /**
   * Removes a snapshot up to this epoch: a later registration may have stored one meanwhile. While a copy may still write,
   * an end marker takes its place. `isInDoubt`: a write may be under way, so a store with conditional writes gets one, too.
   */
  drop(sworm: string, name: string, epoch: number, isInDoubt = false): Effect.Effect<void, Unstored> {
    const store = this.#store
    const hosted = this.#core.parts.processes.hosted(sworm)
    if (store === undefined) {
      return hosted !== undefined
        ? Effect.void
        : Effect.fail({ detail: `only a node that hosts "${sworm}" can drop a state` })
    }
    const { fenced } = store
    return Effect.flatMap(this.#get(sworm, name), (stored) => {
      const mayRun = this.#mayRunElsewhere(stored)
      // a copy behind a partition is refused then, raises its epoch, and learns of the end when it writes its claim
      const fence = (last: number): Effect.Effect<void, Unstored> =>
        fenced === undefined || !mayRun
          ? Effect.void
          : Effect.asVoid(this.#trying(`fence "${name}"`, () => fenced.fence(sworm, name, last + 1)))
      if (stored !== undefined && stored.epoch > epoch) return isEndMarker(stored) ? Effect.void : fence(stored.epoch)
      // a later registration has removed the state when it started, and may write at any moment
      if (this.#core.parts.directory.view(sworm, name).claims.some(({ claim }) => claim.epoch > epoch)) {
        return Effect.void
      }
      const remove = Effect.andThen(this.#trying(`forget "${name}"`, () => store.remove(sworm, name)), fence(epoch))
      const isMarked = fenced === undefined ? mayRun && hosted?.names === "durable" : mayRun || isInDoubt
      const removed = isMarked ? this.#mark({ sworm, name }, epoch, stored, remove) : remove
      if (stored === undefined) return removed
      // the parts of logs go first, since a repeated removal finds them only by the snapshot
      const answers = this.#answers!.end({ sworm, name }, joinedBytes(stored.state))
      return Effect.all([this.#removeLogs(stored), removed, answers], { discard: true })
    })
  }

  #removeLogs({ state }: Snapshot): Effect.Effect<void, Unstored> {
    return Effect.flatMap(
      Effect.orElseSucceed(Effect.try(() => partKeysIn(unpackState(joinedBytes(state)))), () => []),
      (keys) => Effect.forEach(keys, (key) => this.logParts!.remove(key), { concurrency: 16, discard: true })
    )
  }

  /** Replaces the state of an ended name by an end marker, for its next registration. Works if removals fail. */
  markEnded(process: NamedProcess, last: Snapshot): Effect.Effect<void, Unstored> {
    const { epoch, state } = last
    const store = this.#store!
    const remove = this.#trying(`forget "${process.name}"`, () => store.remove(process.sworm, process.name))
    const answers = Effect.ignore(this.#answers!.end(process, joinedBytes(state)))
    return Effect.all([this.#mark(process, epoch, last, remove), answers, Effect.ignore(this.#removeLogs(last))], {
      discard: true
    })
  }

  /** Replaces the snapshot by an end marker, or else runs `remove`. */
  #mark(
    { name, sworm }: NamedProcess,
    epoch: number,
    last: Snapshot | undefined,
    remove: Effect.Effect<void, Unstored>
  ): Effect.Effect<void, Unstored> {
    const { node, wallMs } = this.#core.parts
    const marker = encode(endMarker(node.section, epoch, wallMs(), this.strangersIn(last)))
    return Effect.gen({ self: this }, function* () {
      if (yield* this.#put(`forget "${name}"`, { sworm, name }, endWriter(epoch), () => marker)) return
      // refused: a later registration has written, or a failover that came to nothing has fenced the name
      const stored = yield* this.#get(sworm, name)
      yield* stored !== undefined && stored.epoch > epoch
        ? Effect.fail({ detail: `"${name}" has a newer state` })
        : remove
    })
  }
}

const stateIn = (stored: Snapshot | undefined): Uint8Array | undefined =>
  stored === undefined ? undefined : joinedBytes(stored.state)

const writerOf = ({ epoch, holder }: Snapshot): SnapshotWriter => ({ epoch, copy: holder })

const encode = (snapshot: Snapshot): Uint8Array => new Uint8Array(msgpack.encode(encodeSnapshot(snapshot)))

const isAfter = (snapshot: Snapshot, stored: Snapshot): boolean =>
  snapshot.epoch === stored.epoch && snapshot.holder !== stored.holder ? false : !isNewer(stored, snapshot)

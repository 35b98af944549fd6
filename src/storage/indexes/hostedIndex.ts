/**
 * An index on one of its hosts: decides whether its build holds, continues that, and answers queries.
 *
 * A program without the index changes states and not their entries, so it voids the build in three ways:
 * - It does so itself, when it starts and before its first commit under each lease (`indexing.ts`).
 * - 0.1.3 draws a ticket without a mark from the store (`storeLog.ts`).
 * - The hosts with the index do so when they see it, since it may have started before there was a build.
 */
import { Effect, Equal, Exit, Latch, Option, Semaphore, Stream } from "effect"
import { sectionOf } from "../../membership/views.ts"
import type { Core } from "../../node/core.ts"
import { endOfPrefix, type ItemRange, keyAfter } from "../../protocol/rules/collections.ts"
import { decodeIndexEntry, type IndexEntry, invalidFrom } from "../../protocol/rules/indexes.ts"
import { INDEXES_KEY } from "../../protocol/wire/entries.ts"
import { IndexUnavailable } from "../../SwormError.ts"
import { compareUtf8 } from "../../util/compareUtf8.ts"
import { possibleHosts } from "../snapshots/formerHolders.ts"
import { areMarkedAfter, readStoreLog } from "../snapshots/storeLog.ts"
import type { Unstored } from "../snapshots/storeRequests.ts"
import { nextFrom } from "../snapshots/storeScan.ts"
import type { StoreSharing } from "../snapshots/storeSharing.ts"
import { amendRows, type BuiltIndex, findMismatch, removeOrphans } from "./builder.ts"
import { type Build, failureOf, NO_BUILD, readBuilds, readItems, voidBuild, writeBuild } from "./builds.ts"
import { awaitFirstStates } from "./firstStates.ts"

const PAGE = 500
const RETRY_MS = 1000
/** How often a whole index is checked although no member has changed. */
export const LOOK_MS = 60_000
/** The pause after a page, as a multiple of its time: a slow store gets longer ones. */
const PAUSE = 3
/** The steps that a query takes itself. They build the index of a few names, as in a new store. */
const FIRST_STEPS = 5

const REPAIR = "Correct that state, reset it or end its name, or deploy a program that can read it"

const isAtStart = ({ failure, from }: Build): boolean => from === "" && failure === null

interface IndexScan extends ItemRange {
  readonly isReversed: boolean | undefined
  readonly limit: number
}

/**
 * The part of a range that a query has yet to read once it has returned an entry. That entry may be outside the range.
 */
export const rangeBehind = ({ from, to }: ItemRange, entry: string, isReversed = false): ItemRange => {
  const [, bound] = [from, isReversed ? entry : keyAfter(entry), to].sort(compareUtf8)
  return compareUtf8(from, to) >= 0 ? { from, to } : isReversed ? { from, to: bound! } : { from: bound!, to }
}

export class HostedIndex {
  readonly index: BuiltIndex
  readonly #core: Core
  readonly #sharing: StoreSharing
  readonly #oneStep = Semaphore.makeUnsafe(1)
  readonly #hasNews = Latch.makeUnsafe(false)
  #isVoidDue = false
  /** The generation in whose sample this host has found no mismatch. */
  #verified: number | undefined

  constructor(core: Core, sharing: StoreSharing, index: BuiltIndex) {
    this.#core = core
    this.#sharing = sharing
    this.index = index
  }

  /** Says which host may change states without the index. */
  get #lack(): string | undefined {
    const { prefix, sworm } = this.index
    if (this.#sharing.isDivided(sworm)) return "a host has another store. Give all the same one, and restart them"
    const host = possibleHosts(this.#core, sworm).find((member) => {
      const announced = this.#core.parts.sections.replica.get(sectionOf(member), INDEXES_KEY)
      return !Array.isArray(announced) || !announced.includes(prefix)
    })
    return host && `the host "${host.id}" lacks it. Finish the deploy, or run "sworm forget" if that node is dead`
  }

  /** Called when the cluster has changed, and with `isSpoilt` when entries may be wrong for another reason. */
  look(isSpoilt = false): void {
    this.#isVoidDue ||= isSpoilt || this.#lack !== undefined
    this.#hasNews.openUnsafe()
  }

  // ---- building

  /** The stored build, whether it holds, and the number of the store's tickets. */
  readonly #read = Effect.gen({ self: this }, function* () {
    const { prefix, rows, sworm } = this.index
    const [builds, log] = yield* Effect.all([readBuilds(rows, sworm), readStoreLog(rows)], { concurrency: 2 })
    const build = builds.get(prefix) ?? NO_BUILD
    const holds = !this.#isVoidDue && this.#lack === undefined && areMarkedAfter(log, build.tickets)
    return { build, holds, tickets: Math.max(build.tickets, log?.count ?? 0) }
  })

  /** Voids the build if that is due. Otherwise it takes the next step, if it `isWanted`. */
  #step(isWanted: (build: Build) => boolean): Effect.Effect<Build, Unstored> {
    const { prefix, rows, sworm } = this.index
    return this.#oneStep.withPermit(Effect.gen({ self: this }, function* () {
      const { build: read, holds, tickets } = yield* this.#read
      const build = holds ? { ...read, tickets } : yield* voidBuild(rows, prefix, read)
      if (build.phase === "void") this.#isVoidDue = false
      // a host that has found no build to void has joined by now, and owning any name makes the watch catch up
      const sync = build.phase === "entries" && this.#core.parts.authority?.owning(sworm, rows.newId(), 0, Exit.void)
      if (sync) yield* Effect.mapError(sync, () => ({ detail: "this node may not know all hosts" }))
      if (this.#lack !== undefined || !this.#core.warming.hasSynced || !isWanted(build)) return build
      const store = (next: Build) => Equal.equals(next, read) ? Effect.succeed(read) : writeBuild(rows, prefix, next)
      switch (build.phase) {
        case "void":
          return yield* writeBuild(rows, prefix, { ...build, tickets, generation: build.version, phase: "entries" })
        case "entries":
          return yield* removeOrphans(this.index, build)
        case "rows":
          return yield* store(yield* amendRows(this.index, build))
        case "names":
          return yield* store(yield* awaitFirstStates(this.index, build))
        case "whole":
          // the store's log has only its last tickets
          return yield* store(build)
      }
    }))
  }

  /** One host builds, so that the pace doesn't grow with the cluster. */
  readonly #isBuilder = (): boolean => {
    const { hosts, parts: { node, workload } } = this.#core
    return !workload.store.isOverloaded && hosts.of(this.index.sworm).every(({ id }) => node.id <= id)
  }

  readonly run: Effect.Effect<never> = Effect.forever(Effect.gen({ self: this }, function* () {
    const { parts: { nowMs }, reports } = this.#core
    this.#hasNews.closeUnsafe()
    const sinceMs = nowMs()
    // the store's errors are logged where they occur
    const build = yield* Effect.orElseSucceed(this.#step(this.#isBuilder), () => NO_BUILD)
    if (build.failure !== null) reports.warn(this.#whyNotWhole(build).message, this.index.prefix)
    if (build.phase === "whole" && build.generation !== this.#verified) yield* Effect.ignore(this.#verify(build))
    const restMs = this.index.durable.isPrivate ? Infinity : LOOK_MS
    if (build.phase === "whole") return yield* Effect.timeoutOption(this.#hasNews.await, restMs)
    const goesOn = build.phase !== "void" && build.failure === null && this.#isBuilder()
    yield* Effect.sleep(goesOn ? PAUSE * (nowMs() - sinceMs) : RETRY_MS)
  }))

  /**
   * Warns if the entries come from another function. The warning is repeated with each check, until the sample matches.
   */
  #verify({ generation }: Build): Effect.Effect<void, Unstored> {
    const { declared, prefix, sworm } = this.index
    return Effect.map(findMismatch(this.index), (name) => {
      if (name === undefined) this.#verified = generation
      // A host without the index may have joined meanwhile, and written that row.
      else if (this.#lack === undefined) {
        const text =
          `The index "${declared.name}" of "${sworm}" doesn't match its function: the stored key of "${name}" ` +
          "differs from the computed one, so queries return wrong results. Give the index a new name, to build it again"
        this.#core.reports.warnAbout({ sworm, name }, text, prefix)
      }
    })
  }

  // ---- queries

  #error(reason: IndexUnavailable["reason"], detail: string): IndexUnavailable {
    return new IndexUnavailable({ sworm: this.index.sworm, index: this.index.declared.name, reason, detail })
  }

  #whyNotWhole({ failure }: Build): IndexUnavailable {
    if (this.#lack !== undefined) return this.#error("HostLacksIt", this.#lack)
    return failure === null
      ? this.#error("Building", "it is being built. Try again later")
      : this.#error("UnreadableState", `${failure}. ${REPAIR}`)
  }

  /** Returns the generation of the index, if it is whole. */
  readonly #generation: Effect.Effect<number, IndexUnavailable | Unstored> = Effect.gen({ self: this }, function* () {
    const { prefix, rows } = this.index
    const invalid = readItems(rows, invalidFrom(prefix), endOfPrefix(prefix), 1)
    for (let steps = 0;; steps++) {
      const [{ build, holds }, [entry]] = yield* Effect.all([this.#read, invalid], { concurrency: 2 })
      if (holds && build.phase === "whole") {
        if (entry === undefined) return build.generation
        const { name } = decodeIndexEntry(prefix, entry[0])
        return yield* this.#whyNotWhole({ ...build, failure: failureOf(name, "its state has no valid key") })
      }
      this.look()
      if (steps === FIRST_STEPS || !isAtStart(build) || this.#lack !== undefined) return yield* this.#whyNotWhole(build)
      yield* Effect.ignore(this.#step(isAtStart))
    }
  })

  /** A page counts only if one generation was whole before and after it. */
  find(first: IndexScan): Stream.Stream<IndexEntry, IndexUnavailable> {
    const { prefix, rows } = this.index
    const pageOf = (generation: number, scan: IndexScan) =>
      Effect.gen({ self: this }, function* () {
        const { from, isReversed, limit, to } = scan
        const page = yield* readItems(rows, from, to, Math.min(PAGE, limit), isReversed)
        if ((yield* this.#generation) !== generation) return yield* this.#whyNotWhole(NO_BUILD)
        const hasMore = page.length < limit && Option.isSome(nextFrom(page, PAGE))
        const next = () => ({
          ...rangeBehind(scan, page.at(-1)![0], isReversed),
          isReversed,
          limit: limit - page.length
        })
        return [
          page.map(([entry]) => decodeIndexEntry(prefix, entry)),
          hasMore ? Option.some(next()) : Option.none()
        ] as const
      })
    return this.#core.warming.streamWhenSynced(Stream.make(first)).pipe(
      Stream.mapEffect(() => this.#generation),
      Stream.flatMap((generation) => Stream.paginate(first, (scan) => pageOf(generation, scan))),
      Stream.mapError((error) => error instanceof IndexUnavailable ? error : this.#error("Store", error.detail))
    )
  }
}

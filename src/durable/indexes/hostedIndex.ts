/**
 * An index on one of its hosts. The host decides whether the index's build is still valid, continues the build, and
 * serves queries.
 *
 * A program without the index changes states without updating their entries, so it invalidates the build in two ways:
 * - The program voids the build itself, when it starts and before its first commit under each lease
 *   (`indexManager.ts`).
 * - The hosts with the index void the build when they see the program, since it may have started before the build.
 */
import { Effect, Equal, Exit, Latch, Option, Semaphore, Stream } from "effect"
import { type IndexReader, type IndexScan, isProjection } from "../../model/hosted/declaredIndexes.ts"
import type { Core } from "../../node/core.ts"
import { type Build, NO_BUILD } from "../../protocol/rules/builds.ts"
import { endOfPrefix, type ItemRange, keyAfter } from "../collections/rules.ts"
import { decodeIndexEntry, type IndexEntry, invalidFrom } from "./rules.ts"
import type { ProjectionIdentity } from "../projections/identityRules.ts"
import { describeProjection, projectionIdOf } from "../projections/rules.ts"
import { IndexUnavailable } from "../../SwormError.ts"
import { compareUtf8 } from "../../util/compareUtf8.ts"
import { possibleHosts } from "../../kinds/formerHolders.ts"
import type { StoreRequestFailure } from "../store/storeRequests.ts"
import { nextPageKey } from "../store/storeScan.ts"
import { announcedIndexes } from "./announcements.ts"
import { awaitFirstStates } from "./awaitFirstStates.ts"
import { amendRows, type BuiltIndex, removeOrphans } from "./builder.ts"
import { failureOf, invalidateBuild, readBuilds, readItems, writeBuild } from "./buildProgress.ts"
import { FunctionCheck } from "./functionCheck.ts"

const QUERY_PAGE_SIZE = 500
const RETRY_MS = 1000
/** How often a complete index is checked even if no member has changed. */
export const INDEX_CHECK_MS = 60_000
/**
 * The pause after an index build has processed a page, as a multiple of the time that the page took, so that a slow
 * store gets longer pauses.
 */
const PAUSE_FACTOR = 3
/**
 * The number of build steps that a query runs itself if the index is incomplete. These steps suffice for an index of a
 * few processes, as in a new store.
 */
const MAX_STEPS_PER_QUERY = 5

const REPAIR_ADVICE = "Correct that state, reset it or end its name, or deploy a program that can read it"

const isAtStart = ({ failure, from }: Build): boolean => from === "" && failure === null

interface IndexPage {
  readonly entries: ReadonlyArray<string>
  readonly hasMore: boolean
}

/** Returns the part of a range that a query has yet to read after `entry`, which may be outside the range. */
export const rangeAfter = ({ from, to }: ItemRange, entry: string, isReversed = false): ItemRange => {
  const [, bound] = [from, isReversed ? entry : keyAfter(entry), to].sort(compareUtf8)
  return compareUtf8(from, to) >= 0 ? { from, to } : isReversed ? { from, to: bound! } : { from: bound!, to }
}

/** Returns the rest of a scan that has read `count` entries, up to `last`. */
export const scanAfter = (scan: IndexScan, last: string, count: number): IndexScan => ({
  ...scan,
  ...rangeAfter(scan, last, scan.isReversed),
  limit: scan.limit - count
})

/** What a hosted index needs from the other parts of its node. */
export interface IndexHooks {
  readonly notifyBuilder: Effect.Effect<void>
  /** Whether the entries are known to come from another function, so that a rebuild will follow by itself. */
  readonly awaitsRebuild: Effect.Effect<boolean, StoreRequestFailure>
}

/** One index on one host, which checks and continues the index's build, and serves queries. */
export class HostedIndex implements IndexReader {
  readonly prefix: string
  readonly index: BuiltIndex
  /** The identity of a projection on this host, without its table. */
  readonly identity: ProjectionIdentity | undefined
  readonly #core: Core
  readonly #hooks: IndexHooks
  readonly #functionCheck: FunctionCheck
  readonly #stepLock = Semaphore.makeUnsafe(1)
  readonly #checkRequestLatch = Latch.makeUnsafe(false)
  #mustVoidBuild = false
  /** The generation of the last build in which this host has checked a sample of entries and found no mismatch. */
  #verifiedGeneration: number | undefined

  constructor(core: Core, index: BuiltIndex, hooks: IndexHooks) {
    this.#hooks = hooks
    this.#functionCheck = new FunctionCheck(index)
    this.identity = index.declared.identity
    this.#core = core
    this.index = index
    this.prefix = index.prefix
  }

  /** Describes a host that may change states without updating the index, or is `undefined` if there is no such host. */
  get #missingHostReason(): string | undefined {
    const { prefix, sworm } = this.index
    const host = possibleHosts(this.#core, sworm).find((member) =>
      !announcedIndexes(this.#core, member, sworm).includes(prefix)
    )
    return host && `the host "${host.id}" lacks it. Finish the deploy, or run "sworm forget" if that node has stopped`
  }

  /**
   * Requests another check of the index's build, after a change of the cluster. `isSuspect` means that entries may be
   * wrong, so that the index is built again.
   */
  look(isSuspect = false): void {
    this.#mustVoidBuild ||= isSuspect || this.#missingHostReason !== undefined
    this.#checkRequestLatch.openUnsafe()
  }

  // ---- building

  /** Reads the stored progress of the build, and whether the build is still valid. */
  readonly #readBuild = Effect.gen({ self: this }, function* () {
    const { prefix, rows, sworm } = this.index
    const build = (yield* readBuilds(rows, sworm)).get(prefix) ?? NO_BUILD
    return { build, isValid: !this.#mustVoidBuild && this.#missingHostReason === undefined }
  })

  /**
   * Invalidates the index's build if it is no longer valid, and then runs the next step of the build if `isWanted`
   * returns `true`.
   */
  #runBuildStep(isWanted: (build: Build) => boolean): Effect.Effect<Build, StoreRequestFailure> {
    const { prefix, rows, sworm } = this.index
    return this.#stepLock.withPermit(Effect.gen({ self: this }, function* () {
      const { build: storedBuild, isValid } = yield* this.#readBuild
      const build = isValid ? storedBuild : yield* invalidateBuild(rows, prefix, storedBuild)
      if (build.phase === "void") this.#mustVoidBuild = false
      // The builder pauses for long after a complete build, and no change of the cluster may follow to wake it.
      if (storedBuild.phase === "whole" && !isValid && this.#missingHostReason === undefined && !this.#isBuilder()) {
        this.#core.parts.fork(this.#hooks.notifyBuilder)
      }
      // This node catches up with the strict backend's membership, because a host without the index may have joined
      // before the build was stored. Calling `owning` with an arbitrary name forces that catch-up.
      const catchUp = build.phase === "entries" && this.#core.parts.authority?.owning(sworm, rows.newId(), 0, Exit.void)
      if (catchUp) yield* Effect.mapError(catchUp, () => ({ detail: "this node may not know all hosts" }))
      if (this.#missingHostReason !== undefined || !this.#core.initialSync.hasSynced || !isWanted(build)) return build
      const storeIfChanged = (next: Build) =>
        Equal.equals(next, storedBuild) ? Effect.succeed(storedBuild) : writeBuild(rows, prefix, next)
      switch (build.phase) {
        case "void":
          return yield* writeBuild(rows, prefix, { ...build, generation: build.version, phase: "entries" })
        case "entries":
          return yield* removeOrphans(this.index, build)
        case "rows":
          return yield* storeIfChanged(yield* amendRows(this.index, build))
        case "names":
          return yield* storeIfChanged(yield* awaitFirstStates(this.index, build))
        case "whole":
          return build
      }
    }))
  }

  /**
   * Whether this node should build the index now. Only the host with the lowest id builds, so that the load on the
   * store doesn't grow with the cluster.
   */
  readonly #isBuilder = (): boolean => {
    const { hosts, parts: { node, loadMonitor } } = this.#core
    return !loadMonitor.store.isOverloaded && hosts.of(this.index.sworm).every(({ id }) => node.id <= id)
  }

  readonly run: Effect.Effect<never> = Effect.forever(Effect.gen({ self: this }, function* () {
    const { parts: { nowMs }, reports } = this.#core
    this.#checkRequestLatch.closeUnsafe()
    const startMs = nowMs()
    // Failures need no logging here, because `StoreRequests` has already logged them.
    const build = yield* Effect.orElseSucceed(this.#runBuildStep(this.#isBuilder), () => NO_BUILD)
    if (build.failure !== null) reports.warn(this.#describeFailure(build), this.index.prefix)
    const isSearching = build.phase === "whole" && build.generation !== this.#verifiedGeneration &&
      (yield* Effect.orElseSucceed(this.#verify(build), () => false))
    if (isSearching) return yield* Effect.sleep(PAUSE_FACTOR * (nowMs() - startMs))
    const idleMs = this.index.durable.isPrivate ? Infinity : INDEX_CHECK_MS
    if (build.phase === "whole") return yield* Effect.timeoutOption(this.#checkRequestLatch.await, idleMs)
    yield* Effect.sleep(this.#canContinue(build) ? PAUSE_FACTOR * (nowMs() - startMs) : RETRY_MS)
  }))

  /** Continues the build without pauses, if this node is the builder, because a caller waits for the build. */
  readonly hurry: Effect.Effect<unknown, StoreRequestFailure> = Effect.repeat(
    Effect.suspend(() => this.#runBuildStep(this.#isBuilder)),
    { while: (build) => this.#canContinue(build) }
  )

  #canContinue({ failure, phase }: Build): boolean {
    return phase !== "void" && phase !== "whole" && failure === null && this.#isBuilder()
  }

  #describeFailure(build: Build): string {
    return isProjection(this.index.declared)
      ? `The ${
        describeProjection(projectionIdOf(this.prefix))
      } can't finish its backfill: ${build.failure}. ${REPAIR_ADVICE}`
      : this.#unavailableError(build).message
  }

  /**
   * Warns if a sample of the stored entries doesn't match this program's index function. The warning is repeated with
   * each check, until the sample matches. Returns whether the search for a sample has to continue.
   */
  readonly #verify = Effect.fnUntraced({ self: this }, function* (this: HostedIndex, { generation }: Build) {
    const { declared, prefix, sworm } = this.index
    const outcome = yield* this.#functionCheck.step
    if (outcome === "matches") this.#verifiedGeneration = generation
    if (typeof outcome === "string") return outcome === "searching"
    // A host without the index, or with another identity, may have caused the mismatch, and then a new build follows.
    if (yield* this.#hooks.awaitsRebuild) return false
    const { build, isValid } = yield* this.#readBuild
    if (!isValid || build.generation !== generation) return false
    const name = outcome.mismatchedName
    const text = isProjection(declared)
      ? `The function of the ${describeProjection(projectionIdOf(prefix))} has changed, so the row of "${name}" and ` +
        `probably others are outdated. Give it a new version, or run "sworm projection rebuild"`
      : `The index "${declared.name}" of "${sworm}" doesn't match its function: the stored key of "${name}" ` +
        "differs from the computed one, so queries return wrong results. Give the index a new name, to build it again"
    this.#core.reports.warnAbout({ sworm, name }, text, prefix)
    return false
  })

  // ---- queries

  #error(reason: IndexUnavailable["reason"], detail: string): IndexUnavailable {
    return new IndexUnavailable({ sworm: this.index.sworm, index: this.index.declared.name, reason, detail })
  }

  #unavailableError({ failure }: Build): IndexUnavailable {
    if (this.#missingHostReason !== undefined) return this.#error("HostLacksIt", this.#missingHostReason)
    return failure === null
      ? this.#error("Building", "it is being built. Try again later")
      : this.#error("UnreadableState", `${failure}. ${REPAIR_ADVICE}`)
  }

  /** Returns the generation of the index's build, and fails unless the index is complete. */
  readonly #readCompleteGeneration: Effect.Effect<number, IndexUnavailable | StoreRequestFailure> = Effect.gen(
    { self: this },
    function* () {
      const { prefix, rows } = this.index
      const readInvalidEntry = readItems(rows, invalidFrom(prefix), endOfPrefix(prefix), 1)
      for (let steps = 0;; steps++) {
        const [{ build, isValid }, [entry]] = yield* Effect.all([this.#readBuild, readInvalidEntry], { concurrency: 2 })
        if (isValid && build.phase === "whole") {
          if (entry === undefined) return build.generation
          const { name } = decodeIndexEntry(prefix, entry[0])
          return yield* this.#unavailableError({
            ...build,
            failure: failureOf(this.index.declared, name, "its state has no valid key")
          })
        }
        this.look()
        if (steps === MAX_STEPS_PER_QUERY || !isAtStart(build) || this.#missingHostReason !== undefined) {
          return yield* this.#unavailableError(build)
        }
        yield* Effect.ignore(this.#runBuildStep(isAtStart))
      }
    }
  )

  /**
   * Streams the pages of a range. The stream fails unless the same build of the index is complete before and
   * after each page is read.
   */
  pages(first: IndexScan): Stream.Stream<IndexPage, IndexUnavailable> {
    const { rows } = this.index
    const pageOf = (generation: number, scan: IndexScan) =>
      Effect.gen({ self: this }, function* () {
        const { from, isReversed, limit, to } = scan
        const page = yield* readItems(rows, from, to, Math.min(QUERY_PAGE_SIZE, limit), isReversed)
        if ((yield* this.#readCompleteGeneration) !== generation) return yield* this.#unavailableError(NO_BUILD)
        const hasMore = page.length < limit && Option.isSome(nextPageKey(page, QUERY_PAGE_SIZE))
        const entries = page.map(([entry]) => entry)
        const next = hasMore ? Option.some(scanAfter(scan, entries.at(-1)!, entries.length)) : Option.none()
        return [[{ entries, hasMore }], next] as const
      })
    return this.#core.initialSync.streamWhenSynced(Stream.make(first)).pipe(
      Stream.mapEffect(() => this.#readCompleteGeneration),
      Stream.flatMap((generation) => Stream.paginate(first, (scan) => pageOf(generation, scan))),
      Stream.mapError((error) => error instanceof IndexUnavailable ? error : this.#error("Store", error.detail))
    )
  }

  find(scan: IndexScan): Stream.Stream<IndexEntry, IndexUnavailable> {
    const decode = ({ entries }: IndexPage) => entries.map((entry) => decodeIndexEntry(this.prefix, entry))
    return Stream.flattenIterable(Stream.map(this.pages(scan), decode))
  }

  count(scan: IndexScan): Effect.Effect<number, IndexUnavailable> {
    return Stream.runSum(Stream.map(this.pages(scan), ({ entries }) => entries.length))
  }
}

/**
 * Maintains an in-memory summary of each workflow's executions. A rate-limited scan of the stored names finds the
 * sleeping executions. Between scans, the registry reports every change, since an execution is awake when its status
 * changes.
 */
import { Duration, Effect, FiberMap, Latch, Option, Schedule, Schema, type Scope, Stream } from "effect"
import { Membership } from "../../src/Membership.ts"
import { type DurableEntry, type Entry, Registry, type StoredNames, type WatchEvent } from "../../src/Registry.ts"
import { inspectedMembership, nodeInternalsOf } from "../../src/services/inspection/nodeInternals.ts"
import { compareUtf8 } from "../../src/util/compareUtf8.ts"
import { type ExecutionStatus, ListedExecution } from "../workflow/execution.ts"
import { type ExecutionEntry, executionEntryOf } from "../workflow/Executions.ts"
import { SWORM_PREFIX, workflowNamesOfSworms } from "../workflow/workflowSworms.ts"
import { ExecutionTally, type StatusCounts } from "./executionTally.ts"

/** The scan of the stored executions pauses this long for each execution, so that it reads at most 2,000 per second. */
const PAUSE_PER_NAME_MS = 0.5
/** The pause between two scans is this multiple of the last scan's duration, within the limits below. */
const SCAN_PAUSE_FACTOR = 20
/** The shortest pause between two scans of the workflow executions. */
const MIN_SCAN_PAUSE_MS = 60_000
/** The longest pause between two scans of the workflow executions. */
const MAX_SCAN_PAUSE_MS = 60 * 60_000
const RETRY_MS = 5000
const FIND_WORKFLOWS_EVERY_MS = 1000
/**
 * The maximum number of changes to executions that are buffered while the scan reads a page from the store. Further
 * changes are found by the next scan.
 */
const MAX_BUFFERED_CHANGES = 10_000

export interface WorkflowSummary {
  readonly workflow: string
  readonly counts: StatusCounts
  /** Whether the first scan has finished. Until then, the counts may be too low. */
  readonly isComplete: boolean
  /** The store's error, while the scan is waiting to retry. */
  readonly error: string | undefined
  /** Returns the most recently started executions, newest first. */
  readonly newest: (status?: ExecutionStatus) => ReadonlyArray<ExecutionEntry>
}

export interface ExecutionScan {
  /** Returns the summary of each workflow from memory, without a request to a store or another node. */
  readonly summaries: () => ReadonlyArray<WorkflowSummary>
  /** Waits until each workflow has been scanned once, but no longer than `limit`. */
  readonly awaitFirstScan: (limit: Duration.Input) => Effect.Effect<void>
}

const isListed = Schema.is(ListedExecution)

const entryOf = (id: string, metadata: unknown): ExecutionEntry =>
  executionEntryOf(id, isListed(metadata) ? metadata : undefined)

interface ScanProgress {
  readonly tally: ExecutionTally
  /** The id of the last execution that the scan has read. */
  lastReadId: string | undefined
  /**
   * The changes to executions that the scan hasn't reached yet. The page that is being read may predate these changes,
   * so they are applied after that page.
   */
  readonly bufferedChanges: Map<string, readonly [before: ExecutionEntry, after: ExecutionEntry | undefined]>
}

const hasScanPassed = ({ lastReadId }: ScanProgress, id: string): boolean =>
  lastReadId !== undefined && compareUtf8(id, lastReadId) <= 0

class WorkflowScan {
  readonly firstScanDone: Latch.Latch = Latch.makeUnsafe(false)
  readonly #workflow: string
  readonly #sworm: string
  readonly #registry: Registry
  readonly #storedNames: StoredNames
  #publishedTally = new ExecutionTally()
  #progress: ScanProgress | undefined
  #error: string | undefined

  constructor(workflow: string, registry: Registry, stored: StoredNames) {
    this.#workflow = workflow
    this.#sworm = SWORM_PREFIX + workflow
    this.#registry = registry
    this.#storedNames = stored
  }

  get summary(): WorkflowSummary {
    return {
      workflow: this.#workflow,
      counts: this.#publishedTally.counts,
      isComplete: this.firstScanDone.isOpen(),
      error: this.#error,
      newest: (status) => this.#publishedTally.newest(status)
    }
  }

  readonly run: Effect.Effect<never> = Effect.gen({ self: this }, function* () {
    const events = this.#registry.watch(this.#sworm, "everything")
    yield* Effect.forkChild(Stream.runForEach(events, (event) => Effect.sync(() => this.#onRegistryEvent(event))))
    while (true) {
      const [scanDuration] = yield* Effect.timed(this.#scan())
      yield* Effect.sleep(
        Math.min(MAX_SCAN_PAUSE_MS, Math.max(MIN_SCAN_PAUSE_MS, SCAN_PAUSE_FACTOR * Duration.toMillis(scanDuration)))
      )
    }
  })

  #onRegistryEvent(event: WatchEvent): void {
    switch (event._tag) {
      case "Present":
        return event.entries.forEach((entry) => this.#applyChange(entry, entry))
      case "Registered":
        return this.#applyChange(event.entry, event.entry)
      case "Updated":
        return this.#applyChange(event.before, event.entry)
      case "Unregistered":
        if (event.isTemporary !== true) this.#applyChange(event.before, undefined)
    }
  }

  #applyChange({ metadata, ref: { name: id } }: Entry, currentEntry: Entry | undefined): void {
    const [before, after] = [entryOf(id, metadata), currentEntry && entryOf(id, currentEntry.metadata)]
    this.#publishedTally.change(before, after)
    const progress = this.#progress
    if (progress === undefined) return
    if (hasScanPassed(progress, id)) progress.tally.change(before, after)
    else if (progress.bufferedChanges.size < MAX_BUFFERED_CHANGES) {
      progress.bufferedChanges.set(id, [after ?? before, after])
    }
  }

  readonly #scan = Effect.fnUntraced({ self: this }, function* (this: WorkflowScan) {
    const progress: ScanProgress = { tally: new ExecutionTally(), lastReadId: undefined, bufferedChanges: new Map() }
    this.#progress = progress
    yield* Stream.suspend(() => this.#storedNames.all(this.#sworm, { after: progress.lastReadId })).pipe(
      Stream.runForEachArray((page) => this.#countPage(progress, page)),
      Effect.tapError(({ message }) => Effect.sync(() => this.#error = message)),
      Effect.retry(Schedule.spaced(RETRY_MS)),
      Effect.orDie
    )
    for (const change of progress.bufferedChanges.values()) progress.tally.change(...change)
    this.#publishedTally = progress.tally
    this.#progress = this.#error = undefined
    yield* this.firstScanDone.open
  })

  readonly #countPage = Effect.fnUntraced(
    { self: this },
    function* (this: WorkflowScan, progress: ScanProgress, page: ReadonlyArray<DurableEntry>) {
      this.#error = undefined
      for (const { isAsleep, metadata, name } of page) {
        // For an execution that is awake, the metadata is taken from the registry, because it may be newer than the
        // metadata in the store.
        const registryEntry = isAsleep
          ? undefined
          : Option.getOrUndefined(yield* this.#registry.running!(this.#sworm).entry(name))
        const entry = entryOf(name, registryEntry?.metadata ?? metadata)
        progress.tally.add(entry)
        progress.lastReadId = name
        if (!this.firstScanDone.isOpen()) this.#publishedTally.add(entry)
      }
      for (const [id, change] of progress.bufferedChanges) {
        if (hasScanPassed(progress, id)) progress.tally.change(...change)
      }
      progress.bufferedChanges.clear()
      yield* Effect.sleep(Math.ceil(page.length * PAUSE_PER_NAME_MS))
    }
  )
}

/** Scans the executions of every workflow in the cluster, until the scope closes. */
export const makeExecutionScan: Effect.Effect<ExecutionScan, never, Membership | Registry | Scope.Scope> = Effect.gen(
  function* () {
    const [nodeInternals, registry] = [nodeInternalsOf(yield* inspectedMembership), yield* Registry]
    const scans = new Map<string, WorkflowScan>()
    const fibers = yield* FiberMap.make<string>()
    const fork = yield* FiberMap.runtime(fibers)()
    const findWorkflows = Effect.gen(function* () {
      if (nodeInternals === undefined || registry.stored === undefined) return
      const workflows = workflowNamesOfSworms(nodeInternals.sworms())
      for (const workflow of workflows.filter((workflow) => !scans.has(workflow))) {
        const scan = new WorkflowScan(workflow, registry, registry.stored)
        scans.set(workflow, scan)
        fork(workflow, Effect.withTracerEnabled(scan.run, false))
      }
      for (const removedWorkflow of [...scans.keys()].filter((workflow) => !workflows.includes(workflow))) {
        scans.delete(removedWorkflow)
        yield* FiberMap.remove(fibers, removedWorkflow)
      }
    })
    yield* Effect.forkScoped(Effect.repeat(findWorkflows, Schedule.spaced(FIND_WORKFLOWS_EVERY_MS)))
    const awaitFirstScans = Effect.suspend(() =>
      Effect.forEach([...scans.values()], (scan) => scan.firstScanDone.await)
    )
    return {
      summaries: () => [...scans.keys()].sort().map((workflow) => scans.get(workflow)!.summary),
      awaitFirstScan: (limit) =>
        Effect.andThen(findWorkflows, Effect.asVoid(Effect.timeoutOption(awaitFirstScans, limit)))
    }
  }
)

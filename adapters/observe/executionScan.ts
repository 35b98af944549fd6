/**
 * Summaries of the executions of all workflows, which are read from memory. A paced scan of the stored names finds those that
 * sleep. The registry reports changes between two scans, since an execution is awake when its status changes.
 */
import { Duration, Effect, FiberMap, Latch, Option, Schedule, Schema, type Scope, Stream } from "effect"
import { Membership } from "../../src/Membership.ts"
import { type DurableEntry, type Entry, Registry, type StoredNames, type WatchEvent } from "../../src/Registry.ts"
import { inspectedMembership, lookInside } from "../../src/services/inspection/inside.ts"
import { compareUtf8 } from "../../src/util/compareUtf8.ts"
import { type ExecutionStatus, ListedExecution } from "../workflow/execution.ts"
import { type ExecutionEntry, executionEntryOf } from "../workflow/Executions.ts"
import { SWORM_PREFIX, workflowsIn } from "../workflow/sworms.ts"
import { ExecutionTally, type StatusCounts } from "./executionTally.ts"

/** The pause for each name that was read: a scan reads at most 2,000 a second. */
const PAUSE_PER_NAME_MS = 0.5
/** The rest after a scan is this many times as long as the scan, within the limits below. */
const REST_FACTOR = 20
const MIN_REST_MS = 60_000
const MAX_REST_MS = 60 * 60_000
const RETRY_MS = 5000
const FIND_WORKFLOWS_EVERY_MS = 1000
/** Limit of the changes that are remembered while a page is read. The next scan finds the others. */
const MAX_OVERTAKING = 10_000

export interface WorkflowSummary {
  readonly workflow: string
  readonly counts: StatusCounts
  /** Whether a scan has ended. Until then the counts may be too low. */
  readonly isComplete: boolean
  /** Why the scan waits. */
  readonly error: string | undefined
  /** The executions that were started last, the newest first. */
  readonly newest: (status?: ExecutionStatus) => ReadonlyArray<ExecutionEntry>
}

export interface ExecutionScan {
  /** One for each workflow. It reads no store, and asks no node. */
  readonly summaries: () => ReadonlyArray<WorkflowSummary>
  /** Waits until each workflow has been scanned once, but no longer than this. */
  readonly awaitFirst: (limit: Duration.Input) => Effect.Effect<void>
}

const isListed = Schema.is(ListedExecution)

const entryOf = (id: string, metadata: unknown): ExecutionEntry =>
  executionEntryOf(id, isListed(metadata) ? metadata : undefined)

interface ScanProgress {
  readonly tally: ExecutionTally
  /** The last id that was read. */
  after: string | undefined
  /** Changes of later ids since the last page. The page that is being read may lack them. */
  readonly overtaking: Map<string, readonly [before: ExecutionEntry, after: ExecutionEntry | undefined]>
}

const hasPassed = ({ after }: ScanProgress, id: string): boolean => after !== undefined && compareUtf8(id, after) <= 0

class WorkflowScan {
  readonly scanned: Latch.Latch = Latch.makeUnsafe(false)
  readonly #workflow: string
  readonly #sworm: string
  readonly #registry: Registry
  readonly #stored: StoredNames
  #shown = new ExecutionTally()
  #progress: ScanProgress | undefined
  #error: string | undefined

  constructor(workflow: string, registry: Registry, stored: StoredNames) {
    this.#workflow = workflow
    this.#sworm = SWORM_PREFIX + workflow
    this.#registry = registry
    this.#stored = stored
  }

  get summary(): WorkflowSummary {
    return {
      workflow: this.#workflow,
      counts: this.#shown.counts,
      isComplete: this.scanned.isOpen(),
      error: this.#error,
      newest: (status) => this.#shown.newest(status)
    }
  }

  readonly run: Effect.Effect<never> = Effect.gen({ self: this }, function* () {
    const events = this.#registry.watch(this.#sworm, "everything")
    yield* Effect.forkChild(Stream.runForEach(events, (event) => Effect.sync(() => this.#see(event))))
    while (true) {
      const [took] = yield* Effect.timed(this.#scan())
      yield* Effect.sleep(Math.min(MAX_REST_MS, Math.max(MIN_REST_MS, REST_FACTOR * Duration.toMillis(took))))
    }
  })

  #see(event: WatchEvent): void {
    switch (event._tag) {
      case "Present":
        return event.entries.forEach((entry) => this.#change(entry, entry))
      case "Registered":
        return this.#change(event.entry, event.entry)
      case "Updated":
        return this.#change(event.before, event.entry)
      case "Unregistered":
        if (event.isTemporary !== true) this.#change(event.before, undefined)
    }
  }

  #change({ metadata, ref: { name: id } }: Entry, now: Entry | undefined): void {
    const [before, after] = [entryOf(id, metadata), now && entryOf(id, now.metadata)]
    this.#shown.change(before, after)
    const progress = this.#progress
    if (progress === undefined) return
    if (hasPassed(progress, id)) progress.tally.change(before, after)
    else if (progress.overtaking.size < MAX_OVERTAKING) progress.overtaking.set(id, [after ?? before, after])
  }

  readonly #scan = Effect.fnUntraced({ self: this }, function* (this: WorkflowScan) {
    const progress: ScanProgress = { tally: new ExecutionTally(), after: undefined, overtaking: new Map() }
    this.#progress = progress
    yield* Stream.suspend(() => this.#stored.all(this.#sworm, { after: progress.after })).pipe(
      Stream.runForEachArray((page) => this.#count(progress, page)),
      Effect.tapError(({ message }) => Effect.sync(() => this.#error = message)),
      Effect.retry(Schedule.spaced(RETRY_MS)),
      Effect.orDie
    )
    for (const change of progress.overtaking.values()) progress.tally.change(...change)
    this.#shown = progress.tally
    this.#progress = this.#error = undefined
    yield* this.scanned.open
  })

  readonly #count = Effect.fnUntraced(
    { self: this },
    function* (this: WorkflowScan, progress: ScanProgress, page: ReadonlyArray<DurableEntry>) {
      this.#error = undefined
      for (const { isAsleep, metadata, name } of page) {
        // the registry may be ahead of the store
        const awake = isAsleep ? undefined : Option.getOrUndefined(yield* this.#registry.entry(this.#sworm, name))
        const entry = entryOf(name, awake?.metadata ?? metadata)
        progress.tally.add(entry)
        progress.after = name
        if (!this.scanned.isOpen()) this.#shown.add(entry)
      }
      for (const [id, change] of progress.overtaking) if (hasPassed(progress, id)) progress.tally.change(...change)
      progress.overtaking.clear()
      yield* Effect.sleep(Math.ceil(page.length * PAUSE_PER_NAME_MS))
    }
  )
}

/** Scans the workflows that any node has, until the scope closes. */
export const makeExecutionScan: Effect.Effect<ExecutionScan, never, Membership | Registry | Scope.Scope> = Effect.gen(
  function* () {
    const [inside, registry] = [lookInside(yield* inspectedMembership), yield* Registry]
    const scans = new Map<string, WorkflowScan>()
    const fibers = yield* FiberMap.make<string>()
    const fork = yield* FiberMap.runtime(fibers)()
    const findWorkflows = Effect.gen(function* () {
      if (inside === undefined || registry.stored === undefined) return
      const workflows = workflowsIn(inside.sworms())
      for (const workflow of workflows.filter((one) => !scans.has(one))) {
        const scan = new WorkflowScan(workflow, registry, registry.stored)
        scans.set(workflow, scan)
        fork(workflow, Effect.withTracerEnabled(scan.run, false))
      }
      for (const gone of [...scans.keys()].filter((one) => !workflows.includes(one))) {
        scans.delete(gone)
        yield* FiberMap.remove(fibers, gone)
      }
    })
    yield* Effect.forkScoped(Effect.repeat(findWorkflows, Schedule.spaced(FIND_WORKFLOWS_EVERY_MS)))
    const scanned = Effect.suspend(() => Effect.forEach([...scans.values()], (scan) => scan.scanned.await))
    return {
      summaries: () => [...scans.keys()].sort().map((workflow) => scans.get(workflow)!.summary),
      awaitFirst: (limit) => Effect.andThen(findWorkflows, Effect.asVoid(Effect.timeoutOption(scanned, limit)))
    }
  }
)

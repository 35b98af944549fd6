/**
 * The `run` of an execution, which acts only on stored states. It runs passes while the execution is running, sends the
 * result to the parents, and removes the execution when it has expired. The process stays marked as busy until each of
 * these is done, so the work continues after any failure.
 */
import { Clock, Deferred, Effect, Exit, Fiber, Iterable, Option, Ref, Scope } from "effect"
import { Log, Process } from "../../mod.ts"
import {
  Entries,
  Execution,
  type ExecutionState,
  EXISTENCE_CHECK_PAYLOAD,
  hasEnded,
  outcomeOf,
  type Parent
} from "./execution.ts"
import { Journal } from "./journal.ts"
import { childKey, stepOf } from "./journalEntries.ts"
import type { Messenger } from "./messenger.ts"
import { stayAwakeWhileParked } from "./parkedPass.ts"
import { Pass, type PassOutcome, type RegisteredWorkflow, stuckOutcome } from "./pass.ts"
import { orElseIfNotRegistered, type Retrier, type RetryableFailure } from "./retry.ts"
import {
  changeState,
  type ExecutionSelf,
  makeJournalKeyTest,
  MAX_AWAITED_KEYS,
  RUNNING,
  StoredEntries
} from "./stateChanges.ts"
import { annotateWith, warn } from "./warn.ts"
import type { Clients } from "./workflowSworms.ts"

/** How long a new process waits for its first message before it stores its empty state. */
const FIRST_MESSAGE_MS = 10_000
/** How long a suspended parent waits before it first checks that its children exist. Later pauses double. */
const FIRST_CHECK_MS = 10 * 60_000
/** The longest pause between two checks that the children of a suspended parent exist. */
const LAST_CHECK_MS = 24 * 60 * 60_000

export interface RunningParts {
  readonly registered: RegisteredWorkflow
  readonly clients: Clients
  readonly retrier: Retrier
  readonly messenger: Messenger
}

/**
 * The main loop of one execution's process, which runs the workflow's body and acts on each stored change of the state.
 */
export class RunningExecution {
  readonly #parts: RunningParts
  readonly #self: ExecutionSelf
  readonly #journal: Journal
  /**
   * The passes of the workflow, with the current pass last. A suspended pass stays in this list while its scope is
   * open, which lasts until the execution finishes.
   */
  #passes: Array<Pass> = []
  /**
   * Whether the execution has been restored from a stored state, so that a crash or a move may have cut off the
   * previous run of its body.
   */
  #isRecovering = false

  constructor(parts: RunningParts, self: ExecutionSelf) {
    this.#parts = parts
    this.#self = self
    this.#journal = new Journal(self, parts.retrier, (keys) => this.#passes.at(-1)?.noteStored(keys))
  }

  readonly run: Effect.Effect<void> = Effect.gen({ self: this }, function* () {
    let state = yield* this.#loadInitialState()
    while (!state.isExpired) state = yield* state.status === "Running" ? this.#runPass() : this.#awaitChange(state)
    yield* this.#retry(Entries.clear(this.#self))
    yield* this.#commit(this.#self.stop)
  }).pipe(Effect.ensuring(Effect.suspend(() => this.#abandon())))

  /** Shows a quarantined execution as `Stuck` to callers. Returns when a resume or an interrupt is stored. */
  awaitResume(reason: string): Effect.Effect<void> {
    const { held, state } = this.#self
    return Effect.gen({ self: this }, function* () {
      const { pokes } = Ref.getUnsafe(state)
      held.quarantine = { ...stuckOutcome(`${reason}. It resumes by itself after its quarantine`), pokes }
      yield* this.#publishStatus(held.quarantine)
      while ((yield* this.#commit()).pokes === pokes) yield* held.changed.await
    }).pipe(Effect.ensuring(Effect.sync(() => held.quarantine = undefined)))
  }

  #warn({ reason, status }: PassOutcome, { failures }: Pass): Effect.Effect<void> {
    const what = status === "Stuck"
      ? `is stuck until it is resumed: ${reason}`
      : `has ended as ${status}: ${reason}${failures.stackLocation}`
    return annotateWith(this.#self, warn(`The execution "${this.#self.name}" of "${this.#workflow}" ${what}`))
  }

  get #workflow(): string {
    return this.#parts.registered.workflow._tag
  }

  #retry<A>(call: Effect.Effect<A, RetryableFailure>): Effect.Effect<A> {
    return this.#parts.retrier.retryInProcess(() => `execution "${this.#self.name}" of "${this.#workflow}"`, call)
  }

  /** Runs `turn` and stores its changes without reading the journal. Returns the stored state of the execution. */
  #commit(turn: Effect.Effect<void> = Effect.void): Effect.Effect<ExecutionState> {
    const self = this.#self
    return Effect.andThen(
      self.held.changed.close,
      this.#retry(Process.commit(self, Effect.andThen(turn, Ref.get(self.state))))
    )
  }

  #loadInitialState(): Effect.Effect<ExecutionState> {
    const self = this.#self
    const isNew = (): boolean => Ref.getUnsafe(self.state).revision === 0
    this.#isRecovering = !isNew()
    if (this.#isRecovering) return this.#commit()
    const storeIfNew = Effect.suspend(() => isNew() ? changeState(self, {}) : Effect.void)
    return Effect.andThen(Effect.timeoutOption(self.held.changed.await, FIRST_MESSAGE_MS), this.#commit(storeIfNew))
  }

  /** Runs the workflow's body until it finishes, suspends or is parked, and stores the outcome. */
  readonly #runPass = Effect.fnUntraced({ self: this }, function* (this: RunningExecution) {
    const [self, journal] = [this.#self, this.#journal]
    const stateOrDamage = yield* this.#load()
    if (typeof stateOrDamage === "string") {
      return yield* this.#commit(this.#storeOutcome(stuckOutcome(stateOrDamage), []))
    }
    if (stateOrDamage.status !== "Running") return stateOrDamage
    yield* this.#publishStatus(stateOrDamage)
    const pass = this.#nextPass()
    const followChanges = Effect.forever(
      self.held.changed.await.pipe(Effect.andThen(self.held.changed.close), Effect.andThen(journal.commit()))
    )
    const outcome = yield* Effect.raceFirst(pass.run, followChanges)
    if (hasEnded(outcome.status)) yield* this.#closeScopes()
    // The status is written to the metadata before it is stored in the state. Storing the state clears the process's
    // busy flag, and after a crash nothing would then wake the process to correct the metadata.
    yield* this.#publishStatus(outcome)
    if (outcome.reason !== "") yield* this.#warn(outcome, pass)
    const { branches, parked } = pass
    // For a parked pass, only the first awaited keys are collected, since any new journal entry continues such a pass.
    // One key more than `MAX_AWAITED_KEYS` shows that the list is incomplete.
    const awaitedResultKeys = parked === undefined
      ? pass.missedResults.keys()
      : Iterable.take(branches.awaitedKeys, MAX_AWAITED_KEYS + 1)
    const missingResultKeys = outcome.status === "Suspended" ? [...awaitedResultKeys] : []
    const finish = Effect.flatMap(makeJournalKeyTest(self), (hasJournalKey) => {
      const state = Ref.getUnsafe(self.state)
      const hasResult = parked === undefined
        ? missingResultKeys.some(hasJournalKey)
        : Log.length(state.journal) > parked.entries
      const mustRunAgain = state.pokes !== pass.initialPokeCount || hasResult
      return mustRunAgain && !hasEnded(outcome.status) ? Effect.void : this.#storeOutcome(outcome, missingResultKeys)
    })
    yield* self.held.changed.close
    return yield* journal.commit(this.#ifRunning(finish))
  })

  /** Returns the parked pass, or else a new pass. */
  #nextPass(): Pass {
    const latest = this.#passes.at(-1)
    if (latest?.parked !== undefined) return latest
    const pass = new Pass(this.#self, this.#journal, this.#parts.registered, this.#isRecovering)
    this.#isRecovering = false
    this.#passes = [...this.#passes.filter(({ instance }) => instance.scope.state._tag === "Open"), pass]
    return pass
  }

  /**
   * Runs `turn` only if the execution is `Running`, so that retrying a commit that was already stored changes nothing.
   * A signal may have woken the execution between the attempts.
   */
  #ifRunning<E>(turn: Effect.Effect<void, E>): Effect.Effect<void, E> {
    return Effect.suspend(() => Ref.getUnsafe(this.#self.state).status === "Running" ? turn : Effect.void)
  }

  #storeOutcome(outcome: PassOutcome, missingResultKeys: ReadonlyArray<string>): Effect.Effect<void> {
    const clearedFields = hasEnded(outcome.status) ? { clocks: [], span: null } : {}
    const storeOutcome = changeState(this.#self, {
      ...outcome,
      missed: missingResultKeys.slice(0, MAX_AWAITED_KEYS),
      review: "no",
      ...clearedFields
    })
    // A timer makes the execution check its children periodically, since a child may be deleted while its parent sleeps.
    if (!missingResultKeys.some((key) => stepOf(key).kind === "child")) return storeOutcome
    return Effect.flatMap(Effect.andThen(storeOutcome, Clock.currentTimeMillis), (nowMs) => {
      const waitedMs = nowMs - this.#journal.stored.lastMs
      return this.#self.timers.after(
        "Poke",
        Math.min(LAST_CHECK_MS, Math.max(FIRST_CHECK_MS, waitedMs)),
        EXISTENCE_CHECK_PAYLOAD
      )
    })
  }

  /**
   * Reads the journal, and returns the execution's state. If the journal is damaged, returns the error message instead.
   */
  #load(): Effect.Effect<ExecutionState | string> {
    return this.#retry(Effect.catchIf(
      this.#journal.tryCommit(Effect.void),
      (error) => error._tag === "SnapshotStoreError" && error.isDamaged === true,
      ({ message }) => Effect.succeed(message)
    ))
  }

  /**
   * Responds to the callers that wait for the execution's outcome, and then waits until a message changes the
   * execution's state.
   */
  readonly #awaitChange = Effect.fnUntraced({ self: this }, function* (this: RunningExecution, state: ExecutionState) {
    const self = this.#self
    const { held } = self
    const { settled } = held
    held.settled = Deferred.makeUnsafe()
    yield* Deferred.succeed(settled, outcomeOf(state))
    yield* this.#publishStatus(state)
    if (hasEnded(state.status) && state.parents.length > 0) {
      yield* this.#notifyParents(state)
      return yield* this.#commit(changeState(self, { parents: [] }))
    }
    const pass = this.#passes.at(-1)
    if (pass?.parked !== undefined && state.status === "Suspended") {
      const parkingExpiry = Effect.as(stayAwakeWhileParked(self, pass.parked), true)
      if (yield* Effect.raceFirst(Effect.as(held.changed.await, false), parkingExpiry)) {
        return yield* this.#expireParkedPass(pass)
      }
    }
    yield* held.changed.await
    return yield* this.#commit()
  })

  /**
   * Makes a parked pass suspend, because its time in memory is up. The execution is stored as `Running` meanwhile,
   * since the finalizers of the workflow's body may run steps or fail.
   */
  #expireParkedPass(pass: Pass): Effect.Effect<ExecutionState> {
    pass.expire()
    return this.#commit(changeState(this.#self, RUNNING))
  }

  #notifyParents({ parents, result, secrets }: ExecutionState): Effect.Effect<void> {
    const signal = { key: childKey(this.#workflow, this.#self.name), text: result, ...secrets && { secrets } }
    const { clients, messenger } = this.#parts
    const notify = (parent: Parent) =>
      Effect.flatMap(clients(parent.workflow), (sworm) => {
        const sendResult = orElseIfNotRegistered(sworm.client(Execution, parent.id).Signal(signal), true)
        return this.#retry(messenger.paceSignal(parent, sendResult))
      })
    return Effect.forEach(parents, notify, { concurrency: 16, discard: true })
  }

  /** Writes a status to the metadata of the execution's name, unless the metadata already has that status. */
  readonly #publishStatus = Effect.fnUntraced(
    { self: this },
    function* (this: RunningExecution, { reason, status }: PassOutcome) {
      const sworm = yield* this.#parts.clients(this.#workflow)
      const currentMetadata = Option.getOrUndefined(yield* sworm.running().entry(this.#self.name))?.metadata
      if (currentMetadata?.status === status && (currentMetadata.reason ?? "") === reason) return
      const sinceMs = yield* Clock.currentTimeMillis
      const startedMs = currentMetadata === undefined || currentMetadata.status === "NotStarted"
        ? sinceMs
        : currentMetadata.startedMs
      const metadata = {
        status,
        startedMs,
        sinceMs,
        ...reason === "" ? {} : { reason },
        ...currentMetadata?.key === undefined ? {} : { key: currentMetadata.key }
      }
      yield* this.#retry(sworm.updateMetadata(this.#self.name, () => metadata))
    }
  )

  /**
   * Closes the scopes of all passes, latest first. The scopes are closed with a success, so the compensations that
   * earlier passes have registered do nothing.
   */
  #closeScopes(): Effect.Effect<void> {
    const openPasses = this.#passes.filter(({ instance }) => instance.scope.state._tag === "Open").reverse()
    if (openPasses.length === 0) return Effect.void
    const close = ({ instance }: Pass) => Effect.ignoreCause(Scope.close(instance.scope, Exit.void), { log: "Warn" })
    // The fiber is detached, since finalizers can't be interrupted, and a move waits for `run` to end.
    return Effect.flatMap(Effect.forkDetach(Effect.forEach(openPasses, close, { discard: true })), Fiber.join)
  }

  #abandon(): Effect.Effect<void> {
    this.#self.held.stored = new StoredEntries()
    for (const pass of this.#passes) pass.abandon()
    // A pass whose body is still running is dropped from the list, since that pass closes its own scope when its body
    // exits.
    this.#passes = this.#passes.filter(({ isOver }) => isOver)
    return this.#passes.length === 0 ? Effect.void : Effect.asVoid(Effect.forkDetach(this.#closeScopes()))
  }
}

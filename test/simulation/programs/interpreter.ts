/** Executes the operations of a program on one node, through the public API, and records each in the history. */
import { Context, Cron, Effect, Exit, type Fiber, Option, Ref, Scope, Stream } from "effect"
import { Index, Process } from "@sworm/sworm"
import { memoOf } from "../../../src/services/extensionPoints.ts"
import {
  type ActorsClient,
  type ActorSelf,
  CallerService,
  type Declarations,
  Declined,
  LayerService
} from "./declarations.ts"
import { hasStaleChange, type History, type Holding, isTurn, type Run, type Shown, type Step } from "./history.ts"
import { follow, inspect, monitor, watch } from "./observers.ts"
import { CONTROL_FLOW, ENTRY_KEYS, HELPER, isOneOf, NEVER_MS, type Operation, type Script } from "./program.ts"
import { CALL_TIMEOUT_MS, FOLLOW_EVERY_MS } from "./timings.ts"

export const ON_PURPOSE = "on purpose"
const POLL_MS = 1000

/** The world around the nodes. */
export interface Environment {
  readonly history: History
  /** Counts the calls with these arguments, over all nodes, beginning at 1. */
  count(subject: object, name: string): number
  reachesService(node: string): boolean
  failsToStart(node: string): boolean
  inflict(step: Step): void
}

/**
 * Whether a start may skip a one-shot timer, because earlier code has set the same id. The model assumes that each timer
 * which is set takes effect, so a start leaves such a timer out.
 */
const mayBeSetOnce = ({ key, kind }: Operation, run: Run, history: History): boolean =>
  kind === "after" && isOneOf(run.place, ["acquire", "init"]) &&
  history.steps.values().some((step) =>
    step.operation.kind === "after" && step.operation.key === key && step.target === run.name
  )

/** The code in which an operation runs. The generator gives each place only the operations for which it has the means. */
export interface Frame {
  readonly run: Run
  readonly self?: ActorSelf
  readonly timers?: ActorSelf["timers"]
  readonly emit?: (shown: Shown) => Effect.Effect<unknown>
  readonly isFinalizer?: boolean
  /** Whether the code runs in a detached fiber, which no scope ends. */
  readonly isDetached?: boolean
}

/** Finds a service that is there although the type of the running hook doesn't say so. */
export const ambient = <I, S>(key: Context.Key<I, S>): Effect.Effect<S> =>
  Effect.map(Effect.serviceOption(key), Option.getOrThrow)

const noteServices = (run: Run, services: Context.Context<never>): void => {
  if (run.place === "client") return
  if (Option.isSome(Context.getOption(services, CallerService))) run.wrongServices = "of its caller"
  else if (Option.isNone(Context.getOption(services, LayerService))) run.wrongServices = "without those of its layer"
}

/** The state that code shows to its caller. */
export const shownBy = ({ run, self }: Frame): Shown => {
  const state = self === undefined ? run.state : Ref.getUnsafe(self.state)
  return { ...state, marks: [...state.marks], by: run.id }
}

export class Interpreter {
  readonly node: string
  readonly declarations: Declarations
  readonly environment: Environment
  readonly client: Effect.Effect<ActorsClient>
  readonly #history: History
  /** The first `Ref` that each `self` has had. */
  readonly #firstRefs = new WeakMap<ActorSelf, ActorSelf["state"]>()

  constructor(node: string, declarations: Declarations, environment: Environment) {
    this.node = node
    this.declarations = declarations
    this.environment = environment
    this.client = ambient(declarations.Actors)
    this.#history = environment.history
  }

  /** Begins a run of code that has `self`. */
  enter(place: Run["place"], self: ActorSelf, origin: Partial<Pick<Run, "cause" | "reason">> = {}): Frame {
    const run = this.#history.beginRun({
      place,
      name: self.name,
      node: this.node,
      state: Ref.getUnsafe(self.state),
      held: "held" in self ? self.held : undefined,
      self,
      ...origin
    })
    if (!this.#firstRefs.has(self)) this.#firstRefs.set(self, self.state)
    return { run, self, timers: self.timers }
  }

  /** Begins a run of code that has no state. */
  enterOutside(place: "client" | "middleware" | "relay" | "singleton", name: string, cause?: Step): Frame {
    const state = { life: 0, marks: [], version: this.declarations.version }
    return { run: this.#history.beginRun({ place, name, node: this.node, state, cause }) }
  }

  /** Executes a whole run, and returns the state that it shows. */
  execute(enter: () => Frame, script: Script | undefined): Effect.Effect<Shown, Declined> {
    return Effect.withFiber((fiber) => {
      const frame = enter()
      noteServices(frame.run, fiber.context)
      if (isOneOf(frame.run.place, ["run", "singleton"])) this.#noteInterruption(frame.run, fiber)
      return Effect.onExit(
        Effect.map(this.script(script, frame), () => shownBy(frame)),
        (exit) => this.leave(frame, exit)
      )
    })
  }

  /** Uninterruptible code can't notice that it is asked to end, so the request itself is recorded. */
  #noteInterruption(run: Run, fiber: Fiber.Fiber<unknown, unknown>): void {
    const interrupt = fiber.interruptUnsafe.bind(fiber)
    const interruptUnsafe: typeof interrupt = (...args) => {
      run.interruptedMs ??= this.#history.nowMs
      interrupt(...args)
    }
    Object.assign(fiber, { interruptUnsafe })
  }

  checkServices({ run }: Frame): Effect.Effect<void> {
    return Effect.withFiber((fiber) => Effect.sync(() => noteServices(run, fiber.context)))
  }

  leave({ run }: Frame, exit: Exit.Exit<unknown, unknown>): Effect.Effect<void> {
    return Effect.sync(() => {
      if (isTurn(run)) this.#history.finish(this.#history.beginStep({ kind: "return" }, run, false), Exit.void)
      this.#history.finish(run, exit)
      // Such a turn has to be rolled back, so the model must not take it for complete.
      if (hasStaleChange(run) && isOneOf(run.outcome, ["ok", "failed"])) run.outcome = "error"
    })
  }

  script(script: Script | undefined, frame: Frame): Effect.Effect<void, Declined> {
    return Effect.forEach(script ?? [], (operation) => this.step(operation, frame), { discard: true })
  }

  /** A script goes on after the error of a request. Only its own `fail` ends it with an error. */
  step(operation: Operation, frame: Frame): Effect.Effect<void, Declined> {
    const history = this.#history
    return Effect.withFiber(({ context }) => {
      // The finalizers of endless code run during the final checks, and would spoil their evidence.
      if (frame.run.id < history.calmTick && history.isCalm) return Effect.void
      if (mayBeSetOnce(operation, frame.run, history)) return Effect.void
      noteServices(frame.run, context)
      const step = history.beginStep(operation, frame.run, frame.isFinalizer === true)
      const recorded = <E>(effect: Effect.Effect<unknown, E>) =>
        Effect.asVoid(Effect.onExit(effect, (exit) => Effect.sync(() => history.finish(step, exit))))
      if (isOneOf(operation.kind, [...CONTROL_FLOW, "fail"])) return recorded(this.#controlFlow(operation, frame))
      const performed = this.#onOwnData(step, frame) ?? this.#other(step, frame) ??
        Effect.flatMap(this.client, (client) => this.#request(step, frame, client))
      return Effect.ignore(recorded(performed))
    })
  }

  #request(step: Step, frame: Frame, client: ActorsClient): Effect.Effect<unknown, unknown> {
    const { kind } = step.operation
    const request = this.#message(step, frame, client) ?? this.#onRegistry(step, client)
    if (request === undefined) throw new Error(`The interpreter lacks the operation "${kind}"`)
    // The body of a commit is the caller's own code.
    return kind === "commit" ? request : Effect.provideService(request, CallerService, true)
  }

  /** Records the lifetime of a fiber or a resource that the scope of a run owns. */
  #hold({ isDetached, run }: Frame): Effect.Effect<Holding> {
    return Effect.sync(() => isDetached === true ? this.#history.beginSpan() : this.#history.beginHolding(run))
  }

  #release(holding: Holding): Effect.Effect<void> {
    return Effect.sync(() => this.#history.finish(holding, Exit.void))
  }

  #fork({ body, variant }: Operation, frame: Frame): Effect.Effect<unknown> {
    if (variant === "detached") return Effect.forkDetach(Effect.exit(this.script(body, { ...frame, isDetached: true })))
    const held = Effect.acquireUseRelease(
      this.#hold(frame),
      () => Effect.exit(this.script(body, frame)),
      (holding) => this.#release(holding)
    )
    return variant === "child"
      ? Effect.forkChild(held)
      : Effect.flatMap(ambient(Scope.Scope), (scope) => Effect.forkIn(held, scope))
  }

  #resource({ body, variant }: Operation, frame: Frame): Effect.Effect<unknown> {
    const close = (holding: Holding) =>
      Effect.suspend(() => {
        holding.closingMs = this.#history.nowMs
        const finalizer = Effect.ignore(this.script(body, { ...frame, isFinalizer: true }))
        const die = Effect.suspend(() => {
          holding.hasDied = true
          return Effect.die("as the script says")
        })
        return Effect.ensuring(variant === "dies" ? Effect.andThen(finalizer, die) : finalizer, this.#release(holding))
      })
    return Effect.flatMap(
      ambient(Scope.Scope),
      (scope) => Scope.provide(Effect.acquireRelease(this.#hold(frame), close), scope)
    )
  }

  #controlFlow(operation: Operation, frame: Frame): Effect.Effect<unknown, Declined> {
    const [body, also] = [this.script(operation.body, frame), this.script(operation.also, frame)]
    switch (operation.kind) {
      case "timeout":
        return Effect.timeoutOption(body, operation.ms!)
      case "race":
        return Effect.raceFirst(body, also)
      case "both":
        return Effect.all([body, also], { concurrency: 2 })
      case "ensuring":
        return Effect.ensuring(body, Effect.ignore(this.script(operation.also, { ...frame, isFinalizer: true })))
      case "uninterruptible":
        return Effect.uninterruptible(body)
      case "fork":
        return this.#fork(operation, frame)
      default:
        // The handler `returned` can't declare an error.
        return frame.run.place === "returned" ? Effect.void : Effect.fail(new Declined({ shown: shownBy(frame) }))
    }
  }

  /** Appends a step to the memo, if the step is part of a turn. A step has cycles, so it can't be encoded. */
  #markMemo(step: Step, self: ActorSelf, marks: ReadonlyArray<number>): void {
    const memo = memoOf<ReadonlyArray<Step>>(self)
    const found = memo.get() ?? []
    if (!memo.set([...found, step])) return
    step.memo = { found: found.map(({ id }) => id), state: [...marks], reportedAt: Infinity }
    memo.onStored((stored = []) => {
      for (const { memo } of stored) memo!.reportedAt = Math.min(memo!.reportedAt, this.#history.ticks)
    })
  }

  #markStale(step: Step, self: ActorSelf): Effect.Effect<void> {
    const { id, isLoose, run } = step
    const ref = this.#firstRefs.get(self)!
    if (ref === self.state || isLoose || !isOneOf(run.place, ["call", "cast", "commit"])) return Effect.void
    return Ref.update(ref, (state) => {
      step.isStale = true
      return { ...state, marks: [...state.marks, id] }
    })
  }

  /** Operations on the state, the collection and the timers. */
  #onOwnData(step: Step, frame: Frame): Effect.Effect<unknown> | undefined {
    const { id, operation: { count = 1, key = 0, kind, ms = 0 } } = step
    const [self, timers, entries] = [frame.self!, frame.timers!, this.declarations.entries!]
    const timer = [{ step: id }, { id: `timer${key}` }] as const
    const mark = () =>
      Ref.update(self.state, (state) => {
        if (this.#history.program.durable) this.#markMemo(step, self, state.marks)
        return { ...state, marks: [...state.marks, id] }
      })
    const andList = (change: Effect.Effect<void>) =>
      Effect.map(Effect.andThen(change, timers.list!), (entries) => step.listed = entries.map((entry) => entry.id))
    switch (kind) {
      case "mark":
        return mark()
      case "mutate":
        // The manual allows changes in place only within turns, and not to the uncommitted state of a reentrant call.
        if (step.isLoose || !isTurn(step.run) || hasNestedMark(this.#history.runs, step.run)) return mark()
        return Effect.map(Ref.get(self.state), ({ marks }) => (marks as Array<number>).push(id))
      case "staleMark":
        return this.#markStale(step, self)
      case "put":
        return entries.set(self, key, id)
      case "remove":
        return entries.remove(self, key)
      case "removeRange":
        return Effect.map(
          entries.removeRange(self, { after: key - 1, before: key + count }),
          ({ removed }) => step.removed = removed
        )
      case "clear":
        return entries.clear(self)
      case "list":
        return Effect.map(
          entries.list(self, id % 2 === 0 ? {} : { reverse: true, after: -1, before: ENTRY_KEYS.length }),
          (page) => step.entries = new Map(page.entries.map((one) => [one.key, one.value]))
        )
      case "get":
        return Effect.map(
          entries.get(self, key),
          (found) => step.entries = new Map(Option.toArray(found).map((value) => [key, value]))
        )
      case "count":
        return Effect.map(entries.count(self), (found) => step.count = found)
      case "after":
        return andList(timers.after("timer", ms, ...timer))
      case "every":
        return andList(timers.every("timer", ms, ...timer))
      case "cron":
        return andList(timers.cron!("timer", Cron.parseUnsafe(`*/${ms / 1000} * * * * *`), ...timer))
      case "cancel":
        return andList(timers.cancel(`timer${key}`))
      case "stop":
        return self.stop
      default:
        return undefined
    }
  }

  #message(step: Step, { self }: Frame, client: ActorsClient): Effect.Effect<unknown, unknown> | undefined {
    const { operation: { body, count, key = 0, kind, ms, variant }, target } = step
    const { Actor, Helper, Helpers, registrationOf, view } = this.declarations
    const history = this.#history
    const payload = { step: step.id }
    const callee = (timeout?: number) => {
      // The final checks register the names that have ended, without a lease that could end them again.
      if (history.isCalm) return client.ensure(Actor, target, {})
      return history.program.options.ensure
        ? client.ensure(Actor, target, {}, { ...registrationOf(target), timeout })
        : client.client(Actor, target, { timeout })
    }
    const receive = (shown: Shown) =>
      Effect.sync(() => step.received.push({ ...shown, marks: [...shown.marks], tick: ++history.ticks }))
    const received = (call: Effect.Effect<Shown, unknown>) =>
      Effect.tapError(
        Effect.tap(call, receive),
        (error) => error instanceof Declined ? receive(error.shown) : Effect.void
      )
    switch (kind) {
      case "call":
      case "uninterruptibleCall":
      case "guardedCall":
      case "read":
        return received(callee(ms)[kind](payload))
      case "keyedCall":
        return received(callee(ms).keyedCall({ ...payload, key }))
      case "commit":
        return received(
          Process.commit(self!, this.execute(() => this.enter("commit", self!, { cause: step }), body), { timeout: ms })
        )
      case "cast":
        return Effect.map(client.cast(Actor, target, "cast", payload), (isSent) => step.count = Number(isSent))
      case "publish":
        return Effect.map(client.publish(Actor, `group${key}`, "cast", payload), (sent) => step.count = sent)
      case "send":
        return self!.send(Actor, target, "send", payload, variant === "start" ? { start: {} } : {})
      case "stream":
        return Stream.runForEach(
          Stream.take<Shown, unknown, never>(callee().stream(payload), count!),
          (shown) => Effect.andThen(receive(shown), ms ? Effect.sleep(ms) : Effect.void)
        )
      case "follow":
        return follow(history, step, client.follow(view, target, { atMost: FOLLOW_EVERY_MS, timeout: CALL_TIMEOUT_MS }))
      case "multicall":
        return Effect.map(
          client.multicall(Actor, `group${key}`, "call", payload),
          (results) => step.members = results.map(({ ref }) => ref.name)
        )
      case "relay":
        return Effect.flatMap(ambient(Helpers), (helpers) => helpers.ensure(Helper, HELPER, {}).relay(payload))
      default:
        return undefined
    }
  }

  #onRegistry(step: Step, client: ActorsClient): Effect.Effect<unknown, unknown> | undefined {
    const { id, operation: { key, kind, ms, variant }, target } = step
    const { Actors, index } = this.declarations
    switch (kind) {
      case "join":
      case "leave":
        return client[kind](`group${key}`, target)
      case "alias":
        return client.alias(`${target}${key}`, target)
      case "unalias":
        return client.unregister(`${target}${key}`)
      case "setMetadata":
        return client.setMetadata(target, id)
      case "putMeta":
        return client.putMeta(`meta${key}`, id)
      case "link": {
        const { names } = this.#history.program
        return names.length < 2
          ? Effect.void
          : client.link({ strategy: key === 0 ? "one_for_all" : "rest_for_one", names })
      }
      case "unlink":
      case "renew":
      case "unregister":
        return client[kind](target)
      case "reset":
        return client.reset(target, { dropState: true })
      case "adopt":
        return this.#adopt(
          step,
          client.adopt(target, { replace: variant === "replace", onLost: Effect.void, metadata: id, lease: NEVER_MS }),
          ms!
        )
      case "query":
        if (index === undefined) return Effect.void
        return Stream.runCollect(Index.find(Actors, index)).pipe(
          Effect.map((found) => step.indexed = found),
          Effect.provideService(Actors, client)
        )
      case "monitor":
        return monitor(this.#history, step, client)
      case "watch":
        return watch(step, client)
      case "inspect":
        return inspect(client, target)
      default:
        return undefined
    }
  }

  /** Holds an adopted name for a while. That time is recorded as a run which the step has caused. */
  #adopt(step: Step, adopt: Effect.Effect<unknown, unknown, Scope.Scope>, ms: number): Effect.Effect<unknown, unknown> {
    const hold = this.execute(() => this.enterOutside("client", step.target, step), [{ kind: "sleep", ms }])
    return Effect.scoped(Effect.andThen(adopt, hold))
  }

  /** Operations that need neither `self` nor a client. */
  #other(step: Step, frame: Frame): Effect.Effect<unknown> | undefined {
    const { operation, run } = step
    const { environment } = this
    const strikes = (): boolean => environment.count(operation, run.name) <= operation.count!
    switch (operation.kind) {
      case "sleep":
        return Effect.sleep(operation.ms!)
      case "emit":
        return frame.emit?.({ ...shownBy(frame), by: step.id }) ?? Effect.void
      case "die":
        return strikes() ? Effect.die(ON_PURPOSE) : Effect.void
      case "interrupt":
        return strikes() ? Effect.interrupt : Effect.void
      case "resource":
        return this.#resource(operation, frame)
      case "wait":
        return Effect.never
      case "poll":
        return Effect.forever(
          Effect.suspend(() => environment.reachesService(this.node) ? Effect.sleep(POLL_MS) : Effect.die(ON_PURPOSE))
        )
      case "fault":
        return Effect.sync(() => environment.inflict(step))
      default:
        return undefined
    }
  }
}

/** Whether a reentrant call within this turn has replaced the state, and is still running. */
const hasNestedMark = (runs: ReadonlyArray<Run>, turn: Run): boolean =>
  runs.some((run) =>
    run.name === turn.name && run.id > turn.id && run.outcome === "open" && isTurn(run) &&
    run.steps.some(({ operation }) => operation.kind === "mark")
  )

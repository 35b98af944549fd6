/**
 * Gives a timeout the same outcome in every replay.
 *
 * - A step that is cut off after a sleep beside it has ended gets a mark, before the fallback begins. A replay holds that step back,
 *   even if its result has come since, and ends the sleep at the mark's place in the journal.
 * - A timeout becomes a durable clock when the pass comes to rest, since a suspension would cancel it. The clock is named after a
 *   step that waits, and rings even if all was in time. So a replay heeds it only at a step whose result is later or missing.
 * - The pass doesn't suspend while such a clock limits code that is no step: only the clock would wake it.
 */
import { Effect } from "effect"
import { type Branches, isInStep } from "./branches.ts"
import { begunKey, CLOCK, cutOffKey, deferredKey, isReceived, pauseKey, RACE, retriedKey, TIMEOUT } from "./entries.ts"
import type { BranchFiber } from "./fibers.ts"
import type { Journal } from "./journal.ts"
import { type EndedSleeps, type SiblingSleeps, type Sleep, Sleeps } from "./sleeps.ts"

/** A pass, as far as its timeouts depend on it. */
export interface TimedPass {
  readonly branches: Branches
  readonly journal: Journal
  readonly awaitsReplay: boolean
  readonly isAbandoned: boolean
  readonly isOver: boolean
  readonly suspensions: number
  isBody(fiber: BranchFiber): boolean
  observe(fiber: BranchFiber): void
}

/** One call of a step. `Effect.retry` and loops call the same key many times. */
interface StepCall {
  readonly id: string
  readonly key: string
  readonly isRetried: boolean
  /** The stored race around it. A replay skips the calls within one that is decided. */
  readonly race: StepCall | undefined
  readonly line: ReadonlyArray<BranchFiber>
  readonly levels: ReadonlyArray<SiblingSleeps>
}

const clockKey = (name: string): string => deferredKey(CLOCK + name)
const OWN_CLOCKS = clockKey(TIMEOUT)
const RACES = deferredKey(RACE)

export class Timeouts {
  readonly #pass: TimedPass
  readonly #sleeps: Sleeps
  readonly #hasClocks: boolean
  readonly #counts = new Map<string, number>()
  readonly #pending = new Set<StepCall>()
  /** The latest stored race that each fiber has begun. */
  readonly #races = new WeakMap<BranchFiber, StepCall>()
  /** The fibers that have called a step, and their ancestors. */
  readonly #callers = new WeakSet<BranchFiber>()
  /** The fibers that wait for the clock of a timeout. */
  readonly #durable = new Set<BranchFiber>()
  /** The step that has ended last in each fiber or below it. */
  readonly #latest = new WeakMap<BranchFiber, string>()
  /** The calls that have timed out, and that no step has followed. */
  #unhandled: Array<string> = []

  constructor(pass: TimedPass) {
    this.#pass = pass
    this.#sleeps = new Sleeps(pass.branches)
    this.#hasClocks = [...pass.journal.known.texts.keys()].some((key) => key.startsWith(begunKey(OWN_CLOCKS)))
  }

  /** Runs a step that a timeout may cut off. Within another step, only that one counts. */
  step<A, E, R>(key: string, work: Effect.Effect<A, E, R>): Effect.Effect<A, E, R> {
    return Effect.withFiber((fiber) => {
      if (isInStep(fiber)) return work
      if (key.includes(OWN_CLOCKS)) {
        this.#durable.add(fiber)
        return Effect.ensuring(work, Effect.sync(() => this.#durable.delete(fiber)))
      }
      this.#unhandled = []
      const isRace = key.startsWith(RACES)
      if (this.#pass.isBody(fiber) && !isRace) return work
      const call = this.#callOf(fiber, key)
      if (isRace) this.#races.set(fiber, call)
      for (const one of call.line) this.#callers.add(one)
      const limited = this.#hasClocks && !isRace ? Effect.andThen(this.#restoreClocks(call), work) : work
      return Effect.acquireUseRelease(
        Effect.sync(() => this.#pending.add(call)),
        () => this.#marking(call, limited),
        () => Effect.sync(() => this.#end(call))
      )
    })
  }

  #end(call: StepCall): void {
    this.#pending.delete(call)
    if (this.#hasClocks) this.#findClocks(call)
    for (const fiber of call.line) this.#latest.set(fiber, call.key)
  }

  /** Runs a sleep. One that follows a step is marked like a step: a replay gets to it sooner, and would beat the timeout. */
  sleep(fiber: BranchFiber, ms: number, timer: Effect.Effect<void>): Effect.Effect<void> {
    const [sleep, latest] = [this.#sleeps.run(fiber, ms, timer), this.#latest.get(fiber)]
    if (latest === undefined || this.#pass.isBody(fiber)) return sleep
    return this.#marking(this.#callOf(fiber, pauseKey(latest)), sleep)
  }

  /** Turns the timeouts around waiting steps into durable clocks. Returns whether there were any. */
  makeDurable(): boolean {
    const timeouts = [...this.#pending].flatMap((call) => this.#timeoutsOf(call))
    return timeouts.filter(([name, sleep]) => sleep.replaceBy(sleep.clock ?? name)).length > 0
  }

  /** Returns whether code that is no step runs under a durable timeout. If so, the pass comes to rest again after it. */
  awaitPlainCode(): boolean {
    const { branches, branches: { fibers } } = this.#pass
    const waiting = new Set([...this.#durable, ...Array.from(this.#pending, ({ line }) => line[0]!)])
    const limited = new Set([...this.#durable].flatMap((fiber) => fibers.raceBeside(fiber)))
    const [busy] = [...limited].flatMap((fiber) => fibers.leavesOf(fiber, waiting))
    busy?.addObserver(() => branches.see([]))
    return busy !== undefined
  }

  /** The timeouts around a call, each with the name that its clock gets from this call, or from its stored race. */
  #timeoutsOf({ id, levels, line, race }: StepCall): ReadonlyArray<readonly [name: string, sleep: Sleep]> {
    const { fibers } = this.#pass.branches
    const inner = levels.slice(0, levels.length - (race?.levels.length ?? 0)).flatMap(({ races, timeouts }, level) => {
      // a forked fiber outlives its parent's timeouts. Only one without steps of its own is taken for a limit of `Fiber.join`
      const isForked = timeouts.size > 0 && fibers.laneOf(line[level]!) === undefined
      if (isForked && fibers.raceBeside(line[level]!).some((one) => this.#callers.has(one))) return []
      const place = isForked ? `${level}.${races}` : level
      return Array.from(timeouts, ([lane, sleep]) => [`${TIMEOUT}${place}.${lane}/${id}`, sleep] as const)
    })
    return race === undefined ? inner : [...inner, ...this.#timeoutsOf(race)]
  }

  /** Revokes the marks of the timeouts that have failed the body, so that a resume tries their steps again. */
  readonly revokeUnhandled: Effect.Effect<void> = Effect.suspend(() =>
    Effect.forEach(this.#unhandled, (id) => this.#pass.journal.record(retriedKey(id), "null"), {
      concurrency: "unbounded",
      discard: true
    })
  )

  #callOf(fiber: BranchFiber, key: string): StepCall {
    const { branches: { fibers }, journal } = this.#pass
    const line = fibers.lineOf(fiber)
    const race = line.map((one) => this.#races.get(fibers.parentOf(one)!))
      .find((race) => race !== undefined && journal.get(race.key) === undefined)
    const name = race === undefined ? key : `${race.key}/${key}`
    const count = this.#counts.get(name) ?? 0
    this.#counts.set(name, count + 1)
    let retries = 0
    const id = (): string => `${count}.${retries}/${name}`
    while (journal.get(retriedKey(id())) !== undefined) retries++
    return { id: id(), key, isRetried: retries > 0, race, line, levels: line.map((one) => this.#sleeps.beside(one)) }
  }

  #marking<A, E, R>(call: StepCall, work: Effect.Effect<A, E, R>): Effect.Effect<A, E, R> {
    const pass = this.#pass
    const { branches, journal, suspensions } = pass
    const key = cutOffKey(call.id)
    const isMarked = journal.get(key) !== undefined
    const before = call.levels.map(({ ended }) => ended)
    return Effect.onInterrupt(isMarked ? Effect.andThen(this.#repeatTimeout(call), work) : work, () => {
      const ended = call.levels.map(({ ended, lastMs }, level): EndedSleeps => [level, ended - before[level]!, lastMs])
        .filter(([, count]) => count > 0)
      const endsPass = pass.isAbandoned || pass.awaitsReplay || pass.isOver || pass.suspensions > suspensions
      if (ended.length === 0 || endsPass) return Effect.void
      // the timeout may fail a branch of a race that has asked for no result itself
      for (const fiber of call.line) if (!pass.isBody(fiber)) pass.observe(fiber)
      const mark = Effect.andThen(branches.step(journal.record(key, JSON.stringify(ended)), key), branches.wait(key))
      return Effect.map(isMarked ? Effect.void : mark, () => {
        for (let one: StepCall | undefined = call; one !== undefined; one = one.race) this.#unhandled.push(one.id)
      })
    })
  }

  /** Ends the sleeps that have cut off a call. Returns only if they no longer do, as after a deploy that has removed the timeout. */
  readonly #repeatTimeout = Effect.fnUntraced({ self: this }, function* (this: Timeouts, call: StepCall) {
    const key = cutOffKey(call.id)
    const turn = this.#behind(this.#indexOf(key))
    yield* turn
    this.#findClocks(call)
    for (const [level, count, ms] of JSON.parse(this.#pass.journal.get(key)!) as ReadonlyArray<EndedSleeps>) {
      for (let left = count; left > 0 && call.levels[level]?.endNearest(ms) === true; left--) yield* turn
    }
  })

  /** Lets the clocks of earlier passes limit a call, unless its result has come before them. */
  readonly #restoreClocks = Effect.fnUntraced({ self: this }, function* (this: Timeouts, call: StepCall) {
    const hasResult = (): boolean => this.#indexOf(call.key) < Infinity
    // an activity that has ended beats its timeout
    if (hasResult() && !isReceived(call.key)) return
    // a timeout begins to sleep after the step has begun
    yield* this.#behind(0)
    this.#findClocks(call)
    const stored = this.#timeoutsOf(call).flatMap(([, sleep]) =>
      sleep.clock === undefined ? [] : [[sleep.clock, sleep] as const]
    )
    if (stored.length === 0) return
    // an earlier result may cut off this call
    const keys = [call.key, ...stored.map(([name]) => clockKey(name))]
    yield* this.#behind(Math.min(this.#pass.journal.known.texts.size, ...keys.map((key) => this.#indexOf(key))))
    for (const [name, sleep] of stored) {
      if (!hasResult() || this.#indexOf(clockKey(name)) < this.#indexOf(call.key)) sleep.replaceBy(name)
    }
  })

  #findClocks(call: StepCall): void {
    for (const [name, sleep] of this.#timeoutsOf(call)) {
      if (this.#pass.journal.get(begunKey(clockKey(name))) !== undefined) sleep.clock = name
      else if (call.isRetried) sleep.clock = undefined
    }
  }

  #indexOf(key: string): number {
    return this.#pass.journal.known.indexes.get(key) ?? Infinity
  }

  #behind(count: number): Effect.Effect<void> {
    const pass = this.#pass
    return Effect.andThen(pass.branches.behind(count), () => pass.isAbandoned ? Effect.interrupt : Effect.void)
  }
}

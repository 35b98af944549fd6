/** Repeats a live query for each name that has a follower on this server, and shares the results among the followers. */
import { Cause, type Context, Effect, Exit, Fiber, Latch, Metric, Option, type Schema, Stream } from "effect"
import { Buffer } from "node:buffer"
import type { ViewFrame } from "../../src/model/schemas/viewFrame.ts"
import { LatestValue } from "../../src/process/views/latestValue.ts"
import type { ViewCodec } from "../../src/process/views/viewCodecs.ts"
import { hash64 } from "../../src/protocol/rules/hash.ts"
import { CallError } from "../../src/SwormError.ts"
import { outsideRequests } from "../../src/util/effect/asyncContext.ts"
import { type QueryLane, QueryTurns, type RunOutcome } from "./queryTurns.ts"

const openGauge = /* @__PURE__ */ Metric.gauge("sworm_query_open", {
  description: "Names for which this web server repeats a live query"
})

const runCounter = /* @__PURE__ */ Metric.counter("sworm_query_runs_total", {
  description: "Runs of a live query on this web server, by outcome"
})

/** The pause after a run without a result, unless `every` is shorter. */
const RETRY_MS = 1000

export interface QueryRules {
  /** The name of the query. */
  readonly query: string
  readonly read: (name: string) => Effect.Effect<unknown, unknown>
  readonly codec: ViewCodec
  readonly everyMs: number
  readonly timeoutMs: number
  readonly maxOpen: number
  readonly maxBytes: number
}

export interface QueryRuntime {
  readonly nowMs: () => number
  /** Starts an effect with the services of the routes, so that no run sees the headers of a follower. */
  readonly fork: (effect: Effect.Effect<unknown>) => void
  readonly services: Context.Context<never>
  readonly warn: (kind: string, text: string, cause?: Cause.Cause<unknown>) => void
}

interface OpenQuery {
  readonly name: string
  readonly latest: LatestValue
  followerCount: number
  /** Is open while the query has no follower. */
  readonly unfollowed: Latch.Latch
  /** Identifies the latest value, if the schema allows values that `LatestValue` can't compare. */
  hash: string | undefined
}

export class OpenQueries {
  readonly #rules: QueryRules
  readonly #runtime: QueryRuntime
  readonly #byName = new Map<string, OpenQuery>()
  readonly #turns: QueryTurns
  /** The names whose last run has failed, up to `maxOpen`. They outlast an `OpenQuery`, which closes after a failure. */
  readonly #failedNames = new Set<string>()
  /** The details of the errors that clients may read. */
  readonly details: { readonly tooMany: string; readonly tooLarge: string }

  constructor(rules: QueryRules, runtime: QueryRuntime) {
    this.#rules = rules
    this.#runtime = runtime
    this.#turns = new QueryTurns(runtime.nowMs, rules.timeoutMs)
    this.details = {
      tooMany: `the server already repeats the query "${rules.query}" for ${rules.maxOpen} names (maxOpen)`,
      tooLarge: `the result of the query "${rules.query}" has more than ${rules.maxBytes} bytes (maxBytes)`
    }
  }

  isOpen(name: string): boolean {
    return this.#byName.has(name)
  }

  /** Streams the frames of one follower. The stream fails when a run fails, and the client then opens it again. */
  frames(name: string, everyMs: number): Stream.Stream<ViewFrame, CallError> {
    const join = Effect.suspend(() => {
      const open = this.#byName.get(name) ?? this.#open(name)
      if (open === undefined) {
        return Effect.fail(new CallError({ name, code: "MailboxFull", detail: this.details.tooMany }))
      }
      // The reader exists before the first run, so that it notices if that run fails immediately.
      const pull = open.latest.frames(everyMs, true)
      open.followerCount++
      open.unfollowed.closeUnsafe()
      if (!this.#byName.has(name)) this.#start(open)
      return Effect.succeed({ open, pull })
    })
    const leave = ({ open }: { readonly open: OpenQuery }) =>
      Effect.sync(() => void (--open.followerCount === 0 && open.unfollowed.openUnsafe()))
    return Stream.unwrap(
      Effect.map(Effect.acquireRelease(join, leave), ({ pull }) => Stream.fromPull(Effect.succeed(pull)))
    )
  }

  #open(name: string): OpenQuery | undefined {
    const [{ codec: { isJson }, maxOpen }, { nowMs, warn }] = [this.#rules, this.#runtime]
    if (this.#byName.size >= maxOpen) {
      return void warn("maxOpen", `A client was rejected, because ${this.details.tooMany}. Raise that option`)
    }
    const latest = new LatestValue({ nowMs, isJson })
    return { name, latest, followerCount: 0, unfollowed: Latch.makeUnsafe(), hash: undefined }
  }

  /** Repeats the query. A name stays open until its last run has ended, so that two runs for one name never overlap. */
  #start(open: OpenQuery): void {
    const { everyMs, query } = this.#rules
    const count = (change: number): void =>
      Metric.withAttributes(openGauge, { query }).modifyUnsafe(change, this.#runtime.services)
    const close = (): void => {
      if (this.#byName.get(open.name) !== open) return
      this.#byName.delete(open.name)
      count(-1)
    }
    this.#byName.set(open.name, open)
    count(1)
    const repeat = Effect.gen({ self: this }, function* () {
      while (open.followerCount > 0) {
        yield* this.#runInTurn(open)
        // A failure ends all streams. If the name closed then, the retry of each follower would cause a run of its own.
        if (open.latest.value === undefined) yield* Effect.sleep(Math.min(everyMs, RETRY_MS))
        else yield* Effect.timeoutOption(open.unfollowed.await, everyMs)
      }
      // The name closes in the same step as the check above, so that no follower joins a loop that has ended.
      close()
    })
    outsideRequests(() => this.#runtime.fork(Effect.ensuring(repeat, Effect.sync(close))))
  }

  #laneOf({ latest, name }: OpenQuery): QueryLane {
    return this.#failedNames.has(name) ? "after failure" : latest.value === undefined ? "first value" : "refresh"
  }

  /** Runs the query once it has a turn, unless the last follower leaves before that. */
  #runInTurn(open: OpenQuery): Effect.Effect<void> {
    const turns = this.#turns
    const run = Effect.acquireUseRelease(
      Effect.sync(() => turns.request(this.#laneOf(open))),
      Effect.fnUntraced({ self: this }, function* (this: OpenQueries, turn) {
        const hasTurn = turn.begun.isOpen() || (yield* Effect.raceFirst(turns.wait(turn), open.unfollowed.await))
        if (hasTurn === true) return yield* this.#run(open, turn.beganMs! - turn.requestedMs)
        if (hasTurn === false) {
          this.#fail(open, Cause.fail(`no run has succeeded for ${this.#rules.timeoutMs} ms (timeout)`))
        }
      }),
      (turn, exit) => Effect.sync(() => turns.end(turn, Exit.isSuccess(exit) ? exit.value?.outcome : undefined))
    )
    // The followers already know of a timeout, while a run that can't be interrupted still delays the next run.
    return Effect.flatMap(run, (ended) => ended === undefined ? Effect.void : Fiber.interrupt(ended.fiber))
  }

  readonly #run = Effect.fnUntraced({ self: this }, function* (this: OpenQueries, open: OpenQuery, waitedMs: number) {
    const { codec, query, read, timeoutMs } = this.#rules
    if (waitedMs > 2 * timeoutMs) {
      const text = `The lists of the query "${query}" are ${
        Math.round(waitedMs / 1000)
      } s behind, because their runs wait for turns`
      this.#runtime.warn("turns", `${text}. Speed the query up, or give it more connections`)
    }
    const encoded = Effect.flatMap(Effect.suspend(() => read(open.name)), codec.encode)
    const published = Effect.map(encoded, (value) => this.#publish(open, value as Schema.Json))
    const fiber = yield* Effect.forkChild(published)
    const exit = Option.getOrUndefined(yield* Effect.timeoutOption(Fiber.await(fiber), timeoutMs))
    if (exit === undefined) this.#fail(open, Cause.fail(`it has taken more than ${timeoutMs} ms (timeout)`))
    else if (Exit.isFailure(exit)) this.#fail(open, exit.cause)
    const outcome: RunOutcome = exit === undefined ? "timed out" : Exit.isFailure(exit) ? "failed" : "succeeded"
    this.#noteFailure(open.name, outcome !== "succeeded")
    return { fiber, outcome }
  })

  #noteFailure(name: string, hasFailed: boolean): void {
    const names = this.#failedNames
    names.delete(name)
    if (hasFailed && names.add(name).size > this.#rules.maxOpen) names.delete(names.values().next().value!)
  }

  #publish(open: OpenQuery, value: Schema.Json): void {
    const { codec, maxBytes } = this.#rules
    const text = JSON.stringify(value) ?? ""
    if (Buffer.byteLength(text) > maxBytes) {
      this.#runtime.warn(
        "maxBytes",
        `The list of "${open.name}" has ended until it is smaller, because ${this.details.tooLarge}. Limit the query`
      )
      return this.#endStreams(
        open,
        "TooLarge",
        new CallError({ name: open.name, code: "Encoding", detail: this.details.tooLarge })
      )
    }
    this.#countRun("Succeeded")
    const hash = codec.isJson ? undefined : hash64(text)
    if (hash === undefined || hash !== open.hash) open.latest.set(value)
    open.hash = hash
  }

  #fail(open: OpenQuery, cause: Cause.Cause<unknown>): void {
    this.#runtime.warn(
      "failure",
      `The query "${this.#rules.query}" has failed for "${open.name}", and is repeated`,
      cause
    )
    this.#endStreams(open, "Failed", new CallError({ name: open.name, code: "Timeout", detail: "" }))
  }

  /** Fails the present followers. Later followers wait for a current value. */
  #endStreams(open: OpenQuery, outcome: "Failed" | "TooLarge", error: CallError): void {
    this.#countRun(outcome)
    open.hash = undefined
    open.latest.clear()
    open.latest.noteGap(error)
  }

  #countRun(outcome: "Succeeded" | "Failed" | "TooLarge"): void {
    Metric.withAttributes(runCounter, { query: this.#rules.query, outcome }).updateUnsafe(1, this.#runtime.services)
  }
}

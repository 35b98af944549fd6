/** The calls that a node of the core figures makes. The nodes of Sworm and of effect/cluster both run this code. */
import { Effect, Schedule, Schema } from "effect"
import { Rpc } from "effect/rpc"
import process from "node:process"
import { obey, tell } from "../cluster/nodes.ts"
import { CALLERS, expectAnswer } from "../stored/load.ts"

const Response = Schema.Struct({ node: Schema.String, count: Schema.Int })
type Response = typeof Response.Type

/** The counter's only message. The response names the node, since effect/cluster has no look-up. */
export const Add = Rpc.make("Add", { payload: { by: Schema.Int }, success: Response })

/** A library on a running node. */
export interface Library {
  readonly address: string
  /** Calls a counter, and starts the counter if it isn't running. */
  readonly add: (name: string, by: number) => Effect.Effect<Response, unknown>
  readonly run: <A>(effect: Effect.Effect<A, unknown>) => Promise<A>
  readonly leave: () => Promise<void>
}

export interface Recovery {
  readonly ms: number
  /** The number of processes that were on the node. */
  readonly moved: number
  readonly lostStates: number
}

export interface CoreCommands {
  /** Increments this many counters, and returns the node of each. `calls` and `recover` use these counters. */
  readonly locate: { readonly takes: number; readonly answers: ReadonlyArray<string> }
  /** Calls new names for this many ms, and returns the rate. */
  readonly starts: { readonly takes: number; readonly answers: number }
  /** Calls the counters of other nodes for this many ms, and returns the rate. */
  readonly calls: { readonly takes: number; readonly answers: number }
  /** Calls each counter of this node until the counter responds from another node. */
  readonly recover: { readonly takes: string; readonly answers: Omit<Recovery, "ms"> }
}

/** A call that is stuck on a dead node must not hide that its process is running again. */
const ATTEMPT_MS = 500
/** More eager callers would take the processor from the nodes that start the processes. */
const pauses = Schedule.spaced(25)

const rateOf = (ms: number, call: () => Effect.Effect<unknown, unknown>): Effect.Effect<number, unknown> =>
  Effect.gen(function* () {
    const since = performance.now()
    let calls = 0
    const caller = Effect.gen(function* () {
      for (; performance.now() - since < ms; calls++) yield* call()
    })
    yield* Effect.all(Array.from({ length: CALLERS }, () => caller), { concurrency: "unbounded", discard: true })
    return 1000 * calls / (performance.now() - since)
  })

/** Runs the parent's commands, which the parent limits in time, and leaves the cluster at SIGTERM. */
export const serve = (self: string, { add, address, leave, run }: Library): void => {
  let counters: ReadonlyArray<Response & { readonly name: string }> = []
  let started = 0

  const locate = (name: string) =>
    add(name, 1).pipe(
      Effect.timeout("10 seconds"),
      Effect.tapError((error) => Effect.logWarning(`The call to ${name} is retried: ${error}`)),
      Effect.retry(pauses),
      Effect.map((response) => ({ ...response, name }))
    )

  const awaitMove = (name: string, from: string): Effect.Effect<Response, unknown> =>
    add(name, 0).pipe(
      Effect.timeout(ATTEMPT_MS),
      Effect.filterOrFail(({ node }) => node !== from),
      Effect.retry(pauses)
    )

  obey<CoreCommands>({
    locate: async (count) => {
      const names = Array.from({ length: count }, (_, index) => `name-${index}`)
      counters = await run(Effect.forEach(names, locate, { concurrency: CALLERS }))
      return counters.map(({ node }) => node)
    },
    starts: (ms) =>
      run(rateOf(ms, () => {
        const name = `new-${started++}`
        return Effect.map(add(name, 1), ({ count }) => expectAnswer(name, count, 1))
      })),
    calls: (ms) => {
      const remote = counters.filter(({ node }) => node !== self)
      let turn = 0
      return run(rateOf(ms, () => {
        const before = remote[turn++ % remote.length]!
        return Effect.map(add(before.name, 1), ({ count, node }) => {
          if (node === before.node && count > before.count) return
          throw new Error(`${before.name} has moved or restarted during the calls. Measure on an idle machine.`)
        })
      }))
    },
    recover: async (from) => {
      const before = counters.filter(({ node }) => node === from)
      const after = await run(Effect.forEach(before, ({ name }) => awaitMove(name, from), { concurrency: CALLERS }))
      return { moved: before.length, lostStates: before.filter(({ count }, at) => after[at]!.count < count).length }
    }
  })
  process.on("SIGTERM", () => void leave().then(() => process.exit(0)))
  tell("address", address)
}

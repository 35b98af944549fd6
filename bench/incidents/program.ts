/** A node of `Setup` with counters. It starts on command, so that no pause includes the loading of modules. */
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import process from "node:process"
import { Process, Sworm } from "@sworm/sworm"
import * as Setup from "@sworm/sworm/setup"
import { obey, tell } from "../cluster/nodes.ts"
import { type Activity, type Copy, Journal } from "./journal.ts"

export interface Call {
  readonly kind: "write" | "read" | "nonDurable"
  readonly name: string
  readonly key: string
}

export interface NodeCommands {
  readonly start: { readonly takes: Setup.SetupOptions; readonly answers: void }
  readonly call: { readonly takes: Call; readonly answers: number }
  /** Ends the program by an uncaught exception. */
  readonly throw: { readonly takes: null; readonly answers: void }
}

const Counter = Process.make("Counter", {
  state: Schema.Int,
  idleTimeout: "10 minutes",
  protocol: [
    Rpc.make("Add", { payload: { key: Schema.String }, success: Schema.Int, primaryKey: ({ key }) => key }),
    Rpc.make("Get", { success: Schema.Int }).annotate(Process.Reads, true)
  ]
})

class Accounts extends Sworm.Service<Accounts>()("Accounts", { processes: [Counter], durable: true }) {}
class Caches extends Sworm.Service<Caches>()("Caches", { processes: [Counter], durable: false, snapshot: false }) {}

type Self = Copy & { readonly state: Ref.Ref<number> }

const journal = new Journal(process.argv[3]!)

const hold = (activity: Activity, copy: Copy) =>
  Effect.acquireRelease(
    Effect.sync(() => journal.note(activity, copy, true)),
    () => Effect.sync(() => journal.note(activity, copy, false))
  )

const handle = (copy: Copy, answer: Effect.Effect<number>): Effect.Effect<number> =>
  Effect.andThen(Effect.sync(() => journal.note("handlers", copy, false)), answer)

const acquire = (copy: Copy) => hold("resources", copy)

const counting = {
  init: () => Effect.succeed(0),
  run: (self: Self) => Effect.scoped(Effect.andThen(hold("run", self), Effect.never)),
  handlers: {
    Add: (_: unknown, self: Self) => handle(self, Ref.updateAndGet(self.state, (n) => n + 1)),
    Get: (_: unknown, self: Self) => handle(self, Ref.get(self.state))
  }
}

const layer = Layer.mergeAll(
  Layer.provide(Accounts.layer, Accounts.toLayer(Counter, acquire, counting)),
  Layer.provide(Caches.layer, Caches.toLayer(Counter, acquire, counting))
)

const start = (options: Setup.SetupOptions) => Setup.start(layer, options)
let node: Awaited<ReturnType<typeof start>>

obey<NodeCommands>({
  start: async (options) => {
    node = await start(options)
  },
  call: ({ key, kind, name }) => {
    if (kind === "nonDurable") return node.sworm(Caches).ensure(Counter, name, {}).Add({ key })
    const accounts = node.sworm(Accounts)
    return kind === "write" ? accounts.ensure(Counter, name, {}).Add({ key }) : accounts.client(Counter, name).Get()
  },
  throw: () => {
    // added last, so that it runs after Sworm's listener
    process.on("exit", () => journal.noteAlive())
    setTimeout(() => {
      throw new Error("The benchmark ends this node on purpose")
    })
    return Promise.resolve()
  }
})
tell("loaded", null)

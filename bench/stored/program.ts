/** The sworm of the stored figures: `durable: true` on `Setup.layer`. */
import { Context, Effect, Layer, Logger, Ref, References, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Collection, Process, Sends, Sworm } from "@sworm/sworm"
import * as Setup from "@sworm/sworm/setup"
import { type Program, start } from "../program.ts"
import type { Place } from "./databases.ts"
import { ENTRY_BYTES, type Increment, LATEST } from "./load.ts"

/** Longer than a run, so that one figure's names don't go to sleep during the rounds of the next. */
const idleTimeout = "1 hour"

export const Counter = Process.make("Counter", {
  state: Schema.Int,
  idleTimeout,
  protocol: [Rpc.make("Increment", { success: Schema.Int }), Rpc.make("SetTimer"), Rpc.make("Ring")]
})

export const HotCounter = Process.make("HotCounter", {
  state: Schema.Int,
  snapshot: { every: "call", groupCommit: true },
  idleTimeout,
  protocol: [Rpc.make("Increment", { success: Schema.Int })]
})

/** Its state is the number of its entries. */
export const History = Process.make("History", {
  state: Schema.Int,
  snapshot: { every: "call", groupCommit: true },
  idleTimeout,
  protocol: [
    Rpc.make("Append", { payload: { count: Schema.Int }, success: Schema.Int }),
    Rpc.make("Latest", { success: Schema.Array(Schema.String) }).annotate(Process.Reads, true)
  ]
})

const texts = Collection.of(History, "texts", Schema.String, { keys: "integer" })

const Transfers = Schema.Struct({ sent: Schema.Int, received: Schema.Int })

export const Account = Process.make("Account", {
  state: Transfers,
  idleTimeout,
  protocol: [
    Rpc.make("Transfer", { payload: { to: Schema.String }, success: Schema.Int }),
    Rpc.make("Credit"),
    Rpc.make("Get", { success: Transfers })
  ]
})

export class Stored
  extends Sworm.Service<Stored>()("Stored", { processes: [Counter, HotCounter, History, Account], durable: true }) {}

export const TIMER_MS = 3_600_000

/** Notified by the handlers of messages that no caller waits for. */
export interface Listeners {
  readonly onRing?: (name: string, count: number) => void
  readonly onCredit?: (name: string) => void
}

const hotCounter = Stored.toLayer(HotCounter, {
  init: () => Effect.succeed(0),
  handlers: { Increment: (_, { state }) => Ref.updateAndGet(state, (n) => n + 1) }
})

const history = Stored.toLayer(History, {
  init: () => Effect.succeed(0),
  handlers: {
    Append: Effect.fnUntraced(function* ({ count }, self) {
      const last = yield* Ref.updateAndGet(self.state, (n) => n + count)
      for (let n = last - count + 1; n <= last; n++) yield* texts.set(self, n, `${n}`.padEnd(ENTRY_BYTES))
      return last
    }),
    Latest: (_, self) =>
      Effect.map(texts.list(self, { reverse: true, limit: LATEST }), ({ entries }) => entries.map(({ value }) => value))
  }
})

const hostingStored = ({ onCredit, onRing }: Listeners = {}) => {
  const counter = Stored.toLayer(Counter, {
    init: () => Effect.succeed(0),
    handlers: {
      Increment: (_, { state }) => Ref.updateAndGet(state, (n) => n + 1),
      SetTimer: (_, { timers }) => timers.after("Ring", TIMER_MS),
      Ring: (_, { name, state }) => Effect.map(Ref.updateAndGet(state, (n) => n + 1), (n) => onRing?.(name, n))
    }
  })
  const account = Stored.toLayer(Sends.from(Account, [Account]), {
    init: () => Effect.succeed({ sent: 0, received: 0 }),
    handlers: {
      Transfer: ({ to }, { send, state }) =>
        Effect.andThen(
          send(Account, to, "Credit"),
          Ref.modify(state, ({ received, sent }) => [sent + 1, { received, sent: sent + 1 }])
        ),
      Credit: (_, { name, state }) =>
        Effect.map(
          Ref.update(state, ({ received, sent }) => ({ received: received + 1, sent })),
          () => onCredit?.(name)
        ),
      Get: (_, { state }) => Ref.get(state)
    },
    returned: ({ detail }) => Effect.logError(`A transfer has come back: ${detail}`)
  })
  return Layer.provide(Stored.layer, [counter, hotCounter, history, account])
}

/** A node of the setup. It logs warnings only, and to stderr, since stdout has the results. */
export const nodeAt = (place: Place): Layer.Layer<Setup.SetupServices, Setup.SetupError> =>
  Layer.provideMerge(Setup.layer(place), [
    Layer.succeed(References.MinimumLogLevel)("Warn"),
    Layer.succeed(Logger.LogToStderr)(true)
  ])

/** The sworm on one node. */
export const storedLayer = (place: Place, listeners?: Listeners): Layer.Layer<Stored | Setup.SetupServices, unknown> =>
  Layer.provideMerge(hostingStored(listeners), nodeAt(place))

export interface StoredProgram extends Program<Stored> {
  readonly sworm: typeof Stored.Service
  readonly increment: Increment
  readonly incrementHot: Increment
}

export const startStored = async (layer: Layer.Layer<Stored, unknown>): Promise<StoredProgram> => {
  const program = await start(layer)
  const sworm = Context.get(program.context, Stored)
  return {
    ...program,
    sworm,
    increment: (name) => program.run(sworm.ensure(Counter, name, {}).Increment()),
    incrementHot: (name) => program.run(sworm.ensure(HotCounter, name, {}).Increment())
  }
}

// Values that don't match their schema, or can't be sent: errors name the message, the field and the expected type, and
// the process's node logs results that it can't send.
import { assert, describe } from "@effect/vitest"
import { Effect, Exit, Layer, Logger, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm, type SwormError } from "@sworm/sworm"
import { itVirtual } from "../../../support/virtualTime.ts"
import { startCluster, steer, until } from "../../support.ts"

const Desk = Process.make("Desk", {
  state: Schema.Int,
  protocol: [
    Rpc.make("Put", { payload: { what: Schema.Struct({ id: Schema.Int }), note: Schema.optional(Schema.Unknown) } }),
    Rpc.make("PutAny", { payload: { what: Schema.Any } }),
    Rpc.make("Get", {
      payload: { as: Schema.String },
      success: Schema.Unknown,
      error: Schema.Struct({ code: Schema.Int })
    }),
    Rpc.make("GetAny", { success: Schema.Any }),
    Rpc.make("Read", { success: Schema.Struct({ page: Schema.Int }), stream: true }),
    Rpc.make("Remind", { success: Schema.String })
  ]
})

interface Desks {
  readonly "~desks": never
}

class Service extends Sworm.Service<Desks>()("Desks", { placement: steer, processes: [Desk] }) {}

/** Bypasses the type, as untyped code or an older version may do. */
const lie = (value: unknown): never => value as never

const implementation = Service.toLayer(Desk, {
  init: () => Effect.succeed(0),
  handlers: {
    Put: () => Effect.void,
    PutAny: () => Effect.void,
    Get: ({ as }) =>
      as === "error" ? Effect.fail(lie({ code: "none" })) : Effect.succeed({ found: [1, { when: new Date(0) }] }),
    GetAny: () => Effect.succeed({ found: [Symbol("here")] }),
    Read: () => Stream.make({ page: 1 }, lie({ page: "two" })),
    Remind: (_, { timers }) =>
      Effect.map(
        Effect.exit(timers.after("Put", "1 hour", lie({ what: { id: "x" } }))),
        (exit) => Exit.isFailure(exit) ? String(exit.cause) : ""
      )
  }
})

const app = { service: Service, layer: Layer.provide(Service.layer, implementation) }

/** Two nodes that log into a list, with a desk on the second. */
const office = Effect.gen(function* () {
  const log: Array<string> = []
  const logger = Logger.make(({ message }) => void log.push(String(message)))
  const { a, b } = yield* Effect.provide(startCluster(app, ["a", "b"]), Logger.layer([logger]))
  yield* a.things.register("desk@b", Desk, {})
  return { here: b.things.client(Desk, "desk@b"), there: a.things.client(Desk, "desk@b"), a, log }
})

const detailOf = <A>(call: Effect.Effect<A, SwormError.CallError | { readonly code: number }>) =>
  Effect.map(Effect.flip(call), (error) => {
    if (!("reason" in error)) return assert.fail("it was answered")
    assert.strictEqual(error.reason, "Encoding", error.message)
    return error.detail
  })

describe("a value that doesn't fit its schema", () => {
  itVirtual("has its field on the last line of the error's message", () =>
    Effect.scoped(Effect.gen(function* () {
      const { here } = yield* office
      const lines = (yield* Effect.flip(here.Put({ what: { id: 1.5 } }))).message.split("\n")
      assert.match(lines[0]!, /^Call to ".*" failed \(Encoding\): payload of "Put": Expected an integer$/)
      assert.strictEqual(lines.at(-1), `The field "what.id" doesn't fit its schema.`)
      assert.include(yield* here.Remind(), `The field "what.id" doesn't fit its schema.`)
    })))

  itVirtual("as a payload: the error has the message, the field and the expected type, on any node", () => {
    const test = Effect.gen(function* () {
      const { a, here, there } = yield* office
      const expected = `payload of "Put": Expected an integer\n  at ["what"]["id"]`
      for (const desk of [here, there]) {
        assert.strictEqual(yield* detailOf(desk.Put({ what: { id: 1.5 } })), expected)
      }
      assert.strictEqual(yield* detailOf(a.things.cast(Desk, "desk@b", "Put", { what: { id: 1.5 } })), expected)
      assert.include(yield* here.Remind(), `payload of "Put": Expected number\n  at ["what"]["id"]`)
    })
    return Effect.scoped(test)
  })

  itVirtual("as a payload with a part that can't be sent: the error says which and where", () => {
    const itself: Record<string, unknown> = {}
    itself["again"] = itself
    const cases: ReadonlyArray<readonly [unknown, string]> = [
      [{ at: [new Date(0)] }, `an instance of Date\n  at ["note"]["at"][0]`],
      [new Map(), `an instance of Map\n  at ["note"]`],
      [[1, 5n], `a bigint\n  at ["note"][1]`],
      [{ call: () => 1 }, `a function\n  at ["note"]["call"]`],
      [{ a: undefined }, `undefined\n  at ["note"]["a"]`],
      [NaN, `NaN\n  at ["note"]`],
      [itself, `a value that refers to itself\n  at ["note"]["again"]`]
    ]
    const test = Effect.gen(function* () {
      const { there } = yield* office
      for (const [note, expected] of cases) {
        const detail = yield* detailOf(there.Put({ what: { id: 1 }, note }))
        assert.strictEqual(detail, `payload of "Put": Expected JSON value, not ${expected}`)
      }
      const symbol = yield* detailOf(there.PutAny({ what: { is: [Symbol("a")] } }))
      assert.match(symbol, /^payload of "PutAny": it can't be sent: .*symbol\n {2}at \["what"\]\["is"\]\["0"\]$/)
      assert.match(
        yield* detailOf(there.PutAny({ what: itself })),
        /^payload of "PutAny": it can't be sent: it refers to/
      )
    })
    return Effect.scoped(test)
  })

  itVirtual("as a result: a remote caller gets an error, and the process's node logs it", () => {
    const test = Effect.gen(function* () {
      const { here, log, there } = yield* office
      const reply = `reply to "Get": Expected JSON value, not an instance of Date\n  at ["found"][1]["when"]`
      assert.strictEqual(yield* detailOf(there.Get({ as: "reply" })), reply)
      const logged = (text: string) => until(text, Effect.sync(() => log.some((line) => line.includes(text))))
      yield* logged(`"desk@b" of "Desks" can't answer "Get" to "a": reply to "Get"`)
      for (let i = 0; i < 10; i++) yield* detailOf(there.Get({ as: "reply" }))
      assert.lengthOf(log.filter((line) => line.includes(`can't answer "Get"`)), 1, "not one line for each")
      assert.match(
        yield* detailOf(there.Get({ as: "error" })),
        /^error of "Get": Expected number\n {2}at \["code"\]\. The handler/
      )
      assert.match(
        yield* detailOf(there.GetAny() as Effect.Effect<unknown, SwormError.CallError>),
        /^reply to "GetAny": it can't be sent: .*symbol/
      )
      yield* logged(`can't answer "GetAny" to "a"`)
      assert.strictEqual(
        yield* detailOf(Stream.runDrain(there.Read())),
        `element of "Read": Expected number\n  at ["page"]`
      )
      yield* logged(`can't answer "Read" to "a"`)
      assert.deepStrictEqual(yield* here.Get({ as: "reply" }), { found: [1, { when: new Date(0) }] })
    })
    return Effect.scoped(test)
  })
})

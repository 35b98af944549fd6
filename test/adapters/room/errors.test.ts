// The errors and logs of rooms name the user's operation and the limit, and reveal nothing else to a page.
import { assert } from "@effect/vitest"
import { Effect, Layer } from "effect"
import { Sworm } from "@sworm/sworm"
import * as Room from "@sworm/sworm/room"
import { itVirtual } from "../../support/virtualTime.ts"
import { until } from "../web/virtual/wire.ts"
import { startNode } from "./served.ts"
import { declareStage, serveStage } from "./stage.ts"

for (const operation of ["emit", "signal"] as const) {
  itVirtual(
    `A page learns which size limit ${operation} has exceeded, and no other detail`,
    () =>
      Effect.gen(function* () {
        const { code, join, logs, [operation]: send } = yield* serveStage({ maxEventBytes: 10 })
        const { call } = yield* join()
        const errorOf = (act: Effect.Effect<void>) => (code.act = act, Effect.flip(call.Act()))
        assert.include((yield* errorOf(send("far too long"))).message, "has 14 bytes, and maxEventBytes allows 10")
        const to = Array.from({ length: 15_000 }, (_, at) => at)
        assert.include((yield* errorOf(send("", { to }))).message, "with its receivers, and a room allows 131072")
        for (const invalid of [send(1 as never), send("", { to: [NaN] })]) {
          assert.include(yield* errorOf(invalid), { reason: "Encoding", detail: "" })
        }
        assert.match(logs[0]!, /^"r" of "Stages" can't send (an event|a signal): [^~]*$/)
      })
  )
}

itVirtual("A signal fails its call if the room lacks the option `signal`, and says so", () =>
  Effect.gen(function* () {
    const { inTurn, signal } = yield* serveStage({ signal: undefined })
    assert.include((yield* Effect.flip(inTurn(signal("")))).message, "give Room.from the option signal")
  }))

for (
  const [mistake, expected] of [
    [{ login: Effect.die("a bug") }, 'the middleware of "join" died'],
    [{ connect: () => Effect.fail("undeclared") }, `can't answer "join"`],
    [{ connect: () => Effect.succeed({ seat: 0.5 }) }, "the data that connect has returned"],
    [{ snapshot: Effect.succeed(0.5) }, "can't send a snapshot"]
  ] as const
) {
  itVirtual(`A failed join logs no internal name, but logs: ${expected}`, () =>
    Effect.gen(function* () {
      const { code, join, logs } = yield* serveStage()
      Object.assign(code, mistake)
      yield* Effect.flip(join())
      assert.include(logs.join(), expected)
      assert.notInclude(logs.join(), "~")
    }))
}

itVirtual(
  "The control characters of a room's name and of a close hook's defect are escaped in the log",
  () =>
    Effect.gen(function* () {
      const { code, join, logs } = yield* serveStage({}, "lobby\nINFO\u001b[31m")
      code.close = Effect.die("two\nlines")
      yield* Effect.scoped(join())
      yield* until(() => logs.length > 0)
      assert.match(logs[0]!, /^The close hook of the room "lobby\\nINFO\P{Cc}*$/u)
    })
)

itVirtual(
  "The reports of missing handlers and middleware name Room.handlers and join",
  () =>
    Effect.gen(function* () {
      const { Stage } = declareStage({})
      class Stages extends Sworm.Service<Stages>()("Stages", { processes: [Stage], durable: true }) {}
      const layerWith = (hidden: object) =>
        Stages.toLayer(Stage, {
          init: () => Effect.succeed(0),
          handlers: { ...hidden, Act: () => Effect.void } as never
        })
      assert.throws(() => layerWith({}), /^[^~]* lacks Room.handlers$/)
      const hidden = Room.handlers(Stage, {
        connect: () => Effect.succeed({ seat: 1 }),
        snapshot: () => Effect.succeed(0)
      })
      const { logs } = yield* startNode(Layer.provide(Stages.layer, layerWith(hidden)))
      assert.include(logs.join(), 'Message "join" of "Stage"')
      assert.notInclude(logs.join(), "~")
    })
)

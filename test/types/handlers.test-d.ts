// The type of `self` in helper functions, and the place of a handler's type error.
// Checked by the compiler alone: nothing here runs.
import { Effect, type Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sends, Sworm } from "@sworm/sworm"

type Equal<A, B> = (<T>() => T extends A ? 1 : 2) extends <T>() => T extends B ? 1 : 2 ? true : false
const same = <A, B>(_: Equal<A, B>): void => {}

const Twin = Process.make("Twin", {
  args: { site: Schema.String },
  state: Schema.Int,
  protocol: [Rpc.make("Tell"), Rpc.make("Ping")]
})
const Sender = Sends.from(Twin, [Twin])
class Fleet extends Sworm.Service<Fleet>()("Fleet", { processes: [Twin], durable: true }) {}
const init = () => Effect.succeed(0)

const count = (self: Sworm.SelfOf<typeof Twin>) => Ref.update(self.state, (n) => n + 1)
const tell = (self: Sworm.SelfOf<typeof Sender>) => self.send(Twin, self.args.site, "Ping")
// @ts-expect-error: it declares no sends
export type Send = Sworm.SelfOf<typeof Twin>["send"]

// ---- an undeclared error is a type error at its handler, and not where the layer is used

export const plain = Fleet.toLayer(Sender, {
  init,
  run: count,
  handlers: {
    Tell: (_, self) => Effect.andThen(count(self), tell(self)),
    // @ts-expect-error: Ping declares no error
    Ping: Effect.fnUntraced(function* (_, self) {
      if (self.name === "") yield* Effect.fail("no")
    })
  }
})
same<Layer.Services<typeof plain>, never>(true)

export const holding = Fleet.toLayer(Twin, () => Effect.succeed(new Date()), {
  init,
  handlers: {
    Tell: (_, self) => Effect.sync(() => same<typeof self, Sworm.SelfOf<typeof Twin, Date>>(true)),
    // @ts-expect-error: Ping declares no error
    Ping: () => Effect.fail("no")
  }
})
same<Layer.Services<typeof holding>, never>(true)

// ---- handlers that fit keep their services, even unknown ones

declare const needy: () => Effect.Effect<void, never, unknown>
export const fitting = Fleet.toLayer(Twin, { init, handlers: { Tell: needy, Ping: needy } })
same<Layer.Services<typeof fitting>, unknown>(true)

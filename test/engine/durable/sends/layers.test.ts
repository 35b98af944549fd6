// A layer that can't keep the promise of sends is refused when it is built, with what to change.
import { assert, describe } from "@effect/vitest"
import { Effect, Layer, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Memory, Process, Sends, SnapshotStore, Sworm } from "@sworm/sworm"
import { itVirtual } from "../../../support/virtualTime.ts"
import { textOf } from "../../process/turns/accounts.ts"

/** How one end differs from one that may take part in sends. */
interface End {
  readonly durable?: boolean
  readonly type?: object
  readonly code?: object
}

const endOf = (name: string, { code, durable = true, type: changed }: End, to: ReadonlyArray<Sends.Declared>) => {
  const options = { state: Schema.Int, protocol: [Rpc.make("Ping")] } as const
  const type = Process.make(name, { ...options, ...changed })
  const sworm = Sworm.Service<never>()(`${name}s`, { processes: [type], durable })
  const implementation = sworm.toLayer(to.length === 0 ? type : Sends.from(type, to) as typeof type, {
    init: () => Effect.succeed(0),
    handlers: { Ping: () => Effect.void },
    returned: () => Effect.void,
    ...code
  })
  return { type, receiver: sworm.receiver(type), layer: Layer.provide(sworm.layer, implementation) }
}

/** Builds the layers one after the other; returns why that has failed. */
const refusalOf = ([first, second]: ReadonlyArray<Layer.Layer<never, unknown, Memory.Services>>) =>
  Layer.build(
    second!.pipe(Layer.provide(first!), Layer.provide(Memory.layer), Layer.provide(SnapshotStore.layerMemory))
  ).pipe(
    Effect.scoped,
    Effect.exit,
    Effect.map(textOf)
  )

const layersOf = (sender: End, receiver: End) => {
  const shop = endOf("Shop", receiver, [])
  return [endOf("Buyer", sender, [shop.receiver]).layer, shop.layer]
}

const faults: ReadonlyArray<readonly [string, End, string]> = [
  ["a sworm in memory", { durable: false }, '"ENDs" is not durable. Declare it with durable: true'],
  ["no state", { type: { state: undefined } }, '"END" has no state. Declare one']
]

describe("the layer of a sworm whose processes use sends", () => {
  itVirtual(
    "is built if sender and receiver both support sends",
    () => Effect.map(refusalOf(layersOf({}, {})), assert.isEmpty)
  )

  for (const [what, end, advice] of faults) {
    itVirtual(
      `is rejected if the sender or the receiver is unsuitable (it has ${what}), whichever is built first`,
      () =>
        Effect.gen(function* () {
          for (const [name, layers] of [["Buyer", layersOf(end, {})], ["Shop", layersOf({}, end)]] as const) {
            const expected = `"Buyer" of "Buyers" sends to "Shop", but ${advice.replace("END", name)}`
            assert.include(yield* refusalOf(layers), expected)
            assert.include(yield* refusalOf(layers.toReversed()), expected)
          }
        })
    )
  }

  itVirtual("is rejected without a `returned` hook", () =>
    Effect.map(
      refusalOf(layersOf({ code: { returned: undefined } }, {})),
      (text) => assert.include(text, "Add returned")
    ))

  itVirtual("is rejected if it lists a receiver type of another sworm without naming that sworm", () => {
    const shop = endOf("Shop", {}, [])
    return Effect.map(
      refusalOf([shop.layer, endOf("Buyer", {}, [shop.type]).layer]),
      (text) => assert.include(text, `"Buyers" has no process type "Shop". Name one of another sworm by that sworm's`)
    )
  })
})

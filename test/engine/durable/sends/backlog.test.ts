// Callers keep a mailbox longer than the first timeout of a delivery, and their calls succeed. Sends must get their turn, too.
import { assert, it } from "@effect/vitest"
import { Effect, Layer, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Node, Process, Sends, Sworm } from "@sworm/sworm"
import { Engine } from "@sworm/sworm/backend"
import * as VirtualNetwork from "../../../../src/VirtualNetwork.ts"
import { makeWorld } from "../../../support/world.ts"
import { TIMEOUT_MS } from "../../support.ts"

const protocol = [Rpc.make("Send"), Rpc.make("Refuse", { error: Schema.String }), Rpc.make("Work")] as const
const Desk = Process.make("Desk", { state: Schema.Int, protocol })
class Desks extends Sworm.Service<Desks>()("Desks", { processes: [Desk], durable: true }) {}

it.each(["receiver", "sender"])(
  "a send is delivered and returned even if one of the processes has a long queue of messages (the %s)",
  async (busy) => {
    const seen: Array<string> = []
    const note = (what: string): Effect.Effect<void> => Effect.sync(() => void seen.push(what))
    const live = Desks.toLayer(Sends.from(Desk, [Desk]), {
      init: () => Effect.succeed(0),
      handlers: {
        Send: (_, self) => self.send(Desk, "receiver", "Refuse", undefined, { start: {} }),
        Refuse: () => Effect.andThen(note("arrived"), Effect.fail("no")),
        Work: () => Effect.sleep(1000)
      },
      returned: () => note("returned")
    })
    const { form, pass, run, world } = makeWorld<Desks, unknown>({
      seed: 1,
      node: (id, _seeds, _machine, stores) =>
        Desks.layer.pipe(
          Layer.provide(live),
          Layer.provide(Engine.layerOnStore(stores.strict, { callTimeout: "20 seconds" })),
          Layer.provide([VirtualNetwork.layerTransportOn(id), stores.layer]),
          Layer.provide(Node.layer({ id }))
        )
    })
    await form(["a"])
    const work = Effect.forever(Desks.use((desks) => desks.ensure(Desk, busy, {}).Work()))
    for (let callers = 0; callers < 8; callers++) world.run("a", work)
    await pass(3000)
    await run("a", Desks.use((desks) => desks.ensure(Desk, "sender", {}).Send()))
    await pass(40_000)
    assert.deepStrictEqual(seen, ["arrived", "returned"])
    if (busy === "sender") await run("a", Desks.use((desks) => desks.unregister("receiver")))
  },
  TIMEOUT_MS
)

// A reentrant call would commit half of a send, so the handler of a send refuses it whatever its type declares.
import { assert, it } from "@effect/vitest"
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Memory, Process, Sends, Sworm } from "@sworm/sworm"
import { makeWorld } from "../../../support/world.ts"

it.each([true, false])(
  "with reentrant: %s, a send's handler that calls its own process gets an error with advice",
  async (reentrant) => {
    const Echo = Process.make("Echo", {
      state: Schema.String,
      reentrant,
      protocol: [Rpc.make("Send"), Rpc.make("Circle"), Rpc.make("Get", { success: Schema.String })]
    })
    class Echoes extends Sworm.Service<Echoes>()("Echoes", { processes: [Echo], durable: true }) {}
    const get = Echoes.use((echoes) => echoes.ensure(Echo, "receiver", {}).Get())
    const EchoLayer = Echoes.toLayer(Sends.from(Echo, [Echo]), {
      init: () => Effect.succeed(""),
      handlers: {
        Send: (_, self) => self.send(Echo, "receiver", "Circle", undefined),
        Circle: (_, { state }) => Effect.catch(Effect.asVoid(get), ({ message }) => Ref.set(state, message)),
        Get: (_, { state }) => Ref.get(state)
      },
      returned: () => Effect.void
    })
    const { form, pass, run } = makeWorld<Echoes | Memory.Services, unknown>({
      seed: 1,
      node: (id, seeds, _, stores) =>
        Echoes.layer.pipe(
          Layer.provide(EchoLayer),
          Layer.provideMerge(Memory.layerNode({ id, seeds })),
          Layer.provide(stores.layer)
        )
    })
    await form(["a"])
    await run("a", Effect.andThen(get, Echoes.use((echoes) => echoes.ensure(Echo, "sender", {}).Send())))
    await pass(1000)
    const message = await run("a", get)
    assert.include(message, "fork the call")
    assert.strictEqual(message.split("declare").length - 1, reentrant ? 0 : 1)
  }
)

// Epochs grow with the store's revision, and soon pass the clock by far.
import { assert, it } from "@effect/vitest"
import { Effect, Layer } from "effect"
import { Memory, Node, Process, Sworm } from "@sworm/sworm"
import { Engine } from "@sworm/sworm/backend"
import * as VirtualNetwork from "../../../../src/VirtualNetwork.ts"
import { counter, counting } from "../../../support/counter.ts"
import { makeWorld } from "../../../support/world.ts"
import { TIMEOUT_MS } from "../../support.ts"

const Till = Process.make("Till", counter)
class Tills extends Sworm.Service<Tills>()("Tills", { processes: [Till], durable: true }) {}
const App = Layer.provide(Tills.layer, Tills.toLayer(Till, counting))

const NAMES = ["1", "2", "3", "4", "5", "6"]
const ON_GOSSIP = ["x", "y"]

it.each([5e6, 2 ** 23 - 15, 1e12])(
  "at store revision %i, processes start, move, fail over, and survive a switch to gossip",
  async (revision) => {
    const { form, pass, run, world } = makeWorld<Tills, unknown>({
      seed: 1,
      node: (id, seeds, _, stores) => {
        const strict = Engine.layerOnStore(stores.strict, {}).pipe(
          Layer.provide(VirtualNetwork.layerTransportOn(id)),
          Layer.provide(Node.layer({ id }))
        )
        const node = ON_GOSSIP.includes(id) ? Memory.layerNode({ id, seeds }) : strict
        return App.pipe(Layer.provide(node), Layer.provide(stores.layer))
      }
    })
    const addsTo = async (id: string, count: number): Promise<void> => {
      const add = Tills.use((tills) => Effect.forEach(NAMES, (name) => tills.ensure(Till, name, {}).Add()))
      assert.deepStrictEqual(await run(id, add), NAMES.map(() => count))
    }
    world.stores.compact(revision)
    await form(["a", "b", "c"])
    await addsTo("a", 1)
    world.leave("c")
    await pass(3000)
    await addsTo("a", 2)
    world.crash("b")
    await pass(8000)
    await addsTo("a", 3)
    world.crash("a")
    await pass(30_000)
    await form(ON_GOSSIP)
    await addsTo("x", 4)
    await addsTo("y", 5)
  },
  TIMEOUT_MS
)

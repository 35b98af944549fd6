/**
 * A server for bundlers: two nodes share a SQLite file and talk over WebSockets. It prints the count of two calls, and
 * which other entries have loaded. CommonJS has no top-level `await`, so this program uses none.
 */
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { mkdtempSync } from "node:fs"
import { Membership, Process, Sworm } from "@sworm/sworm"
import * as Setup from "@sworm/sworm/setup"
import * as Web from "@sworm/sworm/web"
import * as Workflows from "@sworm/sworm/workflow"

const Counter = Process.make("Counter", { state: Schema.Int, protocol: [Rpc.make("Add", { success: Schema.Int })] })
class Counters extends Sworm.Service<Counters>()("Counters", { processes: [Counter], durable: true }) {}
const CounterLayer = Counters.toLayer(Counter, {
  init: () => Effect.succeed(0),
  handlers: { Add: (_, { state }) => Ref.updateAndGet(state, (n) => n + 1) }
})

const main = async (): Promise<void> => {
  const database = `${mkdtempSync("data-")}/app.db`
  const start = (peers: ReadonlyArray<string>) =>
    Setup.start(Layer.provide(Counters.layer, CounterLayer), { database, listen: "127.0.0.1:0", peers })
  const first = await start([])
  await first.sworm(Counters).ensure(Counter, "visits", {}).Add()
  const { address } = await first.run(Effect.flatMap(Membership.Membership, ({ self }) => self))
  const second = await start([address])
  const count = await second.sworm(Counters).client(Counter, "visits").Add()
  console.log(`counted ${count} with ${typeof Web.layer} and ${typeof Workflows.layer}`)
  await second.close()
  await first.close()
}

void main()

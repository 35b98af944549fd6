/** Tests what the promise-based client of each kind of sworm can do. */
import { Layer } from "effect"
import { expect, it, onTestFinished } from "vitest"
import * as Setup from "../../../adapters/setup/mod.ts"
import { Process, Sworm } from "../../../mod.ts"

const Socket = Process.make("Socket", { protocol: [] })
class Stored extends Sworm.Service<Stored>()("Stored", { processes: [Socket], durable: true }) {}
class Sockets extends Sworm.Service<Sockets>()("Sockets", { processes: [Socket], durable: false }) {}

it("only the promise-based client of a sworm in memory adopts", async () => {
  const node = await Setup.start(Layer.merge(Stored.layerClient, Sockets.layerClient), { database: ":memory:" })
  onTestFinished(node.close)
  const stored = node.sworm(Stored)
  // @ts-expect-error: a durable sworm can't adopt
  await expect(stored.adopt("one")).rejects.toThrow("a second sworm with durable: false")
  // Code that takes any promise-based client also takes that of a durable sworm.
  const anyClient: Setup.PromisedSworm<typeof Socket, string, unknown> = stored
  expect(await anyClient.running().count()).toBe(0)
  expect((await node.sworm(Sockets).adopt("one")).name).toBe("one")
})

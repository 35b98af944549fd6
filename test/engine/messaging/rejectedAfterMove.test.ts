// A node that has handed a call over with its process cannot know whether the call has run.
import { assert, it } from "@effect/vitest"
import { Effect, Layer, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"
import { Channel } from "../../../src/protocol/wire/wire.ts"
import { steer, TIMEOUT_MS } from "../support.ts"
import { EngineCluster } from "../engineCluster.ts"

const name = "one@a"
const Desk = Process.make("Desk", {
  state: Schema.Int,
  mailboxCapacity: 1,
  protocol: [Rpc.make("Wait", { payload: { ms: Schema.Int } }), Rpc.make("Ship")]
})
class Desks extends Sworm.Service<Desks>()("Desks", { placement: steer, processes: [Desk], durable: true }) {}

it("a resent call that is rejected after its process has moved away and back fails as possibly executed", async () => {
  const shippedOn: Array<string> = []
  const DeskLayer = Desks.toLayer(Desk, {
    init: () => Effect.succeed(0),
    handlers: {
      Wait: ({ ms }) => Effect.sleep(ms),
      Ship: (_, { node }) => Effect.andThen(Effect.sync(() => shippedOn.push(node)), Effect.never)
    }
  })
  const app = { service: Desks, layer: Layer.provide(Desks.layer, DeskLayer) }
  const cluster = new EngineCluster(app, { database: true })
  const lost = { callsOfC: false, claimsForC: false }
  const { attach } = cluster.world.network
  const lossy: typeof attach = (node, host) =>
    Effect.map(attach(node, host), (transport) => ({
      ...transport,
      send: (to, channel, ...rest) =>
        (lost.callsOfC && node.id === "c" && channel === Channel.call) ||
        (lost.claimsForC && to === "c" && channel === Channel.sync) ||
        transport.send(to, channel, ...rest)
    }))
  Object.assign(cluster.world.network, { attach: lossy })
  await cluster.form("a", "b", "c")
  await cluster.get("c", (desks) => desks.ensure(Desk, name, {}).Wait({ ms: 0 }))
  const wait = (ms: number) => cluster.get("a", (desks) => desks.cast(Desk, name, "Wait", { ms }))
  const ship = () => cluster.begin("c", (desks) => Effect.flip(desks.client(Desk, name, { timeout: 120_000 }).Ship()))

  await wait(200)
  const shipping = ship()
  await cluster.pass(50)
  lost.callsOfC = lost.claimsForC = true
  cluster.moving(name, "b", "a")
  await cluster.until("the handler has begun", () => shippedOn.length > 0)
  cluster.world.crash("b")
  await cluster.until("the process is back", () => cluster.whereis("a", name) === "a")
  for (let n = 0; n < 2; n++) await wait(60_000)
  lost.callsOfC = false

  assert.deepStrictEqual(shippedOn, ["b"])
  assert.include(Effect.runSync(await cluster.ended(shipping)), { code: "MailboxFull", mayHaveRun: true })
  assert.include(Effect.runSync(await cluster.ended(ship())), { code: "MailboxFull", mayHaveRun: false })
}, TIMEOUT_MS)

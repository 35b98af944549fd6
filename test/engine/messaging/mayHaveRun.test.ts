// A call fails with `mayHaveRun: false` only if no handler has begun it.
import { assert, it } from "@effect/vitest"
import { Effect, Layer, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm, SwormError } from "@sworm/sworm"
import { steer, TIMEOUT_MS } from "../support.ts"
import { EngineCluster } from "../engineCluster.ts"

const name = "one@a"
const error = SwormError.CallError
const Relay = Process.make("Relay", {
  state: Schema.Int,
  mailboxCapacity: 1,
  protocol: [
    Rpc.make("Pay", { payload: { cents: Schema.Int }, primaryKey: () => "key" }),
    Rpc.make("PassRefusal", { error }),
    Rpc.make("PassRepeatable", { error }),
    Rpc.make("PassInStream", { error, stream: true }),
    Rpc.make("Misfit", { success: Schema.Int }),
    Rpc.make("Hang")
  ]
})
class Relays extends Sworm.Service<Relays>()("Relays", { placement: steer, processes: [Relay] }) {}

const nested = new SwormError.CallError({ name, code: "Overloaded", detail: "", mayHaveRun: false })
const RelayLayer = Relays.toLayer(Relay, {
  init: () => Effect.succeed(0),
  handlers: {
    Pay: () => Effect.void,
    PassRefusal: () => Effect.fail(nested),
    PassRepeatable: () =>
      Effect.fail(new SwormError.CallError({ name: "other", code: "Timeout", isRepeatable: true, detail: "" })),
    PassInStream: () => Stream.fail(nested),
    Misfit: () => Effect.succeed(0.5),
    Hang: () => Effect.never
  }
})

const start = async (node: string) => {
  const cluster = new EngineCluster({ service: Relays, layer: Layer.provide(Relays.layer, RelayLayer) })
  await cluster.form("a", "b")
  await cluster.get("a", (relays) => relays.register(name, Relay, {}))
  await cluster.until("b knows the name", () => cluster.whereis("b", name) === "a")
  const relays = await cluster.get(node, Effect.succeed)
  const relay = relays.client(Relay, name, { timeout: "1 minute" })
  const failure = (call: Effect.Effect<unknown, SwormError.CallError>) => cluster.get(node, () => Effect.flip(call))
  const fillMailbox = async (): Promise<void> => {
    for (let n = 0; n < 2; n++) await cluster.get("a", (relays) => relays.cast(Relay, name, "Hang", undefined))
  }
  return { cluster, failure, fillMailbox, relay, relays }
}

it.each(["a", "b"])("the error of a rejected call has mayHaveRun: false (caller on node %s)", async (node) => {
  const { cluster, failure, fillMailbox, relay, relays } = await start(node)
  await cluster.get(node, () => relay.Pay({ cents: 1 }))
  assert.include(await failure(relay.Pay({ cents: 2 })), { code: "KeyReused", mayHaveRun: false })
  assert.include(await failure(relay.Pay({ cents: 0.5 })), { code: "Encoding", mayHaveRun: false })
  assert.include(await failure(relays.client(Relay, "nobody").Hang()), { code: "NotRegistered", mayHaveRun: false })
  await fillMailbox()
  assert.include(await failure(relay.Hang()), { code: "MailboxFull", mayHaveRun: false })
}, TIMEOUT_MS)

it.each(["a", "b"])(
  "a rejection that a handler passes on from its own call has mayHaveRun: true (caller on node %s)",
  async (node) => {
    const { failure, relay } = await start(node)
    assert.include(await failure(relay.PassRefusal()), { code: "Overloaded", mayHaveRun: true })
    assert.include(await failure(Stream.runDrain(relay.PassInStream())), { code: "Overloaded", mayHaveRun: true })
    assert.isFalse(SwormError.isRetryable(await failure(relay.PassRepeatable())))
  },
  TIMEOUT_MS
)

it("a call whose reply can't be encoded fails with mayHaveRun: true", async () => {
  const { failure, relay } = await start("b")
  assert.include(await failure(relay.Misfit()), { code: "Encoding", mayHaveRun: true })
}, TIMEOUT_MS)

it("a call that is rejected after a lost attempt fails with mayHaveRun: true", async () => {
  const { cluster, fillMailbox, relay } = await start("b")
  await fillMailbox()
  cluster.world.network.cut("a", "b")
  const calling = cluster.begin("b", () => Effect.flip(relay.Hang()))
  await cluster.pass(100)
  cluster.world.network.heal()
  cluster.transports.get("b")!.disconnect("a", "reset")
  assert.include(Effect.runSync(await cluster.ended(calling)), { code: "MailboxFull", mayHaveRun: true })
}, TIMEOUT_MS)

it("an invalid payload fails `publish` with mayHaveRun: true, but a single cast with mayHaveRun: false", async () => {
  const { cluster, failure, relays } = await start("a")
  await cluster.get("a", () => relays.join("all", name))
  const payload = { cents: 0.5 }
  assert.include(await failure(relays.cast(Relay, name, "Pay", payload)), { code: "Encoding", mayHaveRun: false })
  assert.include(await failure(relays.publish(Relay, "all", "Pay", payload)), { code: "Encoding", mayHaveRun: true })
}, TIMEOUT_MS)

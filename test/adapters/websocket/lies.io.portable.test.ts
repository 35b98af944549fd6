// A member that sends impossible data is refused and named in the log, and the data is ignored.
import { assert, describe, it } from "@effect/vitest"
import { Context, Effect, Layer, Logger, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Membership, Node, Process, Sworm, Transport } from "@sworm/sworm"
import { Discovery } from "@sworm/sworm"
import * as Gossip from "@sworm/sworm/gossip"
import { encodeSync, type SyncMessage } from "../../../adapters/gossip/frames.ts"
import { msgpack } from "../../../src/protocol/wire/codec.ts"
import { encodeClaim } from "../../../src/protocol/wire/entries.ts"
import { Channel } from "../../../src/protocol/wire/wire.ts"
import { Method } from "../../../src/messaging/requests/table.ts"
import { claim, entry } from "../../protocol/support.ts"
import { open, waitUntil } from "./support.ts"

const Thing = Process.make("Thing", { protocol: [Rpc.make("Get", { success: Schema.Int })] })
class Things extends Sworm.Service<Things>()("Things", { processes: [Thing] }) {}
const Hosting = Things.layer.pipe(
  Layer.provide(Things.toLayer(Thing, { init: () => Effect.void, handlers: { Get: () => Effect.succeed(7) } }))
)

/** A node that runs things, and a member that can say anything to it. */
const meet = Effect.gen(function* () {
  const node = yield* open({ id: "honest" })
  const log: Array<string> = []
  const logger = Logger.make(({ message }) => void log.push([message].flat().map(String).join(" ")))
  const services = yield* Layer.build(Hosting.pipe(
    Layer.provideMerge(Gossip.layer({ shutdownTimeout: "200 millis" })),
    Layer.provide([
      Layer.succeed(Transport.Transport)(node.transport),
      Discovery.layer(Discovery.none),
      Node.layer({ id: "honest" })
    ]),
    Layer.provideMerge(Logger.layer([logger])),
    Layer.fresh
  ))
  yield* Context.get(services, Membership.Membership).awaitSynced
  const liar = yield* open({ id: "liar" })
  yield* liar.transport.connect(node.address)
  const things = Context.get(services, Things)
  return {
    node,
    log,
    liar,
    services,
    things,
    say: (channel: number, body: unknown) =>
      void liar.transport.send("honest", channel, msgpack.encode(body), "protocol"),
    /** Checks that the node still registers names with usual epochs, and answers calls. */
    goesOn: Effect.gen(function* () {
      const ref = yield* things.register(`thing-${performance.now()}`, Thing, {})
      assert.isBelow(ref.epoch, Date.now() + 1e9)
      assert.strictEqual(yield* things.client(Thing, ref.name).Get(), 7)
    })
  }
})

const LAST = Number.MAX_SAFE_INTEGER

const nothing: SyncMessage & { readonly _tag: "Deltas" } = {
  _tag: "Deltas",
  deltas: [],
  complete: true,
  awaited: false,
  floor: 0
}

const lies: Readonly<Record<string, SyncMessage>> = {
  "a claim": {
    ...nothing,
    deltas: [{
      section: "5/liar",
      from: 0,
      to: 1,
      swept: 0,
      entries: [["nThings\nthing", 1, entry(claim(LAST - 1, ["1/liar"]))]]
    }]
  },
  "the least epoch of all": { ...nothing, floor: LAST - 1 },
  "the same in a summary": {
    _tag: "Digest",
    keys: 0,
    requests: { latest: 0, answered: 0 },
    versions: new Map(),
    buried: new Map(),
    synced: true,
    floor: LAST - 1,
    wants: false
  }
}

describe("a member that sends impossibly high epochs", () => {
  for (const [what, lie] of Object.entries(lies)) {
    it.live(`in ${what} is disconnected and named in the log, and epochs don't change`, () =>
      Effect.gen(function* () {
        const { goesOn, liar, node, say } = yield* meet
        say(Channel.sync, encodeSync(lie))
        yield* waitUntil("it is cut off", () => liar.reported.down.length > 0)
        assert.isTrue(node.log.some((line) => /"liar".*epoch from the future/.test(line)), node.log.join("\n"))
        yield* goesOn
      }))
  }

  it.live("in a move is rejected by the target, which writes nothing", () =>
    Effect.gen(function* () {
      const { goesOn, liar, say, things } = yield* meet
      const answers: Array<unknown> = []
      liar.transport.receive(Channel.request, (_, body) => void answers.push(msgpack.decode(body)))
      const offered = encodeClaim(
        claim(LAST - 2, ["1/liar"], { spec: { type: "Thing", args: {}, restart: "transient" } })
      )
      say(Channel.request, [1, [
        0,
        1,
        Method.offer.number,
        ["Things", "thing", LAST - 1, offered, false, null, [[], [], []]],
        5000
      ]])
      yield* waitUntil("it is answered", () => answers.length > 0)
      assert.match(JSON.stringify(answers[0]), /no epoch from the future/)
      assert.deepStrictEqual(yield* things.running().registered, [])
      yield* goesOn
    }))
})

it.live("a member that reports a newer version of this node's state than this node has written is named in the log", () =>
  Effect.gen(function* () {
    const { goesOn, log, say, services } = yield* meet
    const { boot } = yield* Context.get(services, Membership.Membership).self
    const section = `${boot}/honest`
    say(Channel.sync, encodeSync({ ...nothing, deltas: [{ section, from: 0, to: 999, swept: 0, entries: [] }] }))
    yield* waitUntil(
      "it is named",
      () => log.some((line) => /"liar" has a newer version of this node's data/.test(line))
    )
    yield* goesOn
  }))

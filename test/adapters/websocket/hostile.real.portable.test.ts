// Nightly only.
// A peer that knows the secret sends invalid data to a node with processes. The node and its other peers continue.
import { assert, describe, it } from "@effect/vitest"
import { Context, Effect, Layer, type Scope } from "effect"
import { randomBytes } from "node:crypto"
import { Discovery, Membership, Node, Transport } from "@sworm/sworm"
import * as Gossip from "@sworm/sworm/gossip"
import { msgpack } from "../../../src/protocol/wire/codec.ts"
import { Channel } from "../../../src/protocol/wire/wire.ts"
import { Counter, CounterLayer, Counters } from "../../cluster/counter.ts"
import { dialProven, frame } from "./raw.ts"
import { CHANNEL, type Listening, open, rejections } from "./support.ts"

const GIGABYTE = 2 ** 30

const connected = (node: Listening, id: string): boolean => node.transport.peers().some((peer) => peer.id === id)

// ---- a whole node

const wholeNode = (id: string, seeds: ReadonlyArray<string>) =>
  Effect.flatMap(open({ id }), (listening) => {
    const services = Layer.mergeAll(
      Layer.succeed(Transport.Transport)(listening.transport),
      Discovery.layer(Discovery.seeds(seeds)),
      Node.layer({ id })
    )
    const layer = Counters.layer.pipe(
      Layer.provide(CounterLayer),
      Layer.provideMerge(Gossip.layer({ shutdownTimeout: "200 millis" })),
      Layer.provide(services),
      Layer.fresh
    )
    return Effect.map(Layer.build(layer), (context) => ({ ...listening, context }))
  })

/** Two nodes that run processes between them. */
const twoNodes: Effect.Effect<
  { readonly node: Listening; readonly alive: Effect.Effect<void, unknown> },
  unknown,
  Scope.Scope
> = Effect.gen(function* () {
  const node = yield* wholeNode("node-a", [])
  const other = yield* wholeNode("node-b", [node.address])
  yield* Context.get(other.context, Membership.Membership).awaitSynced
  const counters = Context.get(other.context, Counters)
  let round = 0
  const alive = Effect.gen(function* () {
    const names = Array.from({ length: 6 }, (_, i) => `counter-${++round}-${i}`)
    for (const name of names) yield* counters.register(name, Counter, { start: round })
    const members = yield* Context.get(other.context, Membership.Membership).members
    assert.deepStrictEqual(
      members.filter(({ id }) => id.startsWith("node-")).map(({ id, status }) => [id, status]),
      [["node-a", "alive"], ["node-b", "alive"]]
    )
    for (const name of names) assert.isAbove(yield* counters.client(Counter, name).Increment({ by: 1 }), 0)
    assert.isTrue(connected(node, "node-b"), "the other node is still connected")
  })
  yield* alive
  return { node, alive }
})

describe.concurrent("a node that runs processes", () => {
  // These nodes are on gossip, and only a strict backend receives last frames.
  const channels = Object.entries(Channel).filter(([name]) => name !== "exit")

  for (const [name, channel] of channels) {
    it.live(
      `gets random bytes on its ${name} channel: that connection ends, and nothing else happens`,
      () =>
        Effect.gen(function* () {
          const { alive, node } = yield* twoNodes
          for (let i = 0; i < 30; i++) {
            const before = yield* rejections("frame")
            const peer = yield* dialProven(node.address, { id: "hostile", boot: i + 1 })
            // 0xc1 is the one byte that MessagePack never uses
            peer.binary(
              frame(
                channel,
                Buffer.concat([i % 2 === 0 ? Buffer.from([0xc1]) : Buffer.alloc(0), randomBytes(i * 7 + 1)])
              )
            )
            peer.binary(frame(channel, Buffer.from([0xc1])))
            const { code } = yield* peer.ended
            assert.strictEqual(code, 4003)
            assert.isAtLeast((yield* rejections("frame")) - before, 1)
          }
          yield* alive
        }),
      240_000
    )

    it.live(
      `gets decodable but meaningless frames on its ${name} channel, and is unaffected`,
      () =>
        Effect.gen(function* () {
          const { alive, node } = yield* twoNodes
          const deep = Buffer.concat([Buffer.alloc(100_000, 0x91), Buffer.from([0xc0])])
          const nonsense: Array<Uint8Array> = [
            ...[
              null,
              7,
              -1,
              "text",
              {},
              [],
              [[]],
              [0],
              [1],
              [2],
              [3],
              [4],
              [5],
              [99],
              [0, -1, null],
              [0, 1.5, {}, []],
              [
                1,
                ["x", -1],
                true,
                0,
                true
              ],
              [2, [[1, 2, 3, 4]], true, 0],
              [0, 1, [["id"]]],
              [0, 2 ** 60, "s", "n", "t", null, -1, null]
            ].map((value) => msgpack.encode(value)),
            ...[0, 1, 2, 3, 4, 5, 6].map((kind) => msgpack.encode([kind, {}, {}, {}, {}, {}, {}, {}, {}])),
            ...[0, 1, 2, 3, 4, 5, 6].map((kind) => msgpack.encode([kind, 1, "a", "b", "c", "d", "e", "f", "g"])),
            deep,
            // an array and a map that announce 4 billion items
            Buffer.from([0xdd, 0xff, 0xff, 0xff, 0xff, 0xc0]),
            Buffer.from([0xdf, 0xff, 0xff, 0xff, 0xff, 0xa1, 0x61, 0xc0]),
            // text and bytes that announce 4 GB
            Buffer.from([0xdb, 0xff, 0xff, 0xff, 0xff, 0x61]),
            Buffer.from([0xc6, 0xff, 0xff, 0xff, 0xff, 0x61])
          ]
          for (const [index, body] of nonsense.entries()) {
            const peer = yield* dialProven(node.address, { id: "hostile", boot: index + 1 })
            peer.binary(frame(channel, body))
            // a frame that is no frame ends the connection: the one before has been looked at by then
            peer.binary(frame(CHANNEL, "", GIGABYTE))
            const { code } = yield* peer.ended
            assert.strictEqual(code, 4003)
          }
          yield* alive
        }),
      240_000
    )
  }
})

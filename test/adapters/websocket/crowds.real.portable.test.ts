// Clients that keep a port busy without being nodes: nodes can still connect, and the cluster is unaffected.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { connect, type Socket } from "node:net"
import { parseAddress } from "../../../adapters/websocket/address.ts"
import { SECRET } from "../../support/secrets.ts"
import { dialProven, dialRaw, greet, helloOf } from "./raw.ts"
import { open, rejections, waitUntil } from "./support.ts"

const CROWD = 500

/** Opens this many silent connections until the scope closes. */
const idle = (address: string, count: number) =>
  Effect.acquireRelease(
    Effect.sync(() => {
      const { host, port } = parseAddress(address) as { readonly host: string; readonly port: number }
      return Array.from({ length: count }, () => connect(port, host).on("error", () => {}))
    }),
    (sockets: ReadonlyArray<Socket>) => Effect.sync(() => sockets.forEach((socket) => socket.destroy()))
  )

describe("a port with many clients", () => {
  it.live(`accepts a new node and keeps a connected one despite ${CROWD} idle connections`, () =>
    Effect.gen(function* () {
      const node = yield* open({ id: "node", maxConnections: 100, handshakeTimeout: "30 seconds" })
      const friend = yield* open({ id: "friend" })
      yield* friend.transport.connect(node.address)
      const sockets = yield* idle(node.address, CROWD)
      yield* waitUntil("the first of them had to make room", () => sockets.some((socket) => socket.destroyed))
      const late = yield* open({ id: "late" })
      assert.strictEqual((yield* late.transport.connect(node.address)).id, "node")
      assert.deepStrictEqual(friend.reported.down, [])
      assert.deepStrictEqual(node.transport.peers().map(({ id }) => id).sort(), ["friend", "late"])
    }))

  it.live("accepts a new node and keeps a connected one despite unfinished handshakes", () =>
    Effect.gen(function* () {
      const node = yield* open({ id: "node", secret: SECRET, maxConnections: 50, handshakeTimeout: "30 seconds" })
      const friend = yield* open({ id: "friend", secret: SECRET })
      yield* friend.transport.connect(node.address)
      const strangers = yield* Effect.forEach(
        Array.from({ length: CROWD }, (_, i) => `stranger-${i}`),
        (id) => Effect.tap(dialRaw(node.address), (peer) => Effect.ignore(greet(peer, helloOf({ id })))),
        { concurrency: 32 }
      )
      yield* waitUntil(
        "most of them had to make room",
        () => strangers.filter(({ closed }) => closed !== undefined).length > CROWD / 2
      )
      const late = yield* open({ id: "late", secret: SECRET })
      assert.strictEqual((yield* late.transport.connect(node.address)).id, "node")
      assert.deepStrictEqual(friend.reported.down, [])
    }))

  it.live("rejects further visitors while there is still room for members", () =>
    Effect.gen(function* () {
      const before = yield* rejections("handshake")
      const node = yield* open({ id: "node", maxConnections: 8 })
      for (let i = 0; i < 6; i++) {
        const visitor = yield* open({ id: `v${i}`, visitor: true, listen: undefined })
        yield* visitor.transport.connect(node.address)
      }
      const seventh = yield* open({ id: "v7", visitor: true, listen: undefined })
      assert.match((yield* Effect.flip(seventh.transport.connect(node.address))).detail, /too many connections/)
      assert.isAbove(yield* rejections("handshake"), before)
      yield* dialProven(node.address, { id: "member" })
      yield* dialProven(node.address, { id: "another" })
    }))
})

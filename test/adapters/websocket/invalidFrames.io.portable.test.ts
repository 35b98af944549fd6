// A peer that knows the secret and breaks the protocol is disconnected and counted, and the node and its other peers
// continue. `hostile.real.portable.test.ts` has a node with processes.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { randomBytes } from "node:crypto"
import { Channel } from "../../../src/protocol/wire/wire.ts"
import { dialProven, dialRaw, frame, frameHead, Opcode, type RawPeer } from "./raw.ts"
import { bytes, CHANNEL, type Listening, open, rejections, waitUntil } from "./support.ts"

const GIGABYTE = 2 ** 30

const connected = (node: Listening, id: string): boolean => node.transport.peers().some((peer) => peer.id === id)

/** A node, a friend that stays connected, and a peer that does something bad and must be gone afterwards. */
const breaks = Effect.fnUntraced(function* (act: (peer: RawPeer) => void, counted: boolean) {
  const node = yield* open({ id: "node" })
  const friend = yield* dialProven(node.address, { id: "friend" })
  const peer = yield* dialProven(node.address, { id: "hostile" })
  yield* waitUntil("both are up", () => connected(node, "friend") && connected(node, "hostile"))
  const before = yield* rejections("frame")
  act(peer)
  const closed = yield* peer.ended
  yield* waitUntil("it is down", () => !connected(node, "hostile"))
  assert.deepStrictEqual(node.reported.down.map(({ id }) => id), ["hostile"])
  if (counted) assert.strictEqual((yield* rejections("frame")) - before, 1)
  assert.isUndefined(friend.closed)
  friend.binary(frame(CHANNEL, "still here"))
  yield* waitUntil("the friend is heard", () => node.received.some(({ text }) => text === "still here"))
  yield* dialProven(node.address, { id: "hostile", boot: 2 })
  return closed
})

describe("after the handshake", () => {
  it.live("random bytes end the connection", () =>
    Effect.gen(function* () {
      for (let length = 1; length <= 4096; length *= 4) {
        // the first byte says that the frame is longer than any message
        const noise = randomBytes(length)
        noise[0] = 0xff
        const { code } = yield* breaks((peer) => peer.binary(noise), true)
        assert.strictEqual(code, 4003)
      }
    }))

  it.live("a text message ends the connection", () =>
    Effect.gen(function* () {
      const { code } = yield* breaks((peer) => peer.text("hello"), true)
      assert.strictEqual(code, 4003)
    }))

  it.live("an inner frame that announces 1 GB ends the connection", () =>
    Effect.gen(function* () {
      const { code } = yield* breaks((peer) => peer.binary(frame(CHANNEL, "x", GIGABYTE)), true)
      assert.strictEqual(code, 4003)
    }))

  it.live("half a frame header ends the connection", () =>
    Effect.gen(function* () {
      const { code } = yield* breaks((peer) => peer.binary(Buffer.from([0, 0, 0])), true)
      assert.strictEqual(code, 4003)
    }))

  it.live("a message header that announces 1 GB ends the connection", () =>
    breaks(
      (peer) => peer.socket.write(Buffer.concat([frameHead(Opcode.binary, GIGABYTE, true), Buffer.alloc(4)])),
      false
    ))

  it.live("fragments that exceed the largest message together end the connection", () =>
    breaks((peer) => {
      peer.send(Opcode.binary, new Uint8Array(600_000), false)
      peer.send(Opcode.continuation, new Uint8Array(600_000), false)
      peer.send(Opcode.continuation, new Uint8Array(600_000), true)
    }, false))

  it.live("a reserved opcode ends the connection", () => breaks((peer) => peer.send(5, "what"), false))

  it.live("frames of unknown channels are ignored", () =>
    Effect.gen(function* () {
      const node = yield* open({ id: "node" })
      const peer = yield* dialProven(node.address, { id: "peer" })
      for (let channel = 0; channel < 256; channel++) {
        // the transport itself listens to one
        if (channel !== CHANNEL && channel !== Channel.relay) peer.binary(frame(channel, randomBytes(20)))
      }
      peer.binary(Buffer.concat([frame(200, "unknown"), frame(CHANNEL, "known"), frame(CHANNEL, "")]))
      yield* waitUntil("the known ones are heard", () => node.received.length >= 2)
      assert.deepStrictEqual(node.received.map(({ text }) => text), ["known", ""])
      assert.isUndefined(peer.closed)
      assert.isTrue(connected(node, "peer"))
    }))
})

describe("before the handshake", () => {
  it.live("a message header that announces 1 GB ends the connection", () =>
    Effect.gen(function* () {
      const node = yield* open({ id: "node" })
      const peer = yield* dialRaw(node.address)
      peer.socket.write(Buffer.concat([frameHead(Opcode.binary, GIGABYTE, true), Buffer.alloc(4), randomBytes(1000)]))
      yield* peer.ended
      yield* dialProven(node.address, { id: "friend" })
    }))
})

it.live("a peer that is disconnected receives the reason", () =>
  Effect.gen(function* () {
    const node = yield* open({ id: "node" })
    const peer = yield* dialProven(node.address, { id: "peer" })
    yield* waitUntil("it is up", () => connected(node, "peer"))
    node.transport.disconnect("peer", "no longer wanted")
    assert.deepStrictEqual(yield* peer.ended, { code: 4003, reason: "no longer wanted" })
    assert.deepStrictEqual(node.reported.down, [{ id: "peer", detail: "no longer wanted" }])
    assert.isFalse(node.transport.send("peer", CHANNEL, bytes("x"), "user"))
  }))

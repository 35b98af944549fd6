// Relayed connections of a node.
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import { msgpack } from "../../../src/protocol/wire/codec.ts"
import { relayedMessage, relayFrame } from "../../../src/protocol/wire/relayFrames.ts"
import { Channel } from "../../../src/protocol/wire/wire.ts"
import { make } from "../../../src/messaging/transport/relaying.ts"
import type { Peer, Transport, TransportEvents } from "../../../src/Transport.ts"

const peer = (id: string): Peer => ({ id, boot: 1, address: `at-${id}` })

/** Simulated connections of a node, which record its messages to relays. */
const connections = () => {
  const listeners: Array<TransportEvents> = []
  const takers = new Map<number, (from: Peer, body: Uint8Array) => void>()
  const said: Array<string> = []
  const transport: Transport = {
    address: "at-b",
    maxFrameBytes: 64 * 1024,
    send: (_, channel, body) => {
      const frame = channel === Channel.relay ? relayFrame.decode(msgpack.decode(body)) : undefined
      if (frame?._tag === "Pass") said.push(relayedMessage.decode(frame.message)!._tag)
      return true
    },
    connect: () => Effect.never,
    receive: (channel, take) => {
      takers.set(channel, take)
      return () => {}
    },
    subscribe: (events) => {
      listeners.push(events)
      return () => {}
    },
    learn: () => {},
    disconnect: () => {},
    peers: () => []
  }
  const up = (id: string) => listeners.forEach((events) => events.up(peer(id)))
  const relayed = (via: string, from: string, session: number) => {
    const frame = relayFrame.encode({
      _tag: "From",
      ...peer(from),
      session,
      message: relayedMessage.encode({ _tag: "Open", isBeside: false })
    })
    takers.get(Channel.relay)!(peer(via), msgpack.encode(frame))
  }
  return { transport, said, up, relayed }
}

it.effect("a relayed connection that replaces another one is accepted before it is used", () =>
  Effect.gen(function* () {
    const { relayed, said, transport, up } = connections()
    const { send, subscribe } = yield* make("b", transport)
    const heard: Array<string> = []
    subscribe({
      up: ({ id }) => void heard.push(`up ${id}`),
      // as the members' detector does: it looks at once whether the other end still lives
      down: ({ id }) => {
        heard.push(`down ${id}`)
        send(id, Channel.swim, new Uint8Array(1), "protocol")
      },
      unreachable: () => {}
    })
    up("a")
    up("c")
    yield* TestClock.adjust("10 seconds")
    for (const session of [2, 4]) {
      relayed("c", "a", session)
      assert.deepStrictEqual(said.splice(0), ["Accept", "Data"])
      assert.deepStrictEqual(heard.splice(0).slice(-2), ["down a", "up a"])
    }
  }))

// The member lists of a member and of a visitor, on a transport whose frames the tests write.
import { describe, expect, it, vi } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import { decodeSwim, encodeSwim } from "../../../adapters/gossip/frames.ts"
import * as Members from "../../../adapters/gossip/membership/members.ts"
import { resolveGossip } from "../../../adapters/gossip/Options.ts"
import type { SwimMessage } from "../../../adapters/gossip/swim/messages.ts"
import { makeVisitorBackend } from "../../../adapters/gossip/visitorBackend.ts"
import { Discovery } from "../../../src/Discovery.ts"
import { Node } from "../../../src/Node.ts"
import type { Update } from "../../../src/protocol/rules/members.ts"
import { msgpack } from "../../../src/protocol/wire/codec.ts"
import { Channel } from "../../../src/protocol/wire/wire.ts"
import { type Peer, Transport } from "../../../src/Transport.ts"
import { stub } from "../../support/stubs.ts"

const node = stub<Node>({ id: "a", boot: 1, section: "1/a", labels: {} })
const options = resolveGossip({ forgetAfter: 100 }, stub({ joinGraceMs: 0, deltaBytes: 1e6 }))
const MEMBER: Peer = { id: "b", boot: 1, address: "b:1" }
const VISITOR: Peer = { id: "v", boot: 1, address: "", visitor: { name: "", may: "find" } }

const update = (id: string, fields: Partial<Update> = {}): Update => ({
  id,
  boot: 1,
  incarnation: 0,
  status: "alive",
  address: `${id}:1`,
  synced: true,
  labels: {},
  ...fields
})

const makeNetwork = () => {
  const receivers = new Map<number, (from: Peer, body: Uint8Array) => void>()
  const sent: Array<readonly [to: string, message: SwimMessage]> = []
  const [peers, disconnect, learn] = [[MEMBER, VISITOR], vi.fn(), vi.fn()]
  const transport = stub<Transport>({
    address: "a:1",
    peers: () => peers,
    disconnect,
    learn,
    connect: () => Effect.never,
    subscribe: () => () => {},
    send: (to: string, _: number, body: Uint8Array) => sent.push([to, decodeSwim(msgpack.decode(body))]) > 0,
    receive: (channel: number, receive: never) => (receivers.set(channel, receive), () => {})
  })
  const hear = (message: SwimMessage, from = MEMBER) =>
    receivers.get(Channel.swim)!(from, msgpack.encode(encodeSwim(message)))
  return {
    transport,
    disconnect,
    learn,
    peers,
    sent,
    hear,
    gossip: (...updates: ReadonlyArray<Update>) => hear({ _tag: "Gossip", updates }),
    list: (...updates: ReadonlyArray<Update>) => hear({ _tag: "State", updates, answer: false, digest: 0 })
  }
}

describe("a member", () => {
  const start = Effect.gen(function* () {
    const network = makeNetwork()
    const hooks = { onChange: vi.fn(), onForgets: vi.fn(), onEvicted: vi.fn(), onDeclaredDead: vi.fn() }
    const members = yield* Members.make(node, network.transport, stub({}), options, stub(hooks), () => [])
    network.list(update("b"), update("c"), update("d"))
    /** Lets two members report the death of "c", since one report isn't enough. */
    const reportDeath = (incarnation = 0) => {
      const updates = [update("c", { status: "dead", incarnation })]
      for (const id of ["b", "d"]) network.hear({ _tag: "Gossip", updates }, { ...MEMBER, id })
    }
    return { ...network, hooks, members, reportDeath }
  })

  it.effect("tells its visitors of each change, and believes none of their reports", () =>
    Effect.gen(function* () {
      const { gossip, hear, members, sent } = yield* start
      sent.length = 0
      hear({ _tag: "Gossip", updates: [update("c", { status: "dead" })] }, VISITOR)
      expect([members.member("c")?.status, sent]).toEqual(["alive", []])
      gossip(update("c", { status: "leaving" }))
      expect(sent.filter(([to]) => to === "v")).toMatchObject([["v", { updates: [{ id: "c", status: "leaving" }] }]])
    }))

  it.effect("learns the addresses of others, and disconnects a member once for its death", () =>
    Effect.gen(function* () {
      const { disconnect, learn, reportDeath } = yield* start
      expect(learn.mock.calls).toEqual([["b", "b:1"], ["c", "c:1"], ["d", "d:1"]])
      for (const incarnation of [0, 1]) reportDeath(incarnation)
      expect(disconnect.mock.calls).toEqual([["c", "it was declared dead"]])
    }))

  it.effect("refutes its own death before it reacts to that death", () =>
    Effect.gen(function* () {
      const { gossip, hooks, members, sent } = yield* start
      members.announce({ synced: true })
      const { incarnation } = members.self()
      sent.length = 0
      hooks.onDeclaredDead.mockImplementation(() => sent.length)
      gossip(update("a", { status: "dead", incarnation }))
      expect(sent.length).toBeGreaterThan(0)
      expect(hooks.onDeclaredDead.mock.results).toMatchObject([{ value: sent.length }])
    }))

  it.effect("evicts a member on request only if that member is dead and not connected", () =>
    Effect.gen(function* () {
      const { hooks, members, peers, reportDeath } = yield* start
      expect(["c", "unknown"].map(members.forget)).toEqual([false, false])
      reportDeath()
      peers.push({ ...MEMBER, id: "c" })
      expect(members.forget("c")).toBe(false)
      peers.pop()
      expect([members.forget("c"), members.isForgotten("1/c"), members.isForgotten("2/c")]).toEqual([true, true, false])
      expect(hooks.onEvicted).toHaveBeenCalledOnce()
    }))

  it.effect.each([[10, true], [89, true], [90, false]] as const)(
    "reports an eviction with the time since the death, unless 90% of forgetAfter have passed: %j",
    ([deadMs, isReported]) =>
      Effect.gen(function* () {
        const { hooks, members, reportDeath } = yield* start
        reportDeath()
        yield* TestClock.adjust(deadMs)
        expect([deadMs + 1, deadMs].map(members.forgetLongestDead)).toEqual([undefined, "c"])
        expect(hooks.onForgets.mock.calls).toEqual(isReported ? [["c", deadMs]] : [])
      })
  )

  it.effect("keeps the time of death of a member that an operator evicts, and passes that time on", () =>
    Effect.gen(function* () {
      const { gossip, hooks, members, reportDeath, sent } = yield* start
      reportDeath()
      yield* TestClock.adjust(50)
      // Outgoing updates are dated by the latest tick or message.
      gossip()
      sent.length = 0
      members.forget("c")
      expect(hooks.onForgets.mock.calls).toEqual([["c", 50]])
      expect(sent.find(([to]) => to === "b")?.[1])
        .toMatchObject({ updates: [{ id: "c", forgotten: true, confirmedStopped: true, goneMs: 50 }] })
    }))
})

describe("a visitor", () => {
  const start = Effect.gen(function* () {
    const network = makeNetwork()
    const changes: Array<string> = []
    const onChange = ({ id, status }: Update) => changes.push(`${id} ${status}`)
    const { members } = yield* makeVisitorBackend(stub({ onChange }), options).pipe(
      Effect.provideService(Node, node),
      Effect.provideService(Transport, network.transport),
      Effect.provideService(Discovery, stub({}))
    )
    return { ...network, changes, members, present: () => members.view().present.map(({ id }) => id) }
  })

  it.effect("ignores outdated updates, and the deaths of members that it never knew", () =>
    Effect.gen(function* () {
      const { changes, gossip, learn, present } = yield* start
      gossip(update("b"), update("c", { address: "" }), update("d", { status: "dead" }))
      gossip(update("c", { status: "left", address: "" }), update("c"), update("b"))
      expect([changes, present(), learn.mock.calls]).toEqual([["b alive", "c alive", "c left"], ["b"], [["b", "b:1"]]])
    }))

  it.effect("drops a member that has been missing for three rounds of dials, but only when a full list arrives", () =>
    Effect.gen(function* () {
      const { changes, gossip, list, members, present } = yield* start
      list(update("b"), update("c"), update("d"), update("d", { status: "left" }))
      yield* TestClock.adjust(29_999)
      list(update("b"))
      yield* TestClock.adjust(1)
      gossip()
      expect(present()).toEqual(["b", "c"])
      changes.length = 0
      list()
      expect([changes, members.everyone().map(({ id }) => id)]).toEqual([["c dead"], ["b"]])
    }))

  it.effect("considers a section's writer gone if that boot has ended, or if the node is unknown", () =>
    Effect.gen(function* () {
      const { gossip, members } = yield* start
      gossip(update("b", { boot: 2 }), update("c", { boot: 2 }), update("c", { boot: 2, status: "dead" }))
      expect(["1/b", "2/b", "3/b", "2/c", "3/c", "1/d"].filter(members.isGone)).toEqual(["1/b", "2/c", "1/d"])
    }))
})

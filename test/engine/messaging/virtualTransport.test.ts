// The virtual network reports and times its faults as sockets do, since all simulations rely on that.
import { describe, expect, it } from "@effect/vitest"
import { Clock, Effect, Exit, Fiber, Scope } from "effect"
import { TestClock } from "effect/testing"
import { VirtualLinks, type Weather } from "../../../src/messaging/transport/virtualLinks.ts"
import { attach } from "../../../src/messaging/transport/virtualTransport.ts"
import { later } from "../../../src/util/time/alarms.ts"
import { stub, timeParts, times } from "../../support/stubs.ts"
import { forkNow } from "../../support/testClock.ts"

const DELAY = { delay: { minMs: 10, maxMs: 10 } }

/** Starts the nodes a and b. `pass` returns their events, with the ms since the call. */
const open = Effect.fnUntraced(function* (weather: Weather = DELAY) {
  const { fork, nowMs } = yield* timeParts
  const waitingTasks = new Map<string, Array<() => void>>()
  const tell = (host: string, run: () => void) => void (waitingTasks.get(host)?.push(run) ?? run())
  const links = new VirtualLinks({ ...weather, silenceTimeoutMs: 4000 }, {
    nowMs,
    later: (host, ms, run) => fork(later(ms, () => tell(host, run))),
    tell
  })
  /** Suspends a host while an effect runs, as a simulated machine does. */
  const whileStalled = Effect.fnUntraced(function* (host: string, effect: Effect.Effect<unknown>) {
    const tasks: Array<() => void> = []
    waitingTasks.set(host, tasks)
    links.stall(host, true)
    yield* effect
    links.stall(host, false)
    waitingTasks.delete(host)
    for (const run of tasks) run()
  })
  const events: Array<readonly [what: string, atMs: number]> = []
  const join = Effect.fnUntraced(function* (id: string, host = id) {
    const scope = yield* Scope.fork(yield* Effect.scope)
    const transport = yield* Scope.provide(attach(links, stub({ id, boot: host }), host, 4), scope)
    const note = (what: string) => events.push([`${host} ${what}`, nowMs()])
    transport.receive(1, (_, [byte]) => {
      if (byte === 255) throw new Error("invalid")
      note(`gets ${byte}`)
    })
    transport.subscribe({
      up: () => {},
      down: ({ id }) => note(`loses ${id}`),
      unreachable: (id, refused) => note(`${refused ? "is refused by" : "can't reach"} ${id}`),
      contested: (other) => note(`is contested by ${other?.boot ?? "a peer"}`)
    })
    const send = (to: string, ...bytes: Array<number>) =>
      bytes.map((byte) => transport.send(to, 1, Uint8Array.of(byte), "user"))
    return { leave: Scope.close(scope, Exit.void), send, transport }
  })
  const pass = Effect.fnUntraced(function* () {
    const sinceMs = nowMs()
    yield* TestClock.adjust(10_000)
    return events.splice(0).map(([what, atMs]) => [what, atMs - sinceMs] as const)
  })
  const [a, b] = [yield* join("a"), yield* join("b")]
  const connect = Effect.suspend(() => (a.send("b", 0), pass()))
  return { a, b, connect, join, links, pass, whileStalled }
})

const namesOf = (events: ReadonlyArray<readonly [string, number]>) => events.map(([what]) => what)

type Fault = (links: VirtualLinks) => void

describe("a dial", () => {
  it.effect.each<[string, Fault, string, string, number]>([
    ["is dead", (links) => links.kill("b"), "is refused by", "Refused", 0],
    ["is partitioned", (links) => links.sever("a", "b"), "can't reach", "Timeout", 1000],
    ["can't respond", (links) => links.cut("b", "a"), "can't reach", "Timeout", 1000],
    ["is stalled", (links) => links.stall("b", true), "can't reach", "Timeout", 1000]
  ])(
    "is refused only if nothing listens, and otherwise times out: the peer %s",
    ([, fault, event, reason, ms]) =>
      Effect.gen(function* () {
        const { a, connect, links, pass } = yield* open()
        fault(links)
        const dial = yield* forkNow(
          Effect.all([Effect.flip(a.transport.connect("virtual:b")), Clock.currentTimeMillis])
        )
        expect(yield* connect).toEqual([[`a ${event} b`, ms || 10]])
        expect([yield* Fiber.join(dial), yield* pass()]).toMatchObject([[{ reason }, ms + 10], []])
      })
  )

  it.effect("delivers the frames that have waited for it, at the address that the node has learned", () =>
    Effect.gen(function* () {
      const { a, join, pass } = yield* open()
      yield* join("c", "elsewhere")
      a.transport.learn("c", "virtual:elsewhere")
      expect(a.send("c", 1, 2)).toEqual([true, true])
      expect(yield* pass()).toEqual([["elsewhere gets 1", 20], ["elsewhere gets 2", 20]])
    }))

  it.effect("reports its node as unreachable if a node with another id has taken the address", () =>
    Effect.gen(function* () {
      const { connect, join, links } = yield* open()
      links.kill("b")
      yield* join("successor", "b")
      expect(yield* connect).toEqual([["a can't reach b", 10]])
    }))

  it.effect.each([["a", "twin is contested by a"], ["b", "twin is contested by a peer"]] as const)(
    "to %s fails for a second node with the id of a",
    ([to, event]) =>
      Effect.gen(function* () {
        const { connect, join, pass } = yield* open()
        yield* connect
        const { transport } = yield* join("a", "twin")
        const dial = yield* forkNow(Effect.flip(transport.connect(`virtual:${to}`)))
        expect([namesOf(yield* pass()), (yield* Fiber.join(dial)).reason]).toEqual([[event], "Handshake"])
      })
  )
})

describe("a connection", () => {
  it.effect("takes frames up to the size limit, but none for the node itself, and none from a dead node", () =>
    Effect.gen(function* () {
      const { a, b, links } = yield* open()
      links.kill("b")
      expect([4, 5].map((size) => a.transport.send("b", 1, new Uint8Array(size), "user"))).toEqual([true, false])
      expect([a.send("a", 1), b.send("a", 1)]).toEqual([[false], [false]])
    }))

  it.effect.each<[Weather, { count: number; isOrdered: boolean }]>([
    [{}, { count: 20, isOrdered: true }],
    [{ reordering: 1 }, { count: 20, isOrdered: false }],
    [{ duplication: 1 }, { count: 40, isOrdered: false }],
    [{ loss: 1 }, { count: 0, isOrdered: true }]
  ])("with varying delays and %j delivers 20 frames as %j", ([weather, expected]) =>
    Effect.gen(function* () {
      const { a, connect, pass } = yield* open({ delay: { minMs: 100, maxMs: 200 }, ...weather })
      yield* connect
      a.send("b", ...times(20, Number))
      const events = yield* pass()
      expect({ count: events.length, isOrdered: events.every(([what], at) => what === `b gets ${at}`) }).toEqual(
        expected
      )
      expect(events.filter(([, ms]) => ms < 100 || ms > 200)).toEqual([])
    }))

  it.effect.each<[string, Fault]>([
    ["a partition", (links) => links.sever("a", "b")],
    ["a cut in one direction", (links) => links.cut("a", "b")],
    ["one side has forgotten it", (links) => links.forget("a", "b")]
  ])(
    "delivers nothing after %s, and ends within the second half of the silence timeout",
    ([, fault]) =>
      Effect.gen(function* () {
        const { a, connect, links, pass } = yield* open()
        yield* connect
        a.send("b", 1)
        fault(links)
        const events = yield* pass()
        expect(namesOf(events).sort()).toEqual(["a loses b", "b loses a"])
        expect(events.filter(([, ms]) => ms < 2000 || ms > 4000)).toEqual([])
      })
  )

  it.effect("survives a partition that heals in time", () =>
    Effect.gen(function* () {
      const { a, b, connect, links, pass } = yield* open()
      yield* connect
      links.sever("a", "b")
      yield* TestClock.adjust(1999)
      links.heal("b", "a")
      a.send("b", 1)
      b.send("a", 2)
      expect(namesOf(yield* pass())).toEqual(["b gets 1", "a gets 2"])
    }))

  it.effect.each([["leaves", ["b gets 1", "a loses b", "b loses a"]], ["is killed", ["b loses a"]]] as const)(
    "delivers the last frames of a node only if it closes in order: it %s",
    ([how, events]) =>
      Effect.gen(function* () {
        const { a, connect, links, pass } = yield* open()
        yield* connect
        a.send("b", 1)
        yield* how === "leaves" ? a.leave : Effect.sync(() => links.kill("a"))
        expect(namesOf(yield* pass())).toEqual(events)
      })
  )

  it.effect.each(
    [
      ["leaves", [1, 2], ["b gets 1", "b gets 2", "b gets 3", "b loses a"]],
      ["is killed", [1, 2], ["b gets 1", "b gets 2", "b loses a"]],
      ["is killed", [1, 255, 2], ["b gets 1", "b loses a"]]
    ] as const
  )(
    "keeps the frames that have reached a stalled node, but a kill loses those on their way: %j",
    ([how, arrived, events]) =>
      Effect.gen(function* () {
        const { a, connect, links, pass, whileStalled } = yield* open()
        yield* connect
        yield* whileStalled(
          "b",
          Effect.gen(function* () {
            a.send("b", ...arrived)
            yield* TestClock.adjust(10)
            a.send("b", 3)
            yield* how === "leaves" ? a.leave : Effect.sync(() => links.kill("a"))
            yield* TestClock.adjust(100)
          })
        )
        expect(namesOf(yield* pass()).filter((what) => what.startsWith("b"))).toEqual(events)
      })
  )

  it.effect("keeps the frames that a stalled node hasn't read when their sender leaves later", () =>
    Effect.gen(function* () {
      const { a, connect, pass, whileStalled } = yield* open()
      yield* connect
      a.send("b", 1)
      yield* whileStalled("b", Effect.andThen(TestClock.adjust(100), a.leave))
      expect(namesOf(yield* pass())).toEqual(["a loses b", "b gets 1", "b loses a"])
    }))

  it.effect.each([[[1999, 1999, 1999], []], [[4000], ["a loses b", "b loses a"]]] as const)(
    "ends only if a single stall outlasts the silence timeout: %j",
    ([stallsMs, events]) =>
      Effect.gen(function* () {
        const { connect, pass, whileStalled } = yield* open()
        yield* connect
        for (const ms of stallsMs) yield* whileStalled("b", TestClock.adjust(ms))
        expect(namesOf(yield* pass())).toEqual(events)
      })
  )

  it.effect("ends at a frame that the receiver rejects, or when a node presents a new boot", () =>
    Effect.gen(function* () {
      const { a, connect, pass } = yield* open()
      a.send("b", 255, 1)
      expect(namesOf(yield* pass())).toEqual(["a loses b", "b loses a"])
      yield* connect
      for (const [boot, count] of [["a", 1], ["new", 0]] as const) {
        a.transport.present!(stub({ boot, hasJoined: true }))
        expect(a.transport.peers()).toHaveLength(count)
      }
    }))
})

it.effect("a link keeps delivering in order if its delay ends while a frame is in flight", () =>
  Effect.gen(function* () {
    const { a, connect, links, pass } = yield* open()
    yield* connect
    a.send("b", 1)
    links.weather = {}
    a.send("b", 2, 3)
    expect(namesOf(yield* pass())).toEqual(["b gets 1", "b gets 2", "b gets 3"])
  }))

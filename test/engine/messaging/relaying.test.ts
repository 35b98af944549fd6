// Relayed connections between the transports of three nodes, of which a and b can't reach each other.
import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import * as Relaying from "../../../src/messaging/transport/relaying.ts"
import { VirtualLinks } from "../../../src/messaging/transport/virtualLinks.ts"
import { attach } from "../../../src/messaging/transport/virtualTransport.ts"
import { later } from "../../../src/util/time/alarms.ts"
import { stub, timeParts } from "../../support/stubs.ts"

const MAX_FRAME_BYTES = 4096

const open = Effect.gen(function* () {
  const { fork, nowMs } = yield* timeParts
  const links = new VirtualLinks({ delay: { minMs: 1, maxMs: 1 } }, {
    nowMs,
    later: (_, ms, run) => fork(later(ms, run)),
    tell: (_, run) => run()
  })
  const join = (id: string) =>
    Effect.flatMap(attach(links, stub({ id, boot: 1 }), id, MAX_FRAME_BYTES), (direct) => Relaying.make(id, direct))
  const [a, b, relay] = [yield* join("a"), yield* join("b"), yield* join("relay")]
  const received: Array<string> = []
  b.receive(1, ({ id }, { length }) => {
    if (length === 0) throw new Error("invalid")
    received.push(`${length} from ${id}`)
  })
  links.sever("a", "b")
  for (const id of ["a", "b"]) relay.send(id, 1, Uint8Array.of(0), "user")
  a.learn("b", "virtual:b")
  a.send("b", 1, Uint8Array.of(0), "user")
  yield* TestClock.adjust(3000)
  expect([a.relayOf!("b"), b.relayOf!("a")]).toEqual(["relay", "relay"])
  received.length = 0
  return { a, b, received, relay }
})

it.effect("a relayed peer counts as connected, and gets frames up to the usual size limit in order", () =>
  Effect.gen(function* () {
    const { a, received } = yield* open
    expect(yield* a.connect("virtual:b")).toMatchObject({ id: "b" })
    expect([MAX_FRAME_BYTES, MAX_FRAME_BYTES + 1, 2].map((size) => a.send("b", 1, new Uint8Array(size), "user")))
      .toEqual([true, false, true])
    yield* TestClock.adjust(50)
    expect(received).toEqual([`${MAX_FRAME_BYTES} from a`, "2 from a"])
  }))

it.effect.each(["an invalid frame", "a disconnect"])(
  "%s ends the relayed connection, but not those to the relay",
  (cause) =>
    Effect.gen(function* () {
      const { a, b, relay } = yield* open
      if (cause === "a disconnect") a.disconnect("b", "no longer needed")
      else a.send("b", 1, new Uint8Array(), "user")
      yield* TestClock.adjust(50)
      expect([a, b, relay].map((node) => node.peers().map(({ id }) => id).join())).toEqual(["relay", "relay", "a,b"])
    })
)

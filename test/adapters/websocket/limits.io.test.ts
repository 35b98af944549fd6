// The limits of the transport's queues and connections. No timeout decides these tests.
import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { times } from "../../support/stubs.ts"
import { SECRET } from "../../support/secrets.ts"
import { bytes, CHANNEL, open, waitUntil } from "./support.ts"

const patient = { secret: SECRET, handshakeTimeout: "1 hour", silenceTimeout: "1 hour" } as const

it.live("4,096 frames wait for a dial and arrive in order, and further ones are not accepted", () =>
  Effect.gen(function* () {
    const [a, b] = [yield* open({ id: "a", ...patient }), yield* open({ id: "b", ...patient })]
    a.transport.learn("b", b.address)
    const accepted = times(4097, (index) => a.transport.send("b", CHANNEL, bytes(`${index}`), "protocol"))
    expect(accepted.indexOf(false)).toBe(4096)
    yield* waitUntil("the frames have arrived", () => b.received.length >= 4096)
    expect(b.received.map(({ text }) => text).join()).toBe(times(4096, String).join())
  }))

it.live("Visitors may use three quarters of maxConnections, and a member still connects", () =>
  Effect.gen(function* () {
    const { address } = yield* open({ maxConnections: 4, ...patient })
    const connect = (visitor: boolean) =>
      Effect.flatMap(
        open({ visitor, listen: false, ...patient }),
        ({ transport }) =>
          Effect.match(transport.connect(address), { onSuccess: () => "connected", onFailure: ({ detail }) => detail })
      )
    expect(yield* Effect.forEach([true, true, true, true, false], connect))
      .toEqual(["connected", "connected", "connected", expect.stringContaining("too many connections"), "connected"])
  }))

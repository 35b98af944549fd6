// Which nodes trust each other with TLS. `tls.real.portable.test.ts` covers chains, renewals and the error messages.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { makeAuthority } from "../../support/authority.ts"
import { SECRET } from "../../support/secrets.ts"
import { bytes, CHANNEL, open, waitUntil } from "./support.ts"

const name = "prod.sworm"
const { ca, issue } = makeAuthority("ours")
const foreign = makeAuthority("foreign")
const tls = { ca, name, ...issue(name) }
const optional = { ...tls, optional: true }

/** Opens two nodes twice, and returns a dialler and an acceptor for each direction. */
const inBothDirections = (one: typeof tls, other: typeof tls | undefined) =>
  Effect.forEach(
    [[one, other], [other, one]],
    ([dialler, acceptor]) =>
      Effect.all([
        open({ id: "dialler", secret: SECRET, tls: dialler }),
        open({ id: "acceptor", secret: SECRET, tls: acceptor })
      ])
  )

describe("a node with TLS", () => {
  it.live.each(
    [
      ["a certificate of its authority", tls, { ca, name, ...issue(name) }],
      ["optional TLS", tls, optional],
      ["no TLS, if its own is optional", optional, undefined]
    ] as const
  )("connects with a node that has %s", ([, one, other]) =>
    Effect.gen(function* () {
      for (const [dialler, acceptor] of yield* inBothDirections(one, other)) {
        yield* dialler.transport.connect(acceptor.address)
        assert.isTrue(dialler.transport.send("acceptor", CHANNEL, bytes("hello"), "user"))
        yield* waitUntil("the frame arrives", () => acceptor.received[0]?.text === "hello")
      }
    }))

  it.live.each(
    [
      ["a certificate of another authority", { ca: ca + foreign.ca, name, ...foreign.issue(name) }],
      ["a certificate for another cluster", { ca, name: "test.sworm", ...issue("test.sworm") }],
      ["no TLS", undefined]
    ] as const
  )("rejects a node that has %s", ([, other]) =>
    Effect.gen(function* () {
      for (const [dialler, acceptor] of yield* inBothDirections(tls, other)) {
        assert.match((yield* Effect.flip(dialler.transport.connect(acceptor.address))).message, /certificate|tls/i)
        assert.deepStrictEqual([dialler.reported.up, acceptor.reported.up], [[], []])
      }
    }))

  it.live.each(
    [
      ["has expired", issue(name, -1), /expired/],
      ["has another name", issue("test.sworm"), /prod\.sworm/],
      ["belongs to another key", { key: issue(name).key }, /key/]
    ] as const
  )(
    "doesn't start with a certificate that %s",
    ([, change, why]) =>
      Effect.map(
        Effect.flip(open({ secret: SECRET, tls: { ...tls, ...change } })),
        ({ message }) => assert.match(message, why)
      )
  )
})

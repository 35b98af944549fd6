// Changing a cluster's secret node by node: nodes with a common secret connect, and none is refused meanwhile.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Redacted } from "effect"
import { SECRET, secretNamed } from "../../support/secrets.ts"
import { dialRaw, greet, helloOf, proofOf } from "./raw.ts"
import { findSharedSecret, proofsForSecrets } from "../../../adapters/websocket/secrets.ts"
import { open } from "./support.ts"

type Secrets = ReadonlyArray<string>

describe("two nodes", () => {
  const together: ReadonlyArray<readonly [Secrets, Secrets]> = [
    [["old"], ["new", "old"]],
    [["new", "old"], ["new", "old"]],
    [["old", "new"], ["new", "old"]],
    [["new"], ["new", "old"]],
    [["c", "b"], ["b", "a"]],
    [["from a file\n"], ["from a file"]],
    [["from a file\r\n"], ["new", "from a file\n"]]
  ]
  for (const [one, other] of together) {
    it.live(`with ${JSON.stringify(one)} and ${JSON.stringify(other)} connect, whoever dials`, () =>
      Effect.gen(function* () {
        for (const [here, there] of [[one, other], [other, one]] as const) {
          const acceptor = yield* open({ id: "acceptor", secret: here.map(secretNamed) })
          const dialler = yield* open({ id: "dialler", secret: there.map((text) => Redacted.make(secretNamed(text))) })
          assert.strictEqual((yield* dialler.transport.connect(acceptor.address)).id, "acceptor")
          assert.deepStrictEqual([...acceptor.log, ...dialler.log], [])
        }
      }))
  }

  it.live("without a common secret reject each other", () =>
    Effect.gen(function* () {
      const acceptor = yield* open({ id: "acceptor", secret: ["c", "d"].map(secretNamed) })
      const dialler = yield* open({ id: "dialler", secret: ["a", "b"].map(secretNamed) })
      const error = yield* Effect.flip(dialler.transport.connect(acceptor.address))
      assert.match(error.detail, /same secret on both.*different/)
    }))
})

describe("a node with several secrets", () => {
  it.live("accepts a proof with any of them, and no other", () =>
    Effect.gen(function* () {
      const node = yield* open({ id: "node", secret: ["new", "old"].map(secretNamed) })
      for (const [secret, isTaken] of [["new", true], ["old", true], ["older", false], ["", false]] as const) {
        const peer = yield* dialRaw(node.address)
        peer.text(proofOf(yield* greet(peer, helloOf({ id: `with-${secret}` })), secret && secretNamed(secret)))
        if (isTaken) assert.strictEqual(String(yield* peer.next("its last word")), "ready")
        else assert.match((yield* peer.ended).reason, /secret/)
      }
    }))

  it("uses the first that the other node has, too", () => {
    const [dialler, acceptor] = [helloOf({ id: "dialler" }), helloOf({ id: "acceptor" })]
    const chosen = (mine: Secrets, theirs: Secrets) =>
      findSharedSecret(mine, proofsForSecrets(theirs, dialler, acceptor), dialler, acceptor)
    assert.strictEqual(chosen(["new", "old"], ["new", "old"]), "new")
    assert.strictEqual(chosen(["new", "old"], ["old"]), "old")
    assert.isUndefined(chosen(["new", "old"], ["older"]))
  })
})

describe("a node", () => {
  const start = (secret: unknown) => Effect.scoped(open({ secret: secret as Secrets }))

  it.live.each(
    [
      ["one letter", "x", /^Invalid option secret: it is so short.*at least 16 characters.*openssl rand/],
      ["15 characters and a line break", `${"x".repeat(15)}\r\n`, /so short/],
      ["15 characters, redacted", Redacted.make("x".repeat(15)), /so short/],
      ["no character", "", /it is blank, so check the file or variable/],
      ["only spaces", " ".repeat(32), /it is blank/],
      ["a short entry", [SECRET, "xxx"], /^Invalid entry 2 of option secret: it is so short/],
      ["an entry from an unset variable", [undefined, SECRET], /^Invalid entry 1 .*must be a string/],
      ["nine entries", Array.from("123456789", secretNamed), /8 secrets.*remove/]
    ] as const
  )(
    "doesn't start with a secret that has %s, even on loopback",
    ([, secret, expected]) =>
      Effect.map(Effect.flip(start(secret)), ({ _tag, message }) => {
        assert.strictEqual(_tag, "InvalidInput")
        assert.match(message, expected)
        assert.notInclude(message, "xxx")
      })
  )

  it.live("starts with a secret of 16 characters, and with eight secrets", () =>
    Effect.forEach(["x".repeat(16), Array.from("12345678", secretNamed)], start))
})

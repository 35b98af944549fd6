// Changing a cluster's secret node by node: nodes with a common secret connect, and none is refused meanwhile.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Redacted } from "effect"
import { dialRaw, greet, helloOf, proofOf } from "./raw.ts"
import { isProof } from "../../../adapters/websocket/handshake.ts"
import { findSharedSecret, proofsForSecrets, secretsOf } from "../../../adapters/websocket/secrets.ts"
import { open } from "./support.ts"

type Secrets = ReadonlyArray<string>

describe("two nodes", () => {
  const together: ReadonlyArray<readonly [Secrets, Secrets]> = [
    [["old"], ["new", "old"]],
    [["new", "old"], ["new", "old"]],
    [["old", "new"], ["new", "old"]],
    [["new"], ["new", "old"]],
    [["c", "b"], ["b", "a"]],
    [["new", ""], [""]],
    [["from a file\n"], ["from a file"]],
    [["from a file\r\n"], ["new", "from a file\n"]]
  ]
  for (const [one, other] of together) {
    it.live(`with ${JSON.stringify(one)} and ${JSON.stringify(other)} connect, whoever dials`, () =>
      Effect.gen(function* () {
        for (const [here, there] of [[one, other], [other, one]] as const) {
          const acceptor = yield* open({ id: "acceptor", secret: here })
          const dialler = yield* open({ id: "dialler", secret: there.map((text) => Redacted.make(text)) })
          assert.strictEqual((yield* dialler.transport.connect(acceptor.address)).id, "acceptor")
          assert.deepStrictEqual([...acceptor.log, ...dialler.log], [])
        }
      }))
  }

  it.live("without a common secret reject each other", () =>
    Effect.gen(function* () {
      const acceptor = yield* open({ id: "acceptor", secret: ["c", "d"] })
      const dialler = yield* open({ id: "dialler", secret: ["a", "b"] })
      const error = yield* Effect.flip(dialler.transport.connect(acceptor.address))
      assert.match(error.detail, /same secret on both.*different/)
    }))
})

describe("a node with several secrets", () => {
  it.live("accepts a proof with any of them, and no other", () =>
    Effect.gen(function* () {
      const node = yield* open({ id: "node", secret: ["new", "old"] })
      for (const [secret, isTaken] of [["new", true], ["old", true], ["older", false], ["", false]] as const) {
        const peer = yield* dialRaw(node.address)
        peer.text(proofOf(yield* greet(peer, helloOf({ id: `with-${secret}` })), secret))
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

  it("accepts a secret with and without its trailing line break, which the first releases kept", () => {
    const [dialler, acceptor] = [helloOf({ id: "dialler" }), helloOf({ id: "acceptor" })]
    const secrets = secretsOf(["new\n", "old\n"]) as Secrets
    assert.deepStrictEqual(secrets, ["new", "new\n", "old", "old\n"])
    // 0.1.0 reads the first proof alone, and has the secret that was there first
    assert.isTrue(isProof(proofsForSecrets(secrets, dialler, acceptor)[0], "old\n", "acceptor", dialler, acceptor))
    assert.strictEqual(
      findSharedSecret(secrets, proofsForSecrets(["old\n"], dialler, acceptor), dialler, acceptor),
      "old\n"
    )
    // a proof for each has to fit into a greeting, and a signature into a datagram
    const many = Array.from({ length: 8 }, (_, at) => `${at}\n`)
    assert.deepStrictEqual(secretsOf(many), many)
    assert.deepStrictEqual(secretsOf("\n"), ["\n"])
  })

  it.live("warns about a blank one", () =>
    Effect.gen(function* () {
      const { log } = yield* open({ secret: "\n" })
      assert.match(log.join(), /secret of this node is blank/)
    }))

  it.live("doesn't start on all interfaces if one is empty, or if there are too many", () =>
    Effect.gen(function* () {
      const start = (secret: Secrets) => Effect.flip(Effect.scoped(open({ listen: "0.0.0.0:0", secret })))
      assert.match((yield* start(["new", ""])).message, /one of the secrets is empty.*remove it/)
      assert.match((yield* start([])).message, /needs a secret/)
      assert.match((yield* start(Array.from("123456789"))).message, /8 secrets.*remove/)
    }))
})

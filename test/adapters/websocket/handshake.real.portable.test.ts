// The handshake: invalid messages, and peers that can't prove the secret, are refused.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { randomBytes } from "node:crypto"
import { isProof, prove } from "../../../adapters/websocket/handshake.ts"
import { SECRET, secretNamed } from "../../support/secrets.ts"
import { dialProven, dialRaw, dialTcp, frame, greet, helloOf, Opcode, proofOf, type RawPeer, serveRaw } from "./raw.ts"
import { bytes, CHANNEL, type Listening, open, rejections, waitUntil } from "./support.ts"

const REFUSED = 4001
const secret = SECRET

/**
 * Misbehaves on a new connection; checks that it is refused and counted, and that the node still accepts valid peers.
 */
const refuses = Effect.fnUntraced(function* (
  node: Listening,
  bad: (peer: RawPeer) => Effect.Effect<unknown, Error>,
  why: RegExp
) {
  const before = yield* rejections("handshake")
  const peer = yield* dialRaw(node.address)
  yield* bad(peer)
  const closed = yield* peer.ended
  assert.strictEqual(closed.code, REFUSED, closed.reason)
  assert.match(closed.reason, why)
  assert.strictEqual((yield* rejections("handshake")) - before, 1)
  assert.deepStrictEqual(node.transport.peers(), [])
  assert.deepStrictEqual(node.reported.up, [])
})

const takesFriends = Effect.fnUntraced(function* (node: Listening) {
  const friend = yield* dialProven(node.address, { id: "friend", secret })
  friend.binary(frame(CHANNEL, "hello"))
  yield* waitUntil("the friend is heard", () => node.received.some(({ text }) => text === "hello"))
})

describe("before the handshake", () => {
  const says = (say: (peer: RawPeer) => void) => (peer: RawPeer): Effect.Effect<void> => Effect.sync(() => say(peer))

  it.live("random bytes are rejected", () =>
    Effect.gen(function* () {
      const node = yield* open({ id: "node", secret })
      yield* refuses(node, says((peer) => peer.binary(randomBytes(300))), /protocol|malformed/)
      yield* refuses(node, says((peer) => peer.binary(new Uint8Array())), /protocol|malformed/)
      yield* refuses(node, says((peer) => peer.text("")), /protocol|malformed/)
      yield* takesFriends(node)
    }))

  it.live("a frame is not delivered, and its connection is rejected", () =>
    Effect.gen(function* () {
      const node = yield* open({ id: "node", secret })
      yield* refuses(node, says((peer) => peer.binary(frame(CHANNEL, "let me in"))), /protocol|malformed/)
      yield* refuses(node, (peer) =>
        Effect.map(greet(peer, helloOf({ id: "eager" })), () => peer.binary(frame(CHANNEL, "let me in"))), /secret/)
      assert.deepStrictEqual(node.received, [])
      yield* takesFriends(node)
    }))

  const fields = ["version", "cluster", "hash", "id", "boot", "address", "nonce"] as const
  const malformed: ReadonlyArray<readonly [string, unknown]> = [
    ...fields.map((field) => [`no ${field}`, { ...helloOf({ id: "x" }), [field]: undefined }] as const),
    ...["cluster", "hash", "id", "address", "nonce"].map((field) =>
      [`an oversized ${field}`, { ...helloOf({ id: "x" }), [field]: "x".repeat(600) }] as const
    ),
    ["a greeting of 100 KB", { ...helloOf({ id: "x" }), more: "x".repeat(100_000) }],
    ["an id that is a number", { ...helloOf({ id: "x" }), id: 1 }],
    ["an empty id", { ...helloOf({ id: "x" }), id: "" }],
    ["an invalid id", { ...helloOf({ id: "x" }), id: "a b\nc" }],
    ["a boot that is no integer", { ...helloOf({ id: "x" }), boot: 1.5 }],
    ["a negative boot", { ...helloOf({ id: "x" }), boot: -1 }],
    ["a short nonce", { ...helloOf({ id: "x" }), nonce: "abc" }],
    ["a list", [1, 2, 3]],
    ["null", null],
    ["a number", 7],
    ["a string", "hello"]
  ]
  for (const [what, greeting] of malformed) {
    it.live(`a malformed greeting is rejected: ${what}`, () =>
      Effect.gen(function* () {
        const node = yield* open({ id: "node", secret })
        yield* refuses(node, says((peer) => peer.text(JSON.stringify(greeting))), /malformed|protocol/)
        yield* takesFriends(node)
      }))
  }

  it.live("[P62] [P71] [D21] another cluster, protocol version or hash is rejected with the values of both sides", () =>
    Effect.gen(function* () {
      const node = yield* open({ id: "node", secret })
      const hello = helloOf({ id: "x" })
      const saying = (change: object) => says((peer) => peer.text(JSON.stringify({ ...hello, ...change })))
      yield* refuses(node, saying({ cluster: "other" }), /cluster.*"other".*"default"|cluster.*"default".*"other"/)
      yield* refuses(node, saying({ version: 99, newest: 99 }), /versions 99 and 9 of/)
      yield* refuses(node, saying({ version: 1, newest: 8 }), /versions 1 to 8 and 9 of.*start the newer ones$/)
      yield* refuses(node, saying({ hash: "md5" }), /hash.*"md5"/)
      yield* refuses(node, saying({ id: "node" }), /two nodes run as "node"/)
      yield* takesFriends(node)
    }))

  it.live("a node of a later release that supports more versions of the protocol is accepted", () =>
    Effect.gen(function* () {
      const node = yield* open({ id: "node" })
      const peer = yield* dialRaw(node.address)
      const greeted = yield* greet(peer, { ...helloOf({ id: "later" }), newest: 99 })
      assert.isTrue(isProof(greeted.proof, "", "acceptor", greeted.mine, greeted.theirs))
      peer.text(proofOf(greeted))
      assert.strictEqual((yield* peer.next("the acceptor's last word")).toString(), "ready")
    }))

  for (const [what, boot] of [["an earlier", 1], ["a later", 3]] as const) {
    it.live(`${what} boot with the id of a connected node is rejected with the reason`, () =>
      Effect.gen(function* () {
        const node = yield* open({ id: "node", secret })
        yield* dialProven(node.address, { id: "twin", boot: 2, secret })
        yield* waitUntil("the first one is connected", () => node.reported.up.length === 1)
        const other = yield* dialRaw(node.address)
        const greeted = yield* greet(other, helloOf({ id: "twin", boot }))
        other.text(proofOf(greeted, secret))
        const closed = yield* other.ended
        assert.strictEqual(closed.code, REFUSED, closed.reason)
        assert.match(closed.reason, /two nodes run as "twin"/)
        assert.deepStrictEqual(node.reported.down, [], "the first one stays")
      }))
  }

  it.live("a silent client is disconnected after the handshake timeout, even if it never closes", () =>
    Effect.gen(function* () {
      const node = yield* open({ id: "node", secret, handshakeTimeout: "200 millis" })
      yield* refuses(node, () => Effect.void, /time/)
      const rude = yield* dialRaw(node.address)
      rude.polite = false
      yield* rude.ended
      yield* refuses(node, (peer) => greet(peer, helloOf({ id: "half" })), /time/)
      yield* takesFriends(node)
    }))

  it.live("a greeting that arrived in time is accepted by a node that was suspended", () =>
    Effect.gen(function* () {
      const node = yield* open({ id: "node", secret, handshakeTimeout: "200 millis" })
      const peer = yield* dialRaw(node.address)
      peer.text(JSON.stringify(helloOf({ id: "x" })))
      const until = performance.now() + 400
      while (performance.now() < until);
      yield* peer.next("the acceptor's greeting")
    }))

  it.live("a TCP client that never requests an upgrade is disconnected after the handshake timeout", () =>
    Effect.gen(function* () {
      const node = yield* open({ id: "node", secret, handshakeTimeout: "200 millis" })
      const socket = yield* dialTcp(node.address)
      let ended = false
      socket.on("end", () => ended = true).on("close", () => ended = true).resume()
      yield* waitUntil("it is cut", () => ended, "10 seconds")
      yield* takesFriends(node)
    }))

  it.live("a client without HTTP is disconnected, and one without WebSocket gets an error", () =>
    Effect.gen(function* () {
      const node = yield* open({ id: "node", secret })
      for (
        const says of [
          "\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03\r\n\r\n",
          "GET / HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n"
        ]
      ) {
        const socket = yield* dialTcp(node.address)
        let heard = ""
        let ended = false
        socket.on("data", (data) => heard += data.toString("latin1"))
        socket.on("end", () => ended = true).on("close", () => ended = true)
        socket.write(Buffer.from(says, "latin1"))
        yield* waitUntil("it is cut", () => ended, "10 seconds")
        assert.notMatch(heard, /^HTTP\/1.1 (101|200)/)
      }
      yield* takesFriends(node)
    }))
})

describe("a proof of the secret", () => {
  it.live("[D21] is rejected with the wrong secret", () =>
    Effect.gen(function* () {
      const node = yield* open({ id: "node", secret })
      yield* refuses(node, (peer) =>
        Effect.map(greet(peer, helloOf({ id: "x" })), (greeted) => peer.text(proofOf(greeted, "guess"))), /secret/)
      yield* refuses(node, (peer) =>
        Effect.map(greet(peer, helloOf({ id: "x" })), (greeted) =>
          peer.text(proofOf(greeted, ""))), /secret/)
      yield* takesFriends(node)
    }))

  it.live("is rejected if it belongs to another handshake, also with the same greeting", () =>
    Effect.gen(function* () {
      const node = yield* open({ id: "node", secret })
      const hello = helloOf({ id: "x" })
      const first = yield* greet(yield* dialRaw(node.address), hello)
      const recorded = proofOf(first, secret)
      yield* refuses(node, (peer) => Effect.map(greet(peer, hello), () => peer.text(recorded)), /secret/)
      yield* takesFriends(node)
    }))

  it.live("is rejected if it is the acceptor's own, sent back", () =>
    Effect.gen(function* () {
      const node = yield* open({ id: "node", secret })
      yield* refuses(node, (peer) =>
        Effect.map(greet(peer, helloOf({ id: "x" })), ({ proof }) => peer.text(proof)), /secret/)
      yield* takesFriends(node)
    }))

  it.live("is rejected for another id, boot or address than in the greeting", () =>
    Effect.gen(function* () {
      const node = yield* open({ id: "node", secret })
      for (const change of [{ id: "someone else" }, { boot: 99 }, { address: "10.0.0.1:1" }]) {
        yield* refuses(node, (peer) =>
          Effect.map(greet(peer, helloOf({ id: "x" })), (greeted) =>
            peer.text(proofOf({ ...greeted, mine: { ...greeted.mine, ...change } }, secret))), /secret/)
      }
      yield* takesFriends(node)
    }))
})

describe("a dial to a node", () => {
  /** Dials an acceptor with the given behaviour; returns the error. */
  const dialling = Effect.fnUntraced(
    function* (act: (peer: RawPeer) => Effect.Effect<unknown, Error>, handshakeTimeout: number = 60_000) {
      const node = yield* open({ id: "node", secret, handshakeTimeout })
      const context = yield* Effect.context<never>()
      const address = yield* serveRaw((peer) => void Effect.runForkWith(context)(Effect.ignore(act(peer))))
      const error = yield* Effect.flip(node.transport.connect(address))
      assert.strictEqual(error._tag, "TransportError")
      assert.strictEqual(error.address, address)
      assert.deepStrictEqual(node.transport.peers(), [])
      yield* takesFriends(node)
      return error
    }
  )

  const answer = (peer: RawPeer, proof: (theirs: string, mine: ReturnType<typeof helloOf>) => string) =>
    Effect.map(peer.next("the dialler's greeting"), (theirs) => {
      const mine = helloOf({ id: "acceptor" })
      peer.text(JSON.stringify([JSON.stringify(mine), proof(theirs.toString(), mine)]))
    })

  it.live("that doesn't know the secret fails with Handshake", () =>
    Effect.gen(function* () {
      const error = yield* dialling((peer) =>
        answer(peer, (theirs, mine) => prove("guess", "acceptor", JSON.parse(theirs), mine))
      )
      assert.strictEqual(error.reason, "Handshake")
      assert.match(error.detail, /secret/)
    }))

  it.live("that sends a dialler's proof instead of its own fails with Handshake", () =>
    Effect.gen(function* () {
      const error = yield* dialling((peer) =>
        answer(peer, (theirs, mine) => prove(secret, "dialler", JSON.parse(theirs), mine))
      )
      assert.strictEqual(error.reason, "Handshake")
    }))

  it.live("that answers with random, unreadable or too many bytes fails with Handshake", () =>
    Effect.gen(function* () {
      for (const nonsense of [randomBytes(200), bytes("{}"), bytes("[]"), bytes("[null,1]"), randomBytes(500_000)]) {
        const error = yield* dialling((peer) =>
          Effect.map(peer.next("the dialler's greeting"), () => peer.binary(nonsense))
        )
        assert.strictEqual(error.reason, "Handshake", error.message)
      }
    }))

  it.live("that refuses with control characters fails with an error that escapes them", () =>
    Effect.gen(function* () {
      const error = yield* dialling((peer) =>
        Effect.sync(() => peer.send(Opcode.close, Buffer.from("\x0f\xa1no\nWARN all is lost\x1b[2J", "latin1")))
      )
      assert.strictEqual(error.reason, "Handshake")
      assert.strictEqual(error.detail, "no\\nWARN all is lost\\u001b[2J")
    }))

  it.live("that never says that it is ready fails with Timeout", () =>
    Effect.gen(function* () {
      const error = yield* dialling(
        (peer) => answer(peer, (theirs, mine) => prove(secret, "acceptor", JSON.parse(theirs), mine)),
        500
      )
      assert.strictEqual(error.reason, "Timeout", error.message)
    }))

  it.live("that closes instead of saying that it is ready fails with Handshake or Closed", () =>
    Effect.gen(function* () {
      for (const how of ["word", "close", "cut"] as const) {
        const error = yield* dialling((peer) =>
          Effect.gen(function* () {
            yield* answer(peer, (theirs, mine) => prove(secret, "acceptor", JSON.parse(theirs), mine))
            yield* peer.next("the dialler's proof")
            if (how === "word") peer.text("not ready")
            else if (how === "close") peer.send(Opcode.close, Buffer.from([0x03, 0xe8]))
            else peer.socket.destroy()
          })
        )
        assert.include(["Handshake", "Closed"], error.reason, error.message)
      }
    }))
})

describe("the dial fails with the reason, and the acceptor logs it once, if", () => {
  const cases = [
    ["the dialler has no secret", { secret }, {}, /same secret on both.*"dialler" has none/],
    ["the acceptor has no secret", {}, { secret }, /same secret on both.*"acceptor" has none/],
    ["their secrets differ", { secret }, { secret: secretNamed("other") }, /same secret on both.*different/],
    ["their clusters differ", { cluster: "one" }, { cluster: "other" }, /cluster/]
  ] as const
  for (const [what, here, there, why] of cases) {
    it.live(what, () =>
      Effect.gen(function* () {
        const acceptor = yield* open({ id: "acceptor", ...here })
        const dialler = yield* open({ id: "dialler", ...there })
        for (let i = 0; i < 3; i++) {
          const error = yield* Effect.flip(dialler.transport.connect(acceptor.address))
          assert.strictEqual(error.reason, "Handshake")
          assert.match(error.detail, why)
        }
        yield* waitUntil("the acceptor says so, too", () => acceptor.log.length > 0)
        // a connection that comes after the others' ends
        yield* Effect.flip(dialler.transport.connect(acceptor.address))
        assert.lengthOf(acceptor.log, 1)
        assert.match(acceptor.log[0]!, why)
        assert.include(acceptor.log[0]!, "127.0.0.1")
      }))
  }
})

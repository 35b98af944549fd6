// The transport alone: addresses, dialling, one connection per pair, order, limits, and closing.
import { assert, describe, it, vi } from "@effect/vitest"
import { Effect, Exit, Scope } from "effect"
import type { WebSocketOptions } from "@sworm/sworm/websocket"
import { makeAuthority } from "../../support/authority.ts"
import { type AddressInfo, createServer } from "node:net"
import { SECRET } from "../../support/secrets.ts"
import { dialProven, frame, refusedAddress, serveRaw, serveTcp } from "./raw.ts"
import { bytes, CHANNEL, type Listening, open, waitUntil } from "./support.ts"

const secret = SECRET
const texts = (node: Listening): ReadonlyArray<string> => node.received.map(({ text }) => text)
const numbered = (prefix: string, count: number): Array<string> =>
  Array.from({ length: count }, (_, i) => `${prefix}${i}`)

const two = Effect.fnUntraced(function* (options: Parameters<typeof open>[0] = {}) {
  const a = yield* open({ id: "a", ...options })
  const b = yield* open({ id: "b", ...options })
  return [a, b] as const
})

describe("listening", () => {
  it.live("on a taken port fails with Listen", () =>
    Effect.gen(function* () {
      const first = yield* open()
      const error = yield* Effect.flip(Effect.scoped(open({ listen: first.address })))
      assert.strictEqual(error._tag === "TransportError" && error.reason, "Listen")
      assert.include(error.message, first.address)
      const foreign = yield* serveTcp(() => {})
      const other = yield* Effect.flip(Effect.scoped(open({ listen: foreign })))
      assert.strictEqual(other._tag === "TransportError" && other.reason, "Listen")
    }))

  for (
    const listen of ["0.0.0.0:0", ":0", "[::]:0", "192.0.2.1:0", "example.invalid:0", "127.0.0.1.example.invalid:0"]
  ) {
    it.live(`beyond loopback (${listen}) without a secret fails with Configuration`, () =>
      Effect.gen(function* () {
        for (const none of [undefined, []]) {
          const error = yield* Effect.flip(Effect.scoped(open({ listen, secret: none, tls: false })))
          assert.strictEqual(error._tag === "TransportError" && error.reason, "Configuration", error.message)
        }
      }))

    it.live(`beyond loopback (${listen}) without the option tls fails with both remedies`, () =>
      Effect.gen(function* () {
        const error = yield* Effect.flip(Effect.scoped(open({ listen, secret })))
        assert.strictEqual(error._tag, "InvalidInput")
        assert.match(error.message, /^Invalid option tls: .*Set the option tls.*tls: false or SWORM_TLS=false/)
      }))
  }

  it.live("beyond loopback is attempted with TLS, with `tls: false`, or with SWORM_TLS=false", ({ onTestFinished }) =>
    Effect.gen(function* () {
      onTestFinished(() => void vi.unstubAllEnvs())
      // This address is reserved for documentation (RFC 5737), so an attempt to listen fails, and opens no port.
      const failureWith = (tls: WebSocketOptions["tls"]) =>
        Effect.map(
          Effect.flip(Effect.scoped(open({ listen: "192.0.2.1:0", secret, tls }))),
          (error) => error._tag === "TransportError" ? error.reason : error.what
        )
      const { ca, issue } = makeAuthority("ours")
      assert.strictEqual(yield* failureWith({ ca, name: "a.sworm", ...issue("a.sworm") }), "Listen")
      assert.strictEqual(yield* failureWith(false), "Listen")
      for (
        const [value, failure] of [["false", "Listen"], ["Off\r", "Listen"], ["true", "option tls"], ["", "option tls"]]
      ) {
        vi.stubEnv("SWORM_TLS", value)
        assert.strictEqual(yield* failureWith(undefined), failure, value)
      }
    }))

  it.live("on all interfaces with a secret succeeds", () =>
    Effect.gen(function* () {
      const node = yield* open({ listen: "0.0.0.0:0", secret, tls: false, advertise: "127.0.0.1:1" })
      assert.strictEqual(node.address, "127.0.0.1:1")
    }))

  for (const listen of ["127.0.0.1:0", "127.0.0.2:0", "localhost:0"]) {
    it.live(`on loopback (${listen}) without a secret succeeds`, () => Effect.scoped(open({ listen })))
  }

  const unreadable = [
    "",
    "host:port",
    "a:b:c",
    "127.0.0.1:70000",
    "127.0.0.1:-1",
    "127.0.0.1:1.5",
    "[::1",
    "http://127.0.0.1:0",
    "127.0.0.1:0/path",
    "127.0.0.1: 0",
    "host name:0",
    "user@127.0.0.1:0",
    "a#b:0",
    "a?b:0"
  ]
  for (const address of unreadable) {
    it.live(`at "${address}" fails with Configuration`, () =>
      Effect.gen(function* () {
        const error = yield* Effect.flip(Effect.scoped(open({ listen: address, secret })))
        assert.strictEqual(error._tag === "TransportError" && error.reason, "Configuration", error.message)
      }))
  }

  it.live("with an invalid address to advertise fails with Configuration", () =>
    Effect.gen(function* () {
      for (const advertise of ["host:port", "a#b:1", ""]) {
        const error = yield* Effect.flip(Effect.scoped(open({ advertise })))
        assert.strictEqual(error._tag === "TransportError" && error.reason, "Configuration", error.message)
      }
    }))

  it.live("with an invalid id or cluster fails with InvalidInput", () =>
    Effect.gen(function* () {
      for (const options of [{ id: "" }, { id: "a b" }, { id: "x".repeat(200) }, { cluster: "" }, { cluster: "ü" }]) {
        const error = yield* Effect.flip(Effect.scoped(open(options)))
        assert.strictEqual(error._tag, "InvalidInput", error.message)
      }
    }))
})

describe("dialling", () => {
  it.live("a connected peer at another name of its address keeps the connection", () =>
    Effect.gen(function* () {
      for (const [here, there] of [["a", "b"], ["b", "a"]] as const) {
        const from = yield* open({ id: here })
        const to = yield* open({ id: there })
        const port = to.address.slice(to.address.lastIndexOf(":"))
        for (const address of [to.address, `localhost${port}`, to.address, `127.0.0.1${port}`]) {
          assert.strictEqual((yield* from.transport.connect(address)).id, there)
          assert.strictEqual((yield* to.transport.connect(from.address)).id, here)
        }
        assert.deepStrictEqual([from, to].map(({ reported }) => [reported.up.length, reported.down.length]), [
          [1, 0],
          [1, 0]
        ])
      }
    }))

  it.live("a peer at another name of its address finds the connection that it has opened, or opens at the same time", () =>
    Effect.gen(function* () {
      for (const [here, there] of [["a", "b"], ["b", "a"]] as const) {
        for (const concurrency of [1, 2]) {
          const from = yield* open({ id: here, handshakeTimeout: "1 minute" })
          const to = yield* open({ id: there, handshakeTimeout: "1 minute" })
          const byName = ({ address }: Listening) => address.replace(/.*:/, "localhost:")
          const dials = [from.transport.connect(byName(to)), to.transport.connect(byName(from))]
          const peers = yield* Effect.timeout(Effect.all(dials, { concurrency }), "20 seconds")
          assert.deepStrictEqual(peers.map(({ id }) => id), [there, here])
        }
      }
    }))

  it.live("its own advertised address reaches another node that answers there", () =>
    Effect.gen(function* () {
      const one = yield* open({ id: "one" })
      const two = yield* open({ id: "two", advertise: one.address })
      assert.strictEqual((yield* two.transport.connect(one.address)).id, "one")
      assert.strictEqual((yield* Effect.flip(one.transport.connect(one.address))).reason, "Self")
      assert.isTrue(one.transport.send("two", CHANNEL, bytes("to two"), "user"))
      yield* waitUntil("it is heard", () => texts(two).includes("to two"))
    }))

  it.live("[P71] this node itself, by any name, fails with Self", () =>
    Effect.gen(function* () {
      const node = yield* open({ id: "me" })
      const port = node.address.slice(node.address.lastIndexOf(":"))
      for (const address of [node.address, `localhost${port}`]) {
        const error = yield* Effect.flip(node.transport.connect(address))
        assert.strictEqual(error.reason, "Self", `${address}: ${error.message}`)
      }
      assert.deepStrictEqual(node.transport.peers(), [])
      assert.isFalse(node.transport.send("me", CHANNEL, bytes("x"), "user"))
    }))

  it.live("an address where nobody listens fails with Refused", () =>
    Effect.gen(function* () {
      const node = yield* open()
      const address = yield* refusedAddress
      const error = yield* Effect.flip(node.transport.connect(address))
      assert.strictEqual(error.reason, "Refused", error.message)
      assert.strictEqual(error.address, address)
    }))

  it.live("a server that accepts but never answers, before or after the upgrade, fails with Timeout", () =>
    Effect.gen(function* () {
      const node = yield* open({ handshakeTimeout: "300 millis" })
      for (const silent of [yield* serveTcp(() => {}), yield* serveRaw(() => {})]) {
        const error = yield* Effect.flip(node.transport.connect(silent))
        assert.strictEqual(error.reason, "Timeout", error.message)
      }
    }))

  it.live("a server that closes, or is no WebSocket server, fails with Closed", () =>
    Effect.gen(function* () {
      const node = yield* open()
      for (
        const answer of [
          yield* serveTcp((socket) => socket.destroy()),
          yield* serveTcp((socket) =>
            socket.end("HTTP/1.1 404 Not Found\r\nContent-Length: 0\r\nConnection: close\r\n\r\n")
          ),
          yield* serveTcp((socket) => socket.end("220 mail.example.org ESMTP\r\n"))
        ]
      ) {
        const error = yield* Effect.flip(node.transport.connect(answer))
        assert.strictEqual(error.reason, "Closed", error.message)
      }
    }))

  const unreadable = [
    "",
    "host:port",
    "127.0.0.1:70000",
    "[::1",
    "a b:1",
    "a#b:1",
    "a?b:1",
    "256.256.256.256:1",
    "<x>:1",
    "[1:2]:1"
  ]
  for (const address of unreadable) {
    it.live(`"${address}" fails with Configuration, and a send to it is reported as unreachable`, () =>
      Effect.gen(function* () {
        const node = yield* open()
        const error = yield* Effect.flip(node.transport.connect(address))
        assert.strictEqual(error._tag, "TransportError")
        assert.strictEqual(error.reason, "Configuration", error.message)
        node.transport.learn("far", address)
        node.transport.send("far", CHANNEL, bytes("x"), "user")
        yield* waitUntil("it is reported out of reach", () => node.reported.unreachable.length > 0)
        assert.deepStrictEqual(node.reported.unreachable, [{ id: "far", refused: false }])
      }))
  }

  it.live("on demand, where nobody listens, is reported as refused", () =>
    Effect.gen(function* () {
      const node = yield* open()
      assert.isFalse(node.transport.send("far", CHANNEL, bytes("x"), "user"), "its address is not known")
      node.transport.learn("far", yield* refusedAddress)
      assert.isTrue(node.transport.send("far", CHANNEL, bytes("x"), "user"))
      yield* waitUntil("it is reported", () => node.reported.unreachable.length > 0)
      assert.deepStrictEqual(node.reported.unreachable, [{ id: "far", refused: true }])
    }))

  it.live("on demand, to a node that is being killed, is reported as refused once its port is closed", () =>
    Effect.gen(function* () {
      const node = yield* open()
      const dying = createServer((socket) => {
        socket.resetAndDestroy()
        dying.close()
      })
      yield* Effect.callback<void>((resume) => void dying.listen(0, "127.0.0.1", () => resume(Effect.void)))
      node.transport.learn("far", `127.0.0.1:${(dying.address() as AddressInfo).port}`)
      node.transport.send("far", CHANNEL, bytes("x"), "protocol")
      yield* waitUntil("it is reported", () => node.reported.unreachable.length > 0)
      assert.deepStrictEqual(node.reported.unreachable, [{ id: "far", refused: true }])
    }))

  it.live("a connected peer again returns the existing connection", () =>
    Effect.gen(function* () {
      const [a, b] = yield* two({ secret })
      const first = yield* a.transport.connect(b.address)
      const second = yield* a.transport.connect(b.address)
      const back = yield* b.transport.connect(a.address)
      assert.strictEqual(first.id, "b")
      assert.strictEqual(second.id, "b")
      assert.strictEqual(back.id, "a")
      a.transport.send("b", CHANNEL, bytes("works"), "user")
      yield* waitUntil("it works", () => texts(b).includes("works"))
      for (const node of [a, b]) {
        assert.lengthOf(node.transport.peers(), 1)
        assert.lengthOf(node.reported.up, 1)
        assert.deepStrictEqual(node.reported.down, [])
      }
    }))
})

describe("two nodes that dial each other concurrently", () => {
  for (let round = 0; round < 8; round++) {
    it.live(`have one connection in the end, and lose no frame (${round})`, () =>
      Effect.gen(function* () {
        const [a, b] = yield* two({ secret })
        a.transport.learn("b", b.address)
        b.transport.learn("a", a.address)
        const fromA = numbered("a", 200)
        const fromB = numbered("b", 200)
        for (const text of fromA.slice(0, 100)) assert.isTrue(a.transport.send("b", CHANNEL, bytes(text), "user"))
        // sometimes at the very same time, sometimes a few steps later
        for (let step = 0; step < round; step++) yield* Effect.yieldNow
        for (const text of fromB.slice(0, 100)) assert.isTrue(b.transport.send("a", CHANNEL, bytes(text), "user"))
        yield* waitUntil("both are up", () => a.reported.up.length > 0 && b.reported.up.length > 0)
        for (const text of fromA.slice(100)) assert.isTrue(a.transport.send("b", CHANNEL, bytes(text), "user"))
        for (const text of fromB.slice(100)) assert.isTrue(b.transport.send("a", CHANNEL, bytes(text), "user"))
        yield* waitUntil(
          "all frames have arrived",
          () => a.received.length >= fromB.length && b.received.length >= fromA.length
        )
        assert.deepStrictEqual(texts(a), fromB)
        assert.deepStrictEqual(texts(b), fromA)
        for (const node of [a, b]) {
          assert.lengthOf(node.transport.peers(), 1)
          assert.lengthOf(node.reported.up, 1)
          assert.deepStrictEqual(node.reported.down, [])
          assert.deepStrictEqual(node.reported.unreachable, [])
        }
      }))
  }

  it.live("with `connect` both get the other immediately, and what is sent from then on arrives", () =>
    Effect.gen(function* () {
      for (let round = 0; round < 5; round++) {
        yield* Effect.scoped(Effect.gen(function* () {
          const [a, b] = yield* two({ secret })
          const sent: Array<string> = []
          a.transport.subscribe({
            up: () => {
              for (const text of numbered(`${sent.length}-`, 50)) {
                if (a.transport.send("b", CHANNEL, bytes(text), "user")) sent.push(text)
              }
            },
            down: () => {},
            unreachable: () => {}
          })
          const [toB, toA] = yield* Effect.all([a.transport.connect(b.address), b.transport.connect(a.address)], {
            concurrency: "unbounded"
          })
          assert.strictEqual(toB.id, "b")
          assert.strictEqual(toA.id, "a")
          a.transport.send("b", CHANNEL, bytes("last"), "user")
          yield* waitUntil("the last is heard", () => texts(b).includes("last"))
          assert.deepStrictEqual(texts(b), [...sent, "last"])
          for (const node of [a, b]) {
            assert.lengthOf(node.transport.peers(), 1)
            assert.lengthOf(node.reported.up, 1)
            assert.deepStrictEqual(node.reported.down, [])
          }
        }))
      }
    }))
})

describe("frames", () => {
  it.live("[P83] of the largest size arrive, and larger ones are not sent", () =>
    Effect.gen(function* () {
      for (const maxFrameBytes of [256, 1024 * 1024]) {
        yield* Effect.scoped(Effect.gen(function* () {
          const [a, b] = yield* two({ maxFrameBytes })
          yield* a.transport.connect(b.address)
          assert.strictEqual(a.transport.maxFrameBytes, maxFrameBytes)
          assert.isTrue(a.transport.send("b", CHANNEL, bytes("x".repeat(maxFrameBytes)), "user"))
          assert.isFalse(a.transport.send("b", CHANNEL, bytes("x".repeat(maxFrameBytes + 1)), "user"))
          a.transport.send("b", CHANNEL, bytes("after"), "user")
          yield* waitUntil("they arrive", () => texts(b).includes("after"))
          assert.deepStrictEqual(b.received.map(({ text }) => text.length), [maxFrameBytes, 5])
          assert.deepStrictEqual(a.reported.down, [])
        }))
      }
    }))

  it.live("arrive when many small ones are sent at once, even with a `maxFrameBytes` of 1 KiB", () =>
    Effect.gen(function* () {
      const [a, b] = yield* two({ maxFrameBytes: 1024 })
      yield* a.transport.connect(b.address)
      const sent = numbered("x".repeat(1000), 1000)
      for (const text of sent) assert.isTrue(a.transport.send("b", CHANNEL, bytes(text), "user"))
      yield* waitUntil("all arrive", () => b.received.length >= sent.length || a.reported.down.length > 0)
      assert.deepStrictEqual(a.reported.down, [])
      assert.deepStrictEqual(texts(b), sent)
    }))

  it.live("arrive in order, and protocol frames first within a batch", () =>
    Effect.gen(function* () {
      const [a, b] = yield* two()
      yield* a.transport.connect(b.address)
      const users = numbered("user-", 500)
      const protocol = numbered("protocol-", 500)
      for (const [index, text] of users.entries()) {
        a.transport.send("b", CHANNEL, bytes(text), "user")
        a.transport.send("b", CHANNEL, bytes(protocol[index]!), "protocol")
      }
      yield* waitUntil("all arrive", () => b.received.length >= 1000)
      assert.deepStrictEqual(texts(b), [...protocol, ...users])
      const later = numbered("later-", 500)
      for (const [index, text] of later.entries()) {
        a.transport.send("b", CHANNEL, bytes(text), "user")
        if (index % 50 === 0) yield* Effect.yieldNow
      }
      yield* waitUntil("all arrive", () => b.received.length >= 1500)
      assert.deepStrictEqual(texts(b).slice(1000), later)
    }))

  it.live("in reused buffers arrive unchanged and in order, while the buffers are used again", () =>
    Effect.gen(function* () {
      const [a, b] = yield* two()
      yield* a.transport.connect(b.address)
      for (const size of [100, 1024 * 1024]) assert.isUndefined(a.transport.lend?.(size))
      // the side that has dialled masks its messages, the other doesn't
      for (const [from, to, id] of [[a, b, "b"], [b, a, "a"]] as const) {
        const sent: Array<string> = []
        const buffers = new Set<ArrayBufferLike>()
        for (let round = 0; round < 20; round++) {
          for (let at = 0; at < 6; at++) {
            const text = `${round}.${at} `.repeat(at % 3 === 0 ? 1 : 2500 * at)
            const lent = from.transport.lend?.(text.length)
            assert.strictEqual(lent !== undefined, at % 3 !== 0)
            lent?.set(bytes(text))
            if (lent !== undefined) buffers.add(lent.buffer)
            assert.isTrue(from.transport.send(id, CHANNEL, lent ?? bytes(text), "protocol"))
            sent.push(text)
          }
          // every other round is sent while the one before is under way
          yield* round % 2 === 0 ? Effect.yieldNow : waitUntil("all arrive", () => to.received.length === sent.length)
        }
        assert.isTrue(texts(to).every((text, at) => text === sent[at]))
        assert.isAtMost(buffers.size, 32)
      }
    }))

  it.live("arrive unchanged, whatever their bytes", () =>
    Effect.gen(function* () {
      const [a, b] = yield* two()
      yield* a.transport.connect(b.address)
      const heard: Array<Uint8Array> = []
      b.transport.receive(78, (_, body) => void heard.push(Uint8Array.from(body)))
      const sent = Array.from({ length: 200 }, (_, i) => Uint8Array.from({ length: i * 37 }, (_, j) => (i * j) & 255))
      for (const body of sent) a.transport.send("b", 78, body, "user")
      yield* waitUntil("all arrive", () => heard.length >= sent.length)
      assert.deepStrictEqual(heard, sent)
    }))
})

describe("the limits of a transport", () => {
  it.live("refuse connections beyond maxConnections until one ends", () =>
    Effect.gen(function* () {
      const node = yield* open({ maxConnections: 2 })
      const first = yield* dialProven(node.address, { id: "first" })
      yield* dialProven(node.address, { id: "second" })
      const error = yield* Effect.flip(dialProven(node.address, { id: "third" }))
      assert.match(error.message, /1013.*too many connections/)
      assert.isUndefined(first.closed)
      assert.deepStrictEqual(node.transport.peers().map(({ id }) => id).sort(), ["first", "second"])
      const other = yield* open()
      const refused = yield* Effect.flip(other.transport.connect(node.address))
      assert.strictEqual(refused.reason, "Closed")
      assert.match(refused.detail, /too many/)
      first.socket.destroy()
      yield* waitUntil("it is gone", () => node.reported.down.length > 0)
      yield* dialProven(node.address, { id: "third" })
    }))

  it.live(
    "[T3] disconnect a peer that doesn't read, instead of buffering without end",
    () =>
      Effect.gen(function* () {
        const node = yield* open({ maxBufferedBytes: 1024 * 1024 })
        const slow = yield* dialProven(node.address, { id: "slow" })
        const friend = yield* dialProven(node.address, { id: "friend" })
        yield* waitUntil("both are up", () => node.transport.peers().length === 2)
        slow.socket.pause()
        const chunk = new Uint8Array(64 * 1024)
        let sent = 0
        yield* waitUntil("no more is taken for it", () => {
          let taken = true
          for (let i = 0; i < 8 && taken; i++) taken = node.transport.send("slow", CHANNEL, chunk, "user")
          sent += 8 * chunk.byteLength
          return !taken || sent > 256 * 1024 * 1024
        })
        assert.isBelow(sent, 256 * 1024 * 1024)
        yield* waitUntil("it is down", () => node.reported.down.length > 0)
        assert.deepStrictEqual(node.reported.down.map(({ id }) => id), ["slow"])
        assert.match(node.reported.down[0]!.detail, /slow/)
        friend.binary(frame(CHANNEL, "still here"))
        yield* waitUntil("the friend is heard", () => texts(node).includes("still here"))
      }),
    240_000
  )
})

describe("the end of a transport's scope", () => {
  it.live("says goodbye to every peer, and frees the port", () =>
    Effect.gen(function* () {
      const scope = yield* Scope.make()
      const node = yield* open({ id: "node" }).pipe(Scope.provide(scope))
      const other = yield* open({ id: "other" })
      yield* other.transport.connect(node.address)
      const polite = yield* dialProven(node.address, { id: "polite" })
      const rude = yield* dialProven(node.address, { id: "rude" })
      rude.polite = false
      yield* Scope.close(scope, Exit.void)
      assert.strictEqual((yield* polite.ended).code, 1001)
      yield* rude.ended
      yield* waitUntil("the other node has noticed", () => other.reported.down.length > 0)
      assert.deepStrictEqual(other.reported.down.map(({ id }) => id), ["node"])
      assert.isFalse(node.transport.send("other", CHANNEL, bytes("x"), "user"))
      const error = yield* Effect.flip(node.transport.connect(other.address))
      assert.strictEqual(error.reason, "Closed")
      const again = yield* open({ id: "node", listen: node.address })
      assert.strictEqual(again.address, node.address)
      assert.strictEqual((yield* other.transport.connect(node.address)).id, "node")
    }))
})

// Connections that become silent without closing, on real sockets: they are detected and replaced. Slow ones are not.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { connect, createServer } from "node:net"
import type { AddressInfo } from "node:net"
import { setTimeout } from "node:timers"
import { freeAddress, makeNetwork, silentAddress } from "../../cluster/proxy.ts"
import { secretNamed } from "../../support/secrets.ts"
import { bytes, CHANNEL, type Listening, open, waitUntil } from "./support.ts"

const silenceTimeout = "800 millis"

/** Two transports that are connected through proxies; `dialler` has dialled. */
const connected = Effect.fnUntraced(function* (dialler: "a" | "b") {
  const network = yield* makeNetwork(["a", "b"])
  const a = yield* open({ id: "a", ...network.optionsOf("a"), silenceTimeout })
  const b = yield* open({ id: "b", ...network.optionsOf("b"), silenceTimeout })
  a.transport.learn("b", b.address)
  b.transport.learn("a", a.address)
  const [from, to] = dialler === "a" ? [a, b] : [b, a]
  yield* from.transport.connect(to.address)
  yield* waitUntil("both are up", () => a.reported.up.length === 1 && b.reported.up.length === 1)
  return { network, a, b }
})

/** Says so until it is heard. */
const says = (from: Listening, to: string, heardBy: Listening, text: string) =>
  waitUntil(`${to} hears "${text}"`, () => {
    from.transport.send(to, CHANNEL, bytes(text), "user")
    return heardBy.received.some((message) => message.text === text)
  })

const ways = [
  { title: "in one direction", pairs: [["a", "b"]] },
  { title: "in the other direction", pairs: [["b", "a"]] },
  { title: "in both directions", pairs: [["a", "b"], ["b", "a"]] }
] as const

describe("a connection that becomes silent", () => {
  for (const { pairs, title } of ways) {
    for (const dialler of ["a", "b"] as const) {
      it.live(`${title}, dialled by ${dialler}: is replaced by a new one`, () =>
        Effect.gen(function* () {
          const { a, b, network } = yield* connected(dialler)
          for (const [from, to] of pairs) assert.strictEqual(network.forget(from, to), 1)
          yield* Effect.all([says(a, "b", b, "to b"), says(b, "a", a, "to a")], { concurrency: 2 })
          yield* waitUntil(
            "both have one connection, the new one",
            () =>
              [a, b].every(({ reported, transport }) =>
                transport.peers().length === 1 && reported.up.length === reported.down.length + 1 &&
                reported.up.length > 1
              )
          )
        }))
    }
  }

  it.live("isn't closed because of a client that claims the peer's id with the wrong secret", () =>
    Effect.gen(function* () {
      const a = yield* open({ id: "a", secret: secretNamed("one"), silenceTimeout })
      const b = yield* open({ id: "b", secret: secretNamed("one"), silenceTimeout })
      const stranger = yield* open({ id: "b", secret: secretNamed("another"), silenceTimeout })
      yield* a.transport.connect(b.address)
      // some come when it has proven itself a moment ago, others when it has been at rest
      const dial = (_: unknown, index: number) =>
        Effect.delay(Effect.flip(stranger.transport.connect(a.address)), index * 50)
      yield* Effect.forEach(Array.from({ length: 20 }), dial, { concurrency: "unbounded" })
      yield* says(a, "b", b, "still here")
      assert.deepStrictEqual(a.reported.down, [])
      assert.deepStrictEqual(b.reported.down, [])
    }))
})

it.live("a node that can't be reached at its address connects by itself, however often others dial it in vain", () =>
  Effect.gen(function* () {
    const b = yield* open({ id: "b" })
    const c = yield* open({ id: "c", advertise: yield* silentAddress })
    b.transport.learn("c", c.transport.address)
    const dialling = Effect.sync(() => void b.transport.send("c", CHANNEL, bytes("x"), "user"))
    yield* Effect.forkScoped(Effect.forever(Effect.andThen(dialling, Effect.sleep(10))))
    yield* waitUntil("it was dialled in vain", () => b.reported.unreachable.length > 0)
    yield* c.transport.connect(b.address)
  }))

/** What arrives at once, as with a real link: a ping doesn't wait for what follows it. */
const PIECE_BYTES = 4096

/** Starts a proxy with this bandwidth in each direction, which buffers all data; returns its address. */
const slowly = (to: string, bytesPerSecond: number) =>
  Effect.acquireRelease(
    Effect.callback<ReturnType<typeof createServer>>((resume) => {
      const [host, port] = to.split(":")
      const server = createServer((near) => {
        const far = connect(Number(port), host!)
        for (const [from, into] of [[near, far], [far, near]] as const) {
          const waiting: Array<Buffer> = []
          let freeAtMs = 0
          from.on("data", (data: Buffer) => {
            const now = performance.now()
            for (let at = 0; at < data.byteLength; at += PIECE_BYTES) {
              const piece = data.subarray(at, at + PIECE_BYTES)
              freeAtMs = Math.max(freeAtMs, now) + 1000 * piece.byteLength / bytesPerSecond
              waiting.push(piece)
              setTimeout(() => into.write(waiting.shift()!), freeAtMs - now)
            }
          }).on("error", () => {}).on("close", () => into.destroy())
        }
      })
      server.listen(0, "127.0.0.1", () => resume(Effect.succeed(server)))
    }),
    (server) => Effect.sync(() => void server.close())
  ).pipe(Effect.map((server) => `127.0.0.1:${(server.address() as AddressInfo).port}`))

describe("a slow connection", () => {
  it.live("stays open with much data in flight in both directions, for many times the timeout", () =>
    Effect.gen(function* () {
      // the proxy is the only way: after a stall of the machine, a direct connection would rightly replace the slow one
      const listen = yield* freeAddress
      const a = yield* open({ id: "a", listen: false, silenceTimeout })
      const b = yield* open({ id: "b", listen, advertise: yield* silentAddress, silenceTimeout })
      yield* a.transport.connect(yield* slowly(listen, 256 * 1024))
      yield* waitUntil("both are up", () => b.reported.up.length === 1)
      // small, since nodes and proxy share an event loop: a busy one would delay the first pong
      const frame = new Uint8Array(64 * 1024)
      for (let i = 0; i < 16; i++) {
        assert.isTrue(a.transport.send("b", CHANNEL, frame, "user"))
        assert.isTrue(b.transport.send("a", CHANNEL, frame, "user"))
      }
      const down = (): ReadonlyArray<unknown> => [...a.reported.down, ...b.reported.down]
      yield* waitUntil(
        "all has arrived",
        () => down().length > 0 || (a.received.length === 16 && b.received.length === 16)
      )
      assert.deepStrictEqual(down(), [])
    }))
})

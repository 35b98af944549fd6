// Nightly only.
// What the WebSocket transport proves about other programs, with OS processes of each runtime.
import { assert, it } from "@effect/vitest"
import { Context, Effect, Layer } from "effect"
import { existsSync } from "node:fs"
import { networkInterfaces } from "node:os"
import * as WebSocketTransport from "@sworm/sworm/websocket"
import { runtimeNames } from "../../scripts/runtimes.ts"
import { Channel } from "../../src/protocol/wire/wire.ts"
import { Transport } from "../../src/Transport.ts"
import { freePort } from "../cluster/proxy.ts"
import { waitUntil } from "../cluster/wait.ts"
import { hasOpenssl } from "../support/certificates.ts"
import { needing, onLinux, onNode } from "../support/needs.ts"
import { anAuthority } from "../adapters/websocket/certificates.ts"
import { type Child, markerOf, removeMarker, startChild, withRuntime } from "./children.ts"
import { type Ending, endings } from "./commands.ts"

const PROGRAM = "transportProgram.ts"
const COMMON = { secret: crypto.randomUUID(), listen: "127.0.0.1:0", handshakeTimeout: 60_000 }

const hasIPv6 = Object.values(networkInterfaces()).flat().some((one) => one?.address === "::1")
const hosts = ["127.0.0.1", "localhost", "0.0.0.0", "[::]", ...hasIPv6 ? ["[::1]"] : []]

/** Options without TLS, and with it where certificates can be made. */
const securities: Effect.Effect<ReadonlyArray<WebSocketTransport.WebSocketOptions>> = hasOpenssl
  ? Effect.scoped(
    Effect.map(anAuthority, ({ ca, issue }) => [{ tls: false }, { tls: { ca, name: "prod.sworm", ...issue() } }])
  )
  : Effect.succeed([{ tls: false }])

/** Opens a transport, and returns the description of its port. */
const open = (child: Child, options: WebSocketTransport.WebSocketOptions = {}) =>
  Effect.acquireRelease(child.ask<string>("open", { ...COMMON, ...options }), removeMarker)

const abandonedOf = (child: Child, ports: ReadonlyArray<string>) =>
  Effect.filter(ports, (port) => child.ask<boolean>("isAbandoned", port))

for (const runtime of runtimeNames) {
  needing(onNode, onLinux, withRuntime(runtime)).describe(`a program on ${runtime}`, () => {
    const start = startChild(runtime, PROGRAM)

    it.live("releases its ports when it is killed, but not while it runs or is suspended", () =>
      Effect.gen(function* () {
        const [owner, witness] = [yield* start, yield* start]
        const ports: Array<string> = []
        for (const security of yield* securities) {
          for (const host of hosts) {
            ports.push(
              yield* open(owner, { ...security, listen: `${host}:${yield* freePort}`, advertise: "127.0.0.1" })
            )
          }
        }
        yield* open(witness)
        assert.isEmpty(yield* abandonedOf(owner, ports), "in the same program")
        assert.isEmpty(yield* abandonedOf(witness, ports), "while it runs")
        yield* owner.signal("SIGSTOP")
        assert.isEmpty(yield* abandonedOf(witness, ports), "while it is stopped")
        yield* owner.kill
        assert.deepStrictEqual(yield* abandonedOf(witness, ports), ports)
      }))

    it.live("is proven dead only with its marker file and in its network namespace, also by the next node at its port", () =>
      Effect.gen(function* () {
        const [owner, witness] = [yield* start, yield* start]
        const listen = `127.0.0.1:${yield* freePort}`
        yield* open(witness)
        const closed = yield* open(owner, { listen })
        yield* owner.ask("close")
        assert.isEmpty(yield* abandonedOf(witness, [closed]), "the program has closed its node, and lives on")

        const port = yield* open(owner, { listen })
        yield* owner.kill
        const inClone = port.replace(/ \S+/, ` ${crypto.randomUUID()}`)
        const elsewhere = [port.replace(/net:\[\d+\]/, "net:[1]"), port.replace(/^[^/]+/, crypto.randomUUID())]
        const byName = port.replace("127.0.0.1", "localhost")
        const all = [port, closed, inClone, byName, ...elsewhere, port.replace(/\d+$/, "0"), ""]
        assert.deepStrictEqual(yield* abandonedOf(witness, all), [port])
        const successor = yield* open(witness, { listen })
        assert.deepStrictEqual(yield* abandonedOf(witness, [...all, successor]), [port])

        for (const other of elsewhere) yield* witness.ask("forget", other)
        assert.isTrue(existsSync(markerOf(port)))
        yield* witness.ask("forget", port)
        assert.isFalse(existsSync(markerOf(port)))
      }))

    for (const ending of Object.keys(endings) as Array<Ending>) {
      // Deno calls no exit listener after an error.
      if (runtime === "deno" && ending !== "process.exit") continue
      it.live(`sends an exit notice from each of its nodes after ${ending}`, () =>
        Effect.gen(function* () {
          const child = yield* start
          const peers = yield* Effect.forEach(
            yield* securities,
            Effect.fnUntraced(function* (security) {
              const layer = WebSocketTransport.layer({ ...COMMON, ...security, silenceTimeout: "1 minute" })
              const peer = { transport: Context.get(yield* Layer.build(layer), Transport), frames: 0 }
              peer.transport.receive(Channel.exit, () => peer.frames++)
              yield* open(child, { ...security, silenceTimeout: "1 minute" })
              yield* child.ask("sendAtExit", peer.transport.address)
              yield* waitUntil("the nodes are connected", () => peer.transport.peers().length === 1)
              return peer
            })
          )
          yield* child.end(ending)
          yield* waitUntil("the connections end", () => peers.every(({ transport }) => transport.peers().length === 0))
          assert.deepStrictEqual(peers.map(({ frames }) => frames), peers.map(() => 1))
        }))
    }
  })
}

for (const isFixed of [true, false]) {
  needing(onNode, onLinux, withRuntime("bun")).live(
    `under bun --hot, nodes that get one server with ${isFixed ? "a fixed port" : "port 0"} are not proven dead`,
    () =>
      Effect.gen(function* () {
        const [hot, witness] = [yield* startChild("bun", PROGRAM, ["--hot"]), yield* startChild("bun", PROGRAM)]
        const listen = `127.0.0.1:${isFixed ? yield* freePort : 0}`
        yield* open(witness)
        const old = yield* open(hot, { listen })
        const reloaded = yield* open(hot, { listen })
        assert.isEmpty(yield* abandonedOf(hot, [old]), "by the new node")
        assert.isUndefined(reloaded, "the old node may release the port of the new node")
        yield* hot.ask("close")
        assert.isEmpty(yield* abandonedOf(witness, [old]), "after the new node has released the port")
      })
  )
}

needing(onNode, onLinux, withRuntime("deno")).live(
  "Deno without all permissions neither gives nor uses a proof of death",
  () =>
    Effect.gen(function* () {
      const owner = yield* startChild("deno", PROGRAM)
      const limited = yield* startChild("deno", PROGRAM, [
        "run",
        "--allow-net",
        "--allow-sys=hostname",
        "--allow-env=WS_NO_BUFFER_UTIL,WS_NO_UTF_8_VALIDATE"
      ])
      const port = yield* open(owner)
      assert.isUndefined(yield* open(limited))
      yield* owner.kill
      assert.isEmpty(yield* abandonedOf(limited, [port]))
      yield* limited.ask("forget", port)
      yield* limited.ask("close")
    })
)

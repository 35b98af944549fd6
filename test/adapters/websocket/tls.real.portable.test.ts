// TLS between nodes: which are accepted, the reason on both sides if one is refused, and certificates that are renewed
// while nodes run.
import { assert, it } from "@effect/vitest"
import { Effect, Logger, Metric, type Scope } from "effect"
import { TestClock } from "effect/testing"
import { spawnSync } from "node:child_process"
import { readFileSync, writeFileSync } from "node:fs"
import { createServer } from "node:http"
import type { AddressInfo } from "node:net"
import { join } from "node:path"
import { createServer as createTlsServer } from "node:tls"
import { WebSocket, WebSocketServer } from "ws"
import * as WebSocketTransport from "@sworm/sworm/websocket"
import { check, expiryWarning, watchTls } from "../../../adapters/websocket/tls.ts"
import { withOpenssl } from "../../support/certificates.ts"
import { needing } from "../../support/needs.ts"
import { temporaryFiles } from "../../support/temporaryFiles.ts"
import { SECRET, secretNamed } from "../../support/secrets.ts"
import { aDirectory, anAuthority, type Issued } from "./certificates.ts"
import { dialTcp } from "./raw.ts"
import { bytes, CHANNEL, type Listening, open, waitUntil } from "./support.ts"

const name = "prod.sworm"
const REFUSED = 4001
const DAY_MS = 24 * 60 * 60 * 1000

const saysTo = (from: Listening, to: Listening, text: string) =>
  Effect.gen(function* () {
    const peer = yield* from.transport.connect(to.address)
    assert.isTrue(from.transport.send(peer.id, CHANNEL, bytes(text), "user"))
    yield* waitUntil(`"${text.slice(0, 20)}" arrives`, () => to.received.some((frame) => frame.text === text))
  })

/** Starts a server with a foreign certificate that accepts any client, and records why each connection was closed. */
const stranger = (tls: Issued): Effect.Effect<
  { readonly address: string; readonly closed: ReadonlyArray<string>; readonly heard: ReadonlyArray<string> },
  never,
  Scope.Scope
> =>
  Effect.gen(function* () {
    const [closed, heard]: [Array<string>, Array<string>] = [[], []]
    const sockets = new WebSocketServer({ noServer: true })
    const web = createServer().on("upgrade", (request, socket, head) =>
      sockets.handleUpgrade(request, socket, head, (socket) =>
        socket.on("close", (code, reason) =>
          closed.push(`${code} ${reason}`)).on("message", (data) =>
            heard.push(String(data)))))
    const server = createTlsServer({ ...tls, requestCert: true, rejectUnauthorized: false }, (socket) =>
      web.emit("connection", socket))
    yield* Effect.acquireRelease(
      Effect.callback<void>((resume) => {
        server.listen(0, "127.0.0.1", () =>
          resume(Effect.void))
      }),
      () =>
        Effect.sync(() =>
          server.close()
        )
    )
    return { address: `127.0.0.1:${(server.address() as AddressInfo).port}`, closed, heard }
  })

needing(withOpenssl).describe("two nodes with TLS", () => {
  it.live("connect, whoever dials, and know each other by the cluster's name, not by an address", () =>
    Effect.gen(function* () {
      const { ca, issue } = yield* anAuthority
      const one = yield* open({ id: "one", secret: SECRET, tls: { ca, name, ...issue() } })
      const other = yield* open({ id: "other", secret: SECRET, tls: Effect.succeed({ ca, name, ...issue() }) })
      yield* saysTo(one, other, "hello")
      yield* saysTo(other, one, "x".repeat(900_000))
      assert.deepStrictEqual([...one.log, ...other.log], [])
    }))

  it.live("still need the same secret", () =>
    Effect.gen(function* () {
      const { ca, issue } = yield* anAuthority
      const tls = { ca, name, ...issue() }
      const acceptor = yield* open({ id: "acceptor", secret: SECRET, tls })
      const dialler = yield* open({ id: "dialler", secret: secretNamed("t"), tls })
      assert.match((yield* Effect.flip(dialler.transport.connect(acceptor.address))).detail, /same secret/)
    }))
})

needing(withOpenssl).describe("a ca file with the issuing authority only, as cert-manager writes it,", () => {
  it.live("is sufficient, whoever dials", () =>
    Effect.gen(function* () {
      const { ca, issue } = (yield* anAuthority).below()
      const one = yield* open({ id: "one", secret: SECRET, tls: { ca, name, ...issue() } })
      const other = yield* open({ id: "other", secret: SECRET, tls: { ca, name, ...issue() } })
      yield* saysTo(one, other, "hello")
      yield* saysTo(other, one, "hello")
      assert.deepStrictEqual([...one.log, ...other.log], [])
    }))

  needing({ isMet: !("Deno" in globalThis), otherwise: "Deno doesn't check how long an authority is valid" }).live(
    "is named in the error if it has expired, not the node's certificate",
    () =>
      Effect.gen(function* () {
        const { issue, lasting } = yield* anAuthority
        const tls = { ca: lasting(-1), name, ...issue() }
        const node = yield* open({ id: "node", tls })
        const error = yield* Effect.flip((yield* open({ id: "dialler", tls })).transport.connect(node.address))
        assert.match(
          error.detail,
          /^the ca of the certificate of the dialled node has expired: replace it on all nodes$/
        )
        assert.match(node.log[0]!, /^The ca of this node's certificate has expired on .*: replace it on all nodes$/)
      })
  )
})

needing(withOpenssl).describe("while TLS is introduced", () => {
  it.live("any two nodes in one step of the rollout can connect, whoever dials", () =>
    Effect.gen(function* () {
      const { ca, issue } = yield* anAuthority
      const required = { ca, name, ...issue() }
      const optional = { ...required, optional: true }
      const pairs = [[undefined, optional], [optional, optional], [optional, required]] as const
      for (const [one, other] of [...pairs, ...pairs.map(([one, other]) => [other, one] as const)]) {
        const acceptor = yield* open({ id: "acceptor", secret: SECRET, tls: one })
        const dialler = yield* open({ id: "dialler", secret: SECRET, tls: other })
        yield* saysTo(dialler, acceptor, "hello")
        assert.deepStrictEqual([...acceptor.log, ...dialler.log], [])
      }
    }))

  it.live("a node with a foreign certificate is rejected even if TLS is optional", () =>
    Effect.gen(function* () {
      const [one, other] = [yield* anAuthority, yield* anAuthority]
      const acceptor = yield* open({ id: "acceptor", tls: { ca: one.ca, name, ...one.issue(), optional: true } })
      const dialler = yield* open({ id: "dialler", tls: { ca: other.ca, name, ...other.issue(), optional: true } })
      assert.match(
        (yield* Effect.flip(dialler.transport.connect(acceptor.address))).detail,
        /is not signed by an authority/
      )
    }))
})

needing(withOpenssl).describe("both sides learn why a connection is refused", () => {
  /** Fails unless both are told, in whole sentences. */
  const refuse = (dialler: Listening, acceptor: Listening, why: RegExp, whyThere: RegExp = why) =>
    Effect.gen(function* () {
      const since = performance.now()
      const error = yield* Effect.flip(dialler.transport.connect(acceptor.address))
      assert.strictEqual(error.reason, "Handshake", error.message)
      assert.match(error.detail, why)
      yield* waitUntil("the acceptor says so, too", () => acceptor.log.length > 0, "5 seconds")
      assert.isBelow(performance.now() - since, 5000)
      assert.match(acceptor.log[0]!, whyThere)
      assert.deepStrictEqual([...dialler.transport.peers(), ...acceptor.transport.peers()], [])
    })

  it.live("for another ca on either side", () =>
    Effect.gen(function* () {
      const [one, other] = [yield* anAuthority, yield* anAuthority]
      const own = one.issue()
      const trustsOne = yield* open({ id: "trusts-one", tls: { ca: one.ca, name, ...own } })
      const trustsBoth = yield* open({ id: "trusts-both", tls: { ca: one.ca + other.ca, name, ...other.issue() } })
      yield* refuse(
        trustsBoth,
        trustsOne,
        /of the dialling node is not signed by an authority in the other node's ca.*on both$/
      )
      const second = yield* open({ id: "second", tls: { ca: one.ca + other.ca, name, ...other.issue() } })
      yield* refuse(
        trustsOne,
        second,
        /of the dialled node is not signed by an authority in the other node's ca.*on both$/
      )
    }))

  it.live("for another name", () =>
    Effect.gen(function* () {
      const { ca, issue } = yield* anAuthority
      const prod = yield* open({ id: "prod", tls: { ca, name, ...issue() } })
      const dev = yield* open({ id: "dev", tls: { ca, name: "dev.sworm", ...issue({ name: "dev.sworm" }) } })
      const [notDev, notProd] = [
        /the dialled node is not for "dev.sworm": issue/,
        /the dialling node is not for "prod.sworm": issue/
      ]
      yield* refuse(dev, prod, notDev, notProd)
      const both = { ca, name: "node-1", ...issue({ name: "dev.sworm" }) }
      const lax = yield* open({ id: "lax", tls: both })
      const strict = yield* open({ id: "strict", tls: { ca, name, ...issue() } })
      yield* refuse(lax, strict, /the dialling node is not for "prod.sworm": issue it with that name$/)
    }))

  it.live("for TLS on one side only", () =>
    Effect.gen(function* () {
      const { ca, issue } = yield* anAuthority
      const tls = { ca, name, ...issue() }
      const plain = { id: "plain" }
      yield* refuse(yield* open(plain), yield* open({ tls }), /the dialling node has no TLS.*set tls on both$/)
      yield* refuse(yield* open({ tls }), yield* open(plain), /the dialled node has no TLS.*set tls on both$/)
    }))

  it.live("for a dialler whose certificate has expired, is for servers only, or is missing", () =>
    Effect.gen(function* () {
      const { ca, issue } = yield* anAuthority
      const cases: ReadonlyArray<readonly [{ readonly cert?: string; readonly key?: string }, RegExp]> = [
        [issue({ days: -1 }), /dialling node has expired: renew it$/],
        [issue({ use: "serverAuth" }), /dialling node must be for serverAuth and clientAuth$/],
        [{}, /dialling node shows no certificate: set tls on both$/]
      ]
      for (const [shown, why] of cases) {
        const node = yield* open({ tls: { ca, name, ...issue() } })
        const socket = new WebSocket(`wss://${node.address}`, { ...shown, ...{ ca, servername: name } })
        socket.on("open", () => socket.send("let me in"))
        const closed = yield* Effect.callback<string>((resume) => {
          socket.on("error", () => {})
          socket.on("close", (code, reason) => resume(Effect.succeed(`${code} ${reason}`)))
        })
        assert.match(closed, why)
        yield* waitUntil("the node says so, too", () => node.log.length > 0)
        assert.match(node.log[0]!, why)
      }
    }))

  it.live("for an acceptor whose certificate has expired or is unknown", () =>
    Effect.gen(function* () {
      const { ca, issue } = yield* anAuthority
      const node = yield* open({ tls: { ca, name, ...issue() } })
      const cases = [
        [issue({ days: -1 }), /dialled node has expired: renew it$/],
        [(yield* anAuthority).issue(), /dialled node is not signed by an authority.*on both$/]
      ] as const
      for (const [shown, why] of cases) {
        const { address, closed, heard } = yield* stranger(shown)
        const error = yield* Effect.flip(node.transport.connect(address))
        assert.match(error.detail, why)
        yield* waitUntil("he is told", () => closed.length > 0)
        assert.match(closed[0]!, why)
        assert.isTrue(closed[0]!.startsWith(String(REFUSED)))
        assert.deepStrictEqual(heard, [], "a stranger hears nothing else")
      }
    }))
})

needing(withOpenssl).describe("a client that never sends a greeting", () => {
  const hello = Buffer.from("16030100fa010000f6", "hex")
  const cases = [
    ["because it is silent", ""],
    ["because it is silent after the beginning of TLS", hello],
    ["because it sends invalid data after the beginning of TLS", Buffer.concat([hello, Buffer.alloc(100_000, 7)])],
    ["because it sends invalid data", "\0\r\n\r\n"]
  ] as const
  it.live("is disconnected after the handshake timeout, and others are accepted", () =>
    Effect.gen(function* () {
      const { ca, issue } = yield* anAuthority
      const tls = { ca, name, ...issue() }
      const node = yield* open({ id: "node", tls, handshakeTimeout: "300 millis" })
      for (const [what, says] of cases) {
        const socket = yield* dialTcp(node.address)
        let ended = false
        socket.on("end", () => ended = true).on("close", () => ended = true).on("error", () => {}).resume()
        socket.write(says)
        yield* waitUntil(`one who ${what} is cut`, () => ended, "10 seconds")
      }
      yield* saysTo(yield* open({ id: "friend", tls }), node, "hello")
    }))
})

needing(withOpenssl).describe("a certificate", () => {
  it.live("that can't be used is rejected at the start, with what to do", () =>
    Effect.gen(function* () {
      const { ca, issue } = yield* anAuthority
      const own = issue()
      const cases = [
        [{ cert: "x" }, /"cert" holds no certificate/],
        [{ cert: own.cert.replace(/\n.{20}/, "\n") }, /"cert" can't be read/],
        [{ key: "x" }, /"key" can't be read/],
        [{ ca: "x" }, /"ca" holds no certificate/],
        [{ ca: "" }, /are all required/],
        [{ key: issue().key }, /"key" is not the key of "cert"/],
        [{ name: "dev.sworm" }, /not for "dev.sworm", but for DNS:node-1, DNS:prod.sworm/],
        [issue({ use: "serverAuth" }), /extendedKeyUsage=serverAuth,clientAuth/],
        [issue({ days: -1 }), /expired on 20.*renew/]
      ] as const
      for (const [change, why] of cases) {
        const error = yield* Effect.flip(open({ tls: { ca, name, ...own, ...change } }))
        assert.strictEqual(error._tag === "TransportError" && error.reason, "Configuration")
        assert.match(error.message, why)
      }
      const files = { cert: "/nowhere/node.crt", key: "/nowhere/node.key", ca: "/nowhere/ca.crt", name }
      assert.match((yield* Effect.flip(open({ tls: WebSocketTransport.tlsFiles(files) }))).message, /nowhere/)
      const folder = temporaryFiles({ ca, ...issue({ days: -1 }) })
      const expired = { cert: join(folder, "cert"), key: join(folder, "key"), ca: join(folder, "ca"), name }
      const { message } = yield* Effect.flip(open({ tls: WebSocketTransport.tlsFiles(expired) }))
      assert.include(message, `(${expired.cert}) has expired`)
    }))

  needing({ isMet: !("Bun" in globalThis), otherwise: "Bun accepts weak certificates" }).live(
    "that the runtime considers too weak is rejected at the start, except by Bun",
    () =>
      Effect.gen(function* () {
        const { ca, issue } = yield* anAuthority
        const weak = issue({ newKey: ["-nodes", "-newkey", "rsa:1024"] })
        const error = yield* Effect.flip(open({ tls: { ca, name, ...weak } }))
        assert.match(error.message, /this runtime can't use the certificate.*too small.*EC key/)
      })
  )

  it.live("has its remaining validity in the metric sworm_certificate_seconds_left", () =>
    Effect.gen(function* () {
      const { ca, issue } = yield* anAuthority
      yield* open({ tls: { ca, name, ...issue({ days: 7 }) } })
      const left = Metric.value(Metric.gauge("sworm_certificate_seconds_left", {
        description: "Time until the certificate of this node expires; below 0, other nodes refuse it"
      }))
      const isRight = (days: number): boolean => days > 6.99 && days <= 7
      yield* waitUntil("it is told", Effect.map(left, ({ value }) => isRight(Number(value) * 1000 / DAY_MS)))
    }))

  it.live("is replaced when its files change, but not by one with a wrong key", () =>
    Effect.gen(function* () {
      const directory = yield* aDirectory
      const files = { cert: join(directory, "crt"), key: join(directory, "key"), ca: join(directory, "ca"), name }
      const write = (texts: Partial<Record<"cert" | "key" | "ca", string>>): void => {
        for (const [part, text] of Object.entries(texts)) writeFileSync(files[part as "cert"], text)
      }
      const [before, after] = [yield* anAuthority, yield* anAuthority]
      write({ ca: before.ca, ...before.issue() })
      const node = yield* open({ id: "node", tls: WebSocketTransport.tlsFiles(files) })
      const old = yield* open({ id: "old", tls: { ca: before.ca, name, ...before.issue() } })
      yield* saysTo(old, node, "before")

      const renewed = after.issue()
      write({ key: renewed.key })
      yield* waitUntil("it says that the key doesn't fit", () =>
        node.log.some((line) => /key\) is not the key/.test(line)))
      const second = yield* open({ id: "second", tls: { ca: before.ca, name, ...before.issue() } })
      yield* saysTo(second, node, "the pair before stays")

      write({ ca: after.ca, cert: renewed.cert })
      const next = yield* open({ id: "next", tls: { ca: after.ca, name, ...after.issue() } })
      yield* waitUntil(
        "it uses the new one",
        Effect.map(Effect.exit(saysTo(next, node, "after")), (exit) =>
          exit._tag === "Success")
      )
      yield* saysTo(node, next, "it dials with the new one, too")
      old.transport.send("node", CHANNEL, bytes("who is connected stays"), "user")
      yield* waitUntil("it is heard", () => node.received.some(({ text }) => text === "who is connected stays"))
      assert.deepStrictEqual(old.reported.down, [])
    }))

  it("causes a warning in the last fifth of its validity, at most two weeks before it expires", () => {
    const told = (days: number, leftDays: number) =>
      expiryWarning({ fromMs: 0, untilMs: days * DAY_MS, isCa: false }, (days - leftDays) * DAY_MS)
    assert.isUndefined(told(365, 15))
    assert.match(told(365, 13.5)!, /expires on 1971-01-01T.*in 13 days: renew it/)
    assert.isUndefined(told(1, 0.3))
    assert.match(told(1, 0.1)!, /less than a day/)
    assert.match(told(1, -1)!, /has expired on/)
  })

  it.live("expires with the earliest certificate of its chain, which is named", () =>
    Effect.gen(function* () {
      const root = yield* anAuthority
      const between = root.below(20)
      const { cert, key } = between.issue({ days: 30 })
      const endOf = (tls: { readonly cert: string; readonly ca: string }) => {
        const usable = check({ key, name, ...tls }, 0)
        return typeof usable === "string"
          ? usable
          : [usable.firstExpiring.isCa, Math.round((usable.firstExpiring.untilMs - Date.now()) / DAY_MS)]
      }
      assert.deepStrictEqual(endOf({ cert, ca: between.ca }), [true, 20])
      assert.deepStrictEqual(endOf({ cert: cert + between.ca, ca: root.ca }), [false, 20])
      assert.deepStrictEqual(endOf({ cert: cert + between.ca, ca: root.lasting(10) }), [true, 10])
      // while one ca replaces another, the certificate is valid by the one that lasts longer
      assert.deepStrictEqual(endOf({ cert: cert + between.ca, ca: root.lasting(10) + root.ca }), [false, 20])
      assert.deepStrictEqual(endOf({ cert, ca: (yield* anAuthority).ca }), [false, 30])
      const ending = { fromMs: 0, untilMs: 365 * DAY_MS, isCa: true }
      assert.match(
        expiryWarning(ending, 360 * DAY_MS)!,
        /^The ca of this node's certificate expires.*in 5 days: replace it on all/
      )
      assert.match(expiryWarning(ending, 366 * DAY_MS)!, /^The ca of this node's certificate has expired/)
    }))

  it.effect("is checked while a node runs, with one log line a day", () =>
    Effect.gen(function* () {
      const { ca, issue } = yield* anAuthority
      const tls = { ca, name, ...issue({ days: 30 }) }
      const usable = check(tls, 0)
      if (typeof usable === "string") return assert.fail(usable)
      const log: Array<string> = []
      const logger = Logger.make(({ message }) => void log.push(String(message)))
      yield* TestClock.setTime(usable.firstExpiring.untilMs - 5 * DAY_MS - 600_000)
      yield* Effect.provide(watchTls(tls), Logger.layer([logger]))
      yield* TestClock.adjust("5 minutes")
      assert.lengthOf(log, 1)
      assert.match(log[0]!, /in 5 days: renew it/)
      yield* TestClock.adjust("1 hour")
      assert.lengthOf(log, 2)
      assert.match(log[1]!, /in 4 days: renew it/)
    }))
})

needing(withOpenssl).describe("the security guide", () => {
  it.live("has commands that make certificates with which two nodes connect", () =>
    Effect.gen(function* () {
      const directory = yield* aDirectory
      const guide = readFileSync(new URL("../../../docs/security.md", import.meta.url), "utf8")
      const section = guide.slice(guide.indexOf("### Certificates"), guide.indexOf("### Renewing"))
      const commands = [...section.matchAll(/```sh\n([^]*?)```/g)].map(([, text]) => text!)
      assert.lengthOf(commands, 2)
      const { status, stderr } = spawnSync("sh", ["-ec", commands.join("")], {
        cwd: directory,
        encoding: "utf8",
        timeout: 30_000
      })
      assert.strictEqual(status, 0, stderr)
      const [cert, key, ca] = ["node.crt", "node.key", "ca.crt"].map((file) => join(directory, file))
      const tls = WebSocketTransport.tlsFiles({ cert: cert!, key: key!, ca: ca!, name })
      const [one, other] = [yield* open({ id: "one", tls }), yield* open({ id: "other", tls })]
      yield* saysTo(one, other, "hello")
    }))
})

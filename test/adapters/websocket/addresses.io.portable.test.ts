// Formats of addresses, and the address under which other nodes reach a node.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { type AddressInfo, createServer, type ListenOptions, type Server } from "node:net"
import { formatAddress, parseAddress } from "../../../adapters/websocket/address.ts"
import { openPort } from "../../../adapters/websocket/openPort.ts"
import { TransportError } from "../../../src/SwormError.ts"
import { SECRET } from "../../support/secrets.ts"
import { open } from "./support.ts"

describe("an address", () => {
  const cases = [
    ["10.0.0.1", "10.0.0.1:4100"],
    ["10.0.0.1:5000", "10.0.0.1:5000"],
    ["node.example", "node.example:4100"],
    [":5000", "0.0.0.0:5000"],
    ["fd00::3", "[fd00::3]:4100"],
    ["[fd00::3]", "[fd00::3]:4100"],
    ["[fd00::3]:5000", "[fd00::3]:5000"],
    ["::", "[::]:4100"],
    ["::ffff:10.0.0.1", "[::ffff:10.0.0.1]:4100"]
  ] as const
  for (const [text, expected] of cases) {
    it(`"${text}" is ${expected}`, () => {
      const address = parseAddress(text)
      assert.strictEqual(address instanceof TransportError ? address.message : formatAddress(address), expected)
    })
  }
})

describe("a node's own address", () => {
  it.live("has the port on which it listens if `advertise` has no port", () =>
    Effect.gen(function* () {
      for (const [advertise, host] of [["127.0.0.1", "127.0.0.1"], ["::1", "[::1]"], ["a.example:0", "a.example"]]) {
        const { address } = yield* open({ listen: "[::]:0", secret: SECRET, tls: false, advertise })
        assert.match(address, /:[1-9]\d*$/)
        assert.notMatch(address, /:4100$/)
        assert.strictEqual(address.replace(/:\d+$/, ""), host)
      }
    }))

  it.live("is never that of all interfaces, which would lead back to the caller", () =>
    Effect.gen(function* () {
      for (const advertise of [":4100", "0.0.0.0:4100", "::"]) {
        const { address } = yield* open({ listen: "[::]:0", secret: SECRET, tls: false, advertise })
        assert.notMatch(address, /^(0\.0\.0\.0|\[::\])/)
      }
    }))

  it.live("on [::] can be reached by IPv4 and IPv6", () =>
    Effect.gen(function* () {
      const node = yield* open({ id: "a", listen: "[::]:0", secret: SECRET, tls: false, advertise: "127.0.0.1" })
      const port = node.address.replace(/.*:/, "")
      for (const host of ["127.0.0.1", "[::1]"]) {
        const other = yield* open({ secret: SECRET })
        assert.strictEqual((yield* other.transport.connect(`${host}:${port}`)).id, "a")
      }
    }))

  it.live("on [::] is an IPv4 address on a machine without IPv6", () =>
    Effect.gen(function* () {
      const server = createServer()
      const listen = server.listen.bind(server) as (options: ListenOptions, done: () => void) => Server
      server.listen = ((options: ListenOptions, done: () => void) => {
        if (options.host !== "::") return listen(options, done)
        queueMicrotask(() => server.emit("error", Object.assign(new Error("no IPv6"), { code: "EAFNOSUPPORT" })))
        return server
      }) as Server["listen"]
      yield* openPort(server, { host: "::", port: 0 })
      assert.strictEqual((server.address() as AddressInfo).address, "0.0.0.0")
      server.close()
    }))

  it.live("with IPv6 is reported as a mistake if the node listens on IPv4 only", () =>
    Effect.gen(function* () {
      const { log } = yield* open({ listen: "0.0.0.0:0", secret: SECRET, tls: false, advertise: "fd00::3" })
      assert.match(log.join(), /listens on IPv4 only.*advertises \[fd00::3\]:\d+: listen on \[::\]/)
    }))

  it.live("with an IPv6 zone can't be dialled: the dial fails with Configuration", () =>
    Effect.gen(function* () {
      const node = yield* open()
      const error = yield* Effect.flip(node.transport.connect("[fe80::1%lo]:4100"))
      assert.strictEqual(error.reason, "Configuration")
    }))
})

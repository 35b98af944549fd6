/** The data about its own node that a discovery gets. */
import { describe, expect, it } from "@effect/vitest"
import { Effect, Layer, Redacted } from "effect"
import { Discovery } from "@sworm/sworm"
import * as Discover from "@sworm/sworm/discovery"
import * as WebSocketTransport from "@sworm/sworm/websocket"
import { secretNamed } from "../../support/secrets.ts"

const selfOf = (options: WebSocketTransport.WebSocketOptions) =>
  Effect.gen(function* () {
    let self: Discovery.Self | undefined
    const source = Effect.map(Discovery.Self, (given): Discover.Source => {
      self = given
      return { name: "A test", look: Effect.succeed([]) }
    })
    const layer = WebSocketTransport.layer({ listen: "127.0.0.1:0", discovery: Discover.from(source), ...options })
    yield* Layer.build(Layer.fresh(layer))
    return self!
  })

const bytes = new TextEncoder().encode("here I am")

describe("a discovery source that uses `Discovery.Self`", () => {
  it.effect("gets the cluster and the node's address", () =>
    Effect.gen(function* () {
      const { address, cluster } = yield* selfOf({ cluster: "blue" })
      expect(cluster).toBe("blue")
      expect(address).toMatch(/^127\.0\.0\.1:[1-9]\d*$/)
      expect((yield* selfOf({ advertise: "node.example:4100" })).address).toBe("node.example:4100")
      expect((yield* selfOf({ listen: false })).address).toBe("")
    }))

  it.effect("can sign data for nodes with the same secret", () =>
    Effect.gen(function* () {
      const [a, b, stranger, none] = yield* Effect.all([
        selfOf({ secret: secretNamed("one") }),
        selfOf({ secret: Redacted.make(secretNamed("one")) }),
        selfOf({ secret: secretNamed("two") }),
        selfOf({})
      ])
      const signature = a.sign(bytes)
      expect([a, b, stranger, none].map(({ isSigned }) => isSigned(bytes, signature))).toEqual([
        true,
        true,
        false,
        false
      ])
      expect(b.isSigned(bytes.subarray(1), signature)).toBe(false)
      expect(b.isSigned(bytes, signature.subarray(1))).toBe(false)
      expect(b.isSigned(bytes, new Uint8Array())).toBe(false)
    }))

  it.effect("has its signature accepted by all nodes that share a secret", () =>
    Effect.gen(function* () {
      const selves = yield* Effect.forEach([["old"], ["new", "old"], ["new"]], (names) =>
        selfOf({ secret: names.map(secretNamed) }))
      const hears = selves.map((hearer) =>
        selves.map((self) => hearer.isSigned(bytes, self.sign(bytes)))
      )
      expect(hears).toEqual([[true, true, false], [true, true, true], [false, true, true]])
    }))
})

// Consul as a source, with a server that imitates its agent.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Stream } from "effect"
import { consul } from "@sworm/sworm/discovery"
import { waitUntil } from "../../cluster/wait.ts"
import { skippingPauses } from "../../support/skippedPauses.ts"
import { startAgent } from "./consulAgent.ts"

describe("Consul as a source of addresses", () => {
  it.live("lists all instances, healthy or not, with the address of the service, or otherwise of its node", () =>
    Effect.gen(function* () {
      const { agent, url } = yield* startAgent
      agent.instances = [["10.0.0.1", "10.9.9.9", 4200], ["", "10.0.0.2", 4200], ["fd00::3", "10.9.9.9", 0]]
      const source = consul({ service: "my shop", url, token: "t0ken" })
      assert.deepStrictEqual(yield* source.look, ["10.0.0.1:4200", "10.0.0.2:4200", "[fd00::3]:4100"])
      assert.deepStrictEqual(
        yield* consul({ service: "x", url, port: 1 }).look,
        ["10.0.0.1:1", "10.0.0.2:1", "[fd00::3]:1"]
      )
      const [asked] = agent.asked
      assert.strictEqual(asked!.url.pathname, "/v1/health/service/my%20shop")
      assert.isFalse(asked!.url.searchParams.has("passing"))
      assert.strictEqual(asked!.token, "t0ken")
    }))

  it.live("reports only real changes, and starts over if Consul's index decreases", () =>
    Effect.gen(function* () {
      const { agent, url } = yield* startAgent
      agent.instances = [["10.0.0.1", "", 4100]]
      let count = 0
      const { news } = consul({ service: "shop", url })
      yield* Effect.forkScoped(skippingPauses(Stream.runForEach(news!, () => Effect.sync(() => void count++)), 1000))
      const waiting = waitUntil("it waits for a change", () => agent.open.size === 1)
      const lastIndex = () => agent.asked.at(-1)!.url.searchParams.get("index")
      yield* waiting
      assert.strictEqual(lastIndex(), "10")
      assert.strictEqual(agent.asked.at(-1)!.url.searchParams.get("wait"), "60s")
      agent.change(11)
      yield* waiting
      assert.strictEqual(count, 0)
      agent.change(12, [...agent.instances, ["10.0.0.2", "", 4100]])
      yield* waitUntil("it tells", () => count === 1)
      yield* waiting
      // a restored server: of another history
      agent.change(5)
      yield* waiting
      assert.deepStrictEqual(agent.asked.slice(-2).map(({ url }) => url.searchParams.get("index")), [null, "5"])
      // a fault of some versions: with 0 it would answer at once, again and again
      agent.change(0)
      yield* waitUntil("it asks as if there had been nothing", () => lastIndex() === "1")
    }))

  it.live("reports errors with their reason", () =>
    Effect.gen(function* () {
      const { agent, url } = yield* startAgent
      const failureOf = (to: string) =>
        Effect.map(Effect.flip(consul({ service: "shop", url: to }).look), ({ detail }) => detail)
      agent.refusal = {
        code: 403,
        text: "Permission denied: token with AccessorID 'x' lacks permission 'service:read' on \"shop\"\n"
      }
      assert.match(yield* failureOf(url), /answers 403: Permission denied.*; give the token service:read for "shop"/)
      agent.refusal = undefined
      assert.deepStrictEqual(yield* consul({ service: "shop", url }).look, [])
      agent.defaultPolicy = "deny"
      assert.match(yield* failureOf(url), /its ACLs deny by default: set the option token/)
      assert.match(
        (yield* Effect.flip(consul({ service: "shop", url, token: "" }).look)).detail,
        /set the option token/
      )
      assert.deepStrictEqual(yield* consul({ service: "shop", url, token: "right" }).look, [])
      agent.isFiltered = true
      assert.match(yield* failureOf(url), /none of the instances; give the token service:read for "shop" and node:read/)
      agent.refusal = { code: 500, text: "No cluster leader" }
      assert.match(yield* failureOf(url), /answers 500: No cluster leader/)
      agent.refusal = { code: 200, text: "<html>a proxy</html>" }
      assert.match(yield* failureOf(url), /not a response of Consul/)
      assert.match(yield* failureOf("nonsense"), /"nonsense" is no address of an agent/)
    }))
})

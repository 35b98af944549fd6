// The route and the command that forget a node. The eviction itself is in test/engine/load/deploys.long.test.ts.
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { timeout_ms } from "../../cluster/wait.ts"
import { until } from "../workflow/support.ts"
import { TOKEN } from "../../support/secrets.ts"
import { sworm } from "./inProcessCommand.ts"
import { start } from "./support.ts"

it.live("an operator can evict a member only if it is gone", () =>
  Effect.gen(function* () {
    const { act, address, nodeAddress } = yield* start({ token: TOKEN })
    const forget = (node: string) => act("/forget", { node }, { authorization: `Bearer ${TOKEN}` })
    assert.include((yield* forget("b"))[1], "no such member")
    yield* Effect.scoped(Effect.andThen(
      start({ id: "b", join: [nodeAddress] }),
      until(Effect.map(forget("b"), ([, text]) => text.includes("can be reached")))
    ))
    assert.strictEqual((yield* act("/forget", { node: "b" }))[0], 401)
    yield* until(Effect.map(forget("b"), ([status]) => status === 200))
    assert.include((yield* sworm(address, ["forget", "b"])).out, '"b" is forgotten')
  }), timeout_ms)

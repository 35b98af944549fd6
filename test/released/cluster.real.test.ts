// Nightly only.
// Nodes of the last release and of this one form a cluster, which is upgraded and downgraded node by node, under
// calls.
import { afterAll, assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { seeEachOther, survivors, type TestNode, timeout_ms } from "../cluster/harness.ts"
import { named } from "../cluster/load.ts"
import { callWithoutFail } from "./calls.ts"
import { startAll, startOne } from "./mixed.ts"
import { latest } from "./version.ts"

describe("[U3] nodes of the last release and of this one", () => {
  it.live(
    `can be upgraded from ${latest} to this version and back one by one, without a failed call`,
    () =>
      Effect.gen(function* () {
        const names = named("name", 60)
        let nodes = yield* startAll(latest, latest, latest)
        let called: ReadonlyArray<TestNode> = nodes
        yield* nodes[0]!.ask("register", { names, start: 0 })
        const calls = yield* callWithoutFail(names, () => called)
        for (const version of ["today", latest] as const) {
          for (const at of nodes.keys()) {
            const leaving = nodes[at]!
            const others = nodes.filter((node) => node !== leaving)
            called = others
            yield* calls.more
            assert.deepStrictEqual(yield* leaving.terminate, { code: 0, signal: null })
            assert.strictEqual(leaving.stderr(), "")
            const next = yield* startOne(version, at, others, leaving.address())
            nodes = nodes.map((node) => node === leaving ? next : node)
            yield* seeEachOther(nodes)
            called = nodes
            yield* calls.more
          }
        }
        yield* calls.end(
          Effect.map(
            nodes[0]!.ask("totals", { names }),
            (totals) => totals.map((found) => typeof found === "string" ? found : found.total)
          )
        )
      }),
    timeout_ms
  )
})

afterAll(() => assert.deepStrictEqual(survivors(), [], "processes left behind"))

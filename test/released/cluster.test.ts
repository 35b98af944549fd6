// Nodes of the released versions and of this one form a cluster, which is upgraded and downgraded node by node, under
// calls.
import { afterAll, assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { seeEachOther, survivors, type TestNode, timeout_ms } from "../cluster/harness.ts"
import { named } from "../cluster/load.ts"
import { callWithoutFail } from "./calls.ts"
import { callMoveAndKill, startAll, startOne, type Version } from "./mixed.ts"
import { latest, releasesSince } from "./version.ts"

/** The first version of each cluster, and those to which all its nodes are changed in turn. */
const upgrades: ReadonlyArray<readonly [Version, ...Array<Version>]> = [
  ["3f20f73", "today", "38bb211"],
  ...releasesSince("7371b6d").map((release) => [release, "today", release] as const)
]

describe("[U3] nodes of the released versions and of this one", () => {
  it.live(
    "form one cluster, call each other, move processes both ways, and survive a kill",
    () => callMoveAndKill(["3f20f73", "today", "today", "38bb211"]),
    timeout_ms
  )

  // `latest/cluster.test.ts` has the latest release with this version alone
  for (const release of releasesSince("7371b6d").filter((release) => release !== latest)) {
    it.live(`do so with ${release} alone`, () => callMoveAndKill([release, "today", "today", release]), timeout_ms)
  }

  for (const release of releasesSince("7371b6d")) {
    it.live(
      `do so with ${release} beside the first releases`,
      () => callMoveAndKill(["3f20f73", release, "today", "38bb211"]),
      timeout_ms
    )
  }

  for (const [first, ...later] of upgrades) {
    it.live(
      `can be upgraded from ${first} to this version and back to ${later.at(-1)} one by one, without a failed call`,
      () =>
        Effect.gen(function* () {
          const names = named("name", 60)
          let nodes = yield* startAll(first, first, first)
          let called: ReadonlyArray<TestNode> = nodes
          yield* nodes[0]!.ask("register", { names, start: 0 })
          const calls = yield* callWithoutFail(names, () => called)
          for (const version of later) {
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
  }
})

afterAll(() => assert.deepStrictEqual(survivors(), [], "processes left behind"))

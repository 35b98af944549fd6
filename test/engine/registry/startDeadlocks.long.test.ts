// Nightly only.
// A change of a process waits for its start, so `init`s that change each other are in a deadlock.
import { describe, expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { type Init, NAME, openDiaries, type Program, type Tools } from "../process/lifecycle/diaries.ts"

type Change = (sworm: Tools["sworm"], name: string) => Effect.Effect<unknown, { readonly message: string }>

const join: Change = (sworm, name) => sworm.join("room", name)
const CHANGES: ReadonlyArray<[string, Change]> = [
  ["join", join],
  ["leave", (sworm, name) => sworm.leave("room", name)],
  ["setMetadata", (sworm, name) => sworm.setMetadata(name, 1)],
  ["updateMetadata", (sworm, name) => sworm.updateMetadata(name, () => 1)],
  ["alias", (sworm, name) => sworm.alias(`alias of ${name}`, name)]
]

/** Returns an `init` that changes the process that follows its own in `ring`, and the outcomes of these changes. */
const changingNext = (ring: ReadonlyArray<string>, change: Change) => {
  const outcomes: Array<string> = []
  const init: Init = ({ name }, { sworm }) =>
    Effect.match(Effect.delay(change(sworm, ring[(ring.indexOf(name) + 1) % ring.length]!), 100), {
      onFailure: ({ message }) => outcomes.push(message),
      onSuccess: () => outcomes.push("changed")
    })
  return { init, outcomes }
}

/** Lets the processes sleep, and then wakes the first one. Returns how long that takes. */
const wakeFirst = async (names: ReadonlyArray<string>, code: Init, program: Program) => {
  let isAsleep = false
  const init: Init = (self, tools) => isAsleep ? code(self, tools) : Effect.void
  const { cluster, words } = await openDiaries({ ...program, idleTimeout: 2000, init, names })
  await cluster.until("they sleep", () => cluster.names("a").length === 0)
  isAsleep = true
  const sinceMs = cluster.nowMs
  await words()
  return { cluster, tookMs: cluster.nowMs - sinceMs }
}

const CYCLE = expect.stringMatching(/its init waits for the start of .* Make the change in run/)
const PAIR = [NAME, "other@a"]

describe.each(["strict", "gossip"] as const)(
  "on the %s backend, init hooks that change each other's registrations",
  (backend) => {
    it.each(CHANGES)(
      "don't deadlock on one node: the operation that closes the cycle fails immediately (%s)",
      async (_, change) => {
        const { init, outcomes } = changingNext(PAIR, change)
        const { tookMs } = await wakeFirst(PAIR, init, { backend })
        expect(outcomes).toEqual([CYCLE, "changed"])
        expect(tookMs).toBeLessThan(1000)
      }
    )

    it("have only one of their changes fail if they form a longer cycle", async () => {
      const ring = [...PAIR, "third@a"]
      const { init, outcomes } = changingNext(ring, join)
      await wakeFirst(ring, init, { backend })
      expect(outcomes).toEqual([CYCLE, "changed", "changed"])
    })

    it("on two nodes time out with an error that gives advice", async () => {
      const pair = [NAME, "other@b"]
      const { init, outcomes } = changingNext(pair, join)
      await wakeFirst(pair, init, { backend, nodes: ["a", "b"] })
      expect(outcomes[0]).toMatch(/The init of "other@b" may be waiting for .* Make the change in run/)
    })

    it("succeed if they fork their changes", async () => {
      const { init, outcomes } = changingNext(PAIR, join)
      const { cluster } = await wakeFirst(PAIR, (self, tools) => Effect.forkDetach(init(self, tools)), { backend })
      await cluster.until("both changes have ended", () => outcomes.length === 2)
      expect(outcomes).toEqual(["changed", "changed"])
    })

    it("don't deadlock during their first start: at least one of the changes fails promptly", async () => {
      const { init, outcomes } = changingNext(PAIR, join)
      const { ask, cluster } = await openDiaries({ backend, init, names: [] })
      const sinceMs = cluster.nowMs
      await ask(({ Diary, sworm }) =>
        Effect.forEach(PAIR, (name) => sworm.register(name, Diary, {}), { concurrency: 2 })
      )
      const notRegistered = expect.stringContaining("is not registered")
      expect(outcomes).toEqual(backend === "gossip" ? [CYCLE, "changed"] : [notRegistered, "changed"])
      expect(cluster.nowMs - sinceMs).toBeLessThan(1000)
    })
  }
)

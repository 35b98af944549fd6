// The state machine of a name on one node: when each event applies, and what it changes. A random history keeps the
// invariants of a section.
import { assert, describe, it } from "@effect/vitest"
import type { Claim, NameEntry } from "../../src/protocol/rules/claims.ts"
import { processActionAfterTransition, type Transition, transition } from "../../src/protocol/rules/claimTransitions.ts"
import { seededRandom } from "../../src/protocol/rules/random.ts"
import { adopted, claim, entry, prepared, released, tombstone } from "./support.ts"

const [r1, r2] = ["1/1/a", "1/1/b"] as const
const other = "1/b"

const states: Readonly<Record<string, NameEntry | undefined>> = {
  nothing: undefined,
  live: entry(claim(5, [r1])),
  adopted: entry(adopted(5, [r1])),
  prepared: entry(prepared(5, [r1])),
  released: entry(released(5, [r1], other)),
  ended: entry(undefined, tombstone(5, [r1]))
}

const start: Transition = { _tag: "Start", claim: claim(6, [r2]) }
const prepare: Transition = { _tag: "Prepare", offered: claim(4, [r1]), epoch: 6, continuity: 7 }
const decline: Transition = {
  _tag: "Decline",
  from: claim(4, [r1]),
  epoch: 6,
  registrations: [r1],
  successor: undefined
}
const restart: Transition = { _tag: "Restart", epoch: 6, continuity: 7, link: undefined }
const merge: Transition = { _tag: "Merge", epoch: 6, continuity: 7 }
const release: Transition = { _tag: "Release", successor: other }
const join: Transition = { _tag: "Change", change: { _tag: "Join", group: "g" } }
const end: Transition = { _tag: "End", registrations: [r1], epoch: 5, reason: "Unregistered" }

/** The mode of the claim after an event in each state that it applies to. */
const table: ReadonlyArray<readonly [Transition, Readonly<Record<string, Claim["mode"] | "none">>]> = [
  [start, { nothing: "live", live: "live", adopted: "live", prepared: "live", released: "live", ended: "live" }],
  [
    prepare,
    {
      nothing: "prepared",
      live: "prepared",
      adopted: "prepared",
      prepared: "prepared",
      released: "prepared",
      ended: "prepared"
    }
  ],
  [
    decline,
    {
      nothing: "released",
      live: "released",
      adopted: "released",
      prepared: "released",
      released: "released",
      ended: "released"
    }
  ],
  [{ _tag: "Serve" }, { prepared: "live" }],
  [{ _tag: "RaiseEpoch", epoch: 6 }, { live: "live", adopted: "adopted", prepared: "live" }],
  [restart, { live: "live" }],
  [merge, { live: "live", adopted: "adopted", prepared: "live" }],
  [release, { live: "released", adopted: "released", prepared: "released" }],
  [join, { live: "live", adopted: "adopted", prepared: "prepared" }],
  [{ _tag: "Erase" }, { live: "none", adopted: "none", prepared: "none", released: "none" }],
  [end, { nothing: "none", live: "none", adopted: "none", prepared: "none", released: "none", ended: "none" }],
  [{ _tag: "Drop", but: [] }, { ended: "none" }]
]

describe("the state machine of a registry entry", () => {
  for (const [event, expected] of table) {
    it(`${event._tag} applies to ${Object.keys(expected).join(", ")}`, () => {
      const found = Object.entries(states).flatMap(([name, state]) => {
        const after = transition(state, event)
        return after === undefined ? [] : [[name, after.claim?.mode ?? "none"]]
      })
      assert.deepStrictEqual(Object.fromEntries(found), expected)
    })
  }

  it("refuses to start, prepare or decline at or below the epoch of a serving claim", () => {
    for (const mode of ["live", "adopted", "prepared"] as const) {
      const mine = entry(claim(6, [r1], { mode }))
      for (const event of [start, prepare, decline]) {
        assert.isUndefined(transition(mine, event), `${event._tag} ${mode}`)
      }
    }
  })

  it("never lowers the epoch of an instance", () => {
    const mine = entry(claim(7, [r1]))
    for (const event of [{ _tag: "RaiseEpoch", epoch: 6 } as const, restart, merge]) {
      assert.isUndefined(transition(mine, event))
    }
  })

  it("releases the current claim, and not the claim from the start of the move", () => {
    const joined = transition(states["live"], join)
    const after = transition(joined, release)?.claim
    assert.deepStrictEqual(after, { ...claim(5, [r1]), groups: ["g"], mode: "released", successor: other })
  })

  it("leaves the entry unchanged if an event changes nothing", () => {
    const joined = transition(states["live"], join)!
    assert.strictEqual(transition(joined, join), joined)
  })

  it("keeps the last thousand deleted registrations in a tombstone", () => {
    let mine: NameEntry | undefined
    for (let at = 0; at < 1001; at++) mine = transition(mine, { ...end, registrations: [`1/${at}/a`] })
    assert.lengthOf(mine!.tombstone!.registrations, 1000)
    assert.strictEqual(mine!.tombstone!.registrations.at(-1), "1/1000/a")
  })
})

describe("a random history of a name", () => {
  it("never lowers an unreleased claim's epoch, reverts no deletion, and lets only a live or adopted claim serve", () => {
    for (let seed = 1; seed <= 300; seed++) {
      const random = seededRandom(seed)
      const below = (limit: number): number => Math.floor(random() * limit)
      let mine: NameEntry | undefined
      for (let step = 0; step < 40; step++) {
        const highest = Math.max(mine?.claim?.epoch ?? 0, mine?.tombstone?.epoch ?? 0)
        const epoch = highest + below(3)
        const all: ReadonlyArray<Transition> = [
          { ...start, claim: claim(epoch, [`1/${step}/a`]) },
          { ...prepare, epoch },
          { ...decline, epoch },
          { _tag: "Serve" },
          { _tag: "RaiseEpoch", epoch },
          { ...restart, epoch },
          { ...merge, epoch },
          release,
          join,
          { _tag: "Erase" },
          { _tag: "End", registrations: mine?.claim?.registrations ?? [], epoch: highest, reason: "Ended" }
        ]
        const event = all[below(all.length)]!
        const after = transition(mine, event)
        if (after === undefined) continue
        const where = `seed ${seed}, step ${step}: ${event._tag}`
        const [before, now] = [mine?.claim, after.claim]
        if (before !== undefined && now !== undefined && before.mode !== "released") {
          assert.isAtLeast(now.epoch, before.epoch, where)
        }
        for (const ended of mine?.tombstone?.registrations ?? []) {
          assert.isTrue(after.tombstone?.registrations.includes(ended), where)
        }
        if (event._tag === "Change") assert.deepStrictEqual({ ...now, groups: [] }, { ...before, groups: [] }, where)
        if (processActionAfterTransition(event) !== undefined) assert.include(["live", "adopted"], now?.mode, where)
        if (now?.successor !== undefined) assert.strictEqual(now.mode, "released", where)
        mine = after
      }
    }
  })
})

// Every kind of decision about a name occurs in some situation, and the order of claims is as documented.
import { assert, describe, it } from "@effect/vitest"
import { readFileSync } from "node:fs"
import { fileURLToPath } from "node:url"
import { compareClaims, type NameEntry, viewOf } from "../../src/protocol/rules/claims.ts"
import { decide, type Decision, type LocalState } from "../../src/protocol/rules/decide.ts"
import { continuationOf, toLapseMarker } from "../../src/protocol/rules/ids.ts"
import { adopted, claim, entry, held, prepared, released, tombstone } from "./support.ts"

const [r1, r2] = ["1/1/a", "1/1/b"] as const
const self = "1/m"
const other = "1/a"

describe("[T4] the kinds of decisions", () => {
  const mine: ReadonlyArray<readonly [NameEntry | undefined, LocalState["running"]]> = [
    [undefined, "no"],
    [entry(claim(2, [r1])), "live"],
    [entry(claim(2, [r1])), "frozen"],
    [entry(claim(2, [r1])), "no"],
    [entry(adopted(2, [r1])), "live"],
    [entry(prepared(2, [r1])), "prepared"],
    [entry(released(2, [r1])), "no"],
    [entry(released(2, [r1], other)), "no"],
    [entry(undefined, tombstone(2, [r1])), "no"]
  ]
  const theirs: ReadonlyArray<NameEntry | undefined> = [
    undefined,
    ...[1, 3].flatMap((epoch) => [
      entry(claim(epoch, [r1])),
      entry(claim(epoch, [r1], { merged: [`2/${self}`] })),
      entry(adopted(epoch, [r2])),
      entry(prepared(epoch, [r1])),
      entry(released(epoch, [r1])),
      entry(released(epoch, [r1], self)),
      entry(undefined, tombstone(epoch, [r1])),
      entry(undefined, tombstone(epoch, [toLapseMarker(r1)])),
      entry(undefined, tombstone(epoch, [continuationOf(r1, 1)])),
      entry(undefined, tombstone(epoch, [r2]))
    ])
  ]
  it("[T4] are each taken in some situation, and there are no others", () => {
    const taken = new Map<Decision["_tag"], number>()
    for (const [own, running] of mine) {
      for (const said of theirs) {
        for (const [gone, home] of [[false, false], [false, true], [true, false], [true, true]] as const) {
          const entries = new Map<string, NameEntry>()
          if (own !== undefined) entries.set(self, own)
          if (said !== undefined) entries.set(other, said)
          const decision = decide(viewOf(entries), own, {
            self,
            isGone: (section) => gone && section === other,
            isHome: () => home,
            running,
            handoffSourceSection: running === "prepared" ? other : undefined,
            isRenewed: () => running === "live"
          })
          if (decision !== undefined) taken.set(decision._tag, (taken.get(decision._tag) ?? 0) + 1)
        }
      }
    }
    const all: Record<Decision["_tag"], true> = {
      DeleteOrphan: true,
      Close: true,
      Decline: true,
      EndDescendants: true,
      Erase: true,
      GoLive: true,
      Renew: true,
      Reregister: true,
      Resume: true,
      Settle: true,
      Stop: true,
      TakeOver: true
    }
    assert.deepStrictEqual([...taken.keys()].sort(), Object.keys(all).sort())
  })
})

describe("[H29] a network partition with more restarts on one side", () => {
  const quiet = held("1/a", claim(5, [r1], { start: 1000, continuity: 1000 }))
  const busy = held("1/b", claim(9, [r1], { start: 1000, continuity: 5000 }))

  it("[H29] puts the instance of the side with more restarts first, whatever its start, node and boot", () => {
    assert.isBelow(compareClaims(busy, quiet), 0)
    for (const [start, section] of [[1, "9/b"], [9999, "1/z"]] as const) {
      assert.isBelow(compareClaims(held(section, claim(6, [r1], { start })), quiet), 0)
    }
  })

  it("[H29] puts the instance with more restarts first, whichever state is older", () => {
    const turned = [quiet, busy].map(({ claim, section }) =>
      held(section, { ...claim, continuity: 9000 - claim.epoch })
    )
    assert.isBelow(compareClaims(turned[1]!, turned[0]!), 0)
    assert.isBelow(quiet.claim.continuity, busy.claim.continuity)
  })

  it("[H29] is described in docs/failures.md", () => {
    const page = readFileSync(fileURLToPath(new URL("../../docs/failures.md", import.meta.url)), "utf8")
    assert.match(page, /epoch order favours the side with more/i)
  })
})

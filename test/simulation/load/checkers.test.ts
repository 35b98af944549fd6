import { assert, describe, it } from "@effect/vitest"
import { kindOf } from "../report.ts"
import { checkers } from "./checkers.ts"
import { Journal } from "./journal.ts"
import { CULPRIT } from "./nodes.ts"
import { planOf } from "./plan.ts"

describe("the checkers of load", () => {
  it.each<[string, (journal: Journal) => unknown]>([
    ["", () => {}],
    ["lost", ({ entries }) => entries.set("x", [])],
    ["doubled", ({ entries }) => entries.set("x", [1, -1, 1, -1])],
    ["echo", ({ entries }) => entries.set("x", [1])],
    ["executed", ({ calls }) => calls.get(1)!.end = { atMs: 1, outcome: "MailboxFull" }],
    ["innocent", ({ quarantined }) => quarantined.add("x")]
  ])("report %j and nothing else", (kind, spoil) => {
    const journal = new Journal()
    journal.calls.set(1, { name: "x", echo: "x", sentMs: 0, runs: 1, end: { atMs: 1, outcome: "answered" } })
    journal.entries.set("x", [1, -1]).set(CULPRIT, [])
    spoil(journal)
    const verdicts = checkers.flatMap(({ check }) => check(journal, { ...planOf(1), names: ["x"] }))
    assert.strictEqual(verdicts.flatMap(({ violations }) => violations).map(kindOf).join(), kind)
  })
})

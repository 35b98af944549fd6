import { expect, it } from "@effect/vitest"
import { crashLoops, nodesWithGaps } from "../../../adapters/observe/memberChanges.ts"
import type { NodeRecord } from "../../../src/services/inspection/clusterRecord.ts"
import { stub } from "../../support/stubs.ts"

const KINDS: Readonly<Record<string, string>> = { "+": "NodeJoined", "-": "NodeLeft", "x": "NodeDied" }
const MINUTE_MS = 60_000

/** Two nodes report one change a minute. `xc1` is the death of the first boot of "c". */
const recordsOf = (changes: string): ReadonlyArray<NodeRecord> =>
  [0, 1].map((delayMs) => {
    const events = changes.split(" ").map(([kind, node, boot], minute) => {
      const atMs = minute * MINUTE_MS + delayMs
      return { kind: KINDS[kind!], node, boot: Number(boot), sworm: "", atMs, untilMs: atMs }
    })
    return stub<NodeRecord>({ node: `reporter ${delayMs}`, events })
  })

it.each([
  ["xc1 +c2 xc2 +c3 xc3 +c4", 10, [`"c" is in a crash loop: it has died 3 times in the last 10 minutes`]],
  ["xc1 +d1 xd1 +e1 xe1", 10, [`Nodes are in a crash loop: 3 have died in the last 10 minutes, most recently "e"`]],
  ["xc1 +c2 xc2 +c3 xc3 +c4", 11, []],
  ["xc1 +c2 xc2 +c3", 10, []],
  ["+c1 +d1 +e1 xc1 xd1 xe1 +c2", 10, []],
  ["xc1 +c1 xc1 +c1 xc1 +c1", 10, []],
  ["-c1 +c2 -c2 +c3 -c3", 10, []]
])("After %s, the crash loops in minute %i are %j", (changes, minute, texts) => {
  expect(crashLoops(recordsOf(changes), minute * MINUTE_MS).map(({ text }) => text)).toEqual(texts)
})

it.each([[0, ["b", "c", "s"]], [1, ["c", "s"]], [2, ["s"]]])("Since minute %i, there are gaps of %j", (minute, ids) => {
  const silent = stub<NodeRecord>({ node: "s", isSilent: true, isGone: false, events: [] })
  const gone = stub<NodeRecord>({ node: "b", isSilent: true, isGone: true, events: [] })
  expect(nodesWithGaps([...recordsOf("-b1 xc1 +c2 xd1 +d1"), silent, gone], minute * MINUTE_MS)).toEqual(ids)
})

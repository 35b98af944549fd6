// Log lines at level info: a node listens, is ready and has left, and others come and go.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer, Logger } from "effect"
import { Memory } from "@sworm/sworm"
import { changeLine, endLine } from "../../../src/services/lifecycleLog.ts"
import { itVirtual } from "../../support/virtualTime.ts"

describe("a change of the membership is logged as", () => {
  const many = Array.from({ length: 7 }, (_, i) => [`n${i}`, "joined"] as const)
  const cases: ReadonlyArray<readonly [Parameters<typeof changeLine>, string]> = [
    [[new Map([["a", "joined"]]), 2], `"a" joined: 2 nodes in the cluster now`],
    [[new Map([["a", "left"], ["b", "died"], ["c", "left"]]), 1], `"a", "c" left; "b" died: 1 node in the cluster now`],
    [[new Map(many), 8], `"n0", "n1", "n2", "n3", "n4", 2 more joined: 8 nodes in the cluster now`]
  ]
  for (const [given, line] of cases) it(line, () => assert.strictEqual(changeLine(...given), line))
})

describe("a node that has left logs", () => {
  const cases: ReadonlyArray<readonly [Parameters<typeof endLine>, string]> = [
    [["a", [], { processes: 0, states: 0 }], `"a" has left the cluster`],
    [
      ["a", [], { processes: 1, states: 1 }],
      `"a" has left the cluster as its last node: 1 process has stopped with it, and 1 state is lost`
    ],
    [
      ["a", [{ status: "alive" }], { processes: 1, states: 0 }],
      `"a" has left the cluster: 1 process was not handed over`
    ],
    [
      ["a", [], { processes: 5, states: 3 }],
      `"a" has left the cluster as its last node: 5 processes have stopped with it, and 3 states are lost`
    ],
    [
      ["a", [{ status: "left" }, { status: "leaving" }], { processes: 5, states: 0 }],
      `"a" has left the cluster as its last node: 5 processes have stopped with it`
    ],
    [
      ["a", [{ status: "dead" }], { processes: 5, states: 3 }],
      `"a" has left the cluster: 5 processes were not handed over, and 3 states are lost`
    ]
  ]
  for (const [given, line] of cases) it(line, () => assert.strictEqual(endLine(...given), line))
})

itVirtual("log lines about members are absent for a cluster within one program", () =>
  Effect.gen(function* () {
    const levels: Array<string> = []
    const log = Logger.layer([Logger.make(({ logLevel }) => void levels.push(logLevel))])
    yield* Effect.scoped(Layer.build(Layer.provide(Layer.fresh(Memory.layer), log)))
    assert.notInclude(levels, "Info")
  }))

// Nightly only.
/** The counts of what the checkers judge and excuse. */
import { assert, describe, it } from "@effect/vitest"
import { execFile, spawnSync } from "node:child_process"
import { fileURLToPath } from "node:url"
import { promisify } from "node:util"
import { toolRuntime } from "../../scripts/run.ts"
import { checkers } from "./checkers/all.ts"
import { planOf, simulate } from "./simulate.ts"
import { tableOf, Tally } from "./tally.ts"

const TIMEOUT_MS = 240_000

describe("the tally of a simulation's checks", () => {
  it("returns the violations that no documented exception allows", () => {
    const judge = new Tally().judgeOf("kept")
    assert.deepStrictEqual(judge({ unit: "changes", id: 1, violations: ["lost"] }), ["lost"])
    assert.deepStrictEqual(judge({ unit: "changes", id: 2, violations: ["lost"], excuse: "ended" }), [])
  })

  it("counts each unit once, with its last verdict", () => {
    const tally = new Tally()
    tally.judgeOf("holders")({ unit: "names", id: "ant", violations: ["two"], excuse: "split" })
    for (const id of ["ant", "bee", "ant", "bee"]) tally.judgeOf("holders")({ unit: "names", id, violations: [] })
    assert.deepStrictEqual(tally.counts, [{
      checker: "holders",
      unit: "names",
      excuse: undefined,
      units: 2,
      broken: 0
    }])
  })

  it("is printed as sums, with a line for each exception and for a checker that has checked nothing", () => {
    const judged = { checker: "kept", unit: "changes", units: 5, broken: 0 }
    const ended = { ...judged, excuse: "ended", units: 2, broken: 1 }
    const lines = tableOf(["kept", "open"], [judged, { ...ended, excuse: "evicted" }, ended, judged, ended]).split("\n")
    assert.deepStrictEqual(lines.map((line) => line.trim().split(/ +/).join(" ")), [
      "checker judged excused needed because",
      "kept 10 changes 4 2 ended",
      "2 1 evicted",
      "open 0 0"
    ])
  })
})

describe("the counts of a history", () => {
  it("include each node, name and change once, although the checkers poll", async () => {
    const ant = { sworm: "Cells", name: "ant" } as const
    const { counts } = await simulate({
      seed: 1,
      nodes: ["n1", "n2"],
      script: [
        { atMs: 0, fault: { _tag: "Start", node: "n1" } },
        { atMs: 0, fault: { _tag: "Start", node: "n2" } },
        { atMs: 5000, node: "n1", operation: { _tag: "Register", ...ant } },
        { atMs: 6000, node: "n2", operation: { _tag: "Add", ...ant, messages: [1, 2, 3] } }
      ]
    })
    const judged = (name: string): ReadonlyArray<number> =>
      counts.filter(({ checker }) => checker === name).map(({ units }) => units)
    const names = ["views", "holders", "registrations", "collected", "kept", "deadlines", "closing"]
    assert.deepStrictEqual(names.map(judged), [[1], [1], [1], [2], [3], [2], [2]])
    assert.isEmpty(counts.filter(({ excuse }) => excuse !== undefined))
  }, TIMEOUT_MS)
})

// the script starts its jobs with Node's arguments
describe("`npm run sim`", () => {
  const script = fileURLToPath(new URL("../../scripts/sim.ts", import.meta.url))

  it("lists its flags on request, and rejects an unknown flag without a stack trace", () => {
    const run = (flag: string) =>
      spawnSync(toolRuntime().command, toolRuntime().argsFor(script, [flag]), { encoding: "utf8" })
    const [help, unknown] = [run("--help"), run("--sedes")]
    assert.deepStrictEqual([help.status, unknown.status], [0, 2])
    assert.include(help.stdout, "--seeds N")
    assert.match(unknown.stderr, /--sedes.*\n.*--help lists the flags\.\n$/)
  }, TIMEOUT_MS)

  it("prints the sums of all its jobs before the last line", async () => {
    const args = [script, "--seeds", "2", "--nodes", "2", "--jobs", "2"]
    const { stdout } = await promisify(execFile)(toolRuntime().command, args)
    const results = [await simulate(planOf(1, { nodes: 2 })), await simulate(planOf(2, { nodes: 2 }))]
    const table = tableOf(checkers.map(({ name }) => name), results.flatMap(({ counts }) => counts))
    assert.strictEqual(stdout.replace(/^seed .*\n/gm, ""), `${table}\n2 passed, 0 failed\n`)
  }, TIMEOUT_MS)
})

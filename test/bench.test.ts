// The output of the benchmarks, their comparison with a stored run, and a goal for every figure.
import { readdirSync, readFileSync } from "node:fs"
import process from "node:process"
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest"
import { compare, readRun, worse } from "../bench/compare.ts"
import { families } from "../bench/families.ts"
import { goalOf, goals, verdictOf } from "../bench/goals.ts"
import { eachWanted, type Line, lineOf, linesOf, median, randomIndexes, readLine, spreadOf } from "../bench/measure.ts"
import { drawPictures } from "../bench/plot.ts"
import { besideText, cellsOf, quotedIn, readQuotes, timesAsFast, valueText } from "../bench/quote.ts"
import { row, summaries, summaryText } from "../bench/table.ts"
import { currentRuntimeName } from "../scripts/runtimes.ts"

const line = (change: Partial<Line> = {}): Line => ({
  id: "call.local",
  runtime: "bun",
  value: 1000,
  unit: "ops/s",
  yardstick: "effect-cluster",
  yardstickValue: 100,
  ratio: 10,
  rounds: 7,
  spread: 0.1,
  params: { names: 10_000 },
  ...change
})

/** Lines written to stderr. The exit code is kept apart from that of the tests. */
let said: Array<string> = []
let exitCode: typeof process.exitCode
beforeEach(() => {
  said = []
  exitCode = process.exitCode
  vi.spyOn(process.stderr, "write").mockImplementation((text) => said.push(String(text)) > 0)
})
afterEach(() => {
  vi.restoreAllMocks()
  process.exitCode = exitCode
})

describe("a line of results", () => {
  it("has the median, the spread and the ratio, in a fixed order", () => {
    const made = lineOf({ id: "call.local", unit: "ops/s", params: { names: 3 } }, [90, 100, 120], {
      name: "effect-cluster",
      values: [10, 20, 30]
    })
    expect(JSON.stringify(made)).toBe(
      `{"id":"call.local","runtime":"${currentRuntimeName}","value":100,"unit":"ops/s","yardstick":"effect-cluster",` +
        `"yardstickValue":20,"ratio":5,"rounds":3,"spread":0.3,"params":{"names":3}}`
    )
  })

  it("is read as it was printed, and other lines are ignored", () => {
    expect(readLine(JSON.stringify(line()))).toEqual(line())
    for (const text of ["", "[1]", "null", "no json", `{"id":"call.local"}`, `{"id":1,"value":2}`]) {
      expect(readLine(text)).toBeUndefined()
    }
    expect(readRun(`${JSON.stringify(line())}\n\nnoise\n`)).toEqual([line()])
  })

  it("has no ratio if the yardstick is 0, and no spread if the median is 0", () => {
    expect(lineOf({ id: "blip", unit: "names", params: {} }, [0, 0, 0])).toMatchObject({ value: 0, spread: 0 })
    expect("ratio" in lineOf({ id: "x", unit: "ms", params: {} }, [1], { name: "y", values: [0] })).toBe(false)
  })

  it("is printed for each yardstick that succeeds, without the first round", async () => {
    let [round, other] = [0, 0]
    const lines = await linesOf({
      id: "call.local",
      unit: "ops/s",
      params: {},
      round: () => Promise.resolve(++round * 100),
      yardsticks: [
        {
          name: "broken",
          round: () => Promise.reject(new Error("out of order"))
        },
        { name: "one", round: () => Promise.resolve(++other * 10) },
        { name: "other yardstick", suffix: "other", round: () => Promise.resolve(1) }
      ]
    }, { quick: true })
    expect(said.join("")).toContain("its yardstick broken, failed")
    expect(lines).toMatchObject([
      { id: "call.local", value: 300, yardstick: "one", yardstickValue: 30, ratio: 10, rounds: 3 },
      { id: "call.local.other", value: 300, yardstick: "other yardstick", yardstickValue: 1, ratio: 300 }
    ])
  })

  it("has the median of its rounds, whatever their order", () => {
    expect(median([3, 1, 2])).toBe(2)
    expect(median([4, 1, 3, 2])).toBe(2.5)
    expect(spreadOf([3, 1, 2])).toBe(1)
  })
})

it("a figure that fails doesn't prevent others, and the program ends with 1", async () => {
  const ran: Array<string> = []
  const figure = (id: string) => () => {
    ran.push(id)
    return id === "bad" ? Promise.reject(new Error("out of order")) : Promise.resolve()
  }
  const all = { bad: figure("bad"), unwanted: figure("unwanted"), good: figure("good") }
  await eachWanted((id) => id !== "unwanted", all)
  expect(ran).toEqual(["bad", "good"])
  expect(process.exitCode).toBe(1)
  expect(said.join("")).toContain("bad failed")
})

it("random names are the same in every run, and all of them are used", () => {
  const indexes = randomIndexes(10_000, 100)
  expect(randomIndexes(10_000, 100)).toEqual(indexes)
  expect(new Set(indexes).size).toBe(100)
  expect(Math.max(...indexes)).toBe(99)
})

describe("the comparison with a stored run", () => {
  it("finds no change within the spread of either run", () => {
    expect(worse(line(), line({ value: 905 }))).toBeUndefined()
    expect(worse(line(), line({ value: 750, spread: 0.3 }))).toBeUndefined()
    expect(worse(line({ spread: 0.3 }), line({ value: 750 }))).toBeUndefined()
  })

  it("finds a lower rate or a longer time beyond the spread", () => {
    expect(worse(line(), line({ value: 890 }))).toMatchObject({ id: "call.local", of: "value", before: 1000, now: 890 })
    const slow = { id: "boot", unit: "ms" } as const
    expect(worse(line(slow), line({ ...slow, value: 1200 }))?.by).toBeCloseTo(0.2)
    expect(worse(line(slow), line({ ...slow, value: 800 }))).toBeUndefined()
    expect(worse(line(), line({ value: 2000 }))).toBeUndefined()
  })

  it("finds the first lost name", () => {
    const lost = { id: "handoff.leave10k.lost", unit: "names", value: 0, spread: 0 } as const
    expect(worse(line(lost), line(lost))).toBeUndefined()
    expect(worse(line(lost), line({ ...lost, value: 1 }))?.by).toBe(Infinity)
  })

  it("uses the ratio if that is the goal, since machines differ in speed", () => {
    const remote = { id: "call.remote", unit: "us", value: 100, ratio: 1.1 } as const
    expect(worse(line(remote), line({ ...remote, value: 200, ratio: 1.15 }))).toBeUndefined()
    expect(worse(line(remote), line({ ...remote, ratio: 1.5 }))).toMatchObject({ of: "ratio", before: 1.1, now: 1.5 })
  })

  it("uses the same figure on the same runtime once, and ignores quick runs", () => {
    const run = [
      line({ value: 500 }),
      line({ id: "call.local.nact", value: 500 }),
      line({ runtime: "deno", value: 500 })
    ]
    const before = [line(), line({ id: "call.local.nact" })]
    expect(compare(before, run)).toMatchObject({ compared: 1, incomparable: 0, worse: [{ runtime: "bun" }] })
    const quick = [line({ value: 500, params: { quick: 1 } })]
    expect(compare(before, quick)).toEqual({ compared: 0, incomparable: 1, worse: [] })
  })
})

/** Ids of the required figures, and of those that were added. */
const contract = [
  ...["lookup.10k", "lookup.100k", "call.local", "call.local.100", "call.remote", "call.remote.100", "start.local"],
  ...["start.cluster", "start.cluster.seq", "visible", "failover.1k", "failover.10k", "handoff.leave10k"],
  ...["handoff.join10k", "handoff.pause", "heal", "memory.process", "memory.million", "rest", "etcd.register"],
  ...["observability.overhead", "blip", "race", "boot", "start.slow", "exit.mass"]
]

describe("the docs", () => {
  it.each(Object.entries(readQuotes()))("quote the stored run: %s", (path, text) => {
    expect(quotedIn(readFileSync(new URL(`../${path}`, import.meta.url), "utf8"))).toBe(text)
  })

  it("quote a figure only if each runtime has it", () => {
    const lines = [line({ runtime: "node", value: 1 }), line({ runtime: "deno", value: 2 }), line({ value: 3 })]
    expect(cellsOf(lines, "call.local", valueText)).toEqual(["1/s", "2/s", "3/s"])
    expect(() => cellsOf(lines.slice(1), "call.local", valueText)).toThrow("no call.local on node")
  })

  it("show the pictures of the stored curves, and have no others", () => {
    const folder = new URL("../docs/scale/", import.meta.url)
    const files = readdirSync(folder)
    const stored = Object.fromEntries(files.map((file) => [file, readFileSync(new URL(file, folder), "utf8")]))
    expect(stored).toEqual(drawPictures())
    const page = readFileSync(new URL("../docs/performance.md", import.meta.url), "utf8")
    expect(files.filter((file) => !page.includes(`](./scale/${file})`))).toEqual([])
  })

  it("say by which factor a rate is higher, or a time shorter", () => {
    expect(timesAsFast(line({ ratio: 18.4 }))).toBe("18")
    expect(timesAsFast(line({ unit: "us", ratio: 0.333 }))).toBe("3.0")
    expect(timesAsFast(line({ ratio: 0.214 }))).toBe("0.21")
    expect(timesAsFast(line({ ratio: 0 }))).toBeUndefined()
  })

  it("round a value, and add the ratio if the goal is one", () => {
    expect(valueText(line({ value: 1_066_966 }))).toBe("1,100,000/s")
    expect(valueText(line({ id: "call.remote", unit: "us", value: 153, ratio: 1.68 }))).toBe("150 µs (1.7 ×)")
  })

  it("name the yardsticks of the same figure and runtime only", () => {
    const lines = [
      line(),
      line({ id: "call.local.nact", yardstick: "nact", yardstickValue: 216 }),
      line({ id: "call.local.100", yardstickValue: 7 }),
      line({ runtime: "node", yardstickValue: 8 })
    ]
    expect(besideText(lines, line())).toBe("effect-cluster: 100/s; nact: 220/s")
  })
})

describe("the goals of the benchmarks", () => {
  it("exist for every figure of the contract", () => {
    expect(contract.filter((id) => goals[id] === undefined)).toEqual([])
  })

  it("each have an explanation", () => {
    const readme = readFileSync(new URL("../bench/README.md", import.meta.url), "utf8")
    expect(Object.values(goals).filter((goal) => !readme.includes(goal.workload))).toEqual([])
    expect(Object.keys(goals).filter((id) => !readme.includes(`\`${id}\``))).toEqual([])
  })

  it("apply to the value, the ratio, or every round", () => {
    expect(verdictOf(line({ value: 2.5e6 }))).toBe("met")
    expect(verdictOf(line({ value: 2.4e6 }))).toBe("missed")
    expect(verdictOf(line({ id: "call.remote", unit: "us", value: 1, ratio: 1.3 }))).toBe("missed")
    expect(verdictOf(line({ id: "call.remote", unit: "us", value: 900, ratio: 1.2 }))).toBe("met")
    const boot = { id: "boot", unit: "ms", value: 400 } as const
    expect(verdictOf(line(boot))).toBe("met")
    expect(verdictOf(line({ ...boot, params: { max: 501 } }))).toBe("missed")
    expect(verdictOf(line({ id: "memory.million.start", unit: "ms", value: 9000 }))).toBe("missed")
  })

  it("allow no lost name in any figure, and say nothing about other figures", () => {
    expect(verdictOf(line({ id: "handoff.join10k.lost", unit: "names", value: 1 }))).toBe("missed")
    expect(verdictOf(line({ id: "handoff.join10k.lost", unit: "names", value: 0 }))).toBe("met")
    expect(goalOf(line({ id: "call.local.nact" }))).toBeUndefined()
    expect(verdictOf(line({ id: "call.local.nact" }))).toBeUndefined()
  })

  it("apply to the fastest runtime, and the others reach at least half of it", () => {
    const all = [line({ value: 3e6 }), line({ runtime: "deno", value: 1.4e6 }), line({ runtime: "node", value: 1.6e6 })]
    const [summary] = summaries(all)
    expect(summary).toMatchObject({ verdict: "met", best: { runtime: "bun" }, behind: [{ runtime: "deno" }] })
    expect(summaryText(summaries(all))).toContain("under half of the best: call.local on deno")
    expect(row(all[0] ?? line())).toMatch(/call\.local +bun +3,000,000 ops\/s .*≥ 2,500,000 ops\/s +met/)
  })
})

it("every figure belongs to one family, and every family has its figures", async () => {
  for (const family of families) expect(await family.load(), family.name).toBeTypeOf("function")
  const ids = families.flatMap((family) => family.ids)
  expect(new Set(ids).size).toBe(ids.length)
}, 120_000)

// Nightly only.
// The output of the benchmarks, their comparison with a stored run, and a goal for every figure.
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import process from "node:process"
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from "vitest"
import { compare, readRun, worse } from "../../bench/compare.ts"
import { families, headlines } from "../../bench/families.ts"
import { goalOf, verdictOf, workloads } from "../../bench/goals.ts"
import {
  eachWanted,
  lasting,
  type Line,
  lineOf,
  linesOf,
  median,
  randomIndexes,
  readLine,
  spreadOf
} from "../../bench/measure.ts"
import { drawPictures } from "../../bench/plot.ts"
import { cellsOf, figureTable, quotedIn, readQuotes, timesAsFast } from "../../bench/quote.ts"
import { figuresOf, readmeRows } from "../../bench/quoted.ts"
import { loadRun, type Run, RUN_NAMES } from "../../bench/results.ts"
import { openDatabases } from "../../bench/stored/databases.ts"
import { CALLERS, Load, NAMES, timedRound } from "../../bench/stored/load.ts"
import { row, summaries, summaryText } from "../../bench/table.ts"
import { currentRuntimeName } from "../../scripts/runtimes.ts"

const line = (change: Partial<Line> = {}): Line => ({
  id: "call.local",
  runtime: "bun",
  value: 1000,
  unit: "ops/s",
  yardstick: "effect-cluster",
  yardstickValue: 100,
  ratio: 10,
  range: [8, 12],
  rounds: 7,
  spread: 0.1,
  params: { names: 10_000, roundMs: 2000 },
  ...change
})

const runWith = (lines: ReadonlyArray<Line>, versions: Run["versions"] = { bun: "1" }): Run => ({
  date: "2026-01-01",
  command: "npm run bench",
  minutes: 1,
  machine: "a machine",
  versions,
  lines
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

describe("a benchmark's result line", () => {
  it("has the median, the spread and the ratio, in a fixed order", () => {
    const made = lineOf({ id: "call.local", unit: "ops/s", params: { names: 3 } }, [90, 100, 120], {
      name: "effect-cluster",
      values: [10, 20, 30]
    })
    expect(JSON.stringify(made)).toBe(
      `{"id":"call.local","runtime":"${currentRuntimeName}","value":100,"unit":"ops/s","yardstick":"effect-cluster",` +
        `"yardstickValue":20,"ratio":5,"range":[4,9],"rounds":3,"spread":0.3,"params":{"names":3}}`
    )
  })

  it("is read as it was printed, and other lines are ignored", () => {
    expect(readLine(JSON.stringify(line()))).toEqual(line())
    for (const text of ["", "[1]", "null", "no json", `{"id":"call.local"}`, `{"id":1,"value":2}`]) {
      expect(readLine(text)).toBeUndefined()
    }
    expect(readRun(`${JSON.stringify(line())}\n\nnoise\n`)).toEqual([line()])
  })

  it("has no ratio if the baseline is 0, and no spread if the median is 0", () => {
    expect(lineOf({ id: "blip", unit: "names", params: {} }, [0, 0, 0])).toMatchObject({ value: 0, spread: 0 })
    expect("ratio" in lineOf({ id: "x", unit: "ms", params: {} }, [1], { name: "y", values: [0] })).toBe(false)
  })

  it("is printed for each baseline that succeeds, without the first round", async () => {
    let [round, other] = [0, 0]
    const lines = await linesOf({
      id: "call.local",
      unit: "ops/s",
      params: {},
      round: () => Promise.resolve(++round * 100),
      yardsticks: [
        { name: "one", round: () => Promise.resolve(++other * 10) },
        { name: "broken", round: () => Promise.reject(new Error("out of order")) },
        { name: "other yardstick", suffix: "other", round: () => Promise.resolve(1) }
      ]
    }, { quick: true })
    expect(said.join("")).toContain("its yardstick broken, failed")
    expect(lines).toMatchObject([
      { id: "call.local", value: 300, yardstick: "one", yardstickValue: 30, ratio: 10, rounds: 3 },
      { id: "call.local.other", value: 300, yardstick: "other yardstick", yardstickValue: 1, ratio: 300 }
    ])
  })

  it("waits for its turn before each round, but not between a round and its baseline's", async () => {
    const steps: Array<string> = []
    const step = (name: string) => () => Promise.resolve(steps.push(name))
    const yardsticks = [{ name: "other", round: step("yardstick") }]
    const nextTurn = async (): Promise<void> => void await Promise.resolve().then(step("turn"))
    const options = { quick: true, rounds: 1, nextTurn }
    await linesOf({ id: "call.local", unit: "ops/s", params: {}, round: step("round"), yardsticks }, options)
    expect(steps).toEqual(["turn", "round", "yardstick", "turn", "round", "yardstick"])
  })

  it("has no ratio if its first baseline fails, so that its goal isn't applied to another one", async () => {
    const yardsticks = [
      { name: "broken", round: () => Promise.reject(new Error("out of order")) },
      { name: "nact", round: () => Promise.resolve(1) }
    ]
    const round = () => Promise.resolve(100)
    const lines = await linesOf({ id: "call.local", unit: "ops/s", params: {}, round, yardsticks }, { quick: true })
    expect(lines.map(({ id, ratio }) => [id, ratio])).toEqual([["call.local", undefined], ["call.local.nact", 100]])
  })

  it("has the median of its rounds, whatever their order", () => {
    expect(median([3, 1, 2])).toBe(2)
    expect(median([4, 1, 3, 2])).toBe(2.5)
    expect(spreadOf([3, 1, 2])).toBe(1)
  })
})

it("a failing benchmark doesn't stop the others, and the exit code is 1", async () => {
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

describe("benchmark rounds with a time limit", () => {
  it("have as many calls as fit at the last rate, in hundreds", async () => {
    const made: Array<number> = []
    const round = lasting(250, 7000, (calls) => Promise.resolve(made.push(calls) * 1000))
    for (let i = 0; i < 3; i++) await round()
    expect(made).toEqual([7000, 300, 500])
  })

  it("begin no call after their time, and count the time of those under way", async () => {
    let now = 0
    vi.spyOn(performance, "now").mockImplementation(() => now)
    expect(await timedRound(1, 250, () => Promise.resolve(now += 100))).toEqual({ calls: 3, perSecond: 10 })
  })

  it("call all names, as many at a time as there are callers, and fail at a wrong response", async () => {
    const counts = new Map<string, number>()
    const underWay = new Set<string>()
    let [calls, most, step] = [0, 0, 1]
    vi.spyOn(performance, "now").mockImplementation(() => calls)
    const load = new Load(async (name) => {
      calls++
      most = Math.max(most, underWay.add(name).size)
      await Promise.resolve()
      underWay.delete(name)
      return counts.set(name, (counts.get(name) ?? 0) + step).get(name)!
    })
    await load.many(2 * NAMES)
    expect([counts.size, most]).toEqual([NAMES, CALLERS])
    step = 2
    await expect(load.one(10)).rejects.toThrow("name-0 has answered 4, not 3")
    await expect(load.hot(10)).rejects.toThrow("hot has answered 2, not 1")
  })
})

it("SQLite's transactions are counted only if they write, and are flushed", async () => {
  const folder = mkdtempSync(join(tmpdir(), "sworm-bench-test-"))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  const { query, transactions } = (await openDatabases("sqlite", folder))()
  await query("CREATE TABLE counts (n INTEGER)")
  const before = await transactions()
  await query("INSERT INTO counts VALUES (1), (2)")
  await query("SELECT * FROM counts")
  await query("DELETE FROM counts")
  expect(await transactions() - before).toBe(2)
  expect(await query("PRAGMA synchronous")).toEqual([{ synchronous: 2 }])
})

describe("the comparison with a stored benchmark run", () => {
  /** A line of a figure that has no goal. */
  const unrated = (change: Partial<Line> = {}): Line => line({ id: "start.local.many", ...change })

  it("finds no regression within the spread of either run", () => {
    expect(worse(unrated(), unrated({ value: 905 }))).toBeUndefined()
    expect(worse(unrated(), unrated({ value: 750, spread: 0.3 }))).toBeUndefined()
    expect(worse(unrated({ spread: 0.3 }), unrated({ value: 750 }))).toBeUndefined()
  })

  it("finds a lower rate or a longer time beyond the spread", () => {
    expect(worse(unrated(), unrated({ value: 890 }))).toMatchObject({
      id: "start.local.many",
      of: "value",
      before: 1000,
      now: 890
    })
    const slow = { id: "boot", unit: "ms" } as const
    expect(worse(unrated(slow), unrated({ ...slow, value: 1200 }))?.by).toBeCloseTo(0.2)
    expect(worse(unrated(slow), unrated({ ...slow, value: 800 }))).toBeUndefined()
    expect(worse(unrated(), unrated({ value: 2000 }))).toBeUndefined()
  })

  it("allows a figure of a single round to change by a fifth", () => {
    const once = { rounds: 1, spread: 0 }
    expect(worse(unrated(once), unrated({ ...once, value: 810 }))).toBeUndefined()
    expect(worse(unrated(once), unrated({ ...once, value: 790 }))).toBeDefined()
  })

  it("uses a further baseline if the figure has a goal for it", () => {
    const both = (
      ratio: number
    ) => [line({ id: "stored.sqlite.call.100" }), line({ id: "stored.sqlite.call.100.ideal", ratio })]
    expect(compare(both(2), both(1))).toMatchObject({ compared: 2, worse: [{ id: "stored.sqlite.call.100.ideal" }] })
  })

  it("reports even a single lost name", () => {
    const lost = { id: "handoff.leave10k.lost", unit: "names", value: 0, spread: 0 } as const
    expect(worse(unrated(lost), unrated(lost))).toBeUndefined()
    expect(worse(unrated(lost), unrated({ ...lost, value: 1 }))?.by).toBe(Infinity)
  })

  it("uses the ratio if that is the goal, since machines differ in speed", () => {
    const remote = { id: "call.remote", unit: "us", value: 100, ratio: 1.1 } as const
    expect(worse(unrated(remote), unrated({ ...remote, value: 200, ratio: 1.15 }))).toBeUndefined()
    expect(worse(unrated(remote), unrated({ ...remote, ratio: 1.5 }))).toMatchObject({
      of: "ratio",
      before: 1.1,
      now: 1.5
    })
  })

  it("compares each figure once and on the same runtime, and ignores quick runs", () => {
    const run = [
      unrated({ value: 500 }),
      unrated({ id: "start.local.many.nact", value: 500 }),
      unrated({ runtime: "deno", value: 500 })
    ]
    const before = [unrated(), unrated({ id: "start.local.many.nact" })]
    expect(compare(before, run)).toMatchObject({ compared: 1, incomparable: 0, worse: [{ runtime: "bun" }] })
    const quick = [unrated({ value: 500, params: { quick: 1 } })]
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

describe("the benchmark figures in the docs", () => {
  it.each(Object.entries(readQuotes()))("quote the stored run: %s", (path, text) => {
    expect(quotedIn(readFileSync(new URL(`../../${path}`, import.meta.url), "utf8"))).toBe(text)
  })

  it("quote a figure only if each runtime has it", () => {
    const lines = [line({ runtime: "node", value: 1 }), line({ runtime: "deno", value: 2 }), line({ value: 3 })]
    const versions = { node: "1", deno: "1", bun: "1" }
    const show = ({ value }: Line): string => `${value}`
    expect(cellsOf(runWith(lines, versions), "call.local", show)).toEqual(["1", "2", "3"])
    expect(() => cellsOf(runWith(lines.slice(1), versions), "call.local", show)).toThrow("no call.local on node")
  })

  it("quote each figure from one run only", () => {
    const figures = RUN_NAMES.flatMap(figuresOf)
    expect(figures).toEqual([...new Set(figures)])
    expect(headlines).toEqual(expect.arrayContaining(figuresOf("reference")))
  })

  it("have at most eight rows in the README, and one in which a peer is ahead", () => {
    const lines = readmeRows.flatMap(({ rows, run }) =>
      rows.map(({ id }) => loadRun(run).lines.find((one) => one.id === id && one.runtime === "node")!)
    )
    expect(lines.length).toBeLessThanOrEqual(8)
    expect(lines.some(({ ratio, unit }) => unit === "ops/s" && ratio! < 1)).toBe(true)
  })

  it("give a figure's value once, and a factor for each of its baselines", () => {
    const rows = [
      { id: "call.local", what: "calls", beside: "one" },
      { id: "call.local.nact", what: "calls", beside: "other" }
    ]
    expect(
      figureTable(runWith([line(), line({ id: "call.local.nact", ratio: 0.5, range: [0.4, 0.6] })]), rows).split("\n")
    ).toEqual([
      "|  | compared with | Bun |",
      "| --- | --- | ---: |",
      "| calls | one | 1,000/s, 10× (8.0–12) |",
      "|  | other | 0.50× (0.40–0.60) |"
    ])
  })

  it("show the pictures of the stored curves, and have no others", () => {
    const folder = new URL("../../docs/scale/", import.meta.url)
    const files = readdirSync(folder)
    const stored = Object.fromEntries(files.map((file) => [file, readFileSync(new URL(file, folder), "utf8")]))
    expect(stored).toEqual(drawPictures())
    const page = readFileSync(new URL("../performance.md", folder), "utf8")
    expect(files.filter((file) => !page.includes(`](./scale/${file})`))).toEqual([])
  })

  it("say by which factor a rate is higher, or a time shorter", () => {
    expect(timesAsFast(line({ ratio: 18.4, range: [9.51, 20] }))).toBe("18× (9.5–20)")
    expect(timesAsFast(line({ unit: "us", ratio: 0.333, range: [0.25, 0.5] }))).toBe("3.0× (2.0–4.0)")
    expect(timesAsFast(line({ ratio: 0 }))).toBeUndefined()
  })

  it("quote the ratio of a failover only from three rounds", () => {
    const failover = line({ unit: "ms", ratio: 0.1, range: [0.05, 0.2], params: { removal: "kill" } })
    expect(timesAsFast({ ...failover, rounds: 3 })).toBe("10× (5.0–20)")
    expect(() => timesAsFast({ ...failover, rounds: 2 })).toThrow("needs at least 3 rounds")
  })

  it.each([{ rounds: 4 }, { params: { roundMs: 1999 } }, { params: {} }])(
    "quote no ratio from too few or too short rounds: %j",
    (change) => {
      expect(() => timesAsFast(line(change))).toThrow("needs at least 5 rounds of 2000 ms")
    }
  )
})

describe("the goals of the benchmarks", () => {
  it("are described for every figure of the contract, and every headline figure", () => {
    expect([...contract, ...headlines].filter((id) => workloads[id] === undefined)).toEqual([])
  })

  it("don't depend on the machine's speed", () => {
    const isRelative = ({ goal, unit, yardstick }: typeof workloads[string]): boolean =>
      goal === undefined || (goal.of === "ratio" ? yardstick !== undefined : ["names", "%"].includes(unit))
    expect(Object.keys(workloads).filter((id) => !isRelative(workloads[id]!))).toEqual([])
  })

  it("apply to the ratio, and not without a baseline", () => {
    expect(verdictOf(line({ id: "web.http", value: 1, ratio: 0.8 }))).toBe("met")
    expect(verdictOf(line({ id: "web.http", value: 1e9, ratio: 0.79 }))).toBe("missed")
    expect(verdictOf(line({ id: "call.remote", unit: "us", value: 1, ratio: 1.3 }))).toBe("missed")
    expect(verdictOf(line({ id: "call.remote", unit: "us", value: 900, ratio: 1.2 }))).toBe("met")
    expect(verdictOf(lineOf({ id: "stored.http", unit: "ops/s", params: {} }, [1000]))).toBeUndefined()
    expect(verdictOf(line({ id: "boot", unit: "ms", value: 9000 }))).toBeUndefined()
  })

  it("allow no lost name, and give no verdict on a figure without a goal", () => {
    expect(verdictOf(line({ id: "handoff.join10k.lost", unit: "names", value: 1 }))).toBe("missed")
    expect(verdictOf(line({ id: "handoff.join10k.lost", unit: "names", value: 0 }))).toBe("met")
    expect(verdictOf(line({ id: "blip", unit: "names", value: 0, params: { max: 1 } }))).toBe("missed")
    expect(goalOf(line({ id: "call.local.nact" }))).toBeUndefined()
    expect(verdictOf(line({ id: "call.local.nact" }))).toBeUndefined()
  })

  it("apply to the fastest runtime, and a runtime below half of its result is reported", () => {
    const all = [line({ ratio: 30 }), line({ runtime: "deno", ratio: 14 }), line({ runtime: "node", ratio: 16 })]
    const [summary] = summaries(all)
    expect(summary).toMatchObject({ verdict: "met", best: { runtime: "bun" }, behind: [{ runtime: "deno" }] })
    expect(summaryText(summaries(all))).toContain("under half of the best: call.local on deno")
    expect(row(all[0] ?? line())).toMatch(/call\.local +bun +1,000 ops\/s .* 30 ≥ 28 × its yardstick +met/)
  })
})

it("every benchmark family loads, no figure is in two families, and each headline figure is in one", async () => {
  for (const family of families) expect(await family.load(), family.name).toBeTypeOf("function")
  const ids = families.flatMap((family) => family.ids)
  expect(new Set(ids).size).toBe(ids.length)
  expect(headlines.filter((id) => !ids.includes(id))).toEqual([])
}, 120_000)

/** The checker of generated programs: its generator, its model and its reports. */
import { describe, expect, it } from "@effect/vitest"
import { readdirSync, readFileSync } from "node:fs"
import { generate } from "./generate.ts"
import { type History, type Run, type RunPlace, type Step, traceOf } from "./history.ts"
import { judge, judgeHistory, violationsOf } from "./judge.ts"
import { knownFailures } from "./knownFailures.ts"
import { play } from "./play.ts"
import {
  type FaultKind,
  type Operation,
  type OperationKind,
  operationsOf,
  type Program,
  type Script
} from "./program.ts"
import { lineOf, shrink } from "./shrink.ts"
import { simulateProgram } from "./simulate.ts"

describe("a generated program", () => {
  const programs = Array.from({ length: 800 }, (_, at) => generate(at + 1))

  it("has the same history each time", async () => {
    for (const program of programs.slice(0, 10)) {
      expect(traceOf(await play(generate(program.seed)))).toEqual(traceOf(await play(program)))
    }
  })

  it("has two faults at most, and one of five setups", () => {
    expect(new Set(programs.map((one) => operationsOf(one).filter(({ fault }) => fault).length))).toEqual(
      new Set([0, 1, 2])
    )
    expect(new Set(programs.map(({ backend, durable }) => `${backend} ${durable}`)).size).toBe(5)
  })
})

describe("the model of generated programs", () => {
  it("has no literal of several digits, since its time margins belong in timings.ts", () => {
    const folder = new URL("model/", import.meta.url)
    const codeOf = (file: string): string =>
      readFileSync(new URL(file, folder), "utf8").replace(/\/\*[^]*?\*\/|\/\/ .*|"(\\.|[^"\n])*"/g, "")
    expect(readdirSync(folder).flatMap((file) => codeOf(file).match(/.*\b\d[\d_]+\b.*/g) ?? [])).toEqual([])
  })

  const program: Program = {
    ...{ seed: 1, backend: "alone", durable: true, nodes: 1, storeMs: 2, names: ["x"], options: {} },
    hooks: [
      { place: "acquire", times: 9, body: [{ kind: "resource" }] },
      { place: "run", times: 9, body: [{ kind: "resource" }, { kind: "wait" }] }
    ],
    clients: [{
      node: 0,
      atMs: 0,
      body: [
        {
          kind: "call",
          target: "x",
          body: [{ kind: "mark" }, { kind: "put", key: 0 }, { kind: "after", key: 0, ms: 50 }, { kind: "send" }]
        },
        { kind: "call", target: "x", ms: 100, body: [{ kind: "mark" }, { kind: "sleep", ms: 200 }] },
        { kind: "cast", target: "x" },
        { kind: "join", target: "x", key: 0 },
        { kind: "sleep", ms: 5000 },
        { kind: "multicall", key: 0 },
        { kind: "publish", key: 0 },
        { kind: "unregister", target: "nobody" }
      ]
    }]
  }
  const all = ({ steps }: History, kind: OperationKind): ReadonlyArray<Step> =>
    [...steps.values()].filter(({ operation }) => operation.kind === kind)
  const first = (history: History, kind: OperationKind): Step => all(history, kind)[0]!
  const setFinal = (history: History, state: object): unknown =>
    Object.assign(all(history, "call").at(-1)!.received[0]!, state)
  const forget = (kind: OperationKind) => (history: History): unknown => first(history, kind).runs.pop()
  const repeat = (kind: OperationKind) => (history: History): unknown =>
    first(history, kind).runs.push(...first(history, kind).runs)
  const alter = (kind: OperationKind, change: Partial<Step>) => (history: History): unknown =>
    Object.assign(first(history, kind), change)

  const alterRun = (place: RunPlace, change: Partial<Run>) => (history: History): unknown =>
    Object.assign(history.runs.find((run) => run.place === place)!, change)
  /** Adds a second execution, which begins while the first one holds its resource. */
  const double = (place: RunPlace) => (history: History): unknown => {
    const run = history.runs.find((one) => one.place === place)!
    return history.runs.push({ ...run, id: run.holdings[0]!.id + 1, steps: [], holdings: [] })
  }

  const forgeries: ReadonlyArray<readonly [rule: string, forge: (history: History) => unknown]> = [
    ["acknowledged-lost", (history) => setFinal(history, { marks: [] })],
    ["torn-turn", (history) => setFinal(history, { marks: [] })],
    ["unstored-shown", (history) => setFinal(history, { marks: [] })],
    ["rollback-kept", (history) => setFinal(history, { marks: [all(history, "mark")[1]!.id] })],
    ["memo-differs", alter("mark", { memo: { found: [1], state: [], reportedAt: 0 } })],
    ["memo-unreported", alter("mark", { memo: { found: [], state: [], reportedAt: Infinity } })],
    ["memo-unstored", (history) => setFinal(history, { marks: [] })],
    ["deleted", (history) => setFinal(history, { life: 0 })],
    ["migration", (history) => setFinal(history, { version: 2 })],
    ["entries", alter("list", { entries: new Map() })],
    ["timer-lost", forget("after")],
    ["timer-twice", repeat("after")],
    ["timer-early", alter("after", { startMs: 9000 })],
    ["send-once", forget("send")],
    ["send-once", repeat("send")],
    ["cast-lost", forget("cast")],
    ["call-twice", repeat("call")],
    ["handler-twice", repeat("call")],
    ["timer-late", alterRun("timer", { startMs: 60_000, endMs: 60_000 })],
    ["two-runs", double("run")],
    ["two-acquires", double("acquire")],
    ["foreign-services", alterRun("init", { wrongServices: "of its caller" })],
    ["member-missed", alter("multicall", { members: [] })],
    ["subscriber-missed", alter("publish", { count: 0 })],
    ["deletion-waits", alter("unregister", { endMs: 60_000 })],
    ["needless-error", alter("call", { outcome: "error", error: "Timeout", endMs: 60_000 })],
    ["executed-anyway", alter("call", { outcome: "error", error: "Stopped" })],
    ["needless-error", alter("call", { outcome: "error", error: "OutcomeUnknown" })],
    ["deadline", alter("call", { endMs: 60_000 })],
    ["stall", alter("join", { endMs: 60_000 })],
    ["defect", alter("join", { outcome: "died", detail: "TypeError" })],
    ["naming", (history) => Object.assign(history.finalEntries[0]!, { groups: [] })]
  ]

  it("accepts a correct history", async () => expect(await violationsOf(program)).toEqual([]))

  it.each(forgeries)("rejects a history that breaks %s", async (rule, forge) => {
    const history = await play(program)
    forge(history)
    expect(judgeHistory(history).violations).toContainEqual(expect.objectContaining({ rule }))
  })

  describe("without a store", () => {
    const [call, mark] = [{ kind: "call", target: "x" }, { kind: "mark" }] as const
    const playWith = (...faults: Script): Promise<History> =>
      play({
        ...program,
        ...{ backend: "strict", durable: false, nodes: 3, hooks: [] },
        clients: [{ node: 0, atMs: 0, body: [{ ...call, body: [mark] }, ...faults] }]
      })
    const fault = (kind: FaultKind, ms: number): Operation => ({
      kind: "fault",
      target: "x",
      ms,
      fault: { kind, forMs: 500 }
    })
    const brokenRules = (history: History): ReadonlyArray<string> => {
      setFinal(history, { marks: [] })
      return judgeHistory(history).violations.map(({ rule }) => rule)
    }

    it("accepts a silent loss if the node of the process is killed", async () => {
      expect(brokenRules(await playWith(fault("kill", 0)))).toEqual([])
    })

    it("rejects a loss after two faults that don't explain it", async () => {
      const history = await playWith(fault("restartNode", 0), fault("databaseOutage", 60_000))
      expect(brokenRules(history)).toEqual(["state-lost", "silent-loss"])
    })

    it("rejects a loss although Sworm has reported it", async () => {
      const history = await playWith()
      history.report({ node: "a", tag: "StateLost", name: "x", text: "" })
      expect(brokenRules(history)).toEqual(["state-lost"])
    })

    it("rejects a kept state that has half a turn", async () => {
      const slow = {
        ...call,
        body: [mark, { ...fault("databaseOutage", 0), fault: { kind: "databaseOutage", forMs: 15_000 } }, {
          kind: "sleep",
          ms: 15_000
        }]
      } as const
      const history = await playWith(slow)
      expect(judgeHistory(history).violations).toEqual([])
      setFinal(history, { marks: all(history, "mark").map(({ id }) => id) })
      expect(judgeHistory(history).violations.map(({ rule }) => rule)).toEqual(["half-turn-kept"])
    })

    it("rejects a start that precedes the stop hook of a move without a state", async () => {
      const history = await play({
        ...program,
        ...{ backend: "strict", durable: false, nodes: 2, hooks: [], options: { handoff: false } },
        clients: [{ node: 0, atMs: 0, body: [fault("move", 0), { kind: "sleep", ms: 1000 }] }]
      })
      expect(judgeHistory(history).violations).toEqual([])
      const stop = history.runs.find(({ reason }) => reason === "Moved")!
      stop.end = history.runs.find(({ id, place }) => place === "init" && id > stop.id)!.end
      expect(judgeHistory(history).violations.map(({ rule }) => rule)).toEqual(["init-before-stop"])
    })

    it("doesn't accept an event as a report of a lost state unless it names the loss", async () => {
      const history = await playWith()
      for (const tag of ["Crashed", "Restored"] as const) history.report({ node: "a", tag, name: "x", text: "" })
      expect(brokenRules(history)).toEqual(["state-lost", "silent-loss"])
    })
  })
})

describe("a failing program", () => {
  it("shrinks to the operations that it needs", async () => {
    const hasMark = (program: Program): boolean => operationsOf(program).some(({ kind }) => kind === "mark")
    const shrunk = await shrink({ ...generate(1), hooks: [] }, (program) => Promise.resolve(hasMark(program)))
    expect(operationsOf(shrunk).map(({ kind }) => kind)).toEqual(["call", "mark"])
    expect(shrunk.options).toEqual({})
  })

  it("is printed as one line with its title and its whole program", () => {
    const line = lineOf('a "title"', generate(1))
    expect(line).toMatch(/^.*,$/)
    expect(JSON.parse(line.slice(0, -1))).toEqual(['a "title"', generate(1)])
  })
})

describe("the known failures", () => {
  it("are all still found", async () => {
    const gone: Array<string> = []
    for (const { id, seed } of knownFailures) {
      if (!(await judge(generate(seed))).violations.some(({ known }) => known === id)) gone.push(id)
    }
    expect(gone, "Delete these entries if their bugs are fixed, or find new seeds with --kind").toEqual([])
  })

  it("fail a seed only on request", async () => {
    for (const { id, seed } of knownFailures.slice(0, 1)) {
      expect((await simulateProgram(seed)).kinds).toEqual([])
      expect((await simulateProgram(seed, { kind: id, brief: true })).kinds).toEqual([id])
    }
  })
})

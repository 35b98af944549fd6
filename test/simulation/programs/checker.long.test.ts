/** The checker of generated programs: its generator, its model and its reports. */
import { describe, expect, it } from "@effect/vitest"
import { readFileSync } from "node:fs"
import { generate } from "./generate.ts"
import { type History, type Step, traceOf } from "./history.ts"
import { judge, judgeHistory, rules, violationsOf } from "./judge.ts"
import { knownFailures } from "./knownFailures.ts"
import { play } from "./play.ts"
import { type OperationKind, operationsOf, type Program } from "./program.ts"
import { shrink, testOf } from "./shrink.ts"
import { simulateProgram } from "./simulate.ts"

const textOf = (page: string): string =>
  readFileSync(new URL(`../../../docs/${page}.md`, import.meta.url), "utf8")
    .replace(/\[([^\]]*)\]\([^)]*\)/g, "$1").replace(/[`*_]/g, "").replace(/\s+/g, " ")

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

describe("the model", () => {
  it.each(rules)("quotes the manual for $id", ({ cites: [page, sentence] }) => {
    expect(textOf(page).includes(sentence), `${page}.md lacks: ${sentence}`).toBe(true)
  })

  const program: Program = {
    ...{ seed: 1, backend: "alone", durable: true, nodes: 1, storeMs: 2, names: ["x"], options: {}, hooks: [] },
    clients: [{
      node: 0,
      atMs: 0,
      body: [
        {
          kind: "call",
          target: "x",
          body: [{ kind: "mark" }, { kind: "put", key: 0 }, { kind: "after", key: 0, ms: 50 }, { kind: "send" }]
        },
        { kind: "call", target: "x", ms: 100, body: [{ kind: "mutate" }, { kind: "sleep", ms: 200 }] },
        { kind: "cast", target: "x" },
        { kind: "join", target: "x", key: 0 }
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

  const forgeries: ReadonlyArray<readonly [rule: string, forge: (history: History) => unknown]> = [
    ["turn-lost", (history) => setFinal(history, { marks: [] })],
    ["torn-turn", (history) => setFinal(history, { marks: [] })],
    ["unstored-shown", (history) => setFinal(history, { marks: [] })],
    ["rollback-kept", (history) => setFinal(history, { marks: [first(history, "mutate").id] })],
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
    expect(judgeHistory(history).violations).toContainEqual(expect.objectContaining({ rule, known: undefined }))
  })
})

describe("a failure", () => {
  it("shrinks to the operations that it needs", async () => {
    const hasMark = (program: Program): boolean => operationsOf(program).some(({ kind }) => kind === "mark")
    const shrunk = await shrink({ ...generate(1), hooks: [] }, (program) => Promise.resolve(hasMark(program)))
    expect(operationsOf(shrunk).map(({ kind }) => kind)).toEqual(["call", "mark"])
    expect(shrunk.options).toEqual({})
  })

  it("is printed with its whole program", () => {
    const [, literal] = /Program = ([^]*)\n {2}expect/.exec(testOf("a title", generate(1)))!
    expect(JSON.parse(literal!.replace(/(\w+):/g, '"$1":'))).toEqual(generate(1))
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

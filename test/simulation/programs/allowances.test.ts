/** The limits of the model's allowances. A correct engine never exceeds them, so these tests write their own histories. */
import { describe, expect, it } from "@effect/vitest"
import { History, type Run, type RunPlace, type Span, type Step, type Uptime } from "./history.ts"
import { rules } from "./judge.ts"
import { explainsCrowdFailure } from "./model/errors.ts"
import { Facts } from "./model/facts.ts"
import type { Allowance } from "./model/rule.ts"
import type { FaultKind, Operation, Program } from "./program.ts"

const seconds = (from: number, to = from) => ({ startMs: 1000 * from, endMs: 1000 * to })

/** A history whose times are given in seconds. */
class Draft extends History {
  constructor(given: Partial<Program> = {}) {
    const setup = { seed: 1, backend: "strict", durable: true, nodes: 2, storeMs: 2, names: ["x", "y"] } as const
    super({ ...setup, options: {}, hooks: [], clients: [], ...given }, () => 0)
    for (const node of "abc".slice(0, this.program.nodes)) {
      this.uptimes.push({ node, startMs: 0, readyMs: 0, leavingMs: Infinity, endMs: Infinity, isKilled: false })
    }
  }

  get facts(): Facts {
    return new Facts(this)
  }

  uptime(node: string): Uptime {
    return this.uptimes.find((one) => one.node === node)!
  }

  fault(kind: FaultKind, node: string, from: number, to = from): this {
    this.faults.push({ kind, node, name: "x", ...seconds(from, to) })
    if (kind === "kill") Object.assign(this.uptime(node), { endMs: 1000 * from, isKilled: true })
    if (kind === "restartNode") Object.assign(this.uptime(node), { leavingMs: 1000 * from, endMs: 1000 * to })
    return this
  }

  run(place: RunPlace, at: number, given: Partial<Run> = {}): Run {
    const run = this.beginRun({ place, name: "x", node: "a", state: { life: 1, marks: [], version: 1 }, ...given })
    return Object.assign(run, { outcome: "ok", end: ++this.ticks }, seconds(at), given)
  }

  step(run: Run, operation: Operation, from: number, to = from): Step {
    return Object.assign(this.beginStep(operation, run, false), { outcome: "ok", end: ++this.ticks }, seconds(from, to))
  }

  excuses(rule: string, allowance: string, at: Run | Step): boolean {
    const found: Allowance<unknown> = rules.find(({ id }) => id === rule)!.unless!.find(({ id }) => id === allowance)!
    return found.applies(at, this.facts)
  }
}

const REPLICATED = { durable: false, options: { snapshot: { every: "call", replicas: 1 } } } as const

describe("the model of generated programs", () => {
  it.each<[FaultKind, Span["outcome"], string, boolean]>([
    ["fullAll", "error", "TooManyProcesses", true],
    ["fullAll", "error", "OutcomeUnknown", false],
    ["fullAll", "open", "", false],
    ["databaseOutage", "error", "Unavailable", true],
    ["databaseOutage", "error", "TooManyProcesses", false],
    ["failingInit", "error", "StartFailed", false],
    ["kill", "open", "", true],
    ["kill", "died", "", false]
  ])("decides whether %s explains a mass wake-up's outcome %s %s", (kind, outcome, error, isExplained) => {
    const draft = new Draft({ backend: "alone", nodes: 1 }).fault(kind, "a", 10, 20)
    expect(explainsCrowdFailure(draft, { outcome, error, ...seconds(9, 11) })).toBe(isExplained)
    expect(explainsCrowdFailure(draft, { outcome, error, ...seconds(8, 9) })).toBe(false)
  })

  it("counts no crash for a send or a returned send that dies", () => {
    const draft = new Draft()
    for (const place of ["send", "returned", "cast"] as const) draft.run(place, 1, { outcome: "died" })
    expect(draft.facts.crashes.map(({ place }) => place)).toEqual(["cast"])
  })

  it("doesn't accept a later kill of the target as the reason for the loss of a moved state", () => {
    const isExcused = (killedAt: number): boolean => {
      const draft = new Draft({ durable: false }).fault("kill", "a", 20).fault("kill", "b", killedAt)
      const mark = draft.step(draft.run("call", 1), { kind: "mark" }, 1)
      const state = { life: 1, marks: [mark.id], version: 1 }
      draft.run("stop", 10, { reason: "Moved", state, endMs: 20_000 })
      draft.run("init", 15, { node: "b", state })
      draft.run("call", 30, { node: "b" })
      return draft.excuses("state-lost", "node killed", mark)
    }
    expect([20, 25, 40].map(isExcused)).toEqual([true, true, false])
  })

  it("expects the restart of a link after a first pause of one second", () => {
    const countMissed = (killedAt: number): number => {
      const draft = new Draft({ options: { restartLimit: { max: 0, within: 5000 } } }).fault("kill", "b", killedAt)
      draft.run("init", 0, { name: "y", node: "b" })
      draft.step(draft.run("client", 1), { kind: "link", key: 1 }, 1)
      draft.run("cast", 10, { outcome: "died" })
      draft.reports.push({ atMs: 10_000, node: "a", tag: "GivenUp", name: "x", text: "" })
      return [...rules.find(({ id }) => id === "link-ignored")!.check(draft.facts)].length
    }
    expect([10.5, 20].map(countMissed)).toEqual([0, 1])
  })

  it("accepts a lack of capacity only if all nodes lack it at the same moment", () => {
    const lacksRoom = (kind: FaultKind, from: number): boolean =>
      new Draft().fault("fullNode", "a", 10, 20).fault(kind, "b", from, 30).facts.faults.lacksRoom(seconds(10, 30))
    expect([lacksRoom("kill", 15), lacksRoom("kill", 25), lacksRoom("deployIndex", 15)]).toEqual([true, false, false])
  })

  it("counts a node whose init fails as a possible replica", () => {
    const draft = new Draft({ ...REPLICATED, nodes: 3 }).fault("fullNode", "b", 10, 50).fault(
      "failingInit",
      "c",
      10,
      50
    )
    expect(draft.facts.faults.lacksRoom(seconds(20), "a")).toBe(true)
    expect(draft.facts.faults.lacksRoomForReplica("a", seconds(20))).toBe(false)
  })

  it("lets a leaving node wait for a full replica", () => {
    const draft = new Draft(REPLICATED).fault("fullNode", "b", 10, 50).fault("restartNode", "a", 20, 40)
    draft.run("init", 0)
    expect([5, 15, 25].map((at) => draft.facts.faults.waitsForRoom("x", seconds(at)))).toEqual([false, true, true])
  })

  it.each([
    ["a pending send", "x", "y", 50, 40, true],
    ["a send that has just arrived", "y", "x", 30, 40, true],
    ["a send that was delivered long ago", "x", "y", 2, 40, false],
    ["a send that has not arrived", "y", "x", 50, 40, false],
    ["a pending send, beyond its time limit", "x", "y", 50, 49, false]
  ])("decides whether a timer may wait for an unregister with %s", (_, name, target, handledAt, firedAt, isExcused) => {
    const draft = new Draft()
    const send = draft.step(draft.run("cast", 1, { name }), { kind: "send", target }, 1)
    const set = draft.step(draft.run("cast", 1), { kind: "after", key: 0, ms: 30_000 }, 1)
    draft.step(draft.run("send", handledAt, { name: target, cause: send }), { kind: "return" }, handledAt)
    draft.step(draft.run("client", 30), { kind: "unregister" }, 30, firedAt)
    const firing = draft.run("timer", firedAt, { cause: set })
    expect(draft.excuses("timer-late", "deletion waits for sends", firing)).toBe(isExcused)
  })
})

// Each checker of the slow cluster fails on a constructed history, and each excuse ends where it should.
import { describe, expect, it } from "@effect/vitest"
import { kindOf } from "../report.ts"
import { judge } from "./checkers.ts"
import { History, ListHistory, type Response } from "./history.ts"
import { hasKillAndTwoFaults, isLossLogged } from "./knownFailures.ts"
import type { Action, Step } from "./plan.ts"

type Change = (list: ListHistory, history: History) => unknown

const response = (sinceMs: number, values: ReadonlyArray<number>, value?: number): Response => ({
  node: "a",
  sinceMs,
  endedMs: sinceMs + 10,
  value,
  values
})

/** Returns the history of a list that has acknowledged two values and has kept them, with some changes. */
const historyOf = (
  changes: ReadonlyArray<Change>,
  { hasSnapshots = true, isStrict = true, keepsMajority = false } = {}
): History => {
  const [history, list] = [new History(isStrict, keepsMajority), new ListHistory("list", hasSnapshots)]
  history.lists.set(list.name, list)
  list.starts.push({ atMs: 0, node: "a", isEmpty: true })
  list.turns.push({ atMs: 0, node: "a", instance: 1, epoch: 1 })
  list.executions.push({ node: "a", sinceMs: 0, endedMs: 5000 })
  list.responses.push(response(0, [1], 1), response(100, [1, 2], 2))
  list.audit = response(9000, [1, 2])
  for (const change of changes) change(list, history)
  return history
}

const kindsOf = (...args: Parameters<typeof historyOf>): ReadonlyArray<string> =>
  judge(historyOf(...args)).violations.map(({ text }) => kindOf(text))

const endsAs = (...values: Array<number>): Change => (list) => list.audit = response(9000, values)
const reads = (sinceMs: number, ...values: Array<number>): Change => (list) =>
  list.responses.push(response(sinceMs, values))
const serves = (instance: number, epoch: number): Change => (list) =>
  list.turns.push({ atMs: 4000, node: "b", instance, epoch })
const runs = (sinceMs: number): Change => (list) => list.executions.push({ node: "b", sinceMs })
const runsUntil = (endedMs: number): Change => (list) => list.executions[0]!.endedMs = endedMs
const starts = (atMs: number, isEmpty: boolean): Change => (list) => list.starts.push({ atMs, node: "b", isEmpty })
const losesNode = (atMs: number): Change => (list) => list.nodeLosses.push({ node: "a", sinceMs: atMs, untilMs: atMs })
const reports = (detail: string): Change => (list) => list.lossReports.push({ atMs: 4000, node: "b", detail })
const asksRegistrar = (sinceMs: number, respondedMs?: number): Change => (list) =>
  list.registrarQueries.push({ sinceMs, respondedMs })
const partitions = (atMs: number): Change => (_, history) => history.partitionedMs = atMs
const stalls = (untilMs: number): Change => (_, history) => history.stalls.push({ node: "a", sinceMs: 2000, untilMs })
const cutsStore: Change = (_, history) => history.storeCuts.push({ node: "a", sinceMs: 1000, untilMs: 9000 })
const losesCopies = (atMs: number): Change => (list) =>
  list.stateLosses.push({ node: "a,b", sinceMs: atMs, untilMs: atMs })
const cutsOff: Change = (_, history) => history.cuts.push({ from: "a", to: "b", sinceMs: 1000, untilMs: 9000 })
const neverResponds: Change = (list) => list.audit = undefined

describe("the checkers of the slow cluster", () => {
  it.each<[string, ReadonlyArray<Change>, ReadonlyArray<string>]>([
    ["nothing goes wrong", [], []],
    ["an acknowledged value is missing at the end", [endsAs(1)], ["lost"]],
    ["a value without an acknowledgement is kept", [endsAs(1, 2, 3)], []],
    ["a value is there twice", [reads(200, 1, 2, 2)], ["doubled"]],
    ["a read lacks an acknowledged value", [reads(200, 1)], ["stale"]],
    ["a read lacks a value that another read has seen", [reads(200, 1, 2, 3), reads(300, 1, 2)], ["stale"]],
    ["a read has another order", [reads(200, 2, 1)], ["stale"]],
    ["a read overlaps the append that it lacks", [reads(105, 1)], []],
    ["the list moves", [starts(4000, false), serves(2, 2), runs(5000)], []],
    ["an instance serves after its successor", [serves(2, 2), serves(1, 3)], ["twice"]],
    ["two runs overlap", [runs(4999)], ["twice"]],
    ["the list starts from its args again", [starts(4000, true)], ["restarted"]],
    ["a lower epoch serves after a higher one", [serves(2, 3), serves(3, 2)], ["epochs"]],
    ["the list doesn't respond at the end", [neverResponds], ["down"]],
    ["a lost node excuses nothing with snapshots", [losesNode(200), endsAs()], ["lost"]],
    ["a run overlaps that of a stalled node without a lease", [cutsStore, stalls(4500), runs(4000)], []],
    ["a run overlaps that of a stalled node with a lease", [stalls(4500), runs(4000)], ["twice"]],
    ["a run overlaps that of a node whose stall has cost its lease", [stalls(6000), runsUntil(6000), runs(5500)], []],
    ["a run overlaps that of a node that has resumed", [cutsStore, stalls(3000), runs(4000)], ["twice"]],
    ["the previous registrar is silent for 3 s", [asksRegistrar(1000), starts(4000, true), endsAs()], []],
    ["the registrar waits for less than 3 s", [asksRegistrar(1100), starts(4000, true)], ["restarted"]],
    ["the previous registrar responds in time", [asksRegistrar(1000, 3900), starts(4000, true)], ["restarted"]],
    ["a read is stale before the registration", [asksRegistrar(1000), starts(4000, true), reads(200, 1)], ["stale"]],
    ["a read is stale after a false death", [partitions(150), reads(200, 1)], []],
    ["a read is stale before a false death", [partitions(300), reads(200, 1)], ["stale"]],
    ["the list doesn't respond after a false death", [partitions(150), neverResponds], ["down"]]
  ])("%s", (_, changes, kinds) => expect(kindsOf(changes)).toEqual(kinds))

  it.each<[string, ReadonlyArray<Change>, ReadonlyArray<string>]>([
    ["loses its values without a fault", [endsAs()], ["lost"]],
    ["loses its values with its node", [losesNode(200), starts(300, true), reads(400), endsAs()], []],
    ["loses a value from after the loss of its node", [losesNode(50), endsAs(1)], ["lost"]],
    ["is stale before the loss of its node", [reads(200, 1), losesNode(300)], ["stale"]],
    ["is merged with a second instance", [losesNode(200), reports("it ran twice")], ["twice"]]
  ])("a list without snapshots %s", (_, changes, kinds) => {
    expect(kindsOf(changes, { hasSnapshots: false })).toEqual(kinds)
  })

  it.each<[string, ReadonlyArray<Change>, ReadonlyArray<string>]>([
    ["a partition excuses no loss", [cutsOff, partitions(150), endsAs(1)], ["lost"]],
    ["a call fails needlessly", [(list) => list.needlessFailures.push({ atMs: 300, text: "Timeout" })], ["outage"]],
    ["a silent registrar excuses nothing", [asksRegistrar(1000), starts(4000, true)], ["restarted"]],
    ["a list loses its values with its node and its replica", [losesCopies(200), starts(300, true), endsAs()], []],
    ["a list loses a value from after the loss of its copies", [losesCopies(50), endsAs(1)], ["lost"]],
    ["a list is stale before the loss of its copies", [reads(200, 1), losesCopies(300)], ["stale"]],
    ["a list doesn't respond after the loss of its copies", [losesCopies(200), neverResponds], ["down"]],
    ["a run overlaps that of a node that is cut off", [cutsOff, runs(4000)], ["twice"]],
    ["a run overlaps that of a stalled node that is cut off", [cutsOff, stalls(4500), runs(4000)], []]
  ])("with a majority, %s", (_, changes, kinds) => {
    expect(kindsOf(changes, { isStrict: false, keepsMajority: true })).toEqual(kinds)
  })

  it("allows a lower epoch on gossip", () => {
    expect(kindsOf([serves(2, 3), serves(3, 2)], { isStrict: false })).toEqual([])
  })
})

describe("a known failure", () => {
  const step = (operation: Step["operation"]): Step => ({ atMs: 0, node: "a", operation })
  const aimed = (action: Action): Step =>
    step({ kind: "aim", at: "offer", skip: 0, delayMs: 0, victim: "source", action })
  const [kill, stall] = [step({ kind: "kill" }), step({ kind: "stall", forMs: 1000 })]
  const deploy = [step({ kind: "join", expectsCluster: true }), step({ kind: "leave" }), step({ kind: "restart" })]

  it("needs a kill and two further faults", () => {
    expect(hasKillAndTwoFaults([kill, stall, aimed({ kind: "reset" })])).toBe(true)
    expect(hasKillAndTwoFaults([aimed({ kind: "kill" }), stall, stall])).toBe(true)
    expect(hasKillAndTwoFaults([kill, stall, ...deploy])).toBe(false)
    expect(hasKillAndTwoFaults([stall, stall, stall])).toBe(false)
  })

  it("needs an event about the list, and a line in the log", () => {
    const logs: Change = (_, { log }) => log.push({ atMs: 4000, text: "b Warn: the replica is gone" })
    const isLogged = (...changes: Array<Change>): boolean => {
      const history = historyOf([endsAs(), ...changes])
      return isLossLogged(judge(history).violations, history)
    }
    const reported = reports("the replica is gone")
    expect([isLogged(reported, logs), isLogged(reported), isLogged(logs)]).toEqual([true, false, false])
  })
})

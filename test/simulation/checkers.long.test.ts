// Nightly only.
/**
 * These tests show that the checkers of the default workload can fail, and they cover both sides of each excuse.
 *
 * `registrations` excuses a request after which two nodes were lost or evicted together, or a node was lost while it
 * was alone. It doesn't excuse the loss of two nodes with a recovery in between. `outages.ts` defines when nodes are
 * lost _together_.
 *
 * `kept` excuses the loss of a change in these cases:
 *
 * - The registration that made the change was unregistered. It is not enough that an earlier registration was deleted,
 *   or that the same registration still runs after the `unregister`.
 * - The process doesn't run at the end, which `registrations` judges instead.
 * - The process has no `"eachCall"` snapshots, and it crashed after the change, or its node crashed or left.
 * - The holder and every node that it saw were lost together, or the holder was lost while it was alone. A rolling
 *   restart is no excuse, and neither is the loss of a holder that had a replica, even during a network partition.
 * - The holder and two more nodes were lost together. The loss of two nodes is no excuse, and neither is the loss of
 *   three with a recovery in between.
 * - The holder was evicted, and has returned. The eviction of another node is no excuse.
 *
 * `epochs` excuses a lower epoch in these cases:
 *
 * - The process was deleted on one side and runs on the other, and the node or the holder was evicted in between. An
 *   earlier eviction is no excuse, and neither is one for a process that was not deleted.
 * - The process was deleted on one side and runs on the other, and the node first meets the holder more than `tombAge`
 *   later.
 * - An evicted node sees the lower epoch within 2 s of its return, and the epoch doesn't stay lower.
 */
import { assert, describe, it } from "@effect/vitest"
import { SwormError } from "@sworm/sworm"
import { Ref } from "effect"
import { calls } from "./checkers/calls.ts"
import type { Checker } from "./checkers/checker.ts"
import { epochs, excuses as epochExcuses } from "./checkers/epochs.ts"
import { guarded } from "./checkers/guarded.ts"
import { excuses, kept } from "./checkers/kept.ts"
import { leases } from "./checkers/leases.ts"
import { links } from "./checkers/links.ts"
import { mailbox } from "./checkers/mailbox.ts"
import { open } from "./checkers/open.ts"
import { isLostInOutage } from "./checkers/registrations.ts"
import { streams } from "./checkers/streams.ts"
import { winners } from "./checkers/winners.ts"
import type { Operation } from "./operations.ts"
import {
  type Asked,
  type Copy,
  type Departure,
  elementOf,
  Oracle,
  type Outcome,
  type Served,
  type Settled
} from "./oracle.ts"
import { excused, rollingRestarts } from "./seeds.ts"
import { planOf, simulate } from "./simulate.ts"
import { Tally } from "./tally.ts"

const TIMEOUT_MS = 240_000

const settledOf = (winnerEpoch: number, loserEpoch: number): Settled => ({
  sworm: "Cells",
  name: "ant",
  winner: { node: "n1", epoch: winnerEpoch, asked: 0 },
  loser: { node: "n2", epoch: loserEpoch, asked: 1 },
  atMs: 0
})

// the tested checkers read only the oracle
const foundBy = (checker: Checker, oracle: Oracle, tally = new Tally()): number =>
  checker.end?.(undefined as never, oracle, tally.judgeOf(checker.name)).length ?? 0

const FAULT = "fault"

/** The checker's result about the only broken unit of a history: its excuse, or `FAULT`. */
const verdictOf = (checker: Checker, oracle: Oracle): string | undefined => {
  const tally = new Tally()
  return foundBy(checker, oracle, tally) > 0 ? FAULT : tally.counts.find(({ broken }) => broken > 0)?.excuse
}

const found = (settled: Settled): number => {
  const oracle = new Oracle(2)
  oracle.settled.push(settled)
  return foundBy(winners, oracle)
}

/** Records a request of a client on n1 that was answered a moment later. */
const asked = (oracle: Oracle, sinceMs: number, operation: Operation, outcome: Outcome, wasBeyond = false): void => {
  const node = n1 as Asked["node"]
  const id = oracle.asked.length
  const answer = { endedMs: sinceMs + 5, outcome, wasAlone: false, wasBeyond, ends: undefined }
  oracle.asked.push({ id, node, operation, sinceMs, ...answer })
}
const n1: unknown = { id: "n1" }
const done: Outcome = { _tag: "Done", value: undefined }

describe("the checker of the surviving instance", () => {
  it("requires the instance with the higher epoch", () => {
    assert.strictEqual(found(settledOf(3, 2)), 0)
    assert.strictEqual(found(settledOf(2, 3)), 1)
  })
})

describe("the checker of registrations", () => {
  /** Whether a request that was answered at 1000 is excused after these losses and recoveries, each with its nodes. */
  const isExcused = (losses: Array<number>, recoveries: Record<number, number> = {}, wasAlone = false): boolean => {
    const oracle = new Oracle(5)
    oracle.losses.push(...losses)
    for (const [atMs, length] of Object.entries(recoveries)) {
      oracle.recoveries.push({ atMs: Number(atMs), nodes: Array.from({ length }, (_, index) => `n${index + 1}`) })
    }
    return isLostInOutage(oracle, { endedMs: 1000, wasAlone, node: { machine: { isDead: false } } } as Asked)
  }

  it("allows a lost name for two node losses after a registration only if they are in one outage", () => {
    assert.isTrue(isExcused([2000, 3000], { 500: 5 }))
    assert.isTrue(isExcused([2000, 3000], { 2000: 5 }))
    assert.isFalse(isExcused([700, 3000], { 700: 5 }))
    assert.isFalse(isExcused([2000, 20_000], { 2000: 5, 20_000: 4 }))
  })

  it("allows a lost name for a single node loss only if the node has been alone since the request, or since the last recovery", () => {
    assert.isTrue(isExcused([2000], {}, true))
    assert.isFalse(isExcused([20_000], { 20_000: 2 }, true))
    assert.isTrue(isExcused([2000, 20_000], { 2000: 2, 20_000: 1 }))
  })
})

describe("the checker of calls", () => {
  /** A client sends messages 1 and 2 to a process with `"eachCall"` snapshots, whose copies handle them in this order. */
  const handled = (...executions: ReadonlyArray<readonly [node: string, message: number]>): number => {
    const oracle = new Oracle(2, true)
    asked(oracle, 0, { _tag: "Add", sworm: "Cells", name: "ant", messages: [1, 2] }, done)
    for (const [atMs, [node, message]] of executions.entries()) {
      const history = executions.slice(0, atMs + 1).filter(([at]) => at === node).map(([, message]) => message)
      oracle.executions.push({ message, sworm: "Cells", name: "ant", node, epoch: 1, atMs, history })
    }
    return foundBy(calls, oracle)
  }

  it("accepts a late message at a second instance, but no other order and no repetition in one state", () => {
    assert.strictEqual(handled(["n2", 1], ["n2", 2], ["n1", 1]), 0)
    assert.strictEqual(handled(["n2", 2], ["n2", 1]), 1)
    assert.strictEqual(handled(["n1", 2], ["n2", 1], ["n2", 2]), 1)
    assert.strictEqual(handled(["n2", 1], ["n2", 2], ["n2", 1]), 1)
  })
})

describe("the checker of names with a quorum", () => {
  /** Of five nodes, n4 handles a message at epoch 3, and n1 a later one at epoch 2; these nodes end at this time. */
  const fallen = (atMs: number, ...ended: ReadonlyArray<string>): number => {
    const oracle = new Oracle(5)
    oracle.ticks.push({ name: "ant", node: "n4", epoch: 3, atMs: 100 }, {
      name: "ant",
      node: "n1",
      epoch: 2,
      atMs: 300
    })
    for (const node of ended) oracle.loses(node, atMs)
    return foundBy(guarded, oracle)
  }

  it("accepts a lower epoch only if the earlier instance was lost in between, together with a quorum", () => {
    assert.strictEqual(fallen(200, "n2", "n4", "n5"), 0)
    assert.strictEqual(fallen(200), 1)
    assert.strictEqual(fallen(200, "n4", "n5", "n4"), 1)
    assert.strictEqual(fallen(200, "n2", "n3", "n5"), 1)
    assert.strictEqual(fallen(50, "n2", "n4", "n5"), 1)
    assert.strictEqual(fallen(400, "n2", "n4", "n5"), 1)
  })
})

describe("the checker of acknowledged changes", () => {
  const ant = { sworm: "Cells", name: "ant" } as const
  const five = ["n1", "n2", "n3", "n4", "n5"]

  /**
   * Request 0 registers "ant" at 100 ms; n1, which sees these nodes, acknowledges a change at 1,000 ms. The last copy
   * is of the given registration, and lacks the change.
   */
  const history = (nodes: ReadonlyArray<string>, registration = 0, keepsEachCall = true): Oracle => {
    const oracle = new Oracle(5, keepsEachCall)
    asked(oracle, 100, { _tag: "Register", ...ant }, done)
    oracle.acknowledged.push({ message: 1, name: "ant", registration: 0, handledMs: 1000, nodes })
    const last = { ...ant, node: "n5", machine: { isDead: false } as Copy["machine"] }
    oracle.copies.push({ ...last, epoch: 2, isNew: true, sinceMs: 90_000, endedMs: undefined, why: undefined })
    const state = Ref.makeUnsafe({ name: "ant", node: "n5", asked: registration, messages: [] })
    oracle.serves({ ...last, self: { state } as unknown as Served["self"] })
    return oracle
  }
  const other = (node: string, atMs: number, how: Departure["how"] = "lost"): Departure => ({
    node,
    how,
    atMs,
    held: []
  })
  const holder = (...args: Parameters<typeof other>): Departure => ({ ...other(...args), held: ["Cells/ant"] })
  const after = (
    nodes: ReadonlyArray<string>,
    departures: ReadonlyArray<Departure>,
    ...recoveries: Oracle["recoveries"]
  ) => {
    const oracle = history(nodes)
    oracle.departures.push(...departures)
    oracle.recoveries.push(...recoveries)
    return verdictOf(kept, oracle)
  }

  // seed 27343 with `--nodes 2`
  it("allows data loss if the process's node dies with every node that it saw, but not in a rolling restart", () => {
    const two = ["n1", "n2"]
    const both = [other("n2", 2000), holder("n1", 20_000)]
    assert.strictEqual(after(two, both), excuses.all)
    assert.strictEqual(after(two, both, { atMs: 20_000, nodes: ["n1"] }), excuses.all)
    assert.strictEqual(after(two, both, { atMs: 20_000, nodes: two }), FAULT)
    assert.strictEqual(after(two, [holder("n1", 2000, "handed over"), holder("n2", 2100, "handed over")]), FAULT)
    assert.strictEqual(after(two, [holder("n1", 2000)]), FAULT)
    assert.strictEqual(after(two, [other("n2", 500), holder("n1", 2000)]), FAULT)
    assert.strictEqual(after(two, [holder("n1", 2000), other("n3", 2000)]), FAULT)
  })

  it("allows data loss if the process's node was alone and dies, unless it has met others since", () => {
    assert.strictEqual(after(["n1"], [holder("n1", 20_000)]), excuses.all)
    assert.strictEqual(after(["n1"], [holder("n1", 20_000)], { atMs: 15_000, nodes: five }), FAULT)
    assert.strictEqual(after(["n1"], []), FAULT)
  })

  it("allows data loss if the process's node dies with two others, but not with one, or one after the other", () => {
    const three = [other("n2", 2000), other("n3", 2000), holder("n1", 20_000)]
    assert.strictEqual(after(five, three), excuses.many)
    assert.strictEqual(after(five, three, { atMs: 15_000, nodes: five }), FAULT)
    assert.strictEqual(after(five, three.slice(1)), FAULT)
    assert.strictEqual(after(five, [other("n2", 2000), other("n2", 3000), holder("n1", 4000)]), FAULT)
    assert.strictEqual(after(five, [other("n2", 2000), other("n3", 2000), other("n4", 2000)]), FAULT)
  })

  // seed 41006593 with `--nodes 2`
  it("allows data loss if the process's node is evicted after the change, but not if another node is", () => {
    assert.strictEqual(after(five, [holder("n1", 2000, "evicted")]), excuses.evicted)
    assert.strictEqual(after(five, [holder("n1", 500, "evicted")]), FAULT)
    assert.strictEqual(after(five, [other("n2", 2000, "evicted")]), FAULT)
  })

  it("allows data loss after the process's deletion, but not after an earlier or ineffective one", () => {
    const ended = (atMs: number, registration: number, outcome: Outcome = done, name = "ant"): string | undefined => {
      const oracle = history(five, registration)
      asked(oracle, atMs, { _tag: "Unregister", sworm: "Cells", name }, outcome)
      return verdictOf(kept, oracle)
    }
    const refused: Outcome = { _tag: "Failed", error: new SwormError.NotRegistered(ant) }
    assert.strictEqual(ended(2000, 2), excuses.ended)
    // on the other side of a split
    assert.strictEqual(ended(500, 2), excuses.ended)
    assert.strictEqual(ended(50, 2), FAULT)
    assert.strictEqual(ended(2000, 0), FAULT)
    assert.strictEqual(ended(2000, 2, refused), FAULT)
    assert.strictEqual(ended(2000, 2, done, "bee"), FAULT)
  })

  it("allows a crash to lose a change only without snapshots", () => {
    const crashed = (atMs: number, keepsEachCall: boolean): string | undefined => {
      const oracle = history(five, 0, keepsEachCall)
      oracle.lost.push({ ...ant, node: "n1", atMs })
      return verdictOf(kept, oracle)
    }
    assert.strictEqual(crashed(2000, false), excuses.unreplicated)
    assert.strictEqual(crashed(500, false), FAULT)
    assert.strictEqual(crashed(2000, true), FAULT)
  })

  it("leaves a name that doesn't run to the checker of registrations", () => {
    const oracle = history(five)
    oracle.copies[0]!.endedMs = 95_000
    assert.strictEqual(verdictOf(kept, oracle), excuses.absent)
  })
})

describe("the checker of epochs", () => {
  interface Fall {
    readonly hasEnded?: boolean
    /** A node that returns after its eviction, and when. */
    readonly back?: readonly [node: string, atMs: number]
    readonly metMs?: number
    readonly lowMs?: number
    readonly holder?: string
  }
  /** n1 has seen "ant" at epoch 5 at 10 s, and sees it at epoch 3 at 100 s. */
  const fallen = ({ back, hasEnded = true, holder = "n2", lowMs = 200_000, metMs = 0 }: Fall): string | undefined => {
    const oracle = new Oracle(3, false, "register")
    const copy = { sworm: "Cells", name: "ant", node: holder, machine: {} as Copy["machine"], isNew: true }
    oracle.copies.push({ ...copy, epoch: 3, sinceMs: 0, endedMs: undefined, why: undefined })
    if (back !== undefined) oracle.departures.push({ node: back[0], how: "evicted", atMs: back[1], held: [] })
    const before = { epoch: 5, atMs: 10_000, hasEnded }
    const met = new Map([["n2", metMs]])
    oracle.epochChanges.push({ node: "n1", key: "Cells/ant", before, epoch: 3, atMs: 100_000, lowMs, met })
    return verdictOf(epochs, oracle)
  }

  // seed 8243 with `--nodes 2`
  it("allows a lower epoch for a name that was deleted here and runs elsewhere, if one of the two nodes was evicted in between", () => {
    assert.strictEqual(fallen({ back: ["n1", 99_000] }), epochExcuses.evicted)
    assert.strictEqual(fallen({ back: ["n2", 99_000] }), epochExcuses.evicted)
    assert.strictEqual(fallen({}), FAULT)
    assert.strictEqual(fallen({ back: ["n3", 99_000] }), FAULT)
    assert.strictEqual(fallen({ back: ["n1", 9000] }), FAULT)
    assert.strictEqual(fallen({ back: ["n1", 150_000] }), FAULT)
    assert.strictEqual(fallen({ back: ["n1", 99_000], hasEnded: false }), FAULT)
    assert.strictEqual(fallen({ back: ["n1", 99_000], holder: "n1" }), FAULT)
  })

  it("allows a lower epoch for a name that was deleted here, if its holder is first met after `tombAge`", () => {
    assert.strictEqual(fallen({ metMs: 99_000 }), epochExcuses.apart)
    assert.strictEqual(fallen({ metMs: 50_000 }), FAULT)
    assert.strictEqual(fallen({ metMs: 99_000, hasEnded: false }), FAULT)
  })

  // seed 45009343 with `--nodes 2`
  it("allows a lower epoch for a name that was not deleted only while the node itself is rejoining", () => {
    const moment = { hasEnded: false, lowMs: 100_000 }
    assert.strictEqual(fallen({ ...moment, back: ["n1", 99_990] }), epochExcuses.rejoining)
    assert.strictEqual(fallen({ ...moment, back: ["n1", 100_010] }), epochExcuses.rejoining)
    assert.strictEqual(fallen({ ...moment, back: ["n1", 90_000] }), FAULT)
    assert.strictEqual(fallen({ ...moment, back: ["n2", 99_990] }), FAULT)
  })
})

describe("a history that meets a documented exception to the guarantees", () => {
  it.each(excused)("passes only because of that exception: $excuse", async ({ excuse, ...plan }) => {
    const { counts, violations } = await simulate(plan)
    assert.deepStrictEqual(violations, [])
    assert.include(counts.filter(({ broken }) => broken > 0).map((count) => count.excuse), excuse)
  }, TIMEOUT_MS)
})

describe("a rolling restart of two nodes", () => {
  it.each(rollingRestarts)(
    "by $how loses no change, and needs no exception to the guarantees",
    async ({ how: _, ...plan }) => {
      const { counts, violations } = await simulate(plan)
      assert.deepStrictEqual(violations, [])
      assert.deepStrictEqual(counts.filter(({ checker }) => checker === "kept"), [
        { checker: "kept", unit: "changes on lost nodes", excuse: undefined, units: 1, broken: 0 }
      ])
    },
    TIMEOUT_MS
  )
})

describe("the checker of streams", () => {
  const read = (...elements: ReadonlyArray<number>): number => {
    const oracle = new Oracle(2)
    const operation = { _tag: "Read", sworm: "Cells", name: "lynx", message: 7, count: 3, takes: 4 } as const
    asked(oracle, 0, { ...operation, everyMs: 0, pauseMs: 0 }, done)
    oracle.reads(7).push(...elements)
    return foundBy(streams, oracle)
  }
  const [first, second, third] = [elementOf(7, 0), elementOf(7, 1), elementOf(7, 2)]

  it("requires every element once and in order, and none of another stream", () => {
    assert.strictEqual(read(first, second, third), 0)
    const wrong = [[first, second], [first, third], [first, third, second], [first, first, second], [elementOf(8, 0)]]
    for (const elements of wrong) assert.strictEqual(read(...elements), 1, elements.join())
  })
})

describe("the checker of leases", () => {
  const lostAfter = (millis: number, isBeyond = false): number => {
    const oracle = new Oracle(2)
    const error = new SwormError.NotRegistered({ sworm: "Cells", name: "fox" })
    asked(oracle, 0, { _tag: "Lease", sworm: "Cells", name: "fox" }, done)
    asked(oracle, 500, { _tag: "Renew", sworm: "Cells", name: "fox" }, done)
    asked(oracle, 500 + millis, { _tag: "Renew", sworm: "Cells", name: "fox" }, { _tag: "Failed", error }, isBeyond)
    return foundBy(leases, oracle)
  }

  it("rejects a deletion before the lease expires", () => {
    assert.strictEqual(lostAfter(1100), 0)
    assert.strictEqual(lostAfter(800), 1)
  })

  it("accepts an early deletion if the caller is cut off", () => assert.strictEqual(lostAfter(800, true), 0))
})

describe("the checker of links", () => {
  const followed = (times: number): number => {
    const oracle = new Oracle(2)
    const machine = { isDead: false } as Copy["machine"]
    const copy = { sworm: "Cells", node: "n1", machine, epoch: 1, isNew: true } as const
    asked(oracle, 0, { _tag: "Link", sworm: "Cells", name: "hen", others: ["jay"], strategy: "rest_for_one" }, done)
    oracle.copies.push({ ...copy, name: "hen", sinceMs: 100, endedMs: undefined, why: undefined })
    for (let n = 1; n <= times; n++) {
      oracle.copies.push({ ...copy, name: "jay", sinceMs: 99 + n, endedMs: 100 + n, why: "Followed" })
    }
    return foundBy(links, oracle)
  }

  it("rejects a second restart of a linked process for one failure", () => {
    assert.strictEqual(followed(1), 0)
    assert.isAbove(followed(2), 0)
  })
})

describe("the checker of closed instances", () => {
  const next = (sinceMs: number): number => {
    const oracle = new Oracle(2)
    const machine = { isDead: false } as Copy["machine"]
    const copy = { sworm: "Cells", name: "hen", node: "n1", machine, isNew: true } as const
    oracle.copies.push({ ...copy, epoch: 1, sinceMs: 0, endedMs: 100, why: "Unregistered" })
    oracle.copies.push({ ...copy, epoch: 2, sinceMs, endedMs: undefined, why: undefined })
    return foundBy(open, oracle)
  }

  it("requires that the next instance doesn't start before the last one has closed", () => {
    assert.strictEqual(next(100), 0)
    assert.strictEqual(next(99), 1)
  })
})

describe("the plan of a seed without faults", () => {
  it("has competing registrations of each name, one of which succeeds", async () => {
    const plan = planOf(8)
    assert.isTrue(plan.script.every((step) => !("fault" in step) || step.fault._tag === "Start"))
    const registers = plan.script.filter((step) => "operation" in step && step.operation._tag === "Register")
    assert.isAbove(registers.length, 1)
    assert.strictEqual(registers.length % 2, 0)
    assert.deepStrictEqual((await simulate(plan)).violations, [])
  }, TIMEOUT_MS)
})

it("the checker of mailboxes finds a call that was handled out of order, unless its instance had ended", () => {
  const foundIn = (order: ReadonlyArray<number>, endedMs?: number): number => {
    const oracle = new Oracle(1)
    const place = { sworm: "Cells", name: "mole", node: "n1", epoch: 1 }
    const copy = { ...place, endedMs } as Copy
    for (const [atMs, message] of order.entries()) {
      oracle.looped.set(message, copy)
      oracle.executions.push({ ...place, message, atMs, history: [] })
    }
    return foundBy(mailbox, oracle)
  }
  assert.deepStrictEqual([foundIn([1, 2, 3]), foundIn([1, 3, 2]), foundIn([1, 3, 2], 1)], [0, 1, 0])
})

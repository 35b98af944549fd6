/**
 * Situations that need so many coincidences that random scripts hardly ever reach them. A scenario fixes the outline of a
 * program, and the seed chooses its backend, its timings and its variants.
 */
import { Dice } from "./dice.ts"
import * as P from "./program.ts"

type Scenario = (dice: Dice) => Partial<P.Program>

const MARK: P.Operation = { kind: "mark" }
/** A process leaves memory while it waits for a timer of this delay. */
const LONG_MS = 60_000

const sleep = (ms: number): P.Operation => ({ kind: "sleep", ms })
const call = (target: string, ...body: P.Script): P.Operation => ({ kind: "call", target, body })
const fault = (kind: P.FaultKind, ms: number): P.Operation => ({ kind: "fault", ms, fault: { kind, forMs: 3000 } })
const oneClient = (...body: P.Script): ReadonlyArray<P.Client> => [{ node: 0, atMs: 0, body }]

/** Runs a script in a turn of a process, whose message is of any kind. */
const inAnyTurn = (dice: Dice, target: string, ...body: P.Script): P.Operation =>
  dice.pick<P.Operation>([
    call(target, { kind: "after", key: 0, ms: 50, body }),
    call(target, { kind: "send", target, body }),
    { kind: "keyedCall", target, key: 0, body }
  ])

export const SCENARIOS: Readonly<Record<string, Scenario>> = {
  "a process is idle between the attempts of a timer": (dice) => ({
    options: { idleTimeout: dice.pick([30, 1000]) },
    clients: oneClient(
      call("x", {
        kind: dice.pick(["every", "every", "after"]),
        key: 0,
        ms: LONG_MS,
        count: 7,
        body: [{ kind: "die", count: 5 }]
      })
    )
  }),
  "several runs of a cron timer fail": (dice) => ({
    clients: oneClient(
      call("x", { kind: "cron", key: 0, ms: 5000, count: 9, body: [{ kind: "die", count: dice.pick([5, 8]) }] })
    )
  }),
  "a process is idle while its end is stored": (dice) => ({
    storeMs: 100,
    options: { idleTimeout: 30 },
    clients: oneClient(
      inAnyTurn(dice, "x", { kind: "stop" }),
      call("y", { kind: "send", target: "z", body: [sleep(dice.pick([0, 1200]))] }, { kind: "stop" })
    )
  }),
  "a timer wakes a process that sets it again, and the clocks differ": (dice) => ({
    backend: dice.pick(["strict", "gossip"]),
    nodes: 3,
    clocksAheadMs: Array.from({ length: 3 }, () => dice.pick([0, 0, 1500, 4000])),
    names: [dice.pick([..."pqrstuvwxyz"])],
    options: { idleTimeout: dice.pick([1000, 8000]) },
    hooks: [{
      place: dice.pick(["init", "run"]),
      times: 3,
      body: [{ kind: "after", key: 0, ms: LONG_MS, body: [MARK] }]
    }]
  }),
  "a stop hook ends during the next instance": (dice) => ({
    options: { idleTimeout: 8000, shutdownTimeout: 1000 },
    hooks: [{ place: "acquire", times: 1, body: [] }, { place: "stop", times: 1, body: [sleep(3000)] }],
    clients: oneClient(
      call("x"),
      dice.pick([sleep(8500), call("x", { kind: "die", count: 1 })]),
      call("x"),
      sleep(4000),
      call("x")
    )
  }),
  "the nodes stop while a process wakes": (dice) => ({
    names: ["x"],
    options: { idleTimeout: 1000 },
    hooks: [{
      place: "stop",
      reason: "Idle",
      times: 1,
      body: [MARK, { kind: "cast", target: "self" }, fault("restartAll", dice.pick([100, 2000])), sleep(3000)]
    }],
    clients: oneClient(call("x", MARK))
  }),
  "more processes have background work than may be resident": (dice) => ({
    options: { maxResident: dice.pick([1, 2]) },
    hooks: [{ place: "run", times: 1000, body: [{ kind: "poll" }] }]
  }),
  "the nodes stop while a turn waits for a call": (dice) => {
    const [caller, callee] = dice.pick([["x", "y"], ["x", "z"], ["z", "y"]])
    const slow = call(callee, fault("restartAll", 100), sleep(dice.pick([2000, 15_000])))
    return { clients: oneClient(inAnyTurn(dice, caller, slow, MARK)) }
  },
  "the nodes stop while a turn waits for another sworm": (dice) => {
    const slow: P.Operation = { kind: "relay", body: [fault("restartAll", 100), sleep(dice.pick([2000, 15_000]))] }
    return {
      options: dice.pick<P.Options>([{}, { helpersClose: "first" }, { helpersClose: "last" }]),
      hooks: dice.chance(0.5) ? [{ place: "stop", reason: "Shutdown", times: 1, body: [sleep(1200)] }] : [],
      clients: oneClient(inAnyTurn(dice, "x", slow, MARK))
    }
  },
  "a group sleeps while the database is unavailable": (dice) => ({
    options: { idleTimeout: 1000 },
    clients: oneClient(
      ...["x", "y"].map((target): P.Operation => ({ kind: "join", target, key: 0 })),
      sleep(dice.pick([500, 15_000])),
      { kind: "fault", fault: { kind: "databaseOutage", forMs: dice.pick([3000, 15_000, 60_000]) } },
      sleep(dice.pick([10, 9000])),
      { kind: dice.pick(["multicall", "publish"]), key: 0, body: [MARK] }
    )
  }),
  "the nodes stop while a turn of a linked process waits for a call": (dice) => {
    const slow = call("y", fault("restartAll", 100), sleep(4000))
    return {
      hooks: [{ place: "stop", reason: "Shutdown", times: 3, body: [sleep(dice.pick([1200, 3000]))] }],
      clients: oneClient({ kind: "link", key: 0 }, inAnyTurn(dice, "x", slow, MARK))
    }
  },
  "a leaving node ends the quorum while a turn waits for a call": (dice) => {
    const [caller, callee, other] = dice.pick([["x", "y", "z"], ["y", "x", "z"], ["z", "x", "y"], ["z", "y", "x"]])
    const slow = call(callee, { ...fault("restartNode", 100), target: other }, sleep(2000))
    return {
      backend: dice.pick(["strict", "gossip"]),
      nodes: 2,
      options: { placement: "quorum" },
      clients: oneClient(inAnyTurn(dice, caller, slow, MARK))
    }
  },
  "a second leaving node ends the quorum during the moves of the first": (dice) => {
    const [first, second] = dice.pick([["x", "y"], ["y", "z"], ["z", "x"]])
    const markLater: P.Operation = { kind: "fork", variant: "scoped", body: [sleep(500), MARK] }
    return {
      backend: dice.pick(["strict", "gossip"]),
      nodes: 3,
      options: { placement: "quorum" },
      hooks: [{ place: "stop", reason: "Moved", times: 1, body: [sleep(dice.pick([20, 500]))] }],
      clients: oneClient(call(
        first,
        markLater,
        fault("restartNode", 600),
        { ...fault("restartNode", dice.pick([605, 650, 800])), target: second }
      ))
    }
  },
  "a node joins a cluster that has a partition strategy": (dice) => ({
    backend: dice.pick(["strict", "gossip"]),
    durable: dice.chance(0.5),
    nodes: dice.pick([1, 2, 3]),
    options: { placement: dice.pick(["keepMajority", "keepOldest", "downAll"]) },
    clients: oneClient(call("x", MARK), call("y", MARK, fault("addNode", 100), sleep(dice.pick([0, 2000])), MARK))
  }),
  "a temporary process crashes on a node that is offline": (dice) => ({
    backend: "strict",
    nodes: dice.pick([2, 3]),
    options: { restart: "temporary", ...dice.chance(0.5) && { snapshot: { every: 500 } } },
    hooks: [{ place: "run", times: 1000, body: [{ kind: "poll" }] }],
    clients: oneClient(
      call("x", MARK),
      { kind: "fault", target: "x", fault: { kind: "offline", forMs: dice.pick([3000, 15_000, 40_000]) } },
      sleep(dice.pick([5000, 18_000])),
      call("x", MARK)
    )
  }),
  "the successor of a temporary process sleeps when the node of the crash returns": (dice) => ({
    backend: "strict",
    nodes: 3,
    names: ["x"],
    options: { restart: "temporary", idleTimeout: 3000, ...dice.chance(0.7) && { snapshot: { every: 500 } } },
    hooks: [{ place: "run", times: 1000, body: [{ kind: "poll" }] }],
    clients: oneClient(
      call("x", MARK),
      { kind: "fault", target: "x", fault: { kind: "offline", forMs: dice.pick([40_000, 120_000]) } },
      sleep(18_000),
      call("x", MARK)
    )
  }),
  "the database becomes unavailable during a move": (dice) => ({
    backend: "strict",
    durable: dice.chance(0.3),
    nodes: dice.pick([2, 3]),
    storeMs: 100,
    clients: oneClient(
      call("x", MARK),
      { ...fault("move", 0), target: "x" },
      sleep(dice.pick([100, 200, 300, 400, 500, 600, 700, 800])),
      { kind: "fault", fault: { kind: "databaseOutage", forMs: dice.pick([3000, 15_000, 40_000]) } },
      sleep(dice.pick([0, 5500])),
      call("x", MARK)
    ),
    options: {
      ...dice.chance(0.3) && { snapshot: { every: 500 } },
      ...dice.chance(0.3) && { placement: "keepMajority" }
    }
  }),
  "a stream changes the state during a move": (dice) => ({
    backend: dice.pick(["strict", "gossip"]),
    durable: dice.chance(0.3),
    nodes: 2,
    clients: oneClient({
      kind: "stream",
      target: "x",
      variant: dice.pick(["push", "pull"]),
      count: 2,
      ms: 0,
      body: [{ ...fault("move", 0), target: "x" }, sleep(dice.pick([1, 2, 5, 10, 40])), MARK, { kind: "emit" }]
    })
  }),
  "the database becomes unavailable during a first start": (dice) => ({
    backend: "strict",
    durable: dice.chance(0.3),
    nodes: dice.pick([2, 3]),
    names: ["x"],
    hooks: [{
      place: "run",
      times: 1,
      body: [
        call("x", MARK),
        {
          kind: "fault",
          fault: { kind: dice.pick(["databaseOutage", "offline"]), forMs: dice.pick([3000, 15_000, 40_000]) }
        }
      ]
    }],
    options: dice.chance(0.3) ? { snapshot: { every: 500 } } : {}
  }),
  "a first turn changes a group, and its successor reverts that": (dice) => {
    const [change, reversal] = dice.pick([["join", "leave"], ["leave", "join"], ["alias", "unalias"]] as const)
    const isolation: P.Operation = { kind: "fault", fault: { kind: dice.pick(["stall", "partition"]), forMs: 15_000 } }
    const end = dice.pick<P.Operation>([MARK, { kind: "die", count: 1 }, { kind: "interrupt" }])
    const turn = [MARK, { kind: change, target: "self", key: 0 }, isolation, sleep(dice.pick([50, 12_000])), end]
    return {
      backend: "gossip",
      nodes: 3,
      names: ["x"],
      clients: [
        { node: 0, atMs: 0, body: [{ kind: "cast", target: "x", body: turn }] },
        { node: dice.pick([0, 1, 2]), atMs: 9000, body: [call("x", { kind: reversal, target: "self", key: 0 })] }
      ]
    }
  },
  "a timer passes on the error of a call": (dice) => ({
    clients: oneClient(
      call("x", {
        kind: dice.pick(P.TIMER_SETS),
        key: 0,
        ms: 1000,
        variant: "callError",
        body: [MARK, { kind: "fail" }]
      })
    )
  }),
  "a node is killed just before the first turn of a timer": (dice) => ({
    names: ["x"],
    options: { idleTimeout: P.NEVER_MS },
    hooks: [{ place: "init", times: 1, body: [{ kind: "every", key: 0, ms: LONG_MS, body: [MARK] }] }],
    clients: oneClient(sleep(LONG_MS - dice.pick([1500, 3000])), fault("kill", 0))
  }),
  "a process without a state moves again while it starts": (dice) => {
    const connect: P.Operation = { kind: "uninterruptible", body: [sleep(dice.pick([2000, 8000]))] }
    return {
      backend: dice.pick(["strict", "gossip"]),
      durable: false,
      nodes: 2,
      names: ["x"],
      options: { handoff: false },
      hooks: [{
        place: dice.pick(["init", "init", "acquire"]),
        skips: 1,
        times: 1,
        body: [fault("move", 500), connect]
      }],
      clients: oneClient(call("x"), { ...fault("move", 0), target: "x" })
    }
  },
  "only the node of a sleeping process reaches the database when a timer is due": (dice) => ({
    backend: dice.pick(["strict", "gossip"]),
    nodes: dice.pick([2, 3]),
    options: { idleTimeout: 1000, placement: "firstNode" },
    clients: oneClient(
      ...["x", "y", "z"].map((target) => call(target, { kind: "after", key: 0, ms: LONG_MS, body: [MARK] })),
      sleep(LONG_MS - dice.pick([1000, 20_000])),
      { kind: "fault", target: "x", fault: { kind: "databaseOutage", forMs: LONG_MS, sparesNode: true } }
    )
  })
}

export const scenarioOf = (scenario: Scenario, seed: number): P.Program => {
  const dice = new Dice(seed)
  const backend = dice.pick(["alone", "strict", "gossip"])
  const setup = { seed, backend, durable: true, nodes: backend === "alone" ? 1 : 2, storeMs: dice.pick([2, 20]) }
  const outline = { names: ["x", "y", "z"], options: {}, hooks: [], clients: [], ...scenario(dice) }
  return P.withOptionsOfKind({ ...setup, ...outline })
}

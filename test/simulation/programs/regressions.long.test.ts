/** Edited programs that once broke a rule of the model. Those that stay as they were printed are in `shrunkPrograms.ts`. */
import { expect, it } from "@effect/vitest"
import { violationsOf } from "./judge.ts"
import { play } from "./play.ts"
import type { Operation, Program, Script } from "./program.ts"

const ONE_NODE: Program = {
  seed: 2,
  backend: "alone",
  durable: true,
  nodes: 1,
  storeMs: 2,
  names: ["x"],
  options: {},
  hooks: [],
  clients: []
}
const OUTAGE: Operation = { kind: "fault", fault: { kind: "databaseOutage", forMs: 40_000 } }
const RESTART_ALL: Operation = { kind: "fault", fault: { kind: "restartAll", forMs: 500 } }

it("a reentrant process with `mailboxCapacity: 0` wakes, answers reads, calls itself and fires its timers", async () => {
  const program: Program = {
    ...ONE_NODE,
    options: { mailboxCapacity: 0, idleTimeout: 1000, reentrant: true },
    hooks: [{ place: "run", times: 1, body: [] }],
    clients: [{
      node: 0,
      atMs: 500,
      body: [{ kind: "call", body: [{ kind: "call" }, { kind: "after", key: 0, ms: 50 }] }]
    }]
  }
  expect(await violationsOf(program)).toEqual([])
  expect([...(await play(program)).steps.values()].filter(({ error }) => error)).toHaveLength(0)
})

it("a process keeps the changes of a short wake while it leaves memory", async () => {
  const program: Program = {
    ...ONE_NODE,
    storeMs: 100,
    options: { idleTimeout: 30 },
    clients: [{
      node: 0,
      atMs: 0,
      body: [1300, 1340, 1380, 1420, 1460, 1500].flatMap((
        ms
      ) => [{ kind: "call", body: [{ kind: "mark" }] }, { kind: "sleep", ms }])
    }]
  }
  for (const seed of [1, 2, 3, 4]) expect(await violationsOf({ ...program, seed })).toEqual([])
})

it("the stop hook doesn't run for a process that has no state yet", async () => {
  const program: Program = {
    ...ONE_NODE,
    options: { ensure: true },
    hooks: [{ place: "init", times: 1, body: [RESTART_ALL, { kind: "sleep", ms: 25_000 }] }],
    clients: [{ node: 0, atMs: 0, body: [{ kind: "call" }] }]
  }
  expect(await violationsOf(program)).toEqual([])
})

it("a start does not fail because its host begins to leave", async () => {
  const program: Program = {
    ...ONE_NODE,
    ...{ seed: 3063, backend: "strict", durable: false, nodes: 3, names: ["v"], options: { ensure: true } },
    clients: [
      { node: 0, atMs: 0, body: [{ kind: "call" }] },
      { node: 1, atMs: 1, body: [{ kind: "fault", fault: { kind: "restartNode", forMs: 40_000 } }] }
    ]
  }
  expect(await violationsOf(program)).toEqual([])
})

it("the last node reports no loss of a process that stores each turn and has had none", async () => {
  const program: Program = { ...ONE_NODE, clients: [{ node: 0, atMs: 0, body: [OUTAGE, { ...RESTART_ALL, ms: 5 }] }] }
  expect((await play(program)).reports.map(({ tag }) => tag)).not.toContain("StateLost")
})

it("a handler that outlives a restart doesn't bring the earlier state back", async () => {
  const program: Program = {
    seed: 100790,
    backend: "strict",
    durable: true,
    nodes: 3,
    storeMs: 100,
    names: ["v", "w"],
    options: { shutdownTimeout: 50, reentrant: true, ensure: true },
    hooks: [],
    clients: [
      {
        node: 1,
        atMs: 900,
        body: [{ kind: "fault", target: "self", fault: { kind: "restartNode", forMs: 500 } }, {
          kind: "uninterruptibleCall",
          target: "w",
          body: [{
            kind: "call",
            target: "w",
            body: [{ kind: "mark" }, { kind: "call", target: "v", body: [] }, { kind: "sleep", ms: 50 }]
          }, { kind: "call", target: "v", body: [] }]
        }]
      },
      { node: 1, atMs: 0, body: [{ kind: "watch" }] },
      {
        node: 0,
        atMs: 0,
        body: [{
          kind: "call",
          target: "v",
          body: [{
            kind: "call",
            target: "self",
            body: [{ kind: "call", target: "self", body: [{ kind: "link", key: 0 }] }, {
              kind: "call",
              target: "self",
              body: [{ kind: "die", count: 1 }]
            }]
          }]
        }]
      },
      { node: 1, atMs: 0, body: [{ kind: "alias", target: "v", key: 0 }] },
      { node: 1, atMs: 50, body: [{ kind: "call", target: "w", body: [] }] }
    ]
  }
  for (const seed of [3, 6, 10, 16, 19, 20]) expect(await violationsOf({ ...program, seed })).toEqual([])
}, 60_000)

it("`alias` and `unregister` reach a process that keeps falling asleep", async () => {
  const program: Program = {
    seed: 2042,
    backend: "strict",
    durable: true,
    nodes: 2,
    storeMs: 100,
    names: ["w", "x"],
    options: { idleTimeout: 30 },
    hooks: [],
    clients: [{ node: 0, atMs: 1500, body: [{ kind: "alias", target: "w", key: 0 }] }, {
      node: 0,
      atMs: 0,
      body: [{ kind: "call", target: "x", ms: 21, body: [{ kind: "call", target: "w", body: [] }] }, {
        kind: "call",
        target: "x",
        body: [{ kind: "alias", target: "x", key: 1 }]
      }, {
        kind: "both",
        body: [{ kind: "sleep", ms: 0 }, { kind: "alias", target: "w", key: 0 }],
        also: [{ kind: "alias", target: "w", key: 1 }]
      }]
    }, { node: 1, atMs: 60, body: [{ kind: "call", target: "x", body: [] }, { kind: "renew", target: "w" }] }]
  }
  for (const seed of [14, 24, 33, 38, 39]) expect(await violationsOf({ ...program, seed })).toEqual([])
}, 60_000)

it("a watch reports the deletion of a sleeping process", async () => {
  const program: Program = {
    seed: 104490,
    backend: "alone",
    durable: true,
    nodes: 1,
    storeMs: 2,
    names: ["t"],
    options: { idleTimeout: 1000 },
    hooks: [],
    clients: [{ node: 1, atMs: 1500, body: [{ kind: "unregister", target: "t" }] }, {
      node: 2,
      atMs: 0,
      body: [{ kind: "watch" }]
    }]
  }
  for (const seed of [104490]) expect(await violationsOf({ ...program, seed })).toEqual([])
}, 60_000)

it("a failure on an offline node of a strict backend doesn't delete its successor", async () => {
  const program: Program = {
    seed: 112469,
    backend: "strict",
    durable: false,
    nodes: 3,
    storeMs: 2,
    names: ["q", "r"],
    options: {},
    hooks: [{ place: "run", times: 1000, body: [{ kind: "poll" }] }],
    clients: [{
      node: 1,
      atMs: 0,
      body: [{
        kind: "call",
        target: "r",
        body: [{
          kind: "call",
          target: "q",
          body: [{ kind: "fault", target: "self", fault: { kind: "offline", forMs: 15000 } }]
        }]
      }]
    }]
  }
  expect(await violationsOf(program)).toEqual([])
}, 60_000)

it("a process moves on if its home has changed during its move", async () => {
  const program: Program = {
    seed: 113047,
    backend: "gossip",
    durable: false,
    nodes: 2,
    storeMs: 2,
    names: ["t", "u", "v"],
    options: {},
    hooks: [],
    clients: [{
      node: 0,
      atMs: 1500,
      body: [{ kind: "guardedCall", target: "v", body: [], also: [{ kind: "sleep", ms: 6000 }] }]
    }, {
      node: 0,
      atMs: 0,
      body: [{
        kind: "call",
        target: "t",
        body: [{
          kind: "call",
          target: "u",
          body: [{
            kind: "guardedCall",
            target: "v",
            body: [],
            also: [{ kind: "fault", target: "v", fault: { kind: "restartNode", forMs: 3000 } }, {
              kind: "fault",
              target: "self",
              ms: 1500,
              fault: { kind: "addNode", forMs: 500 }
            }]
          }]
        }]
      }]
    }]
  }
  expect(await violationsOf(program)).toEqual([])
}, 60_000)

it("a stream whose finalizer changes the state is not reported as safe to retry", async () => {
  const program: Program = {
    seed: 110295,
    backend: "alone",
    durable: true,
    nodes: 1,
    storeMs: 2,
    names: ["x"],
    options: {},
    hooks: [],
    clients: [{
      node: 0,
      atMs: 300,
      body: [{
        kind: "stream",
        target: "x",
        variant: "pull",
        count: 1,
        ms: 0,
        body: [{
          kind: "stream",
          target: "self",
          variant: "push",
          count: 1,
          ms: 0,
          body: [],
          also: [{ kind: "fault", target: "self", fault: { kind: "restartAll", forMs: 500 } }]
        }],
        also: [{ kind: "sleep", ms: 100 }, { kind: "mark" }]
      }]
    }]
  }
  expect(await violationsOf(program)).toEqual([])
}, 60_000)

it("a reset rolls back the handler that it interrupts", async () => {
  const body: Script = [{ kind: "after", key: 0, ms: 500 }, { kind: "send" }, { kind: "sleep", ms: 1000 }]
  const program: Program = {
    ...ONE_NODE,
    clients: [
      { node: 0, atMs: 0, body: [{ kind: "call", body: [{ kind: "mark" }] }, { kind: "call", body }] },
      { node: 0, atMs: 300, body: [{ kind: "reset" }] }
    ]
  }
  expect(await violationsOf(program)).toEqual([])
  expect((await play(program)).reports.map(({ tag }) => tag)).not.toContain("SendsDropped")
})

it("the source of a move stores the last change of `run`, or else the target reports its loss", async () => {
  const program: Program = {
    ...ONE_NODE,
    ...{ backend: "strict", nodes: 2, storeMs: 30 },
    hooks: [
      { place: "run", times: 1, body: [{ kind: "ensuring", body: [{ kind: "wait" }], also: [{ kind: "mark" }] }] },
      { place: "stop", reason: "Moved", times: 1, body: [OUTAGE] }
    ],
    clients: [{
      node: 0,
      atMs: 0,
      body: [{ kind: "call", body: [{ kind: "mark" }] }, { kind: "fault", fault: { kind: "move", forMs: 500 } }]
    }]
  }
  const warningsOf = async (program: Program) =>
    (await play(program)).reports.filter(({ text }) => text.includes("outside a turn is not stored"))
  expect(await violationsOf(program)).toEqual([])
  expect(await warningsOf(program)).toEqual([])

  const lastChange: Operation = { kind: "ensuring", body: [{ kind: "wait" }], also: [{ kind: "mark" }, OUTAGE] }
  const unstored: Program = {
    ...program,
    backend: "gossip",
    hooks: [
      { place: "run", times: 1, body: [lastChange] },
      { place: "stop", reason: "Moved", times: 1, body: [{ ...RESTART_ALL, ms: 1000 }] }
    ]
  }
  const source = (await play(unstored)).runs.find(({ reason }) => reason === "Moved")!.node
  expect((await warningsOf(unstored)).filter(({ node }) => node !== source)).toHaveLength(1)
})

it("unregister waits for a slow deletion on another node", async () => {
  const slowSend: Operation = { kind: "send", target: "y", body: [{ kind: "sleep", ms: 1500 }] }
  for (const node of [0, 1]) {
    const program: Program = {
      ...ONE_NODE,
      ...{ backend: "strict", nodes: 2, names: ["x", "y"] },
      hooks: [{ place: "stop", reason: "Unregistered", times: 1, body: [{ kind: "sleep", ms: 4000 }] }],
      clients: [{
        node,
        atMs: 0,
        body: [{ kind: "call", target: "x", body: [slowSend] }, { kind: "unregister", target: "x" }]
      }]
    }
    expect(await violationsOf(program)).toEqual([])
  }
})

it("a reset returns if its process is deleted before the new state is stored", async () => {
  const stream = { kind: "stream", target: "self", count: 99, ms: 0 } as const
  const stuck: Script = [
    { kind: "every", key: 1, ms: 10, body: [{ kind: "unregister", target: "self" }] },
    { ...stream, variant: "push", body: [{ ...stream, variant: "pull" }] }
  ]
  const program: Program = {
    ...ONE_NODE,
    options: { reentrant: true },
    clients: [
      { node: 0, atMs: 1500, body: [{ kind: "call", body: [{ kind: "call", target: "self", body: stuck }] }] },
      { node: 0, atMs: 5000, body: [{ kind: "reset" }] }
    ]
  }
  expect(await violationsOf(program)).toEqual([])
})

it("a process responds if it has fallen asleep while the target of its failed move was still in `init`", async () => {
  const move: Script = [{ kind: "fault", target: "s", fault: { kind: "move", forMs: 500, isLocal: true } }]
  const program: Program = {
    ...ONE_NODE,
    ...{ backend: "gossip", nodes: 2, names: ["s"] },
    options: { idleTimeout: 1000 },
    hooks: [{ place: "init", times: 4, body: [{ kind: "sleep", ms: 11_500 }] }],
    clients: [{ node: 0, atMs: 18_000, body: [{ kind: "call", target: "s", body: move }] }]
  }
  expect(await violationsOf(program)).toEqual([])
})

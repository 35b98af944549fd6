/** Each scenario, with seeds that once broke a rule of the model. */
import { expect, it } from "@effect/vitest"
import { violationsOf } from "./judge.ts"
import { scenarioOf, SCENARIOS } from "./scenarios.ts"

it.each([
  ["a process is idle between the attempts of a timer", 822],
  ["several runs of a cron timer fail", 1],
  ["a process is idle while its end is stored", 182],
  ["a timer wakes a process that sets it again, and the clocks differ", 391],
  ["a timer wakes a process that sets it again, and the clocks differ", 974],
  ["a stop hook ends during the next instance", 599],
  ["the nodes stop while a process wakes", 70],
  ["the nodes stop while a process wakes", 1137],
  ["more processes have background work than may be resident", 48],
  ["the nodes stop while a turn waits for a call", 55],
  ["the nodes stop while a turn waits for a call", 191],
  ["the nodes stop while a turn waits for a call", 228],
  ["a leaving node ends the quorum while a turn waits for a call", 1],
  ["a leaving node ends the quorum while a turn waits for a call", 4],
  ["the nodes stop while a turn of a linked process waits for a call", 10],
  ["a second leaving node ends the quorum during the moves of the first", 3],
  ["a second leaving node ends the quorum during the moves of the first", 7],
  ["a node joins a cluster that has a partition strategy", 1],
  ["a node joins a cluster that has a partition strategy", 27],
  ["a temporary process crashes on a node that is offline", 4],
  ["the successor of a temporary process sleeps when the node of the crash returns", 1],
  ["the database becomes unavailable during a move", 115],
  ["a stream changes the state during a move", 3],
  ["the database becomes unavailable during a first start", 2],
  ["the database becomes unavailable during a first start", 3],
  ["a first turn changes a group, and its successor reverts that", 1],
  ["a first turn changes a group, and its successor reverts that", 10],
  ["a timer passes on the error of a call", 214],
  ["a node is killed just before the first turn of a timer", 280],
  ["a process without a state moves again while it starts", 1],
  ["a process without a state moves again while it starts", 2],
  ["only the node of a sleeping process reaches the database when a timer is due", 1]
])("the rules hold when %s (seed %i)", async (title, seed) => {
  expect(await violationsOf(scenarioOf(SCENARIOS[title]!, seed))).toEqual([])
})

it.each([14, 20, 36, 160, 520])(
  "a state without snapshots survives an outage during a move (seed %i)",
  async (seed) => {
    const program = scenarioOf(SCENARIOS["the database becomes unavailable during a move"]!, seed)
    expect(await violationsOf({ ...program, options: {} })).toEqual([])
  }
)

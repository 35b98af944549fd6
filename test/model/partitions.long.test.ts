// Nightly only.
// The rules of the models of partitions hold for up to five nodes, and each rule has a history that fails without it.
import { describe, expect, it } from "vitest"
import { exploreStates, type StateRules, stateRules, type StateWorld } from "./cutOffStates.ts"
import { type ElectionRules, electionRules, type ElectionWorld, exploreElections } from "./elections.ts"
import { crashOneByOne, exploreVoters, type VoterRules, voterRules, type VoterWorld } from "./voterChanges.ts"

const TIMEOUT_MS = 300_000

describe("the model of a state behind a partition", { timeout: TIMEOUT_MS }, () => {
  it.each<StateWorld>([
    { nodes: 3, snapshots: 4, failovers: 1, restarts: 1 },
    { nodes: 4, snapshots: 4, failovers: 1, restarts: 1 },
    { nodes: 5, snapshots: 3, failovers: 1, restarts: 1 },
    { nodes: 5, snapshots: 4, failovers: 1, restarts: 0 }
  ])("loses no acknowledged change: %j", (world) => {
    const { history, states } = exploreStates(stateRules, world)
    expect(history).toEqual([])
    expect(states).toBeGreaterThan(10_000)
  })

  const histories: Record<keyof StateRules, string> = {
    waitsForState: "a sends 1 to b; b receives the list; c receives the list; a acknowledges 1; " +
      "cde fail over, and continue from the args; the acknowledged change 1 is lost",
    rejectsOlderState: "a sends 1 to b, and gets no response; a sends 2 to c; b receives the list; " +
      "c receives the list; a acknowledges 2; bde fail over, and continue from 1; the acknowledged change 2 is lost",
    switchesWithQuorum: "a sends 1 to b; a sends 2 to c; a acknowledges 2; bde fail over, and continue from 1; " +
      "the acknowledged change 2 is lost",
    quorumHasList: "a sends 1 to b; a sends 2 to c, after a quorum has responded; a acknowledges 2; " +
      "bde fail over, and continue from 1; the acknowledged change 2 is lost",
    confirmsFirstList: "a sends 1 to b; a acknowledges 1; cde fail over, and continue from the args; " +
      "the acknowledged change 1 is lost",
    relistsAfterAttempt: "a sends 1 to b; a sends 2 to c, and gets no response; a sends 3 to b; b receives the list; " +
      "c receives the list; a acknowledges 3; cde fail over, and continue from 2; the acknowledged change 3 is lost"
  }

  it.each(Object.entries(histories))("loses one without %s", (rule, history) => {
    const world = { nodes: 5, snapshots: 3, failovers: 0, restarts: 0 }
    expect(exploreStates({ ...stateRules, [rule]: false }, world).history.join("; ")).toBe(history)
  })
})

describe("the model of changing voters", { timeout: TIMEOUT_MS }, () => {
  it.each<VoterWorld>([
    { nodes: 3, voters: 2, changes: 4, restarts: 2 },
    { nodes: 4, voters: 4, changes: 2, restarts: 1 },
    { nodes: 5, voters: 3, changes: 2, restarts: 1 },
    { nodes: 5, voters: 5, changes: 2, restarts: 0 }
  ])("never has two majorities: %j", (world) => {
    const { history, states } = exploreVoters(voterRules, world)
    expect(history).toEqual([])
    expect(states).toBeGreaterThan(10_000)
  })

  it("survives crashes one after another only if the majority shrinks", () => {
    expect(crashOneByOne(voterRules, 5)).toEqual([])
    expect(crashOneByOne({ ...voterRules, shrinks: false }, 5).join("; "))
      .toBe("a crashes; b crashes; c crashes; de stop")
  })

  it.each<[Partial<VoterRules>, nodes: number, voters: number, history: string]>([
    [{ acknowledged: false }, 4, 4, "b switches to bcd; bc and ad both run"],
    [{ joint: false }, 4, 4, "a proposes acd; c proposes acd; c puts acd into effect; ab and cd both run"],
    [{ admitsReturns: false }, 4, 4, "a proposes acd; c proposes acd; c puts acd into effect; ab and cd both run"],
    [{ admitsJoins: false }, 5, 3, "a proposes ac; bc and ad both run"],
    [
      { admitsSuccessors: false },
      4,
      4,
      "a proposes acd; c proposes acd; c puts acd into effect; a restarts; Ab and cd both run"
    ],
    [
      { awaitsOtherVoters: false },
      4,
      4,
      "a proposes acd; a reaches c; a puts acd into effect; a proposes ad; a reaches c; a puts ad into effect; " +
      "c restarts; a and bCd both run"
    ],
    [{ awaitsMostPeers: false, awaitsAllPeers: false }, 3, 3, "a restarts; A forms a cluster; A and bc both run"],
    [{ awaitsAllPeers: false }, 5, 3, "a restarts; A forms a cluster; A and bc both run"]
  ])("has two majorities with %j", (change, nodes, voters, history) => {
    const world = { nodes, voters, changes: 2, restarts: 1 }
    expect(exploreVoters({ ...voterRules, ...change }, world).history.join("; ")).toBe(history)
  })

  it("has two majorities if a restarted voter reaches only a side that has never heard of the new voters", () => {
    const world = { nodes: 4, voters: 2, changes: 3, restarts: 1 }
    expect(exploreVoters({ ...voterRules, awaitsNewNodes: false }, world).history.join("; ")).toBe(
      "a proposes a; a puts a into effect; a proposes ac; a puts ac into effect; a proposes acd; " +
        "a puts acd into effect; a reaches c; a restarts; Ab and cd both run"
    )
  })
})

describe("the model of competing elections", { timeout: TIMEOUT_MS }, () => {
  it.each<ElectionWorld>([
    { nodes: 3, voters: 3, attempts: 2 },
    { nodes: 3, voters: 2, attempts: 3 }
  ])("chooses one list for each version, and never has two majorities: %j", (world) => {
    const { history, states } = exploreElections(electionRules, world)
    expect(history).toEqual([])
    expect(states).toBeGreaterThan(5000)
  })

  it.each<[keyof ElectionRules, string]>([
    ["asksForPromises", "a begins; a proposes ac; a asks b; a chooses ac; c begins; c proposes bc; a and bc both run"],
    [
      "adoptsProposals",
      "a begins; a asks b; a proposes ac; a asks b; a chooses ac; b begins; b asks c; b proposes bc; " +
      "a and bc both run"
    ]
  ])("fails without %s", (rule, history) => {
    const world = { nodes: 3, voters: 3, attempts: 2 }
    expect(exploreElections({ ...electionRules, [rule]: false }, world).history.join("; ")).toBe(history)
  })
})

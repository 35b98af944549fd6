/** Tests what one node concludes from a list of voters: its lease, the replaced lists, and the voters that have expired. */
import { expect, it } from "vitest"
import { Placement } from "@sworm/sworm"
import { Electorate } from "../../../../src/node/placement/electorate.ts"
import { alive, rosterOf, seatsOf, sectionsOf, standingOf, type Statuses } from "./roster.ts"

const [STOP_WITHIN_MS, OVERLAP_MS] = [6000, 7500]

/** Returns the electorate of "a". A voter without a status is no member. */
const electorateOf = (voters: string, statuses: Statuses, { isHost = true } = {}) => {
  const clock = { nowMs: 0 }
  const electorate = new Electorate({
    ...rosterOf("a", statuses),
    rule: () => isHost ? Placement.keepMajority().survives : undefined,
    isFounder: () => true,
    stopWithinMs: STOP_WITHIN_MS,
    overlapMs: OVERLAP_MS,
    nowMs: () => clock.nowMs
  })
  electorate.advance({ version: 1, ...seatsOf(voters) })
  const hear = (id: string, sentMs: number): void =>
    electorate.recordAttendance(`1/${id}`, { sentMs, standing: standingOf(id, true), askedVersion: 0, stamp: 0 })
  const holdsAt = (nowMs: number): boolean => {
    clock.nowMs = nowMs
    return electorate.holds()
  }
  return { clock, electorate, hear, holdsAt }
}

it("the lease lasts for stopWithin from the latest contact with a quorum, whatever the order of the responses", () => {
  const { hear, holdsAt } = electorateOf("abc", { b: "alive", c: "alive" })
  hear("b", 100)
  hear("c", 3000)
  hear("c", 2000)
  expect([3000, 3000 + STOP_WITHIN_MS, 3001 + STOP_WITHIN_MS].map(holdsAt)).toEqual([true, true, false])
})

it("each new contact with a quorum prolongs the lease without a gap", () => {
  const { hear, holdsAt } = electorateOf("abc", alive("bc"))
  for (let sentMs = 0; sentMs < 4 * STOP_WITHIN_MS; sentMs += STOP_WITHIN_MS / 4) {
    hear("b", sentMs)
    expect(holdsAt(sentMs + 100)).toBe(true)
  }
})

it("the latest contacts count first, so that an old one doesn't shorten the lease", () => {
  const { hear, holdsAt } = electorateOf("abc", { b: "alive", c: "alive" })
  hear("b", 100)
  hear("c", 3000)
  expect(holdsAt(2999 + STOP_WITHIN_MS)).toBe(true)
})

it("a change of the voters doesn't shorten the lease that the old voters have given", () => {
  const { electorate, hear, holdsAt } = electorateOf("ab", { b: "alive", c: "alive", d: "alive", e: "alive" })
  hear("b", 0)
  electorate.advance({ version: 2, ...seatsOf("abcde") })
  expect([STOP_WITHIN_MS, STOP_WITHIN_MS + 1].map(holdsAt)).toEqual([true, false])
})

it("an earlier contact with a quorum of the new voters doesn't shorten the lease either", () => {
  const { electorate, hear, holdsAt } = electorateOf("abc", alive("bcde"))
  hear("b", 2000)
  hear("c", 1000)
  electorate.advance({ version: 2, ...seatsOf("abcde") })
  expect(holdsAt(2000 + STOP_WITHIN_MS)).toBe(true)
})

it("a voter of a replaced list may run processes until the overlap has passed", () => {
  const { clock, electorate } = electorateOf("abc", { b: "alive", c: "dead" })
  electorate.advance({ version: 1, ...seatsOf("abc"), promised: { round: 1, proposer: "1/a" } })
  expect(electorate.report().former).toEqual([])
  electorate.advance({ version: 2, ...seatsOf("ab") })
  expect(electorate.mayRunProcesses("1/c")).toBe(true)
  clock.nowMs = OVERLAP_MS
  expect(["1/b", "1/c"].map((voter) => electorate.mayRunProcesses(voter))).toEqual([true, false])
})

it("a side needs a quorum of both lists while a proposal is open", () => {
  const { electorate } = electorateOf("abc", { b: "alive", c: "alive", d: "alive", e: "alive" })
  const ballot = { round: 1, proposer: "1/c" }
  electorate.advance({ ...electorate.list, promised: ballot, proposal: { ballot, ...seatsOf("abcde") } })
  const sides = ["ab", "cde", "abd"].map((side) => electorate.isQuorum(new Set(sectionsOf(side))))
  expect(sides).toEqual([false, false, true])
})

it("a report lists as expired only the voters that are gone and no longer members", () => {
  const { electorate } = electorateOf("abcde", { b: "left", c: "expired", d: "dead" })
  expect(electorate.report().expired).toEqual(["1/c"])
})

it("a voter on the other side counts, unless it has left", () => {
  const { electorate } = electorateOf("abc", { b: "alive", c: "left" })
  expect(["b", "c", "d"].map((id) => electorate.hasVoterElsewhere(new Set([id])))).toEqual([true, false, false])
})

it.each<[string, Statuses, boolean]>([
  ["a dead voter may be running on another side", { b: "dead" }, true],
  ["a voter that has ended runs on no other side", { b: "ended" }, false],
  ["an unknown voter is no sign of another side", {}, false]
])("%s", (_, statuses, expected) => {
  expect(electorateOf("ab", statuses).electorate.hasVoterElsewhere(new Set())).toBe(expected)
})

it.each<[string, string, Statuses, string]>([
  ["a dead voter may run", "1/b", { b: "dead" }, "mayRun"],
  ["an unknown voter may run", "1/b", {}, "mayRun"],
  ["a voter may run if this node knows only an earlier boot, which has left", "2/b", { b: "left" }, "mayRun"],
  ["a voter that has said so has left", "1/b", { b: "left" }, "left"],
  ["a voter that has certainly ended has crashed", "1/b", { b: "ended" }, "crashed"],
  ["a voter with a later boot has crashed", "1/b", { b: "restarted" }, "crashed"],
  ["a voter that has expired has crashed", "1/b", { b: "expired" }, "crashed"]
])("%s", (_, voter, statuses, fate) => {
  expect(electorateOf("a", statuses).electorate.fateOf(voter)).toBe(fate)
})

it("a node that has never seen a voter remembers another node's report that the voter has expired", () => {
  const { electorate } = electorateOf("abc", {})
  for (const expired of [["1/b"], []]) electorate.merge({ list: electorate.list, former: [], expired })
  expect([electorate.counted(), electorate.report().expired]).toEqual([["1/a", "1/c"], ["1/b"]])
})

it("a report tells how long each replaced list is still in use", () => {
  const { clock, electorate } = electorateOf("abc", alive("bc"))
  electorate.advance({ version: 2, ...seatsOf("ab") })
  clock.nowMs = 1000
  electorate.advance({ version: 3, ...seatsOf("a") })
  clock.nowMs = 1500.5
  expect(electorate.report().former).toEqual([
    { ...seatsOf("abc"), forMs: OVERLAP_MS - 1500 },
    { ...seatsOf("ab"), forMs: OVERLAP_MS - 500 }
  ])
})

it("a node takes the replaced lists from the report of a later version, and from no other report", () => {
  const { clock, electorate } = electorateOf("ab", alive("bc"))
  const list = { version: 3, ...seatsOf("ab") }
  clock.nowMs = 1000
  electorate.merge({ list, former: [{ ...seatsOf("abc"), forMs: 500 }], expired: [] })
  electorate.merge({ list, former: [], expired: [] })
  const mayRunAt = (nowMs: number): boolean => {
    clock.nowMs = nowMs
    return electorate.mayRunProcesses("1/c")
  }
  expect([1499, 1500].map(mayRunAt)).toEqual([true, false])
})

it("a silence needs a quorum of the replaced list too, until the overlap has passed", () => {
  const { clock, electorate } = electorateOf("abcde", alive("bcde"))
  electorate.advance({ version: 2, ...seatsOf("abc") })
  const verdicts = () => ["ab", "cde", "abd"].map((side) => electorate.meetsEveryQuorum(new Set(sectionsOf(side))))
  expect(verdicts()).toEqual([false, false, true])
  clock.nowMs = OVERLAP_MS
  expect(verdicts()).toEqual([true, false, true])
})

it("the first voters can confirm a silence while they are only proposed", () => {
  const { electorate } = electorateOf("", alive("bc"))
  const ballot = { round: 1, proposer: "1/a" }
  electorate.advance({ ...electorate.list, promised: ballot, proposal: { ballot, ...seatsOf("abc") } })
  expect(electorate.meetsEveryQuorum(new Set(sectionsOf("ab")))).toBe(true)
})

it("a response to a roll call counts for stopWithin", () => {
  const { clock, electorate, hear } = electorateOf("abc", alive("bc"))
  hear("b", 99)
  hear("c", 100)
  clock.nowMs = 100 + STOP_WITHIN_MS
  const attendance = () => sectionsOf("bc").map((member) => electorate.attendanceOf(member)?.sentMs)
  expect(attendance()).toEqual([undefined, 100])
  electorate.dropOldAttendance()
  expect(attendance()).toEqual([undefined, 100])
})

it.each<[string, string, Statuses, string, boolean]>([
  ["leaves out the voters that have left", "abc", { b: "left", c: "left" }, "a", true],
  ["leaves out no voter while it lacks a living member", "abc", { b: "left", c: "left", d: "alive" }, "a", false],
  ["leaves out a voter that has left, although another one is dead", "abc", { b: "dead", c: "left" }, "a", true],
  ["leaves out a crashed voter only with all other voters", "abc", { b: "dead", c: "ended" }, "a", false],
  ["needs a quorum of the founders if no voter remains", "z", { b: "dead", c: "dead", z: "left" }, "a", false],
  ["succeeds the last voter with a quorum of the founders", "z", { b: "alive", c: "dead", z: "left" }, "ab", true]
])("a side %s", (_, voters, statuses, side, expected) => {
  expect(electorateOf(voters, statuses).electorate.mayChoose(new Set(sectionsOf(side)))).toBe(expected)
})

it.each<[string, string, Statuses, string, boolean]>([
  ["is needed until each other voter has responded again", "abc", alive("bc"), "b", true],
  ["is not needed once each other voter has responded again", "abc", alive("bc"), "bc", false],
  ["is needed against a suspected voter, even one that has responded", "abc", { b: "alive", c: "suspect" }, "bc", true],
  ["is needed against a dead voter", "abc", { b: "alive", c: "dead" }, "b", true],
  ["is needed against a voter that it has never seen", "abc", alive("b"), "b", true],
  ["is not needed against a voter that has ended", "abc", { b: "alive", c: "ended" }, "b", false],
  ["is not needed on a side without a quorum", "abc", { b: "dead", c: "dead" }, "", false],
  ["is not needed if it has no vote", "bcd", alive("bcd"), "", false]
])("a leaving node %s", (_, voters, statuses, responders, expected) => {
  const { electorate, hear } = electorateOf(voters, statuses)
  for (const id of voters.replace("a", "")) hear(id, responders.includes(id) ? 100 : 99)
  expect(electorate.votesWithQuorum && electorate.hasDoubt(100)).toBe(expected)
})

it("a leaving node is needed against a voter that is only proposed, and has never responded", () => {
  const { electorate } = electorateOf("a", alive("b"))
  const ballot = { round: 1, proposer: "1/a" }
  electorate.advance({ ...electorate.list, promised: ballot, proposal: { ballot, ...seatsOf("ab") } })
  expect(electorate.votesWithQuorum && electorate.hasDoubt(100)).toBe(true)
})

it("a listed host without a vote gets a lease from a quorum of the voters, to which it adds nothing", () => {
  const { electorate, hear, holdsAt } = electorateOf("bcd", alive("bcd"))
  electorate.advance({ version: 2, ...seatsOf("bcd"), hosts: sectionsOf("abcd") })
  hear("b", 0)
  expect(holdsAt(0)).toBe(false)
  hear("c", 0)
  expect(holdsAt(0)).toBe(true)
})

it("a listed host may run processes without a vote, and a witness runs none", () => {
  const { electorate } = electorateOf("", alive("bcd"))
  electorate.advance({ version: 2, ...seatsOf("a", "bc"), hosts: sectionsOf("ad") })
  expect(sectionsOf("bd").map((member) => electorate.mayRunProcesses(member))).toEqual([false, true])
})

it.each([["b", true], ["a", false]])("a witness wins no tie against a host (%s: %s)", (survivor, expected) => {
  const { electorate } = electorateOf("", { a: "dead", b: "dead", c: "left", [survivor]: "alive" })
  electorate.advance({ version: 2, ...seatsOf("b", "ac") })
  expect(electorate.mayChoose(new Set(sectionsOf(survivor)))).toBe(expected)
})

it.each([["is not listed", "bcd", "bcd"], ["is about to be listed", "bcd", "abcd"], [
  "is about to lose its seat",
  "abcd",
  "bcd"
]])(
  "a node that %s gets no lease, even in contact with all voters",
  (_, voters, proposed) => {
    const { electorate, hear, holdsAt } = electorateOf(voters, alive("bcd"))
    const ballot = { round: 1, proposer: "1/b" }
    electorate.advance({ ...electorate.list, promised: ballot, proposal: { ballot, ...seatsOf(proposed) } })
    for (const id of "bcd") hear(id, 0)
    expect(holdsAt(0)).toBe(false)
  }
)

it("a node that only retains the list counts no quorum", () => {
  const { electorate } = electorateOf("ab", alive("b"), { isHost: false })
  const all = new Set(sectionsOf("ab"))
  const verdicts = [electorate.isQuorum(all), electorate.meetsEveryQuorum(all), electorate.votesWithQuorum]
  expect([...verdicts, electorate.holds()]).toEqual([false, false, false, false])
})

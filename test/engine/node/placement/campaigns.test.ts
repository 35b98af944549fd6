/** Tests when a host proposes which voters, and how it reacts to each response. The test plays the other members. */
import { Effect } from "effect"
import { describe, expect, it } from "vitest"
import { Placement } from "@sworm/sworm"
import type { RollCallReply, VoterReport } from "../../../../src/messaging/requests/messages/voters.ts"
import { NoResponse } from "../../../../src/messaging/requests/requests.ts"
import type { Hosted } from "../../../../src/model/hosted/hostedSworm.ts"
import { Elections } from "../../../../src/node/placement/elections.ts"
import { nodeOf, type SectionId } from "../../../../src/protocol/rules/ids.ts"
import { mergeLists, NO_VOTERS, stampOf, type VoterList } from "../../../../src/protocol/rules/voterLists.ts"
import { stub } from "../../../support/stubs.ts"
import { alive, rosterOf, seatsOf, sectionsOf, standingOf, type Statuses } from "./roster.ts"

const STOP_WITHIN_MS = 4000
const TURN_MS = STOP_WITHIN_MS / 4

const SHOP = stub<Hosted>({ id: "shop", placement: Placement.keepMajority() })

interface Request {
  readonly sworm: string
  readonly to: SectionId
  readonly report: VoterReport
}

interface Scene {
  readonly self?: string
  /** The voters of version 1. Without them, the sworm has no list yet. */
  readonly voters?: string
  readonly list?: Pick<VoterList, "promised" | "proposal">
  readonly members: Statuses
  /** The members that have responded to a roll call as hosts. */
  readonly hosts?: string
  /** The members that have responded to a roll call, and don't host the sworm. */
  readonly callers?: string
  /** The members that offer the sworm in the directory. */
  readonly offers?: string
  /** The members whose silence a quorum has confirmed. */
  readonly silent?: string
}

const listOf = (version: number, voters: string): VoterList => ({ version, ...seatsOf(voters) })
const reportOf = (list: VoterList): VoterReport => ({ list, former: [], expired: [] })
const ballotOf = (round: number, id: string) => ({ round, proposer: `1/${id}` })
const proposalOf = (round: number, id: string, voters: string) => ({
  promised: ballotOf(round, id),
  proposal: { ballot: ballotOf(round, id), ...seatsOf(voters) }
})

/** Returns a host of `SHOP`. Each of its requests stays open until the test responds to it. */
const hostOf = ({ callers = "", hosts = "", offers = "", self = "a", silent = "", ...scene }: Scene) => {
  const state = { nowMs: 100_000, changes: 0, rollCalls: "", offers }
  const open = new Set<
    Request & { readonly end: (reply: Effect.Effect<VoterReport | undefined, NoResponse>) => void }
  >()
  const { members, notEnded, statuses } = rosterOf(self, scene.members)
  let handler: (request: Request) => Effect.Effect<VoterReport | undefined>
  const elections = new Elections({
    members,
    notEnded,
    directory: stub({
      offer: (_: string, member: SectionId) => state.offers.includes(nodeOf(member)) ? {} : undefined
    }),
    processes: { hosted: (sworm) => sworm === SHOP.id ? SHOP : undefined },
    requests: stub({
      answer: (_: unknown, handle: typeof handler) => handler = handle,
      ask: (_node: string, _kind: unknown, body: Request) =>
        Effect.callback<VoterReport | undefined, NoResponse>((end) => {
          const request = { ...body, end }
          open.add(request)
          return Effect.sync(() => open.delete(request))
        })
    }),
    fork: Effect.runFork,
    standingOf: (sworm) => ({ ...standingOf(self, sworm === SHOP.id), isResigning: statuses[self] === "leaving" }),
    callRoll: (member) => state.rollCalls += nodeOf(member),
    isConfirmedSilent: (_, member) => silent.includes(nodeOf(member)),
    onChanged: () => state.changes++,
    stopWithinMs: STOP_WITHIN_MS,
    overlapMs: 1.25 * STOP_WITHIN_MS,
    nowMs: () => state.nowMs
  })
  const electorate = elections.of(SHOP.id)
  if (scene.voters !== undefined) electorate.advance({ ...listOf(1, scene.voters), ...scene.list })

  const reviewAfter = (ms: number): void => {
    state.nowMs += ms
    const stamp = stampOf(electorate.list)
    for (const id of hosts + callers) {
      const standing = { ...standingOf(id, hosts.includes(id)), isResigning: statuses[id] === "leaving" }
      electorate.recordAttendance(`1/${id}`, {
        sentMs: state.nowMs,
        standing,
        askedVersion: electorate.list.version,
        stamp
      })
    }
    elections.review(SHOP.id)
  }
  const end = (id: string, replyTo: (sent: VoterList) => Effect.Effect<VoterReport | undefined, NoResponse>): void => {
    const request = open.values().find(({ to }) => nodeOf(to) === id)!
    open.delete(request)
    request.end(replyTo(request.report.list))
  }
  /** Responds as a member that had the list `own` before the request. */
  const respond = (id: string, own = NO_VOTERS): void =>
    end(id, (sent) => Effect.succeed(reportOf(mergeLists(own, sent))))
  return {
    elections,
    electorate,
    state,
    statuses,
    reviewAfter,
    end,
    respond,
    fail: (id: string): void => end(id, () => Effect.fail(new NoResponse(id, "it is cut off", "Died"))),
    receive: (list: VoterList, to = `1/${self}`, sworm = SHOP.id) =>
      Effect.runSync(handler({ sworm, to, report: reportOf(list) })),
    /** Returns the ids of the members that have an open request. */
    asked: (): string => [...open].map(({ to }) => nodeOf(to)).join(""),
    sent: (): Array<VoterList> => [...open].map(({ report }) => report.list),
    supportAll: (): void => {
      for (let count = 0; count < 100 && open.size > 0; count++) respond(nodeOf([...open][0]!.to))
    }
  }
}

describe("the next voters", () => {
  it.each<[string, Scene, string | undefined]>([
    ["a lone host becomes the first voter", { members: {} }, "a"],
    ["a host that responds gains a vote", { voters: "ac", members: alive("bcd"), hosts: "bc" }, "abc"],
    ["a member that only calls gains no vote", { voters: "a", members: alive("b"), callers: "b" }, undefined],
    ["a leaving host gains no vote", { voters: "a", members: { b: "leaving" }, hosts: "b" }, undefined],
    ["a host that has ended gains no vote", { voters: "a", members: { b: "replaced" }, hosts: "b" }, undefined],
    ["a leaving host doesn't succeed the last voter", { voters: "b", members: { a: "leaving", b: "left" } }, ""],
    ["a voter that ceases to host loses its vote", { voters: "ab", members: alive("b"), callers: "b" }, "a"],
    [
      "a founder waits until each member has said whether it can be a witness",
      { members: alive("bc"), callers: "b" },
      undefined
    ],
    ["a voter that has left loses its vote", { voters: "abc", members: { b: "alive", c: "left" } }, "ab"],
    ["a voter that has restarted loses its vote", { voters: "abc", members: { b: "alive", c: "restarted" } }, "ab"],
    ["a dead voter keeps its vote until its silence is confirmed", {
      voters: "abc",
      members: { b: "alive", c: "dead" }
    }, undefined],
    ["a dead voter loses its vote when its silence is confirmed", {
      voters: "abc",
      members: { b: "alive", c: "dead" },
      silent: "c"
    }, "ab"],
    ["a voter that has returned keeps its vote despite a confirmed silence", {
      voters: "abc",
      members: alive("bc"),
      silent: "c"
    }, undefined],
    ["a minority takes no vote away", { voters: "abc", members: { b: "dead", c: "dead" }, silent: "bc" }, undefined],
    ["beside a dead voter, a host gains a vote if the other voters remain a quorum", {
      voters: "abc",
      members: { ...alive("bd"), c: "dead" },
      hosts: "bd"
    }, "abcd"],
    ["beside a suspected voter, a host gains no vote if it could outvote the others", {
      voters: "ab",
      members: { b: "suspect", c: "alive" },
      hosts: "c"
    }, undefined],
    ["an abandoned proposal is completed before any other change", {
      voters: "ab",
      list: proposalOf(1, "a", "ab"),
      members: alive("b")
    }, "ab"]
  ])("%s", (_, scene, expected) => {
    const { electorate, reviewAfter, supportAll } = hostOf(scene)
    const before = electorate.list
    reviewAfter(0)
    supportAll()
    expect(electorate.list).toEqual(expected === undefined ? before : listOf(before.version + 1, expected))
  })

  it("beside a dead voter, one proposal admits only as many hosts as leave the other voters a quorum", () => {
    const members = { ...alive("bde"), c: "dead" } as const
    const { electorate, respond, reviewAfter } = hostOf({ voters: "abc", members, hosts: "bde" })
    reviewAfter(0)
    respond("b")
    expect(electorate.list.proposal?.voters).toEqual(sectionsOf("abcd"))
  })

  it.each<[string, string, string, Array<SectionId>]>([
    ["founds a sworm although members that don't host it are unreachable", "", "", ["1/a"]],
    ["founds no sworm while most of its hosts are unreachable", "bc", "", []],
    ["founds no sworm while most voters of another sworm are unreachable", "", "abc", []]
  ])("a host %s", (_, offers, otherVoters, expected) => {
    const { elections, receive, reviewAfter } = hostOf({ members: { b: "dead", c: "dead" }, offers })
    receive(listOf(1, otherVoters), "1/a", "other")
    reviewAfter(0)
    expect(elections.listOf(SHOP.id)?.voters ?? []).toEqual(expected)
  })
})

describe("a founder that is cut off while it waits for the members' responses", () => {
  it.each<[string, string, string, Array<SectionId>]>([
    ["founds nothing without an older host, although the registry has dropped that host's offer", "a", "a", []],
    ["founds nothing without most of the members", "ac", "", []],
    ["founds the sworm without a single caller", "a", "", ["1/b"]]
  ])("%s", (_, others, offers, expected) => {
    const { elections, reviewAfter, state, statuses } = hostOf({ self: "b", members: alive(others), offers })
    reviewAfter(0)
    for (const id of others) statuses[id] = "dead"
    state.offers = ""
    reviewAfter(0)
    expect(elections.listOf(SHOP.id)?.voters ?? []).toEqual(expected)
  })
})

describe("the turn to propose", () => {
  /** The voter "z" has left, so a change is needed. */
  const sceneOf = (self: string, scene: Partial<Scene> = {}): Scene => ({
    self,
    voters: "abcz",
    ...scene,
    members: { ...alive("abc"), z: "left", ...scene.members }
  })

  it.each<[string, Scene, number]>([
    ["the oldest voter proposes immediately", sceneOf("a"), 0],
    ["the second voter waits for one turn", sceneOf("b"), 1],
    ["the third voter waits for two turns", sceneOf("c"), 2],
    ["a voter doesn't wait for a dead one", sceneOf("c", { voters: "abcdz", members: { a: "dead", d: "alive" } }), 1],
    ["a voter doesn't wait for one that has ceased to host", sceneOf("c", { callers: "a" }), 1],
    ["a voter doesn't wait for an older host without a vote", sceneOf("b", { voters: "bcz", hosts: "a" }), 0],
    ["a voter leaves one more turn to a running attempt", sceneOf("a", { list: { promised: ballotOf(1, "c") } }), 1],
    ["a voter doesn't wait for its own earlier attempt", sceneOf("a", { list: { promised: ballotOf(1, "a") } }), 0],
    ["a voter doesn't wait for the attempt of one that has left", sceneOf("a", { list: proposalOf(1, "z", "a") }), 0],
    [
      "if no voter remains, a host waits for each older host",
      sceneOf("c", { voters: "z", hosts: "a", callers: "b" }),
      1
    ],
    ["a host without a vote never goes before a living voter", sceneOf("a", { voters: "bcz" }), Infinity]
  ])("%s", (_, scene, turns) => {
    const { asked, reviewAfter } = hostOf(scene)
    let waitedMs = 0
    for (reviewAfter(0); asked() === "" && waitedMs < 10 * TURN_MS; reviewAfter(100)) waitedMs += 100
    expect(asked() === "" ? Infinity : waitedMs).toBe(turns * TURN_MS)
  })

  it("a voter that started earlier goes first, whatever its id", () => {
    const { asked, receive } = hostOf({ self: "b", members: { a: "restarted", z: "left" } })
    const voters = ["1/b", "1/z", "2/a"]
    receive({ ...listOf(1, ""), voters, hosts: voters })
    expect(asked()).toBe("a")
  })

  it("each new ballot of another host begins the wait again", () => {
    const { asked, receive, reviewAfter } = hostOf(sceneOf("b"))
    reviewAfter(0)
    reviewAfter(TURN_MS - 1)
    receive({ ...listOf(1, "abcz"), promised: ballotOf(1, "a") })
    reviewAfter(2 * TURN_MS - 1)
    expect(asked()).toBe("")
    reviewAfter(1)
    expect(asked()).toBe("ac")
  })

  it("the wait begins again if the side has lost its quorum in between", () => {
    const { asked, reviewAfter, statuses } = hostOf(sceneOf("b"))
    reviewAfter(0)
    Object.assign(statuses, { a: "dead", c: "dead" })
    reviewAfter(TURN_MS)
    Object.assign(statuses, alive("ac"))
    reviewAfter(0)
    expect(asked()).toBe("")
  })
})

describe("a standing that is older than the list", () => {
  it("gives no vote back, and makes the proposer ask that member once", () => {
    const { asked, elections, receive, reviewAfter, state } = hostOf({
      voters: "abc",
      members: alive("bc"),
      hosts: "bc"
    })
    reviewAfter(0)
    receive({ ...listOf(2, "ab"), hosts: sectionsOf("abc") })
    elections.review(SHOP.id)
    expect([asked(), state.rollCalls]).toEqual(["", "c"])
    reviewAfter(0)
    expect(asked()).toBe("bc")
  })
})

describe("an attempt", () => {
  /** The oldest of three voters has asked all members for promises, in order to give "d" a vote. */
  const begin = () => {
    const host = hostOf({ voters: "abc", members: alive("bcd"), hosts: "bcd" })
    host.reviewAfter(0)
    return host
  }

  it("needs promises and then acceptances from a quorum, waits for no slower member, and announces the result", () => {
    const { asked, electorate, respond, sent, state } = begin()
    respond("d")
    expect([asked(), sent()[0]]).toEqual(["bc", { ...listOf(1, "abc"), promised: ballotOf(1, "a") }])
    respond("b")
    expect([asked(), sent()[0]]).toEqual(["bcd", { ...listOf(1, "abc"), ...proposalOf(1, "a", "abcd") }])
    expect(state.changes).toBe(0)
    respond("c")
    expect([asked(), sent()[0], electorate.list]).toEqual(["bcd", listOf(2, "abcd"), listOf(2, "abcd")])
    expect(state.changes).toBe(1)
  })

  it.each(["promises", "acceptances"])("fails without a quorum of %s, and is repeated at the next review", (step) => {
    const { asked, electorate, end, fail, respond, reviewAfter, sent, state } = begin()
    if (step === "acceptances") respond("b")
    const before = electorate.list
    fail("b")
    // A later boot of "c" responds without a list.
    end("c", () => Effect.succeed(undefined))
    respond("d")
    expect([asked(), electorate.list, state.changes]).toEqual(["", before, 0])
    reviewAfter(0)
    expect(sent()[0]?.promised).toEqual(ballotOf(2, "a"))
  })

  it.each([["responds", "bcd"], ["has just crashed", "abcd"]])(
    "takes the vote of a leaving voter only if the last of the other voters %s",
    (fate, voters) => {
      const members = { ...alive("bcd"), a: "leaving" } as const
      const { electorate, fail, respond, reviewAfter, supportAll } = hostOf({ voters: "abcd", members, hosts: "bcd" })
      reviewAfter(0)
      for (const id of "bc") respond(id)
      expect(electorate.list.proposal).toBeUndefined()
      if (fate === "responds") supportAll()
      else fail("d")
      expect([electorate.voters, electorate.list.hosts]).toEqual([sectionsOf(voters), sectionsOf("abcd")])
    }
  )

  it("has no second attempt beside it, and is repeated at once if a review has fallen into it", () => {
    const { asked, fail, reviewAfter, sent } = begin()
    reviewAfter(0)
    expect(asked()).toBe("bcd")
    for (const id of "bcd") fail(id)
    expect(sent()[0]?.promised).toEqual(ballotOf(2, "a"))
  })

  it.each(["promises", "acceptances"])("ends when a request for %s reveals a higher ballot", (step) => {
    const { asked, electorate, respond } = begin()
    if (step === "acceptances") respond("b")
    respond("b", { ...listOf(1, "abc"), promised: ballotOf(5, "c") })
    expect([asked(), electorate.list.version, electorate.list.promised]).toEqual(["", 1, ballotOf(5, "c")])
  })

  it("proposes nothing if this node has promised a higher ballot while it was collecting promises", () => {
    const { asked, electorate, receive, respond } = begin()
    const rival = { ...listOf(1, "abc"), promised: ballotOf(5, "c") }
    receive(rival)
    respond("b")
    expect([asked(), electorate.list]).toEqual(["", rival])
  })

  it("announces nothing if another version has arrived while it was collecting acceptances", () => {
    const { asked, electorate, receive, respond } = begin()
    respond("b")
    receive(listOf(3, "abcd"))
    respond("b")
    expect([asked(), electorate.list]).toEqual(["", listOf(3, "abcd")])
  })

  it("completes an earlier proposal first, and is followed by the change that is still needed", () => {
    const { electorate, reviewAfter, supportAll } = hostOf({
      voters: "ab",
      list: proposalOf(1, "a", "abz"),
      members: { b: "alive", z: "left" }
    })
    reviewAfter(0)
    supportAll()
    expect(electorate.list).toEqual(listOf(3, "ab"))
  })
})

describe("the exchange of lists", () => {
  const steady = () => hostOf({ voters: "ab", members: alive("b") })

  it("a node ignores a list that was meant for another of its boots", () => {
    const { electorate, receive } = steady()
    expect([receive(listOf(2, "b"), "0/a"), electorate.list]).toEqual([undefined, listOf(1, "ab")])
  })

  it("a node responds with the newer of both lists, and reports only a real change", () => {
    const { receive, state } = steady()
    expect([receive(NO_VOTERS)?.list, state.changes]).toEqual([listOf(1, "ab"), 0])
    expect([receive(listOf(2, "b"))?.list, state.changes]).toEqual([listOf(2, "b"), 1])
  })

  it("a node retains the voters of a sworm that it doesn't host, and proposes nothing for it", () => {
    const { asked, elections, receive } = hostOf({ voters: "a", members: { b: "alive", z: "left" } })
    expect([elections.listOf("other"), elections.hasVoterElsewhere(new Set("b"))]).toEqual([undefined, false])
    receive(listOf(1, "bz"), "1/a", "other")
    expect([elections.listOf("other"), elections.hasVoterElsewhere(new Set("b"))]).toEqual([listOf(1, "bz"), true])
    expect(asked()).toBe("")
  })

  it.each<[string, Partial<Scene>, boolean]>([
    ["no list if both nodes have the same one", {}, false],
    ["a list that differs", { voters: "abc" }, true],
    ["an open proposal", { list: proposalOf(1, "b", "b") }, true],
    ["the voters that have expired", { members: { a: "expired" } }, true]
  ])("the response to a roll call carries %s", (_, scene, hasReport) => {
    const { elections, electorate } = hostOf({ self: "b", voters: "ab", members: alive("a"), ...scene })
    const report = hasReport ? electorate.report() : undefined
    expect(elections.respond(steady().elections.ask([SHOP.id]))).toEqual([{ standing: standingOf("b", true), report }])
  })

  it.each<[string, VoterList | undefined, VoterList, string]>([
    ["takes a newer list", listOf(2, "ab"), listOf(2, "ab"), ""],
    ["sends its list to a member with an older one", NO_VOTERS, listOf(1, "ab"), "b"],
    ["sends nothing to a member with the same list", undefined, listOf(1, "ab"), ""]
  ])("after a roll call, a node %s", (_, theirs, expected, told) => {
    const { asked, elections, electorate, state } = steady()
    const sworms = [{ standing: standingOf("b", true), report: theirs && reportOf(theirs) }]
    elections.onResponse(
      elections.ask([SHOP.id]),
      { responder: "1/b", port: undefined, lease: undefined, sworms },
      state.nowMs
    )
    expect([electorate.list, asked()]).toEqual([expected, told])
  })

  it("a host gains its vote as soon as it has responded to a roll call", () => {
    const { elections, electorate, state } = hostOf({ voters: "a", members: alive("b") })
    const hear = (sworms: RollCallReply["sworms"]): VoterList => {
      elections.onResponse(
        elections.ask([SHOP.id]),
        { responder: "1/b", port: undefined, lease: undefined, sworms },
        state.nowMs
      )
      return electorate.list
    }
    expect([hear([]), hear([{ standing: standingOf("b", true), report: undefined }])]).toEqual([
      listOf(1, "a"),
      listOf(2, "ab")
    ])
  })
})

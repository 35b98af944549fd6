/** Tests who gets a vote in a sworm's majority, given what the members say of themselves. */
import { describe, expect, it } from "vitest"
import { nodeOf, type SectionId } from "../../src/protocol/rules/ids.ts"
import { majority } from "../../src/protocol/rules/majority.ts"
import { type Census, nextSeats, type Standing } from "../../src/protocol/rules/nextSeats.ts"
import { seededRandom } from "../../src/protocol/rules/random.ts"
import { NO_VOTERS, type Seats, type VoterSet } from "../../src/protocol/rules/voterLists.ts"

/** The members from "u" on host nothing. They are older than the hosts, except for "y" and "z". */
const BY_AGE = "uvwabcdyz"

type Member = Partial<Standing> | "silent" | "lost"
type Members = Readonly<Record<string, Member>>

const sectionOf = (id: string): SectionId => `${BY_AGE.indexOf(id) + 1}/${id}`
const idsOf = (members: VoterSet): string => members.map(nodeOf).sort().join("")
const staying = (ids: string): Members => Object.fromEntries([...ids].map((id) => [id, {}]))
const RESIGNING = { isResigning: true }

/** Reads seats in the form `voting hosts/witnesses/hosts`. */
const parse = (text: string): Seats => {
  const [voting = [], witnesses = [], hosts = []] = text.split("/").map((ids) => [...ids].map(sectionOf))
  return { voters: [...voting, ...witnesses], witnesses, hosts, outvoted: [] }
}
const print = ({ hosts, voters, witnesses }: Seats): string =>
  [voters.filter((voter) => !witnesses.includes(voter)), witnesses, hosts].map(idsOf).join("/")

const standingOf = (id: string, changes: Partial<Standing>): Standing => ({
  isHost: id < "u",
  isResigning: false,
  admitsWitnesses: true,
  mayWitness: true,
  stopWithinMs: 6000,
  isEstablished: false,
  machine: BY_AGE.indexOf(id),
  ...changes
})

const censusOf = (members: Members): Census => ({
  survives: majority,
  standings: new Map(
    Object.entries(members).flatMap(([id, one]) =>
      typeof one === "string" ? [] : [[sectionOf(id), standingOf(id, one)]]
    )
  ),
  isLost: (member) => members[nodeOf(member)] === "lost",
  hasClaims: (member) => nodeOf(member) === "a"
})

describe("the next seats", () => {
  it.each<[string, string, Members, string]>([
    ["three hosts need no witness", "//", staying("uvabc"), "abc//abc"],
    ["two hosts get the oldest other member", "//", staying("uvab"), "ab/u/ab"],
    ["a lone host gets two witnesses", "//", staying("uvwa"), "a/uv/a"],
    ["a lone host gets no single witness", "//", staying("ua"), "a//a"],
    ["a witness keeps its seat against an older member", "ab/w/ab", staying("uwab"), "ab/w/ab"],
    ["a young member is no witness", "//", staying("aby"), "ab//ab"],
    ["an established member is a witness", "//", { ...staying("aby"), z: { isEstablished: true } }, "ab/z/ab"],
    ["a member that has opted out is no witness", "//", { ...staying("ab"), u: { mayWitness: false } }, "ab//ab"],
    ["a resigning member doesn't become a witness", "ab//ab", { ...staying("ab"), u: RESIGNING }, "ab//ab"],
    ["a witness shares no machine with a host", "//", { ...staying("vab"), u: { machine: 3 } }, "ab/v/ab"],
    ["two hosts on one machine get no witness", "//", { ...staying("uva"), b: { machine: 3 } }, "ab//ab"],
    [
      "a host with another rule prevents witnesses",
      "//",
      { ...staying("ua"), b: { admitsWitnesses: false } },
      "ab//ab"
    ],
    ["so does a host with another stopWithin", "ab/u/ab", { ...staying("ua"), b: { stopWithinMs: 1 } }, "ab//ab"],
    ["a resigning host stays listed without a vote", "ab//ab", { a: RESIGNING, b: {} }, "b//ab"],
    ["a resigning host remains the third voter", "abc//abc", { ...staying("bc"), a: RESIGNING }, "bc/a/abc"],
    ["a staying witness goes before a resigning host", "abc//abc", { ...staying("ubc"), a: RESIGNING }, "bc/u/abc"],
    ["a resigning witness remains the third voter", "ab/u/ab", { ...staying("ab"), u: RESIGNING }, "ab/u/ab"],
    ["two resigning hosts don't make up three voters", "abc//abc", { a: RESIGNING, b: RESIGNING, c: {} }, "c//abc"],
    ["the last hosts pass their votes to a single witness", "a//a", { u: {}, a: RESIGNING }, "/u/a"],
    ["the last hosts keep the votes that nobody takes", "b//ab", { a: RESIGNING, b: RESIGNING }, "ab//ab"],
    ["resigning witnesses keep their votes beside a silent host", "/u/a", { u: RESIGNING, a: "silent" }, "/u/a"],
    [
      "three witnesses outlast the hosts",
      "a/uv/a",
      { ...staying("uv"), y: { isEstablished: true }, a: "lost" },
      "/uvy/"
    ],
    ["two witnesses don't outlast the hosts", "a/uv/a", { ...staying("uvy"), a: "lost" }, "//"],
    [
      "nobody resigns beside a silent voter",
      "abcd//abcd",
      { ...staying("cd"), a: RESIGNING, b: "silent" },
      "abcd//abcd"
    ],
    ["a silent host without a vote delays no change", "b//ab", { a: "silent", b: {}, c: {} }, "bc//abc"]
  ])("%s", (_, current, members, expected) => {
    expect(print(nextSeats(parse(current), censusOf(members)))).toBe(expected)
  })

  it("remember the lost hosts that still have claims", () => {
    const census = censusOf({ ...staying("cd"), a: "lost", b: "lost" })
    const seats = nextSeats(parse("abcd//abcd"), census)
    expect([seats, nextSeats(seats, census)].map(({ outvoted }) => idsOf(outvoted))).toEqual(["a", "a"])
  })

  it("are stable, and have voters on separate machines wherever they have witnesses beside a staying host", () => {
    for (let seed = 1; seed <= 200; seed++) {
      const random = seededRandom(seed)
      const chance = (share: number): boolean => random() < share
      const pick = (): Member =>
        chance(0.5)
          ? "lost"
          : { isResigning: chance(0.3), isEstablished: chance(0.5), machine: Math.floor(5 * random()) }
      let seats: Seats = NO_VOTERS
      for (let round = 0; round < 5; round++) {
        const census = censusOf(Object.fromEntries([...BY_AGE].map((id) => [id, pick()])))
        seats = nextSeats(seats, census)
        const { hosts, voters, witnesses } = seats
        const machines = new Set(voters.map((voter) => census.standings.get(voter)!.machine))
        expect(nextSeats(seats, census), `seed ${seed}`).toEqual(seats)
        expect(hosts.length === 0 || voters.length > 0, `seed ${seed}`).toBe(true)
        if (witnesses.length === 0 || witnesses.length === voters.length) continue
        expect([voters.length, machines.size], `seed ${seed}`).toEqual([3, 3])
      }
    }
  })
})

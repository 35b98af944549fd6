// The rules for acquiring names in etcd: every change with every record, and random histories of nodes with late updates.
import { assert, describe, it } from "@effect/vitest"
import { KeyLayout, type NameRecord } from "../../../../src/membership/strict/keyLayout.ts"
import {
  type KnownName,
  type NamePlan,
  type NameRequest,
  planFor
} from "../../../../src/membership/strict/nameRules.ts"
import { randomOf } from "../../../model/explore.ts"
import { Etcd, type ModelNode, type Started } from "./rules-model.ts"
import { firstEpochOf, revisionOfEpoch } from "../../../../src/membership/strict/epochs.ts"

const SELF = "1/a"
const OTHER = "1/b"
const GONE = "1/gone"
const NAME = "Things\nx"
const AT = 70

const layout = new KeyLayout("p/")

const held = (holder: string, isNew = false, epoch = 10): NameRecord => ({ _tag: "Held", holder, epoch, isNew })
const aliasOf = (of: string): NameRecord => ({ _tag: "Alias", of })

/** Plans a request for `x` as this node would. Two further names have a living holder, and one that has ended. */
const plan = (record: NameRecord | undefined, wish: NameRequest): NamePlan =>
  planFor(
    {
      layout,
      self: SELF,
      isLiving: (section) => section !== GONE,
      known: (name): KnownName | undefined => {
        if (name === "Things\nthere") return { record: held(OTHER), revision: 1 }
        return name === NAME && record !== undefined ? { record, revision: AT } : undefined
      },
      revision: () => 100
    },
    NAME,
    wish
  )

const records = {
  nobody: undefined,
  mine: held(SELF),
  mineAndNew: held(SELF, true),
  given: held(""),
  another: held(OTHER),
  gone: held(GONE),
  goneAndNew: held(GONE, true),
  alias: aliasOf("Things\nthere"),
  leftAlias: aliasOf("Things\nended")
} as const

type Kind = keyof typeof records
type Outcome = "nothing" | "refused" | NameRecord | "removed"

const outcomeOf = (of: NamePlan): Outcome =>
  of._tag === "Nothing" ? "nothing" : of._tag === "Refused" ? "refused" : of.becomes ?? "removed"

const TAKEN = 10 + 1024
const NEW = firstEpochOf(AT)
const FRESH = firstEpochOf(100)

const table: ReadonlyArray<readonly [what: string, wish: NameRequest, expected: Readonly<Record<Kind, Outcome>>]> = [
  ["to start a process", { _tag: "Hold", epoch: 5, isNew: true }, {
    nobody: held(SELF, true, FRESH),
    mine: held(SELF, false, 10),
    mineAndNew: held(SELF, true, NEW),
    given: held(SELF, false, TAKEN),
    another: "refused",
    gone: held(SELF, false, TAKEN),
    goneAndNew: held(SELF, true, NEW + 1024),
    alias: "refused",
    leftAlias: held(SELF, true, firstEpochOf(AT))
  }],
  ["to say that it runs", { _tag: "Hold", epoch: 2000, isNew: false }, {
    nobody: held(SELF, false, 2000),
    mine: held(SELF, false, 2000),
    mineAndNew: held(SELF, false, NEW),
    given: held(SELF, false, 2000),
    another: "refused",
    gone: held(SELF, false, 2000),
    goneAndNew: held(SELF, false, NEW + 1024),
    alias: "refused",
    leftAlias: held(SELF, false, firstEpochOf(AT))
  }],
  ["to pass it to another node", { _tag: "Pass", to: OTHER, epoch: 7 }, {
    nobody: "nothing",
    mine: held(OTHER, false, 11),
    mineAndNew: held(OTHER, false, NEW + 1),
    given: "nothing",
    another: "nothing",
    gone: "nothing",
    goneAndNew: "nothing",
    alias: "nothing",
    leftAlias: "nothing"
  }],
  ["to release it", { _tag: "Pass", to: "", epoch: 12 }, {
    nobody: "nothing",
    mine: held("", false, 12),
    mineAndNew: held("", false, NEW),
    given: "nothing",
    another: "nothing",
    gone: "nothing",
    goneAndNew: "nothing",
    alias: "nothing",
    leftAlias: "nothing"
  }],
  ["to end it", { _tag: "Free" }, {
    nobody: "nothing",
    mine: "removed",
    mineAndNew: "removed",
    given: "removed",
    another: "refused",
    gone: "removed",
    goneAndNew: "removed",
    alias: "nothing",
    leftAlias: "nothing"
  }],
  ["to make it an alias of this node's process", { _tag: "Alias", of: "Things\nmine" }, {
    nobody: aliasOf("Things\nmine"),
    mine: "refused",
    mineAndNew: "refused",
    given: "refused",
    another: "refused",
    gone: "refused",
    goneAndNew: "refused",
    alias: "refused",
    leftAlias: aliasOf("Things\nmine")
  }],
  ["to make it an alias of another node's process", { _tag: "Alias", of: "Things\nthere" }, {
    nobody: aliasOf("Things\nthere"),
    mine: "refused",
    mineAndNew: "refused",
    given: "refused",
    another: "refused",
    gone: "refused",
    goneAndNew: "refused",
    alias: "nothing",
    leftAlias: aliasOf("Things\nthere")
  }],
  ["to remove it as an alias", { _tag: "Unalias", of: "Things\nthere" }, {
    nobody: "nothing",
    mine: "nothing",
    mineAndNew: "nothing",
    given: "nothing",
    another: "nothing",
    gone: "nothing",
    goneAndNew: "nothing",
    alias: "removed",
    leftAlias: "nothing"
  }]
]

/** Conditions that a transaction compares, besides that the record is unchanged. */
const conditions = (of: NamePlan): ReadonlyArray<string> =>
  of._tag === "Write"
    ? of.when.map((compare) =>
      compare.key === layout.name(NAME) && "modRevision" in compare
        ? `same as at ${compare.modRevision}`
        : compare.key === layout.ended && "modRevision" in compare
        ? `nothing ended ${compare.is === "<" ? "from" : "?"} ${compare.modRevision} on`
        : `no ${compare.key}${"createRevision" in compare && compare.createRevision === 0 ? "" : "?"}`
    )
    : []

describe("the transaction that changes the owner of a name", () => {
  for (const [what, wish, expected] of table) {
    for (const [kind, record] of Object.entries(records)) {
      it(`has the outcome that the name's status allows (change: ${what}, status: ${kind})`, () => {
        assert.deepStrictEqual(outcomeOf(plan(record, wish)), expected[kind as Kind])
      })
    }
  }

  it("is conditional on the known value, or on its absence", () => {
    const start: NameRequest = { _tag: "Hold", epoch: 5, isNew: true }
    const name = layout.name(NAME)
    assert.deepStrictEqual(conditions(plan(undefined, start)), [`no ${name}`])
    assert.deepStrictEqual(conditions(plan(held(""), start)), ["same as at 70"])
    assert.deepStrictEqual(conditions(plan(held(GONE), start)), ["same as at 70", `no ${layout.member(GONE)}`])
    const left = ["same as at 70", `no ${layout.name("Things\nended")}`]
    assert.deepStrictEqual(conditions(plan(records.leftAlias, start)), left)
    for (const wish of table.map(([, one]) => one)) {
      for (const record of Object.values(records)) {
        const made = plan(record, wish)
        if (made._tag !== "Write") continue
        const first = record === undefined ? `no ${name}` : "same as at 70"
        assert.strictEqual(conditions(made)[0], first, JSON.stringify([wish, record]))
      }
    }
  })

  it("requires that no process was deleted meanwhile if its epoch is too low", () => {
    const low = plan(undefined, { _tag: "Hold", epoch: firstEpochOf(3) + 1, isNew: false })
    assert.deepStrictEqual(conditions(low).slice(1), ["nothing ended from 4 on"])
  })

  it("records each deletion, since nodes of 0.1 derive their epochs from that", () => {
    const end = plan(held(SELF), { _tag: "Free" })
    assert.deepInclude(end._tag === "Write" ? end.then : [], { put: layout.ended, value: "" })
  })

  it("only compares a value that is already correct, and doesn't write it", () => {
    const again = plan(held(SELF), { _tag: "Hold", epoch: 10, isNew: false })
    assert.deepStrictEqual(again._tag === "Write" && again.then, [])
    assert.deepStrictEqual(conditions(again), ["same as at 70"])
  })

  it("is refused, with the holder's record, if another live node holds the name", () => {
    const refused = plan(held(OTHER), { _tag: "Hold", epoch: 5, isNew: true })
    assert.deepStrictEqual(refused, { _tag: "Refused", by: held(OTHER) })
  })
})

it.each([[1, 2 ** 20], [4_700_000, 4_700_000 * 2 ** 20], [2 ** 23 + 1, 2 ** 43 + 8192], [1e12, 8_200_727_373_545_472]])(
  "the first epoch is derived from the store's revision (revision %i gives epoch %i)",
  (revision, epoch) => {
    assert.strictEqual(firstEpochOf(revision), epoch)
    assert.deepStrictEqual([epoch - 1, epoch, epoch + 8191].map(revisionOfEpoch), [revision - 1, revision, revision])
  }
)

const STEPS = 400
const SEEDS = 150

/** A random step: a node sends a request, or hears of a change. */
const step = (etcd: Etcd, node: ModelNode, random: () => number): void => {
  const dice = Math.floor(random() * 16)
  if (dice < 5) return node.hear(1 + Math.floor(random() * 4))
  if (dice === 5) return void (random() < 0.5 ? node.lose() : node.join())
  if (dice < 9) return void node.send(random() < 0.15)
  if (dice === 9) return node.crashAndRestart(random)
  node.ask(random, random() < 0.5 ? 1 : firstEpochOf(etcd.revision) + 1)
}

const play = (seed: number): Etcd => {
  const random = randomOf(seed)
  const etcd = new Etcd(["a", "b", "c"], ["x", "y"], [1, 2 ** 23 - 20, 1e12][seed % 3]!)
  for (let at = 0; at < STEPS; at++) {
    step(etcd, etcd.nodes[Math.floor(random() * etcd.nodes.length)]!, random)
    for (const name of etcd.names) {
      const runners = etcd.nodes.filter((node) => node.runs.has(name)).map(({ section }) => section)
      assert.isAtMost(runners.length, 1, `seed ${seed}, step ${at}: ${name} runs on ${runners.join(" and ")}`)
    }
  }
  return etcd
}

/** Starts whose epoch is not above all earlier ones of the name. */
const wentBack = (starts: ReadonlyArray<Started>): ReadonlyArray<Started> =>
  starts.filter(({ before, epoch }) => epoch <= before)

describe("random histories of three nodes with late updates", () => {
  it("never run a process twice, and each start has a higher epoch than all before", () => {
    const seen = { starts: 0, takeovers: 0, ends: 0, refused: 0, answersLost: 0 }
    for (let seed = 1; seed <= SEEDS; seed++) {
      const etcd = play(seed)
      assert.deepStrictEqual(wentBack(etcd.starts), [], `seed ${seed}`)
      for (const key of Object.keys(seen) as Array<keyof typeof seen>) seen[key] += etcd.seen[key]
    }
    // a history in which nothing happens would keep every promise
    for (const [what, times] of Object.entries(seen)) assert.isAbove(times, SEEDS / 4, what)
  })

  it("end in a state in which a rejoining node can acquire exactly the names that no live node holds", () => {
    let [taken, refused] = [0, 0]
    for (let seed = 1; seed <= SEEDS; seed++) {
      const etcd = play(seed)
      const asking = etcd.nodes[0]!
      asking.lose()
      asking.join()
      for (const name of etcd.names) {
        const record = asking.recordOf(name)
        if (record?._tag === "Alias") continue
        const isHeld = record !== undefined &&
          etcd.nodes.some((one) => one !== asking && one.isStanding && one.section === record.holder)
        const outcome = asking.settle(name, { _tag: "Hold", epoch: 1, isNew: true })
        assert.strictEqual(outcome, isHeld ? "refused" : "done", `seed ${seed}: ${JSON.stringify(record)}`)
        if (isHeld) refused++
        else taken++
      }
    }
    assert.isAbove(taken, SEEDS / 4)
    assert.isAbove(refused, SEEDS / 4)
  })
})

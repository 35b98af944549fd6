// An operator sees on any node which sends wait, and whether going back to an earlier release is safe.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { Membership, type NameStore } from "@sworm/sworm"
import { goingBack } from "../../../adapters/observe/goingBack.ts"
import { obstacles } from "../../../adapters/observe/obstacles.ts"
import { type Inside, lookInside } from "../../../src/inspection/inside.ts"
import { backends, Tellers } from "./tellers.ts"

const [ADA, BO] = ["ada@a", "bo@b"]

const inside = async <A>({ cluster }: Tellers, id: string, use: (inside: Inside) => Effect.Effect<A>): Promise<A> => {
  // answers are cached for a moment
  await cluster.pass(1000)
  return cluster.get(id, () => Effect.flatMap(Membership.Membership, (membership) => use(lookInside(membership)!)))
}

const waiting = async (bank: Tellers, id: string): Promise<string> => {
  const conditions = await inside(bank, id, ({ conditionsWithProblems }) => conditionsWithProblems)
  return obstacles(conditions.flatMap((one) => "error" in one ? [] : [one])).map(({ text }) => text).join("|")
}

const verdict = async (bank: Tellers, id: string): Promise<string> =>
  goingBack(await inside(bank, id, ({ marked }) => marked)).map(({ text }) => text).join("|")

describe.each(backends)("on %s, another node", (backend) => {
  it("lists the sends that wait, up to a limit, and reports them until they are gone", async () => {
    const bank = await new Tellers(backend).open(["a", "b", "c"], ADA, BO)
    assert.match(await verdict(bank, "c"), /is safe now: no process of "Bank"/)
    await bank.do("c", BO, `>${ADA} +first`)
    await bank.do("c", ADA, `>${BO} sleep 20000`, ...Array.from({ length: 59 }, () => `>${BO} +later`))
    const { sends } = (await inside(bank, "c", ({ details }) => details("Bank", ADA)))!
    assert.deepStrictEqual([sends?.pending, sends?.oldest.length], [60, 50])
    assert.deepStrictEqual(sends?.firstSenders, [{ sworm: "Bank", name: BO }])
    assert.deepInclude(sends?.oldest[1], {
      name: BO,
      message: "Do",
      why: "it follows an earlier send to this receiver"
    })
    assert.strictEqual(await waiting(bank, "c"), "")
    assert.match(await verdict(bank, "c"), /is not safe now: ".*" of "Bank" and at least 1 more have sends/)

    await bank.cluster.pass(8000)
    assert.match(
      await waiting(bank, "c"),
      /^The send "Do" of "ada@a" of "Bank" to "bo@b" of "Bank" has been pending for 1\d s: .*Timeout.*\(and 59 more/
    )
    await bank.cluster.pass(60_000)
    assert.strictEqual(await waiting(bank, "c"), "")
    assert.match(await verdict(bank, "c"), /is safe now/)
  })
})

describe("going back", () => {
  /** Returns a cluster that has just begun on these records; no node wakes their names. */
  const withRecords = async (
    records: (plain: NameStore.StoredName, marked: NameStore.StoredName) => Array<NameStore.StoredName>
  ): Promise<Tellers> => {
    const bank = await new Tellers("gossip").open(["a"], ADA, "plain")
    await bank.do("a", ADA, `>${ADA} +own`)
    const [plain, marked] = await Effect.runPromise(bank.stores.names.read("Bank", ["plain", ADA]))
    await bank.cluster.pass(60_000)
    assert.match(await verdict(bank, "a"), /is safe now/)
    // the search for due names has passed their time
    await Effect.runPromise(bank.stores.names.write(records(plain!, marked!).map((one) => ({ ...one, revision: 1 }))))
    return bank
  }
  const due = (plain: NameStore.StoredName, length: number): Array<NameStore.StoredName> =>
    Array.from({ length }, (_, at) => ({ ...plain, name: `due ${at}`, dueMs: 0 }))

  it("is not safe while only the store has a marked name, also behind other due ones", async () => {
    const bank = await withRecords((plain, marked) => [...due(plain, 600), { ...marked, name: "stored" }])
    assert.isFalse(bank.cluster.isRegistered("a", "stored"))
    assert.match(await verdict(bank, "a"), /is not safe now: "stored" of "Bank" has sends/)
  })

  it("is in doubt if too many names are due, or the store is away", async () => {
    const bank = await withRecords((plain) => due(plain, 10_001))
    assert.match(await verdict(bank, "a"), /may not be safe: .*more than 10000 of its names are due/)
    bank.stores.cut.add("a")
    assert.match(await verdict(bank, "a"), /may not be safe: .*the store of names failed/)
  })
})

describe("a process that has called stop", () => {
  it("is shown as ending while its send is pending", async () => {
    const bank = await new Tellers("gossip").open(["a", "b"], ADA, BO)
    await bank.do("a", ADA, `>${BO} wait door`, "stop")
    assert.isTrue((await inside(bank, "b", ({ details }) => details("Bank", ADA)))?.sends?.isEnding)
  })
})

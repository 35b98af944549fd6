// An operator sees on any node which sends wait.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { Membership } from "@sworm/sworm"
import { conditionsOf, obstaclesInReports } from "../../../../adapters/observe/conditions.ts"
import { type NodeInternals, nodeInternalsOf } from "../../../../src/services/inspection/nodeInternals.ts"
import { variants } from "../../../support/variants.ts"
import { backends, Tellers } from "./tellers.ts"

const [ADA, BO] = ["ada@a", "bo@b"]

const inside = async <A>(
  { cluster }: Tellers,
  id: string,
  use: (inside: NodeInternals) => Effect.Effect<A>
): Promise<A> => {
  // answers are cached for a moment
  await cluster.pass(1000)
  return cluster.get(id, () => Effect.flatMap(Membership.Membership, (membership) => use(nodeInternalsOf(membership)!)))
}

const waiting = async (bank: Tellers, id: string): Promise<string> => {
  const conditions = await inside(bank, id, ({ conditionsWithProblems }) => conditionsWithProblems)
  return conditionsOf(obstaclesInReports(conditions)).map(({ text }) => text).join("|")
}

describe.each(variants(backends))("on %s, inspecting a sender from another node", (backend) => {
  it("lists the pending sends, up to a limit, and reports them until they are gone", async () => {
    const bank = await new Tellers(backend).open(["a", "b", "c"], ADA, BO)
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

    await bank.cluster.pass(8000)
    assert.match(
      await waiting(bank, "c"),
      /^The send "Do" of "ada@a" of "Bank" to "bo@b" of "Bank" has been pending for 1\d s: .*Timeout.*\(and 59 more/
    )
    await bank.cluster.pass(60_000)
    assert.strictEqual(await waiting(bank, "c"), "")
  })
})

describe("a process that has called stop", () => {
  it("is shown as ending while its send is pending", async () => {
    const bank = await new Tellers("gossip").open(["a", "b"], ADA, BO)
    await bank.do("a", ADA, `>${BO} wait door`, "stop")
    assert.isTrue((await inside(bank, "b", ({ details }) => details("Bank", ADA)))?.sends?.isEnding)
  })
})

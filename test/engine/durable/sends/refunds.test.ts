// A change that `returned` makes cancels the deletion that would discard it.
import { describe, expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { textOf } from "../../process/turns/accounts.ts"
import { Account, ADA, backends, BO, CY, openAlone, Tellers } from "./tellers.ts"

const SEND = `>${BO} sleep 2500;fail`
const REFUND = "Failed: sleep 2500;fail"

const exists = (bank: Tellers): Promise<boolean> => bank.cluster.get("a", (names) => names.exists(ADA))

describe.each(backends)("on %s, a refund", (backend) => {
  it.each([["stop", {}], ["die", { restart: "temporary" }]] as const)(
    "resumes a process after the step %s, with its run and its timers",
    async (step, options) => {
      const runs = { current: 0 }
      const run = ({ name }: { readonly name: string }) =>
        name !== ADA ? Effect.void : Effect.acquireUseRelease(
          Effect.sync(() => runs.current++),
          () => Effect.never,
          () => Effect.sync(() => runs.current--)
        )
      const bank = await new Tellers(backend, 1, { run }).open(["a"], BO)
      await bank.cluster.get("a", (names) => names.register(ADA, Account, {}, options))
      await bank.done("a", ADA, SEND, "after 1000 +timer")
      await bank.do("a", ADA, step)
      await bank.warns("a", `"${ADA}" of "Bank" is not deleted, because its send "Do" to "${BO}"`)
      await bank.begins("+timer")
      expect([await bank.lines("a", ADA), runs.current]).toEqual([[REFUND, "timer"], 1])
      await bank.restart("a")
      await bank.cluster.pass(15_000)
      expect([await bank.lines("a", ADA), bank.told("SendsDropped")]).toEqual([[REFUND, "timer"], 0])
    }
  )

  it("fails an unregister, but not the next one", async () => {
    const bank = await new Tellers(backend).open(["a", "b"], ADA, BO)
    await bank.done("a", ADA, SEND)
    const unregister = () => bank.cluster.ask("b", (names) => names.unregister(ADA))
    expect(textOf(await unregister())).toMatch(/has come back meanwhile, and returned has changed its state/)
    expect(await bank.lines("a", ADA)).toEqual([REFUND])
    await unregister()
    expect(await exists(bank)).toBe(false)
  })

  it("fails every waiting unregister, even after a failover", async () => {
    const bank = await new Tellers(backend).open(["a", "b", "c"], ADA, BO)
    await bank.done("a", ADA, `>${BO} wait door;fail`)
    const waiting = ["b", "c"].map((node) => bank.cluster.begin(node, (names) => names.unregister(ADA)))
    await bank.cluster.pass(100)
    bank.cluster.world.crash("a")
    bank.opened.add("door")
    for (const unregister of waiting) expect(textOf(await bank.cluster.ended(unregister))).toContain("has come back")
    expect(await bank.lines("b", ADA)).toEqual(["Failed: wait door;fail"])
  })
})

it("If returned changes the state and stops, a waiting unregister finds the process deleted", async () => {
  const bank = await openAlone()
  bank.onReturn = () => ["+refund", "stop"]
  await bank.done("a", ADA, SEND)
  expect(textOf(await bank.cluster.ask("a", (names) => names.unregister(ADA)))).toContain("NotRegistered")
  expect([await exists(bank), bank.cluster.world.nodes.get("a")!.machine.warnings.join()])
    .toEqual([false, expect.not.stringContaining("is not deleted")])
})

it("A refund starts an expired lease over", async () => {
  const bank = await new Tellers("gossip").open(["a"], BO)
  await bank.cluster.get("a", (names) => names.register(ADA, Account, {}, { lease: 2000 }))
  await bank.done("a", ADA, SEND)
  await bank.warns("a", "is not deleted")
  await bank.cluster.pass(1000)
  expect(await bank.lines("a", ADA)).toEqual([REFUND])
  await bank.until("it has expired", () => !bank.cluster.isRegistered("a", ADA))
})

it.each<[string, ReadonlyArray<string>, boolean, number]>([
  ["changes the state in place", ["!refund"], true, 0],
  ["sets a timer", ["after 60000 +later"], true, 0],
  ["changes nothing", [], false, 0],
  ["changes the state and stops", ["+refund", "stop"], false, 0],
  ["changes the state and sends", ["+refund", `>>${CY} +refund`], false, 1]
])("If returned %s, the stopped process remains: %j, %s", async (_, steps, remains, reports) => {
  const bank = await openAlone()
  bank.onReturn = () => steps
  await bank.done("a", ADA, `>${BO} fail`, "stop")
  await bank.cluster.pass(5000)
  expect([await exists(bank), bank.told("SendsDropped")]).toEqual([remains, reports])
})

// Nightly only.
// A process that can't restart still does the work on its sends that needs no handler.
import { assert, describe, it } from "@effect/vitest"
import { Account, ADA, backends, BO, openBank, type Tellers } from "./tellers.ts"

/** Crashes a process after a change, and lets all its restarts fail. */
const pause = async (bank: Tellers, name: string): Promise<void> => {
  bank.refusesStates = true
  await bank.do("a", name, "!crashed", `>${BO} +crashed`, "die")
  await bank.until("it pauses", () => bank.told("GivenUp") > 0)
}

const unregister = (bank: Tellers, name: string) => bank.cluster.get("a", (names) => names.unregister(name))

describe.each(backends)("on %s", (backend) => {
  it.each([[ADA, ADA], [ADA, BO], [BO, ADA], [BO, BO]])(
    "a sender or receiver can be deleted while one of them is paused after crashes (paused: %s, deleted: %s)",
    async (paused, deleted) => {
      const bank = await openBank(backend)
      await bank.done("a", ADA, "+kept", `>${BO} +kept`)
      await bank.begins("+kept", 2)
      await pause(bank, paused)
      await unregister(bank, deleted)

      bank.refusesStates = false
      await bank.restart("a", "b")
      await bank.cluster.get("a", (names) => names.register(deleted, Account, {}))
      const other = deleted === ADA ? BO : ADA
      await bank.settled([other])
      assert.deepStrictEqual(await bank.lines("a", deleted), [])
      assert.deepStrictEqual(await bank.lines("a", other), ["kept"])
    }
  )

  it("a sender that is paused after crashes delivers its sends once, and handles a returned send after its restart", async () => {
    const bank = await openBank(backend)
    await bank.done("a", ADA, `>${BO} wait door;+1`)
    await bank.begins("wait door")
    await bank.done("a", ADA, `>${BO} +2`, `>${BO} fail`)
    await pause(bank, ADA)
    bank.opened.add("door")
    await bank.begins("fail")
    assert.deepStrictEqual(await bank.lines("a", BO), ["1", "2"])
    assert.strictEqual((await bank.cluster.ask("a", (names) => names.unregister(ADA)))._tag, "Failure")

    bank.refusesStates = false
    await bank.settled()
    assert.deepStrictEqual([await bank.lines("a", ADA), await bank.lines("a", BO)], [["Failed: fail"], ["1", "2"]])
  })
})

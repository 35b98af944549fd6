// A send with `start` waits for the deletion of a stopping receiver, unless that would deadlock.
import { assert, describe, it } from "@effect/vitest"
import * as Rules from "../../../../src/durable/sends/rules.ts"
import { receiptFormat } from "../../../../src/durable/sends/codec.ts"
import { variants } from "../../../support/variants.ts"
import { ADA, BO, CY, openAlone, Tellers } from "./tellers.ts"

/** Lets each process take its step and stop, all at the same time, and waits until all are deleted. */
const stopTogether = async (steps: Readonly<Record<string, string>>): Promise<Tellers> => {
  const names = Object.keys(steps)
  const bank = await new Tellers("gossip").open(["a", "b"], ...names)
  bank.onReturn = () => []
  for (const name of names) await bank.done("a", name, `after 1 wait door;${steps[name]};stop`)
  await bank.begins("wait door", names.length)
  bank.opened.add("door")
  await bank.until("all have stopped", () => bank.told("Stopped") >= names.length, 120_000)
  return bank
}

describe("stopping processes whose sends have the `start` option", () => {
  it("deliver all their sends if they send to each other in a chain", async () => {
    const bank = await stopTogether({ [ADA]: `>>${BO} +1`, [BO]: `>>${CY} +1`, [CY]: ">>last sleep 3000" })
    assert.deepStrictEqual([bank.count("+1"), bank.told("SendReturned")], [2, 0])
  })

  it.each(variants([1, 2, 3]))(
    "don't deadlock if %i of them send in a cycle, and a send from outside the cycle is delivered",
    async (size) => {
      const names = [ADA, BO, CY].slice(0, size)
      const cycle = Object.fromEntries(names.map((name, at) => [name, `>>${names[(at + 1) % size]} +1`]))
      const bank = await stopTogether({ ...cycle, outsider: `>>${ADA} +outside` })
      assert.isAbove(bank.told("SendReturned"), 0)
      assert.deepStrictEqual([bank.count("+1") + bank.told("SendReturned"), bank.count("+outside")], [size, 1])
    }
  )

  it("don't deadlock if they send in a cycle that includes a full outbox", async () => {
    const bank = await new Tellers("gossip").open(["a"], ADA, BO, CY)
    await bank.done("a", CY, `after 1 wait door;${Rules.MAX_PENDING_SENDS}* >>${ADA} sleep 0`)
    await bank.begins("wait door")
    await bank.done("a", BO, `>${CY} >${ADA} +1`, "stop")
    await bank.done("a", ADA, `>>${BO} +last`, "stop")
    bank.opened.add("door")
    await bank.until("the last send has arrived", () => bank.count("+last") === 1, 300_000)
    assert.match(bank.details("SendReturned").join(), /in a circle/)
  })
})

it("one send can stop a receiver, and the turn's next send with the `start` option starts a new process with that name", async () => {
  const bank = await openAlone()
  await bank.done("a", ADA, `>${BO} +old`, `>${BO} stop`, `>>${BO} +new`)
  await bank.settled()
  assert.deepStrictEqual(await bank.lines("a", BO), ["new"])
})

describe("the list of waiting processes that a receipt carries to detect deadlocks", () => {
  it("survives its encoding, and counts as a cycle if it is missing", () => {
    const obstacle = { _tag: "Ending", wait: Rules.waitOfDeletion("receiver", []) } as const
    assert.deepStrictEqual(receiptFormat.encode({ handled: 0, obstacle }), [0, [5, [0, ["receiver"]]]])
    assert.isTrue(Rules.mayWaitForSender(undefined, "sender"))
  })

  it("has a maximum length, at which it is treated as a cycle", () => {
    let wait = Rules.NO_WAIT
    for (let length = 1; length < 2 * Rules.MAX_WAITING_ENDS; length++) {
      wait = Rules.waitOfDeletion(`${length}`, [Rules.NO_WAIT, wait])
      assert.strictEqual(Rules.mayWaitForSender(wait, "sender"), length >= Rules.MAX_WAITING_ENDS)
    }
    assert.lengthOf(wait.ends, Rules.MAX_WAITING_ENDS)
  })
})

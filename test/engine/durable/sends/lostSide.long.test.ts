// An idle copy, which writes nothing, after the other side of a split has stored work and was lost.
import { assert, describe, it } from "@effect/vitest"
import { Account, ADA, CY, Tellers } from "./tellers.ts"

const BO = "bo@a"

const split = async (): Promise<Tellers> => {
  const bank = await new Tellers("gossip").open(["a", "b"], ADA, BO)
  await bank.done("a", ADA, "+before")
  // the first audit takes that call for a use
  await bank.cluster.pass(35_000)
  await bank.cluster.part(["a"], ["b"])
  await bank.until("b runs both accounts", () => bank.cluster.running("b").length === 2)
  return bank
}

describe("an idle instance whose counterpart on the other side of a partition is lost", () => {
  it("delivers the sends that the lost instance has stored", async () => {
    const bank = await split()
    await bank.done("b", ADA, `>${BO} wait door;+paid`)
    await bank.begins("wait door")
    bank.cluster.world.crash("b")
    bank.opened.add("door")
    await bank.settled([ADA, BO], 300_000)
    assert.deepStrictEqual(await bank.lines("a", BO), ["paid"])
  })

  it("fires the timers that the lost instance has stored", async () => {
    const bank = await split()
    await bank.done("b", ADA, "after 20000 +rang")
    bank.cluster.world.crash("b")
    await bank.until("the timer has fired", () => bank.count("+rang") > 0, 300_000)
    await bank.until("its turn is stored", () => new TextDecoder().decode(bank.snapshot(ADA)).includes("rang"))
    assert.deepStrictEqual(await bank.lines("a", ADA), ["before", "rang"])
  })

  it("loads the newer state even if it only gets reads", async () => {
    const bank = await split()
    await bank.done("b", ADA, "+there")
    bank.cluster.world.crash("b")
    const sinceMs = bank.cluster.nowMs
    while ((await bank.lines("a", ADA)).length === 1 && bank.cluster.nowMs < sinceMs + 90_000) {
      await bank.cluster.pass(5000)
    }
    assert.deepStrictEqual(await bank.lines("a", ADA), ["before", "there"])
  })

  it("loads the newer state without a message once the lost node has restarted", async () => {
    const bank = await split()
    await bank.done("b", ADA, "+there")
    const epoch = bank.cluster.epoch("b", ADA)!
    bank.cluster.world.crash("b")
    bank.cluster.world.network.heal()
    await bank.cluster.form("b")
    await bank.until("its epoch is above the rival's", () => bank.cluster.epoch("a", ADA)! > epoch)
    await bank.cluster.pass(1000)
    assert.deepStrictEqual(await bank.lines("a", ADA), ["before", "there"])
  })

  it("stops if the lost instance has deleted the process", async () => {
    const bank = await split()
    await bank.cluster.get("b", (accounts) => accounts.unregister(ADA))
    bank.cluster.world.crash("b")
    await bank.until("it has ended", () => !bank.cluster.isRegistered("a", ADA))
  })
})

it("two idle instances of a process on the two sides of a partition fall asleep without a restart", async () => {
  const bank = await new Tellers("gossip").open(["a", "b"], CY)
  await bank.cluster.get("a", (accounts) => accounts.client(Account, CY).Do({ steps: ["+before"] }))
  await bank.cluster.pass(35_000)
  await bank.cluster.part(["a"], ["b"])
  await bank.until("both run it", () => bank.cluster.running().length === 2)
  const starts = bank.told("Started")
  await bank.until("both have fallen asleep", () => bank.cluster.running().length === 0, 200_000)
  assert.strictEqual(bank.told("Started"), starts)
  for (const id of ["a", "b"]) assert.deepStrictEqual(await bank.lines(id, CY), ["before"])
})

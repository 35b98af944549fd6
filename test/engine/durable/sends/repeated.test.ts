// A delivery may be repeated, by a later copy of its sender, an outdated one or the network, and changes nothing again.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { SwormError } from "@sworm/sworm"
import { Deliver, IsDone, TakeBack } from "../../../../src/messaging/calls/storedSendMessages.ts"
import type { Proof, SendBatch, StoredSend } from "../../../../src/durable/sends/rules.ts"
import { Account, ADA, BO, CY, openAlone, openBank, Tellers } from "./tellers.ts"

const deliveryOf = (send: StoredSend, proof?: Proof): SendBatch => {
  const { series, name, type } = send
  return { from: { sworm: "Bank", name: ADA }, series, to: name, name, type, sends: [send], proof, isLastTry: false }
}

const storeFailure = (detail: string) =>
  Effect.fail(new SwormError.SnapshotStoreError({ detail })) as Effect.Effect<never>

/** Sends, and waits until the receiver has stored that. The sender stores its receipt only seconds later. */
const delivered = async (bank: Tellers, step: string): Promise<StoredSend> => {
  await bank.done("a", ADA, step)
  await bank.cluster.until("it is handled", () => bank.ledger(BO).senders.length > 0)
  return bank.ledger(ADA).pending.at(-1)!
}

/** Delays the writes of these snapshots. */
const holdWrites = (bank: Tellers, isHeld: (name: string) => boolean): void => {
  bank.onWrite = ({ name, store }, apply) =>
    Effect.andThen(
      Effect.whileLoop({
        while: () => store === "snapshots" && isHeld(name),
        body: () => Effect.sleep(100),
        step() {}
      }),
      apply
    )
}

describe("a send whose receipt is not stored", () => {
  it("is delivered again after the loss of all nodes, without a call, and is handled once", async () => {
    const bank = await openAlone()
    await delivered(bank, `>${BO} +credit`)
    await bank.restart("c")
    await bank.settled()
    assert.deepStrictEqual([bank.count("+credit"), await bank.lines("c", BO)], [1, ["credit"]])
  })

  it("is returned if it was rejected before the loss of all nodes", async () => {
    const bank = await openAlone()
    holdWrites(bank, (name) => name === ADA && bank.count("fail") > 0 && !bank.cluster.ids.has("c"))
    await delivered(bank, `>${BO} fail`)
    await bank.restart("c")
    await bank.settled()
    assert.deepStrictEqual([bank.count("fail"), await bank.lines("c", ADA)], [1, ["Failed: fail"]])
  })

  it("is remembered by its receiver as long as its sender can't store the receipt", async () => {
    const bank = await openAlone()
    await delivered(bank, `>${BO} +credit`)
    holdWrites(bank, (name) => name === ADA)
    await bank.cluster.always("it is on record", () => bank.ledger(BO).senders.length === 1, 15_000)
  })

  it("is not delivered again to another process that has taken the alias", async () => {
    const bank = await new Tellers("gossip").open(["a"], ADA, BO, CY)
    await bank.cluster.get("a", (names) => names.alias("robert", BO))
    await delivered(bank, ">robert +credit")
    await bank.cluster.get("a", (names) => Effect.andThen(names.unregister("robert"), names.alias("robert", CY)))
    assert.lengthOf(bank.ledger(ADA).pending, 1)
    await bank.restart("c")
    await bank.settled()
    const all = [await bank.lines("c", ADA), await bank.lines("c", BO), await bank.lines("c", CY)]
    assert.deepStrictEqual(all, [[], ["credit"], []])
  })

  it.each([
    ["is not handled again after a reset", false, []],
    ["is returned as OutcomeUnknown after a reset that lets its receiver end", true, ["OutcomeUnknown: +credit"]]
  ])("is never handled twice if its receiver is reset: it %s", async (_, isEnding, returned) => {
    const bank = await new Tellers("gossip").open(["a", "b"], ADA, BO)
    await delivered(bank, `>${BO} +credit`)
    // the sender can't store its receipt
    holdWrites(bank, (name) => name === ADA && !bank.cluster.ids.has("c"))
    if (isEnding) await bank.cluster.ask("b", (names) => names.unregister(BO))
    await bank.cluster.get("b", (names) => names.reset(BO, { dropState: true }))
    await bank.restart("c")
    await bank.settled([ADA])
    assert.deepStrictEqual([await bank.lines("c", ADA), await bank.lines("c", BO)], [returned, []])
  })

  it("is returned as OutcomeUnknown if its receiver was deleted by force", async () => {
    const bank = await openAlone()
    await delivered(bank, `>${BO} +credit`)
    await bank.restart("z")
    await bank.cluster.get("z", (names) => names.unregister(BO))
    await bank.cluster.form("c")
    await bank.settled([ADA])
    assert.deepStrictEqual(await bank.lines("c", ADA), ["OutcomeUnknown: +credit"])
  })
})

describe("a process that makes sends", () => {
  it("is reported once if it is deleted by force with a pending send, even if the store's response is lost", async () => {
    const bank = await openAlone()
    await delivered(bank, `>${BO} +credit`)
    await bank.restart("z")
    let losses = 2
    bank.onWrite = (_, apply) => losses-- > 0 ? Effect.andThen(apply, storeFailure("no answer")) : apply
    await bank.cluster.get("z", (names) => names.unregister(ADA))
    assert.strictEqual(bank.told("SendsDropped"), 1)
  })

  it("stores a send only once its record marks the process as having pending sends", async () => {
    const bank = await openAlone()
    await bank.done("a", ADA, "+opened")
    bank.onWrite = ({ hasRecord }, apply) => hasRecord ? storeFailure("a constraint") : apply
    await bank.do("a", ADA, `>${BO} +credit`)
    assert.deepStrictEqual([bank.ledger(ADA).pending, bank.count("+credit")], [[], 0])
  })

  it("retries a delivery only after a conditional write has shown that its instance is current", async () => {
    const bank = await openAlone()
    let isHeld = true
    holdWrites(bank, (name) => isHeld && name === ADA && bank.count("die") > 0)
    await bank.done("a", ADA, `>${BO} die`)
    await bank.begins("die")
    await bank.cluster.always("it is not repeated", () => bank.count("die") === 1, 3000)
    isHeld = false
    await bank.begins("die", 2)
  })

  it("tells a receiver that another instance's send is finished only after a conditional write has succeeded", async () => {
    const bank = await openAlone()
    await bank.done("a", ADA, "+opened")
    const ask = () => bank.internal("a", ADA, IsDone, { series: "other", number: 1, to: { sworm: "Bank", name: BO } })
    // the first question begins the ledger, which is a write of its own
    await ask()
    const before = bank.writes
    const isDone = await ask()
    assert.deepStrictEqual([isDone, bank.writes - before], [true, 1])
  })

  it("doesn't accept a returned send that is addressed to another instance", async () => {
    const bank = await openAlone()
    await bank.done("a", ADA, `>${BO} wait door`)
    const { series, number } = bank.ledger(ADA).pending[0]!
    const refusal = { reason: "NotRegistered", detail: "" } as const
    const why = await bank.internal("a", ADA, TakeBack, { series, number, refusal, copy: `${series}@0` })
    assert.deepStrictEqual([why, await bank.lines("a", ADA)], ["another copy of the sender has it", []])
  })

  it("reuses no sequence number after a restore from a backup, even if the clock has gone back", async () => {
    const bank = await openAlone()
    await bank.done("a", ADA, `>${BO} +1`)
    await bank.settled()
    const backup = bank.snapshot(ADA)!
    await delivered(bank, `>${BO} +2`)
    bank.cluster.world.crash("a")
    Effect.runSync(bank.stores.snapshots.put("Bank", ADA, backup))
    bank.cluster.start("c")
    bank.cluster.world.nodes.get("c")!.machine.jump(-60_000)
    await bank.cluster.together()
    await bank.done("c", ADA, `>${BO} +3`)
    await bank.settled([ADA])
    assert.deepStrictEqual(await bank.lines("c", BO), ["1", "2", "3"])
  })

  it("reuses no sequence number when its state is dropped, or its name is registered again", async () => {
    const bank = await openAlone()
    const goBack = () => bank.cluster.world.nodes.get("a")!.machine.jump(-60_000)
    await delivered(bank, `>${BO} +1`)
    await bank.cluster.get("a", (names) => names.reset(ADA, { dropState: true }))
    goBack()
    await bank.done("a", ADA, `>${BO} +2`)
    await bank.cluster.get("a", (names) => Effect.andThen(names.unregister(ADA), names.register(ADA, Account, {})))
    goBack()
    await bank.done("a", ADA, `>${BO} +3`)
    await bank.settled()
    assert.deepStrictEqual(await bank.lines("a", BO), ["1", "2", "3"])
  })
})

describe("a receiver of sends", () => {
  it("drops its record of a finished sender, and still ignores a late duplicate", async () => {
    const bank = await openAlone()
    const send = await delivered(bank, `>${BO} +credit`)
    await bank.settled()
    const { obstacle } = await bank.internal("a", BO, Deliver, deliveryOf(send))
    assert(obstacle?._tag === "Doubted")
    const again = await bank.internal("a", BO, Deliver, deliveryOf(send, { ...obstacle.proof, ticket: undefined }))
    assert.deepStrictEqual([again.obstacle?._tag, await bank.lines("a", BO)], ["Doubted", ["credit"]])
  })

  it("that has the wrong process type rejects a send only after a conditional write has succeeded", async () => {
    const bank = await openAlone()
    const send = await delivered(bank, `>${BO} +credit`)
    const before = bank.writes
    const { obstacle } = await bank.internal("a", BO, Deliver, deliveryOf({ ...send, series: "other", type: "Shop" }))
    const refusal = { reason: "NotRegistered", detail: 'it is a "Account", not a "Shop"' } as const
    assert.deepStrictEqual([obstacle, bank.writes - before], [{ _tag: "Refused", refusal }, 1])
  })
})

describe("a release that can't decode a pending send", () => {
  it("keeps it and later sends pending until a release can decode it", async () => {
    const bank = await openBank("gossip", { releases: { b: "otherPayload" } })
    await bank.done("a", ADA, `>${BO} +1`, `>${BO} +2`)
    await bank.warns("a", "can't read the send")
    await bank.cluster.leave("b")
    await bank.settled([ADA])
    assert.deepStrictEqual([await bank.lines("a", BO), await bank.lines("a", ADA)], [["1", "2"], []])
  })

  it("doesn't pass it to `returned`, and keeps it for a release that can decode it", async () => {
    const bank = await new Tellers("gossip", 1, { releases: { c: "otherPayload" } }).open(["a"], ADA)
    bank.onReturn = () => ["die"]
    await bank.done("a", ADA, ">nobody +1")
    await bank.restart("c")
    bank.onReturn = (line) => [`+${line}`]
    await bank.warns("c", "whose returned can read it")
    await bank.restart("d")
    await bank.settled([ADA])
    assert.deepStrictEqual(await bank.lines("d", ADA), ["NotRegistered: +1"])
  })
})

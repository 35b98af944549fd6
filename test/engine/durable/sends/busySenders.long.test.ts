// The deletion of a receiver doesn't wait for the turns of its senders, and no send is delivered again because of that.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit } from "effect"
import { IsDone } from "../../../../src/messaging/calls/storedSendMessages.ts"
import { Account, ADA, type Backend, backends, Bank, BO, openAlone, openBank, type Tellers } from "./tellers.ts"

/** A deletion takes a few round trips. One that waits for a turn takes at least the 2 seconds of an attempt. */
const PROMPT_MS = 1000

/** Begins a turn of the sender that lasts until the door opens. */
const occupy = async (bank: Tellers, before: ReadonlyArray<string> = [], after: ReadonlyArray<string> = []) => {
  const steps = [...before, "wait door", ...after]
  const turn = bank.cluster.begin("a", (one) => one.client(Account, ADA, { timeout: 120_000 }).Do({ steps }))
  await bank.cluster.until("the turn has begun", () => bank.count("wait door") > 0)
  return turn
}

const deliver = async (bank: Tellers, steps = "+credit"): Promise<void> => {
  await bank.done("a", ADA, `>>${BO} ${steps}`)
  await bank.cluster.until("the receiver has stored the send", () => bank.ledger(BO).senders.length > 0)
}

const unregisterPromptly = async (bank: Tellers): Promise<void> => {
  const sinceMs = bank.cluster.nowMs
  await bank.cluster.get("a", (one) => one.unregister(BO))
  assert.isBelow(bank.cluster.nowMs - sinceMs, PROMPT_MS)
}

/** Defines the step `code remove`, which unregisters the receiver. Returns its outcomes. */
const removing = (bank: Tellers, how: (remove: Effect.Effect<void>) => Effect.Effect<unknown> = (remove) => remove) => {
  const outcomes: Array<{ readonly text: string; readonly tookMs: number }> = []
  const remove = Effect.gen(function* () {
    const sinceMs = bank.cluster.nowMs
    const removed = (yield* Bank).unregister(BO)
    const text = yield* Effect.match(removed, { onSuccess: () => "deleted", onFailure: ({ message }) => message })
    outcomes.push({ text, tookMs: bank.cluster.nowMs - sinceMs })
  })
  bank.code.set("remove", () => how(remove as Effect.Effect<void>))
  return async () => {
    await bank.until("unregister has returned", () => outcomes.length > 0)
    return outcomes[0]!
  }
}

describe.each<Backend>(backends)("on %s, a sender that is busy in a long turn", (backend) => {
  it("stores a send's receipt without the changes of the unfinished turn, and keeps its timers and responses", async () => {
    const bank = await openBank(backend)
    const pay = () => bank.cluster.get("a", (one) => one.client(Account, ADA).Pay({ steps: ["+paid"] }))
    await pay()
    await bank.done("a", ADA, "after 20000 +timer")
    await deliver(bank)
    await occupy(bank, ["!in place", "+replaced", `>>${BO} +unstored`])
    await unregisterPromptly(bank)
    await bank.restart("a")
    await pay()
    await bank.begins("+timer")
    assert.deepStrictEqual(await bank.lines("a", ADA), ["paid", "timer"])
    assert.deepStrictEqual([bank.count("+credit"), bank.count("+unstored"), bank.told("SendReturned")], [1, 0, 0])
  })

  it("can unregister its receiver in a handler", async () => {
    const bank = await openBank(backend)
    const outcome = removing(bank)
    await deliver(bank)
    await bank.done("a", ADA, "+before", "code remove", "+after")
    assert.strictEqual((await outcome()).text, "deleted")
    assert.isBelow((await outcome()).tookMs, PROMPT_MS)
    assert.deepStrictEqual(await bank.lines("a", ADA), ["before", "after"])
  })
})

describe("a sender that is busy in a long turn", () => {
  it("doesn't make a confirmed send pending again when the turn is rolled back", async () => {
    const bank = await openAlone()
    await deliver(bank)
    const turn = await occupy(bank, ["+lost"], ["interrupt"])
    await unregisterPromptly(bank)
    // The outbox is tidied during the turn.
    await bank.cluster.pass(3000)
    bank.opened.add("door")
    await bank.cluster.ended(turn)
    await bank.cluster.always("the store lacks the send", () => bank.ledger(ADA).pending.length === 0, 500)
    await bank.restart("a")
    await bank.settled([ADA])
    assert.deepStrictEqual([await bank.lines("a", ADA), bank.count("+credit")], [[], 1])
  })

  it("delays its receiver's deletion until the receipt is stored", async () => {
    const bank = await openAlone()
    await deliver(bank)
    await occupy(bank)
    bank.onWrite = ({ name }, apply) => name === ADA ? Effect.never : apply
    assert.isTrue(Exit.isFailure(await bank.cluster.ask("a", (one) => one.unregister(BO))))
    bank.onWrite = (_, apply) => apply
    await bank.restart("a")
    await bank.settled()
    assert.deepStrictEqual(await bank.lines("a", BO), ["credit"])
  })

  it("writes to the store before it tells a receiver that a send of an earlier instance is finished", async () => {
    const bank = await openAlone()
    await bank.done("a", ADA, "+stored")
    await occupy(bank)
    const before = bank.writes
    assert.isTrue(
      await bank.internal("a", ADA, IsDone, { series: "earlier", number: 1, to: { sworm: "Bank", name: BO } })
    )
    assert.strictEqual(bank.writes, before + 1)
  })

  it("confirms finished sends to a receiver during its first turn", async () => {
    const bank = await openAlone()
    await occupy(bank, ["+unstored"])
    assert.isTrue(
      await bank.internal("a", ADA, IsDone, { series: "earlier", number: 1, to: { sworm: "Bank", name: BO } })
    )
    await bank.restart("a")
    assert.deepStrictEqual(await bank.lines("a", ADA), [])
  })

  it("doesn't delay its receiver's deletion if that was requested while the sender was restarting", async () => {
    const bank = await openAlone()
    await deliver(bank)
    bank.onInit = Effect.sleep(300)
    await bank.do("a", ADA, "die")
    bank.cluster.begin("a", (one) => one.client(Account, ADA).Do({ steps: ["wait door"] }))
    await unregisterPromptly(bank)
  })

  it("confirms finished sends to a receiver while a move waits for its turn", async () => {
    const bank = await openBank()
    await deliver(bank)
    await occupy(bank, [], ["interrupt"])
    const move = bank.cluster.moving(ADA, "b", "a")
    await bank.cluster.pass(100)
    await unregisterPromptly(bank)
    bank.opened.add("door")
    assert.isTrue(Exit.isSuccess(await bank.cluster.ended(move)))
    await bank.settled([ADA])
    assert.strictEqual(bank.count("+credit"), 1)
  })

  it("needs no more writes for ten times as many receivers", async () => {
    const writesFor = async (count: number): Promise<number> => {
      const bank = await openAlone()
      const names = Array.from({ length: count }, (_, at) => `worker-${at}`)
      await bank.done("a", ADA, ...names.map((name) => `>>${name} +credit`))
      await bank.cluster.until("all have the send", () => names.every((name) => bank.ledger(name).senders.length > 0))
      await occupy(bank)
      bank.written.length = 0
      await bank.cluster.get(
        "a",
        (one) => Effect.forEach(names, (name) => one.unregister(name), { concurrency: count })
      )
      return bank.written.filter(({ name, store }) => name === ADA && store === "snapshots").length
    }
    assert.isAtMost(await writesFor(50), await writesFor(5))
  })
})

describe("a send that its receiver has rejected", () => {
  it("doesn't make the receiver's deletion wait for the `returned` hook, and is returned once after a node is killed", async () => {
    const bank = await openAlone()
    await bank.done("a", ADA, `>>${BO} sleep 200;fail`)
    await occupy(bank)
    await bank.cluster.until("the receiver has stored its refusal", () => bank.ledger(BO).senders.length > 0)
    await unregisterPromptly(bank)
    await bank.restart("a")
    await bank.settled([ADA])
    assert.deepStrictEqual([await bank.lines("a", ADA), bank.count("fail")], [["Failed: sleep 200;fail"], 1])
  })

  it("lets the `returned` hook unregister the receiver", async () => {
    const bank = await openAlone()
    const outcome = removing(bank)
    bank.onReturn = (line) => ["code remove", `+${line}`]
    await bank.done("a", ADA, `>>${BO} fail`)
    assert.strictEqual((await outcome()).text, "deleted")
    await bank.settled([ADA])
    assert.deepStrictEqual([await bank.lines("a", ADA), bank.count("fail")], [["Failed: fail"], 1])
  })
})

describe("a handler's unregister of a process whose pending send waits for that same handler", () => {
  const ADVICE = /It stays registered\. Let it run self\.stop/

  it.each([
    ["is that of the handler", [[`>${BO} >${ADA} code remove`]]],
    ["is queued behind the handler", [[`>${BO} sleep 100;>${ADA} +reply`], ["sleep 500", "code remove"]]]
  ])("fails immediately instead of deadlocking (the send %s)", async (_, turns) => {
    const bank = await openBank()
    const outcome = removing(bank)
    for (const steps of turns) await bank.done("a", ADA, ...steps)
    assert.match((await outcome()).text, ADVICE)
    assert.strictEqual((await outcome()).tookMs, 0)
    await bank.done("a", BO, "+alive")
  })

  it.each<Backend>(backends)(
    "succeeds if the queued send is only a duplicate of one that was handled (%s)",
    async (backend) => {
      const bank = await openBank(backend)
      const outcome = removing(bank)
      await bank.done("a", BO, `>${ADA} wait door;+reply`)
      await bank.begins("wait door")
      const steps = ["sleep 500", "code remove"]
      bank.cluster.begin("a", (one) => one.client(Account, ADA, { timeout: 120_000 }).Do({ steps }))
      // The first delivery times out after 5 seconds, and its repetition is queued behind the call.
      await bank.cluster.pass(7000)
      bank.opened.add("door")
      assert.strictEqual((await outcome()).text, "deleted")
      await bank.restart("a", "b")
      assert.deepStrictEqual(await bank.lines("a", ADA), ["reply"])
    }
  )

  it("succeeds on a fiber for which the handler doesn't wait", async () => {
    const bank = await openBank()
    const outcome = removing(bank, (remove) => Effect.forkDetach(remove, { startImmediately: true }))
    await bank.done("a", ADA, `>${BO} >${ADA} code remove`)
    assert.strictEqual((await outcome()).text, "deleted")
  })
})

describe("unregister by a handler of the process itself", () => {
  it.each([
    ["a pending send", BO, [`>${ADA} +credit`, "code remove"]],
    ["a sender that is not done", ADA, [`>${BO} code remove`]]
  ])("fails immediately instead of deadlocking on an unfinished send (the process has %s)", async (_, name, steps) => {
    const bank = await openBank()
    const outcome = removing(bank)
    await bank.done("a", name, ...steps)
    assert.match((await outcome()).text, /It stays registered\. Run self\.stop instead/)
    assert.strictEqual((await outcome()).tookMs, 0)
    await bank.done("a", BO, "+alive")
  })

  it("deletes the process if none of its sends is pending", async () => {
    const bank = await openBank()
    removing(bank)
    await bank.done("a", BO, `>${ADA} +credit`)
    await bank.settled()
    // The mark of sends is removed after some quiet seconds.
    await bank.cluster.pass(10_000)
    await bank.do("a", BO, "code remove")
    await bank.cluster.until("the process is deleted", () => !bank.cluster.isRegistered("a", BO), PROMPT_MS)
  })
})

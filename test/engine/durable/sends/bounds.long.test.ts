// Nightly only.
// The limits of stored sends, what happens beyond each, and what sends cost.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { CurrentProcess } from "../../../../src/process/currentProcess.ts"
import { MAX_SENDERS, withRecord } from "../../../../src/durable/sends/rules.ts"
import { textOf } from "../../process/turns/accounts.ts"
import { Account, ADA, backends, BO, CY, openAlone, Tellers, type TellersOptions } from "./tellers.ts"

/** A step that takes this many KiB, and does nothing. */
const padding = (kib: number): string => `0* ${"x".repeat(kib * 1024)}`

/** Fills the outbox of "ada" with 1,020 KiB, until the door opens. */
const filled = async (options?: TellersOptions): Promise<Tellers> => {
  const bank = await new Tellers("gossip", 1, options).open(["a"], ADA, BO, CY)
  await bank.done("a", ADA, `4* >${BO} wait door;${padding(255)}`)
  return bank
}

describe("a full outbox of pending sends", () => {
  it("rolls back a call with Overloaded and a cast with a warning, without a crash", async () => {
    const bank = await openAlone()
    await bank.done("a", ADA, `1000* >${BO} wait door`)
    await bank.cluster.get("a", (names) => names.cast(Account, ADA, "Do", { steps: ["+debit", `>${CY} +1`] }))
    await bank.warns("a", 'A turn of "ada@a" of "Bank" is undone')
    assert.match(textOf(await bank.do("a", ADA, "+debit", `>${CY} +1`)), /Overloaded.*1000 pending sends/s)
    assert.deepStrictEqual([await bank.lines("a", ADA), bank.told("Crashed")], [[], 0])
  })

  it("stores no response for a call with an idempotency key whose handler ignores the error", async () => {
    const bank = await filled({ run: () => Effect.never })
    const pay = () =>
      bank.cluster.ask("a", (names) => names.client(Account, ADA).Pay({ steps: [`try >${CY} ${padding(4)}`] }))
    assert.match(textOf(await pay()), /Overloaded/)
    assert.match(textOf(await pay()), /Overloaded/)
  })

  it("makes the handlers of a timer and of a send wait for room, beyond the usual limit of seven tries", async () => {
    const bank = await filled()
    await bank.done("a", ADA, `after 10 >${CY} +of a timer ${padding(4)}`)
    await bank.done("a", CY, `>${ADA} +passed;>${CY} +of a send ${padding(4)}`)
    await bank.begins("+passed", 9)
    bank.opened.add("door")
    await bank.begins(`+of a timer ${padding(4)}`)
    await bank.settled([ADA, CY])
    const lines = await bank.lines("a", CY)
    assert.sameMembers(lines.map((line) => line.split(" 0*")[0]), ["of a timer", "of a send"])
    assert.deepStrictEqual([await bank.lines("a", ADA), bank.told("TimerFailed")], [["passed"], 0])
  })

  it("returns a send to its sender if waiting for room would deadlock in a cycle", async () => {
    const bank = await openAlone()
    const large = `>${ADA} >${ADA} ${padding(250)}`
    await bank.done("a", ADA, `4* ${large}`)
    bank.onReturn = (_, { reason }) => [`+${reason}`]
    await bank.settled([ADA])
    assert.deepStrictEqual(await bank.lines("a", ADA), ["Crashed"])
    assert.match(bank.details("SendReturned")[0]!, /in a circle/)
  })

  it("still accepts sends from the `returned` hook", async () => {
    const bank = await openAlone()
    bank.onReturn = () => [`2* >${BO} +passed on;${padding(200)}`]
    await bank.done("a", ADA, `4* >nobody ${padding(250)}`)
    await bank.begins("+passed on", 8)
  })
})

describe("a turn with more sends than any outbox holds", () => {
  it("fails with an Encoding error, and changes nothing", async () => {
    const bank = await openAlone()
    for (const sends of [`1001* >${BO} +1`, `5* >${BO} ${padding(250)}`]) {
      const error = await bank.cluster.get(
        "a",
        (names) => Effect.flip(names.client(Account, ADA).Do({ steps: ["+debit", sends] }))
      )
      assert.propertyVal(error, "reason", "Encoding")
    }
    assert.deepStrictEqual([await bank.lines("a", ADA), bank.count("+1")], [[], 0])
  })

  it("fails, and the send that started the turn is returned to its sender", async () => {
    const bank = await openAlone()
    bank.onReturn = (_, { reason }) => [`+${reason}`]
    await bank.done("a", ADA, `>${BO} 1001* >${ADA} +1`)
    await bank.settled([ADA])
    assert.deepStrictEqual(await bank.lines("a", ADA), ["Crashed"])
    assert.match(bank.details("SendReturned")[0]!, /one turn may make 1000 sends/)
  })
})

describe("the size limit", () => {
  it("for all pending sends together is 1 MiB", async () => {
    const bank = await filled()
    assert.match(textOf(await bank.do("a", ADA, `>${BO} ${padding(4)}`)), /Overloaded.*1048576 bytes/s)
    await bank.done("a", ADA, `>${BO} ${padding(3)}`)
  })

  it("for one send is 256 KiB", async () => {
    const bank = await openAlone()
    assert.match(textOf(await bank.do("a", ADA, `>${BO} ${padding(256)}`)), /262144 are allowed/)
    assert.deepStrictEqual(bank.ledger(ADA).pending, [])
  })

  it("returns a send to its sender if its handler makes sends that no outbox can hold", async () => {
    const bank = await openAlone()
    bank.code.set("flood", ({ send }) => Effect.forever(send(Account, ADA, "Do", { steps: [padding(250)] })))
    await bank.done("a", ADA, `>${BO} code flood`)
    await bank.settled([ADA])
    assert.deepStrictEqual(await bank.lines("a", ADA), ["Crashed: code flood"])
  })
})

describe("a receiver that already tracks 1,000 senders", () => {
  it("makes a further sender wait until it has stopped tracking some of them", async () => {
    const bank = await openAlone()
    const record = { sworm: "Bank", name: "gone", number: 1, to: BO, refusal: undefined }
    bank.code.set("crowd", () =>
      Effect.map(CurrentProcess, (process) => {
        for (let at = 0; at < MAX_SENDERS; at++) {
          process!.image.changeLedger((all) => withRecord(all, { ...record, series: `${at}` }))
        }
      }))
    await bank.done("a", BO, "code crowd")
    await bank.done("a", ADA, `>${BO} +1`)
    await bank.cluster.always("it waits", () => bank.count("+1") === 0, 20)
    await bank.begins("+1")
  })
})

describe.each(backends)("on %s", (backend) => {
  it("a send costs two writes in steady traffic, and the snapshots don't grow", async () => {
    const bank = await openAlone(backend)
    const transfer = async (): Promise<void> => {
      await bank.done("a", ADA, `>${BO} sleep 0`)
      await bank.cluster.pass(500)
    }
    await transfer()
    bank.written.length = 0
    for (let count = 0; count < 20; count++) await transfer()
    assert.deepStrictEqual(bank.written.map(({ name }) => name), Array.from({ length: 20 }, () => [ADA, BO]).flat())
    const [first, last] = [bank.written.slice(0, 2), bank.written.slice(-2)].map(([a, b]) => a!.bytes + b!.bytes)
    assert.isAtMost(last!, first! + 8)
  })

  it("a process that sends nothing writes the same bytes as without Sends.from", async () => {
    const writesOf = async (sendsNothing: boolean) => {
      const bank = await openAlone(backend, { sendsNothing })
      for (const name of [ADA, BO, ADA]) await bank.done("a", name, "+line")
      await bank.cluster.pass(10_000)
      assert.notInclude(new TextDecoder().decode(bank.snapshot(ADA)), "sends")
      return bank.written
    }
    const written = await writesOf(false)
    assert.deepStrictEqual(written, await writesOf(true))
    assert.lengthOf(written.filter(({ store }) => store === "snapshots"), 5, "two registrations and three turns")
  })
})

it("once a send is confirmed, neither process is scheduled to wake, and neither writes again", async () => {
  const bank = await openAlone()
  const dueOf = () => Effect.runSync(bank.stores.names.read("Bank", [ADA, BO])).map((one) => one?.dueMs !== undefined)
  await bank.done("a", ADA, `>${BO} +1`)
  await bank.cluster.until("both are marked", () => dueOf().every((is) => is))
  await bank.settled()
  await bank.cluster.until("none is marked", () => dueOf().every((is) => !is))
  const before = bank.written.length
  await bank.cluster.always("nothing is written", () => bank.written.length === before, 10_000)
})

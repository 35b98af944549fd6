// A stored send is part of its turn, and changes its receiver once or comes back once.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Tracer } from "effect"
import { Handoff } from "@sworm/sworm"
import { textOf } from "../../process/turns/accounts.ts"
import { Account, ADA, type Bank, BO, openAlone, openBank, type Self } from "./tellers.ts"

describe("a send", () => {
  it("is handled once by its receiver, and in order", async () => {
    const bank = await openBank()
    await bank.done("a", ADA, `>${BO} +1`, `>${BO} +2`, `>${ADA} +own`)
    await bank.done("a", ADA, `>${BO} +3`)
    await bank.settled()
    assert.deepStrictEqual([await bank.lines("a", BO), await bank.lines("a", ADA)], [["1", "2", "3"], ["own"]])
  })

  it("is discarded if its turn dies or is interrupted, and kept if the handler fails with a typed error", async () => {
    const bank = await openAlone()
    await bank.done("a", ADA, `>${BO} +first`)
    await bank.do("a", ADA, `>${BO} +died`, "sleep 1000", "die")
    await bank.do("a", ADA, `>${BO} +interrupted`, "interrupt")
    await bank.do("a", ADA, `>${BO} +abandoned`, "sleep 6000")
    await bank.do("a", ADA, `>${BO} +failed`, "fail")
    await bank.settled()
    assert.deepStrictEqual(await bank.lines("a", BO), ["first", "failed"])
  })

  it("with the `start` option can start its receiver, and starts it again each time it has stopped", async () => {
    const bank = await openAlone()
    await bank.done("a", ADA, ">>job +1;stop", ">>job +2")
    await bank.settled([ADA])
    assert.deepStrictEqual([bank.count("+1"), await bank.lines("a", "job")], [1, ["2"]])
  })

  it("is still handled if that takes longer than the timeout of one delivery attempt", async () => {
    const bank = await openAlone()
    await bank.done("a", ADA, `>${BO} sleep 7000;+slow`)
    await bank.settled([ADA])
    assert.deepStrictEqual([bank.count("sleep 7000"), await bank.lines("a", BO)], [1, ["slow"]])
  })

  it("may be made by a timer, by the handler of another send, and by `returned`", async () => {
    const bank = await openAlone()
    bank.onReturn = (line) => [`>${BO} +${line}`]
    await bank.done("a", ADA, `after 100 >${BO} >${ADA} >nobody +x`)
    await bank.begins("+NotRegistered: +x")
    await bank.settled()
    assert.deepStrictEqual(await bank.lines("a", BO), ["NotRegistered: +x"])
  })

  it("is made only once if a call with an idempotency key is retried, even after the loss of all nodes", async () => {
    const bank = await openAlone()
    const pay = (id: string) =>
      bank.cluster.get(id, (names) => names.client(Account, ADA).Pay({ steps: ["+debit", `>${BO} +credit`] }))
    await pay("a")
    await pay("a")
    await bank.restart("c")
    await pay("c")
    await bank.settled()
    assert.deepStrictEqual([await bank.lines("c", ADA), await bank.lines("c", BO)], [["debit"], ["credit"]])
  })

  it("continues the trace of its turn, even after it is loaded from the store", async () => {
    const spans: Array<Tracer.Span> = []
    const tracer = Tracer.make({ span: (options) => spans[spans.push(new Tracer.NativeSpan(options)) - 1]! })
    const bank = await openAlone("gossip", { tracer })
    const steps = ["wait door", "code credit"]
    bank.code.set("transfer", (self) => Effect.withSpan(self.send(Account, BO, "Do", { steps }), "transfer"))
    bank.code.set("credit", () => Effect.withSpan(Effect.void, "credit"))
    await bank.done("a", ADA, "code transfer")
    await bank.restart("c")
    bank.opened.add("door")
    await bank.begins("code credit")
    const named = (name: string) => spans.findLast((span) => span.name === name)!
    const parentOf = ({ parent }: Tracer.Span) => parent._tag === "Some" ? parent.value.spanId : undefined
    const handler = spans.find(({ spanId }) => spanId === parentOf(named("credit")))
    assert.deepStrictEqual(
      [handler?.name, handler?.kind, handler?.traceId, handler && parentOf(handler)],
      ["Account/Do", "consumer", named("transfer").traceId, named("transfer").spanId]
    )
  })

  it("is rejected with the reason if its receiver, message or payload is invalid", async () => {
    const bank = await openAlone()
    const Other = { ...Account, name: "Other" } as never
    const cases: ReadonlyArray<readonly [(self: Self) => Effect.Effect<unknown>, RegExp]> = [
      [({ send }) => send(Other as typeof Account, BO, "Do", { steps: [] }), /doesn't declare "Other"/],
      [({ send }) => send(Account, BO, "Undo" as "Do", { steps: [] }), /has no message "Undo"/],
      [({ send }) => send(Account, BO, "Read"), /only reads or streams/],
      [({ send }) => send(Account, BO, "Do", { steps: 1 as never }), /steps/],
      [({ send }) => send(Account, "", "Do", { steps: [] }), /name of a receiver/]
    ]
    for (const [send, expected] of cases) {
      let text = ""
      bank.code.set("send", (self) => Effect.map(Effect.exit(send(self)), (exit) => text = textOf(exit)))
      await bank.done("a", ADA, "code send")
      assert.match(text, expected)
    }
    assert.deepStrictEqual(bank.ledger(ADA).pending, [])
  })

  it("is not lost from a turn that commits if the handler forks the send and ends", async () => {
    const bank = await openAlone()
    const forks: Record<string, (send: () => Effect.Effect<void>) => Effect.Effect<unknown>> = {
      child: (send) => Effect.forkChild(send()),
      function: (send) => Effect.forkChild(Effect.suspend(send)),
      detached: (send) => Effect.forkDetach(send())
    }
    for (const [kind, fork] of Object.entries(forks)) {
      bank.code.set("fork", ({ send }) => fork(() => send(Account, BO, "Do", { steps: [`+${kind}`] })))
      await bank.do("a", ADA, `+${kind}`, "code fork")
    }
    await bank.settled([ADA])
    for (const name of [ADA, BO]) assert.deepStrictEqual(await bank.lines("a", name), Object.keys(forks))
  })

  it("is rejected from a fiber that has outlived its handler", async () => {
    const bank = await openAlone()
    let text: string | undefined
    bank.code.set(
      "fork",
      ({ send }) =>
        Effect.exit(Effect.delay(send(Account, BO, "Do", { steps: ["+late"] }), 100)).pipe(
          Effect.map((exit) => text = textOf(exit)),
          Effect.forkDetach
        )
    )
    await bank.done("a", ADA, "code fork")
    await bank.cluster.until("it has tried", () => text !== undefined)
    assert.match(text!, /only until it ends/)
  })
})

describe("a send that can't be delivered", () => {
  it.each([
    [BO, "+half;fail", "Failed", 1],
    [BO, "+half;die", "Crashed", 7],
    [BO, "+half;interrupt", "Crashed", 7],
    // these outlast their deliveries, so the sender gets no receipt
    [BO, "+half;sleep 5500;fail", "Failed", 1],
    [BO, "+half;sleep 5500;die", "Crashed", 7],
    [BO, "+half;sleep 5500;interrupt", "Crashed", 7],
    ["nobody", "+half", "NotRegistered", 0]
  ])(
    "is returned to its sender once, and has changed nothing (receiver: %s, steps: %s, reason: %s)",
    async (to, steps, reason, tries) => {
      const bank = await openAlone()
      await bank.done("a", ADA, `>${BO} +before`, `>${to} ${steps}`, `>${BO} +after`)
      await bank.settled([ADA])
      assert.deepStrictEqual(await bank.lines("a", BO), ["before", "after"])
      assert.deepStrictEqual(await bank.lines("a", ADA), [`${reason}: ${steps}`])
      assert.deepStrictEqual([bank.count("+half"), bank.told("Crashed"), bank.told("SendReturned")], [tries, 0, 1])
    }
  )

  it("is returned after its handler has died seven times, even if the receiver has moved", async () => {
    const bank = await openBank()
    await bank.done("a", ADA, `>${BO} die`)
    await bank.begins("die", 2)
    await bank.cluster.get("a", () => Effect.flatMap(Handoff.Handoff, (handoff) => handoff.move("Bank", BO, "a")))
    await bank.begins("+Crashed: die")
    assert.strictEqual(bank.count("die"), 7)
  })

  it("is returned with the error, and its handler's mutations, timers, sends and stop are rolled back", async () => {
    const bank = await openAlone()
    bank.onReturn = (_, send) => [`+${send.reason === "Failed" && send.error} by ${send.name} of ${send.sworm}`]
    await bank.done("a", ADA, `>${BO} +before`, `>${BO} !half;after 10 +timer;>${ADA} +sent;stop;fail`)
    await bank.settled([ADA, BO], 10_000)
    assert.deepStrictEqual(await bank.lines("a", BO), ["before"])
    assert.deepStrictEqual(await bank.lines("a", ADA), [`declined by ${BO} of Bank`])
  })

  it("is kept, with its error and later sends, while the `returned` hook keeps dying", async () => {
    const bank = await openAlone()
    let isBroken = true
    bank.onReturn = (line) => [`+${line}`, ...isBroken ? ["die"] : []]
    await bank.done("a", ADA, `>${BO} fail`, `>${BO} +after`)
    await bank.warns("a", "returned has died")
    assert.deepStrictEqual([await bank.lines("a", ADA), await bank.lines("a", BO)], [[], []])
    isBroken = false
    await bank.settled([ADA])
    assert.deepStrictEqual([await bank.lines("a", ADA), await bank.lines("a", BO)], [["Failed: fail"], ["after"]])
    assert.deepStrictEqual([bank.count("fail"), bank.told("Crashed"), bank.told("SendReturned")], [1, 0, 1])
  })
})

it("A send with a spent key is a duplicate, but a send whose handler passes on that error is returned", async () => {
  const bank = await openAlone()
  const pay = (names: Bank["Service"]) => names.ensure(Account, BO, {}).Pay({ steps: ["stop"] })
  await bank.cluster.get("a", pay)
  const error = await bank.cluster.get("a", (names) => Effect.flip(pay(names)))
  await bank.cluster.get("a", (names) => names.register(BO, Account, {}))
  bank.code.set("repeat", ({ send }) => send(Account, BO, "Pay", { steps: ["stop"] }))
  bank.code.set("pass on", () => Effect.fail(error) as Effect.Effect<never>)
  await bank.done("a", ADA, "code repeat", `>${BO} code pass on`)
  await bank.settled()
  assert.deepStrictEqual([bank.count("stop"), await bank.lines("a", ADA)], [1, ["Crashed: code pass on"]])
})

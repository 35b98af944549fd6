// A name ends only when its sends are settled, and nothing of them is lost without a report.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Schedule } from "effect"
import { Handoff } from "@sworm/sworm"
import { decodeDurableName } from "../../../../src/protocol/rules/durableNames.ts"
import { textOf } from "../../process/turns/accounts.ts"
import { Account, ADA, backends, type Bank, BO, CY, openAlone, Tellers } from "./tellers.ts"

const gone = (bank: Tellers, name: string): Promise<void> =>
  bank.until(`"${name}" has ended`, () => !bank.cluster.isRegistered("a", name))

/** The ways in which "ada" ends while the send in these steps is pending. */
const ends = {
  stop: async (bank: Tellers, step: string): Promise<void> => {
    await bank.cluster.get("a", (names) => names.register(ADA, Account, {}))
    await bank.done("a", ADA, step, "stop")
  },
  unregister: async (bank: Tellers, step: string): Promise<void> => {
    await bank.cluster.get("a", (names) => names.register(ADA, Account, {}))
    await bank.done("a", ADA, step)
    await bank.cluster.get("a", (names) => names.unregister(ADA))
  },
  lease: async (bank: Tellers, step: string): Promise<void> => {
    await bank.cluster.get("a", (names) => names.register(ADA, Account, {}, { lease: 300 }))
    await bank.done("a", ADA, step)
  },
  crash: async (bank: Tellers, step: string): Promise<void> => {
    await bank.cluster.get("a", (names) => names.register(ADA, Account, {}, { restart: "temporary" }))
    await bank.done("a", ADA, step)
    await bank.do("a", ADA, "die")
  }
}

describe.each(backends)("on %s", (backend) => {
  describe.each(Object.entries(ends))("a process with pending sends that is deleted (by %s)", (_, end) => {
    it("delivers its sends first, and reports a send that is returned meanwhile", async () => {
      const bank = await new Tellers(backend).open(["a"], BO)
      bank.code.set(
        "send",
        ({ send }) =>
          Effect.forEach([["sleep 2500", "+1"], ["fail"], ["+2"]], (steps) => send(Account, BO, "Do", { steps }))
      )
      bank.onReturn = (line) => [`+${line}`, `>>${CY} +passed on`]
      await end(bank, "code send")
      await gone(bank, ADA)
      assert.deepStrictEqual([await bank.lines("a", BO), bank.count("+Failed: fail")], [["1", "2"], 1])
      assert.lengthOf(bank.details("SendsDropped"), 1)
      assert.match(bank.details("SendsDropped")[0]!, /"Do" to "bo@b" of "Bank" came back while it was ending/)
    })
  })

  it("a call from another node to a stopping sender times out, and fails with NotRegistered once the sender is deleted", async () => {
    const bank = await new Tellers(backend, 1).open(["a", "b"], BO)
    await ends.stop(bank, `>${BO} wait door`)
    assert.include(textOf(await bank.do("a", ADA, "+late")), "(Stopped)")
    assert.include(textOf(await bank.do("b", ADA, "+late")), "(Timeout)")

    bank.opened.add("door")
    assert.isTrue(bank.cluster.isRegistered("b", ADA))
    assert.include(textOf(await bank.do("b", ADA, "+late")), "(NotRegistered)")
    assert.strictEqual(bank.count("+late"), 0)
  })

  it.each([["stays", "a"], ["moves", "b"]])(
    "a temporary process that has crashed only finishes its pending sends, and is then deleted (it %s)",
    async (how, node) => {
      const runs: Array<string> = []
      const run = ({ name }: { readonly name: string }) =>
        Effect.andThen(Effect.sync(() => runs.push(name)), Effect.never)
      const bank = await new Tellers(backend, 1, { run }).open(["a", "b"], BO)
      await ends.crash(bank, `>${BO} wait door;+1`)
      await bank.begins("wait door")
      assert.include(textOf(await bank.do("a", ADA, "+late")), "it is ending")
      if (how === "moves") {
        const moved = await bank.cluster.get(
          "a",
          () => Handoff.Handoff.use((handoff) => handoff.move("Bank", ADA, node))
        )
        assert.strictEqual(moved.node, node)
      }
      assert.include(textOf(await bank.do(node, ADA, "+late")), "it is ending")
      assert.isTrue(bank.cluster.isRegistered("a", ADA))
      assert.lengthOf(bank.ledger(ADA).pending, 1)

      bank.opened.add("door")
      await gone(bank, ADA)
      assert.deepStrictEqual(await bank.lines("a", BO), ["1"])
      assert.deepStrictEqual([bank.count("+late"), bank.told("Crashed"), bank.told("SendsDropped")], [0, 1, 0])
      assert.deepStrictEqual(runs, [BO, ADA])
      await bank.restart("a", "b")
      assert.isFalse(
        await bank.cluster.get("a", (names) => names.exists(ADA))
      )
    }
  )
})

describe("a process that is being deleted while it has pending sends", () => {
  it("can forward a returned send to another receiver, and the forwarded send isn't lost", async () => {
    const bank = await new Tellers("gossip").open(["a"], BO, CY)
    bank.onReturn = (line, { isEnding }) => [isEnding ? `>${CY} +${line}` : `+${line}`]
    await ends.stop(bank, `>${BO} fail`)
    await gone(bank, ADA)
    assert.deepStrictEqual([await bank.lines("a", CY), bank.told("SendsDropped")], [["Failed: fail"], 0])
  })

  it("rejects calls and sends, and is deleted even after the loss of all nodes", async () => {
    const bank = await openAlone()
    await bank.cluster.get("a", (names) => names.register(CY, Account, {}))
    await bank.done("a", ADA, `>${BO} wait door;+1`, "stop")
    await bank.restart("a")
    assert.isNotEmpty(textOf(await bank.do("a", ADA, "+late")))
    await bank.done("a", CY, `>${ADA} +late`)
    await bank.settled([CY])
    bank.opened.add("door")
    await gone(bank, ADA)
    assert.deepStrictEqual([await bank.lines("a", BO), await bank.lines("a", CY)], [["1"], ["NotRegistered: +late"]])
    assert.strictEqual(bank.count("+late"), 0)
  })

  it("keeps rejecting calls after its `stop`, and is deleted in the end, although an unregister has failed meanwhile", async () => {
    const bank = await openAlone()
    await bank.done("a", ADA, `>${BO} wait door`, "stop")
    assert.include(textOf(await bank.cluster.ask("a", (names) => names.unregister(ADA))), "stays registered")
    assert.include(textOf(await bank.do("a", ADA, "+late")), "it is ending")
    bank.opened.add("door")
    await gone(bank, ADA)
  })

  it("continues as before if unregister fails, and handles a later return as usual", async () => {
    const bank = await openAlone()
    await bank.done("a", ADA, `>${BO} wait door;fail`)
    assert.match(textOf(await bank.cluster.ask("a", (names) => names.unregister(ADA))), /has pending sends/)
    bank.opened.add("door")
    await bank.settled()
    assert.deepStrictEqual(await bank.lines("a", ADA), ["Failed: wait door;fail"])
    await bank.cluster.get("a", (names) => names.unregister(ADA))
    assert.strictEqual(bank.told("SendsDropped"), 0)
  })
})

describe("a sender whose lease has expired", () => {
  it("rejects calls while it waits for its sends, and serves again if the lease is renewed", async () => {
    const bank = await new Tellers("gossip").open(["a"], BO)
    await bank.cluster.get("a", (names) => names.register(ADA, Account, {}, { lease: 5000 }))
    await bank.done("a", ADA, `>${BO} wait door`)
    await bank.cluster.pass(5200)
    assert.isNotEmpty(textOf(await bank.do("a", ADA, "+refused")))
    await bank.cluster.get("a", (names) => names.renew(ADA))
    const served = (names: Bank["Service"]) => names.client(Account, ADA).Do({ steps: ["+served"] })
    await bank.cluster.get("a", (names) => Effect.retry(served(names), { schedule: Schedule.spaced(250), times: 8 }))
    assert.deepStrictEqual(await bank.lines("a", ADA), ["served"])
  })

  it("is deleted even if calls keep arriving whose handlers would make new sends", async () => {
    const bank = await new Tellers("gossip").open(["a"], BO)
    await bank.cluster.get("a", (names) => names.register(ADA, Account, {}, { lease: 300 }))
    let acknowledged = 0
    const call = (names: Bank["Service"]) =>
      Effect.exit(Effect.map(names.client(Account, ADA).Do({ steps: [`>${BO} +1`] }), () => acknowledged++))
    bank.cluster.begin("a", (names) => Effect.forever(Effect.andThen(Effect.forkChild(call(names)), Effect.sleep(20))))
    await bank.until("it has ended", () => !bank.cluster.isRegistered("a", ADA), 2000)
    await bank.cluster.pass(1000)
    // A turn that begins while the end is being stored fails, and sends nothing.
    assert.isAbove(acknowledged, 10)
    assert.strictEqual(bank.count("+1"), acknowledged)
  })
})

describe("a receiver of sends", () => {
  it("is deleted only once its senders have stored their receipts, so that its name can be registered again", async () => {
    const bank = await openAlone()
    await bank.done("a", ADA, `>${BO} +old`)
    await bank.cluster.until("it is handled", () => bank.ledger(BO).senders.length > 0)
    await bank.cluster.get("a", (names) => Effect.andThen(names.unregister(BO), names.register(BO, Account, {})))
    await bank.restart("c")
    await bank.done("c", ADA, `>${BO} +new`)
    await bank.settled()
    assert.deepStrictEqual([await bank.lines("c", BO), await bank.lines("c", ADA)], [["new"], []])
  })
})

describe("a `reset` that drops a sender's state", () => {
  const drop = (bank: Tellers, id: string) => bank.cluster.get(id, (names) => names.reset(ADA, { dropState: true }))

  it("drops the pending sends of a running process, and reports those without a receipt", async () => {
    const bank = await new Tellers("gossip").open(["a"], ADA, BO, CY)
    await bank.done("a", ADA, `>${BO} wait door`, `>${CY} +delivered`)
    await bank.cluster.until("it is handled", () => bank.ledger(CY).senders.length > 0)
    await bank.cluster.pass(100)
    await drop(bank, "a")
    await bank.cluster.get("a", (names) => names.unregister(ADA))
    assert.deepStrictEqual(bank.details("SendsDropped"), ["its state was reset, with 1 pending send"])
  })

  it.each(backends)("reports the pending sends of a process that no node can start, on %s", async (backend) => {
    const bank = await openAlone(backend)
    await bank.done("a", ADA, `2* >${BO} wait door`)
    bank.refusesStates = true
    await bank.restart("c")
    await bank.cluster.until("its start has failed", () => bank.told("StartFailed") > 0)
    await drop(bank, "c")
    await bank.cluster.get("c", (names) => names.unregister(ADA))
    assert.deepStrictEqual(bank.details("SendsDropped"), ["its state was reset, with 2 pending sends"])
  })

  it.each([true, false])(
    "reports that an unreadable state may have had pending sends (dropState set to %s)",
    async (dropState) => {
      const bank = await openAlone("gossip", { releases: { c: "otherState" } })
      await bank.done("a", ADA, "+debit", `>${BO} wait door`)
      await bank.restart("c")
      await bank.cluster.until("its start has failed", () => bank.told("StartFailed") > 0)
      await bank.cluster.get("c", (names) => names.reset(ADA, { dropState }))
      await bank.until("it is reported", () => bank.told("SendsDropped") > 0)
      assert.deepStrictEqual(bank.details("SendsDropped"), ["its state was reset, and may have had pending sends"])
    }
  )
})

describe("a receiver whose node is lost while it clears its stored flag for unfinished sends", () => {
  const isMarked = async ({ stores }: Tellers): Promise<boolean> => {
    const [record] = await Effect.runPromise(stores.names.read("Bank", [BO]))
    return decodeDurableName(record!.data).claim?.extras?.hasSends === true
  }

  const lost = async (): Promise<Tellers> => {
    const bank = await new Tellers("gossip").open(["a", "b"], ADA, BO)
    await bank.do("a", ADA, `>${BO} +credit`)
    // by then it has forgotten its sender, and keeps the mark for five more seconds
    await bank.cluster.pass(7000)
    bank.stores.cut.add("b")
    await bank.cluster.pass(5000)
    assert.isTrue(await isMarked(bank))
    bank.cluster.world.crash("b")
    await bank.lines("a", BO)
    return bank
  }

  it("is deleted without a report of dropped sends", async () => {
    const bank = await lost()
    await bank.cluster.get("a", (names) => names.unregister(BO))
    await bank.cluster.pass(1000)
    assert.deepStrictEqual([bank.cluster.whereis("a", BO), bank.told("SendsDropped")], [undefined, 0])
  })

  it("clears the flag on the next node", async () => {
    const bank = await lost()
    await bank.cluster.pass(10_000)
    assert.isFalse(await isMarked(bank))
  })
})

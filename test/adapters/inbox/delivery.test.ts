// Messages from a node that hosts nothing are handled once, are cancelled, or become dead letters.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Stream } from "effect"
import { States } from "@sworm/sworm"
import { declareInbox } from "../../../adapters/inbox/declaration.ts"
import { TIMEOUT_MS } from "../../engine/support.ts"
import { variants } from "../../support/variants.ts"
import {
  deadLetters,
  good,
  handledBy,
  idsUpTo,
  inbox,
  inboxNames,
  openCluster,
  programOf,
  send,
  sendAll
} from "./cluster.ts"

const HOUR_MS = 3_600_000

describe.each(variants(["strict", "gossip"] as const, "gossip"))(
  "an inbox on the %s backend",
  { timeout: TIMEOUT_MS },
  (backend) => {
    it("delivers messages in order, and ignores their duplicates", async () => {
      const { get, until } = await openCluster(good, { backend })
      await get(sendAll("acme", [...idsUpTo(60), ...idsUpTo(61)]))
      await until(handledBy("acme"), idsUpTo(61))
    })

    it("delivers delayed messages by due time after sleeping, unless they were cancelled", async () => {
      const { get, pass, until } = await openCluster(good, { backend })
      await get(
        Effect.all([
          send("acme", "second", 101_000),
          sendAll("acme", ["cancelled", "first"], 100_000),
          send("acme", "now")
        ])
      )
      await until(inbox.cancel("acme", "now"), "Done")
      for (const id of ["cancelled", "overtaken"]) assert.strictEqual(await get(inbox.cancel("acme", id)), "Cancelled")
      await get(send("acme", "overtaken"))
      await pass(98_000)
      assert.deepStrictEqual(await get(handledBy("acme")), ["now"])
      await until(handledBy("acme"), ["now", "first", "second"], 5000)
    })

    it("keeps dead letters until they are retried, cancelled or cleared", async () => {
      const { deploy, get, log, until } = await openCluster(programOf("good", { retryFor: "1 minute" }), { backend })
      await get(sendAll("acme", ["1", "poison1", "refuse", "poison2", "2"]))
      await get(inbox.send("nobody", "Add", { id: "0" }, { id: "0" }))
      await until(deadLetters, ["0 NotRegistered", "refuse Failed"])
      await until(deadLetters, ["0 NotRegistered", "poison1 Crashed", "poison2 Crashed", "refuse Failed"], 90_000)
      assert.include(log(), "is a dead letter (Failed): refused")
      await deploy(programOf("tolerant"))
      const retried = Effect.forEach(["poison1", "poison1", "refuse", "1", "unknown"], (id) => inbox.retry("acme", id))
      assert.deepStrictEqual(await get(retried), [true, false, true, false, false])
      await get(Effect.all([inbox.cancel("acme", "poison2"), inbox.clear("nobody"), inbox.clear("nobody")]))
      await until(Effect.all([handledBy("acme"), deadLetters]), [["1", "2", "poison1", "refuse"], []])
    })

    it("remembers ids until `rememberIds` has passed, and then deletes itself unless it has a dead letter", async () => {
      const { get, pass, setClocksAhead, until } = await openCluster(good, { backend })
      await get(Effect.all([sendAll("acme", idsUpTo(40)), sendAll("other", [...idsUpTo(20), "refuse"])]))
      await until(inbox.cancel("acme", "39"), "Done")
      await until(deadLetters, ["refuse Failed"])
      setClocksAhead(23.9 * HOUR_MS)
      await pass(70_000)
      await get(sendAll("acme", idsUpTo(40)))
      setClocksAhead(1.1 * HOUR_MS)
      await until(inboxNames, ["other"], 120_000)
      await get(Effect.all([send("acme", "0"), send("other", "0")]))
      await until(Effect.all([handledBy("acme"), handledBy("other")]), [[...idsUpTo(40), "0"], [...idsUpTo(20), "0"]])
    })
  }
)

describe("an inbox", { timeout: TIMEOUT_MS }, () => {
  it("forwards a field that its own node's schema lacks", async () => {
    const { deploy, get, until } = await openCluster({ layer: programOf("older schema").inbox.layer })
    await deploy({ layer: good.accounts }, ["b"])
    await get(inbox.send("acme", "Add", { id: "1", suffix: "!" }, { id: "1", start: {} }))
    await until(handledBy("acme"), ["1!"])
  })

  it("delivers to an existing receiver after its broken init is fixed", async () => {
    const { deploy, get, pass, until } = await openCluster()
    await get(send("acme", "1"))
    await pass(80_000)
    await deploy(programOf("broken init"))
    await get(inbox.send("acme", "Add", { id: "2" }, { id: "2" }))
    await pass(60_000)
    await deploy(good)
    await until(handledBy("acme"), ["1", "2"], 200_000)
  })

  it("delivers messages that are due together, even if their total size exceeds the limit for pending sends", async () => {
    const { get, until } = await openCluster(good)
    const at = await get(Effect.clockWith((clock) => clock.currentTimeMillis)) + 10_000
    const suffix = "x".repeat(24_000)
    await get(Effect.forEach(idsUpTo(60), (id) => inbox.send("acme", "Add", { id, suffix }, { id, at, start: {} })))
    await until(handledBy("acme"), idsUpTo(60).map((id) => id + suffix))
  })

  it("delivers a due message while cancellations keep its mailbox busy", async () => {
    const { get, world } = await openCluster(good, { hosts: ["a"] })
    world.stores.change({ delay: { minMs: 20, maxMs: 20 } })
    await get(send("acme", "due", 1000))
    await get(Effect.forEach(idsUpTo(200), (id) => inbox.cancel("acme", id), { concurrency: 10 }))
    assert.deepStrictEqual(await get(handledBy("acme")), ["due"])
  })

  it("logs two lines for a burst of messages that a bad deploy can't decode", async () => {
    const { get, log, pass } = await openCluster(programOf("broken schema"), { hosts: ["a"] })
    await get(sendAll("acme", idsUpTo(20)))
    await pass(30_000)
    assert.lengthOf(log().match(/will be retried \(Unreadable\): payload of "Add": Expected/g) ?? [], 2)
    assert.include(log(), "18 more like this")
  })

  it("deletes itself if its first message never arrives", async () => {
    const { get, until } = await openCluster()
    const { sworm, type } = declareInbox("Billing/Account")
    await get(Effect.provide(sworm.use((inboxes) => inboxes.register("acme", type, {})), sworm.layerClient))
    assert.deepStrictEqual(await get(inboxNames), ["acme"])
    await until(inboxNames, [])
  })

  it("ends a listing of dead letters although each retried letter fails again", async () => {
    const { get, until } = await openCluster()
    await get(sendAll("acme", idsUpTo(40, "refuse")))
    await until(Stream.runCount(inbox.deadLetters), 40)
    const retried = Stream.tap(inbox.deadLetters, ({ id, name }) => Effect.delay(inbox.retry(name, id), 100))
    assert.deepStrictEqual((await get(Stream.runCollect(retried))).map(({ id }) => id), idsUpTo(40, "refuse"))
  })

  it("makes a dead letter with OutcomeUnknown if the receiver is reset before the receipt is stored", async () => {
    const { deploy, get, start, until, world } = await openCluster({ layer: inbox.layer })
    await deploy({ layer: good.accounts }, ["b"])
    await get(send("acme", "1"))
    await until(handledBy("acme"), ["1"])
    world.crash("a")
    await get(good.Billing.use((billing) => Effect.flip(billing.unregister("acme"))))
    await get(good.Billing.use((billing) => billing.reset("acme", { dropState: true })))
    await start("a")
    await until(deadLetters, ["1 OutcomeUnknown"], 120_000)
    await get(inbox.retry("acme", "1"))
    await until(handledBy("acme"), ["1"])
  })

  it("has its waiting, dead and pending payloads checked by States.check of the receivers' sworm", async () => {
    const { deploy, get, until } = await openCluster()
    await get(Effect.all([send("waits", "1", HOUR_MS), send("dead", "refuse"), send("done", "1")]))
    await until(deadLetters, ["refuse Failed"])
    await until(inbox.cancel("done", "1"), "Done")
    await deploy({ layer: inbox.layer })
    await get(send("pending", "1"))
    assert.deepStrictEqual(await get(States.check(good.Billing)), {
      states: 2,
      entries: 0,
      failures: 0,
      unreadable: []
    })
    const { unreadable } = await get(States.check(programOf("broken schema").Billing))
    assert.deepStrictEqual(unreadable.map(({ name }) => name), ["dead", "pending", "waits"])
    assert.match(unreadable[2]!.detail, /^its inbox: .*"1".*payload of "Add"/)
  })
})

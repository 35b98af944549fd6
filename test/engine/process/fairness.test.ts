// A mailbox is first come, first served, also for callers that a reply resumes.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Layer } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"
import { variants } from "../../support/variants.ts"
import * as Tellers from "../durable/sends/tellers.ts"
import { EngineCluster } from "../engineCluster.ts"
import { Account, AccountCluster, Plain } from "./turns/accounts.ts"

const loops = <E>(callers: number, rounds: number, call: (caller: number) => Effect.Effect<unknown, E>) =>
  Effect.forEach(
    Array(callers).keys(),
    (caller) => Effect.replicateEffect(Effect.suspend(() => call(caller)), rounds),
    {
      concurrency: "unbounded",
      discard: true
    }
  )

describe.each(variants([[2, 50], [100, 4]]))("%i callers that call one process in a loop", (callers, rounds) => {
  it.each([["no", Plain], ["eachCall", Account]] as const)(
    "don't starve a remote call or a timer, with %s snapshots",
    async (_, type) => {
      const books = await new AccountCluster().open(type)
      await books.done("a", "after 50 +timer")
      const looping = books.cluster.begin(
        "a",
        (bank) => loops(callers, rounds, (caller) => books.client(bank).Do({ steps: ["sleep 5", `+${caller}`] }))
      )
      await books.done("b", "+remote")
      assert.deepStrictEqual(await books.cluster.ended(looping), Exit.void)
      const lines = await books.lines("a")
      assert.includeMembers(lines.slice(0, callers + 20), ["timer", "remote"])
      const order = lines.map(Number).filter(Number.isInteger)
      assert.deepStrictEqual(
        order,
        Array.from({ length: callers * rounds }, (_, index) => index % callers)
      )
    }
  )

  it("don't starve a send", async () => {
    const { Account, ADA, BO, openBank } = Tellers
    const bank = await openBank()
    const looping = bank.cluster.begin(
      "a",
      (names) => loops(callers, rounds, () => names.client(Account, ADA).Do({ steps: ["sleep 5", "+call"] }))
    )
    await bank.done("b", BO, `>${ADA} +send`)
    await bank.cluster.ended(looping)
    assert.include((await bank.lines("a", ADA)).slice(0, 2 * callers + 20), "send")
  })
})

describe("callers that call one process in a loop", () => {
  const CAPACITY = 4
  const Desk = Process.make("Desk", { protocol: [Rpc.make("Slow"), Rpc.make("Quick")], mailboxCapacity: CAPACITY })
  class Desks extends Sworm.Service<Desks>()("Desks", { processes: [Desk] }) {}
  const handlers = { Slow: () => Effect.sleep(5), Quick: () => Effect.void }
  const layer = Layer.provide(Desks.layer, Desks.toLayer(Desk, { init: () => Effect.void, handlers }))
  const open = async () => {
    const cluster = new EngineCluster<Desks, Desks["Service"]>({ service: Desks, layer })
    await cluster.form("a")
    const desk = await cluster.get(
      "a",
      (desks) => Effect.as(desks.register("one", Desk, {}), desks.client(Desk, "one"))
    )
    return { cluster, desk }
  }

  it("are not rejected while one is served and the others fit the mailbox", async () => {
    const { desk, cluster } = await open()
    await cluster.get("a", () => loops(CAPACITY + 1, 10, () => desk.Slow()))
    assert.match(String(await cluster.ask("a", () => loops(CAPACITY + 2, 10, () => desk.Slow()))), /MailboxFull/)
  })

  it("let other fibers run, even if the handler is synchronous and their calls were queued once", async () => {
    const { desk, cluster } = await open()
    let calls = 0
    const bystander = desk.Slow().pipe(Effect.andThen(Effect.yieldNow), Effect.map(() => calls))
    const looping = loops(3, 5000, () => (calls++, desk.Quick()))
    const [before] = await cluster.get("a", () => Effect.all([bystander, looping], { concurrency: 2 }))
    assert.isBelow(before, 5000)
  })
})

// A sworm with `durable: false` behaves the same with and without a store on its nodes.
import { assert, it } from "@effect/vitest"
import { HEARTBEAT_KEY } from "../../../src/model/rows/storeHeartbeat.ts"
import { JournalCluster, NAME } from "../supervisor/journals.ts"
import { steerOnAllSides } from "../support.ts"

it.each(["gossip", "strict"])("a process in memory never touches the store of its node (%s)", async (backend) => {
  const cluster = new JournalCluster({ durable: false, snapshot: "eachCall", placement: steerOnAllSides }, {
    database: true,
    strict: () => backend === "strict" ? {} : undefined
  })
  // A host reads the store when it starts, in order to refuse a sworm that has stored states.
  await cluster.form("a", "b", "c", "d")
  const requests: Array<string> = []
  cluster.world.stores.observe(({ args, method, store }) => {
    if (store !== "strict" && args[1] !== HEARTBEAT_KEY[1]) requests.push(`${method} ${args[0]} ${args[1]}`)
  })
  await cluster.register("b")
  await cluster.call("b", (journal) => journal.WriteOnce({ line: "once" }))
  await cluster.call("b", (journal) => journal.WriteLater({ line: "timer", ms: 100 }))
  await cluster.get("b", (journals) => journals.setMetadata(NAME, "new"))
  await cluster.pass(1000)
  await cluster.crashProcess("b")
  await cluster.ended(cluster.moving(NAME, "b", "a"))
  await cluster.pass(1000)
  cluster.world.crash("b")
  await cluster.until("it has failed over", () => cluster.running().length === 1)
  await cluster.leave("a")
  if (backend === "gossip") {
    await cluster.split(["c"], ["d"])
    await cluster.reunite()
  }
  assert.deepStrictEqual(await cluster.read("c"), ["once", "timer"])
  await cluster.get("c", (journals) => journals.unregister(NAME))
  await cluster.ask("c", (journals) => journals.whereis("unknown", "owner"))
  await cluster.pass(120_000)
  assert.deepStrictEqual(requests, [])
})

/** The tests of timers that only the row has, for either backend. */
import { assert, it } from "@effect/vitest"
import type { backends } from "./carts.ts"
import { DOG, openWatchdog, type Watchdog } from "./watchdogs.ts"

const same = assert.deepStrictEqual

const events: Record<string, (dog: Watchdog) => Promise<unknown>> = {
  "a call": () => Promise.resolve(),
  "a move": ({ cluster }) => cluster.ended(cluster.moving(DOG, "b", "b")),
  "a leave": ({ cluster }) => cluster.leave("a"),
  "a failover": ({ cluster }) => {
    cluster.world.crash("a")
    return cluster.until("b has it", () => cluster.whereis("b", DOG) === "b")
  },
  "sleep": ({ cluster }) => cluster.until("it sleeps", () => cluster.names("b").length === 0),
  "the loss of all nodes": ({ restart }) => restart(),
  "the reset of an unreadable state": async ({ cluster, program }) => {
    cluster.world.crash("a")
    program.isReadable = false
    await cluster.pass(30_000)
    await cluster.get("b", (dogs) => dogs.reset(DOG))
  }
}

export const timerCases = (backend: typeof backends[number]): void => {
  it.each(Object.keys(events))(
    "are listed and fire as they were last set, even after an interruption (%s)",
    async (event) => {
      const dog = await openWatchdog(backend)
      await dog.set("cancelled", 45_000)
      await dog.set("postponed", 46_000)
      await dog.set("cancelled", null)
      await dog.set("postponed", 60_000)
      await dog.set("added", 61_000)
      const { nowMs } = dog.cluster
      await events[event]!(dog)
      same(await dog.shown(), ["added", "postponed"])
      await dog.cluster.pass(nowMs + 65_000 - dog.cluster.nowMs)
      same(dog.barks, ["postponed 60000", "added 61000"])
    }
  )

  // each write of a claim also writes the record
  it("cause a write to the name store only if the stored wake time gets earlier or has passed", async () => {
    const { cluster, record, set } = await openWatchdog(backend)
    await set("watch", 60_000)
    await cluster.pass(100)
    const first = await record()
    for (let reading = 0; reading < 20; reading++) await set("watch", 60_000)
    await set("other", 90_000)
    await set("other", null)
    await cluster.form("c")
    await cluster.leave("c")
    same(await record(), first)

    await set("watch", 1000)
    const earlier = await record()
    same([earlier.revision, earlier.dueMs! < first.dueMs!], [first.revision + 1, true])
    await set("watch", 60_000)
    await cluster.pass(2000)
    for (let reading = 0; reading < 3; reading++) await set("watch", 60_000)
    const later = await record()
    same([later.revision, later.dueMs! > first.dueMs!], [first.revision + 2, true])
  })
}

// A node starts the next instance of a name only after its own previous instance has closed.
import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { MINUTE_MS, NAME, openWorkers, resource, SECOND_MS } from "./workers.ts"
import { steerOnAllSides } from "../../support.ts"

it("a node that regains its lease restarts a process only after the old instance has closed", async () => {
  const { call, cluster, log, overdue } = await openWorkers(
    (note) => ({ run: () => resource(note, 30 * SECOND_MS) }),
    { nodes: ["a"], shutdownTimeout: MINUTE_MS }
  )
  await call("Add")
  cluster.world.stores.change({ away: "refusing" })
  await cluster.until("the process has stopped", () => cluster.running().length === 0)
  cluster.world.stores.heal()
  await cluster.until("the next instance runs", () => log.length > 1 && log.at(-1) === "open on a")
  expect([log, await call("Add"), overdue()]).toEqual([["open on a", "closed on a", "open on a"], 2, []])
})

it.each([[3, 0], [60, 1]])(
  "a move waits a limited time for an outdated instance on the target to close (%i s)",
  async (seconds, warnings) => {
    let loser: string | undefined
    const { cluster, log, move, overdue } = await openWorkers((note, node) => ({
      run: () => note("run"),
      stop: () =>
        Effect.suspend(() => {
          if (loser !== undefined) return Effect.void
          loser = node
          return Effect.delay(note("stop"), seconds * SECOND_MS)
        })
    }), { backend: "gossip", placement: steerOnAllSides })
    await cluster.part(["a"], ["b"])
    await cluster.until("both sides run the process", () => cluster.running().length === 2)
    cluster.world.network.heal()
    await cluster.until("one instance is superseded", () => loser !== undefined)
    await cluster.until(
      "the loser has found the winner",
      () => ![undefined, loser].includes(cluster.whereis(loser!, NAME))
    )
    expect(await move(loser)).toBe("Success")
    await cluster.pass(100)
    expect(log.at(-1)).toBe(`run on ${loser}`)
    expect([log.includes(`stop on ${loser}`), overdue().length]).toEqual([warnings === 0, warnings])
  }
)

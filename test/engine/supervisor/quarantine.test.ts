// Processes whose timers or `run` kill the only node of a cluster, which restarts each time.
import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { internals, returnSend } from "../../support/operator.ts"
import { JournalCluster, type JournalOptions, NAME } from "./journals.ts"

const INNOCENT = "innocent"

/** Returns a cluster whose node restarts whenever `die` has killed it. */
const withDeadlyWork = (optionsOf: (die: Effect.Effect<void>) => JournalOptions = () => ({})) => {
  const work = { deaths: 0, isDeadly: true }
  const die = Effect.suspend(() => {
    if (!work.isDeadly) return Effect.void
    work.deaths++
    const { timeline } = cluster.world
    cluster.world.crash("a")
    timeline.at(timeline.nowMs + 100, () => cluster.start("a"))
    return Effect.never
  })
  const options = { snapshot: "eachCall", durable: true, ...optionsOf(die) } as const
  const cluster: JournalCluster = new JournalCluster(options, { database: true })
  const awaitQuarantine = (pause: string) =>
    cluster.until("it is in quarantine", () => cluster.warningsOn("a").includes(`wait for ${pause}`), 400_000)
  const restart = () => cluster.get("a", () => Effect.flatMap(internals, ({ restart }) => restart("Journals", NAME)))
  return { awaitQuarantine, cluster, die, restart, work }
}

it("a timer that kills its node waits in quarantine, is tried again later, and fires once after `restart`", async () => {
  const { awaitQuarantine, cluster, die, restart, work } = withDeadlyWork()
  await cluster.open("a")
  await cluster.register("a", INNOCENT)
  cluster.observer.onWrite = (_, line) => line === "poison" ? die : Effect.void
  await cluster.call("a", (journal) => journal.WriteLater({ line: "poison", ms: 100 }))
  await cluster.call("a", (journal) => journal.WriteLater({ line: "harmless", ms: 200 }), INNOCENT)
  await awaitQuarantine("5 minutes")
  const { deaths } = work
  expect(deaths).toBeLessThanOrEqual(5)
  expect(cluster.warningsOn("a")).toMatch(
    /"one@a" of "Journals" is in quarantine: .* timer "poison".* sworm end deletes it/
  )
  expect(String(await cluster.ask("a", () => returnSend("Journals", NAME)))).toContain("which is not a send to it")

  await cluster.pass(290_000)
  expect([await cluster.write("a", "call"), await cluster.read("a", INNOCENT)]).toEqual([["call"], ["harmless"]])
  expect(work.deaths).toBe(deaths)
  await awaitQuarantine("10 minutes")
  expect(work.deaths).toBe(deaths + 1)

  work.isDeadly = false
  await restart()
  await cluster.pass(1000)
  expect(await cluster.read("a")).toEqual(["call", "poison"])
})

it("of two processes whose `run` is active when their node dies, only the cause is quarantined", async () => {
  const begun: Array<string> = []
  const { awaitQuarantine, cluster, restart, work } = withDeadlyWork((die) => ({
    run: (_, name) =>
      Effect.suspend(() => {
        begun.push(name)
        return Effect.andThen(name === NAME ? Effect.delay(die, 500) : Effect.void, Effect.never)
      })
  }))
  await cluster.open("a")
  await cluster.register("a", INNOCENT)
  cluster.world.timeline.at(cluster.nowMs + 600, () => wakeAll())
  const wakeAll = (): void => {
    if (cluster.world.ready.length > 0) {
      for (const name of [NAME, INNOCENT]) {
        cluster.beginCall("a", (journal) => journal.Read(), name)
      }
    }
    cluster.world.timeline.at(cluster.nowMs + 1000, wakeAll)
  }
  await awaitQuarantine("5 minutes")
  const { deaths } = work
  await cluster.until("the other process runs", () => begun.at(-1) === INNOCENT)
  expect(cluster.warningsOn("a")).not.toContain(`"${INNOCENT}" of "Journals" is in quarantine`)

  work.isDeadly = false
  begun.length = 0
  await restart()
  await cluster.until("`run` has begun", () => begun.length > 0, 20_000)
  expect([begun, work.deaths]).toEqual([[NAME], deaths])
})

it("work that has finished, or has run for a while, isn't blamed for later deaths of its node", async () => {
  const runs: Array<string> = []
  const { cluster, die } = withDeadlyWork(() => ({
    run: (_, name) => Effect.andThen(Effect.sync(() => runs.push(name)), Effect.never)
  }))
  await cluster.open("a")
  for (let deaths = 1; deaths <= 6; deaths++) {
    for (const line of ["first", "second"]) await cluster.call("a", (journal) => journal.WriteLater({ line, ms: 50 }))
    cluster.begin("a", () => die)
    await cluster.pass(200)
    await cluster.together()
    await cluster.read("a")
    // The overdue timers don't wait for the end of the trial of `run`.
    await cluster.pass(2000)
    expect([(await cluster.read("a")).length, runs.length]).toEqual([2 * deaths, deaths + 1])
    await cluster.pass(15_000)
  }
})

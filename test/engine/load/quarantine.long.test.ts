// Nightly only.
// A process whose work kills its node is found and paused, and others go on.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Schema } from "effect"
import { Activity, Workflow } from "effect/workflow"
import { Cluster } from "../../adapters/workflow/world.ts"
import { TIMEOUT_MS } from "../support.ts"
import {
  addStored,
  type Backend,
  backends,
  computes,
  Durables,
  inside,
  namesOf,
  Plant,
  Runner,
  stored
} from "./plant.ts"

const MINUTE = 60_000
const startRunner = (name: string) => Effect.flatMap(Durables, (all) => all.register(name, Runner, {}))
const plan = (name: string) => Effect.flatMap(stored(name), (one) => one.Plan())
const count = (name: string) => Effect.flatMap(stored(name), (one) => one.Get())
const causes = {
  timer: Effect.asVoid(plan("huge")),
  send: Effect.flatMap(stored("sender"), (one) => one.Tell({ to: "huge" })),
  run: startRunner("huge")
}

/** Starts harmless runs; returns a function that counts those which are under way. */
const startInnocents = async (plant: Plant, size: number): Promise<() => number> => {
  const machines = new Map<string, { readonly isDead: boolean }>()
  plant.onRun = (machine, name) => {
    if (name === "huge") return Effect.delay(plant.onAdd(machine, name), 500)
    machines.set(name, machine)
    return Effect.onInterrupt(
      Effect.never,
      () => Effect.sync(() => machines.get(name) === machine && machines.delete(name))
    )
  }
  await plant.get(Effect.forEach(namesOf(size), startRunner))
  return () => [...machines.values()].filter(({ isDead }) => !isDead).length
}

const quarantined = async (backend: Backend, cause: keyof typeof causes, ids: string, innocents = 0) => {
  const plant = await Plant.open(backend, ids)
  const running = await startInnocents(plant, innocents)
  if (cause !== "run") await plant.get(addStored("huge"))
  plant.onAdd = plant.dies
  plant.world.run("a", causes[cause] as Effect.Effect<unknown, unknown, Durables>)
  await plant.until("it is in quarantine", () => plant.log.includes("is in quarantine"), 10 * MINUTE)
  await plant.pass(15_000)
  return { plant, running }
}

describe.each(backends)("on %s", { timeout: TIMEOUT_MS }, (backend) => {
  describe.each(["timer", "send", "run"] as const)("a process that kills its node (by a %s)", (cause) => {
    it.each(["a", "abc"])("is the only one to be quarantined, and `restart` resumes it (nodes: %s)", async (ids) => {
      const { plant, running } = await quarantined(backend, cause, ids, 6)
      const { deaths } = plant
      assert.isAtMost(deaths, 6)
      await plant.until("the others run", () => running() === 6)
      assert.match(await plant.findings(), /^"huge" of "Durables" is in quarantine.*sworm restart/)
      assert.notMatch(plant.log, /"(name-\d|sender)" of "Durables" is in quarantine/)
      let attempts = 0
      plant.onAdd = () => Effect.sync(() => attempts++)
      await plant.get(Effect.flatMap(inside, (node) => node.restart("Durables", "huge")))
      await plant.until("it is resumed", () => attempts > 0, MINUTE)
      if (cause !== "run") assert.strictEqual(await plant.get(count("huge")), 2)
      assert.deepStrictEqual([plant.deaths, attempts], [deaths, 1])
    })
  })

  it("a quarantine survives the loss of all nodes, doubles in length, and ends with its process", async () => {
    const { plant } = await quarantined(backend, "timer", "a")
    assert.strictEqual(plant.deaths, 5)
    plant.kill("a")
    await plant.pass(4 * MINUTE)
    assert.deepStrictEqual([plant.deaths, await plant.get(count("huge"))], [6, 1])
    await plant.until("it has been tried again", () => plant.log.includes("wait for 10 minutes"))
    await plant.get(Effect.flatMap(Durables, (all) => all.unregister("huge")))
    plant.onAdd = () => Effect.void
    await plant.get(plan("huge"))
    await plant.pass(2000)
    assert.deepStrictEqual([plant.deaths, await plant.get(count("huge")), await plant.findings()], [7, 1, ""])
  })

  it("a quarantine moves with its process", async () => {
    const { plant } = await quarantined(backend, "timer", "a")
    plant.start("b")
    await plant.pass(3000)
    plant.world.leave("a")
    await plant.pass(MINUTE)
    assert.strictEqual(plant.deaths, 5)
    assert.include(await plant.findings(), "is in quarantine")
  })

  it("crashes that are minutes apart delay neither `run` nor a timer for long", async () => {
    const plant = await Plant.open(backend, "a")
    const running = await startInnocents(plant, 8)
    await plant.get(addStored("clock"))
    for (const crashes of [1, 2, 3]) {
      await plant.get(plan("clock"))
      plant.kill("a")
      await plant.pass(4 * MINUTE)
      assert.deepStrictEqual([running(), await plant.get(count("clock"))], [8, 1 + crashes], `after ${crashes} crashes`)
    }
  })

  it("outages of the stores put nothing into quarantine", async () => {
    const plant = await Plant.open(backend, "a")
    const running = await startInnocents(plant, 1)
    for (let i = 0; i < 7; i++) {
      plant.world.stores.change({ away: "refusing" })
      await plant.pass(10_000)
      plant.world.stores.heal()
      await plant.pass(20_000)
      assert.strictEqual(running(), 1, `after ${i + 1} outages`)
    }
  })

  it("tracking a timer as a possible cause of crashes costs extra writes only after the second failover", async () => {
    const plant = await Plant.open(backend, "a")
    await plant.get(addStored("clock"))
    const writes: Array<number> = []
    for (let takeovers = 0; takeovers <= 2; takeovers++) {
      let seen = 0
      const stop = plant.world.stores.observe(({ method }) => void (/^(write|commit)$/.test(method) && seen++))
      await plant.get(plan("clock"))
      await plant.pass(3000)
      stop()
      writes.push(seen)
      plant.kill("a")
      await plant.pass(15_000)
      await plant.get(addStored("clock"))
    }
    assert.isAtMost(writes[1]!, writes[0]!)
    assert.isAbove(writes[2]!, writes[1]!)
  })

  it("a call that kills its node kills at most two nodes", async () => {
    for (const caller of "ab") {
      const plant = await Plant.open(backend, "abcde")
      await plant.get(addStored("huge"))
      plant.onAdd = ({ id }) => Effect.andThen(Effect.sync(() => plant.world.crash(id)), Effect.never)
      const call = plant.world.run(caller, Effect.flip(Effect.flatMap(stored("huge", 30_000), (one) => one.Add())))!
      await plant.pass(30_000)
      assert.isAtLeast(plant.world.running.length, 3)
      if (call.exit !== undefined) assert.propertyVal(Effect.runSync(call.exit), "reason", "OutcomeUnknown")
    }
  })

  it("an activity that kills nodes quarantines its execution, and other executions finish", async () => {
    const Convert = Workflow.make("Convert", { payload: { id: Schema.String }, idempotencyKey: ({ id }) => id })
    let [deaths, done] = [0, 0]
    const kill = (node: string): void => {
      deaths++
      cluster.world.crash(node)
      cluster.world.timeline.at(cluster.nowMs + 6000, () => cluster.start(node))
    }
    const cluster: Cluster = new Cluster((node) =>
      Convert.toLayer(({ id }) => {
        const execute = id === "huge"
          ? Effect.andThen(Effect.sync(() => kill(node)), Effect.never)
          : Effect.delay(Effect.sync(() => void done++), 1000)
        return Activity.make({ name: "Load", execute: Effect.delay(execute, 2000) })
      }), { backend })
    await cluster.form("a")
    cluster.world.run("a", Effect.forEach(["huge", ...namesOf(5)], (id) => Convert.execute({ id }, { discard: true })))
    await cluster.until(
      "it is in quarantine",
      () => done >= 5 && cluster.warnings.some((line) => /in quarantine.*have died/.test(line))
    )
    await cluster.pass(6 * MINUTE)
    // it is tried again after 5 seconds, and after 5 minutes
    assert.isAtMost(deaths, 6 + 2)
  })
})

it("a timer that computes for longer than the lease goes into quarantine", async () => {
  const plant = await Plant.open("strict")
  plant.onAdd = (machine) => Effect.andThen(computes(11_000)(machine), Effect.sleep(1))
  await plant.get(plan("huge"))
  await plant.until("it is in quarantine", () => plant.log.includes("is in quarantine"), 2 * MINUTE)
}, TIMEOUT_MS)

it("a quarantine with an `instead` effect runs that effect and doesn't pause", async () => {
  const plant = await Plant.open("strict", "a")
  let hasRun = false
  const instead = () => Effect.sync(() => void (plant.onRun = () => Effect.sync(() => hasRun = true)))
  plant.quarantine = { attempt: () => "its step", instead }
  plant.onRun = (machine, name) => Effect.delay(plant.onAdd(machine, name), 500)
  plant.onAdd = plant.dies
  await plant.get(causes.run)
  await plant.until("it runs", () => hasRun, 2 * MINUTE)
  assert.strictEqual(plant.deaths, 5)
}, TIMEOUT_MS)

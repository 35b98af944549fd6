// The order of a deletion's steps: the instance closes, the deletion is stored, and only then is the caller told.
import { describe, expect, it } from "@effect/vitest"
import { Effect, Exit, Scope } from "effect"
import { Placement, type Sworm } from "@sworm/sworm"
import { EngineCluster, type EngineClusterOptions, failureOf } from "../engineCluster.ts"
import { Stage, steer, Thing, type ThingsClient, thingsOf, type ThingsOptions } from "../support.ts"
import { loseFrames } from "./lostFrames.ts"

const NAME = "one@a"
const HOOK_MS = 300
const strict = () => ({ leaseTtl: 60_000 })

const open = async (ids: string, sworm: ThingsOptions, options: EngineClusterOptions = {}) => {
  const stage = new Stage()
  Effect.runSync(stage.open("door"))
  const cluster = new EngineCluster(thingsOf(stage, { redistribution: "passive", ...sworm }), options)
  await cluster.form(...ids)
  return { cluster, stage }
}

/** Registers the process, and changes its state to 5. */
const start = (options?: Sworm.RegisterOptions, name = NAME) => (things: ThingsClient) =>
  things.ensure(Thing, name, { start: 0 }, options).Add({ by: 5 })
const stop = (name: string) => (things: ThingsClient) => things.client(Thing, name).Pass({ door: "door", then: "stop" })
const crash = (name: string) => (things: ThingsClient) => Effect.ignore(things.client(Thing, name).Crash({ bytes: 1 }))

interface Cause {
  readonly options?: Sworm.RegisterOptions
  readonly run: (name: string) => (things: ThingsClient) => Effect.Effect<unknown, unknown>
  readonly reason: string
}

const CAUSES: Record<string, Cause> = {
  unregister: { run: (name) => (things) => things.unregister(name), reason: "Unregistered" },
  stop: { run: stop, reason: "Ended" },
  crash: { options: { restart: "temporary" }, run: crash, reason: "Crashed" },
  lease: { options: { lease: 500 }, run: () => () => Effect.void, reason: "Unregistered" }
}

it.each(["gossip", "strict"])(
  "each kind of deletion closes a durable process once, and erases it (%s)",
  async (backend) => {
    const options = { database: true, ...backend === "strict" && { strict } }
    const { cluster, stage } = await open("ab", { durable: true, stop: () => Effect.sleep(HOOK_MS) }, options)
    for (const [cause, { options: registration, reason, run }] of Object.entries(CAUSES)) {
      const name = `${cause}@a`
      await cluster.get("b", start(registration, name))
      stage.lines.length = 0
      cluster.begin("b", run(name))
      await cluster.until(`"${name}" closes`, () => stage.lines.includes(`stop ${reason}`), 2000)
      if (options.strict !== undefined) {
        await cluster.always("the name is held meanwhile", () => cluster.isRegistered("b", name), HOOK_MS - 50)
      }
      // These calls begin while the instance is closing. Neither of them may take it for a living process.
      const [registering, finding] = [
        cluster.begin("b", (things) => things.register(name, Thing, { start: 1 })),
        cluster.begin(
          "a",
          (things) => Effect.andThen(things.whereisOrRegister(name, Thing, { start: 1 }), stage.note("found"))
        )
      ]
      const taken = Exit.findErrorOption(await cluster.ended(registering))
      expect([cause, failureOf(await cluster.ended(finding))]).toEqual([cause, undefined])
      if (taken._tag === "Some") {
        expect(taken.value).toMatchObject({ ref: { epoch: cluster.epoch("a", name) } })
      }
      expect(stage.lines.filter((line) => line !== "at door"))
        .toEqual([`stop ${reason}`, `stopped ${reason}`, `init ${name}`, "found"])
      expect([cause, await cluster.get("b", (things) => things.client(Thing, name).Get())]).toEqual([cause, 1])
    }
  }
)

describe("while the stores are unavailable", () => {
  it.each(["gossip", "strict"])("`self.stop` of a durable process isn't acknowledged (%s)", async (backend) => {
    const options = { database: true, strict: () => backend === "strict" ? strict() : undefined }
    const { cluster } = await open("a", { durable: true }, options)
    await cluster.get("a", start())
    cluster.world.stores.change({ away: "refusing" }, { store: "snapshots" })
    const stopping = cluster.begin(
      "a",
      (things) => things.client(Thing, NAME, { timeout: 12_000 }).Pass({ door: "door", then: "stop" })
    )
    expect(String(await cluster.ended(stopping))).toContain("Timeout")
  })

  it("an expired lease doesn't close a process whose deletion must be committed", async () => {
    const { cluster, stage } = await open("a", { durable: true }, { database: true })
    await cluster.get("a", start({ lease: 1000 }))
    cluster.world.stores.change({ away: "refusing" })
    await cluster.always("it stays", () => cluster.isRegistered("a", NAME) && stage.lines.length === 1, 8000)
    cluster.world.stores.heal()
    await cluster.until("it is deleted", () => stage.lines.includes("stopped Unregistered"), 15_000)
    cluster.world.crash("a")
    await cluster.form("b")
    expect(await cluster.get("b", (things) => things.exists(NAME))).toBe(false)
  })

  it("a node that has lost its session on a strict backend doesn't delete a durable process", async () => {
    const options = { database: true, strict: () => ({ leaseTtl: 2000 }) }
    const { cluster } = await open("a", { durable: true }, options)
    await cluster.get("a", start())
    cluster.world.stores.change({ away: "refusing" }, { store: "strict" })
    await cluster.until("it has closed", () => cluster.running().length === 0)
    expect(failureOf(await cluster.ask("a", (things) => things.unregister(NAME)))).toBe("Unavailable")
    cluster.world.stores.heal()
    expect(await cluster.get("a", (things) => things.client(Thing, NAME, { timeout: 20_000 }).Get())).toBe(5)
  })

  it("changes aren't acknowledged if their process loses its quorum before it has stored them", async () => {
    const sworm = { durable: true, placement: Placement.quorum(2, steer) }
    const { cluster } = await open("ab", sworm, { database: true, settings: { preset: "local" } })
    await cluster.get("a", start())
    cluster.world.stores.change({ away: "silent" }, { store: "snapshots" })
    const update = cluster.begin("a", (things) => things.updateMetadata(NAME, () => 1))
    const join = cluster.begin("a", (things) => things.join("group", NAME))
    await cluster.always("both wait", () => update.exit === undefined && join.exit === undefined, 100)
    cluster.world.crash("b")
    expect(String(await cluster.ended(update))).toContain("the change is not stored yet")
    expect(failureOf(await cluster.ended(join))).toBe("Unavailable")
  })
})

it("a deletion is acknowledged only once the name's registrar has the tombstone", async () => {
  const { cluster } = await open("abc", {})
  const [single, first, last, adopted] = [..."1234"].map((prefix) => cluster.nameAt("c", (n) => `${prefix} ${n}@a`))
  const scope = Scope.makeUnsafe()
  await cluster.get("a", (things) => Scope.provide(things.adopt(adopted!), scope))
  for (const name of [single, first, last]) await cluster.get("b", start({}, name))
  const deletions: ReadonlyArray<readonly [string, string, (things: ThingsClient) => Effect.Effect<unknown, unknown>]> =
    [
      ["b", single!, (things) => things.unregister(single!)],
      ["b", last!, (things) => things.unregisterAll([first!, last!])],
      ["a", adopted!, () => Scope.close(scope, Exit.void)]
    ]
  for (const [id, name, run] of deletions) {
    const restore = loseFrames(cluster, { to: "c", what: "registry" })
    const deleting = cluster.begin(id, run)
    await cluster.always("it waits", () => deleting.exit === undefined, 200)
    restore()
    expect([(await cluster.ended(deleting))._tag, cluster.isRegistered("c", name)]).toEqual(["Success", false])
  }
})

it.each(["gossip", "strict"])("an `unregister` during a move leaves no instance behind (%s)", async (backend) => {
  let isSlow = false
  const init = () => Effect.suspend(() => Effect.sleep(isSlow ? 300 : 0))
  const { cluster } = await open("ab", { init }, { strict: () => backend === "strict" ? strict() : undefined })
  for (const id of "ab") {
    isSlow = false
    await cluster.get("a", start())
    isSlow = true
    const move = cluster.moving(NAME, "b", "a")
    await cluster.pass(100)
    const deleting = cluster.begin(id, (things) => things.unregister(NAME))
    await cluster.always("it waits for the move", () => deleting.exit === undefined, 150)
    expect([(await cluster.ended(move))._tag, (await cluster.ended(deleting))._tag]).toEqual(["Success", "Success"])
    await cluster.always(
      "it stays deleted",
      () => cluster.running().length === 0 && !cluster.isRegistered(id, NAME),
      500
    )
  }
})

it("a sleeping process can be deleted, and can lose an alias without being deleted", async () => {
  const { cluster } = await open("a", { durable: true }, { database: true, strict })
  await cluster.get("a", start())
  await cluster.get("a", start({}, "other"))
  await cluster.get("a", (things) => Effect.forEach(["removed", "kept"], (alias) => things.alias(alias, NAME)))
  await cluster.leave("a")
  await cluster.form("b")
  expect(cluster.running()).toEqual([])
  await cluster.get("b", (things) => Effect.forEach(["removed", "other"], things.unregister))
  const exist = await cluster.get("b", (things) => Effect.forEach(["removed", "other", "kept"], things.exists))
  await cluster.get("b", (things) => things.join("group", "kept"))
  expect(await cluster.get("b", (things) => things.running().members("group"))).toMatchObject([{ name: NAME }])
  expect([exist, await cluster.get("b", (things) => things.client(Thing, NAME).Get())]).toEqual([
    [false, false, true],
    5
  ])
})

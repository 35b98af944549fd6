import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Layer, Ref, Schema, type Scope, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"
import { currentMistakes } from "../../../../src/util/options/setupMistakes.ts"
import { durableWorld } from "./world.ts"

const IDLE_MS = 5000
const Tally = Process.make("Tally", {
  state: Schema.Int,
  idleTimeout: IDLE_MS,
  protocol: [
    Rpc.make("Act"),
    Rpc.make("Hang"),
    Rpc.make("Peek", { stream: true }).annotate(Process.Reads, true),
    Rpc.make("Follow", { stream: true }),
    Rpc.make("Get", { success: Schema.Int })
  ]
})
class Tallies extends Sworm.Service<Tallies>()("Tallies", { processes: [Tally], durable: true }) {}

type Code<R = never> = (self: Process.Self<number>) => Effect.Effect<unknown, never, R>

const add: Code = ({ state }) => Ref.update(state, (count) => count + 1)
const addInCallback: Code = (self) => Effect.sync(() => Effect.runSync(add(self)))
const forked = (code: Code): Code<Scope.Scope> => (self) => Effect.forkScoped(Effect.delay(code(self), 100))
const call = (tag: "Act" | "Hang" | "Get") =>
  Effect.flatMap(Tallies, (all): Effect.Effect<unknown, unknown> => all.client(Tally, "ada")[tag]())

/** Starts "ada" on the node "a", and calls `act` in a handler. The capitalized keys are the reasons of `stop`. */
const started = async (
  code: { act?: Code<Scope.Scope>; run?: Code; stream?: Code } & Partial<Record<Process.StopReason, Code>>,
  backend?: "strict" | "gossip"
) => {
  const layer = Tallies.toLayer(Tally, {
    init: () => Effect.succeed(0),
    run: code.run,
    handlers: {
      Act: (_, self) => Effect.asVoid(code.act?.(self) ?? Effect.void),
      Hang: (_, { state }) => Effect.andThen(Ref.set(state, 100), Effect.never),
      Peek: (_, self) => Stream.fromEffectDrain(add(self)),
      Follow: (_, self) => Stream.fromEffectDrain(code.stream?.(self) ?? Effect.void),
      Get: (_, { state }) => Ref.get(state)
    },
    stop: (reason, self) => Effect.asVoid(code[reason]?.(self) ?? Effect.void)
  })
  const cluster = durableWorld(Layer.provide(Tallies.layer, layer), backend)
  const { exitOn, pass, run, start, warnings, world } = cluster
  await start("a")
  await run("a", Effect.andThen(Effect.flatMap(Tallies, (all) => all.register("ada", Tally, {})), call("Act")))
  /** Kills all nodes, and returns the state that a new one finds, or the text of the error. */
  const stored = async (): Promise<unknown> => {
    for (const id of world.nodes.keys()) world.crash(id)
    world.stores.heal()
    await pass(15_000)
    await start("last")
    const exit = (await exitOn("last", call("Get")))!
    return Exit.isSuccess(exit) ? exit.value : String(exit)
  }
  return { ...cluster, stored, losses: () => warnings().filter((line) => line.includes("outside a turn")).join("\n") }
}

describe("a state change that is made outside a message handler", () => {
  it.each([10, 100])("is stored within a second, by one write for %i changes", async (times) => {
    const act = forked((self) => Effect.repeat(Effect.delay(add(self), 5), { times: times - 1 }))
    const { pass, stored, world } = await started({ act })
    let writes = 0
    world.stores.observe(({ method, store }) => void (store === "snapshots" && method.includes("commit") && writes++))
    await pass(1200)
    assert.strictEqual(writes, 1)
    assert.strictEqual(await stored(), times)
  })

  it.each(["run", "stream"])("is still stored on time while a shutdown waits for a finalizer (%s)", async (place) => {
    const endsSlowly: Code = () => Effect.ensuring(Effect.never, Effect.sleep(4000))
    const { pass, stored, world } = await started({ act: forked(add), [place]: endsSlowly })
    world.run("a", Effect.flatMap(Tallies, (all) => Stream.runDrain(all.client(Tally, "ada").Follow())))
    await pass(700)
    world.leave("a")
    await pass(500)
    assert.strictEqual(await stored(), 1)
  })

  it("is stored by a further write if it was made during a slow commit", async () => {
    const { pass, run, stored, world } = await started({ act: (self) => Effect.andThen(add(self), forked(add)(self)) })
    await pass(200)
    world.stores.change({ delay: { minMs: 700, maxMs: 700 } }, { store: "snapshots" })
    await run("a", call("Act"))
    await pass(2500)
    assert.strictEqual(await stored(), 4)
  })

  it.each(["strict", "gossip"] as const)(
    "is stored at a shutdown, without the changes of an unfinished turn (%s)",
    async (backend) => {
      const { leave, losses, pass, stored, world } = await started({ act: forked(add) }, backend)
      await pass(200)
      const hanging = world.run("a", call("Hang"))!
      await pass(10)
      await leave("a")
      assert.include(String(hanging.exit), "OutcomeUnknown")
      assert.deepStrictEqual([await stored(), losses()], [1, ""])
    }
  )

  it("is stored at a shutdown if the store recovers from an outage in time", async () => {
    const { leave, losses, pass, stored, world } = await started({ act: forked(add) }, "gossip")
    world.stores.change({ away: "refusing" }, { store: "snapshots" })
    world.run("a", Effect.forkDetach(Effect.delay(Effect.sync(() => world.stores.heal()), 2000)))
    await pass(200)
    await leave("a")
    assert.deepStrictEqual([await stored(), losses()], [1, ""])
  })

  it("is logged and not stored if the stop hook empties the state at a shutdown", async () => {
    const { leave, losses, stored } = await started({ act: add, Shutdown: ({ state }) => Ref.set(state, 0) })
    await leave("a")
    assert.strictEqual(await stored(), 1)
    assert.include(losses(), "closed (Shutdown)")
  })

  it("is stored if the node leaves during the stop hook before a sleep", async () => {
    const { leave, pass, stored } = await started({ Idle: (self) => Effect.delay(add(self), 2000) })
    await pass(IDLE_MS + 200)
    await leave("a")
    assert.strictEqual(await stored(), 1)
  })

  it("deletes the process at a shutdown if it calls `stop` while a handler hangs", async () => {
    const { leave, pass, stored, world } = await started({ act: forked(({ stop }) => stop) })
    world.run("a", call("Hang"))
    await pass(200)
    await leave("a")
    assert.match(String(await stored()), /NotRegistered|it is ending/)
  })

  it("moves with its process", async () => {
    const { leave, losses, pass, run, start, stored } = await started({ act: forked(add) })
    await start("b")
    await run("a", call("Act"))
    await pass(150)
    await leave("a")
    await pass(100)
    assert.deepStrictEqual([await stored(), losses()], [2, ""])
  })

  it("is stored before a sleep, however slow the stop hook is", async () => {
    const { pass, stored } = await started({ Idle: (self) => Effect.delay(add(self), 3000) })
    await pass(IDLE_MS + 4000)
    assert.strictEqual(await stored(), 1)
  })

  it("is kept if a call wakes the process during the stop hook", async () => {
    const { pass, run } = await started({ Idle: (self) => Effect.delay(add(self), 1000) })
    await pass(IDLE_MS + 200)
    assert.strictEqual(await run("a", call("Get")), 1)
  })

  it.each(["leaves", "loses its lease"])(
    "is logged as lost if its node gives up during a store outage (it %s)",
    async (end) => {
      const { leave, losses, pass, world } = await started({ act: forked(add) })
      world.stores.change({ away: "refusing" })
      await pass(200)
      await (end === "leaves" ? leave("a") : pass(15_000))
      assert.include(losses(), "closed (Shutdown)")
    }
  )

  it("is logged if its fiber has outlived the process", async () => {
    const { losses, pass } = await started({ act: (self) => Effect.forkDetach(Effect.delay(add(self), 2 * IDLE_MS)) })
    await pass(3 * IDLE_MS)
    assert.include(losses(), "closed (Idle)")
  })

  it("fails a stream that only reads, and is reported as a mistake", async () => {
    const { run } = await started({})
    const peek = Effect.flatMap(Tallies, (all) => Stream.runDrain(all.client(Tally, "ada").Peek()))
    assert.propertyVal(await run("a", Effect.flip(peek)), "code", "Crashed")
    assert.include(currentMistakes().join(), '"Peek" of "Tally" changes the state')
  })

  it.each([add, addInCallback])("is logged if it is rolled back with a turn: %#", async (change) => {
    const { losses, pass, world } = await started({ act: forked(change) })
    world.run("a", Effect.timeout(call("Hang"), 500))
    await pass(1000)
    assert.include(losses(), "rolled back")
  })

  it.each(["Idle", "Shutdown"])(
    "by a commit in the stop hook is stored if the process falls asleep, but only logs a warning at a shutdown (%s)",
    async (reason) => {
      const commit: Code = (self) => Effect.orDie(Process.commit(self, Effect.suspend(() => add(self))))
      const { leave, pass, stored, warnings } = await started({ [reason]: commit })
      await (reason === "Idle" ? pass(IDLE_MS + 7000) : leave("a"))
      assert.deepStrictEqual(
        [await stored(), warnings().some((line) => line.includes("stop hook"))],
        reason === "Idle" ? [1, false] : [0, true]
      )
    }
  )
})

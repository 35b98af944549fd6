// Closing processes: what they wait for, for how long, and what starts afterwards.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Fiber, Option } from "effect"
import { itVirtual } from "../../../support/virtualTime.ts"
import { EngineCluster } from "../../engineCluster.ts"
import { nodeOf, Stage, startCluster, Thing, type Things, thingsOf, TIMEOUT_MS, until, within } from "../../support.ts"

describe("a process that closes", () => {
  itVirtual("delays a leaving node only for the node's shutdownTimeout, even if its own is infinite", () => {
    const stage = new Stage()
    const test = Effect.gen(function* () {
      const { a, b } = yield* startCluster(thingsOf(stage, { stop: () => Effect.never }), ["a", "b"])
      yield* a.things.register("one@b", Thing, { start: 1 }, { shutdownTimeout: "infinite" })
      yield* within("b has left", b.stop)
      assert.isTrue(stage.lines.some((line) => line.startsWith("stop ")))
      yield* until("it runs on a", Effect.map(nodeOf(a, "one@b"), (node) => node === "a"))
      assert.strictEqual(yield* a.things.client(Thing, "one@b").Get(), 1)
    })
    return Effect.scoped(test)
  })

  itVirtual("doesn't delay the last node of a cluster beyond that node's shutdownTimeout", () => {
    const stage = new Stage()
    const test = Effect.gen(function* () {
      const { a } = yield* startCluster(thingsOf(stage, { stop: () => Effect.never }), ["a"])
      yield* a.things.register("one@a", Thing, { start: 1 }, { shutdownTimeout: "infinite" })
      yield* within("a has left", a.stop)
      assert.strictEqual(stage.count("stop Shutdown"), 1)
    })
    return Effect.scoped(test)
  })

  itVirtual("after a crash, and is unregistered meanwhile, is replaced only once it has closed", () => {
    const stage = new Stage()
    const stop = (reason: string) => reason === "Crashed" ? stage.pass("closing") : Effect.void
    const test = Effect.gen(function* () {
      const { a } = yield* startCluster(thingsOf(stage, { stop, shutdownTimeout: "20 seconds" }), ["a"])
      yield* a.things.register("one@a", Thing, { start: 1 })
      yield* Effect.flip(a.things.client(Thing, "one@a").Crash({ bytes: 4 }))
      yield* stage.happened("at closing")
      const again = yield* Effect.forkScoped(
        Effect.andThen(a.things.unregister("one@a"), a.things.register("one@a", Thing, { start: 2 }))
      )
      yield* until("its name is given up", Effect.map(a.things.running().whereis("one@a"), Option.isNone))
      assert.strictEqual(stage.count("init one@a"), 1)
      yield* stage.open("closing")
      yield* Fiber.join(again)
      assert.strictEqual(stage.count("init one@a"), 2)
      assert.isBelow(stage.lines.indexOf("stopped Crashed"), stage.lines.lastIndexOf("init one@a"))
      assert.strictEqual(yield* a.things.client(Thing, "one@a").Get(), 2)
    })
    return Effect.scoped(test)
  })

  it(
    "after a crash, and is temporary, passes a waiting call through `ensure` on to the next process of its name",
    async () => {
      const stage = new Stage()
      const stop = (reason: string) => reason === "Crashed" ? stage.pass("closing") : Effect.void
      const cluster = new EngineCluster<Things>(
        thingsOf(stage, { stop, shutdownTimeout: "20 seconds", redistribution: "passive" })
      )
      await cluster.form("a", "b")
      await cluster.get("a", (things) => things.register("one@b", Thing, { start: 1 }, { restart: "temporary" }))
      await cluster.get("a", (things) => Effect.flip(things.client(Thing, "one@b").Crash({ bytes: 4 })))
      await cluster.until("it closes", () => stage.count("at closing") === 1)
      const ensured = cluster.begin(
        "a",
        (things) => things.ensure(Thing, "one@b", { start: 2 }, { timeout: "20 seconds" }).Get()
      )
      // the request is sent again meanwhile, because it has no response
      await cluster.pass(1200)
      Effect.runSync(stage.open("closing"))
      assert.deepStrictEqual(await cluster.ended(ensured), Exit.succeed(2))
    },
    TIMEOUT_MS
  )

  itVirtual("is restarted and keeps running if its handler called stop and then crashed", () => {
    const stage = new Stage()
    const test = Effect.gen(function* () {
      const { a } = yield* startCluster(thingsOf(stage), ["a", "b"])
      for (const name of ["one@a", "two@b"]) {
        yield* a.things.register(name, Thing, { start: 1 }, { restart: "transient" })
        const error = yield* Effect.flip(a.things.client(Thing, name).StopAndCrash())
        assert.strictEqual(error.reason, "Crashed")
        // each message that is handled would be the last
        for (let n = 2; n < 5; n++) assert.strictEqual(yield* a.things.client(Thing, name).Add({ by: 1 }), n)
        assert.isTrue(Option.isSome(yield* a.things.running().whereis(name)))
        assert.strictEqual(stage.count("stop Ended"), 0)
      }
    })
    return Effect.scoped(test)
  })

  itVirtual("with its lost node, and can't start elsewhere, can be unregistered immediately", () => {
    const stage = new Stage()
    let mayStart = true
    const init = () => Effect.suspend(() => mayStart ? Effect.void : Effect.die("not here"))
    const test = Effect.gen(function* () {
      const { a, b } = yield* startCluster(thingsOf(stage, { init }), ["a", "b"])
      yield* a.things.register("one@b", Thing, { start: 1 })
      mayStart = false
      yield* b.kill
      // tried again and again, with waits that grow
      const tries = Effect.sync(() => stage.count("init one@b"))
      yield* until("it was tried", Effect.map(tries, (count) => count > 3))
      const before = yield* tries
      yield* a.things.unregister("one@b")
      assert.isAtMost((yield* tries) - before, 1, "in the middle of a wait")
      assert.isTrue(Option.isNone(yield* a.things.running().whereis("one@b")))
      mayStart = true
      yield* a.things.register("one@b", Thing, { start: 2 })
      assert.strictEqual(yield* a.things.client(Thing, "one@b").Get(), 2)
    })
    return Effect.scoped(test)
  })
})

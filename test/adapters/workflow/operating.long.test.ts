// Executions that need an operator, limits, and queues during deploys.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer, Schema, Stream } from "effect"
import { PersistedQueue } from "effect/persistence"
import { Activity, DurableClock, DurableDeferred, DurableQueue, Workflow } from "effect/workflow"
import { Registry, type Sworm } from "@sworm/sworm"
import * as Gossip from "@sworm/sworm/gossip"
import * as Workflows from "@sworm/sworm/workflow"
import { Retrier } from "../../../adapters/workflow/retry.ts"
import { Messenger } from "../../../adapters/workflow/messenger.ts"
import { layerItems, Queues } from "../../../adapters/workflow/queueItem.ts"
import { makeQueueStore } from "../../../adapters/workflow/queueStore.ts"
import { makeClients } from "../../../adapters/workflow/workflowSworms.ts"
import { KEY, Notes, until, untilResult, workflowOf } from "./support.ts"
import { Cluster, type ClusterOptions, type Program } from "./world.ts"

const Flow = workflowOf("Flow")
const Child = workflowOf("Child")
const queueOf = (key: Schema.Codec<string>) =>
  DurableQueue.make({ name: "Jobs", payload: { key }, success: Schema.String, idempotencyKey: () => "job" })
const Jobs = queueOf(Schema.String)
const WithJob = Flow.toLayer((job) => DurableQueue.process(Jobs, job))
const listed = Workflows.Executions.use(({ list }) => Stream.runCollect(list(Flow)))

/** Starts a node, and an execution on it. */
const begin = async (programOf: (notes: Notes, node: string) => Program, options?: ClusterOptions) => {
  const notes = new Notes()
  const cluster = await new Cluster((node) => programOf(notes, node), options).form("a")
  const id = await cluster.get("a", Flow.execute(KEY, { discard: true }))
  const warning = async (text: string): Promise<string> => {
    const find = () => cluster.warnings.find((line) => line.includes(text))
    await cluster.until(`the log has "${text}"`, () => find() !== undefined, 1_800_000)
    return find()!
  }
  const resumeStuck = async (reason: RegExp): Promise<void> => {
    assert.match(await warning("is stuck"), reason)
    await cluster.get("a", until(Effect.map(listed, ([entry]) => entry?.status === "Stuck")), 5000)
    await cluster.get("a", Flow.resume(id))
  }
  return { cluster, id, notes, warning, resumeStuck, result: (node = "a") => cluster.get(node, Flow.execute(KEY)) }
}

/** Queues with 10,000 bytes left of their 128 MiB, which take too long to fill. */
const layerNearlyFull = Layer.unwrap(Effect.gen(function* () {
  const retrier = yield* Retrier.make
  const messenger = new Messenger(makeClients(yield* Effect.context<Sworm.Backend>()), retrier)
  const lengths = new Map<object, number>()
  const backlog = {
    set: lengths.set.bind(lengths),
    get total() {
      return [...lengths.values()].reduce((a, b) => a + b, 128 * 2 ** 20 - 10_000)
    }
  }
  return PersistedQueue.layer.pipe(
    Layer.provideMerge(Layer.effect(PersistedQueue.PersistedQueueStore)(makeQueueStore(retrier))),
    Layer.provide(Layer.provide(Queues.layer, layerItems(retrier, messenger, backlog as never)))
  )
}))

describe("a job", () => {
  const slow = (notes: Notes, node: string) =>
    Layer.merge(WithJob, DurableQueue.worker(Jobs, () => Effect.tap(notes.note(node), Effect.sleep(8000))))

  it("fails permanently after ten attempts, and a resume enqueues it again", async () => {
    const { notes, result, resumeStuck, warning } = await begin((notes) => {
      const work = Effect.map(notes.note("job"), () => notes.count("job") > 10 ? "done" : "x".repeat(600_000))
      return Layer.merge(WithJob, DurableQueue.worker(Jobs, () => work))
    })
    await warning("is given up in attempt 10")
    await resumeStuck(/its job .* was given up/)
    assert.deepStrictEqual([await result(), notes.count("job")], ["done", 11])
  })

  it("waits for a worker whose schema can decode it", async () => {
    const outdated = Layer.merge(WithJob, DurableQueue.worker(queueOf(Schema.Literal("other")), () => Effect.never))
    const { cluster, result, warning } = await begin((notes, node) => node === "a" ? outdated : slow(notes, node))
    await warning("is tried again later")
    await cluster.pass(10_000)
    await cluster.restart("b")
    assert.strictEqual(await result("b"), "b")
  })

  it.each([[20_000, "a"], [1000, "b"]])("has %i ms to finish when the only node leaves", async (finishWithin, node) => {
    const { cluster, notes, result } = await begin(slow, { finishWithin })
    await cluster.get("a", notes.has("a"))
    await cluster.leave("a")
    await cluster.form("b")
    assert.strictEqual(await result("b"), node)
    // beyond the lease of the item
    await cluster.pass(40_000)
    assert.deepStrictEqual(notes.lines, [...new Set(["a", node])])
  })

  it("runs again for the same key once the earlier execution has expired", async () => {
    const { cluster, notes, result } = await begin(slow, { keepFor: "1 minute" })
    await cluster.get("a", until(Effect.map(Effect.delay(listed, 5000), ({ length }) => length === 0)))
    assert.deepStrictEqual([await result(), notes.count("a")], ["a", 2])
  })

  it("waits while the queues are full, and other offers fail", async () => {
    const libraryOf = () => ({ Gossip, Workflows: { ...Workflows, layerQueues: layerNearlyFull } })
    const { cluster, warning } = await begin(slow, { libraryOf })
    const key = "x".repeat(4000)
    const queue = await cluster.get("a", PersistedQueue.make({ name: "large", schema: Schema.String }))
    await cluster.get("a", Effect.replicateEffect(queue.offer(key), 2))
    assert.include((await cluster.get("a", Effect.flip(queue.offer(key)))).message, "The queues are full")
    await cluster.get("a", Flow.execute({ key }, { discard: true }))
    await warning("The queues are full")
    assert.strictEqual(
      await cluster.get("a", Effect.andThen(queue.take(() => Effect.void), Flow.execute({ key }))),
      "a"
    )
  })
})

it.each(["runs", "sleeps"])("a child that is removed while it %s is started again by a resume", async (state) => {
  let isMended = false
  const { cluster, notes, result, resumeStuck } = await begin((notes) => {
    const wait = state === "runs" ? Effect.never : DurableDeferred.await(DurableDeferred.make("never"))
    const child = Effect.tap(notes.step("child"), () => isMended ? Effect.void : wait)
    return Layer.merge(Flow.toLayer(() => Child.execute(KEY)), Child.toLayer(() => child))
  })
  await cluster.get(
    "a",
    Effect.gen(function* () {
      const registry = yield* Registry.Registry
      yield* Effect.andThen(notes.has("child"), Effect.sleep(1000))
      if (state === "sleeps") {
        yield* until(Effect.map(registry.running!("workflow/Child").count(), (count) => count === 0))
      }
      const children = yield* makeClients(yield* Effect.context<Sworm.Backend>())("Child")
      yield* children.unregister(yield* Child.executionId(KEY))
    })
  )
  isMended = true
  await resumeStuck(/its child .* was removed/)
  assert.deepStrictEqual([await result(), notes.count("child")], ["child", 2])
})

describe("ActivityConcurrency", () => {
  const Limited = Flow.annotate(Workflows.ActivityConcurrency, 2)

  it("limits the activities of all executions, but neither nested ones nor clocks", async () => {
    let [running, most] = [0, 0]
    const work = Effect.suspend(() => {
      most = Math.max(most, ++running)
      return Effect.delay(Effect.sync(() => `${running--}`), 1000)
    })
    const { cluster } = await begin((notes) =>
      Limited.toLayer(() =>
        Effect.andThen(
          DurableClock.sleep({ name: "nap", duration: 5000 }),
          notes.step("outer", notes.step("inner", work))
        )
      )
    )
    await cluster.get("a", Effect.forEach([..."abcde"], (key) => Flow.execute({ key }), { concurrency: 5 }), 9000)
    assert.strictEqual(most, 2)
  })

  it("lets an interrupt end the wait for a slot", async () => {
    const { cluster, notes } = await begin((notes) => Limited.toLayer(({ key }) => notes.step(key, Effect.never)))
    const start = (key: string) => Effect.tap(Flow.execute({ key }, { discard: true }), Effect.sleep(1000))
    const id = await cluster.get("a", Effect.andThen(start("two"), start("three")))
    await cluster.get("a", Effect.andThen(Flow.interrupt(id), untilResult(Flow, id, "Complete")))
    assert.deepStrictEqual(notes.lines, ["one", "two"])
  })
})

describe("with SuspendOnFailure", () => {
  const Careful = Flow.annotate(Workflow.SuspendOnFailure, true)
  const flaky = (notes: Notes) =>
    notes.step(
      "flaky",
      Effect.suspend(() => notes.count("flaky") > 1 ? Effect.succeed("ok") : Effect.fail("a\n\u001b[1m"))
    )

  it("the log has the error as text, and a resume runs only the failed activity again", async () => {
    const { notes, result, resumeStuck } = await begin((notes) =>
      Careful.toLayer(() => Effect.andThen(notes.undoable("first"), flaky(notes)))
    )
    await resumeStuck(/SuspendOnFailure: a\\n\\u001b\[1m/)
    assert.deepStrictEqual([await result(), notes.lines], ["ok", ["first", "flaky", "flaky"]])
  })

  it("a resume doesn't rerun an activity that has failed within Activity.retry", async () => {
    const { cluster, id, notes, resumeStuck } = await begin((notes) =>
      Careful.toLayer(() => Activity.retry(flaky(notes), { times: 0 }))
    )
    await resumeStuck(/SuspendOnFailure/)
    assert.isTrue((await cluster.get("a", untilResult(Flow, id, "Suspended"))).failed)
    assert.deepStrictEqual(notes.lines, ["flaky"])
  })
})

it("an interrupt reaches the child of an execution that compensates", async () => {
  const { cluster, id, notes } = await begin((notes) => {
    const undo = () => Effect.ignore(notes.step("undo", Effect.never))
    const started = Flow.withCompensation(Child.execute(KEY, { discard: true }), undo)
    const wait = DurableDeferred.await(DurableDeferred.make("never", { success: Schema.String }))
    return Layer.merge(Flow.toLayer(() => Effect.andThen(started, Effect.fail("no"))), Child.toLayer(() => wait))
  })
  await cluster.get("a", Effect.andThen(notes.has("undo"), Flow.interrupt(id)))
  await cluster.get("a", Effect.flatMap(Child.executionId(KEY), (child) => untilResult(Child, child, "Complete")), 5000)
})

it("an activity can fail with null as its error", async () => {
  const failing = Activity.make({ name: "null", error: Schema.Null, execute: Effect.fail(null) })
  const { result } = await begin(() =>
    Flow.toLayer(() => Effect.match(failing, { onFailure: String, onSuccess: () => "" }))
  )
  assert.strictEqual(await result(), "null")
})

it.each([true, false])("a list of executions shows their keys only with ShowsKey: %s", async (shows) => {
  const Shown = shows ? Flow.annotate(Workflows.ShowsKey, true) : Flow
  const cluster = await new Cluster(() => Shown.toLayer(() => Effect.succeed(""))).form("a")
  const [entry] = await cluster.get("a", Effect.andThen(Shown.execute({ key: "k".repeat(300) }), listed))
  assert.strictEqual(entry!.key, shows ? "k".repeat(200) : undefined)
})

// Workflows on several nodes: placement, leaving, restarts, splits, other releases, and what steps cost.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Layer, Option, Schema, Stream } from "effect"
import { Activity, DurableClock, DurableDeferred, DurableQueue } from "effect/workflow"
import { Registry } from "@sworm/sworm"
import * as Workflows from "@sworm/sworm/workflow"
import { variants } from "../../support/variants.ts"
import { Approval, approve, Flow, start } from "./clusterFixtures.ts"
import { KEY, Notes, untilResult, workflowOf } from "./support.ts"
import { backends, Cluster } from "./world.ts"

const Other = workflowOf("Other")
const Mail = DurableQueue.make({
  name: "Mail",
  payload: { key: Schema.String },
  success: Schema.String,
  idempotencyKey: ({ key }) => key
})
const holderOf = (id: string) =>
  Effect.flatMap(
    Registry.Registry,
    ({ running }) => Effect.map(running!("workflow/Flow").whereis(id), (ref) => Option.getOrThrow(ref).node)
  )
const otherThan = (node: string): string => node === "a" ? "b" : "a"
const sleeping = (millis: number) => Effect.delay(Effect.succeed(""), millis)

describe.each(variants(backends))("workflows on %s", (backend) => {
  it("run only on nodes that host them, for a client without a store", async () => {
    const cluster = await new Cluster(
      (id) => id === "c" ? "client" : (id === "a" ? Flow : Other as never).toLayer(() => Effect.succeed(id)),
      { backend }
    ).form("a", "b", "c")
    const keys = Array.from({ length: 8 }, (_, n) => ({ key: `${n}` }))
    const nodes = await cluster.get(
      "c",
      Effect.forEach(keys, (key) => Effect.all([Flow.execute(key), Other.execute(key)]))
    )
    assert.deepStrictEqual(nodes, keys.map(() => ["a", "b"]))
    const listed = Effect.flatMap(
      Workflows.Executions,
      ({ list }) => Stream.runCount(list(Flow, { status: "Succeeded" }))
    )
    assert.strictEqual(await cluster.get("c", listed), 8)
  })

  it("wait for a node that hosts them, and a poll meanwhile doesn't report them as missing", async () => {
    const cluster = await new Cluster((id) => id === "c" ? "client" : Flow.toLayer(() => Effect.succeed("done")), {
      backend
    })
      .form("a")
    const id = await cluster.get("a", Effect.tap(start, Flow.execute(KEY)))
    await cluster.restart("c")
    const [started, polled] = [
      cluster.world.run("c", Flow.execute({ key: "next" }))!,
      cluster.world.run("c", Flow.poll(id))!
    ]
    await cluster.until(
      "the wait is logged",
      () => cluster.warnings.some((line) => /tried again: .*no node that hosts "workflow\/Flow"/.test(line))
    )
    await cluster.form("a")
    await cluster.until("both have answers", () => started.exit !== undefined && polled.exit !== undefined)
    assert.deepStrictEqual([started.exit, Exit.map(polled.exit!, Option.isSome)], [
      Exit.succeed("done"),
      Exit.succeed(true)
    ])
  })

  it("finish their running activities on a node that leaves, and continue elsewhere", async () => {
    const notes = new Notes()
    const cluster = await new Cluster(
      (id) =>
        Flow.toLayer(() =>
          Effect.andThen(notes.undoable("first"), notes.step("slow", sleeping(8000))).pipe(
            Effect.andThen(notes.step("next", Effect.succeed(id)))
          )
        ),
      { backend }
    ).form("a", "b")
    const holder = await cluster.get("a", Effect.flatMap(Effect.tap(start, notes.has("slow")), holderOf))
    cluster.world.leave(holder)
    assert.strictEqual(await cluster.get(otherThan(holder), Flow.execute(KEY)), otherThan(holder))
    assert.deepStrictEqual(notes.lines, ["first", "slow", "next"])
  })

  it("repeat an activity that outlasts finishWithin, and start no compensation for that", async () => {
    const notes = new Notes()
    const first = Flow.withCompensation(notes.step("first"), () => Effect.asVoid(notes.note("undo")))
    const body = Effect.andThen(first, notes.step("slow", sleeping(8000)))
    const cluster = await new Cluster(() => Flow.toLayer(() => body), { backend, finishWithin: "1 second" }).form(
      "a",
      "b"
    )
    const holder = await cluster.get("a", Effect.flatMap(Effect.tap(start, notes.has("slow")), holderOf))
    cluster.world.leave(holder)
    await cluster.get(otherThan(holder), Flow.execute(KEY))
    assert.deepStrictEqual(notes.lines, ["first", "slow", "slow"])
    assert.include(cluster.warnings.join(), "raise finishWithin")
  })

  it("continue by themselves after restarts of all nodes: activities, clocks, signals and queued items", async () => {
    const notes = new Notes()
    const body = Effect.gen(function* () {
      yield* notes.step("work", sleeping(1000))
      yield* DurableClock.sleep({ name: "nap", duration: "70 seconds" })
      yield* notes.step("woken")
      yield* DurableDeferred.await(Approval)
      return yield* notes.step(yield* DurableQueue.process(Mail, KEY))
    })
    const worker = DurableQueue.worker(
      Mail,
      () => Effect.andThen(notes.note("mailing"), Effect.delay(Effect.succeed("mailed"), 1000))
    )
    const cluster = await new Cluster(() => Layer.merge(Flow.toLayer(() => body), worker), { backend }).form("a")
    const noted = (line: string, times = 1) => cluster.until(line, () => notes.count(line) === times)
    const id = await cluster.get("a", Effect.tap(start, notes.has("work")))
    await cluster.restart("b")
    await noted("work", 2)
    await cluster.get("b", Effect.andThen(untilResult(Flow, id, "Suspended"), approve))
    await cluster.restart("a")
    await noted("mailing")
    await cluster.restart("b")
    await noted("mailed")
    assert.deepStrictEqual(notes.lines, ["work", "work", "woken", "mailing", "mailing", "mailed"])
  })

  it.each(["before", "after"])(
    "compensate an activity that a crash cuts off %s their interrupt, and begin no other",
    async (when) => {
      const notes = new Notes()
      const charge = Flow.withCompensation(
        notes.step("charge", sleeping(5000)),
        () => Effect.ignore(notes.step("refund"))
      )
      const cluster = await new Cluster(() => Flow.toLayer(() => Effect.andThen(charge, notes.step("ship"))), {
        backend
      })
        .form("a")
      const id = await cluster.get("a", Effect.tap(start, notes.has("charge")))
      if (when === "before") {
        await cluster.restart("a")
      }
      await cluster.get("a", Flow.interrupt(id))
      if (when === "after") await cluster.restart("a")
      assert.isTrue(Exit.hasInterrupts((await cluster.get("a", untilResult(Flow, id, "Complete"))).exit))
      assert.deepStrictEqual(notes.lines, ["charge", "charge", "refund"])
    }
  )

  it("end as interrupted after a crash in their compensations, if their child was interrupted", async () => {
    const notes = new Notes()
    const slowToUndo = Flow.withCompensation(
      notes.step("book"),
      () => Effect.ignore(notes.step("cancel", sleeping(5000)))
    )
    const both = Layer.merge(
      Flow.toLayer((key) => Effect.andThen(slowToUndo, Other.execute(key))),
      Other.toLayer(() => DurableDeferred.await(Approval))
    )
    const cluster = await new Cluster(() => both, { backend }).form("a")
    const id = await cluster.get("a", Effect.tap(start, (id) => untilResult(Flow, id, "Suspended")))
    const childEnds = Effect.flatMap(Other.executionId(KEY), (child) => untilResult(Other, child, "Complete"))
    await cluster.get("a", Effect.andThen(Flow.interrupt(id), childEnds))
    await cluster.restart("a")
    const { exit } = await cluster.get("a", untilResult(Flow, id, "Complete"))
    assert.deepStrictEqual([Exit.hasInterrupts(exit), Exit.hasDies(exit)], [true, false])
  })

  it("stay interrupted after a crash in their compensations, although the signal has come since", async () => {
    const notes = new Notes()
    const slowToUndo = Flow.withCompensation(
      notes.step("book"),
      () => Effect.ignore(notes.step("cancel", sleeping(5000)))
    )
    const cluster = await new Cluster(
      () => Flow.toLayer(() => Effect.andThen(slowToUndo, DurableDeferred.await(Approval))),
      { backend }
    )
      .form("a")
    const id = await cluster.get("a", Effect.tap(start, (id) => untilResult(Flow, id, "Suspended")))
    await cluster.get("a", Flow.interrupt(id).pipe(Effect.andThen(notes.has("cancel")), Effect.andThen(approve)))
    await cluster.restart("a")
    assert.isTrue(Exit.hasInterrupts((await cluster.get("a", untilResult(Flow, id, "Complete"))).exit))
    assert.deepStrictEqual(notes.lines, ["book", "cancel", "cancel"])
  })
})

describe("an execution in a partition", () => {
  it("begins no step on the instance that is outdated", async () => {
    const notes = new Notes()
    let first: string | undefined
    const cluster = await new Cluster((id) =>
      Flow.toLayer(Effect.fnUntraced(function* () {
        yield* notes.step("one")
        // only the first node is slow between two steps
        if ((first ??= id) === id) yield* Effect.sleep(30_000)
        return yield* Effect.andThen(notes.step("two"), notes.step("three"))
      }))
    ).form("a", "b")
    await cluster.get("a", start)
    await cluster.until("it is between its steps", () => first !== undefined)
    cluster.world.network.partition(["a"], ["b"])
    await cluster.until("the other side has gone on", () => notes.count("three") === 1)
    assert.strictEqual(await cluster.get(first!, Flow.execute(KEY)), "three")
    assert.deepStrictEqual(notes.lines, ["one", "two", "three"])
  })
})

describe("a release with another schema", () => {
  it.each(["payload", "activity", "deferred"])(
    "leaves the execution stuck at its %s, until a compatible release resumes it",
    async (what) => {
      const notes = new Notes()
      let changed = ""
      const schemaOf = (part: string) => (part === changed ? Schema.Int : Schema.String) as unknown as Schema.String
      const cluster = await new Cluster(() =>
        (changed === "payload"
          ? Object.assign(Flow.annotateMerge(Flow.annotations), { payloadSchema: Schema.Struct({ n: Schema.Int }) })
          : Flow)
          .toLayer(Effect.fnUntraced(function* () {
            yield* notes.undoable("first")
            yield* Activity.make({ name: "read", success: schemaOf("activity"), execute: notes.note("read") })
            return yield* DurableDeferred.await(DurableDeferred.make("Approval", { success: schemaOf("deferred") }))
          }))
      ).form("a")
      const id = await cluster.get("a", Effect.tap(start, (id) => untilResult(Flow, id, "Suspended")))
      changed = what
      await cluster.restart("a")
      await cluster.get("a", approve)
      await cluster.until("it is stuck", () => cluster.warnings.some((line) => line.includes("is stuck")))
      assert.match(
        cluster.warnings.at(-1)!,
        new RegExp(`the (result of the )?${what}.* doesn't fit the schema of this program`)
      )
      await cluster.get("a", untilResult(Flow, id, "Suspended"))
      changed = ""
      await cluster.restart("a")
      assert.strictEqual(await cluster.get("a", Effect.andThen(Flow.resume(id), Flow.execute(KEY))), "yes")
      assert.deepStrictEqual(notes.lines, ["first", "read"])
    }
  )
})

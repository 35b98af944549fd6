// H22: casts of one sender to one name are handled in order and at most once, wherever the process moves. A lost one
// delays later ones for a moment only, and is counted.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Layer, Metric, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { type Placement, Process, Sworm } from "@sworm/sworm"
import { REORDER_WAIT_MS } from "../../../src/protocol/rules/casts.ts"
import { dropped, lost } from "../../../src/messaging/calls/droppedCasts.ts"
import { variants } from "../../support/variants.ts"
import { EngineCluster, type EngineClusterOptions } from "../engineCluster.ts"
import { Stage, steer, steerOnAllSides, TIMEOUT_MS } from "../support.ts"

/** Records the messages that it gets, in order. */
const Diary = Process.make("Diary", {
  state: Schema.Array(Schema.String),
  protocol: [
    Rpc.make("Note", { payload: { text: Schema.String } }),
    Rpc.make("Slow", { payload: { text: Schema.String } }),
    Rpc.make("Wait", { payload: { door: Schema.String } })
  ]
})

interface Diaries {
  readonly "~diaries": never
}

type Client = Sworm.SwormClient<typeof Diary>

const NAME = "one@a"

/** A cluster whose processes report what they handle, on any node. */
class DiaryCluster extends EngineCluster<Diaries, Client> {
  readonly stage: Stage
  endsSlowly = false
  readonly #lostBefore = countOf(lost)
  readonly #droppedBefore = countOf(dropped)

  constructor(options: EngineClusterOptions = {}, mailboxCapacity = 1024, placement = steer) {
    const stage = new Stage()
    class Service extends Sworm.Service<Diaries>()("Diaries", {
      processes: [Diary],
      placement,
      redistribution: "passive",
      mailboxCapacity
    }) {}
    const note = (text: string, { state }: Process.Self<ReadonlyArray<string>>) =>
      Effect.andThen(stage.note(text), Ref.update(state, (all) => [...all, text]))
    const implementation = Service.toLayer(Diary, {
      init: () => Effect.succeed([]),
      // with `endsSlowly`, a copy that has moved away closes only when its door is opened
      stop: () => this.endsSlowly ? stage.pass("end") : Effect.void,
      handlers: {
        Note: ({ text }, self) => note(text, self),
        Slow: ({ text }, self) => Effect.andThen(Effect.sleep("5 millis"), note(text, self)),
        Wait: ({ door }) => stage.pass(door)
      }
    })
    super({ service: Service, layer: Layer.provide(Service.layer, implementation) }, options)
    this.stage = stage
  }

  /** Nodes that all know where the process is: on `a`. */
  static async of(
    ids: ReadonlyArray<string>,
    options?: EngineClusterOptions,
    mailboxCapacity?: number,
    placement?: Placement.Placement
  ): Promise<DiaryCluster> {
    const cluster = new DiaryCluster(options, mailboxCapacity, placement)
    await cluster.form(...ids)
    await cluster.get("a", (diaries) => diaries.register(NAME, Diary, {}))
    await cluster.until("all know it", () => ids.every((id) => cluster.whereis(id, NAME) === "a"))
    return cluster
  }

  get handled(): ReadonlyArray<string> {
    return this.stage.lines
  }

  /** Casts waited for in vain, in this cluster. */
  get lost(): number {
    return countOf(lost) - this.#lostBefore
  }

  get dropped(): number {
    return countOf(dropped) - this.#droppedBefore
  }

  async cast(id: string, text: string): Promise<void> {
    assert.isTrue(await this.get(id, (diaries) => diaries.cast(Diary, NAME, "Note", { text })))
  }

  /** How long frames take from now on. */
  delay(millis: number): void {
    this.world.network.change({ delay: { minMs: millis, maxMs: millis } })
  }

  /** Sends a cast with this delay, so that all others may overtake it. */
  async castLate(id: string, text: string, millis: number): Promise<void> {
    this.world.network.change({ delay: { minMs: millis, maxMs: millis }, reordering: 1 })
    await this.cast(id, text)
    this.delay(1)
  }

  async move(to: string, asked: string): Promise<void> {
    const exit = await this.ended(this.moving(NAME, to, asked))
    assert.isTrue(Exit.isSuccess(exit), String(exit))
  }

  async has(...texts: ReadonlyArray<string>): Promise<void> {
    await this.until(`it has handled ${texts.join()}`, () => this.handled.length >= texts.length)
    assert.deepStrictEqual(this.handled, texts)
  }
}

const countOf = (metric: typeof lost): number => Number(Effect.runSync(Metric.value(metric)).count)

describe("[H22] casts while their process moves", () => {
  it("[H22] the second cast reaches the new node before the forwarded first one, and waits for it", async () => {
    const cluster = await DiaryCluster.of(["a", "b", "c"])
    await cluster.castLate("c", "1", 300)
    await cluster.move("b", "a")
    await cluster.until("c knows", () => cluster.whereis("c", NAME) === "b")
    await cluster.cast("c", "2")
    await cluster.pass(20)
    assert.deepStrictEqual(cluster.handled, [], "the first is still under way")
    await cluster.has("1", "2")
    assert.strictEqual(cluster.lost, 0)
  }, TIMEOUT_MS)

  it("[H22] a cast from the new node waits for an earlier one that is still on its way to the old node", async () => {
    const cluster = await DiaryCluster.of(["a", "b"])
    await cluster.castLate("b", "1", 300)
    const moving = cluster.moving(NAME, "b", "a")
    await cluster.until("it is here", () => cluster.running("b").length === 1 && cluster.whereis("b", NAME) === "b")
    await cluster.cast("b", "2")
    await cluster.has("1", "2")
    await cluster.ended(moving)
    assert.strictEqual(cluster.lost, 0)
  }, TIMEOUT_MS)

  it("[H22] the new node doesn't wait for casts that were handled before the move", async () => {
    const cluster = await DiaryCluster.of(["a", "b", "c"])
    for (const text of ["1", "2", "3"]) await cluster.cast("c", text)
    await cluster.has("1", "2", "3")
    await cluster.move("b", "a")
    await cluster.until("c knows", () => cluster.whereis("c", NAME) === "b")
    await cluster.cast("c", "4")
    await cluster.pass(REORDER_WAIT_MS / 2)
    assert.deepStrictEqual(cluster.handled, ["1", "2", "3", "4"])
    assert.strictEqual(cluster.lost, 0)
  }, TIMEOUT_MS)

  it("[H22] local casts that wait when the process leaves are handled before later ones", async () => {
    const cluster = await DiaryCluster.of(["a", "b"])
    const waiting = cluster.begin("b", (diaries) => diaries.client(Diary, NAME).Wait({ door: "door" }))
    await cluster.until("it waits", () => cluster.stage.count("at door") === 1)
    for (const text of ["1", "2", "3"]) await cluster.cast("a", text)
    const moving = cluster.moving(NAME, "b", "a")
    await cluster.pass(50)
    Effect.runSync(cluster.stage.open("door"))
    await cluster.until("a knows", () => cluster.whereis("a", NAME) === "b")
    for (const text of ["4", "5"]) await cluster.cast("a", text)
    await cluster.has("at door", "1", "2", "3", "4", "5")
    await cluster.ended(moving)
    await cluster.ended(waiting)
    assert.strictEqual(cluster.lost, 0)
  }, TIMEOUT_MS)

  it(
    "[H22] casts that wait when the process leaves are handled before those that reach the new node earlier",
    async () => {
      const cluster = await DiaryCluster.of(["a", "b", "c"])
      cluster.endsSlowly = true
      const waiting = cluster.begin("b", (diaries) => diaries.client(Diary, NAME).Wait({ door: "door" }))
      await cluster.until("it waits", () => cluster.stage.count("at door") === 1)
      for (const text of ["1", "2"]) for (const id of ["a", "c"]) await cluster.cast(id, `${id} ${text}`)
      const moving = cluster.moving(NAME, "b", "a")
      await cluster.pass(50)
      Effect.runSync(cluster.stage.open("door"))
      await cluster.until(
        "the old copy ends",
        () => cluster.stage.count("at end") === 1 && cluster.whereis("c", NAME) === "b"
      )
      for (const text of ["3", "4"]) for (const id of ["a", "c"]) await cluster.cast(id, `${id} ${text}`)
      // longer than anything is waited for on its own
      await cluster.always("it does not serve yet", () => cluster.handled.length === 2, 3 * REORDER_WAIT_MS)
      Effect.runSync(cluster.stage.open("end"))
      await cluster.until("all are handled", () => cluster.handled.length === 10)
      for (const id of ["a", "c"]) {
        const own = cluster.handled.filter((text) => text.startsWith(`${id} `))
        assert.deepStrictEqual(own, ["1", "2", "3", "4"].map((text) => `${id} ${text}`))
      }
      await cluster.ended(moving)
      await cluster.ended(waiting)
      assert.deepStrictEqual([cluster.lost, cluster.dropped], [0, 0])
    },
    TIMEOUT_MS
  )

  it(
    "[H22] a cast that arrived out of order moves with the process, and is handled after its predecessor",
    async () => {
      const cluster = await DiaryCluster.of(["a", "b", "c"])
      await cluster.castLate("c", "1", 200)
      await cluster.cast("c", "2")
      await cluster.pass(10)
      await cluster.move("b", "a")
      assert.deepStrictEqual(cluster.handled, [])
      await cluster.pass(250)
      assert.deepStrictEqual(cluster.handled, ["1", "2"])
    },
    TIMEOUT_MS
  )

  it("[H22] a cast that was skipped as lost is not waited for again on the new node", async () => {
    const cluster = await DiaryCluster.of(["a", "b", "c"])
    const waiting = cluster.begin("b", (diaries) => diaries.client(Diary, NAME).Wait({ door: "door" }))
    await cluster.until("it waits", () => cluster.stage.count("at door") === 1)
    await cluster.cast("c", "1")
    await cluster.pass(50)
    cluster.world.network.cut("c", "a")
    await cluster.cast("c", "lost")
    await cluster.pass(50)
    cluster.world.network.heal()
    await cluster.cast("c", "2")
    await cluster.until("it is given up", () => cluster.lost === 1)
    const moving = cluster.moving(NAME, "b", "a")
    await cluster.pass(50)
    Effect.runSync(cluster.stage.open("door"))
    await cluster.ended(moving)
    await cluster.ended(waiting)
    await cluster.pass(REORDER_WAIT_MS / 2)
    assert.deepStrictEqual(cluster.handled, ["at door", "1", "2"])
    assert.strictEqual(cluster.lost, 1)
  }, TIMEOUT_MS)

  it.each(["casts", "calls"])(
    "[R6] [H22] queued messages keep their order if forwarding them takes several frames (%s)",
    async (what) => {
      const cluster = await DiaryCluster.of(["a", "b", "c"])
      const waiting = cluster.begin("b", (diaries) => diaries.client(Diary, NAME).Wait({ door: "door" }))
      await cluster.until("it waits", () => cluster.stage.count("at door") === 1)
      const texts = Array.from({ length: 40 }, (_, i) => `${i}${"x".repeat(16_000)}`)
      for (const text of texts) {
        if (what === "casts") await cluster.get("c", (diaries) => diaries.cast(Diary, NAME, "Slow", { text }))
        else cluster.begin("c", (diaries) => diaries.client(Diary, NAME).Slow({ text }))
        await cluster.pass(5)
      }
      const moving = cluster.moving(NAME, "b", "a")
      await cluster.pass(50)
      Effect.runSync(cluster.stage.open("door"))
      await cluster.ended(moving)
      await cluster.ended(waiting)
      await cluster.until("all are handled", () => cluster.handled.length === 41)
      assert.deepStrictEqual(cluster.handled.slice(1), texts)
      assert.strictEqual(cluster.lost, 0)
    },
    TIMEOUT_MS
  )

  it(
    "[H22] a cast that is sent directly to the new node waits until the whole forwarded mailbox has arrived",
    async () => {
      const cluster = await DiaryCluster.of(["a", "b", "c"])
      const waiting = cluster.begin("b", (diaries) => diaries.client(Diary, NAME).Wait({ door: "door" }))
      await cluster.until("it waits", () => cluster.stage.count("at door") === 1)
      const texts = Array.from({ length: 60 }, (_, i) => `${i}${"x".repeat(16_000)}`)
      for (const text of texts) await cluster.cast("c", text)
      await cluster.pass(50)
      cluster.delay(250)
      const moving = cluster.moving(NAME, "b", "a")
      await cluster.pass(50)
      Effect.runSync(cluster.stage.open("door"))
      await cluster.until("c knows", () => cluster.whereis("c", NAME) === "b")
      await cluster.cast("c", "last")
      await cluster.ended(moving)
      await cluster.ended(waiting)
      await cluster.has("at door", ...texts, "last")
      assert.strictEqual(cluster.lost, 0)
    },
    TIMEOUT_MS
  )

  it.each(variants([1, 2, 3, 4, 5, 6]))(
    "[H22] casts of three nodes are handled once and in order while the process moves back and forth (seed %i)",
    async (seed) => {
      const cluster = await DiaryCluster.of(["a", "b", "c"], { seed, weather: { delay: { minMs: 1, maxMs: 30 } } })
      const each = Array.from({ length: 80 }, (_, i) => i)
      // in every other seed, messages wait when the process moves
      const isBusy = seed % 2 === 0
      const casting = ["a", "b", "c"].map((id) =>
        cluster.begin(
          id,
          (diaries) =>
            Effect.forEach(each, (i) =>
              diaries.cast(Diary, NAME, isBusy && i % 3 === 0 ? "Slow" : "Note", { text: `${id} ${i}` }).pipe(
                Effect.tap(Effect.sleep(2 + (i * seed) % 11))
              ))
        )
      )
      for (const to of ["b", "c", "a", "c", "b", "a"]) {
        await cluster.move(to, "a")
        await cluster.pass(10 * seed)
      }
      for (const running of casting) await cluster.ended(running)
      await cluster.until("all are handled", () => cluster.handled.length >= 3 * each.length)
      for (const id of ["a", "b", "c"]) {
        const own = cluster.handled.filter((text) => text.startsWith(id))
        assert.deepStrictEqual(own, each.map((i) => `${id} ${i}`))
      }
      assert.deepStrictEqual([cluster.lost, cluster.dropped], [0, 0])
    },
    TIMEOUT_MS
  )

  it("[H22] if the move is cancelled, the casts that have reached the target node go back to the process", async () => {
    const cluster = await DiaryCluster.of(["a", "b", "c"], { settings: { handoffTimeout: "800 millis" } })
    cluster.delay(20)
    const moving = cluster.moving(NAME, "b", "a")
    // the offer has arrived, its answer not
    await cluster.pass(30)
    cluster.world.network.partition(["a"], ["b"])
    await cluster.until("c knows what is prepared", () => cluster.whereis("c", NAME) === "b")
    for (const text of ["1", "2"]) await cluster.cast("c", text)
    assert.isTrue(Exit.isFailure(await cluster.ended(moving)))
    assert.deepStrictEqual(cluster.handled, [])
    cluster.world.network.heal()
    await cluster.until("it stays", () => ["a", "b", "c"].every((id) => cluster.whereis(id, NAME) === "a"))
    await cluster.cast("c", "3")
    await cluster.has("1", "2", "3")
    assert.deepStrictEqual([cluster.lost, cluster.dropped], [0, 0])
  }, TIMEOUT_MS)
})

describe("[H22] casts over an unreliable network", () => {
  it.each(variants([1, 2, 3]))(
    "[H22] are handled once and in order if frames are repeated and reordered (seed %i)",
    async (seed) => {
      const cluster = await DiaryCluster.of(["a", "b"], { seed })
      cluster.world.network.change({ delay: { minMs: 1, maxMs: 40 }, duplication: 0.5, reordering: 0.5 })
      const texts = Array.from({ length: 60 }, (_, i) => String(i))
      for (const text of texts) await cluster.cast("b", text)
      await cluster.has(...texts)
      await cluster.pass(2000)
      assert.deepStrictEqual(cluster.handled, texts)
      assert.strictEqual(cluster.lost, 0)
    },
    TIMEOUT_MS
  )

  it("[H22] wait half a second for a missing earlier cast, which is then counted as lost", async () => {
    const cluster = await DiaryCluster.of(["a", "b"])
    await cluster.cast("b", "1")
    await cluster.has("1")
    cluster.world.network.cut("b", "a")
    await cluster.cast("b", "lost")
    await cluster.pass(50)
    cluster.world.network.heal()
    await cluster.cast("b", "2")
    await cluster.cast("b", "3")
    await cluster.always("they wait", () => cluster.handled.length === 1, REORDER_WAIT_MS - 50)
    await cluster.has("1", "2", "3")
    assert.strictEqual(cluster.lost, 1)
    await cluster.cast("b", "4")
    await cluster.pass(50)
    assert.deepStrictEqual(cluster.handled, ["1", "2", "3", "4"], "it is waited for once")
  }, TIMEOUT_MS)

  it("[H22] to a process that was lost with its node don't wait for earlier ones", async () => {
    const cluster = await DiaryCluster.of(["a", "b", "c"])
    for (const text of ["1", "2", "3"]) await cluster.cast("c", text)
    await cluster.has("1", "2", "3")
    cluster.world.crash("a")
    await cluster.until(
      "it starts again",
      () => cluster.running("b", "c").length === 1 && cluster.whereis("c", NAME) !== "a"
    )
    for (const text of ["4", "5"]) await cluster.cast("c", text)
    await cluster.pass(REORDER_WAIT_MS / 2)
    assert.deepStrictEqual(cluster.handled, ["1", "2", "3", "4", "5"])
    assert.strictEqual(cluster.lost, 0)
  }, TIMEOUT_MS)

  it("[H22] after a partition, the surviving instance knows which casts the other has handled", async () => {
    const cluster = await DiaryCluster.of(["a", "b", "c", "d"], {}, undefined, steerOnAllSides)
    await cluster.cast("b", "b 1")
    await cluster.part(["a", "b"], ["c", "d"])
    await cluster.until("both sides run it", () => cluster.running("c", "d").length === 1)
    for (const [id, text] of [["b", "b 2"], ["b", "b 3"], ["d", "d 1"], ["d", "d 2"]] as const) {
      await cluster.cast(id, text)
    }
    await cluster.until("each side has its own", () => cluster.handled.length === 5)
    await cluster.heal()
    await cluster.until("one is left", () => cluster.running().length === 1 && cluster.isAgreed())
    for (const id of ["a", "b", "c", "d"]) await cluster.cast(id, `${id} again`)
    // a gap would be counted as lost
    await cluster.until("all are handled", () => cluster.handled.length === 9)
    assert.deepStrictEqual([...cluster.handled.slice(5)].sort(), ["a again", "b again", "c again", "d again"])
    assert.strictEqual(cluster.lost, 0)
  }, TIMEOUT_MS)
})

it("[H22] a full mailbox drops and counts further casts, and delays nothing else", async () => {
  const cluster = await DiaryCluster.of(["a", "b"], {}, 2)
  await cluster.get("b", (diaries) => diaries.cast(Diary, NAME, "Wait", { door: "door" }))
  await cluster.until("it waits", () => cluster.stage.count("at door") === 1)
  for (const text of ["1", "2", "3", "4"]) await cluster.cast("b", text)
  await cluster.until("two were dropped", () => cluster.dropped === 2)
  await cluster.cast("a", "5")
  assert.strictEqual(cluster.dropped, 3, "of its own node, too")
  Effect.runSync(cluster.stage.open("door"))
  await cluster.has("at door", "1", "2")
  await cluster.cast("b", "6")
  await cluster.pass(REORDER_WAIT_MS / 2)
  assert.deepStrictEqual(cluster.handled, ["at door", "1", "2", "6"])
  assert.strictEqual(cluster.lost, 0)
}, TIMEOUT_MS)

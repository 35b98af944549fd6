// Nightly only.
// A node whose memory is nearly used up gets no more processes, and keeps its own.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Option, Stream } from "effect"
import { Supervisor } from "@sworm/sworm"
import { heapInUse, oldSpaceLimit } from "../../../../adapters/websocket/memoryUsage.ts"
import { MemoryLimit } from "../../../../src/node/memoryLimit.ts"
import type { MemoryUse } from "../../../../src/util/pacing/memory.ts"
import { EngineCluster, type EngineClusterOptions } from "../../engineCluster.ts"
import { Stage, Thing, thingsOf, TIMEOUT_MS } from "../../support.ts"

const MIB = 2 ** 20

/** Starts a cluster whose nodes use this much of 100 MiB. The values may change while it runs. */
const clusterOf = (used: Record<string, number>, options: EngineClusterOptions = {}, snapshot?: false) =>
  new EngineCluster(thingsOf(new Stage(), { snapshot }), {
    ...options,
    memory: (id) => () => [{ of: "heap", usedBytes: (used[id] ?? 10) * MIB, limitBytes: 100 * MIB }]
  })

const NAMES = Array.from({ length: 12 }, (_, n) => `${n}@b`)

describe("a node with little free memory", () => {
  it("gets no new processes, and registrations fail if no node has room", async () => {
    const used: Record<string, number> = { b: 90 }
    const cluster = clusterOf(used)
    await cluster.form("a", "b", "c")
    const ref = await cluster.get("a", (things) => things.register("one@b", Thing, { start: 1 }))
    assert.notStrictEqual(ref.node, "b")
    Object.assign(used, { a: 90, c: 90 })
    await cluster.pass(1000)
    const exit = await cluster.ask("a", (things) => things.register("two@b", Thing, { start: 1 }))
    const error = Option.getOrThrow(Exit.findErrorOption(exit))
    assert.strictEqual(error._tag, "TooManyProcesses")
    assert.include(error.message, "has little memory left")
    // running processes continue
    assert.deepStrictEqual(await cluster.ask("b", (things) => things.client(Thing, "one@b").Get()), Exit.succeed(1))
  }, TIMEOUT_MS)

  it("takes no processes of a leaving node, which go to another with their states", async () => {
    const used: Record<string, number> = {}
    const cluster = clusterOf(used)
    await cluster.form("a", "b", "c")
    await cluster.get(
      "a",
      (things) =>
        Effect.forEach(NAMES, (name) => things.register(name, Thing, { start: 7 }), { concurrency: "unbounded" })
    )
    used["a"] = 90
    await cluster.leave("b")
    assert.strictEqual(cluster.running("c").length, NAMES.length)
    assert.strictEqual(cluster.running("a").length, 0)
    assert.deepStrictEqual(await cluster.ask("a", (things) => things.client(Thing, NAMES[0]!).Get()), Exit.succeed(7))
  }, TIMEOUT_MS)

  it(
    "moves few processes at a time when it leaves, since each needs memory for a second copy of its state",
    async () => {
      const most: Array<number> = []
      for (const usedMiB of [10, 80]) {
        const cluster = clusterOf({ b: usedMiB }, { settings: { shutdownTimeout: "20 seconds" } })
        await cluster.form("a", "b", "c")
        const names = Array.from({ length: 400 }, (_, n) => ({ name: `${n}@b`, args: { start: 1 } }))
        await cluster.get("b", (things) => things.registerAll(Thing, names))
        // each round of moves takes a second
        cluster.world.network.change({ delay: { minMs: 240, maxMs: 250 } })
        const leaving = cluster.world.leave("b")!
        const moving = Effect.flatMap(Supervisor.Supervisor, ({ which }) => which("Things", "b"))
        let highest = 0
        await cluster.until("it has left", () => {
          const frozen = cluster.look("b", moving, []).filter(({ status }) => status === "moving").length
          highest = Math.max(highest, frozen)
          return leaving.exit !== undefined
        })
        assert.strictEqual(cluster.running("a", "c").length, names.length)
        most.push(highest)
      }
      assert.isAbove(most[0]!, 64)
      assert.isAtMost(most[1]!, 64)
    },
    TIMEOUT_MS
  )

  it("gets processes of a leaving node once it has room again, and states that nobody took are reported", async () => {
    for (const roomAfterMs of [1500, Infinity]) {
      const used: Record<string, number> = {}
      const cluster = clusterOf(used, { settings: { shutdownTimeout: "5 seconds" } }, false)
      await cluster.form("a", "b", "c")
      await cluster.get(
        "a",
        (things) =>
          Effect.forEach(NAMES, (name) => things.register(name, Thing, { start: 7 }), { concurrency: "unbounded" })
      )
      Object.assign(used, { a: 90, c: 90 })
      const lost: Array<string> = []
      cluster.begin(
        "b",
        () =>
          Effect.flatMap(
            Supervisor.Supervisor,
            ({ events }) =>
              Stream.runForEach(events, (event) =>
                Effect.sync(() => event._tag === "StateLost" && lost.push(event.ref.name)))
          )
      )
      await cluster.pass(100)
      const leaving = cluster.world.leave("b")!
      if (roomAfterMs < Infinity) {
        await cluster.pass(roomAfterMs)
        Object.assign(used, { a: 10, c: 10 })
      }
      await cluster.until("it has left", () => leaving.exit !== undefined)
      assert.strictEqual(lost.length, roomAfterMs < Infinity ? 0 : NAMES.length)
      if (roomAfterMs < Infinity) assert.strictEqual(cluster.running("a", "c").length, NAMES.length)
    }
  }, TIMEOUT_MS)
})

describe("the free memory of a node", () => {
  const heap = (usedBytes: number): MemoryUse => ({ of: "heap", usedBytes, limitBytes: 1000 })
  const program = (usedBytes: number, limitBytes = 1000): MemoryUse => ({ of: "program", usedBytes, limitBytes })
  const cases: ReadonlyArray<
    readonly [isFull: boolean, uses: ReadonlyArray<MemoryUse>, max?: number | undefined, more?: number]
  > = [
    [false, []],
    [false, [heap(840)]],
    [true, [heap(850)]],
    [true, [heap(700)], undefined, 200],
    [false, [heap(100), program(900)]],
    [true, [heap(100), program(950)]],
    [false, [program(1e12, Infinity)]],
    // an option in place of the program's limit
    [true, [program(500, Infinity)], 400],
    [false, [program(990)], 2000],
    [true, [heap(900), program(990)], 2000],
    [false, [heap(999), program(999)], Infinity]
  ]
  it("depends on the heap and on the whole program", () => {
    for (const [isFull, uses, max, more] of cases) {
      assert.strictEqual(
        new MemoryLimit(() => uses, max, () => 0).isFull(more),
        isFull,
        JSON.stringify([uses, max, more])
      )
    }
  })

  it("is measured by the old space, whose limit ends a program, and not by V8's total limit", () => {
    const limit = (mib: number, flags = "", isDeno = false) =>
      Math.round(oldSpaceLimit(mib * MIB, { flags, isDeno }) / MIB)
    // values that Node 24 and Deno 2.9 report
    assert.strictEqual(limit(4288), 4096)
    assert.strictEqual(limit(322, " --max-old-space-size=130"), 130)
    assert.strictEqual(limit(322, "--max_old_space_size=500 --max-old-space-size 130"), 130)
    assert.strictEqual(limit(4192, "", true), 4096)
    assert.strictEqual(limit(226, "", true), 130)
  })

  it("is reduced by young objects only if their promotion could exhaust the heap", () => {
    // a heap of 130 MiB has up to 32 MiB of them
    assert.strictEqual(heapInUse(60, 32, 130), 60)
    assert.strictEqual(heapInUse(90, 10, 130), 90)
    assert.strictEqual(heapInUse(90, 32, 130), 122)
    assert.strictEqual(heapInUse(95, 10, 130), 105)
  })
})

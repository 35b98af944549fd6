// Nightly only.
// States that are larger than a frame move and merge in chunks. Those above maxStateBytes stay, which is reported
// (PROTOCOL R6, R7).
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Layer, Option, Ref, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { Handoff, Placement, Process, Sworm, type SwormError } from "@sworm/sworm"
import { EngineCluster, type EngineClusterOptions } from "../engineCluster.ts"
import { TIMEOUT_MS } from "../support.ts"

const MIB = 1024 * 1024

/** A process with a state of any given size, which doesn't compress. */
const Blob = Process.make("Blob", {
  args: { text: Schema.String },
  state: Schema.String,
  protocol: [
    Rpc.make("Grow", { payload: { bytes: Schema.Int } }),
    Rpc.make("Sum", { success: Schema.String })
  ]
})

const textOf = (bytes: number): string => {
  let text = ""
  for (let i = 0; text.length < bytes; i += 997) text += i.toString(36)
  return text.slice(0, bytes)
}

const sumOf = (text: string): string => {
  let sum = 0
  for (let i = 0; i < text.length; i++) sum = (Math.imul(sum, 31) + text.charCodeAt(i)) | 0
  return `${text.length} ${sum}`
}

/** Places a process on the node in its name, as in `one@a`. */
const steer = Placement.make(
  "steer",
  (name, candidates) =>
    candidates.find(({ id }) => id === name.split("@")[1]) ?? [...candidates].sort((x, y) => x.id < y.id ? -1 : 1)[0]
)

interface Blobs {
  readonly "~blobs": never
}

type Blobbing = EngineCluster<Blobs, Sworm.SwormClient<typeof Blob>>

const clusterOf = (options: EngineClusterOptions = {}, snapshot?: false): Blobbing => {
  class Service extends Sworm.Service<Blobs>()("Blobs", {
    processes: [Blob],
    redistribution: "passive",
    placement: steer,
    snapshot
  }) {}
  const implementation = Service.toLayer(Blob, {
    init: ({ args }) => Effect.succeed(args.text),
    resolveConflict: (mine, theirs) => mine > theirs ? mine + theirs : theirs + mine,
    handlers: {
      Grow: ({ bytes }, { state }) => Ref.set(state, textOf(bytes)),
      Sum: (_, { state }) => Effect.map(Ref.get(state), sumOf)
    }
  })
  return new EngineCluster({ service: Service, layer: Layer.provide(Service.layer, implementation) }, options)
}

const NEW = sumOf("new")

/** Registers a process on "a" with a state of this size. */
const grown = async (cluster: Blobbing, bytes: number, name = "one@a"): Promise<string> => {
  await cluster.get("a", (blobs) => blobs.register(name, Blob, { text: "new" }))
  await cluster.get("a", (blobs) => blobs.client(Blob, name).Grow({ bytes }))
  return sumOf(textOf(bytes))
}

const sum = (cluster: Blobbing, id: string, name = "one@a"): Promise<string> =>
  cluster.get(id, (blobs) => blobs.client(Blob, name).Sum())

const reasonOf = (exit: Exit.Exit<unknown, unknown>): string | undefined => {
  const error = Option.getOrUndefined(Exit.findErrorOption(exit)) as SwormError.HandoffError | undefined
  return error?._tag === "HandoffError" ? error.reason : undefined
}

const FAIR = { delay: { minMs: 0.2, maxMs: 2 } }
const rough = {
  delay: { minMs: 1, maxMs: 20 },
  loss: 0.1,
  duplication: 0.1,
  reordering: 0.3
}

describe("[R6] a state that is larger than a frame", () => {
  it("moves in frames of the size of a chunk at most", async () => {
    const cluster = clusterOf()
    await cluster.form("a", "b")
    const before = await grown(cluster, 5 * MIB)
    let largest = 0
    cluster.world.network.trace(({ body }) => void (largest = Math.max(largest, body.byteLength)))
    const moved = await cluster.ended(cluster.moving("one@a", "b", "b"))
    assert.isTrue(Exit.isSuccess(moved), String(moved))
    assert.isAbove(largest, 100 * 1024)
    assert.isBelow(largest, 160 * 1024)
    assert.deepStrictEqual(cluster.running(), ["one@a on b"])
    assert.strictEqual(await sum(cluster, "a"), before)
  }, TIMEOUT_MS)

  it.each([1, 2, 3, 4])("moves even if chunks are lost, repeated and reordered (seed %i)", async (seed) => {
    const cluster = clusterOf({ seed })
    await cluster.form("a", "b")
    const before = await grown(cluster, 5 * MIB)
    cluster.world.network.change(rough)
    const moved = await cluster.ended(cluster.moving("one@a", "b", "a"))
    cluster.world.network.change(FAIR)
    assert.isTrue(Exit.isSuccess(moved), String(moved))
    await cluster.until("one copy is there", () => cluster.running().join() === "one@a on b")
    assert.strictEqual(await sum(cluster, "b"), before)
  }, TIMEOUT_MS)

  it("moves together with others, large and small, when its node leaves", async () => {
    const cluster = clusterOf()
    await cluster.form("a", "b")
    const names = Array.from({ length: 12 }, (_, i) => `n${10 + i}@a`)
    const sums = new Map<string, string>()
    for (const [i, name] of names.entries()) {
      sums.set(name, await grown(cluster, i % 2 === 0 ? 2 * MIB + i : 100 + i, name))
    }
    await cluster.leave("a")
    assert.deepStrictEqual(cluster.running("b"), names.map((name) => `${name} on b`))
    for (const name of names) assert.strictEqual(await sum(cluster, "b", name), sums.get(name))
  }, TIMEOUT_MS)

  it("stays with its process if the target dies during the transfer", async () => {
    const cluster = clusterOf()
    await cluster.form("a", "b", "c")
    const before = await grown(cluster, 5 * MIB)
    cluster.world.network.change({ delay: { minMs: 20, maxMs: 20 } })
    const moving = cluster.moving("one@a", "b", "a")
    await cluster.pass(150)
    assert.isUndefined(moving.exit)
    cluster.world.crash("b")
    const exit = await cluster.ended(moving)
    assert.strictEqual(reasonOf(exit), "Unreachable")
    await cluster.until("it goes on", () => cluster.running().join() === "one@a on a")
    assert.strictEqual(await sum(cluster, "c"), before)
    // and nothing is left of the first attempt that would be in the way of another
    const again = await cluster.ended(cluster.moving("one@a", "c", "a"))
    assert.isTrue(Exit.isSuccess(again), String(again))
    assert.strictEqual(await sum(cluster, "c"), before)
  }, TIMEOUT_MS)

  it.for([undefined, false] as const)("is never taken from a partial transfer if its node dies (snapshot: %s)", {
    timeout: TIMEOUT_MS
  }, async (snapshot) => {
    const cluster = clusterOf({}, snapshot)
    await cluster.form("a", "b", "c")
    const before = await grown(cluster, 5 * MIB)
    cluster.world.network.change({ delay: { minMs: 20, maxMs: 20 } })
    const moving = cluster.moving("one@a", "b", "a")
    await cluster.pass(150)
    assert.isUndefined(moving.exit)
    cluster.world.crash("a")
    await cluster.untilLasting("one copy runs", () => cluster.running().length === 1)
    assert.strictEqual(await sum(cluster, "c"), snapshot === false ? NEW : before)
  })
})

describe("a state above maxStateBytes", () => {
  const settings = { maxStateBytes: 2 * MIB }

  it.each(["a", "b"])(
    "makes a move fail, which is reported, and the process keeps running (move requested on node %s)",
    async (asked) => {
      const cluster = clusterOf({ settings })
      await cluster.form("a", "b")
      const before = await grown(cluster, 2 * MIB + 1)
      const exit = await cluster.ended(cluster.moving("one@a", "b", asked))
      assert.strictEqual(reasonOf(exit), "StateTooLarge", String(exit))
      assert.include(String(exit), `${2 * MIB}`)
      assert.deepStrictEqual(cluster.running(), ["one@a on a"])
      assert.strictEqual(await sum(cluster, "b"), before)
      // a state at the limit moves
      await cluster.get("b", (blobs) => blobs.client(Blob, "one@a").Grow({ bytes: 2 * MIB - 16 }))
      const moved = await cluster.ended(cluster.moving("one@a", "b", asked))
      assert.isTrue(Exit.isSuccess(moved), String(moved))
    },
    TIMEOUT_MS
  )

  it("is rejected by a target with a lower limit, and the process continues", async () => {
    // With snapshots, the state couldn't have grown, since that target is the only replica.
    const cluster = clusterOf({ settings: (id) => id === "b" ? { maxStateBytes: MIB / 2 } : {} }, false)
    await cluster.form("a", "b")
    const before = await grown(cluster, 2 * MIB)
    const exit = await cluster.ended(cluster.moving("one@a", "b", "a"))
    assert.strictEqual(reasonOf(exit), "StateTooLarge", String(exit))
    assert.deepStrictEqual(cluster.running(), ["one@a on a"])
    assert.strictEqual(await sum(cluster, "b"), before)
  }, TIMEOUT_MS)

  it.for([undefined, false] as const)("doesn't delay a leave, and survives it only on a replica (snapshot: %s)", {
    timeout: TIMEOUT_MS
  }, async (snapshot) => {
    const cluster = clusterOf({ settings }, snapshot)
    await cluster.form("a", "b")
    const large = await grown(cluster, 2 * MIB + 1)
    const kept = await grown(cluster, MIB, "two@a")
    const since = cluster.nowMs
    await cluster.leave("a")
    assert.isBelow(cluster.nowMs - since, 2000)
    await cluster.until("both run", () => cluster.running("b").length === 2)
    assert.strictEqual(await sum(cluster, "b", "one@a"), snapshot === false ? NEW : large)
    assert.strictEqual(await sum(cluster, "b", "two@a"), kept)
  })

  it("keeps its process on the node during a drain", async () => {
    const cluster = clusterOf({ settings })
    await cluster.form("a", "b")
    await grown(cluster, 2 * MIB + 1)
    const drained = await cluster.get(
      "a",
      () => Effect.flatMap(Handoff.Handoff, ({ drain }) => Stream.runLast(drain({ deadline: "3 seconds" })))
    )
    assert.strictEqual(Option.getOrUndefined(drained)?.moved, 0)
  }, TIMEOUT_MS)
})

describe("[R7] two instances after a partition, one with a state that is larger than a frame", () => {
  it.each([1, 2])("merge, and nothing of either is lost (seed %i)", async (seed) => {
    const cluster = clusterOf({ seed })
    await cluster.form("a", "b")
    await cluster.part(["a"], ["b"])
    for (const [id, bytes] of [["a", 3 * MIB], ["b", 3 * MIB + 7]] as const) {
      // The rough network may part the nodes again. The instance that then starts is empty, and adds nothing in a merge.
      await cluster.get(id, (blobs) => blobs.register("one", Blob, { text: "" }))
      await cluster.get(id, (blobs) => blobs.client(Blob, "one").Grow({ bytes }))
    }
    if (seed === 2) cluster.world.network.change(rough)
    cluster.world.network.heal()
    const isOneLeft = (): boolean => cluster.running().length === 1 && cluster.isAgreed()
    await cluster.untilLasting("one is left", isOneLeft)
    cluster.world.network.change(FAIR)
    // a copy whose merge is pending doesn't run, so the wait is longer than the interval of its requests
    await cluster.untilLasting("one is left", isOneLeft, 15_000)
    const [mine, theirs] = [textOf(3 * MIB), textOf(3 * MIB + 7)]
    assert.strictEqual(await sum(cluster, "a", "one"), sumOf(theirs + mine))
  }, TIMEOUT_MS)

  it("merge through a third node if they can't connect", async () => {
    const cluster = clusterOf()
    await cluster.form("a", "b", "c")
    await cluster.part(["a"], ["b", "c"])
    await cluster.get("a", (blobs) => blobs.register("one@b", Blob, { text: "new" }))
    await cluster.get("a", (blobs) => blobs.client(Blob, "one@b").Grow({ bytes: 3 * MIB }))
    await cluster.get("b", (blobs) => blobs.register("one@b", Blob, { text: "new" }))
    await cluster.get("b", (blobs) => blobs.client(Blob, "one@b").Grow({ bytes: 3 * MIB + 7 }))
    // a and b are connected through c only
    cluster.world.network.heal("a", "c")
    await cluster.untilLasting("one is left", () => cluster.running().length === 1 && cluster.isAgreed(), 8000)
    assert.strictEqual(await sum(cluster, "c", "one@b"), sumOf(textOf(3 * MIB + 7) + textOf(3 * MIB)))
  }, TIMEOUT_MS)
})

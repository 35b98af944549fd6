// A shortage of room on the replicas rejects new processes first, and delays only the states that don't fit.
import { expect, it } from "@effect/vitest"
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"
import { TestCluster } from "@sworm/sworm/testing"
import { EngineCluster } from "../../engineCluster.ts"
import { steer, TIMEOUT_MS } from "../../support.ts"

const protocol = [Rpc.make("Write", { payload: { text: Schema.String } })] as const
const Note = Process.make("Note", { state: Schema.String, snapshot: "eachCall", protocol })
class Notes extends Sworm.Service<Notes>()("Notes", { processes: [Note], durable: false, placement: steer }) {}
const program = Layer.provide(
  Notes.layer,
  Notes.toLayer(Note, {
    init: () => Effect.succeed(""),
    handlers: { Write: ({ text }, { state }) => Ref.set(state, text) }
  })
)
type Client = typeof Notes.Service

/** Returns the message of the call's error, or "written". */
const write = (notes: Client, name: string, bytes: number, letter = "x"): Effect.Effect<string> =>
  Effect.match(notes.ensure(Note, name, {}).Write({ text: letter.repeat(bytes) }), {
    onFailure: ({ message }) => message,
    onSuccess: () => "written"
  })

const options = { nodes: ["a", "b"], database: false, settings: { snapshotBytes: 10_000 } } as const

it(
  "new processes are rejected while existing ones can still grow",
  { timeout: TIMEOUT_MS },
  () =>
    TestCluster.run(program, options, function* (cluster) {
      const notes = cluster.client(Notes, "a")
      for (const name of ["one@a", "two@b"]) expect(yield* write(notes, name, 7000)).toBe("written")
      const error = yield* Effect.flip(notes.register("three@a", Note, {}))
      expect(error._tag).toBe("TooManyProcesses")
      expect(error.message).toMatch(/"b" has little memory left for replicas: it uses \d+ of its 10000 snapshotBytes/)
      expect(yield* write(notes, "one@a", 9000)).toBe("written")

      yield* notes.unregister("one@a")
      yield* cluster.eventually(Effect.isSuccess(notes.register("three@a", Note, {})))
    })
)

it.each(["a", "b"])(
  "a state that doesn't fit delays only its own calls, and %s learns why",
  (caller) =>
    TestCluster.run(program, options, function* (cluster) {
      const notes = cluster.client(Notes, caller)
      for (const name of ["one@a", "two@a"]) yield* write(notes, name, 1000)
      expect(yield* write(notes, "one@a", 20_000)).toMatch(/no replica has room for its state.*snapshotBytes/)
      const sinceMs = cluster.world.timeline.nowMs
      for (let bytes = 2000; bytes < 5000; bytes += 1000) expect(yield* write(notes, "two@a", bytes)).toBe("written")
      expect(cluster.world.timeline.nowMs - sinceMs).toBeLessThan(100)
    }),
  TIMEOUT_MS
)

const clusterWithMemory = async (limitBytes: number, used = { bytes: 0 }): Promise<EngineCluster<Notes, Client>> => {
  const cluster = new EngineCluster<Notes, Client>({ service: Notes, layer: program }, {
    memory: (id) => () => [{ of: "program", usedBytes: id === "b" ? used.bytes : 0, limitBytes }]
  })
  await cluster.form("a", "b")
  return cluster
}

it("the default of snapshotBytes follows the node's memory", { timeout: TIMEOUT_MS }, async () => {
  const cluster = await clusterWithMemory(100_000)
  for (const name of ["one@a", "two@b"]) await cluster.get("a", (notes) => write(notes, name, 40_000))
  expect(await cluster.get("a", (notes) => write(notes, "three@a", 1))).toContain("of its 47500 snapshotBytes")
})

it(
  "a replica whose memory is full still takes the small changes of its processes",
  { timeout: TIMEOUT_MS },
  async () => {
    const used = { bytes: 0 }
    const cluster = await clusterWithMemory(1e9, used)
    await cluster.get("a", (notes) => write(notes, "one@a", 100))
    used.bytes = 1e9
    await cluster.pass(100)
    expect(await cluster.get("a", (notes) => write(notes, "one@a", 200))).toBe("written")
    expect(await cluster.get("a", (notes) => write(notes, "two@a", 1))).toContain("close to its memory limit")
  }
)

it("a full node keeps a reserve for the first snapshots of existing processes", { timeout: TIMEOUT_MS }, async () => {
  const used = { bytes: 0 }
  const cluster = await clusterWithMemory(1e9, used)
  await cluster.get("a", (notes) => notes.register("one@a", Note, {}))
  used.bytes = 0.96e9
  await cluster.pass(100)
  expect(await cluster.get("a", (notes) => write(notes, "one@a", 100_000))).toBe("written")
})

// [U5] A state keeps its fields when it passes through nodes with an earlier program that doesn't know them.
import { assert, describe, it } from "@effect/vitest"
import { type Context, Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"
import { EngineCluster } from "../engineCluster.ts"
import { steer, TIMEOUT_MS } from "../support.ts"

interface Rooms {
  readonly "~rooms": never
}

interface Room {
  readonly title: string
  readonly owner: { readonly name: string }
}

const version = <State extends Room>(state: Schema.Codec<State, unknown>) => {
  const Room = Process.make("Room", {
    args: { state: Schema.Unknown },
    state,
    protocol: [Rpc.make("Rename", { payload: { title: Schema.String } }), Rpc.make("Get", { success: Schema.Unknown })],
    snapshot: "eachCall"
  })
  class Service extends Sworm.Service<Rooms>()("Rooms", {
    processes: [Room],
    placement: steer,
    redistribution: "passive"
  }) {}
  const implementation = Service.toLayer(Room, {
    init: ({ args }) => Effect.succeed(args.state as State),
    resolveConflict: (mine, theirs) => ({ ...mine, title: [mine.title, theirs.title].sort().join(" and ") }),
    handlers: {
      Rename: ({ title }, { state }) => Ref.update(state, (room) => ({ ...room, title, owner: { ...room.owner } })),
      Get: (_, { state }) => Ref.get(state)
    }
  })
  return { Room, service: Service, layer: Layer.provide(Service.layer, implementation) }
}
const earlier = version(Schema.Struct({ title: Schema.String, owner: Schema.Struct({ name: Schema.String }) }))
const later = version(Schema.Struct({
  title: Schema.String,
  owner: Schema.Struct({ name: Schema.String, phone: Schema.optionalKey(Schema.String) }),
  topic: Schema.optionalKey(Schema.String)
}))
type Client = Context.Service.Shape<typeof earlier.service>

const first = { title: "one", owner: { name: "ada", phone: "12" }, topic: "fish" }

/** The process has come from "new" to "old1". */
const moved = async (): Promise<EngineCluster<Rooms, Client>> => {
  const cluster = new EngineCluster<Rooms, Client>((id) => (id.startsWith("new") ? later : earlier) as typeof earlier)
  await cluster.form("new", "old1", "old2")
  await cluster.get("new", (rooms) => rooms.register("r@new", earlier.Room, { state: first }))
  await cluster.ended(cluster.moving("r@new", "old1", "new"))
  assert.deepStrictEqual(cluster.running(), ["r@new on old1"])
  return cluster
}

const rename = (cluster: EngineCluster<Rooms, Client>, node: string, title: string) =>
  cluster.get(node, (rooms) => rooms.client(earlier.Room, "r@new").Rename({ title }))

const backOnNew = async (cluster: EngineCluster<Rooms, Client>): Promise<unknown> => {
  await cluster.ended(cluster.moving("r@new", "new", "new"))
  assert.deepStrictEqual(cluster.running(), ["r@new on new"])
  return cluster.get("new", (rooms) => rooms.client(earlier.Room, "r@new").Get())
}

describe("fields of a state that the node of a process doesn't know", { timeout: TIMEOUT_MS }, () => {
  it("survive a move to that node and back", async () => {
    const cluster = await moved()
    assert.deepStrictEqual(await cluster.get("old1", (rooms) => rooms.client(earlier.Room, "r@new").Get()), {
      title: "one",
      owner: { name: "ada" }
    })
    await rename(cluster, "old1", "two")
    assert.deepStrictEqual(await backOnNew(cluster), { ...first, title: "two" })
  })

  it("are in its snapshots, and survive a crash of the node", async () => {
    const cluster = await moved()
    await rename(cluster, "old1", "two")
    cluster.world.crash("old1")
    await cluster.until("it runs again", () => cluster.running().length === 1)
    await rename(cluster, cluster.whereis("new", "r@new")!, "three")
    if (cluster.whereis("new", "r@new") === "new") await cluster.ended(cluster.moving("r@new", "old2", "new"))
    assert.deepStrictEqual(await backOnNew(cluster), { ...first, title: "three" })
  })

  it("survive the merge of two instances after a partition", async () => {
    const cluster = await moved()
    await cluster.leave("new")
    await cluster.part(["old1"], ["old2"])
    await cluster.until("each side has it", () => cluster.running().length === 2)
    await rename(cluster, "old1", "a")
    await rename(cluster, "old2", "b")
    await cluster.heal()
    await cluster.until("one copy is left", () => cluster.running().length === 1)
    await cluster.form("new")
    assert.deepStrictEqual(await backOnNew(cluster), { ...first, title: "a and b" })
  })
})

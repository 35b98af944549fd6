// [U5] A state keeps its fields when it passes through nodes with an earlier program that doesn't know them.
import { assert, describe, it } from "@effect/vitest"
import { type Context, Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"
import { Town } from "../testCluster.ts"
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
const moved = async (): Promise<Town<Rooms, Client>> => {
  const town = new Town<Rooms, Client>((id) => (id.startsWith("new") ? later : earlier) as typeof earlier)
  await town.form("new", "old1", "old2")
  await town.get("new", (rooms) => rooms.register("r@new", earlier.Room, { state: first }))
  await town.ended(town.moving("r@new", "old1", "new"))
  assert.deepStrictEqual(town.running(), ["r@new on old1"])
  return town
}

const rename = (town: Town<Rooms, Client>, node: string, title: string) =>
  town.get(node, (rooms) => rooms.client(earlier.Room, "r@new").Rename({ title }))

const backOnNew = async (town: Town<Rooms, Client>): Promise<unknown> => {
  await town.ended(town.moving("r@new", "new", "new"))
  assert.deepStrictEqual(town.running(), ["r@new on new"])
  return town.get("new", (rooms) => rooms.client(earlier.Room, "r@new").Get())
}

describe("fields of a state that the node of a process doesn't know", { timeout: TIMEOUT_MS }, () => {
  it("survive a move to that node and back", async () => {
    const town = await moved()
    assert.deepStrictEqual(await town.get("old1", (rooms) => rooms.client(earlier.Room, "r@new").Get()), {
      title: "one",
      owner: { name: "ada" }
    })
    await rename(town, "old1", "two")
    assert.deepStrictEqual(await backOnNew(town), { ...first, title: "two" })
  })

  it("are in its snapshots, and survive a crash of the node", async () => {
    const town = await moved()
    await rename(town, "old1", "two")
    town.world.crash("old1")
    await town.until("it runs again", () => town.running().length === 1)
    await rename(town, town.whereis("new", "r@new")!, "three")
    if (town.whereis("new", "r@new") === "new") await town.ended(town.moving("r@new", "old2", "new"))
    assert.deepStrictEqual(await backOnNew(town), { ...first, title: "three" })
  })

  it("are merged if both sides of a partition had the process", async () => {
    const town = await moved()
    await town.leave("new")
    await town.part(["old1"], ["old2"])
    await town.until("each side has it", () => town.running().length === 2)
    await rename(town, "old1", "a")
    await rename(town, "old2", "b")
    await town.heal()
    await town.until("one copy is left", () => town.running().length === 1)
    await town.form("new")
    assert.deepStrictEqual(await backOnNew(town), { ...first, title: "a and b" })
  })
})

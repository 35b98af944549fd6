// Where singletons start, and which starts the supervisor's events report.
import { assert, it } from "@effect/vitest"
import { Effect, Layer, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Registry, Sends, Sworm } from "@sworm/sworm"
import { EngineCluster } from "../engineCluster.ts"

const Room = Process.make("Room", { state: Schema.Int, protocol: [Rpc.make("Pair"), Rpc.make("Begin")] })
class Rooms extends Sworm.Service<Rooms>()("Rooms", { processes: [Room], durable: true }) {}
const RoomsLayer = Layer.provide(
  Rooms.layer,
  Rooms.toLayer(Sends.from(Room, [Room]), {
    init: () => Effect.succeed(0),
    handlers: {
      Pair: (_, self) => self.send(Room, "match", "Begin", undefined, { start: {} }),
      Begin: () => Effect.void
    },
    returned: () => Effect.void
  })
)

it("a Started event is emitted for a process that a send has started", async () => {
  const cluster = new EngineCluster({ service: Rooms, layer: RoomsLayer }, { database: true })
  await cluster.form("a")
  const started = cluster.begin("a", ({ events }) =>
    events.pipe(
      Stream.filter((event) => event._tag === "Started"),
      Stream.map(({ ref }) => ref.name),
      Stream.take(2),
      Stream.runCollect
    ))
  await cluster.get("a", (rooms) => rooms.ensure(Room, "queue", {}).Pair())
  assert.deepStrictEqual(Effect.runSync(await cluster.ended(started)), ["queue", "match"])
})

it("all singletons run on the same node, whereas daemons with a size of 1 are spread over several nodes", async () => {
  const cluster = new EngineCluster({ service: Rooms, layer: RoomsLayer }, { database: true })
  await cluster.form("a", "b", "c")
  const names = ["janitor", "billing", "mail", "reports", "imports", "exports"]
  const layers = names.flatMap((
    name
  ) => [Sworm.singleton(name, Effect.never), Sworm.daemons(name, { size: 1 }, () => Effect.never)])
  for (const id of cluster.ids) for (const layer of layers) cluster.begin(id, () => Layer.launch(layer))
  const nodesOf = (kind: string): Set<string> => {
    const refs = Registry.Registry.use(({ running }) =>
      Effect.forEach(names, (name) => running!(`${kind}/${name}`).registered)
    )
    return new Set(cluster.look("a", refs, []).flat().map(({ node }) => node))
  }
  await cluster.untilLasting("they have settled", () => nodesOf("singleton").size === 1 && nodesOf("daemons").size > 1)
})

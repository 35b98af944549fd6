// Nodes report settings that differ and should not, once for each pair of values.
import { assert, describe } from "@effect/vitest"
import { Context, Effect, Layer, Logger, type LogLevel, Ref, Schema, type Scope } from "effect"
import { Rpc } from "effect/rpc"
import { Membership, Placement, Process, Sworm } from "@sworm/sworm"
import { VirtualNetwork } from "@sworm/sworm/testing"
import * as EtcdMemory from "../../../adapters/etcd/memory.ts"
import { lastWarnings } from "../../../src/util/log.ts"
import { harnessOn } from "../../adapters/etcd/nodes.ts"
import { itVirtual } from "../../support/virtualTime.ts"
import { type App, type NodeSettings, Stage, startCluster, startNode, thingsOf, until } from "../support.ts"

const Read = Rpc.make("Read", { success: Schema.String })
const Rename = Rpc.make("Rename", { payload: { name: Schema.String } })

interface Shops {
  readonly "~shops": never
}

interface Program extends Process.ProcessOptions {
  readonly more?: Schema.Struct.Fields
  readonly renames?: boolean
  readonly placement?: Placement.Placement
}

/** A version of a program: a shop with a name, and whatever else is given. */
const version = ({ more = {}, placement, renames = false, ...options }: Program = {}): App<Shops, unknown> => {
  const state = Schema.Struct({ name: Schema.String, ...more })
  const Shop = Process.make("Shop", { state, protocol: renames ? [Read, Rename] : [Read], ...options })
  const Service = Sworm.Service<Shops>()("Shops", { processes: [Shop], placement })
  const implementation = Service.toLayer(Shop, {
    init: () => Effect.succeed({ name: "new" } as typeof state.Type),
    handlers: {
      Read: (_, self) => Effect.map(Ref.get(self.state), (now) => String(now["name" as never])),
      Rename: () => Effect.void
    }
  })
  return { service: Service, layer: Layer.provide(Service.layer, implementation) }
}

interface Line {
  readonly level: LogLevel.LogLevel
  readonly text: string
}

/** Lines that the nodes have logged, in the order of their text. */
const reading = <A, E>(
  run: (lines: (part: string) => ReadonlyArray<Line>) => Effect.Effect<A, E, Scope.Scope>
): Effect.Effect<A, E> => {
  const all: Array<Line> = []
  const logger = Logger.make(({ logLevel, message }) => void all.push({ level: logLevel, text: String(message) }))
  return Effect.provide(
    Effect.scoped(run((part) => all.filter(({ text }) => text.includes(part)))),
    Logger.layer([logger])
  )
}

const start = (
  network: VirtualNetwork.VirtualNetwork,
  id: string,
  program: App<Shops, unknown>,
  settings: NodeSettings = {}
) => startNode(network, program, id, id === "a" ? [] : ["a"], settings)

/** Formats differences as `option: nodes`, with `!` if it matters. */
const differing = (services: Context.Context<Membership.Membership>): Effect.Effect<ReadonlyArray<string>> =>
  Effect.map(
    Effect.provideContext(Membership.differences, services),
    (all) =>
      all.map(({ matters, nodes, option }) => `${option}${matters ? "!" : ""}: ${[...nodes].sort().join()}`).sort()
  )

const comesTo = (services: Context.Context<Membership.Membership>, ...wanted: ReadonlyArray<string>) =>
  until(wanted.join("; "), Effect.map(differing(services), (now) => now.join() === [...wanted].sort().join()))

describe("[U9] settings that differ during a rollout", () => {
  itVirtual(
    "are reported as information if they are harmless, once on each node, until they are equal",
    () =>
      reading((lines) =>
        Effect.gen(function* () {
          const network = yield* VirtualNetwork.make()
          const later = version({ more: { city: Schema.optionalKey(Schema.String) }, renames: true })
          const a = yield* start(network, "a", version())
          const b = yield* start(network, "b", version())
          const [c, d] = [yield* start(network, "c", later), yield* start(network, "d", later)]
          for (const old of [a, b]) yield* comesTo(old.context, "messages: c,d", "state: c,d")
          for (const one of [c, d]) yield* comesTo(one.context, "messages: a,b", "state: a,b")
          assert.lengthOf(lines(`The state of "Shop" of "Shops": { … } here, { …, city?: string } on`), 2)
          assert.lengthOf(lines(`The messages of "Shop" of "Shops": "Rename" more here, none more on`), 2)
          assert.isEmpty(lines("here, ").filter(({ level }) => level !== "Info"))

          yield* a.stop
          yield* comesTo(c.context, "messages: b", "state: b")
          yield* b.stop
          yield* comesTo(c.context)
          yield* until("both say so", Effect.sync(() => lines("the same on all nodes again").length >= 4))
          assert.lengthOf(lines("here, "), 8, "nothing was said again")
        })
      )
  )

  itVirtual(
    "are reported as a warning on both sides if they are harmful",
    () =>
      reading((lines) =>
        Effect.gen(function* () {
          const network = yield* VirtualNetwork.make()
          const quorum = Placement.quorum(1)
          const a = yield* start(network, "a", version({ placement: quorum }))
          const other = version({
            placement: quorum,
            more: { city: Schema.String },
            snapshot: false,
            idleTimeout: "1 hour"
          })
          const b = yield* start(network, "b", other, { stopWithin: "9 seconds" })
          const wanted = (node: string) =>
            ["stopWithin!", "state!", "snapshot!", "idleTimeout"].map((one) => `${one}: ${node}`)
          yield* comesTo(a.context, ...wanted("b"))
          yield* comesTo(b.context, ...wanted("a"))
          yield* until("all is said", Effect.sync(() => lines("here, ").length === 8))
          const levels = (part: string) => lines(part).map(({ level }) => level)
          assert.deepStrictEqual(levels("The option stopWithin: "), ["Warn", "Warn"])
          assert.deepStrictEqual(levels(`They can't read what this node writes: "city" is missing`), ["Warn"])
          assert.deepStrictEqual(levels(`This node can't read what they write: "city" is missing`), ["Warn"])
          assert.deepStrictEqual(levels("The option idleTimeout "), ["Info", "Info"])
        })
      )
  )
})

itVirtual(
  "a sworm that nodes begin to host after they have compared their settings is compared, too",
  () =>
    reading(() =>
      Effect.gen(function* () {
        const { a, b } = yield* startCluster(thingsOf(new Stage()), ["a", "b"], { b: { maxStateBytes: 100_000 } })
        yield* until("they have compared", Effect.map(differing(a.context), ({ length }) => length === 1))
        const earlier = yield* differing(a.context)
        for (const [{ context }, renames] of [[a, false], [b, true]] as const) {
          yield* Layer.build(Layer.provide(version({ renames }).layer, Layer.succeedContext(context)))
        }
        yield* comesTo(a.context, ...earlier, "messages: b")
      })
    )
)

const by = (first: boolean): Placement.Placement =>
  Placement.make("mine", (_, candidates) => [...candidates].sort((x, y) => x.id < y.id ? -1 : 1).at(first ? 0 : -1))

itVirtual(
  "[U9] a placement with a changed function and the same name is reported, on etcd too",
  () =>
    Effect.scoped(Effect.gen(function* () {
      const etcd = yield* EtcdMemory.make
      const { start: startOne } = yield* harnessOn((name) => etcd.client({ name, requestTimeout: "500 millis" }))
      const nodes = yield* Effect.forEach(["a", "b"], (id) =>
        Effect.gen(function* () {
          const { services } = yield* startOne({ id, seeds: [] })
          const { layer } = version({ placement: by(id === "a") })
          yield* Layer.build(Layer.fresh(Layer.provide(layer, Layer.succeedContext(services))))
          return services
        }))
      yield* comesTo(nodes[0]!, "placement's choice!: b")
      yield* comesTo(nodes[1]!, "placement's choice!: a")
    }))
)

itVirtual(
  "a harmful difference in settings is no longer listed, nor among the recent warnings, once the other node has left",
  () =>
    reading(() =>
      Effect.gen(function* () {
        const network = yield* VirtualNetwork.make()
        const earlier = yield* start(network, "a", version())
        const { context: services } = yield* start(network, "b", version({ more: { posted: Schema.Int } }))
        const warns = Effect.map(
          Effect.provideContext(Membership.differences, services),
          (all) => all.some(({ matters }) => matters)
        )
        yield* until("it warns", warns)
        yield* earlier.stop
        yield* until("it warns no more", Effect.map(warns, (does) => !does))
        assert.isFalse(lastWarnings().some(({ text }) => /posted.* here, /.test(text)))
      })
    )
)

// Each service has a layer of its own, so that a program can wrap or replace one of them.
import { assert, describe, it } from "@effect/vitest"
import { Discovery, Handoff, Membership, Memory, Node, Process, Registry, Supervisor, Sworm } from "@sworm/sworm"
import { Dispatch, Engine } from "@sworm/sworm/backend"
import * as Gossip from "@sworm/sworm/gossip"
import { Context, Effect, Exit, Layer, Logger, Option, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import * as VirtualNetwork from "../../../src/VirtualNetwork.ts"
import { itVirtual } from "../../support/virtualTime.ts"

const Counter = Process.make("Counter", { state: Schema.Int, protocol: [Rpc.make("Add", { success: Schema.Int })] })
class Visits extends Sworm.Service<Visits>()("Visits", { processes: [Counter] }) {}
const VisitsLive = Layer.provide(
  Visits.layer,
  Visits.toLayer(Counter, {
    init: () => Effect.succeed(0),
    handlers: { Add: (_, { state }) => Ref.updateAndGet(state, (n) => n + 1) }
  })
)
const add = (name: string) => Visits.use((visits) => visits.ensure(Counter, name, {}).Add())

const engine = Engine.layerFrom(Memory.layerTest)
const { layerDispatch, layerHandoff, layerMembership, layerRegistry, layerSupervisor } = Engine

describe("the layer of a service", () => {
  it.effect("provides that service alone", () =>
    Effect.gen(function* () {
      const keys = [Registry.Registry, Supervisor.Supervisor, Membership.Membership, Handoff.Handoff, Dispatch]
      const layers = [layerRegistry, layerSupervisor, layerMembership, layerHandoff, layerDispatch]
      for (const [at, layer] of layers.entries()) {
        const { mapUnsafe } = yield* Layer.build(
          Layer.provide(layer as Layer.Layer<never, never, Engine.Engine>, engine)
        )
        assert.deepStrictEqual(keys.filter(({ key }) => mapUnsafe.has(key)), [keys[at]])
      }
    }))

  it.effect("uses the right engine if a program runs two Sworm engines", () =>
    Effect.gen(function* () {
      const found = new Set<unknown>()
      const noting = () => Layer.effectDiscard(Registry.Registry.useSync((registry) => found.add(registry)))
      const onEngine = () => noting().pipe(Layer.provide(layerRegistry), Layer.provide(Layer.fresh(engine)))
      yield* Layer.build(Layer.mergeAll(onEngine(), onEngine()))
      assert.strictEqual(found.size, 2)
    }))

  itVirtual("is not shared between two backends of one program", () =>
    Effect.gen(function* () {
      const ids: Array<string> = []
      const noteId = Membership.Membership.use(({ self }) => Effect.map(self, ({ id }) => ids.push(id)))
      const onNode = (id: string) =>
        Layer.effectDiscard(noteId).pipe(
          Layer.provide(Gossip.layer()),
          Layer.provide([VirtualNetwork.layerTransportOn(id), Discovery.layer({ addresses: Effect.succeed([]) })]),
          Layer.provide(Node.layer({ id }))
        )
      yield* Layer.build(Layer.provide(Layer.merge(onNode("a"), onNode("b")), VirtualNetwork.layer()))
      assert.sameMembers(ids, ["a", "b"])
    }))

  it.effect("can be wrapped: registrations pass through Supervisor, and calls through Dispatch", () =>
    Effect.gen(function* () {
      const log: Array<string> = []
      const audited = Layer.effect(Supervisor.Supervisor)(Supervisor.Supervisor.useSync((inner) => ({
        ...inner,
        start: (request) => Effect.tap(inner.start(request), Effect.sync(() => log.push(`start ${request.name}`)))
      })))
      const counted = Layer.effect(Dispatch)(Dispatch.useSync((inner) => ({
        ...inner,
        ensure: (...call) => Effect.tap(inner.ensure(...call), Effect.sync(() => log.push(`call ${call[1].tag}`)))
      })))
      const app = VisitsLive.pipe(
        Layer.provide([Layer.provide(audited, layerSupervisor), Layer.provide(counted, layerDispatch)]),
        Layer.provide(Engine.layerServices),
        Layer.provide(engine)
      )
      assert.deepStrictEqual(yield* Effect.provide(Effect.all([add("home"), add("home")]), app), [1, 2])
      assert.deepStrictEqual(log, ["start home", "call Add", "call Add"])
    }))

  it.effect("can be replaced by a mock under a sworm's client", () =>
    Effect.gen(function* () {
      const ref = { sworm: "Visits", name: "home", node: "far", epoch: 1 }
      const registry = Layer.mock(Registry.Registry, { whereis: () => Effect.succeedSome(ref) })
      const app = Visits.layerClient.pipe(Layer.provide(registry), Layer.provide(Memory.layerTest))
      const visits = Context.get(yield* Layer.build(app), Visits)
      assert.deepStrictEqual(yield* visits.whereis("home"), Option.some(ref))
      assert.isTrue(Exit.hasDies(yield* Effect.exit(visits.count())))
    }))

  for (const durable of [false, true]) {
    it.effect(`is not needed if all services that a client uses are mocked (durable: ${durable})`, () =>
      Effect.gen(function* () {
        class Mocked extends Sworm.Service<Mocked>()("Mocked", { processes: [Counter], durable }) {}
        const mocks = Layer.mergeAll(
          Layer.mock(Registry.Registry, {}),
          Layer.mock(Supervisor.Supervisor, {}),
          Layer.mock(Dispatch, { call: () => Effect.succeed(42), follow: () => assert.fail("nothing is followed") })
        )
        const mocked = Context.get(yield* Layer.build(Layer.provide(Mocked.layerClient, mocks)), Mocked)
        assert.strictEqual(yield* mocked.client(Counter, "home").Add(), 42)
      }))
  }
})

describe("one wrapper in front of two backends", () => {
  class Jobs extends Sworm.Service<Jobs>()("Jobs", { processes: [Counter] }) {}

  /** Returns the warnings of two clients that share the wrapper. */
  const warningsWith = <Service>(wrapper: Layer.Layer<Service, never, Sworm.Backend>) =>
    Effect.gen(function* () {
      const warnings: Array<string> = []
      const logger = Logger.make(({ logLevel, message }) => logLevel === "Warn" && warnings.push(String(message)))
      const backend = (id: string) => Layer.provideMerge(wrapper, Memory.layerNode({ id, cluster: id }))
      const app = Layer.merge(
        Layer.provide(Visits.layerClient, backend("first")),
        Layer.provide(Jobs.layerClient, backend("second"))
      )
      yield* Layer.build(Layer.provide(app, [VirtualNetwork.layer(), Logger.layer([logger])]))
      return warnings
    })
  const wrapperOf = <Service extends object>(key: Context.Service<Service, Service>) =>
    Layer.effect(key)(key.useSync((inner) => ({ ...inner })))

  itVirtual("stops the start with an error that names the service and the remedy", () =>
    Effect.gen(function* () {
      const errorWith = <Service>(wrapper: Layer.Layer<Service, never, Sworm.Backend>) =>
        Effect.catchDefect(Effect.as(warningsWith(wrapper), ""), (defect) => Effect.succeed(String(defect)))
      assert.match(
        yield* errorWith(wrapperOf(Supervisor.Supervisor)),
        /^InvalidInput: .*sworm "\w+".* Supervisor .*fresh$/
      )
      assert.match(yield* errorWith(wrapperOf(Registry.Registry)), /^InvalidInput: .*sworm "\w+".* Registry .*fresh$/)
      assert.match(yield* errorWith(wrapperOf(Dispatch)), /^InvalidInput: .*sworm "\w+".* Dispatch .*fresh$/)
    }))

  itVirtual("causes no warning if the wrapper is fresh, or is a mock", () =>
    Effect.gen(function* () {
      assert.deepStrictEqual(yield* warningsWith(Layer.fresh(wrapperOf(Supervisor.Supervisor))), [])
      assert.deepStrictEqual(yield* warningsWith(Layer.mock(Registry.Registry, {})), [])
    }))
})

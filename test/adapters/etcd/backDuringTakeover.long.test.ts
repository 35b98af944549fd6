// A node returns while its names are taken over. Until a takeover is complete, only the returned node's data says how
// to start the process.
import { assert, describe } from "@effect/vitest"
import { Context, Deferred, Effect, Exit, Layer, Option, References } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"
import * as EtcdMemory from "../../../adapters/etcd/memory.ts"
import { waitUntil } from "../../cluster/wait.ts"
import { itVirtual } from "../../support/virtualTime.ts"
import { harnessOn } from "./nodes.ts"

const Bell = Process.make("Bell", { protocol: [Rpc.make("Ring")] })
class Bells extends Sworm.Service<Bells>()("Bells", { processes: [Bell] }) {}

const NAMES = Array.from({ length: 8 }, (_, at) => `bell${at}`)

/**
 * Starts nodes `a` and `b`. `a` has registered a name, and is cut off until `b` has taken the name and is starting its
 * process.
 */
const takenFromA = Effect.gen(function* () {
  const etcd = yield* EtcdMemory.make
  const harness = yield* harnessOn((name) => etcd.client({ name, requestTimeout: "500 millis", retryFor: 0 }))
  const outside = yield* etcd.client({ name: "outside" })
  const gate = yield* Deferred.make<void>()
  const slow = new Set<string>()
  const begun = new Set<string>()
  const start = Effect.fnUntraced(function* (id: string) {
    const init = ({ name }: { readonly name: string }) =>
      Effect.suspend(() => {
        if (!slow.has(name) || id !== "b") return Effect.void
        begun.add(name)
        return Deferred.await(gate)
      })
    const { services } = yield* harness.start({ id, seeds: [] })
    const layer = Bells.toLayer(Bell, { init, handlers: { Ring: () => Effect.void } })
    const app = Bells.layer.pipe(Layer.provide(layer), Layer.provide(Layer.succeedContext(services)))
    return Context.get(yield* Layer.build(app), Bells)
  })
  const keys = (prefix: string) => Effect.map(outside.range({ prefix: `sworm/default/${prefix}/` }), ({ kvs }) => kvs)
  const away = (id: string) =>
    Effect.andThen(
      etcd.fault("unreachable", { client: id }),
      waitUntil(
        `${id} has lost its lease`,
        Effect.map(keys("m"), (all) => !all.some(({ key }) => key.endsWith(`/${id}`)))
      )
    )
  const a = yield* start("a")
  const b = yield* start("b")
  yield* waitUntil("both are there", Effect.map(keys("m"), (all) => all.length === 2))
  const all = yield* Effect.forEach(NAMES, (name) => a.register(name, Bell, {}))
  const { epoch, name } = all.find(({ node }) => node === "a")!
  const written = Effect.map(
    keys("s"),
    (all) => all.find(({ key }) => key.includes("/a ") && key.endsWith(`\n${name}`))?.modRevision
  )
  slow.add(name)
  yield* away("a")
  yield* waitUntil("b has taken the name", () => begun.has(name))
  const before = yield* written
  assert.isDefined(before)
  return {
    away,
    open: Deferred.succeed(gate, undefined),
    back: (id: string) => etcd.fault(undefined, { client: id }),
    hasSaid: waitUntil("a has said again what it has", Effect.map(written, (now) => now !== before)),
    /** Waits until b knows a name that a registers now, and so everything before it. */
    heard: Effect.andThen(
      a.register("later", Bell, {}),
      waitUntil("b has heard", Effect.map(b.running().whereis("later"), Option.isSome))
    ),
    rings: waitUntil(
      "it rings",
      Effect.map(Effect.exit(a.client(Bell, name, { timeout: "300 millis" }).Ring()), Exit.isSuccess)
    ),
    isAbove: Effect.map(
      a.whereisOrRegister(name, Bell, {}),
      (ref) => assert.isAbove(ref.epoch, epoch)
    )
  }
})

const quietly = <A, E, R>(effect: Effect.Effect<A, E, R>) =>
  Effect.provideService(effect, References.MinimumLogLevel, "None")

describe("a node that returns during the failover of its process", () => {
  itVirtual("leaves the process running", () =>
    Effect.gen(function* () {
      const { back, hasSaid, heard, isAbove, open, rings } = yield* takenFromA
      yield* back("a")
      yield* hasSaid
      yield* heard
      yield* open
      yield* rings
      yield* isAbove
    }).pipe(Effect.scoped, quietly))

  itVirtual(
    "leaves the process running even if the new node loses its lease",
    () =>
      Effect.gen(function* () {
        const { away, back, hasSaid, isAbove, open, rings } = yield* takenFromA
        yield* away("b")
        yield* back("a")
        yield* hasSaid
        yield* back("b")
        yield* open
        yield* rings
        yield* isAbove
      }).pipe(Effect.scoped, quietly)
  )
})

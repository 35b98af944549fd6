// An acknowledged deletion holds on a strict backend, although the store rejects or delays a tombstone.
import { describe, expect, it } from "@effect/vitest"
import { Effect, Layer, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Placement, Process, Sworm } from "@sworm/sworm"
import { TestCluster } from "@sworm/sworm/testing"
import { variants } from "../../support/variants.ts"
import { TIMEOUT_MS } from "../support.ts"
import { forAllNames, makeDevices } from "./exclusiveDevices.ts"

const Session = Process.make("Session", {
  args: { login: Schema.Int },
  state: Schema.Int,
  protocol: [Rpc.make("Login", { success: Schema.Int })]
})
class Sessions extends Sworm.Service<Sessions>()("Sessions", {
  processes: [Session],
  durable: false,
  placement: Placement.leastLoaded
}) {}
const SessionsLive = Layer.provide(
  Sessions.layer,
  Sessions.toLayer(Session, {
    init: () => Effect.as(Effect.sleep(800), 0),
    handlers: { Login: (_, { args }) => Effect.succeed(args.login) }
  })
)

describe("on PostgreSQL", { timeout: TIMEOUT_MS }, () => {
  it.each(variants([1, 2, 3]))("no unregistered session returns during a deploy, with seed %i", (seed) => {
    const program = (node: string) => node === "web" ? Sessions.layerClient : SessionsLive
    return TestCluster.run(program, { backend: "postgres", seed, nodes: ["a", "b", "c", "web"] }, function* (cluster) {
      const sessions = cluster.client(Sessions, "web")
      const replace = (node: string) =>
        Effect.all([cluster.advance("3 seconds"), cluster.add(`${node}2`), cluster.stop(node)])
      yield* Effect.forkScoped(Effect.forEach(["a", "b", "c"], replace))
      yield* forAllNames(Effect.fnUntraced(function* (name, at) {
        for (let login = 0; login < 10; login++) {
          expect(yield* sessions.ensure(Session, name, { login }).Login()).toBe(login)
          yield* Effect.andThen(Effect.sleep(300 + 80 * at), sessions.unregister(name))
        }
      }))
    })
  })

  it("`exists` doesn't trust an outdated claim if the database fails during a `self.stop`", () => {
    const { Device, Devices, Live } = makeDevices({ closeMs: 500 })
    return TestCluster.run(Live, { backend: "postgres" }, function* (cluster) {
      yield* cluster.client(Devices).register("x", Device, {})
      const holder = yield* cluster.nodeOf(Devices, "x")
      const devices = cluster.client(Devices, cluster.nodes.find((node) => node !== holder))
      yield* Effect.forkScoped(Effect.delay(Effect.sync(() => cluster.world.stores.change({ away: "refusing" })), 200))
      yield* devices.client(Device, "x").End()
      expect(yield* Effect.flip(devices.exists("x"))).toMatchObject({ _tag: "Unavailable" })
    })
  })
})

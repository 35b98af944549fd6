// Options that are NaN, as `Number(process.env.MAX)` is without the variable, are reported by every layer.
import { assert, describe, it } from "@effect/vitest"
import { Cause, Duration, Effect, Exit, Layer, Logger, Schema } from "effect"
import * as Discovery from "@sworm/sworm/discovery"
import * as Etcd from "@sworm/sworm/etcd"
import * as Gossip from "@sworm/sworm/gossip"
import { Memory, Placement, Process, Sworm } from "@sworm/sworm"
import { VirtualNetwork } from "@sworm/sworm/testing"
import * as WebSocketTransport from "@sworm/sworm/websocket"
import type { EngineOptions } from "../../../src/membership/options.ts"
import { atLeast, check, interval, type NumericKey, time, timer } from "../../../src/util/options/numericOptions.ts"
import { itVirtual } from "../../support/virtualTime.ts"

/** Builds a layer; returns its log, and whether it failed. */
const build = <A, E>(layer: Layer.Layer<A, E>): Effect.Effect<{ readonly isRefused: boolean; readonly said: string }> =>
  Effect.gen(function* () {
    const said: Array<string> = []
    const log = Logger.layer([Logger.make(({ message }) => void said.push(String(message)))])
    const exit = yield* Effect.exit(Effect.scoped(Layer.build(Layer.fresh(layer)))).pipe(Effect.provide(log))
    if (Exit.isFailure(exit)) said.push(String(Cause.squash(exit.cause)))
    return { isRefused: Exit.isFailure(exit), said: said.join("\n") }
  })

type Made = (option: string, value: unknown) => Layer.Layer<never, unknown>

const node = Layer.suspend(() => WebSocketTransport.layer({ listen: false }))
const gossip: Made = (option, value) => Gossip.layer({ [option]: value }).pipe(Layer.provide(node))
const websocket: Made = (option, value) => WebSocketTransport.layer({ listen: false, [option]: value })
const endpoints = ["http://127.0.0.1:1"]
const client: Made = (option, value) => Etcd.layerEtcdClient({ endpoints, [option]: value })
const memory = Etcd.EtcdMemory.layerClient().pipe(Layer.provide(Etcd.EtcdMemory.layer))
const store: Made = (option, value) =>
  Etcd.layerClient({ [option]: value }).pipe(Layer.provide(memory), Layer.provide(node))
const network: Made = (option, value) => VirtualNetwork.layer({ [option]: value })

const declared = (ofType: Process.ProcessOptions, ofSworm: object = {}) => {
  const Counter = Process.make("Counter", { state: Schema.Int, protocol: [], ...ofType })
  class Counters extends Sworm.Service<Counters>()("Counters", { processes: [Counter], ...ofSworm }) {}
  return Counters.layerClient.pipe(Layer.provide(Memory.layer))
}
const type: Made = (option, value) => Layer.suspend(() => declared({ [option]: value }))
const sworm: Made = (option, value) => Layer.suspend(() => declared({}, { [option]: value }))

/** Whether a layer refuses to start with each of its options; one that is missing here does not compile. */
type Refuses<Options> = Readonly<Record<NumericKey<Options>, boolean>>

const engine: Refuses<EngineOptions> = {
  shutdownTimeout: true,
  callTimeout: false,
  handoffTimeout: true,
  concurrentMoves: true,
  maxStateBytes: false,
  movesPerSecond: false,
  minResidence: false,
  redistributeAfter: false,
  syncInterval: false,
  settleTimeout: true,
  maxTombs: false,
  tombAge: false,
  stopWithin: false,
  snapshotBytes: false,
  maxMemoryBytes: false,
  joinGrace: false
}
const { maxTombs: _tombs, settleTimeout: _settling, stopWithin: _stopping, ...shared } = engine
const ofGossip: Refuses<Gossip.GossipOptions> = {
  ...engine,
  redialInterval: false,
  expect: true,
  formDelay: false,
  forgetAfter: false
}
const ofStore: Refuses<Etcd.BackendOptions> = { ...shared, leaseTtl: true, maxKeptBytes: true }
const ofClient: Refuses<Etcd.EtcdOptions> = {
  requestTimeout: true,
  retryFor: false,
  watchIdle: true,
  watchRetryFor: false,
  maxAnswerBytes: false
}
const ofWebSocket: Refuses<WebSocketTransport.WebSocketOptions> = {
  maxFrameBytes: true,
  maxBufferedBytes: false,
  maxConnections: false,
  handshakeTimeout: true,
  silenceTimeout: true
}
const ofNetwork: Refuses<VirtualNetwork.NetworkOptions> = {
  loss: false,
  duplication: false,
  reordering: false,
  seed: false,
  maxFrameBytes: true,
  silenceTimeoutMs: false
}
const ofType: Refuses<Process.ProcessOptions> = {
  startTimeout: false,
  mailboxCapacity: false,
  shutdownTimeout: false,
  idleTimeout: false
}
const ofSworm: Refuses<Sworm.SwormOptions<[]>> = { ...ofType, maxChildren: false, maxResident: false }

const table: ReadonlyArray<readonly [layer: string, Made, Readonly<Record<string, boolean>>]> = [
  ["Gossip.layer", gossip, ofGossip],
  ["Etcd.layerClient", store, ofStore],
  ["Etcd.layerEtcdClient", client, ofClient],
  ["WebSocketTransport.layer", websocket, ofWebSocket],
  ["VirtualNetwork.layer", network, ofNetwork],
  ["a process type", type, ofType],
  ["a sworm", sworm, ofSworm]
]

describe("NaN as an option is rejected where it could lose states or hang, and otherwise ignored with a warning", () => {
  for (const [layer, made, options] of table) {
    itVirtual(`in the options of ${layer}`, () =>
      Effect.gen(function* () {
        for (const [option, refuses] of Object.entries(options)) {
          const { isRefused, said } = yield* build(made(option, NaN))
          assert.match(said, new RegExp(`Invalid option ${option} of .+: NaN is not allowed: give a`), option)
          assert.strictEqual(isRefused, refuses, said)
        }
      }))
  }

  itVirtual("in nested options", () =>
    Effect.gen(function* () {
      const cases = [
        ["restartLimit.max", { restartLimit: { max: NaN, within: "1 second" } }],
        ["restartLimit.within", { restartLimit: { max: 3, within: NaN } }],
        ["snapshot.every", { snapshot: { every: NaN } }]
      ] as const
      for (const [option, options] of cases) {
        const { isRefused, said } = yield* build(declared(options))
        assert.include(said, `Invalid option ${option} of process type "Counter": NaN`)
        assert.isFalse(isRefused)
      }
      assert.throws(() => declared({ snapshot: { every: "call", replicas: NaN } }), /snapshot\.replicas .+ NaN/)
    }))

  it("in the options of placement strategies", () => {
    assert.throws(() => Placement.ring({ points: NaN }), /NaN/)
    assert.throws(() => Placement.boundedLoads({ epsilon: NaN }), /NaN/)
    assert.throws(() => Placement.quorum(NaN), /NaN/)
    assert.throws(() => Placement.make("mine", () => undefined, { quorum: NaN }), /NaN/)
    assert.throws(() => Sworm.daemons("some", { size: NaN }, () => Effect.void), /NaN/)
  })

  it.effect("in the options of discovery", () =>
    Effect.gen(function* () {
      const source = Discovery.host("localhost", { port: NaN })
      const { said } = yield* build(Layer.effectDiscard(Effect.andThen(source.look, source.look)))
      assert.strictEqual(said.split("Invalid option port").length, 2, "once")
      assert.include((yield* source.look).join(), ":4100")
    }))
})

describe("the validation rules for options", () => {
  const cases = [
    [atLeast(1), [1, 2.5, Infinity, "3"], [0, -1, NaN, "many"]],
    [time(), [0, "5 seconds", Infinity, Duration.minutes(1)], [-1, NaN, "5 secs", "-1 second"]],
    [interval(), [1, "1 day", Infinity], [0, NaN, "soon", Duration.seconds(NaN)]],
    [timer(), [1, "1 day"], [0, Infinity, "30 days"]]
  ] as const
  it("accept valid values, and report invalid ones with what is allowed", () => {
    for (const [rule, good, bad] of cases) {
      for (const limit of good) {
        assert.deepStrictEqual(check("it", { limit }, { limit: rule }), {
          options: { limit },
          warnings: [],
          fatalError: undefined
        })
      }
      for (const limit of bad) {
        const { options, warnings } = check("it", { limit }, { limit: rule })
        assert.isUndefined(options.limit)
        assert.match(
          warnings.join(),
          /^Invalid option limit of it: .+ is not allowed: give a (number|time) .+ counts instead$/
        )
      }
    }
  })

  it("accept omitted options and allowed keywords", () => {
    const options = { expect: "existing", other: undefined }
    const rule = { ...atLeast(1), words: ["existing"] }
    assert.deepStrictEqual(check("it", options, { expect: rule, other: rule }).options, options)
  })
})

// Options that are NaN, as `Number(process.env.MAX)` is without the variable, stop every layer.
import { assert, describe, it } from "@effect/vitest"
import { Cause, Duration, Effect, Layer, Schema } from "effect"
import * as Discovery from "@sworm/sworm/discovery"
import * as Etcd from "@sworm/sworm/etcd"
import * as Gossip from "@sworm/sworm/gossip"
import { Memory, Placement, Process, Sworm } from "@sworm/sworm"
import { VirtualNetwork } from "@sworm/sworm/testing"
import * as WebSocketTransport from "@sworm/sworm/websocket"
import type { EngineOptions } from "../../../src/membership/options.ts"
import {
  atLeast,
  interval,
  type NumericKey,
  rangeMistakes,
  time,
  timer
} from "../../../src/util/options/numericOptions.ts"
import { itVirtual } from "../../support/virtualTime.ts"

/** Builds a layer that must not start, and returns its error as a string. */
const refusalOf = <A, E>(layer: Layer.Layer<A, E>): Effect.Effect<string, unknown> =>
  Effect.scoped(Layer.build(Layer.fresh(layer))).pipe(
    Effect.sandbox,
    Effect.flip,
    Effect.map(Cause.squash),
    Effect.map(String)
  )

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

/** Every numeric option of a layer; one that is missing here does not compile. */
type Numeric<Options> = Readonly<Record<NumericKey<Options>, true>>

const engine: Numeric<EngineOptions> = {
  shutdownTimeout: true,
  callTimeout: true,
  handoffTimeout: true,
  concurrentMoves: true,
  maxStateBytes: true,
  movesPerSecond: true,
  minResidence: true,
  redistributeAfter: true,
  syncInterval: true,
  settleTimeout: true,
  maxTombs: true,
  tombAge: true,
  stopWithin: true,
  snapshotBytes: true,
  maxMemoryBytes: true,
  joinGrace: true
}
const { maxTombs: _tombs, settleTimeout: _settling, stopWithin: _stopping, ...shared } = engine
const ofGossip: Numeric<Gossip.GossipOptions> = {
  ...engine,
  redialInterval: true,
  expect: true,
  formDelay: true,
  forgetAfter: true
}
const ofStore: Numeric<Etcd.BackendOptions> = { ...shared, leaseTtl: true, maxKeptBytes: true }
const ofClient: Numeric<Etcd.EtcdOptions> = {
  requestTimeout: true,
  retryFor: true,
  watchIdle: true,
  watchRetryFor: true,
  maxAnswerBytes: true
}
const ofWebSocket: Numeric<WebSocketTransport.WebSocketOptions> = {
  maxFrameBytes: true,
  maxBufferedBytes: true,
  maxConnections: true,
  handshakeTimeout: true,
  silenceTimeout: true
}
const ofNetwork: Numeric<VirtualNetwork.NetworkOptions> = {
  loss: true,
  duplication: true,
  reordering: true,
  seed: true,
  maxFrameBytes: true,
  silenceTimeoutMs: true
}
const ofType: Numeric<Process.ProcessOptions> = {
  startTimeout: true,
  mailboxCapacity: true,
  shutdownTimeout: true,
  idleTimeout: true
}
const ofSworm: Numeric<Sworm.SwormOptions<[]>> = { ...ofType, maxChildren: true, maxResident: true }

const table: ReadonlyArray<readonly [layer: string, Made, Readonly<Record<string, boolean>>]> = [
  ["Gossip.layer", gossip, ofGossip],
  ["Etcd.layerClient", store, ofStore],
  ["Etcd.layerEtcdClient", client, ofClient],
  ["WebSocketTransport.layer", websocket, ofWebSocket],
  ["VirtualNetwork.layer", network, ofNetwork],
  ["a process type", type, ofType],
  ["a sworm", sworm, ofSworm]
]

describe("NaN as an option is rejected", () => {
  for (const [layer, made, options] of table) {
    itVirtual(`in the options of ${layer}`, () =>
      Effect.gen(function* () {
        for (const option of Object.keys(options)) {
          assert.match(yield* refusalOf(made(option, NaN)), new RegExp(`Option ${option} of .+ can't be NaN. Give a`))
        }
      }))
  }

  it("in nested options", () => {
    const cases = [
      ["restartLimit.max", { restartLimit: { max: NaN, within: "1 second" } }],
      ["restartLimit.within", { restartLimit: { max: 3, within: NaN } }],
      ["snapshot.every", { snapshot: { every: NaN } }],
      ["snapshot.replicas", { snapshot: { every: "call", replicas: NaN } }]
    ] as const
    for (const [option, options] of cases) {
      assert.throws(() => declared(options), `Option ${option} of process type "Counter" can't be NaN`)
    }
  })

  it("in the options of placement strategies", () => {
    assert.throws(() => Placement.ring({ points: NaN }), /NaN/)
    assert.throws(() => Placement.boundedLoads({ epsilon: NaN }), /NaN/)
    assert.throws(() => Placement.quorum(NaN), /NaN/)
    assert.throws(() => Placement.make("mine", () => undefined, { quorum: NaN }), /NaN/)
    assert.throws(() => Sworm.daemons("some", { size: NaN }, () => Effect.void), /NaN/)
  })

  it("in the options of discovery", () => {
    for (const port of [NaN, 0, 65_536, 1.5]) {
      assert.throws(() => Discovery.host("localhost", { port }), /Option port .+ Give a whole number from 1 to 65535/)
    }
  })
})

describe("the validation rules for options", () => {
  const cases = [
    [atLeast(0), [0, 2.5, Infinity, "3"], [-1, NaN, "many", "", true]],
    [time(), [0, "5 seconds", Infinity, Duration.minutes(1)], [-1, NaN, "5 secs", "-1 second"]],
    [interval(), [1, "1 day", Infinity], [0, NaN, "soon", Duration.seconds(NaN)]],
    [timer(), [1, "1 day"], [0, Infinity, "30 days"]]
  ] as const
  it("accept valid values, and report invalid ones with what is allowed", () => {
    for (const [rule, good, bad] of cases) {
      for (const limit of good) assert.isEmpty(rangeMistakes("it", { limit }, { limit: rule }))
      for (const limit of bad) {
        assert.match(
          rangeMistakes("it", { limit }, { limit: rule }).join(),
          /^Option limit of it can't be .+ Give a (number|time) /
        )
      }
    }
  })

  it("accept omitted options and allowed keywords", () => {
    const options = { expect: "existing", other: undefined }
    const rule = { ...atLeast(1), words: ["existing"] }
    assert.isEmpty(rangeMistakes("it", options, { expect: rule, other: rule }))
  })
})

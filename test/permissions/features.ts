/** A program that uses the feature in its first argument. Its second argument is a folder or the URL of a database. */
import { Effect, Layer } from "effect"
import { TestClock } from "effect/testing"
import process from "node:process"
import * as Discover from "@sworm/sworm/discovery"
import * as Setup from "@sworm/sworm/setup"
import { tlsFiles } from "@sworm/sworm/websocket"
import { countingOf } from "./counting.ts"

const [feature, place, port] = process.argv.slice(2) as [Feature, string, string]
const listen = "127.0.0.1:0"

const countOn = (Node: Layer.Layer<Setup.SetupServices, unknown>, durable: boolean): Promise<void> => {
  const { count, Live } = countingOf(durable)
  return Effect.runPromise(Effect.provide(count, Layer.provide(Live, Node)))
}

/** Starts two nodes, which count only once they have found each other. */
const countOnPair = async (options: Setup.ClusterStartOptions): Promise<void> => {
  const { count, Live } = countingOf(false)
  const start = (listen: string) => Setup.startWithoutDatabase(Live, { listen, expect: 2, ...options })
  const nodes = await Promise.all([`127.0.0.1:${port}`, listen].map(start))
  await nodes[1]!.run(count)
  await Promise.all(nodes.map((node) => node.close()))
}

const features = {
  network: () => countOnPair({ peers: [`127.0.0.1:${port}`], observe: listen }),
  database: () => countOn(Setup.layer({ database: place, listen }), true),
  files: () =>
    countOnPair({
      peers: Discover.file(`${place}/peers`),
      tls: tlsFiles({ ca: `${place}/ca.crt`, cert: `${place}/node.crt`, key: `${place}/node.key`, name: "prod.sworm" })
    }),
  sqlite: () => countOn(Setup.layer({ database: `${place}/counters.db` }), true),
  dns: () => countOnPair({ peers: Discover.dns("peers.example", { port: Number(port) }) }),
  dnsSrv: () => countOnPair({ peers: Discover.dnsSrv("_sworm._tcp.example") }),
  multicast: () => countOnPair({ peers: Discover.multicast({ port: Number(port) }) }),
  kubernetes: () =>
    countOnPair({ peers: Discover.kubernetes({ labelSelector: "app=shöp", credentials: place, port: Number(port) }) }),
  etcd: () => countOnPair({ peers: Discover.etcd({ endpoints: [place] }) }),
  variable: () => countOnPair({ peers: Discover.env("PEERS") }),
  config: () => countOn(Setup.layerConfig, true),
  testClock: () => countOn(Layer.provideMerge(Setup.layer({ database: ":memory:" }), TestClock.layer()), true)
}

export type Feature = keyof typeof features

await features[feature]()

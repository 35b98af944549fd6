// Sends each kind of HTTP request that Sworm makes to a server on this machine, while variables name a proxy.
import { Effect } from "effect"
import process from "node:process"
import * as Discover from "@sworm/sworm/discovery"
import * as Etcd from "@sworm/sworm/etcd"
import { main } from "../../../adapters/cli/mod.ts"
import { awaitReady } from "../../../adapters/cli/readiness.ts"

const address = `127.0.0.1:${process.argv[2]}`
const url = `http://${address}`
const etcd = Effect.flatMap(Etcd.EtcdClient, (client) => client.put("a", "1"))

await Effect.runPromise(Effect.all([
  Effect.exit(Discover.consul({ service: "counters", url }).look),
  Effect.exit(Effect.provide(etcd, Etcd.layerEtcdClient({ endpoints: [url], retryFor: 0 }))),
  main(["members", "--url", url, "--token", "t0ken\n"]),
  awaitReady({ listen: address, shownAt: address })
]))
process.exit()

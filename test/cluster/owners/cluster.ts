/** Three nodes, one on each runtime, whose states are in PostgreSQL, and the faults that can hit one of them. */
import { Effect, Scope } from "effect"
import { fileURLToPath } from "node:url"
import type * as Setup from "@sworm/sworm/setup"
import { startServers } from "../../adapters/etcd/servers.ts"
import { startRelay } from "../../adapters/postgres/relay.ts"
import { startServer } from "../../adapters/postgres/servers.ts"
import { seeEachOther, start, type TestNode, three, waitUntil } from "../harness.ts"
import { isolate, makeNetwork, silentAddress } from "../proxy.ts"
import type { Commands } from "./program.ts"

export type Backend = "gossip" | "etcd" | "PostgreSQL"
export type ListNode = TestNode<Commands>

export interface Fault {
  readonly title: string
  /** Whether the other nodes are certain to take over the victim's names while the fault lasts. */
  readonly causesFailover: boolean
  readonly begin: (id: string) => Effect.Effect<unknown>
  /** Waits until the cluster has reacted, if no failover shows that. */
  readonly noticed?: (id: string) => Effect.Effect<unknown, unknown>
  readonly end: (id: string) => Effect.Effect<unknown, unknown>
}

export const IDS: ReadonlyArray<string> = ["a", "b", "c"]

export const othersThan = (id: string): ReadonlyArray<string> => IDS.filter((other) => other !== id)

const program = fileURLToPath(new URL("program.ts", import.meta.url))

/** Gives each node its own relay to a server. `cut` drops all data silently, on present and future connections. */
const startLinks = Effect.fnUntraced(function* (url: string) {
  const relays = yield* Effect.forEach(IDS, () => startRelay(url))
  const relayOf = (id: string) => relays[IDS.indexOf(id)]!
  const silentPort = Number((yield* silentAddress).split(":")[1])
  return {
    urlOf: (id: string): string => relayOf(id).url,
    cut: {
      begin: (id: string) => Effect.sync(() => relayOf(id).lose(silentPort)),
      end: (id: string) =>
        Effect.andThen(relayOf(id).cut, Effect.sync(() => relayOf(id).pointTo(Number(new URL(url).port))))
    }
  }
})

export const startCluster = Effect.fnUntraced(function* (backend: Backend) {
  const scope = yield* Effect.scope
  const network = yield* makeNetwork(IDS)
  const database = yield* startLinks((yield* startServer()).url)
  const etcd = backend === "etcd" ? yield* startLinks((yield* startServers()).endpoints[0]!) : undefined
  const peers = IDS.map((id) => network.optionsOf(id).advertise)
  const nodes = new Map<string, ListNode>()
  const node = (id: string): ListNode => nodes.get(id)!

  const startNode = Effect.fnUntraced(function* (id: string) {
    const settings: Setup.SetupOptions = {
      ...network.optionsOf(id),
      database: database.urlOf(id),
      // Gossip has no leases, so it gets a faster failure detection instead.
      ...backend === "gossip" ? { peers, preset: "lan" } : { leaseTtl: "3 seconds" },
      ...etcd && { etcd: [etcd.urlOf(id)] }
    }
    const args = ["--settings", JSON.stringify(settings)]
    nodes.set(id, (yield* start(three[IDS.indexOf(id)]!, { id }, { program, args })) as unknown as ListNode)
  }, Scope.provide(scope))
  const formed = Effect.suspend(() => seeEachOther(IDS.map(node) as unknown as ReadonlyArray<TestNode>))
  const seesDead = (observer: string, id: string) =>
    waitUntil(
      `${observer} considers ${id} dead`,
      Effect.map(node(observer).ask("membership", undefined), (members) =>
        members.every((member) => member.id !== id || member.status === "dead"))
    )

  const faults: ReadonlyArray<Fault> = [
    { title: "a kill", causesFailover: true, begin: (id) => node(id).kill, end: startNode },
    { title: "a freeze", causesFailover: true, begin: (id) => node(id).freeze, end: (id) => node(id).thaw },
    {
      title: "a cut from the peers",
      // On gossip, both sides may run an instance, and either of them may keep the row.
      causesFailover: false,
      noticed: (id) =>
        backend === "gossip" ? Effect.forEach(othersThan(id), (other) => seesDead(other, id)) : Effect.void,
      begin: (id) => Effect.sync(() => isolate(network, id, othersThan(id), { says: "hold", hears: "hold" })),
      end: () => Effect.sync(network.heal)
    },
    { title: "a cut from the database", causesFailover: backend === "PostgreSQL", ...database.cut },
    ...etcd === undefined ? [] : [{ title: "a cut from etcd", causesFailover: true, ...etcd.cut }]
  ]
  yield* Effect.forEach(IDS, startNode, { concurrency: "unbounded" })
  yield* formed
  return { faults, formed, node }
})

export type Cluster = Effect.Success<ReturnType<typeof startCluster>>

/** Starts and drives nodes of `shop.ts`. */
import { Effect } from "effect"
import { join } from "node:path"
import { same, seeEachOther, start, type TestNode } from "../cluster/harness.ts"
import { startServers } from "../adapters/etcd/servers.ts"
import { becomes, makeDatabase } from "./banks.ts"
import type { Version } from "./mixed.ts"
import type { Commands } from "./shop.ts"
import { sourcesOf, unpack } from "./version.ts"

export type Shop = TestNode<Commands>

/** Gossip and etcd have their store in SQLite. The strict backends have `sleepingNames`. */
export type Backend = "gossip" | "postgres" | "etcd"

interface ShopOptions {
  /** The other nodes of its cluster. */
  readonly beside?: ReadonlyArray<Shop>
  /** How far its wall clock is ahead. */
  readonly aheadMs?: number
  /** The node's `callTimeout`, which the oldest releases lack. */
  readonly callTimeoutMs?: number
}

const sources = sourcesOf("shop.ts", "wallets.ts", "errands.ts", "orders.ts", "commands.ts")

/** Creates an empty backend and store, and returns a function that starts a node on them. */
export const makeShops = Effect.fnUntraced(function* (backend: Backend) {
  const { place } = yield* makeDatabase(backend === "postgres" ? "postgres" : "sqlite")
  const endpoint = backend === "etcd" ? (yield* startServers()).endpoints[0]! : ""
  return Effect.fnUntraced(function* (version: Version, id: string, shopOptions: ShopOptions = {}) {
    const { aheadMs = 0, beside = [], callTimeoutMs = "" } = shopOptions
    const folder = version === "today" ? unpack(sources).today : unpack(sources, version).released
    const seeds = backend === "gossip" ? beside.map((other) => other.address()) : []
    const options = { id, join: seeds, backend, place, endpoint, aheadMs, callTimeoutMs }
    const node = yield* start(same, options, { program: join(folder, "shop.ts") })
    yield* seeEachOther([node, ...beside as unknown as ReadonlyArray<TestNode>])
    return node as unknown as Shop
  })
})

export const linesOf = (shop: Shop, name: string) => Effect.map(shop.ask("read", name), ({ lines }) => lines)

/** Waits until these steps have begun on the node. It wakes no process. */
export const haveBegun = (shop: Shop, ...steps: ReadonlyArray<string>) =>
  becomes(
    `the steps have begun on ${shop.id}`,
    Effect.map(shop.ask("begun", undefined), (begun) => steps.filter((step) => !begun.includes(step))),
    []
  )

/** Waits until these orders are listed with a status. It wakes no process. */
export const haveStatus = (shop: Shop, status: string, ...ids: ReadonlyArray<string>) =>
  becomes(`the orders are ${status}`, shop.ask("statuses", ids), Object.fromEntries(ids.map((id) => [id, status])))

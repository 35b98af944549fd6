/** Starts and drives nodes of `depot.ts`. */
import { Effect } from "effect"
import { join } from "node:path"
import { same, seeEachOther, start, type TestNode } from "../cluster/harness.ts"
import { becomes, makeDatabase } from "./banks.ts"
import type { Commands } from "./depot.ts"
import type { Version } from "./mixed.ts"
import { sourcesOf, unpack } from "./version.ts"

export type Depot = TestNode<Commands>

/** Gossip with SQLite, or the strict backend on PostgreSQL. */
export type DepotSetup = "sqlite" | "postgres"

export interface DepotOptions {
  /** Whether the program declares an index on its boxes. */
  readonly hasIndex?: boolean
  /** How far the node's wall clock is ahead. */
  readonly aheadMs?: number
}

const sources = sourcesOf("depot.ts", "commands.ts")

/** Creates an empty database, and returns a function that starts a node on it. */
export const makeDepots = (setup: DepotSetup) =>
  Effect.map(makeDatabase(setup), ({ place }) => depotsOn({ setup, place }))

/** The same for a database that exists. `"gossip"` has its stores in PostgreSQL. */
export const depotsOn = (database: { readonly setup: DepotSetup | "gossip"; readonly place: string }) =>
  Effect.fnUntraced(
    function* (version: Version, id: string, beside: ReadonlyArray<Depot> = [], more: DepotOptions = {}) {
      const folder = version === "today" ? unpack(sources).today : unpack(sources, version).released
      const options = { id, join: beside.map((other) => other.address()), ...database, ...more }
      const node = yield* start(same, options, { program: join(folder, "depot.ts") })
      yield* seeEachOther([node, ...beside as unknown as ReadonlyArray<TestNode>])
      return node as unknown as Depot
    }
  )

export const fallsAsleep = (depot: Depot, name: string) =>
  becomes(`"${name}" sleeps`, depot.ask("isInMemory", name), false)

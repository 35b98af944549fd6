/** Lists the dumps, and the samples that each dump contains. */
import type { StoreKind } from "./nodes.ts"
import { isSince, type Release, releases } from "./releases.ts"
import type { Sample } from "./sample.ts"

export interface Dump {
  /** The dump's folder in `dumps`. */
  readonly path: string
  readonly store: StoreKind
  /** The release of the node "older", which differs from `release` in the dump of a rollback. */
  readonly preparedBy: Release
  /** The release of the node "old". */
  readonly release: Release
  /** The names of files in `samples`. */
  readonly samples: ReadonlyArray<string>
}

/** The last release that runs on stores without transactions, and stores periodic snapshots. */
const LAST_WITH_OLD_STORES: Release = "bc96fe1ce"

/** The first and the last release that write each kind of store. */
const STORES: Readonly<Record<StoreKind, readonly [first: Release, last?: Release]>> = {
  folder: ["3f20f73", LAST_WITH_OLD_STORES],
  keyValue: ["3f20f73", LAST_WITH_OLD_STORES],
  etcdWithFolder: ["3f20f73", LAST_WITH_OLD_STORES],
  sqlite: ["7371b6d"],
  postgres: ["7371b6d"],
  postgresWithSchema: ["7753f74"],
  etcdWithSqlite: ["9e2a6c6"]
}

const isBetween = (release: Release, first: Release, last: Release = release): boolean =>
  isSince(release, first) && isSince(last, release)

const SQL: ReadonlyArray<StoreKind> = ["sqlite", "postgres", "etcdWithSqlite"]

/** For each sample, the stores whose dumps have it, and the first and the last release that write it. */
const SAMPLES: Readonly<Record<string, readonly [stores: ReadonlyArray<StoreKind>, first: Release, last?: Release]>> = {
  snapshots: [["folder", "keyValue", "etcdWithFolder", ...SQL], "3f20f73"],
  claims: [["etcdWithFolder", "postgres", "postgresWithSchema"], "3f20f73"],
  moves: [["etcdWithFolder"], "7753f74"],
  accounts: [SQL, "7371b6d"],
  periodicSnapshots: [SQL, "7371b6d", LAST_WITH_OLD_STORES],
  // Later releases have this sample in a dump of its own.
  erasures: [["sqlite", "etcdWithSqlite"], "7371b6d", "9e2a6c6"],
  fencedValues: [["keyValue", "postgres"], "3f20f73"],
  wallets: [SQL, "9e2a6c6"],
  workflows: [SQL, "9e2a6c6"],
  wideWorkflows: [SQL, "9e2a6c6"],
  queues: [SQL, "9e2a6c6"],
  collections: [SQL, "7753f74"],
  responses: [SQL, "7371b6d"],
  runs: [SQL, "3fa003e5"],
  indexes: [SQL, "22978dd"],
  laterIndex: [SQL, "7371b6d"],
  halfDoneCalls: [SQL, "a32353db"],
  rooms: [SQL, "27d03daf"],
  inboxes: [SQL, "3fa003e5"],
  projections: [SQL, "3fa003e5"],
  documents: [SQL, "3fa003e5"],
  keyedPayloads: [SQL, "b011ba010"],
  emptyKeys: [SQL, "b011ba010"],
  stops: [SQL, "b011ba010"]
}

const dumpOf = (release: Release, store: StoreKind): Dump => ({
  path: `${release}/${store}`,
  store,
  preparedBy: release,
  release,
  samples: Object.entries(SAMPLES).flatMap(([name, [stores, first, last]]) =>
    stores.includes(store) && isBetween(release, first, last) ? [name] : []
  )
})

/** The sample `erasures` wraps the store, which then has no transactions. All records of this dump therefore lack a life. */
const withoutTransactions = (release: Release): Dump => ({
  ...dumpOf(release, "sqlite"),
  path: `${release}/sqliteWithoutTransactions`,
  samples: ["erasures", "accounts"]
})

/** A rollback leaves forms that no single release writes. */
const rollback = (preparedBy: Release, release: Release, sample: string): Dump => ({
  path: `${release}/sqliteAfter${preparedBy}`,
  store: "sqlite",
  preparedBy,
  release,
  samples: [sample]
})

export const dumps: ReadonlyArray<Dump> = [
  ...releases.flatMap((release) =>
    (Object.keys(STORES) as Array<StoreKind>)
      .filter((store) => isBetween(release, ...STORES[store]))
      .map((store) => dumpOf(release, store))
  ),
  ...releases.filter((release) => isBetween(release, "7753f74", LAST_WITH_OLD_STORES)).map(withoutTransactions),
  rollback("22978dd", "7753f74", "rolledBackIndex"),
  rollback("57b42866", "3fa003e5", "rolledBackProjection")
]

/** Imports only the samples of one dump, since the others may need modules that its release lacks. */
export const importSamples = (dump: Dump): Promise<ReadonlyArray<Sample>> =>
  Promise.all(dump.samples.map(async (name) => {
    const { sample } = await import(`./samples/${name}.ts`) as { readonly sample: Sample }
    return sample
  }))

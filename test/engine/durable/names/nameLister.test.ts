// The merge of a strict backend's registry with the store, in which names sleep.
import { assert, describe } from "@effect/vitest"
import { Effect, FiberSet, Stream } from "effect"
import { SnapshotStore } from "@sworm/sworm"
import { SortedNameCache } from "../../../../src/node/directory/sortedNameCache.ts"
import type { DurableNames } from "../../../../src/durable/names/durableNames.ts"
import type { NameLookups } from "../../../../src/durable/names/nameLookups.ts"
import { StoreHosts } from "../../../../src/durable/names/storeHosts.ts"
import { StoreAccess } from "../../../../src/durable/names/storeAccess.ts"
import type { Core } from "../../../../src/node/core.ts"
import type { Claim } from "../../../../src/protocol/rules/claims.ts"
import { encodeDurableName } from "../../../../src/protocol/rules/durableNames.ts"
import { seededRandom } from "../../../../src/protocol/rules/random.ts"
import type { Exchange, RequestHandler } from "../../../../src/messaging/requests/exchange.ts"
import { makeRequests } from "../../../../src/messaging/requests/requests.ts"
import type { StoredQuery } from "../../../../src/Registry.ts"
import { Timings } from "../../../../src/process/load/callLatency.ts"
import { NameLister } from "../../../../src/durable/names/nameLister.ts"
import type { Waker } from "../../../../src/durable/names/waker.ts"
import { itVirtual } from "../../../support/virtualTime.ts"
import { idleLoadMonitor } from "../../idleLoadMonitor.ts"

const claimOf = (metadata: string, groups: ReadonlyArray<string>): Claim => ({
  epoch: 1,
  mode: "live",
  registrations: ["r"],
  continuity: 0,
  start: 0,
  merged: [],
  spec: { type: "Room", args: {}, restart: "transient" },
  metadata,
  groups
})

/** A registry and a store that a test fills, and the listings of a host and of a node that asks it. */
const makeCluster = (fork: (effect: Effect.Effect<void>) => void = () => {}) => {
  const store = SnapshotStore.makeMemory().names
  /** `undefined`: the name has ended. */
  const registry = new Map<string, Claim | undefined>()
  const events = { afterRead: Effect.void, hosts: [{ id: "host", section: "host" }], isStored: true }
  const claimedIn = (_: string, group: string) =>
    [...registry].flatMap(([name, claim]) => claim?.groups.includes(group) === true ? [name] : [])
  /** The number of names that have been read from the registry. */
  const counts = { reads: 0 }
  const directory = {
    sortedNames: new SortedNameCache(function* (sworm, group) {
      for (const name of group === undefined ? registry.keys() : claimedIn(sworm, group)) yield (counts.reads++, name)
    }),
    claimedIn,
    firstClaim: (_: string, name: string) => registry.get(name),
    registeredClaim: (_: string, name: string) => (counts.reads++, registry.get(name)),
    find: (_: string, name: string) => registry.get(name),
    view: (_: string, name: string) => ({ deletedIds: registry.has(name) && !registry.get(name) ? ["r"] : [] }),
    sworms: () => ["Rooms"],
    isStored: () => events.isStored
  }
  const access = new StoreAccess(
    {
      ...store,
      list: (...args) => Effect.tap(store.list(...args), () => events.afterRead)
    },
    { warn: () => {}, storeFailures: { report: () => {} } } as never,
    { nowMs: () => 0, fork: () => {}, timings: new Timings(() => 0), loadMonitor: idleLoadMonitor() }
  )
  let answer: RequestHandler | undefined
  const exchange: Exchange = {
    answer: (_, handler) => void (answer ??= handler),
    ask: (_node, _method, body) => answer!({ id: "caller", boot: 1, address: "" }, body),
    abandon: () => {},
    countInFlight: () => 0
  }
  const listingOf = (storesNames: boolean): NameLister => {
    const core = {
      hosts: { of: () => events.hosts },
      initialSync: { untilSyncedOrTimeout: Effect.void, hasSynced: true },
      parts: {
        directory,
        fork,
        nowMs: () => 0,
        authority: { holds: () => true },
        requests: makeRequests(exchange)
      }
    } as unknown as Core
    const durable = {
      storesNamesOf: () => storesNames,
      storeHostsOf: () => events.hosts,
      access
    } as unknown as DurableNames
    const lookups = { mayBeRegistering: () => false } as unknown as NameLookups
    return new NameLister(core, durable, { lacksHost: () => false } as unknown as Waker, new StoreHosts(core), lookups)
  }
  const write = (name: string, claim: Claim) =>
    Effect.asVoid(Effect.orDie(store.write([{
      ...{ sworm: "Rooms", name, revision: 1, aliases: [], groups: claim.groups, dueMs: undefined, endedMs: undefined },
      data: encodeDurableName({ epoch: 1, holder: "host", claim, ended: [] })
    }])))
  return {
    counts,
    sortedNames: directory.sortedNames,
    registry,
    events,
    write,
    host: listingOf(true),
    caller: listingOf(false)
  }
}

const nameAt = (at: number): string => `room ${String(at).padStart(4, "0")}`

describe("a list of running and sleeping processes", () => {
  itVirtual(
    "merges the registry and the store in order, and prefers the registry's data",
    () =>
      Effect.gen(function* () {
        const { caller, host, registry, write } = makeCluster()
        const random = seededRandom(1)
        const expected: Array<readonly [string, Claim]> = []
        for (let at = 0; at < 1300; at++) {
          // long runs of one kind, and mixed ones
          const kind = at < 750 ? ["asleep", "ended", "new"][Math.floor(at / 250)] : ["asleep", "ended", "new", "both"][
            Math.floor(random() * 4)
          ]
          const [stored, live] = ["stored", "live"].map((from) => claimOf(from, random() < 0.5 ? ["open"] : []))
          if (kind !== "new") yield* write(nameAt(at), stored!)
          if (kind !== "asleep") registry.set(nameAt(at), kind === "ended" ? undefined : live)
          if (kind !== "ended") expected.push([nameAt(at), kind === "asleep" ? stored! : live!])
        }
        for (const listing of [host, caller]) {
          for (const query of [{}, { group: "open" }, { prefix: "room 07" }] as { group?: string; prefix?: string }[]) {
            const wanted = expected
              .filter(([name, { groups }]) =>
                name.startsWith(query.prefix ?? "") && (!query.group || groups.length > 0)
              )
              .map(([name, { metadata }]) => `${name} ${metadata} ${metadata === "stored"}`)
            const shown = (all: ReadonlyArray<{ name: string; metadata: unknown; isAsleep: boolean }>) =>
              all.map(({ isAsleep, metadata, name }) => `${name} ${metadata} ${isAsleep}`)
            assert.deepStrictEqual(shown(yield* Stream.runCollect(listing.all("Rooms", query))), wanted)
            let after: string | undefined
            for (let at = 0; at < wanted.length; at += 170) {
              const page = yield* listing.page("Rooms", { ...query, after, limit: 170 })
              assert.deepStrictEqual(shown(page), wanted.slice(at, at + 170))
              after = page.at(-1)!.name
            }
          }
          assert.deepStrictEqual(
            [...(yield* listing.members("Rooms", "open", true)).names].sort(),
            expected.filter(([, { groups }]) => groups.length > 0).map(([name]) => name)
          )
        }
      })
  )

  itVirtual("reads no more data for one page if there are ten times as many names", () =>
    Effect.gen(function* () {
      const readsAmong = Effect.fnUntraced(function* (count: number, query: StoredQuery) {
        const { counts, host, registry } = makeCluster()
        for (let at = 0; at < count; at++) registry.set(nameAt(at), claimOf("live", ["open"]))
        const page = Stream.runCollect(Stream.take(host.all("Rooms", query), 50))
        yield* page
        counts.reads = 0
        assert.isNotEmpty(yield* page)
        return counts.reads
      })
      for (const query of [{ after: nameAt(100) }, { prefix: nameAt(7) }, { after: nameAt(100), group: "open" }]) {
        assert.strictEqual(yield* readsAmong(6000, query), yield* readsAmong(600, query))
      }
    }))

  itVirtual("keeps the sorted names in memory only while they are needed", () =>
    Effect.scoped(Effect.gen(function* () {
      const { host, sortedNames, registry } = makeCluster(yield* FiberSet.makeRuntime())
      for (let at = 0; at < 600; at++) registry.set(nameAt(at), claimOf("live", []))
      for (let times = 0; times < 5; times++) {
        yield* host.page("Rooms", { limit: 1 })
        yield* Effect.sleep("59 seconds")
        assert.isFalse(sortedNames.isEmpty)
      }
      yield* Effect.sleep("62 seconds")
      assert.isTrue(sortedNames.isEmpty)
    })))

  itVirtual("misses no process that falls asleep while the store is read", () =>
    Effect.gen(function* () {
      const { events, host, registry, write } = makeCluster()
      const claim = claimOf("live", [])
      registry.set("lobby", claim)
      events.afterRead = Effect.andThen(write("lobby", claim), Effect.sync(() => void registry.delete("lobby")))
      assert.deepStrictEqual((yield* host.page("Rooms")).map(({ name }) => name), ["lobby"])
    }))

  itVirtual("returns no partial result while the hosts are gone", () =>
    Effect.gen(function* () {
      const { caller, events, registry } = makeCluster()
      registry.set("lobby", claimOf("live", []))
      events.hosts = []
      for (const hasLeft of [false, true]) {
        events.isStored = !hasLeft
        assert.include((yield* Effect.flip(caller.page("Rooms"))).message, "no node that keeps the names")
      }
    }))
})

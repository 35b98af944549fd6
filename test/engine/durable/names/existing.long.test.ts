// `exists`, `list` and `monitor` see sleeping names without waking them, and don't guess while the store is away.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Stream } from "effect"
import { EngineCluster, failureOf } from "../../engineCluster.ts"
import { layer, Room, Rooms, type RoomsClient } from "./rooms.ts"

const same = assert.deepStrictEqual

/** The most names that one request to the store returns. */
const MAX_PAGE = 200

const listed = (query?: Parameters<RoomsClient["list"]>[0]) => (rooms: RoomsClient) =>
  Stream.runCollect(Stream.map(rooms.list(query), ({ isAsleep, name }) => isAsleep ? `${name} asleep` : name))

const call = (name: string) => (rooms: RoomsClient) => rooms.client(Room, name).Lines()

describe.each([["gossip", "a"], ["gossip", "abc"], ["strict", "a"], ["strict", "abc"]] as const)(
  "sleeping processes (%s, nodes %s)",
  (backend, ids) => {
    const asker = ids.at(-1)!

    /** The first name has an alias, and is in a group. */
    const withSleeping = async (...names: ReadonlyArray<string>) => {
      const cluster = new EngineCluster<Rooms, RoomsClient>({ service: Rooms, layer }, {
        database: true,
        strict: () => backend === "strict" ? { leaseTtl: 10_000 } : undefined
      })
      await cluster.form(...ids)
      await cluster.get("a", (rooms) =>
        Effect.all([
          Effect.forEach(names, (name) => rooms.register(name, Room, {}), { concurrency: 100 }),
          rooms.alias("alias", names[0]!),
          rooms.join("group", names[0]!)
        ]))
      await cluster.pass(90_000)
      same(cluster.names(asker), [])
      return cluster
    }

    it("exist and are listed among the awake ones, and stay asleep", async () => {
      const cluster = await withSleeping("d1", "d2", "d4", "ended")
      await cluster.get("a", call("d2"))
      await cluster.get("a", (rooms) => rooms.register("d3", Room, {}))
      await cluster.get("a", (rooms) => rooms.unregister("ended"))
      await cluster.pass(1000)
      const present = ["d1", "d2", "d3", "d4", "alias"]
      same(
        await cluster.get(
          asker,
          ({ exists }) => Effect.filter([...present, "ended", "nobody"], (name) => exists(name))
        ),
        present
      )
      same(await cluster.get(asker, listed()), ["d1 asleep", "d2", "d3", "d4 asleep"])
      same(await cluster.get(asker, listed({ group: "group" })), ["d1 asleep"])
      same(await cluster.get(asker, listed({ prefix: "d", after: "d2" })), ["d3", "d4 asleep"])
      await cluster.pass(1000)
      same(cluster.names(asker), ["d2", "d3"])
    })

    it("make `exists` fail with Unavailable under runSync, whereas a process in memory is still found", async () => {
      const cluster = await withSleeping("d1", "d2")
      await cluster.get(asker, call("d2"))
      await cluster.pass(1000)
      const { exists } = await cluster.get(asker, Effect.succeed)
      const now = (name: string) => Effect.runSync(Effect.catch(exists(name), ({ _tag }) => Effect.succeed(_tag)))
      same(["d1", "d2", "nobody"].map(now), ["Unavailable", true, "Unavailable"])
    })

    it("are listed once each over several pages", async () => {
      const names = Array.from({ length: MAX_PAGE + 10 }, (_, at) => `d${at}`).sort()
      const cluster = await withSleeping(...names)
      const awake = [0, MAX_PAGE - 1, MAX_PAGE + 9].map((at) => `${names[at]}+`)
      for (const name of awake) await cluster.get(asker, (rooms) => rooms.register(name, Room, {}))
      same(await cluster.get(asker, listed()), [...names.map((name) => `${name} asleep`), ...awake].sort())
    })

    it("make `exists` and `list` fail with Unavailable during a store outage", async () => {
      const cluster = await withSleeping("d")
      cluster.world.stores.change({ away: "refusing" })
      for (const name of ["d", "nobody"]) {
        same(
          failureOf(await cluster.ask(asker, ({ exists }) => exists(name))),
          "Unavailable"
        )
      }
      same(failureOf(await cluster.ask(asker, listed())), "Unavailable")
      cluster.world.stores.heal()
      await cluster.pass(20_000)
      same(await cluster.get(asker, listed()), ["d asleep"])
    })

    it("are distinguished from unknown names once a store outage ends, by a monitor that has started during it", async () => {
      const cluster = await withSleeping("d")
      cluster.world.stores.change({ away: "refusing" })
      const seen = { d: [] as Array<string>, nobody: [] as Array<string> }
      for (const [name, events] of Object.entries(seen)) {
        cluster.begin(
          asker,
          ({ monitor }) =>
            Stream.runForEach(
              monitor(name),
              (event) => Effect.sync(() => events.push(event._tag === "Down" ? event.reason : event._tag))
            )
        )
      }
      await cluster.pass(20_000)
      same(seen, { d: ["Stopped"], nobody: ["Stopped"] })
      cluster.world.stores.heal()
      await cluster.pass(20_000)
      same(seen, { d: ["Stopped"], nobody: ["Stopped", "NotRegistered"] })
      await cluster.get("a", call("d"))
      await cluster.pass(1000)
      same(seen.d, ["Stopped", "Up"])
    })
  }
)

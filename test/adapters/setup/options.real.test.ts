// Nightly only.
// The options that the setup passes on to its layers.
import { expect, it } from "@effect/vitest"
import { Context, Effect } from "effect"
import { renameSync, writeFileSync } from "node:fs"
import * as Discover from "../../../adapters/discovery/mod.ts"
import { Node } from "../../../mod.ts"
import { waitUntil } from "../../cluster/harness.ts"
import { startServers, withEtcd } from "../etcd/servers.ts"
import { freePort } from "../../examples/server.ts"
import { psql, startServer, withPostgres } from "../postgres/servers.ts"
import { needing } from "../../support/needs.ts"
import { depositWith, ON_GOSSIP, startWith } from "./nodes.ts"
import { newFile } from "./support.ts"

const advised = {
  cluster: "shop",
  labels: { zone: "a" },
  cordoned: true,
  maxMemoryBytes: 2e10,
  shutdownTimeout: 60_000
}

const expectAdvised = Effect.fnUntraced(function* (node: Effect.Success<ReturnType<typeof startWith>>) {
  expect(Context.get(node.services, Node.Node).cluster).toBe("shop")
  yield* waitUntil("it has joined", Effect.map(node.members, (all) => all.some(({ synced }) => synced)))
  expect(yield* node.members).toMatchObject([{ labels: { zone: "a" }, cordoned: true }])
  expect(node.warnings()).toEqual([])
})

it.live("gossip applies the options that the manual recommends", () =>
  Effect.gen(function* () {
    yield* expectAdvised(yield* startWith({ database: yield* newFile, ...ON_GOSSIP, ...advised, expect: 1 }))
  }))

needing(withPostgres).live("PostgreSQL applies the recommended options, and leaseTtl", () =>
  Effect.gen(function* () {
    const { url } = yield* startServer()
    yield* expectAdvised(yield* startWith({ database: url, ...advised, leaseTtl: "30 seconds" }))
    expect(psql(url, "SELECT seconds FROM sworm_leases")).toBe("30")
  }))

it.live("nodes find each other through a discovery source, or an effect that returns one", () =>
  Effect.gen(function* () {
    const [database, list] = [yield* newFile, yield* newFile]
    const listen = `127.0.0.1:${yield* Effect.promise(() => freePort())}`
    writeFileSync(list, listen)
    const source = Discover.file(list)
    const first = yield* startWith({ database, listen, peers: [] })
    for (const peers of [source, Effect.succeed(source), Discover.from(source)]) {
      yield* startWith({ database, ...ON_GOSSIP, peers })
    }
    yield* waitUntil("all have met", Effect.map(first.members, ({ length }) => length === 4))
  }))

needing(withEtcd).live("nodes meet in etcd, and keep their states in the database", () =>
  Effect.gen(function* () {
    const [database, { endpoints }] = [yield* newFile, yield* startServers()]
    yield* Effect.scoped(Effect.gen(function* () {
      const [a, b] = [
        yield* startWith({ database, etcd: endpoints }),
        yield* startWith({ database, etcd: { endpoints } })
      ]
      expect([yield* a.deposit(1), yield* b.deposit(1)]).toEqual([1, 2])
      expect(yield* b.members).toHaveLength(2)
      expect([...a.warnings(), ...b.warnings()].join()).not.toContain("Option")
    }))
    expect(yield* depositWith({ database }, 1)).toBe(3)
  }))

it.live("an option without an effect gets a warning, and neither stops the node nor opens a port", () =>
  Effect.gen(function* () {
    const unused = { listen: "127.0.0.1:0", expect: 3, schema: "shop", notify: false, leaseTtl: 30_000 }
    const node = yield* startWith({ database: yield* newFile, ...unused })
    expect(yield* node.deposit(1)).toBe(1)
    expect(node.warnings().map((line) => /Option (\w+) .*has no effect/.exec(line)?.[1])).toEqual(Object.keys(unused))
    expect(node.lines.join()).not.toContain("listens on")
  }))

for (const wrong of [{ peers: {} }, { peers: [1] }, { etcd: "a" }, { etcd: [] }, { leaseTtl: 10 }, { expect: "all" }]) {
  it.live(`Setup rejects ${JSON.stringify(wrong)}`, () =>
    Effect.gen(function* () {
      const error = yield* Effect.flip(startWith({ database: yield* newFile, ...wrong } as never))
      expect(`${error}`).toMatch(new RegExp(`^InvalidInput.*option ${Object.keys(wrong)} of Setup`, "i"))
    }))
}

it.live("a file that is named like a placeholder opens only if it exists, and stays out of the log", () =>
  Effect.gen(function* () {
    const file = yield* newFile
    const database = file.replace("bank.db", "%HIDDEN%")
    expect(`${yield* Effect.flip(startWith({ database }))}`).toMatch(/^(?!.*HIDDEN).*placeholder/)
    yield* depositWith({ database: `file:${file}` }, 5)
    renameSync(file, database)
    const node = yield* startWith({ database })
    expect(yield* node.deposit(1)).toBe(6)
    expect(node.lines.join()).not.toContain("HIDDEN")
  }))

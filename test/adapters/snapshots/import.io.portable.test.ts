// The options `importFrom` and `importNamesFrom`. `test/released` imports the stores that the releases have written.
import { describe, expect, it } from "@effect/vitest"
import { Cause, Deferred, Effect, Fiber, Layer, Schema, Stream } from "effect"
import { KeyValueStore } from "effect/persistence"
import { existsSync, readFileSync, writeFileSync } from "node:fs"
import { dirname, join } from "node:path"
import { Index, Log, Memory, Process, SnapshotStore, Sworm } from "@sworm/sworm"
import * as Setup from "@sworm/sworm/setup"
import * as Snapshots from "@sworm/sworm/snapshots"
import * as Sql from "@sworm/sworm/sql"
import { storageKey } from "../../../src/model/rows/storageKey.ts"
import { becomes } from "../../cluster/wait.ts"
import { logged } from "../../support/logged.ts"
import { newFile } from "../setup/support.ts"
import { Diaries, Diary, diary, LINES, linesOf, makeOldStore, NAMES, type OldStore, onNode } from "./diaries.ts"
import { writeSnapshot } from "./folders.ts"
import { importAll, openStore } from "./imports.ts"

const Store = SnapshotStore.SnapshotStore
const ALL_LINES = NAMES.map(() => LINES)
const readAll = Effect.forEach(NAMES, linesOf)
const setUp = Effect.all({ database: newFile, old: makeOldStore })

const messageOf = <R>(effect: Effect.Effect<unknown, unknown, R>): Effect.Effect<string, never, R> =>
  Effect.matchCause(effect, {
    onSuccess: () => "no failure",
    onFailure: (cause) => (Cause.squash(cause) as Error).message
  })

const toFolder = (old: OldStore, database: string) => {
  const folder = join(dirname(database), "snapshots")
  return { folder, paths: old.entries().map(([key, data]) => writeSnapshot(folder, ...key, data)) }
}

/** Removes everything that a deletion leaves, as the sweeper does after a week. */
const sweep = (name: string) =>
  Store.use((store) =>
    Effect.flatMap(
      store.items("Diaries", name, { keys: ["none"] }),
      ({ id }) => Effect.andThen(store.removeRow("Diaries", name, id!), store.names.forget(Number.MAX_SAFE_INTEGER))
    )
  )

describe("a store that can't list its values", () => {
  it.live("gives up a state with its items when the process starts, and keeps the other states", () =>
    Effect.gen(function* () {
      const { database, old } = yield* setUp
      const count = old.entries().length
      expect(count).toBeGreaterThan(2 * NAMES.length)
      yield* onNode({ database, importFrom: old }, Diaries.use((diaries) => diaries.register("ada", Diary, {})))
      expect(old.entries()).toHaveLength(count / 2)
      const retry = Effect.flatMap(diary("ada"), (client) => client.Add({ line: LINES[0]! }))
      expect(yield* onNode({ database }, Effect.all([retry, linesOf("ada")]))).toEqual([1, LINES])
    }))

  it.live("doesn't bring back the state of a deleted process", () =>
    Effect.gen(function* () {
      const { database, old } = yield* setUp
      const remove = Diaries.use((diaries) => diaries.unregister("ada"))
      yield* onNode({ database, importFrom: old }, Effect.andThen(linesOf("ada"), remove))
      yield* onNode({ database }, sweep("ada"))
      expect(yield* onNode({ database, importFrom: old }, readAll)).toEqual([[], LINES])
    }))

  it.live("doesn't overwrite a newer state with the original that a slow node has read", () =>
    Effect.gen(function* () {
      const { database, old } = yield* setUp
      const [hasRead, mayContinue] = [yield* Deferred.make<void>(), yield* Deferred.make<void>()]
      const pause = Effect.andThen(Deferred.succeed(hasRead, undefined), Deferred.await(mayContinue))
      const get: OldStore["get"] = (sworm, name) =>
        Effect.tap(old.get(sworm, name), () => name === "ada" ? pause : Effect.void)
      const slow = yield* openStore(database, { importFrom: { ...old, get } })
      const { effect, lines } = logged(slow.get("Diaries", "ada"))
      const slowRead = yield* Effect.forkChild(effect)
      yield* Deferred.await(hasRead)
      yield* onNode(
        { database, importFrom: old },
        Effect.flatMap(diary("ada"), (client) => client.Add({ line: "third" }))
      )
      yield* Deferred.succeed(mayContinue, undefined)
      yield* Fiber.join(slowRead)
      expect([yield* onNode({ database }, linesOf("ada")), lines]).toEqual([[...LINES, "third"], []])
    }))

  it.live("keeps both states if the process has run on the database without the import", () =>
    Effect.gen(function* () {
      const { database, old } = yield* setUp
      const original = yield* old.get("Diaries", "ada")
      yield* onNode({ database }, Effect.flatMap(diary("ada"), (client) => client.Add({ line: "other" })))
      const { effect, lines } = logged(onNode({ database, importFrom: old }, linesOf("ada")))
      expect(yield* effect).toEqual(["other"])
      const key = /has different states.* the name "(.*?)"/.exec(lines.join("\n"))![1]!
      expect(yield* (yield* openStore(database, {})).get("", key)).toEqual(original)
    }))
})

for (const isListed of [false, true]) {
  describe(isListed ? "an import at the start" : "an import on demand", () => {
    it.live("gives two nodes that import concurrently the same states", () =>
      Effect.gen(function* () {
        const { database, old } = yield* setUp
        const rows = yield* Effect.forEach(NAMES, (name) => old.get("Diaries", name))
        const { effect, lines } = logged(
          Effect.all([1, 2].map(() => importAll(database, old, isListed)), { concurrency: 2 })
        )
        expect(yield* effect).toEqual([rows, rows])
        expect(lines.join()).not.toContain("different states")
        expect([old.entries(), yield* onNode({ database }, readAll)]).toEqual([[], ALL_LINES])
      }))
  })
}

describe("a snapshot folder", () => {
  it.live("moves before the node starts, so a sworm in memory refuses to start without its states", () =>
    Effect.gen(function* () {
      const { database, old } = yield* setUp
      const { folder, paths } = toFolder(old, database)
      class InMemory extends Sworm.Service<InMemory>()("Diaries", { processes: [], durable: false }) {}
      const node = Layer.provide(InMemory.layer, Setup.layer({ database, importFrom: Snapshots.fromDirectory(folder) }))
      expect(yield* messageOf(Effect.scoped(Layer.build(node)))).toContain('sworm drop DATABASE "Diaries"')
      expect(paths.filter(existsSync)).toEqual([])
      expect(yield* onNode({ database }, readAll)).toEqual(ALL_LINES)
    }))

  it.live("keeps a damaged file, whose process starts only after the file is restored", () =>
    Effect.gen(function* () {
      const { database, old } = yield* setUp
      const { folder, paths: [path] } = toFolder(old, database)
      const whole = readFileSync(path!)
      for (const damaged of [whole.subarray(0, -1), whole.subarray(1), ""]) {
        writeFileSync(path!, damaged)
        const register = messageOf(Diaries.use((diaries) => diaries.register("ada", Diary, {})))
        const { effect, lines } = logged(onNode({ database, importFrom: Snapshots.fromDirectory(folder) }, register))
        expect(yield* effect).toContain(`${path} is damaged`)
        expect(lines[0]).toContain(`${path} is damaged`)
      }
      writeFileSync(path!, whole)
      expect(yield* onNode({ database, importFrom: Snapshots.fromDirectory(folder) }, readAll)).toEqual(ALL_LINES)
    }))

  it.live("fails the start if it doesn't exist", () =>
    Effect.gen(function* () {
      const database = yield* newFile
      const importFrom = Snapshots.fromDirectory(`${database}-missing`)
      expect(yield* messageOf(onNode({ database, importFrom }, Effect.void))).toMatch(/ENOENT.*Correct the folder/)
    }))
})

for (const [prefix, isListed] of [[undefined, true], ["shop/", true], ["shop", false]] as const) {
  it.live(`a KeyValueStore with the prefix ${prefix} gives up its states, and no other values`, () =>
    Effect.gen(function* () {
      const { database, old } = yield* setUp
      const store = yield* KeyValueStore.KeyValueStore
      for (const [key, data] of old.entries()) yield* store.set((prefix ?? "sworm/") + storageKey(...key), data)
      const foreignKeys = ["other/Diaries/ada", "shop2Diaries/ada"]
      for (const key of foreignKeys) yield* store.set(key, (yield* old.get("Diaries", "ada"))!)
      yield* store.set("sworm/fenced/value", "{}")
      const importFrom = Snapshots.fromKeyValueStore(store, { prefix })
      yield* onNode({ database, importFrom }, isListed ? Effect.void : readAll)
      expect((yield* store.keys).toSorted()).toEqual([...foreignKeys, "sworm/fenced/value"])
      expect(yield* onNode({ database }, readAll)).toEqual(ALL_LINES)
    }).pipe(Effect.provide(KeyValueStore.layerMemory, { local: true })))
}

it.live("the names of a custom name store are copied once, together with their states", () =>
  Effect.gen(function* () {
    const { database, old } = yield* setUp
    const options = { database, importFrom: old, importNamesFrom: old.names }
    const names = Diaries.use((diaries) => Stream.runCollect(Stream.map(diaries.list(), ({ names }) => names[0])))
    expect(yield* onNode(options, names)).toEqual(NAMES)
    expect(old.entries()).toEqual([])
    const call = Diaries.use((diaries) => Effect.tap(diaries.client(Diary, "ada").All(), diaries.unregister("ada")))
    expect(yield* onNode(options, call)).toEqual(LINES)
    yield* onNode({ database }, sweep("ada"))
    expect(yield* onNode(options, names)).toEqual(NAMES.slice(1))
  }))

for (const hasNames of [false, true]) {
  it.live(
    `an index lists a state that is imported ${hasNames ? "with its name" : "after the index was built"}`,
    () =>
      Effect.gen(function* () {
        const { database, old } = yield* setUp
        const Indexed = Process.make("Diary", {
          state: Schema.Struct({ count: Schema.Int, lines: Log.schema }),
          protocol: []
        })
        const byCount = Index.of(Indexed, "byCount", ({ count }) => [count])
        class Library extends Sworm.Service<Library>()("Diaries", { processes: [Indexed], durable: true }) {}
        const implementation = Library.toLayer(Indexed, {
          init: () => Effect.succeed({ count: 0, lines: Log.empty }),
          handlers: {}
        })
        const slowNames: Sql.OldNameStore = { list: (...query) => Effect.delay(old.names.list(...query), 200) }
        const node = Setup.layer({ database, importFrom: old, importNamesFrom: hasNames ? slowNames : undefined })
        const entries = Index.find(Library, byCount).pipe(
          Stream.map(({ key, name }) => `${name} ${key}`),
          Stream.runCollect,
          Effect.catchTag("IndexUnavailable", () => Effect.undefined)
        )
        yield* Effect.provide(
          Effect.gen(function* () {
            if (!hasNames) {
              yield* becomes("the index is built", entries, [])
              for (const name of NAMES) yield* (yield* Library).register(name, Indexed, {})
            }
            yield* becomes("the index has the states", entries, NAMES.map((name) => `${name} 2`))
          }),
          Library.layer.pipe(Layer.provide(implementation), Layer.provideMerge(node))
        )
      }),
    15_000
  )
}

describe("the start fails with the next step", () => {
  const start = (store: Layer.Layer<SnapshotStore.SnapshotStore>) =>
    messageOf(Layer.build(Layer.provide(Memory.layer, store)))

  it.live("for a store that was removed", () =>
    Effect.gen(function* () {
      expect(yield* start(Snapshots.layerFileSystem({ directory: "." }))).toContain(
        "importFrom: Snapshots.fromDirectory"
      )
      expect(yield* start(SnapshotStore.layerKeyValueStore())).toContain("importFrom: Snapshots.fromKeyValueStore")
      expect(yield* start(SnapshotStore.layerFencedMemory)).toContain("Use SnapshotStore.layerMemory")
      const { get, put, remove } = SnapshotStore.makeMemory()
      expect(yield* start(Layer.succeed(Store)({ get, put, remove } as never))).toMatch(
        /lacks names, commit.*importFrom: yourStore/
      )
    }))

  it.live("for an import into memory, or from something that is no store", () =>
    Effect.gen(function* () {
      const { database, old } = yield* setUp
      const failureWith = (options: Setup.SetupOptions) => messageOf(onNode(options, Effect.void))
      expect(yield* failureWith({ database: ":memory:", importFrom: old })).toContain("would be lost")
      expect(yield* failureWith({ database, importFrom: SnapshotStore.layerMemory as never })).toContain(
        "needs the methods"
      )
      expect(yield* failureWith({ database, importNamesFrom: old as never })).toContain("needs the method list")
    }))

  it.live("while an old node renews its heartbeat in the old store", () =>
    Effect.gen(function* () {
      const { database, old } = yield* setUp
      const heartbeat = () => new TextEncoder().encode(JSON.stringify({ cluster: "c", node: "old", atMs: Date.now() }))
      const get: OldStore["get"] = (sworm, name) =>
        name === "used by cluster" ? Effect.sync(heartbeat) : old.get(sworm, name)
      const before = old.entries()
      const importFrom = { ...old, get, keys: old.listing }
      expect(yield* messageOf(onNode({ database, importFrom }, Effect.void))).toMatch(/"old".*stop all nodes/)
      expect(old.entries()).toEqual(before)
    }))
})

// Nightly only.
// What only a real server shows: locks, rights, standbys, poolers, and the times that it stores.
import { assert } from "@effect/vitest"
import { PgClient } from "@effect/sql-pg"
import { Context, Effect, Fiber, Layer, Redacted, Stream } from "effect"
import { rmSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import { Fenced, SnapshotStore } from "@sworm/sworm"
import * as Postgres from "@sworm/sworm/postgres"
import * as Sql from "@sworm/sworm/sql"
import { connectToServer } from "../../../adapters/postgres/connections.ts"
import { openStore, warnAboutServer } from "../../../adapters/postgres/openStore.ts"
import type { StoreClientOptions } from "../../../adapters/postgres/Options.ts"
import { waitUntil } from "../../cluster/wait.ts"
import { needing } from "../../support/needs.ts"
import { smallDisk } from "../sql/smallDisk.ts"
import { administrator, ALL, logging as test } from "./databases.ts"
import { startPooler, withPgbouncer } from "./pooler.ts"
import { type Server, startServer, withPostgres } from "./servers.ts"
import { startStandby } from "./standby.ts"

const open = (urls: ReadonlyArray<string>, options: StoreClientOptions = {}) =>
  Effect.map(
    openStore(connectToServer({ url: urls }), { requestTimeout: "1 second", ...options }),
    (opened) => ({
      store: opened.store,
      check: warnAboutServer(opened),
      keys: Effect.map(opened.store.range(ALL), ({ kvs }) => kvs.map(({ key }) => key))
    })
  )

const session = ({ url }: Server) => administrator(url)

/** Repeats a request while the server is away. */
const patiently = <A, E>(what: string, request: Effect.Effect<A, E>) =>
  waitUntil(what, Effect.orElseSucceed(Effect.map(request, (done) => ({ done })), () => undefined)).pipe(
    Effect.map(({ done }) => done)
  )

needing(withPostgres).describe("the store in PostgreSQL", () => {
  test("a change that waits while its lease ends is made before the lease's keys are deleted, or never", () =>
    Effect.gen(function* () {
      const server = yield* startServer()
      const { store } = yield* open([server.url], { requestTimeout: "10 seconds" })
      const { keys } = yield* open([server.url])
      const { id: lease } = yield* store.grant(1)
      const { revision } = yield* store.txn({ then: [{ put: "member", value: "", options: { lease } }] })
      const other = yield* session(server)
      yield* other("begin")
      yield* other("select * from public.sworm_revision for update")
      const change = store.txn({
        when: [{ key: "member", createRevision: revision }],
        then: [{ put: "name", value: "" }]
      })
      const waiting = yield* Effect.forkScoped(Effect.result(change))
      yield* Effect.sleep("1500 millis")
      yield* other("commit")
      const waited = yield* Fiber.join(waiting)
      yield* waitUntil("the lease has ended", Effect.map(keys, (all) => !all.includes("member")))
      assert.isFalse((yield* change).succeeded)
      const changes = yield* store.watch(ALL, { from: revision + 1 }).pipe(
        Stream.flatMap(({ events }) => Stream.fromIterable(events)),
        Stream.map((event) => event.type === "put" ? `put ${event.kv.key}` : `delete ${event.key}`),
        Stream.takeUntil((what) => what === "delete member"),
        Stream.runCollect
      )
      const isMade = waited._tag === "Success" && waited.success.succeeded
      assert.deepStrictEqual(changes, isMade ? ["put name", "delete member"] : ["delete member"])
    }))

  test("leases don't depend on the server's clock", () =>
    Effect.gen(function* () {
      const server = yield* startServer()
      const { keys, store } = yield* open([server.url])
      const { id: lease } = yield* store.grant(5)
      yield* store.txn({ then: [{ put: "member", value: "", options: { lease } }] })
      const administer = yield* session(server)
      for (const jump of ["- interval '1 day'", "+ interval '1 day'"]) {
        yield* store.keepAlive(lease)
        yield* administer(`update public.sworm_leases set renewed = renewed ${jump}`)
        yield* Effect.sleep("1 second")
        assert.deepStrictEqual(yield* keys, ["member"], jump)
      }
      yield* waitUntil("it ends when it isn't renewed", Effect.map(keys, (all) => all.length === 0), "30 seconds")
    }))

  test(
    "the stores of states, names and fenced values share its database, whichever is opened first",
    () =>
      Effect.gen(function* () {
        const server = yield* startServer()
        const client = PgClient.layer({ url: Redacted.make(server.url) })
        for (const first of ["names", "states"]) {
          yield* Effect.scoped(Effect.gen(function* () {
            if (first === "names") yield* (yield* open([server.url])).keys
            const stores = yield* Layer.build(
              Layer.mergeAll(Sql.layer(), Postgres.layerFencedStore()).pipe(Layer.provide(client), Layer.fresh)
            )
            yield* (yield* open([server.url])).keys
            const written = { token: { epoch: 1, node: "a", boot: 1 }, value: first }
            assert.deepStrictEqual(yield* Context.get(stores, Fenced.FencedStore).write(first, written), written)
            const snapshot = Context.get(stores, SnapshotStore.SnapshotStore)
            assert.isDefined(snapshot)
          }))
          yield* (yield* session(server))("drop schema public cascade")
          yield* (yield* session(server))("create schema public")
        }
      })
  )

  test(
    "a crash loses no write, even with synchronous_commit=off",
    () =>
      Effect.gen(function* () {
        const server = yield* startServer({ settings: ["synchronous_commit=off"] })
        const { store } = yield* open([server.url])
        for (let at = 0; at < 20; at++) {
          yield* patiently("it is written", store.txn({ then: [{ put: `${at}`, value: "" }] }))
          if (at % 5 > 0) continue
          yield* server.kill
          yield* server.start
          const { kvs } = yield* patiently("it answers again", store.range(ALL))
          assert.lengthOf(kvs, at + 1)
        }
      })
  )

  test("nothing is lost when a synchronous standby takes over, and the store finds it", (logged) =>
    Effect.gen(function* () {
      const primary = yield* startServer({ settings: ["synchronous_standby_names=ANY 1 (*)"] })
      const standby = yield* startStandby(primary, "s1")
      const { check, keys, store } = yield* open([standby.url, primary.url])
      const seen: Array<string> = []
      yield* store.watch(ALL, { from: 1 }).pipe(
        Stream.runForEach(({ events }) =>
          Effect.sync(() => void seen.push(...events.map((event) => event.type === "put" ? event.kv.key : "deleted")))
        ),
        Effect.retry({ times: 1000 }),
        Effect.forkScoped
      )
      const names = Array.from({ length: 50 }, (_, at) => `name ${String(at).padStart(2, "0")}`)
      for (const name of names.slice(0, 25)) yield* store.txn({ then: [{ put: name, value: "" }] })
      yield* check
      assert.deepStrictEqual(logged, [])
      yield* primary.kill
      yield* standby.promote
      assert.deepStrictEqual(yield* patiently("the standby answers", keys), names.slice(0, 25))
      // it has no standby of its own yet, and waits for none
      for (const name of names.slice(25)) {
        yield* patiently("it takes changes", store.txn({ then: [{ put: name, value: "" }] }))
      }
      yield* waitUntil("the watch has all", () => new Set(seen).size === names.length)
      assert.deepStrictEqual(logged, [])
    }))

  test("after a failover that has lost changes, revisions stay above the last one seen, and leases have ended", (logged) =>
    Effect.gen(function* () {
      const primary = yield* startServer()
      const standby = yield* startStandby(primary, "s1")
      const { check, store } = yield* open([primary.url, standby.url])
      const { id: lease } = yield* store.grant(60)
      yield* store.txn({ then: [{ put: "kept", value: "" }] })
      const administer = yield* session(standby)
      yield* waitUntil(
        "the standby has it",
        // it may not even have the table yet
        Effect.match(administer("select from public.sworm_entries"), {
          onFailure: () => false,
          onSuccess: (rows) => rows.length === 1
        })
      )
      yield* check
      assert.match(logged.join(), /has a standby that is not synchronous/)
      yield* standby.kill
      let last = 0
      for (let at = 0; at < 10; at++) last = (yield* store.txn({ then: [{ put: `lost ${at}`, value: "" }] })).revision
      yield* primary.kill
      yield* standby.start
      yield* standby.promote
      const renewed = waitUntil(
        "it says that the lease has ended",
        Effect.map(
          Effect.result(store.keepAlive(lease)),
          (result) => result._tag === "Failure" && result.failure.reason === "LeaseNotFound"
        )
      )
      yield* renewed
      const { revision } = yield* patiently("it takes changes", store.txn({ then: [{ put: "new", value: "" }] }))
      assert.isAbove(revision, last)
      assert.match(logged.join(), /has lost changes that it had confirmed/)
    }))

  test("a node that has not seen a loss of changes can neither write nor renew, and its lease runs out", () =>
    Effect.gen(function* () {
      const server = yield* startServer()
      const administer = yield* session(server)
      const { keys, store: witness } = yield* open([server.url])
      const { store } = yield* open([server.url])
      const { id: lease } = yield* store.grant(600)
      const { revision } = yield* store.txn({ then: [{ put: "member", value: "", options: { lease } }] })
      witness.onNotification(revision + 10)
      assert.deepStrictEqual(yield* patiently("the revision is restored", keys), ["member"])
      const when = [{ key: "member", createRevision: revision }]
      assert.isFalse((yield* store.txn({ when, then: [{ put: "name", value: "" }] })).succeeded)
      assert.strictEqual((yield* Effect.flip(store.keepAlive(lease))).reason, "LeaseNotFound")
      yield* administer("update public.sworm_leases set seconds = 1")
      yield* waitUntil("the lease has ended", Effect.map(keys, (all) => all.length === 0))
    }))

  test("a full disk is reported and loses nothing, and writes resume once there is space", () =>
    Effect.gen(function* () {
      const disk = yield* smallDisk(90)
      if (disk === undefined) return
      const server = yield* startServer({ under: disk })
      const { keys, store } = yield* open([server.url])
      const filler = join(disk, "filler")
      const written: Array<string> = []
      const fill = Effect.gen(function* () {
        const key = String(written.length).padStart(6, "0")
        const value = crypto.getRandomValues(new Uint8Array(60_000))
        const done = yield* Effect.result(store.txn({ then: [{ put: key, value }] }))
        if (done._tag === "Failure") return done.failure.reason
        written.push(key)
        return undefined
      })
      yield* store.range(ALL)
      writeFileSync(filler, new Uint8Array(15_000_000))
      const reason = yield* waitUntil("it is full", fill)
      // the server may end, too, when it can't write its log
      assert.include(["NoSpace", "Unreachable"], reason)
      rmSync(filler)
      yield* patiently("it goes on", Effect.andThen(server.start, store.txn({ then: [{ put: "last", value: "" }] })))
      const found = new Set(yield* patiently("it is read", keys))
      assert.deepStrictEqual(written.filter((key) => !found.has(key)), [])
    }))

  needing(withPgbouncer).describe("behind a pooler", () => {
    test("that drops notifications, the store warns and falls back to polling", (logged) =>
      Effect.gen(function* () {
        const server = yield* startServer()
        const pooler = yield* startPooler(server)
        // a request that times out would end the watch
        const patient = open([pooler], { requestTimeout: "10 seconds" })
        const [a, b] = [yield* patient, yield* patient]
        yield* waitUntil("it says so", () =>
          logged.some((line) => line.includes("No notification of PostgreSQL arrives")))
        const seen: Array<number> = []
        yield* Effect.forkScoped(
          Stream.runForEach(b.store.watch(ALL, { from: 1 }), ({ revision }) =>
            Effect.sync(() =>
              void seen.push(revision)
            ))
        )
        for (let at = 0; at < 20; at++) {
          const { revision } = yield* a.store.txn({ then: [{ put: "a", value: `${at}` }] })
          yield* waitUntil("the other sees it", () =>
            seen.includes(revision), "10 seconds")
        }
      }))
  })
})

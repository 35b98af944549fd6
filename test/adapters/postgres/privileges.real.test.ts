// The rights that docs/postgres.md lists suffice, and each one that is missing is named.
import { assert } from "@effect/vitest"
import { Effect, Layer, type Scope, Stream } from "effect"
import { readFileSync } from "node:fs"
import * as Setup from "@sworm/sworm/setup"
import { needing } from "../../support/needs.ts"
import { nameOf } from "../sql/suite.ts"
import {
  administrator,
  ALL,
  clientAt,
  fencedOn,
  logging,
  onOneServer,
  ownClient,
  sharedOn,
  storesOn,
  type TestClient,
  TOKEN
} from "./databases.ts"
import { withPostgres } from "./servers.ts"

const guide = readFileSync(new URL("../../../docs/postgres.md", import.meta.url), "utf8")
const GRANTS = guide.match(/^GRANT .*;$/gm)!

/** Sends each kind of statement of all three stores. */
const useAll = (client: TestClient, options: { readonly schema?: string } = {}) =>
  Effect.scoped(Effect.gen(function* () {
    const [{ names, snapshots }, fenced, store] = [
      yield* storesOn(client, options),
      yield* fencedOn(client, options),
      yield* sharedOn(client, options)
    ]
    const name = crypto.randomUUID()
    yield* names.write([nameOf(name, 1, { groups: ["g"] })])
    yield* names.list("S", { group: "g", limit: 1 })
    yield* names.write([nameOf(name, 2, { endedMs: 1 })])
    yield* names.forget(2)
    yield* snapshots.fence("S", name, 1)
    yield* snapshots.put("S", name, Uint8Array.of(1))
    yield* snapshots.remove("S", name)
    yield* fenced.write(name, { token: TOKEN, value: 1 })
    yield* fenced.read(name)
    const { id: lease } = yield* store.grant(60)
    yield* store.keepAlive(lease)
    const { revision } = yield* store.txn({ then: [{ put: name, value: "", options: { lease } }] })
    yield* Stream.runHead(store.watch(ALL, { from: revision }))
    yield* store.revoke(lease)
    yield* store.range(ALL, { limit: 1 })
  }))

const messageOf = (use: Effect.Effect<unknown, { readonly message: string }, Scope.Scope>) =>
  Effect.match(Effect.scoped(use), { onSuccess: () => "", onFailure: ({ message }) => message })

/** Only opens them, and returns their errors. */
const openAll = (client: TestClient) =>
  Effect.all([
    messageOf(storesOn(client)),
    messageOf(Effect.flatMap(fencedOn(client), (fenced) => fenced.read("a"))),
    messageOf(Effect.flatMap(sharedOn(client), (store) => store.range(ALL, { limit: 1 })))
  ])

needing(withPostgres).describe("a role in PostgreSQL", () => {
  const aDatabase = onOneServer()
  /** A database in which nobody has a right by default, and a new role. */
  const hardened = Effect.gen(function* () {
    const database = yield* aDatabase()
    const { administer, name, url } = database
    const role = `app_${name}`
    yield* administer(`create role ${role} login`)
    yield* administer("revoke all on schema public from public")
    yield* administer("alter default privileges revoke execute on functions from public")
    const grantAll = Effect.forEach(GRANTS, (grant) => administer(grant.replace("TO app", `TO ${role}`)))
    const roleUrl = url.replace("postgres@", `${role}@`)
    return { ...database, role, roleUrl, grantAll, client: clientAt(roleUrl) }
  })

  logging("needs no more than the rights that the guide lists", (logged) =>
    Effect.gen(function* () {
      const { client, grantAll, roleUrl, url } = yield* hardened
      yield* useAll(clientAt(url))
      yield* grantAll
      yield* useAll(client)
      // a node calls this function only after a failover
      yield* (yield* administrator(roleUrl))("select sworm_restore1(1000)")
      assert.deepStrictEqual(logged, [])
    }))

  logging("is told each right on a table or function that it lacks", (logged) =>
    Effect.gen(function* () {
      const { administer, client, grantAll, role, url } = yield* hardened
      yield* useAll(clientAt(url))
      yield* grantAll
      for (const grant of GRANTS.slice(1)) {
        const [, privileges, kind = "", objects] = /^GRANT (.*) ON (FUNCTION )?(.*) TO/.exec(grant)!
        for (const privilege of privileges!.split(", ")) {
          yield* administer(`revoke ${privilege} on ${kind}${objects} from ${role}`)
          const said = [...yield* openAll(client), ...logged.splice(0)].join().replace(/"public"\.|"/g, "")
          for (const object of objects!.split(", ")) {
            assert.include(said, `GRANT ${privilege} ON ${kind}${object} TO ${role};`)
          }
          yield* administer(`grant ${privilege} on ${kind}${objects} to ${role}`)
        }
      }
    }))

  logging("connects again although it may not read pg_stat_activity", () =>
    Effect.gen(function* () {
      const { administer, grantAll, role, roleUrl, url } = yield* hardened
      yield* Effect.all([useAll(clientAt(url)), grantAll, administer("revoke select on pg_stat_activity from public")])
      const client = ownClient({ url: roleUrl })
      const [{ names }, store] = [yield* storesOn(client), yield* sharedOn(client)]
      // a slot looks for orphans from its second login on, and the four of the stores take turns
      for (let round = 0; round < 6; round++) {
        yield* Effect.all([names.read("S", ["a"]), store.range(ALL, { limit: 1 })])
        yield* administer(`select pg_terminate_backend(pid, 10000) from pg_stat_activity where usename = '${role}'`)
      }
    }))

  logging("needs only SELECT to read a store", (logged) =>
    Effect.gen(function* () {
      const { administer, role, roleUrl, url } = yield* hardened
      yield* Effect.andThen(storesOn(clientAt(url)), administer(`grant pg_read_all_data to ${role}`))
      yield* Layer.build(Setup.layerStore({ database: roleUrl }))
      assert.deepStrictEqual(logged, [])
    }))

  logging(
    "can't open a store whose rows it can't see, and is told which policy it lacks",
    () =>
      Effect.gen(function* () {
        const { administer, client, grantAll, roleUrl, url } = yield* hardened
        yield* Effect.andThen(useAll(clientAt(url)), grantAll)
        for (const table of ["sworm_snapshots", "sworm_names", "sworm_keys", "sworm_about"]) {
          yield* administer(`alter table ${table} enable row level security`)
          yield* administer(`create policy others on ${table} to pg_monitor using (true)`)
          assert.strictEqual(yield* messageOf(storesOn(clientAt(url))), "")
          const message = yield* messageOf(Layer.build(Setup.layerStore({ database: roleUrl })))
          assert.include(message, "row-level security")
          assert.strictEqual(yield* messageOf(storesOn(client)), message)
          yield* administer(/CREATE POLICY .*;/.exec(message)![0])
        }
        yield* useAll(client)
        yield* administer("revoke select on pg_policy from public")
        yield* useAll(client)
      })
  )

  logging("is told which right on the schema it lacks", () =>
    Effect.gen(function* () {
      const { administer, client, role } = yield* hardened
      for (const message of yield* openAll(client)) assert.include(message, "USAGE on")
      yield* administer(`grant usage on schema public to ${role}`)
      for (const message of yield* openAll(client)) assert.include(message, "needs CREATE on the schema")
      yield* administer(`grant create on schema public to ${role}`)
      yield* useAll(client)
    }))

  /** A database that grants its new tables to web roles, and the number of Sworm's tables that those roles reach. */
  const hosted = Effect.gen(function* () {
    const database = yield* hardened
    const { administer } = database
    for (const role of ["anon", "authenticated"]) yield* Effect.ignore(administer(`create role ${role} login`))
    yield* administer("alter default privileges in schema public grant all on tables to anon, authenticated, public")
    const reached = Effect.map(
      administer(`select distinct relname from pg_class, unnest(array['anon', 'authenticated']) role where relkind = 'r'
        and relnamespace = 'public'::regnamespace and has_any_column_privilege(role, oid, 'select, insert, update')`),
      (tables) => tables.map(({ relname }) => relname)
    )
    return { ...database, reached }
  })

  logging(
    "of a host's web API loses its privileges on Sworm's tables at each start, and keeps all others",
    (logged) =>
      Effect.gen(function* () {
        const { administer, reached, url } = yield* hosted
        yield* administer("create table orders (id int)")
        yield* Effect.all([useAll(clientAt(url)), useAll(clientAt(url))], { concurrency: 2 })
        assert.deepStrictEqual(yield* reached, ["orders"])
        yield* administer("grant select (data) on sworm_snapshots to anon")
        logged.length = 0
        yield* Effect.andThen(useAll(clientAt(url)), useAll(clientAt(url)))
        assert.deepStrictEqual(yield* reached, ["orders"])
        assert.lengthOf(logged, 1)
        assert.include(logged[0], "REVOKE ALL ON sworm_snapshots FROM anon;")
      })
  )

  logging(
    "that doesn't own tables which are open to the web is told the statements that close them",
    () =>
      Effect.gen(function* () {
        const { administer, client, grantAll, reached, roleUrl, url } = yield* hosted
        yield* Effect.all([
          useAll(clientAt(url)),
          grantAll,
          administer("grant all on all tables in schema public to public")
        ])
        // A reader changes nothing, and is not refused.
        yield* Layer.build(Setup.layerStore({ database: roleUrl }))
        const messages = yield* openAll(client)
        for (const message of messages) assert.include(message, "a web role can access Sworm's tables")
        for (const statement of messages.join().match(/REVOKE .*?;/g)!) yield* administer(statement)
        assert.deepStrictEqual(yield* reached, [])
        yield* useAll(client)
      })
  )

  logging(
    "that authenticator can become loses its privileges, with those that it inherits, unless a node needs them",
    () =>
      Effect.gen(function* () {
        const { administer, client, grantAll, role, url } = yield* hardened
        const [web, group, admin] = [`"Web ${role}"`, `${role}_group`, `${role}_admin`]
        yield* Effect.ignore(administer("create role authenticator noinherit login"))
        for (const created of [group, `${web} in role ${group}`, `${admin} superuser`]) {
          yield* administer(`create role ${created}`)
        }
        const memberships = `${web}, ${admin}, ${role}`
        yield* Effect.acquireRelease(
          administer(`grant ${memberships} to authenticator`),
          () => Effect.ignore(administer(`revoke ${memberships} from authenticator`))
        )
        yield* administer(`alter default privileges in schema public grant all on tables to ${group}`)
        const reached = administer(`select relname from pg_class where relkind = 'r'
          and relnamespace = 'public'::regnamespace and has_table_privilege('Web ${role}', oid, 'select, delete')`)

        yield* useAll(clientAt(url))
        assert.deepStrictEqual(yield* reached, [])
        yield* Effect.andThen(grantAll, useAll(client))

        yield* administer(`grant pg_read_all_data to ${group}`)
        for (const message of yield* openAll(client)) assert.include(message, `REVOKE pg_read_all_data FROM ${group};`)
      })
  )

  logging("that is itself a web role is refused, and keeps its access", () =>
    Effect.gen(function* () {
      const { administer, reached, url } = yield* hosted
      yield* administer("grant all on schema public to authenticated")
      for (const message of yield* openAll(clientAt(url.replace("postgres@", "authenticated@")))) {
        assert.match(message, /Give the nodes a role with its own privileges.* FROM authenticated;/)
      }
      assert.lengthOf(yield* reached, 10)
    }))
})

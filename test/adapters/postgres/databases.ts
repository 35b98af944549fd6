/** Databases of single tests on a server that a file's tests share, and what these tests have in common. */
import { afterAll, beforeAll, it } from "@effect/vitest"
import { PgClient } from "@effect/sql-pg"
import { Context, Effect, Exit, Layer, Logger, Redacted, Scope } from "effect"
import { Reactivity } from "effect/reactivity"
import type { SqlClient, SqlError } from "effect/sql"
import { Fenced, Node } from "@sworm/sworm"
import * as Postgres from "@sworm/sworm/postgres"
import * as Sql from "@sworm/sworm/sql"
import * as VirtualNetwork from "../../../src/VirtualNetwork.ts"
import { type Open, openLayer } from "../sql/suite.ts"
import { makeStore } from "./makeStore.ts"
import { type Server, type ServerOptions, startServer } from "./servers.ts"

export const ALL = { from: "", to: "\u{10ffff}" }
export const TOKEN = { epoch: 1, node: "a", boot: 1 }
/** A timeout of requests that a busy machine doesn't reach. */
export const PATIENT = { requestTimeout: "20 seconds" } as const

export type Administer = (sql: string) => Effect.Effect<ReadonlyArray<Record<string, unknown>>, SqlError.SqlError>

/** Runs statements as another program, in one session. */
export const administrator = (url: string): Effect.Effect<Administer, SqlError.SqlError, Scope.Scope> =>
  Effect.map(
    Effect.provide(PgClient.makeClient({ url: Redacted.make(url), applicationName: "test" }), Reactivity.layer),
    (client) => (sql) => client.unsafe<Record<string, unknown>>(sql).unprepared
  )

export interface TestDatabase {
  readonly server: Server
  readonly name: string
  readonly url: string
  readonly administer: Administer
}

/** Starts a server for the tests of a `describe`. The result creates a database there, with clauses of `CREATE DATABASE`. */
export const onOneServer = (
  options: ServerOptions = {}
): (clauses?: string) => Effect.Effect<TestDatabase, SqlError.SqlError, Scope.Scope> => {
  const scope = Scope.makeUnsafe()
  let server: Server
  let count = 0
  beforeAll(async () => {
    server = await Effect.runPromise(Scope.provide(startServer(options), scope))
  })
  afterAll(() => Effect.runPromise(Scope.close(scope, Exit.void)))
  return (clauses = "") =>
    Effect.gen(function* () {
      const name = `test${++count}`
      yield* Effect.scoped(
        Effect.flatMap(administrator(server.url), (run) => run(`create database ${name} ${clauses}`))
      )
      const url = server.url.replace(/postgres$/, name)
      return { server, name, url, administer: yield* administrator(url) }
    })
}

/** A test in real time, which gets the lines that are logged. */
export const logging = (
  title: string,
  run: (logged: Array<string>) => Effect.Effect<void, unknown, Scope.Scope>
): void =>
  it.live(title, () => {
    const logged: Array<string> = []
    const logger = Logger.layer([Logger.make(({ message }) => void logged.push(String(message)))])
    return Effect.scoped(run(logged)).pipe(Effect.provide(logger))
  }, 240_000)

export type TestClient = Layer.Layer<SqlClient.SqlClient>

export const clientAt = (url: string): TestClient => Layer.orDie(PgClient.layer({ url: Redacted.make(url) }))

export const ownClient = (options: Postgres.SqlClientOptions): TestClient =>
  Layer.orDie(Postgres.layerSqlClient(options))

export const storesOn = (client: TestClient, options: Sql.SqlOptions = {}): Open =>
  openLayer(Layer.provide(Sql.layer(options), client))

export const fencedOn = (client: TestClient, options: Postgres.StoreClientOptions = {}) =>
  Effect.map(
    Layer.build(Layer.fresh(Layer.provide(Postgres.layerFencedStore({ ...PATIENT, ...options }), client))),
    (context) => Context.get(context, Fenced.FencedStore)
  )

/** Opens the backend's store. */
export const sharedOn = (client: TestClient, options: Postgres.StoreClientOptions = {}) =>
  Effect.flatMap(
    Layer.build(Layer.fresh(client)),
    (context) => Effect.provideContext(makeStore({ ...PATIENT, ...options }), context)
  )

/** Starts a node of the backend. */
export const nodeOn = (client: TestClient, options: Postgres.ClientBackendOptions = {}) =>
  Effect.flatMap(VirtualNetwork.make(), (network) =>
    Postgres.layerClient({ ...PATIENT, ...options }).pipe(
      Layer.provide([VirtualNetwork.layerTransport, client]),
      Layer.provide([Node.layer({ id: "a" }), Layer.succeed(VirtualNetwork.VirtualNetwork)(network)]),
      Layer.fresh,
      Layer.build
    ))

// `sslmode`, `sslrootcert` and the option `ssl` on a server with an authority of its own, compared with psql.
import { afterAll, assert, beforeAll } from "@effect/vitest"
import { Effect, Exit, Redacted, Scope } from "effect"
import { createPrivateKey } from "node:crypto"
import { chownSync, writeFileSync } from "node:fs"
import { join } from "node:path"
import type * as Postgres from "@sworm/sworm/postgres"
import { connectToServer } from "../../../adapters/postgres/connections.ts"
import { type Certificates, certificates, withOpenssl } from "../../support/certificates.ts"
import { needing } from "../../support/needs.ts"
import { administrator, fencedOn, logging, ownClient, sharedOn, storesOn, TOKEN } from "./databases.ts"
import { initialize, psql, type Server, startServer, user, withPostgres } from "./servers.ts"

const IS_ENCRYPTED =
  "select case when ssl then 'TLS' else 'plain' end as way from pg_stat_ssl where pid = pg_backend_pid()"

/** Each role may connect in one way; `postgres` in both. */
const HBA = `hostssl all encrypted 127.0.0.1/32 scram-sha-256
hostnossl all plain 127.0.0.1/32 trust
hostssl all client 127.0.0.1/32 cert
host all postgres 127.0.0.1/32 trust
`

/** The certificate is for 127.0.0.1, so `localhost` is the wrong name. Files are in `{ }`. */
const likeLibpq: ReadonlyArray<readonly [who: string, query: string, outcome: string]> = [
  ["postgres@127.0.0.1", "", "TLS"],
  ["postgres@127.0.0.1", "sslmode=disable", "plain"],
  ["postgres@127.0.0.1", "sslmode=allow", "plain"],
  ["postgres@127.0.0.1", "sslmode=prefer&sslrootcert={other.pem}", "plain"],
  ["plain@127.0.0.1", "", "plain"],
  ["plain@127.0.0.1", "sslmode=require", "Unauthenticated"],
  ["plain@127.0.0.1", "ssl=true", "Unauthenticated"],
  ["encrypted:p%2Fw@127.0.0.1", "sslmode=disable", "Unauthenticated"],
  ["encrypted:p%2Fw@127.0.0.1", "sslmode=allow", "TLS"],
  ["encrypted:p%2Fw@127.0.0.1", "sslmode=prefer", "TLS"],
  ["encrypted:wrong@127.0.0.1", "", "Unauthenticated"],
  ["postgres@localhost", "sslmode=require", "TLS"],
  ["postgres@localhost", "sslmode=require&sslrootcert={ca.pem}", "TLS"],
  ["postgres@127.0.0.1", "sslmode=require&sslrootcert={other.pem}", "Untrusted"],
  ["postgres@localhost", "sslmode=verify-ca&sslrootcert={ca.pem}", "TLS"],
  ["postgres@127.0.0.1", "sslmode=verify-ca&sslrootcert={other.pem}", "Untrusted"],
  ["postgres@127.0.0.1", "sslmode=verify-ca", "Untrusted"],
  ["postgres@127.0.0.1", "sslmode=verify-full&sslrootcert={ca.pem}", "TLS"],
  ["postgres@localhost", "sslmode=verify-full&sslrootcert={ca.pem}", "Untrusted"],
  ["postgres@127.0.0.1", "sslmode=verify-full&sslrootcert={other.pem}", "Untrusted"],
  ["postgres@127.0.0.1", "sslmode=verify-full&sslrootcert=system", "Untrusted"],
  ["postgres@127.0.0.1", "sslmode=verify-full", "Untrusted"],
  ["client@127.0.0.1", "sslmode=require&sslcert={client.pem}&sslkey={client.key}", "TLS"],
  ["client@127.0.0.1", "sslmode=require", "Unauthenticated"]
]

const outcomeOf = (url: string, ssl?: Postgres.PostgresSsl | boolean) =>
  Effect.scoped(Effect.flatMap(
    connectToServer({ url, ssl }),
    ({ reads }) => reads.run({ operation: "look", sql: IS_ENCRYPTED, params: [], limitMs: 20_000 })
  )).pipe(Effect.match({
    onSuccess: ([row]) => String(row!["way"]),
    onFailure: (error) => error._tag === "PostgresError" ? error.reason : error.message
  }))

needing(withPostgres, withOpenssl).describe("TLS to PostgreSQL", () => {
  const scope = Scope.makeUnsafe()
  let files: Certificates
  let server: Server
  const urlOf = (who: string, query = "") =>
    `postgres://${who}:${server.port}/postgres?${query.replace(/\{(.*?)\}/g, (_, name) => files.path(name))}`
  const fill = (folder: string): void => {
    initialize(folder)
    writeFileSync(join(folder, "pg_hba.conf"), HBA)
    const { gid, uid } = user()
    for (const name of ["ca.pem", "server.pem", "server.key"]) {
      writeFileSync(join(folder, name), files.pem(name), { mode: 0o600 })
      if (uid !== undefined) chownSync(join(folder, name), uid, gid!)
    }
  }
  const start = Effect.gen(function* () {
    files = yield* certificates
    const settings = ["ssl=on", "ssl_ca_file=ca.pem", "ssl_cert_file=server.pem", "ssl_key_file=server.key"]
    server = yield* startServer({ fill, settings })
    const administer = yield* administrator(server.url)
    for (const role of ["encrypted", "plain", "client"]) yield* administer(`create role ${role} login password 'p/w'`)
  })
  beforeAll(() => Effect.runPromise(Scope.provide(start, scope)))
  afterAll(() => Effect.runPromise(Scope.close(scope, Exit.void)))

  logging("an address connects as it does with psql", () =>
    Effect.gen(function* () {
      for (const [who, query, outcome] of likeLibpq) {
        const url = urlOf(who, query)
        assert.strictEqual(yield* outcomeOf(url), outcome, url)
        assert.strictEqual(
          psql(url, IS_ENCRYPTED),
          ["TLS", "plain"].includes(outcome) ? outcome : undefined,
          `psql ${url}`
        )
      }
    }))

  logging("the option ssl replaces what the address says", () =>
    Effect.gen(function* () {
      const ca = files.pem("ca.pem")
      const encrypted = createPrivateKey(files.pem("client.key"))
        .export({ type: "pkcs8", format: "pem", cipher: "aes-256-cbc", passphrase: "p" }).toString()
      const cases: ReadonlyArray<readonly [string, Postgres.PostgresSsl | boolean, string]> = [
        ["postgres@127.0.0.1", false, "plain"],
        ["postgres@127.0.0.1", true, "Untrusted"],
        ["postgres@127.0.0.1", { ca: [files.pem("other.pem"), ca] }, "TLS"],
        ["postgres@localhost", { ca }, "Untrusted"],
        ["postgres@127.0.0.1", { ca, servername: "localhost" }, "Untrusted"],
        ["postgres@localhost", { rejectUnauthorized: false }, "TLS"],
        ["client@127.0.0.1", { ca, cert: files.pem("client.pem"), key: encrypted, passphrase: "p" }, "TLS"],
        ["client@127.0.0.1", { ca, cert: files.pem("client.pem"), key: encrypted }, "Untrusted"],
        ["client@127.0.0.1", { ca, cert: files.pem("client.pem"), key: Redacted.make(files.pem("client.key")) }, "TLS"]
      ]
      for (const [at, [who, ssl, outcome]] of cases.entries()) {
        assert.strictEqual(yield* outcomeOf(urlOf(who, "sslmode=require"), ssl), outcome, `case ${at}`)
      }
    }))

  logging(
    "all stores connect through layerSqlClient, and say when the certificate is not trusted",
    () =>
      Effect.gen(function* () {
        yield* (yield* administrator(server.url))("grant create on schema public to encrypted")
        const trusting = (ca: string) =>
          ownClient({ url: urlOf("encrypted:p%2Fw@127.0.0.1", `sslmode=verify-full&sslrootcert={${ca}}`) })
        const client = trusting("ca.pem")
        yield* (yield* storesOn(client)).snapshots.put("S", "a", Uint8Array.of(1))
        yield* (yield* fencedOn(client)).write("a", { token: TOKEN, value: 1 })
        yield* (yield* sharedOn(client)).txn({ then: [{ put: "a", value: "" }] })
        assert.include((yield* Effect.flip(storesOn(trusting("other.pem")))).message, "check sslmode, sslrootcert")
      })
  )

  logging(
    "a file that can't be used fails immediately, and what has no effect is logged",
    (logged) =>
      Effect.gen(function* () {
        const open = (query: string) => connectToServer({ url: urlOf("postgres@127.0.0.1", query) })
        const failureOf = (query: string) => Effect.map(Effect.flip(open(query)), ({ message }) => message)
        assert.match(yield* failureOf("sslmode=require&sslrootcert={missing.pem}"), /missing.pem\) can't be read/)
        assert.include(yield* failureOf("sslmode=verify-ca&sslrootcert={ext}"), "must be in the PEM format")
        assert.include(yield* failureOf("sslcert={client.pem}&sslkey={missing.key}"), "missing.key) can't be read")
        yield* open("sslmode=require&sslcert={client.pem}&keepalives=1")
        assert.match(logged.join(), /no effect: keepalives.*no client certificate/)
      })
  )

  logging("a key that can't be used is a failure, not a crash", () =>
    Effect.gen(function* () {
      const ssl = { ca: files.pem("ca.pem"), cert: files.pem("client.pem"), key: files.pem("server.key") }
      assert.strictEqual(yield* outcomeOf(urlOf("client@127.0.0.1"), ssl), "Untrusted")
      assert.strictEqual(yield* outcomeOf(urlOf("client@127.0.0.1"), { ...ssl, key: "no key" }), "Untrusted")
    }))
})

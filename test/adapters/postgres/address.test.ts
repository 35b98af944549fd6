// Addresses mean what they mean to libpq, and one that can't be read is refused without showing its password.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer, Redacted } from "effect"
import type { PeerCertificate } from "node:tls"
import { Node } from "@sworm/sworm"
import * as Postgres from "@sworm/sworm/postgres"
import { parseAddress } from "../../../adapters/postgres/address.ts"
import { checkHost } from "../../../adapters/postgres/tls.ts"
import * as VirtualNetwork from "../../../src/VirtualNetwork.ts"

const readable: ReadonlyArray<readonly [address: string, hosts: string, rest?: Record<string, unknown>]> = [
  ["postgres://u:p@h:1/d", "h:1", { user: "u", password: "p", dbname: "d" }],
  [" PostgreSQL://h/d\r\n", "h:5432", { dbname: "d" }],
  ["postgres://", "localhost:5432"],
  ["postgres://@h:/", "h:5432"],
  ["postgres://u%40x:p%2F%23@h/d%20b", "h:5432", { user: "u@x", password: "p/#", dbname: "d b" }],
  ["postgres://u@x:p@:+,[é@h", "h:5432", { user: "u@x", password: "p@:+,[é" }],
  ["postgres://h/my@db#comment", "h:5432", { dbname: "my@db" }],
  ["postgres://h:1?user=u@x&password=a+b@c/d", "h:1", { user: "u@x", password: "a b@c/d" }],
  ["postgres://u@h:1/d?host=i&port=2&user=v&dbname=e", "i:2", { user: "v", dbname: "e" }],
  ["postgres://%2Frun%2Fpg/d", "/run/pg:5432", { dbname: "d" }],
  ["postgres://u@:1?host=/run/pg", "/run/pg:1", { user: "u" }],
  ["postgres://a:1,b:2,[::1]:3?target_session_attrs=read-write", "a:1 b:2 ::1:3"],
  ["postgres://a,b:2", "a:5432 b:2"],
  ["postgres://a,b?port=2", "a:2 b:2"],
  ["postgres://?host=a,b&port=1,", "a:1 b:5432"],
  ["postgres://h?options=-c%20a=b&connect_timeout=3", "h:5432", { options: "-c a=b", connect_timeout: "3" }],
  ["postgres://h?sslmode=verify-ca&sslrootcert=/a+b.pem", "h:5432", { sslmode: "verify-ca", sslrootcert: "/a+b.pem" }],
  ["postgres://h?sslrootcert=system", "h:5432", { sslmode: "verify-full", sslrootcert: "system" }],
  ["postgres://h?ssl=true", "h:5432", { sslmode: "require" }],
  ["postgres://h?sslmode=verify-full&ssl=true", "h:5432", { sslmode: "verify-full" }],
  ["postgres://h?sslnegotiation=direct&target_session_attrs=standby", "h:5432", {
    ignored: ["sslnegotiation", "target_session_attrs"]
  }],
  ["postgres://h?sslmode=require&channel_binding=require", "h:5432", { sslmode: "verify-ca" }],
  ["postgres://h?sslmode=verify-full&channel_binding=require", "h:5432", { sslmode: "verify-full" }],
  ["postgres://h?channel_binding=prefer", "h:5432"],
  ["postgres://h?password=a&b", "h:5432", { password: "a", ignored: ["one that follows the password"] }]
]

const unreadable: ReadonlyArray<readonly [address: string, problem: string]> = [
  ["", "must begin"],
  ["mysql://u:s3cret@h/d", "must begin"],
  ["host=h password=s3cret", "must begin"],
  ["postgres:u:s3cret@h", '"@" after its host'],
  ...["s3cret#1", "s3cret?1", "s3cret/1", "12/s3cret", "/s3cret", "12#s3cret", "12?s3cret", "12?a=s3cret", "a@b/s3cret"]
    .map((password) => [`postgres://u:${password}@h/d`, "%2F, %3F, %23"] as const),
  ["postgres://u:s3cret/1@h", "a port is not a number"],
  ["postgres://u:s3cret", "a port is not a number"],
  ["postgres://u:s3cret%@h", 'its password has a "%"'],
  ["postgres://u:s3cret%00@h", "%00"],
  ["postgres://u:s3cret@h:0", "a port is not a number"],
  ["postgres://u:s3cret@a,b:65536", "a port is not a number"],
  ["postgres://u:s3cret@[::1", "a host is neither"],
  ["postgres://u:s3cret@::1", "a host is neither"],
  ["postgres://u:s3cret@a,b,c?port=1,2", "2 ports for 3 hosts"],
  ["postgres://h?sslmode=s3cret", "sslmode must be one of"],
  ["postgres://h?sslmod=require", "can't enforce the parameter sslmod"],
  ["postgres://h?sslcrl=revoked.pem", "can't enforce the parameter sslcrl"],
  ["postgres://h?require_auth=scram-sha-256", "can't enforce the parameter require_auth"],
  ["postgres://h?password=a&ssls3cret", "a parameter that follows the password"],
  ["postgres://h?connect_timeout=s3cret", "connect_timeout"]
]

describe("an address of PostgreSQL", () => {
  it("is parsed into hosts, ports and parameters", () => {
    for (const [text, hosts, rest] of readable) {
      const address = parseAddress(text)
      if ("problem" in address) return assert.fail(`${text}: ${address.problem}`)
      const { ignored, parameters, sslmode } = address
      assert.strictEqual(address.hosts.map(({ host, port }) => `${host}:${port}`).join(" "), hosts, text)
      assert.deepStrictEqual<unknown>(
        { sslmode, ignored, ...parameters },
        { sslmode: "prefer", ignored: [], ...rest },
        text
      )
    }
  })

  it("that is invalid gives an error without the password", () => {
    for (const [text, problem] of unreadable) {
      const address = parseAddress(text)
      assert.include("problem" in address ? address.problem : "", problem, text)
      assert.notInclude(JSON.stringify(address), "s3cret")
    }
  })

  it.effect("that is invalid fails the layer immediately", () =>
    Effect.gen(function* () {
      const network = Layer.succeed(VirtualNetwork.VirtualNetwork)(yield* VirtualNetwork.make())
      const failureOf = (url: Postgres.PostgresBackendOptions["url"]) =>
        Postgres.layer({ url }).pipe(
          Layer.provide(VirtualNetwork.layerTransport),
          Layer.provide([Node.layer({ id: "a" }), network]),
          Layer.build,
          Effect.flip,
          Effect.map(({ message }) => message)
        )
      const bad = Redacted.make("postgres://u:s3cret#@127.0.0.1/d")
      assert.match(yield* failureOf(bad), /^Invalid url: the address of PostgreSQL can't be read: it has an "@"/)
      assert.include(yield* failureOf([]), "no address")
      assert.include(yield* failureOf(undefined as never), "must begin")
    }))
})

it("an IP address in a certificate is matched as libpq matches it", () => {
  const accepts = (CN: string, subjectaltname?: string) =>
    checkHost("10.0.0.9", { subject: { CN }, subjectaltname } as PeerCertificate) === undefined
  assert.isTrue(accepts("db", "IP Address:10.0.0.9"))
  assert.isTrue(accepts("db", "DNS:db, DNS:10.0.0.9"))
  assert.isTrue(accepts("10.0.0.9"))
  assert.isFalse(accepts("10.0.0.9", "IP Address:10.0.0.8"))
  assert.isFalse(accepts("db", "DNS:db"))
})

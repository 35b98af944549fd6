// Each set of Deno permissions in the manual suffices for the features that it is listed for. The Deno image has its own test.
import { Effect, type Scope } from "effect"
import { fileURLToPath } from "node:url"
import { assert, expect, it } from "vitest"
import { textOf } from "../../scripts/manual.ts"
import { pod, startCluster } from "../adapters/discovery/apiServer.ts"
import { A, ipv4, SRV, srv } from "../adapters/discovery/dnsServer.ts"
import { startSystemDns, withSystemDns } from "../adapters/discovery/systemDns.ts"
import { startServers, withEtcd } from "../adapters/etcd/servers.ts"
import { startServer, withPostgres } from "../adapters/postgres/servers.ts"
import { withRuntime } from "../eviction/children.ts"
import { freePort, Server, until } from "../examples/server.ts"
import { makeAuthority } from "../support/authority.ts"
import { type Need, needing, onLinux } from "../support/needs.ts"
import { temporaryFiles } from "../support/temporaryFiles.ts"
import type { Feature } from "./features.ts"

const section = textOf("security").split("## Deno permissions")[1]!.split("\n## ")[0]!
const NETWORK_FLAGS = /```sh\n(.*?)```/s.exec(section)![1]!.match(/--allow-\S+/g)!
const rows = Array.from(section.matchAll(/^\| (.+) \| (.+) \|$/gm), ([, name, text]) => ({ name: name!, text: text! }))
  .slice(2)

/** Returns the flags of a row of the table, with access to only that folder and to the named variables. */
const flagsOf = (row: string, folder = "", variables: ReadonlyArray<string> = []): ReadonlyArray<string> => {
  const { text } = rows.find(({ name }) => name.includes(row)) ?? assert.fail(`no row is about ${row}`)
  const names = [...variables, ...text.match(/(?<=`)[A-Z_]+(?=`)/g) ?? []].join()
  const flags = text.match(/(?<=`)--allow-[^`]+/g)!.map((flag) =>
    /^--allow-(read|write)$/.test(flag)
      ? `${flag}=${folder}`
      : flag === "--allow-env" && names
      ? `${flag}=${names}`
      : flag
  )
  const isWidened = (flag: string): boolean => flags.includes(flag.split("=")[0]!)
  return [...NETWORK_FLAGS.filter((flag) => !isWidened(flag)), ...flags]
}

interface Run {
  readonly flags: ReadonlyArray<string>
  readonly place?: string
  readonly env?: Readonly<Record<string, string>>
  readonly via?: ReadonlyArray<string>
}

const expectCount = Effect.fnUntraced(function* (file: string, args: ReadonlyArray<string>, run: Run) {
  class OnDeno extends Server {
    static override readonly runtime = "deno"
    static override readonly flags = ["run", "--no-prompt", ...run.flags]
    static override readonly via = run.via ?? []
  }
  const program = new OnDeno(run.env ?? {}, fileURLToPath(new URL(file, import.meta.url)), ...args)
  yield* Effect.addFinalizer(() => Effect.promise(() => program.stop("SIGKILL")))
  const isDenied = (): boolean => /NotCapable|--allow-/.test(program.output)
  const hasCounted = (): boolean => program.output.includes("counted 1")
  const isOver = (): boolean => isDenied() || program.hasEnded
  yield* Effect.promise(() => until("the program ends", isOver, () => program.output))
  expect({ isDenied: isDenied(), hasCounted: hasCounted() }, program.output).toEqual({
    isDenied: false,
    hasCounted: true
  })
})

const testedRows = new Set<string>()

/** Tests a feature with the flags of a row, or of the command above the table. */
const test = (
  feature: Feature,
  row: string | undefined,
  prepare: (
    port: number
  ) => Effect.Effect<Partial<Run> & { readonly variables?: ReadonlyArray<string> }, unknown, Scope.Scope>,
  ...needs: ReadonlyArray<Need>
): void => {
  if (row !== undefined) testedRows.add(row)
  needing(withRuntime("deno"), ...needs).live(
    `the documented permissions suffice for the feature "${feature}"`,
    Effect.fnUntraced(function* () {
      const port = yield* Effect.promise(() => freePort())
      const run = yield* prepare(port)
      const flags = row === undefined ? NETWORK_FLAGS : flagsOf(row, run.place, run.variables)
      yield* expectCount("features.ts", [feature, run.place ?? "", `${port}`], { flags, ...run })
    }),
    120_000
  )
}

needing(withRuntime("deno")).live(
  "Memory.layer needs no permissions",
  () => expectCount("inMemory.ts", [], { flags: [] }),
  120_000
)

test("network", undefined, () => Effect.succeed({}))

test("database", undefined, () => Effect.map(startServer(), ({ url }) => ({ place: url })), withPostgres)

test("etcd", undefined, () => Effect.map(startServers(), ({ endpoints }) => ({ place: endpoints[0]! })), withEtcd)

test("files", "Certificates", (port) =>
  Effect.sync(() => {
    const { ca, issue } = makeAuthority("counters")
    const { cert, key } = issue("prod.sworm")
    return { place: temporaryFiles({ "ca.crt": ca, "node.crt": cert, "node.key": key, peers: `127.0.0.1:${port}` }) }
  }))

test("sqlite", "SQLite", () => Effect.sync(() => ({ place: temporaryFiles({}) })))

const withRecords = (port: number) =>
  Effect.map(startSystemDns, ({ server, via }) => {
    server.set("peers.example", A, ipv4("127.0.0.1"))
    server.set("_sworm._tcp.example", SRV, srv(port, "peers.example"))
    return { via }
  })

test("dns", "`Discover.dns`", withRecords, withSystemDns)

test("dnsSrv", "`Discover.dnsSrv`", withRecords, withSystemDns)

test("multicast", "`Discover.multicast`", () => Effect.succeed({}), onLinux)

test("kubernetes", "`Discover.kubernetes`", () =>
  Effect.map(startCluster, ({ api, credentials, url }) => {
    api.put(pod("a", "127.0.0.1"))
    const { hostname, port } = new URL(url)
    return { place: credentials, env: { KUBERNETES_SERVICE_HOST: hostname, KUBERNETES_SERVICE_PORT: port } }
  }))

test(
  "variable",
  "`Discover.env`",
  (port) => Effect.succeed({ variables: ["PEERS"], env: { PEERS: `127.0.0.1:${port}` } })
)

test("config", "`Setup.layerConfig`", () => Effect.succeed({ env: { DATABASE_URL: ":memory:" } }))

test(
  "testClock",
  undefined,
  () => Effect.sync(() => ({ flags: [/Deno needs `(.+?)` for `Setup`/.exec(textOf("testing"))![1]!] }))
)

it("each row of the table has a test, or its flag is among those of the image or grants everything", () => {
  const isCovered = ({ name, text }: typeof rows[number]): boolean =>
    [...testedRows].some((row) => name.includes(row)) || ["`-A`", "`--allow-sys=systemMemoryInfo`"].includes(text)
  expect(rows.filter((row) => !isCovered(row))).toEqual([])
})

// Nightly only.
/**
 * A node loses etcd in the middle of a move. There are three etcd servers with TLS, no database, and a node on each
 * runtime.
 *
 * The nodes run `"eachCall"` lists. The test cuts the source of a move from etcd while the target is in `init`, and
 * passes the history to the linearizability checker.
 */
import { afterAll, assert, it } from "@effect/vitest"
import { Effect, Fiber } from "effect"
import { fileURLToPath } from "node:url"
import { make } from "../../adapters/etcd/client.ts"
import type { Runtime } from "../../scripts/runtimes.ts"
import { startServers, withEtcd } from "../adapters/etcd/servers.ts"
import { startRelay } from "../adapters/postgres/relay.ts"
import { listFindings } from "../linearizability/lists.ts"
import { certificates, withOpenssl } from "../support/certificates.ts"
import { needing } from "../support/needs.ts"
import { Callers } from "./listCallers.ts"
import { seeEachOther, start, survivors, type TestNode, three, timeout_ms, waitUntil } from "./harness.ts"
import type { Commands, Settings } from "./listNode.ts"
import { named } from "./load.ts"
import { silentAddress } from "./proxy.ts"

type ListNode = TestNode<Commands>

/**
 * The source resumes its lists 5 seconds after the cut, and each commit then waits 2 seconds for etcd. With this lease, the
 * source serves for about 8 seconds even if the cut comes just before a renewal.
 */
const LEASE_SECONDS = 15

const names = named("list", 4)
const program = fileURLToPath(new URL("listNode.ts", import.meta.url))

const startEtcd = Effect.gen(function* () {
  const { path, pem } = yield* certificates
  const files = ["--cert-file", path("server.pem"), "--key-file", path("server.key")]
  const flags = [...files, "--trusted-ca-file", path("ca.pem"), "--client-cert-auth"]
  const { endpoints } = yield* startServers({ members: 3, isTls: true, flags })
  const tls = { ca: pem("ca.pem"), cert: pem("client.pem"), key: pem("client.key") }
  for (const endpoint of endpoints) {
    const client = yield* make({ endpoints: [endpoint], retryFor: 0, tls })
    yield* waitUntil(`${endpoint} responds`, Effect.isSuccess(client.get("ready")))
  }
  return { endpoints, tls }
})

/** Starts a relay for each etcd server. `cut` drops all data silently, on present and future connections. */
const startLink = Effect.fnUntraced(function* (endpoints: ReadonlyArray<string>) {
  const relays = yield* Effect.forEach(endpoints, startRelay)
  const portOf = (address: string): number => Number(address.split(":").at(-1))
  const silentPort = portOf(yield* silentAddress)
  return {
    urls: relays.map(({ url }) => url),
    cut: (): void => relays.forEach(({ lose }) => lose(silentPort)),
    heal: (): void => relays.forEach(({ lose }, index) => lose(portOf(endpoints[index]!)))
  }
})

const formCluster = (nodes: ReadonlyArray<ListNode>) => seeEachOther(nodes as unknown as ReadonlyArray<TestNode>)

/**
 * The target prepares its instances, but the source can't learn of that without etcd. The source therefore resumes the
 * lists, and executes appends until its lease ends. The prepared instances lack those appends, so the source must not
 * acknowledge them unless a failover will find them.
 */
const cutDuringMove = Effect.fnUntraced(function* (
  cause: "join" | "leave",
  runtimes: Readonly<Record<"source" | "target" | "other", Runtime>>
) {
  const { endpoints, tls } = yield* startEtcd
  const link = yield* startLink(endpoints)
  const startNode = (id: keyof typeof runtimes) => {
    const settings: Settings = {
      etcd: { endpoints: id === "source" ? link.urls : endpoints, tls },
      leaseSeconds: LEASE_SECONDS,
      redistribution: cause === "join" ? "active" : "passive",
      preferredNodes: ["target", "source", "other"],
      holdsArrivals: id === "target"
    }
    const started = start(runtimes[id], { id }, { program, args: ["--settings", JSON.stringify(settings)] })
    return Effect.map(started, (node) => node as unknown as ListNode)
  }
  const [source, other] = yield* Effect.all([startNode("source"), startNode("other")], { concurrency: "unbounded" })
  yield* formCluster([source, other])
  yield* Effect.forEach(names, (name) => other.ask("register", name))
  const callers = new Callers(names, "50 millis")
  const calling = yield* Effect.forEach([source, other], (node) => Effect.forkScoped(callers.callThrough(node)))
  const allAcknowledge = (what: string, isHost: (id: string) => boolean) => {
    const since = callers.now()
    return waitUntil(what, () => names.every((name) => callers.hostsSince(name, since).some(isHost)))
  }
  yield* allAcknowledge("the source runs the lists", (id) => id === source.id)

  const target = yield* startNode("target")
  calling.push(yield* Effect.forkScoped(callers.callThrough(target)))
  if (cause === "leave") {
    yield* formCluster([source, other, target])
    yield* Effect.forkScoped(source.terminate)
  }
  yield* waitUntil(
    "the lists arrive on the target",
    Effect.map(target.ask("arrivals", undefined), (arrivals) => arrivals.length === names.length)
  )
  link.cut()
  const countAtCut = yield* source.ask("appendCount", undefined)
  yield* target.ask("admitArrivals", undefined)

  yield* waitUntil(
    "the source executes appends again, without which this run proves nothing",
    Effect.map(source.ask("appendCount", undefined), (count) => count > countAtCut)
  )
  yield* allAcknowledge("the remaining nodes run the lists", (id) => id !== source.id)
  link.heal()
  const remaining = cause === "join" ? [source, other, target] : [other, target]
  if (cause === "leave") yield* source.ended
  yield* formCluster(remaining)
  yield* allAcknowledge("the lists respond in the healed cluster", () => true)

  callers.stop()
  yield* Fiber.joinAll(calling)
  for (const node of remaining) yield* Effect.forEach(names, (name) => callers.read(node, name))
  const findings = listFindings(callers.history)
  assert.isEmpty(findings, findings.join("\n"))
})

needing(withEtcd, withOpenssl).describe(`"eachCall" lists stay linearizable if the source of a move loses etcd`, () => {
  const [deno, bun, node] = three
  it.live("while a new node joins", () => cutDuringMove("join", { source: deno, target: bun, other: node }), timeout_ms)
  it.live("while it leaves", () => cutDuringMove("leave", { source: bun, target: node, other: deno }), timeout_ms)
})

afterAll(() => assert.deepStrictEqual(survivors(), [], "processes left behind"))

// One bad member of three real etcd servers stops nothing, and neither does a small `--max-txn-ops`.
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { make } from "../../../adapters/etcd/client.ts"
import { certificates, withOpenssl } from "../../support/certificates.ts"
import { needing } from "../../support/needs.ts"
import { administer } from "./administer.ts"
import { issue } from "./issue.ts"
import { planServers, startAll, startServers, withEtcd } from "./servers.ts"
import { namesOf, Tab, TabsCluster } from "./tabs.ts"

const names = namesOf("tab", 6)
const all = (count: number): ReadonlyArray<number> => names.map(() => count)

needing(withEtcd, withOpenssl).describe("if the certificate of the first member has expired,", () => {
  it.live("new nodes join, and name that member", () =>
    Effect.gen(function* () {
      const files = yield* certificates
      issue(files, "server", "expired.pem", -1)
      const { endpoints, first, servers } = yield* planServers(3, "https")
      for (const server of servers) {
        const certificate = files.path(server === first ? "expired.pem" : "server.pem")
        yield* server.start(servers, ["--cert-file", certificate, "--key-file", files.path("server.key")])
      }
      const tls = { ca: files.pem("ca.pem") }
      yield* Effect.forEach(servers.slice(1), (server) => server.untilReady(tls))

      const cluster = new TabsCluster({ etcd: { endpoints, tls } })
      const a = yield* cluster.start("a")
      yield* a.callAll("Add", names)
      const b = yield* cluster.start("b")
      yield* a.untilMembers("a", "b")
      assert.deepStrictEqual(yield* b.callAll("Add", names), all(2))
      yield* b.untilLogged(new RegExp(`endpoint ${first.endpoint} can't be used.*expired`))
    }))
})

needing(withEtcd).describe("if the first member restarts empty, as a cluster of its own,", () => {
  it.live("no process restarts, and a new node joins the real cluster", () =>
    Effect.gen(function* () {
      const { endpoints, first, servers } = yield* planServers(3)
      yield* startAll(servers)
      // The lease must outlast the outage on a busy machine, and the test never waits for its end.
      const cluster = new TabsCluster({ etcd: endpoints, leaseTtl: "20 seconds" })
      const [a, b] = [yield* cluster.start("a"), yield* cluster.start("b")]
      yield* a.untilMembers("a", "b")
      yield* a.callAll("Add", names)

      yield* first.erase
      yield* Effect.andThen(first.start([first]), first.untilReady())
      const c = yield* cluster.start("c", { cordoned: true })
      yield* c.untilLogged(new RegExp(`endpoint ${first.endpoint} can't be used.* another etcd cluster`))
      yield* Effect.forEach([a, b, c], (node) => node.untilMembers("a", "b", "c"))
      assert.deepStrictEqual(yield* c.callAll("Add", names), all(2))

      // While the other members are down, the nodes can reach only the empty one.
      const others = servers.slice(1)
      const client = yield* make({ endpoints, retryFor: "1 second" })
      yield* client.get("a")
      yield* Effect.forEach(others, ({ kill }) => kill)
      yield* Effect.flip(client.get("a"))
      yield* Effect.forEach(others, (server) => server.start(servers))
      yield* Effect.forEach(others, (server) => server.untilReady())
      assert.deepStrictEqual(yield* b.readEventually(namesOf("new", 6)), all(0))
      assert.deepStrictEqual(yield* a.callAll("Add", names), all(3))
      assert.sameMembers(cluster.starts.map(({ name }) => name).filter((name) => names.includes(name)), [...names])
      for (const node of [a, b, c]) node.assertNotLogged(/has lost (writes|its lease)/)
    }))
})

needing(withEtcd).describe("with a user who may access no key,", () => {
  it.live("a client chooses its cluster, although the members advertise other addresses", () =>
    Effect.gen(function* () {
      const { endpoints } = yield* startServers()
      const [endpoint = ""] = endpoints
      for (const name of ["root", "nobody"]) yield* administer(endpoint, "/v3/auth/user/add", { name, password: name })
      yield* administer(endpoint, "/v3/auth/user/grant", { user: "root", role: "root" })
      yield* administer(endpoint, "/v3/auth/enable", {})
      const client = yield* make({
        endpoints: [endpoint, endpoint.replace("127.0.0.1", "localhost")],
        auth: { user: "nobody", password: "nobody" },
        requestTimeout: "30 seconds"
      })
      assert.strictEqual((yield* client.grant(60)).ttlSeconds, 60)
    }))
})

needing(withEtcd).describe("with --max-txn-ops 32,", () => {
  it.live(
    "300 concurrent registrations and a later one succeed, and the log names the remedy",
    () =>
      Effect.gen(function* () {
        const { endpoints } = yield* startServers({ flags: ["--max-txn-ops", "32"] })
        const { tabs, untilLogged } = yield* new TabsCluster({ etcd: endpoints, leaseTtl: "10 seconds" }).start("a")
        yield* Effect.forEach(namesOf("tab", 300), (name) => tabs.register(name, Tab, {}), { concurrency: "unbounded" })
        yield* tabs.register("later", Tab, {})
        yield* untilLogged(/--max-txn-ops to be at least 128/)
      })
  )
})

// If etcd returns empty or from an older snapshot, the cluster recovers by itself.
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { cpSync, renameSync } from "node:fs"
import { make } from "../../../adapters/etcd/client.ts"
import { freeAddress } from "../../cluster/proxy.ts"
import { waitUntil } from "../../cluster/wait.ts"
import { needing } from "../../support/needs.ts"
import { sworm } from "../observe/command.ts"
import { newFile } from "../setup/support.ts"
import { TOKEN } from "../../support/secrets.ts"
import { planServers, startAll, withEtcd } from "./servers.ts"
import { LEASE_MS, namesOf, Note, TabsCluster } from "./tabs.ts"

const LOSS = /etcd has lost writes.* (its revision has gone back|it lacks the write)/

const names = namesOf("tab", 6)
const all = (count: number): ReadonlyArray<number> => names.map(() => count)

/** Raises the revision, as the past of a cluster does. */
const addHistory = (endpoints: ReadonlyArray<string>) =>
  Effect.flatMap(
    make({ endpoints }),
    (client) => Effect.forEach(namesOf("other", 200), (key) => client.put(key, ""), { concurrency: 20 })
  )

/** Checks that no process has started within one lease after the loss, and that no name had two instances. */
const assertSafeTakeover = ({ doubledNames, starts }: TabsCluster, lossMs: number): void => {
  const delays = starts.map(({ atMs }) => atMs - lossMs).filter((delayMs) => delayMs > 0)
  assert.isNotEmpty(delays)
  assert.isAtLeast(Math.min(...delays), LEASE_MS)
  assert.deepStrictEqual(doubledNames, [])
}

needing(withEtcd).describe("a new client that reaches one of three endpoints", () => {
  it.live("uses it only if the others are in its list of members", () =>
    Effect.gen(function* () {
      const [{ endpoints, servers }, absent] = [yield* planServers(3), yield* planServers(2)]
      yield* startAll(servers)
      yield* Effect.forEach(servers.slice(1), ({ erase }) => erase)
      const statusAt = (endpoints: ReadonlyArray<string>) =>
        Effect.flatMap(make({ endpoints, retryFor: "1 second" }), ({ status }) => status)
      assert.strictEqual((yield* statusAt(endpoints)).endpoint, endpoints[0])
      const { message } = yield* Effect.flip(statusAt([endpoints[0]!, ...absent.endpoints]))
      assert.include(message, "After a restore to one member, list only that member")
    }))
})

needing(withEtcd).describe("the cluster recovers", () => {
  it.live("after three servers were emptied, and reports the cause and the lost states", () =>
    Effect.gen(function* () {
      const { endpoints, servers } = yield* planServers(3)
      yield* Effect.andThen(startAll(servers), addHistory(endpoints))
      const cluster = new TabsCluster({ etcd: endpoints })
      const observe = { listen: yield* freeAddress, token: TOKEN }
      const [a, b] = [yield* cluster.start("a", { observe }), yield* cluster.start("b")]
      assert.deepStrictEqual(yield* a.callAll("Add", names), all(1))
      assert.strictEqual(yield* a.tabs.ensure(Note, "note", {}).Add(), 1)

      yield* Effect.forEach(servers, ({ erase }) => erase)
      const lossMs = performance.now()
      yield* startAll(servers)
      yield* Effect.forEach([a, b], (node) => node.untilLogged(LOSS))
      const counts = yield* b.readEventually(names)
      assert.deepStrictEqual(yield* a.readEventually(namesOf("new", 6)), all(0))
      yield* Effect.forEach([a, b], (node) => node.untilMembers("a", "b"))
      assertSafeTakeover(cluster, lossMs)
      for (const node of [a, b]) node.assertNotLogged(/can't be used/)
      assert.match((yield* sworm(observe.listen, ["doctor"])).out, LOSS)

      assert.strictEqual(yield* b.tabs.ensure(Note, "note", {}).Get(), 0)
      const resetNames = ["note", ...names.filter((_, index) => counts[index] === 0)]
      const isReported = (name: string): boolean => [a, b].some(({ lostStates }) => lostStates.includes(name))
      yield* waitUntil("each lost state is reported", () => resetNames.every(isReported), "10 seconds")
    }))

  it.live("after a restore that the leases survive, even if a node is idle", () =>
    Effect.gen(function* () {
      const { endpoints, first, servers } = yield* planServers(1)
      yield* startAll(servers)
      const cluster = new TabsCluster({ etcd: endpoints })
      const [a, idle] = [yield* cluster.start("a"), yield* cluster.start("idle", { cordoned: true })]
      yield* a.callAll("Add", names)
      // The nodes run in this program, so they can't write during the copy.
      const snapshot = `${first.dataFolder}-snapshot`
      cpSync(first.dataFolder, snapshot, { recursive: true })
      yield* addHistory(endpoints)
      const laterNames = namesOf("later", 6)
      yield* a.callAll("Add", laterNames)
      yield* idle.callAll("Get", laterNames)

      yield* first.erase
      renameSync(snapshot, first.dataFolder)
      const lossMs = performance.now()
      yield* startAll(servers)
      yield* Effect.forEach([a, idle], (node) => node.untilLogged(LOSS))
      const counts = yield* idle.readEventually([...names, ...laterNames])
      assertSafeTakeover(cluster, lossMs)

      const b = yield* cluster.start("b")
      yield* Effect.forEach([a, b, idle], (node) => node.untilMembers("a", "b", "idle"))
      assert.deepStrictEqual(yield* b.callAll("Add", [...names, ...laterNames]), counts.map((count) => count + 1))
      assert.deepStrictEqual(yield* idle.callAll("Add", namesOf("new", 6)), all(1))
      assert.deepStrictEqual(cluster.doubledNames, [])
    }))

  it.live(
    "with every acknowledged change, if the epochs in its database exceed those of an emptied etcd",
    () =>
      Effect.gen(function* () {
        const { endpoints, first, servers } = yield* planServers(1)
        yield* Effect.andThen(startAll(servers), addHistory(endpoints))
        const cluster = new TabsCluster({ etcd: endpoints }, yield* newFile)
        yield* Effect.scoped(Effect.gen(function* () {
          const [a, b] = [yield* cluster.start("a"), yield* cluster.start("b")]
          yield* a.callAll("Add", names)
          assert.deepStrictEqual(yield* b.callAll("Add", names), all(2))

          yield* first.erase
          const lossMs = performance.now()
          yield* startAll(servers)
          yield* Effect.forEach([a, b], (node) => node.untilLogged(LOSS))
          assert.deepStrictEqual(yield* a.readEventually(names), all(2))
          assert.deepStrictEqual(yield* b.readEventually(names), all(2))
          assert.deepStrictEqual(yield* b.callAll("Add", names), all(3))
          assertSafeTakeover(cluster, lossMs)
          const epochs = cluster.starts.filter(({ name }) => name === names[0]).map(({ epoch }) => epoch)
          assert.isAbove(epochs.at(-1)!, epochs[0]!)
          assert.deepStrictEqual([...a.lostStates, ...b.lostStates], [])
        }))
        // A node without any memory of the earlier nodes shows that the database has accepted the later changes.
        assert.deepStrictEqual(yield* (yield* cluster.start("c")).callAll("Add", names), all(4))
      })
  )
})

/** Cases about membership. */
import { Effect } from "effect"
import { check, collect, equal, eventuallyEqual, eventuallyThat } from "./assertions.ts"
import { aliveIds, group, type TestNode } from "./cluster.ts"
import type { ConformanceCase } from "./Harness.ts"
import { Counter } from "./sworms.ts"

const define = group("membership")

const statusOf = (node: TestNode, id: string) =>
  Effect.map(node.membership.members, (members) => members.find((member) => member.id === id)?.status)

export const cases: ReadonlyArray<ConformanceCase> = [
  define(3, "all nodes have the same members, and each knows itself", function* (nodes) {
    for (const node of nodes) {
      yield* eventuallyEqual(aliveIds(node), ["a", "b", "c"], `members on ${node.id}`)
      const self = yield* node.membership.self
      yield* equal(self.id, node.id, "self")
      yield* equal(self.synced, true, "self is synced")
      const members = yield* node.membership.members
      yield* equal(members.map(({ id }) => id), ["a", "b", "c"], "in order of id")
      const ownEntry = members.find(({ id }) => id === node.id)
      yield* equal(ownEntry, self, "self among the members")
    }
    const boots = yield* Effect.forEach(
      nodes,
      ({ membership }) => Effect.map(membership.members, (members) => members.map(({ boot }) => boot))
    )
    for (const bootsOnNode of boots) {
      yield* equal(bootsOnNode, boots[0]!, "the boots that others see")
    }
  }),

  define(1, "a single node is synced, and awaitSynced can be called repeatedly", function* ([a]) {
    yield* a.membership.awaitSynced
    yield* a.membership.awaitSynced
    yield* equal(yield* aliveIds(a), ["a"], "members")
  }),

  define(3, "a node that stops is left, not dead, for the others", function* ([a, b, c], cluster) {
    yield* a.workers.register("some@c", Counter, { start: 0 })
    yield* c.stop
    for (const node of [a, b]) {
      yield* eventuallyThat(
        statusOf(node, "c"),
        (status) => status === "left" || status === "dead" || status === undefined,
        `"${node.id}" sees that c is gone`
      )
      // The backend is not at fault if the network loses the message that announces the leave.
      if (cluster.reliable) yield* equal(yield* statusOf(node, "c"), "left", `the status of c on ${node.id}`)
      yield* equal(yield* aliveIds(node), ["a", "b"], `members on ${node.id}`)
    }
  }),

  define(
    2,
    "[P81] [D11] Membership.leave hands everything over and announces the leave; a second call has no effect",
    function* ([a, b]) {
      yield* a.workers.register("kept@b", Counter, { start: 0 })
      yield* a.counter("kept@b").Set({ to: 12 })
      yield* b.membership.leave
      yield* b.membership.leave
      yield* eventuallyEqual(statusOf(a, "b"), "left", "the status of b")
      yield* equal(yield* a.counter("kept@b").Where(), "a", "where its process runs")
      yield* equal(yield* a.counter("kept@b").Get(), 12, "the state of its process")
    }
  ),

  define(3, "a killed node is dead for the others", function* ([a, b, c]) {
    yield* c.kill
    for (const node of [a, b]) {
      yield* eventuallyEqual(statusOf(node, "c"), "dead", `the status of c on ${node.id}`)
      yield* equal(yield* aliveIds(node), ["a", "b"], `members on ${node.id}`)
    }
  }, { needs: ["kill"] }),

  define(
    2,
    "changes are reported when a node joins, leaves, and returns with a later boot",
    function* ([a, b], cluster) {
      const changes = yield* collect(a.membership.changes)
      const changeLines = Effect.map(
        changes,
        (all) => all.map(({ before, member }) => `${member.id} ${before?.status ?? "unknown"} ${member.status}`)
      )
      const c = yield* cluster.start("c")
      const boot = (yield* c.membership.self).boot
      yield* eventuallyThat(changeLines, (all) => all.includes("c unknown alive"), "c has come")
      yield* c.stop
      yield* eventuallyThat(changeLines, (all) => all.some((line) => /(left|dead)$/.test(line)), "c is gone")
      const restartedNode = yield* cluster.start("c")
      yield* check((yield* restartedNode.membership.self).boot > boot, "a later boot")
      for (const node of [a, b, restartedNode]) {
        yield* eventuallyEqual(aliveIds(node), ["a", "b", "c"], `members on ${node.id}`)
      }
      yield* a.workers.register("back@c", Counter, { start: 1 })
      yield* equal(yield* a.counter("back@c").Where(), "c", "the node that came back hosts")
    }
  ),

  define(2, "a killed node returns under its id, and gets processes again", function* ([a, b], cluster) {
    const c = yield* cluster.start("c")
    yield* a.workers.register("moving@c", Counter, { start: 3 })
    yield* c.kill
    const restartedNode = yield* cluster.start("c")
    for (const node of [a, b, restartedNode]) {
      yield* eventuallyEqual(aliveIds(node), ["a", "b", "c"], `members on ${node.id}`)
    }
    yield* eventuallyThat(
      b.workers.client(Counter, "moving@c").Where(),
      (node) => node === "c",
      "its process is home again"
    )
    yield* equal(yield* a.counter("moving@c").Get(), 3, "its state")
  }, { needs: ["kill"] }),

  define(1, "five nodes that join one after the other become one cluster", function* ([a], cluster) {
    for (const id of ["b", "c", "d", "e"]) yield* cluster.start(id)
    for (const node of cluster.nodes()) {
      yield* eventuallyEqual(aliveIds(node), ["a", "b", "c", "d", "e"], `members on ${node.id}`)
      const ref = yield* a.workers.register(`on@${node.id}`, Counter, { start: 0 })
      yield* equal(ref.node, node.id, "where it runs")
    }
  }),

  define(1, "three nodes that start at once join one cluster", function* ([a], cluster) {
    yield* Effect.forEach(["b", "c", "d"], (id) => cluster.start(id), { concurrency: "unbounded" })
    for (const node of cluster.nodes()) yield* eventuallyEqual(aliveIds(node), ["a", "b", "c", "d"], node.id)
    for (const id of ["b", "c", "d"]) {
      const ref = yield* a.workers.register(`on@${id}`, Counter, { start: 0 })
      yield* eventuallyThat(a.counter(ref.name).Where(), (node) => node === id, `"${ref.name}" is on ${id}`)
    }
  })
]

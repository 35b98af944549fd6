// An adoption with `replace` looks like a change of the holder, and not like an end.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Latch, Option, Scope, Stream } from "effect"
import { Device, type Gateways, socketOf, startGateways, who } from "./devices.ts"

const same = assert.deepStrictEqual
const replace = { replace: true }

/** Records what a watch and a monitor of the device report on a node. */
const observe = async (cluster: Gateways, id: string) => {
  const seen = { watch: [] as Array<string>, monitor: [] as Array<string> }
  cluster.begin(
    id,
    (devices) => Stream.runForEach(devices.watch({ name: "d" }), ({ _tag }) => Effect.sync(() => seen.watch.push(_tag)))
  )
  cluster.begin(
    id,
    (devices) =>
      Stream.runForEach(
        devices.monitor("d"),
        (event) =>
          Effect.sync(() => seen.monitor.push(event._tag === "Down" && event.isFinal ? "final Down" : event._tag))
      )
  )
  await cluster.pass(100)
  return seen
}

describe.each(["strict", "gossip"] as const)(
  "adopting a name again for a new connection (%s)",
  (backend) => {
    describe.each([["the same node", "a"], ["another node", "b"]])("on %s", (_, next) => {
      it("is reported to watches as an update, and to monitors as a Down that isn't final", async () => {
        const cluster = await startGateways({ backend })
        await cluster.get("a", socketOf("d", "old").open)
        await cluster.pass(1000)
        const all = [await observe(cluster, "a"), await observe(cluster, "b"), await observe(cluster, "c")]
        const socket = socketOf("d", "new", replace)
        await cluster.get(next, socket.open)
        await cluster.pass(1000)
        for (const seen of all) same(seen, { watch: ["Present", "Updated"], monitor: ["Up", "Down", "Up"] })
        await cluster.get(next, socket.close)
        await cluster.pass(1000)
        for (const { monitor, watch } of all) {
          same([watch.slice(2), monitor.slice(3)], [["Unregistered"], ["final Down"]])
        }
      })

      it("passes the calls that have not begun on to the new connection", async () => {
        const cluster = await startGateways({ backend })
        const handlers = { Who: () => Effect.succeed("old"), Label: () => Effect.never }
        await cluster.get("a", (devices) => Scope.provide(devices.adopt("d", Device, handlers), Scope.makeUnsafe()))
        const begun = cluster.begin("c", (devices) => devices.client(Device, "d").Label({ label: "" }))
        await cluster.pass(500)
        const calls = [..."abc"].map((id) => cluster.begin(id, who("d")))
        await cluster.pass(100)
        for (
          const opening = cluster.begin(next, socketOf("d", "new", replace).open);
          !opening.exit;
          await cluster.pass(1)
        ) {
          calls.push(cluster.begin("c", who("d")))
        }
        for (const [at, call] of calls.entries()) {
          same(String(await cluster.ended(call)), String(Exit.succeed("new")), `call ${at}`)
        }
        assert.isTrue(Exit.isFailure(await cluster.ended(begun)), "a call that has begun is not repeated")
      })

      it("inherits no metadata, groups, aliases or lease", async () => {
        const cluster = await startGateways({ backend })
        const adopt = (id: string, options: object) =>
          cluster.get(id, (devices) => Scope.provide(devices.adopt("d", options), Scope.makeUnsafe()))
        await adopt("a", { metadata: "old", lease: "3 seconds" })
        await cluster.get("a", (devices) => Effect.andThen(devices.join("online", "d"), devices.alias("e", "d")))
        await adopt(next, replace)
        await cluster.pass(10_000)
        const { groups, metadata, names, ref } = Option.getOrThrow(
          await cluster.get("c", (devices) => devices.running().entry("d"))
        )
        same([ref.node, metadata, groups, names], [next, undefined, [], ["d"]])
        assert.isFalse(await cluster.get("c", (devices) => devices.exists("e")))
      })
    })

    it("gives monitors a final Down if the new connection's node dies before it has the name", async () => {
      const cluster = await startGateways({ backend })
      await cluster.get("a", socketOf("d", "old", { onLost: Effect.sync(() => cluster.world.crash("b")) }).open)
      await cluster.pass(1000)
      const seen = await observe(cluster, "c")
      cluster.begin("b", socketOf("d", "new", replace).open)
      await cluster.pass(1000)
      const call = cluster.begin("c", (devices) => devices.client(Device, "d", { timeout: 30_000 }).Who())
      await cluster.pass(20_000)
      same(seen, { watch: ["Present", "Unregistered"], monitor: ["Up", "Down", "final Down"] })
      assert.include(String(call.exit), "NotRegistered")
    })
  }
)

describe("the onLost callback of an adopted name that is lost", () => {
  it.for(
    [
      ["runs to its end after it has closed its own scope", true, 4000, "Success"],
      ["is interrupted once its scope has been closed for shutdownTimeout", true, 6000, "Failure"],
      ["has no limit while its scope is open", false, 20_000, "Success"]
    ] as const
  )(
    "is limited by shutdownTimeout only after its scope has closed: it %s",
    async ([, closesScope, takesMs, expected]) => {
      const cluster = await startGateways({ backend: "gossip" })
      const closed = Latch.makeUnsafe()
      const outcomes: Array<string> = []
      const onLost = Effect.andThen(closesScope ? closed.open : Effect.void, Effect.sleep(takesMs)).pipe(
        Effect.onExit(({ _tag }) => Effect.sync(() => void outcomes.push(_tag)))
      )
      const { close, open } = socketOf("d", "old", { onLost })
      await cluster.get("a", open)
      cluster.begin("a", () => Effect.andThen(closed.await, close))
      await cluster.get("b", socketOf("d", "new", replace).open)
      await cluster.pass(takesMs + 1000)
      same(outcomes, [expected])
    }
  )
})

// A stored state is removed only after the store has accepted the deletion, and `stop` answers only then.
import { assert, describe } from "@effect/vitest"
import { Process, SnapshotStore, Sworm, SwormError } from "@sworm/sworm"
import { Context, Effect, Exit, Layer, Ref, Schema, Scope } from "effect"
import { Rpc } from "effect/rpc"
import { isEmptyRow } from "../../../src/protocol/rules/rows.ts"
import { decodeRow } from "../../../src/protocol/wire/rows.ts"
import { memoryHarness } from "../../conformance/suite.ts"
import { itVirtual } from "../../support/virtualTime.ts"
import { harnessOn } from "./nodes.ts"
import * as EtcdMemory from "../../../adapters/etcd/memory.ts"

const Till = Process.make("Till", {
  state: Schema.Int,
  snapshot: "eachCall",
  protocol: [Rpc.make("Add", { success: Schema.Int }), Rpc.make("Close")]
})
class Tills extends Sworm.Service<Tills>()("Tills", { processes: [Till], durable: true }) {}

/** Starts nodes that can be cut off from etcd, and whose writes to the store can be made to fail. */
const setUp = Effect.fnUntraced(function* (
  backend: "etcd" | "gossip",
  stop: Effect.Effect<void> = Effect.void
) {
  const etcd = yield* EtcdMemory.make
  const harness = yield* backend === "etcd" ? harnessOn((name) => etcd.client({ name })) : memoryHarness()
  const snapshots = SnapshotStore.makeMemory()
  const cut = new Set<string>()
  const failure = Effect.fail(new SwormError.SnapshotStoreError({ detail: "away" }))
  const TillLayer = Tills.toLayer(Till, {
    init: () => Effect.succeed(0),
    handlers: { Add: (_, { state }) => Ref.updateAndGet(state, (sum) => sum + 1), Close: (_, self) => self.stop },
    stop: () => stop
  })
  const start = Effect.fnUntraced(function* (id: string) {
    const unlessCut = <A, E>(write: Effect.Effect<A, E>) =>
      Effect.suspend((): Effect.Effect<A, E | SwormError.SnapshotStoreError> => cut.has(id) ? failure : write)
    const stores = Layer.succeed(SnapshotStore.SnapshotStore)({
      ...snapshots,
      commit: (commit) => unlessCut(snapshots.commit(commit)),
      names: { ...snapshots.names, write: (records) => unlessCut(snapshots.names.write(records)) }
    })
    const node = yield* harness.start({ id, seeds: [], stores })
    const app = Tills.layer.pipe(Layer.provide(TillLayer), Layer.provide(Layer.succeedContext(node.services)))
    const tills = Context.get(yield* Layer.build(Layer.fresh(app)), Tills)
    return { tills, till: tills.client(Till, "till", { timeout: "20 seconds" }), kill: node.kill! }
  })
  const scope = yield* Scope.fork(yield* Effect.scope)
  const a = yield* Scope.provide(start("a"), scope)
  yield* a.tills.register("till", Till, {})
  yield* a.till.Add()
  return {
    a,
    start,
    leave: Scope.close(scope, Exit.void),
    hasState: Effect.map(
      snapshots.get("Tills", "till"),
      (stored) => stored !== undefined && !isEmptyRow(decodeRow(stored))
    ),
    cutOff: (isCut: boolean) =>
      Effect.andThen(
        Effect.sync(() => isCut ? cut.add("a") : cut.delete("a")),
        etcd.fault(isCut ? "unreachable" : undefined, { client: "a" })
      )
  }
})

describe.each(["etcd", "gossip"] as const)("on %s, a durable process that is being deleted", (backend) => {
  itVirtual("keeps its state if its node is lost before the deletion is stored", () =>
    Effect.gen(function* () {
      const { a, cutOff, start } = yield* setUp(backend)
      yield* cutOff(true)
      yield* Effect.forkChild(a.tills.unregister("till"))
      yield* Effect.sleep("1 second")
      yield* a.kill
      assert.strictEqual(yield* (yield* start("b")).till.Add(), 2)
    }))

  itVirtual(
    "continues with its state if an outage outlasts the deletion, and can be deleted afterwards",
    () =>
      Effect.gen(function* () {
        const { a, cutOff, hasState } = yield* setUp(backend)
        yield* cutOff(true)
        assert.strictEqual((yield* Effect.flip(a.tills.unregister("till")))._tag, "Unavailable")
        yield* cutOff(false)
        assert.strictEqual(yield* a.till.Add(), 2)
        yield* a.tills.unregister("till")
        assert.isFalse(yield* hasState)
      })
  )

  itVirtual("loses its state if its node leaves right after the deletion", () =>
    Effect.gen(function* () {
      const { a, hasState, leave } = yield* setUp(backend)
      yield* a.tills.unregister("till")
      yield* leave
      assert.isFalse(yield* hasState)
    }))

  itVirtual("loses its state if its node leaves right after a stop", () =>
    Effect.gen(function* () {
      const { a, hasState, leave } = yield* setUp(backend)
      yield* a.till.Close()
      yield* leave
      assert.isFalse(yield* hasState)
    }))

  itVirtual("does not confirm a stop that is not stored", () =>
    Effect.gen(function* () {
      const { a, cutOff } = yield* setUp(backend)
      yield* cutOff(true)
      const { reason } = yield* Effect.flip(a.till.Close())
      // On gossip, the process is still retrying its commit when the call times out.
      assert.strictEqual(reason, backend === "etcd" ? "OutcomeUnknown" : "Timeout")
      yield* cutOff(false)
    }))

  itVirtual(
    "confirms a stop while its slow `stop` hook still runs, and starts again only after the hook",
    () =>
      Effect.gen(function* () {
        let isOver = false
        const { a } = yield* setUp(backend, Effect.map(Effect.sleep("4 seconds"), () => void (isOver = true)))
        yield* a.till.Close()
        assert.isFalse(isOver)
        yield* a.tills.ensure(Till, "till", {}, { timeout: "20 seconds" }).Add()
        assert.isTrue(isOver)
      })
  )
})

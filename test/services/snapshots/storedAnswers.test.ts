// A snapshot store gets answers to messages with a key once, and always has those that belong to the stored state.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Memory, Process, SnapshotStore, Sworm, SwormError } from "@sworm/sworm"
import { KeyedAnswers } from "../../../src/protocol/rules/keyedAnswers.ts"
import { seededRandom } from "../../../src/protocol/rules/random.ts"
import { pack, unpack } from "../../../src/image/packedState.ts"
import { StoredAnswers } from "../../../src/snapshots/storedAnswers.ts"
import { itVirtual } from "../../virtualTime.ts"
import { until } from "../support.ts"

const PLACE = { sworm: "S", name: "one" }
const failed = new SwormError.SnapshotStoreError({ detail: "the node has ended" })

/** A store that fails from some operation on, as for a node that ends then. */
const ending = (store: SnapshotStore.SnapshotStore, afterOperations: number) => {
  let left = afterOperations
  const unlessEnded = <A>(work: Effect.Effect<A, SwormError.SnapshotStoreError>) =>
    Effect.suspend(() => left-- > 0 ? work : Effect.fail(failed))
  const { fenced, get, remove } = store
  return {
    get: (...place: Parameters<typeof get>) => unlessEnded(get(...place)),
    put: (...args: Parameters<SnapshotStore.FencedSnapshots["put"]>) => unlessEnded(fenced!.put(...args)),
    remove: (...place: Parameters<typeof remove>) => unlessEnded(remove(...place))
  } as const
}

describe("answers in a snapshot store", () => {
  it.effect("belong to the stored state, whenever a node ends", () =>
    Effect.gen(function* () {
      const random = seededRandom(5)
      const store = SnapshotStore.makeMemory()
      const all = new StoredAnswers(ending(store, Infinity))
      const read = Effect.gen(function* () {
        const stored = yield* store.get(PLACE.sworm, PLACE.name)
        if (stored === undefined) return { state: 0, answers: new KeyedAnswers() }
        const whole = yield* all.complete(PLACE, stored)
        assert.isDefined(whole, "a block is missing")
        const { answers, state } = unpack(whole!)
        return {
          state: state as number,
          answers: KeyedAnswers.decode(answers ?? new Uint8Array(), { nowMs: 0, wallMs: 0 })
        }
      })
      let isLong = false
      for (let copy = 1; copy <= 300; copy++) {
        // a copy of the process that lives until the store has done so much for it
        const mine = ending(store, Math.floor(random() * 40))
        const stored = new StoredAnswers(mine)
        const process = { ...PLACE }
        const writer = { epoch: copy, copy: "1/a" }
        const begun = yield* read
        const { answers } = begun
        let { state } = begun
        assert.strictEqual(answers.size, state, "each change has its answer")
        isLong ||= state > 2000
        const life = Effect.gen(function* () {
          while (true) {
            for (let count = Math.ceil(random() * 100); count > 0; count--) {
              answers.add(`order ${state}`, [0, "x".repeat(50)], { nowMs: 0, wallMs: 0 })
              state++
            }
            const isWritten = yield* stored.put(process, pack(state, answers), {
              writer,
              last: mine.get(PLACE.sworm, PLACE.name),
              write: (bytes) => mine.put(PLACE.sworm, PLACE.name, bytes, writer)
            })
            assert.isTrue(isWritten)
          }
        })
        assert.isTrue(Exit.isFailure(yield* Effect.exit(life)))
      }
      assert.isTrue(isLong)
    }))

  itVirtual("are written once, and removed with their name", () => {
    const Account = Process.make("Account", {
      state: Schema.Int,
      protocol: [
        Rpc.make("Pay", { payload: { id: Schema.Int }, primaryKey: ({ id }) => `order ${id}`, success: Schema.Int })
      ],
      snapshot: "eachCall"
    })
    class Accounts extends Sworm.Service<Accounts>()("Accounts", { processes: [Account] }) {}
    const AccountLayer = Accounts.toLayer(Account, {
      init: () => Effect.succeed(0),
      handlers: { Pay: (_, { state }) => Ref.updateAndGet(state, (n) => n + 1) }
    })
    const memory = SnapshotStore.makeMemory()
    const records = new Set<string>()
    let written = 0
    const put: SnapshotStore.SnapshotStore["put"] = (sworm, name, data) => {
      written += data.byteLength
      records.add(`${sworm}\n${name}`)
      return memory.put(sworm, name, data)
    }
    const remove: SnapshotStore.SnapshotStore["remove"] = (sworm, name) => {
      records.delete(`${sworm}\n${name}`)
      return memory.remove(sworm, name)
    }
    const Store = Layer.succeed(SnapshotStore.SnapshotStore)({ get: memory.get, put, remove })
    const cluster = <A, E>(program: Effect.Effect<A, E, Accounts>) =>
      Effect.provide(
        program,
        Layer.fresh(Accounts.layer.pipe(Layer.provide(AccountLayer), Layer.provide(Memory.layer), Layer.provide(Store)))
      )
    const CALLS = 3000
    return Effect.gen(function* () {
      yield* cluster(Effect.gen(function* () {
        const accounts = yield* Accounts
        yield* accounts.register("ada", Account, {})
        const ada = accounts.client(Account, "ada")
        for (let id = 1; id <= CALLS; id++) assert.strictEqual(yield* ada.Pay({ id }), id)
      }))
      assert.isBelow(written / CALLS, 10_000)
      assert.isAbove(records.size, 10)
      yield* cluster(Effect.gen(function* () {
        const accounts = yield* Accounts
        yield* accounts.register("ada", Account, {})
        const ada = accounts.client(Account, "ada")
        for (let id = CALLS; id > 0; id -= 7) assert.strictEqual(yield* ada.Pay({ id }), id)
        assert.strictEqual(yield* ada.Pay({ id: 0 }), CALLS + 1)
        yield* accounts.unregister("ada")
        yield* until("nothing is left", Effect.sync(() => ![...records].some((record) => record.includes("ada"))))
      }))
    })
  })
})

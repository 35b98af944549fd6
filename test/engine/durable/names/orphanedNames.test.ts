// On a strict backend, a search of the records finds the processes whose node has died before their claims were stored.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { type SnapshotStore, SwormError } from "@sworm/sworm"
import type { Simulation } from "@sworm/sworm/testing"
import { NAME, openLamps, TRIP_MS } from "./lamps.ts"

const IDS = ["a", "b", "c"]
const failure = Effect.fail(new SwormError.SnapshotStoreError({ detail: "a failed request" }))

/** Node `b` has acknowledged a call, and no other node has its claim. */
const open = async (wrap = (store: SnapshotStore.SnapshotStore) => store) => {
  const lamps = await openLamps("strict", IDS, { wrap })
  lamps.withholdClaims("b")
  await lamps.added("b")
  return lamps
}

describe("a process whose node dies before its claim is stored fails over without a message", () => {
  it("soon, even if that node was starting a thousand other processes", async () => {
    const { cluster, names, starts } = await open()
    const [record] = await cluster.get("a", () => names.read("Lamps", [NAME]))
    const unstarted = Array.from({ length: 1000 }, (_, at) => ({ ...record!, name: `${at}@b`, revision: 1 }))
    await cluster.get("a", () => names.write(unstarted))
    cluster.world.crash("b")
    await cluster.until("b is gone", () => cluster.status("a", "b") === "dead")
    await cluster.until("it runs again", () => starts.length > 1, 100 * TRIP_MS)
    assert.deepStrictEqual(starts.map(({ name }) => name), [NAME, NAME])
  })

  it.each(["get", "acquire"] as const)("if the store fails the first `%s` of the search", async (method) => {
    let failuresLeft = 0
    const fails = (called: string, name: string): boolean => called === method && name === NAME && failuresLeft-- > 0
    const { added, cluster, starts } = await open((store) => ({
      ...store,
      // A store may omit the row, which `get` then reads.
      lookUp: (...args) => Effect.map(store.lookUp(...args), (parts) => ({ ...parts, row: undefined })),
      get: (sworm, name) => Effect.suspend(() => fails("get", name) ? failure : store.get(sworm, name)),
      acquire: (request) => Effect.suspend(() => fails("acquire", request.name) ? failure : store.acquire(request))
    }))
    failuresLeft = 1
    cluster.world.crash("b")
    await cluster.until("it runs again", () => starts.length === 2)
    assert.isAtMost(failuresLeft, 0)
    assert.strictEqual(await added("c"), 2)
  })
})

it("the search after the loss of a node doesn't read the processes that other nodes are starting", async () => {
  const { add, cluster, hooks } = await openLamps("strict", IDS)
  hooks.start = () => Effect.never
  for (const id of "ac") add(id, `lamp@${id}`)
  await cluster.pass(10 * TRIP_MS)
  const requests: Array<Simulation.StoreArrival> = []
  cluster.world.stores.observe((request) => void requests.push(request))
  await cluster.leave("b")
  const search = () => requests.find(({ method }) => method === "owned")
  await cluster.until("the search has begun", () => search() !== undefined)
  await cluster.pass(10 * TRIP_MS)
  const othersName = search()!.node === "a" ? "lamp@c" : "lamp@a"
  assert.include(JSON.stringify(search()!.result), othersName)
  assert.notInclude(JSON.stringify(requests.map(({ args }) => args)), othersName)
})

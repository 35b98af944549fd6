// The stores on which a node doesn't host a sworm.
import { describe, expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { SnapshotStore, SwormError } from "@sworm/sworm"
import { EngineCluster } from "../engineCluster.ts"
import { Stage, Thing, thingsOf } from "../support.ts"

type Store = SnapshotStore.SnapshotStore

const appOf = (durable: boolean) => thingsOf(new Stage(), { durable })

describe.for(["gossip", "strict"])("a host with another database or a copy, on %s", (backend) => {
  const clusterOn = (store: (id: string) => Store) =>
    new EngineCluster(appOf(true), { store, strict: () => backend === "strict" ? {} : undefined })
  const probesIn = (store: Store) => Effect.runSync(store.range({ sworm: "", from: "sweep", to: "sweeq", limit: 9 }))

  it.for(["the same", "different"])(
    "stops hosting if the id of its store is %s, and leaves no probe",
    async (storeId) => {
      const [original, copy] = [SnapshotStore.makeMemory("the same"), SnapshotStore.makeMemory(storeId)]
      const cluster = clusterOn((id) => id === "a" ? copy : original)
      await cluster.form("b", "c")
      await cluster.pass(1000)
      cluster.start("a")
      await cluster.untilLasting(
        "only the older nodes are hosts",
        () =>
          ["a", "b", "c"].every((id) => cluster.syncedOn(id).length === 3 && cluster.candidates(id).join() === "b,c")
      )
      await cluster.get("a", (things) => things.ensure(Thing, "x@a", { start: 0 }).Add({ by: 1 }))
      expect([cluster.running(), probesIn(original), probesIn(copy)]).toEqual([["x@a on b"], [], []])
    }
  )

  it("is not confused with a database that loses one probe, or is unavailable", async () => {
    const store = SnapshotStore.makeMemory()
    const outage = Effect.fail(new SwormError.SnapshotStoreError({ detail: "away" }))
    const faults = [outage, Effect.undefined, outage, outage]
    const get: Store["get"] = (sworm, name) =>
      (name.startsWith("sweep") ? faults.shift() : undefined) ?? store.get(sworm, name)
    const cluster = clusterOn(() => ({ ...store, get }))
    await cluster.form("a", "b")
    await cluster.always("both are hosts", () => cluster.isTogether(), 30_000)
    expect([faults, probesIn(store)]).toEqual([[], []])
  })
})

describe("a host of a sworm in memory", () => {
  /** The node "durable" stores the process "x". All other nodes keep the sworm in memory. */
  const setUp = async (wrap = (store: Store): Store => store) => {
    const store = SnapshotStore.makeMemory()
    const [durable, inMemory] = [appOf(true), appOf(false)]
    const cluster = new EngineCluster((id) => id === "durable" ? durable : inMemory, {
      store: (id) => id === "durable" ? store : wrap(store)
    })
    await cluster.form("durable")
    await cluster.get("durable", (things) => things.ensure(Thing, "x", { start: 0 }).Add({ by: 1 }))
    const start = async (id: string): Promise<string> => {
      cluster.start(id)
      const node = cluster.world.nodes.get(id)!
      const outcome = () =>
        node.services === undefined ? node.machine.warnings.find((text) => text.startsWith("did not start")) : "started"
      await cluster.until("the start has ended", () => outcome() !== undefined)
      return outcome()!
    }
    return { cluster, start }
  }

  it("starts while a durable host is a member, and afterwards refuses to start", async () => {
    const { cluster, start } = await setUp()
    expect(await start("a")).toBe("started")
    await cluster.leave("durable")
    expect(await start("b")).toMatch(/such as "x".*durable: true.*sworm drop DATABASE "Things"/)
  })

  it("starts if the stored processes are deleted", async () => {
    const { cluster, start } = await setUp()
    await cluster.get("durable", (things) => things.unregister("x"))
    await cluster.leave("durable")
    expect(await start("a")).toBe("started")
  })

  it("starts while the store doesn't respond", async () => {
    const { cluster, start } = await setUp((store) => ({ ...store, firstSworm: () => Effect.never }))
    await cluster.leave("durable")
    expect(await start("a")).toBe("started")
  })

  it("reads the store once if the store has nothing of the sworm", async () => {
    const used: Array<string | symbol> = []
    const store = new Proxy(SnapshotStore.makeMemory(), {
      get: (target, member) => {
        const value = Reflect.get(target, member)
        return typeof value !== "function" ? value : (...args: Array<unknown>) => (used.push(member), value(...args))
      }
    })
    await new EngineCluster(appOf(false), { store }).form("a")
    expect(used).toEqual(["firstSworm"])
  })
})

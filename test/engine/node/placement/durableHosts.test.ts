// A running cluster gets a database by a rolling deploy, during which processes move only towards the durable hosts.
import { describe, expect, it } from "@effect/vitest"
import { Effect, Exit } from "effect"
import { Placement, SnapshotStore, SwormError } from "@sworm/sworm"
import { dropProcesses } from "../../../../src/durable/storedProcesses.ts"
import { times } from "../../../support/stubs.ts"
import { variants } from "../../../support/variants.ts"
import { Journal, JournalCluster, type JournalOptions } from "../../supervisor/journals.ts"

const NODES = ["a", "b", "c"]
const NAMES = times(12, (index) => `journal ${index}`)

type Ending = "stop" | "kill"

/** Starts a durable node. `form` would wait in vain, because the old nodes are no candidates for a new name any more. */
const join = async (cluster: JournalCluster, id: string): Promise<void> => {
  cluster.start(id)
  await cluster.until(
    "all nodes know the durable host",
    () => cluster.world.running.every((node) => cluster.candidates(node.id).includes(id))
  )
}

/** Starts three nodes that keep the journals in memory, and writes a line to each journal. */
const openInMemory = async (backend: string, inMemory: JournalOptions = { snapshot: "eachCall" }) => {
  const upgraded = new Set<string>()
  // This placement would like to move a part of the processes back to each old node.
  const shared = { placement: Placement.rendezvous, redistribution: "active" } as const
  const cluster = new JournalCluster((id) => ({ ...shared, ...upgraded.has(id) ? { durable: true } : inMemory }), {
    database: true,
    wrapDatabase: (store, id) => upgraded.has(id) ? store : undefined,
    strict: () => backend === "strict" ? { leaseTtl: 3000 } : undefined
  })
  const durableNames = new Set<string>()
  /** The processes that have started on an old node after they had started on a durable one. */
  const movedBack: Array<string> = []
  cluster.observer.onInit = (id, name) =>
    Effect.sync(() => upgraded.has(id) ? durableNames.add(name) : durableNames.has(name) && movedBack.push(name))

  const end = async (id: string, ending: Ending): Promise<void> => {
    if (ending === "stop") await cluster.leave(id)
    else cluster.world.crash(id)
  }
  const startDurable = (id: string): Promise<void> => (upgraded.add(id), join(cluster, id))
  const untilAllRun = (count: number) =>
    cluster.untilLasting("all processes run", () => cluster.running().length === count && cluster.isAgreed(), 1000)
  const readAll = async (id: string, names: ReadonlyArray<string>) => {
    const states: Record<string, ReadonlyArray<string>> = {}
    for (const name of names) states[name] = await cluster.read(id, name)
    return states
  }

  await cluster.form(...NODES)
  const lines: Record<string, ReadonlyArray<string>> = {}
  for (const name of NAMES) {
    await cluster.register("a", name)
    lines[name] = await cluster.write("a", "in memory", name)
  }
  return { cluster, end, lines, movedBack, readAll, startDurable, untilAllRun, upgraded }
}

describe.each(["gossip", "strict"])("while a cluster on %s gets a database,", (backend) => {
  const DEPLOYS: ReadonlyArray<readonly [string, Ending, JournalOptions]> = [
    ["kills of nodes with replicas", "kill", { snapshot: "eachCall" }],
    ["stops of nodes with replicas", "stop", { snapshot: "eachCall" }],
    ["stops of nodes with periodic snapshots", "stop", { snapshot: { every: "1 hour" } }],
    ["stops of nodes without snapshots", "stop", {}]
  ]

  it.each(variants(DEPLOYS))("every state reaches the database (%s)", async (_, ending, inMemory) => {
    const { cluster, end, lines, movedBack, readAll, startDurable, untilAllRun, upgraded } = await openInMemory(
      backend,
      inMemory
    )
    for (const id of NODES) {
      await end(id, ending)
      // A durable host doesn't vote, so the older of the last two hosts in memory takes the majority with it until it restarts.
      const losesMajority = backend === "gossip" && ending === "kill" && id === "b"
      if (losesMajority) await cluster.until("c has stopped its processes", () => cluster.running("c").length === 0)
      else await untilAllRun(Object.keys(lines).length)
      await startDurable(id)
      await untilAllRun(Object.keys(lines).length)
      // The other half gets no call during the whole deploy.
      for (const name of NAMES.slice(0, 6)) {
        lines[name] = [...lines[name]!, `after ${id}`]
        expect(await cluster.write("c", `after ${id}`, name)).toEqual(lines[name])
      }
      for (const name of times(4, (index) => `new ${index} after ${id}`)) {
        expect([...upgraded]).toContain((await cluster.register("c", name)).node)
        lines[name] = await cluster.write("c", "new", name)
      }
    }
    for (const id of NODES) cluster.world.crash(id)
    await startDurable("d")
    expect([await readAll("d", Object.keys(lines)), movedBack, cluster.losses]).toEqual([lines, [], []])
  })

  it.each<Ending>(["kill", "stop"])(
    "the processes of the only durable host wait for the next one after a %s",
    async (ending) => {
      const { cluster, end, lines, movedBack, readAll, startDurable, untilAllRun } = await openInMemory(backend)
      await startDurable("d")
      await untilAllRun(NAMES.length)
      const stored = NAMES.filter((name) => cluster.whereis("a", name) === "d")
      expect(stored.length).toBeGreaterThan(1)
      lines[stored[0]!] = await cluster.write("a", "stored", stored[0])

      await end("d", ending)
      const inMemory = NAMES.length - stored.length
      await cluster.always("only the other processes run", () => cluster.running().length === inMemory, 20_000)
      await startDurable("e")
      expect([await readAll("a", NAMES), movedBack, cluster.losses]).toEqual([lines, [], []])
    }
  )

  it("a move to an old node is rejected, and says why", async () => {
    const { cluster, movedBack, startDurable } = await openInMemory(backend)
    await startDurable("d")
    await cluster.register("a", "new")
    const exit = await cluster.ended(cluster.moving("new", "a", "b"))
    expect(String(exit)).toContain('it is durable, and that node keeps "Journals" in memory')
    expect([cluster.whereis("a", "new"), movedBack]).toEqual(["d", []])
  })
})

it("a durable host sends a response that it has restored from a replica only once the store has the call's change", async () => {
  let [isWritable, writes] = [true, 0]
  const away = Effect.fail(new SwormError.SnapshotStoreError({ detail: "it is away" }))
  const cluster = new JournalCluster((id) => id === "a" ? { durable: true } : { snapshot: "eachCall" }, {
    database: true,
    wrapDatabase: (store, id) =>
      id === "a" ? { ...store, commit: (commit) => isWritable ? store.commit(commit) : away } : undefined
  })
  await cluster.form("b", "c", "d")
  await cluster.register("b", "one@d")
  await join(cluster, "a")
  isWritable = false
  cluster.observer.onWrite = () => Effect.sync(() => (writes++, cluster.world.network.cut("d", "c")))
  const call = cluster.begin(
    "c",
    (journals) => journals.client(Journal, "one@d", { timeout: 30_000 }).Write({ line: "once" })
  )
  await cluster.until("its handler has run", () => writes === 1)
  await cluster.pass(50)
  cluster.world.crash("d")
  await cluster.until("the durable host runs it", () => cluster.running("a").length === 1)
  await cluster.always("the call waits", () => call.exit === undefined, 1000)
  isWritable = true
  expect([await cluster.ended(call), writes]).toEqual([Exit.succeed(["once"]), 1])
})

describe.each(["gossip", "strict"])("after the last durable host on %s has gone,", (backend) => {
  const open = (inMemory: JournalOptions = { snapshot: "eachCall" }) => {
    const [durable, withDatabase, store] = [new Set<string>(), new Set<string>(), SnapshotStore.makeMemory()]
    const cluster = new JournalCluster((id) => durable.has(id) ? { durable: true } : { ...inMemory, durable: false }, {
      store: (id) => durable.has(id) || withDatabase.has(id) ? store : undefined,
      strict: () => backend === "strict" ? { leaseTtl: 3000 } : undefined
    })
    const end = async (id: string, ending: Ending): Promise<void> => {
      if (ending === "stop") await cluster.leave(id)
      else cluster.world.crash(id)
      await cluster.pass(20_000)
    }
    const register = (id: string, name: string) => cluster.ask(id, (all) => all.register(name, Journal, { lines: [] }))
    return { cluster, durable, end, register, store, withDatabase }
  }

  it.each(["stop", "kill"] as const)("an old node that restarts leaves its processes alone (%s)", async (ending) => {
    const { cluster, durable, end, register } = open()
    await cluster.form("a", "b")
    durable.add("d")
    await join(cluster, "d")
    await cluster.register("a", "one")
    const lines = await cluster.write("a", "stored", "one")
    await end("d", ending)
    for (const id of ["a", "b"]) {
      await end(id, "kill")
      cluster.start(id)
      await cluster.pass(20_000)
    }
    expect(cluster.running()).toEqual([])
    expect(String(await register("a", "new"))).toContain("Start a node that hosts it with durable: true")
    await join(cluster, "d")
    expect(await cluster.read("a", "one")).toEqual(lines)
  })

  it.each(["stop", "kill"] as const)("a dropped process stays deleted, and its name is free (%s)", async (ending) => {
    const { cluster, durable, end, register, store, withDatabase } = open()
    durable.add("a")
    await cluster.form("a")
    await cluster.register("a", "one", ["args"])
    await end("a", ending)
    await Effect.runPromise(dropProcesses(store, "Journals"))
    withDatabase.add("b")
    cluster.start("b")
    await cluster.pass(20_000)
    expect(cluster.running()).toEqual([])
    expect(Exit.isSuccess(await register("b", "one"))).toBe(true)
    expect(await cluster.read("b", "one")).toEqual([])
  })

  it("running hosts with the database accept new names once the stored processes are dropped", async () => {
    const { cluster, durable, end, register, store, withDatabase } = open()
    durable.add("d")
    withDatabase.add("a")
    await cluster.form("a")
    await join(cluster, "d")
    await cluster.register("a", "one")
    await end("d", "stop")
    expect(String(await register("a", "new"))).toContain("sworm drop")
    await Effect.runPromise(dropProcesses(store, "Journals"))
    await cluster.pass(10_000)
    expect(Exit.isSuccess(await register("a", "new"))).toBe(true)
    expect(cluster.running()).toEqual(["new on a"])
  })
})

it("a durable host that has started a process from its args takes the state of an old node that was cut off", async () => {
  const cluster = new JournalCluster((id) => id === "d" ? { durable: true } : {}, {
    database: true,
    wrapDatabase: (store, id) => id === "d" ? store : undefined
  })
  await cluster.form("a", "b")
  await cluster.register("a", "one@d")
  const lines = await cluster.write("a", "in memory", "one@d")
  const holder = cluster.whereis("a", "one@d")!
  await join(cluster, "d")
  await cluster.part([holder], ["a", "b", "d"].filter((id) => id !== holder))
  await cluster.until("it runs twice", () => cluster.running().length === 2)
  cluster.world.network.heal()
  await cluster.untilLasting("one instance is left", () => cluster.running().join() === "one@d on d")
  cluster.world.crash("d")
  await join(cluster, "d")
  expect(await cluster.read("d", "one@d")).toEqual(lines)
})

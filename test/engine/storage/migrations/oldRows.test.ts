// A cluster on the rows of the first four builds loses no state, and brings no deleted process back.
import { describe, expect, it } from "@effect/vitest"
import { type Context, Effect, Layer, Ref, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { Index, type NameStore, Process, type SnapshotStore, Sworm } from "@sworm/sworm"
import { decodeRow, encodeRow } from "../../../../src/protocol/wire/rows.ts"
import { variants } from "../../../support/variants.ts"
import { EngineCluster } from "../../engineCluster.ts"
import { bytesOf, type OldName, oldRows } from "./oldRows.ts"

const Lines = Schema.Array(Schema.String)
const storeKinds = ["transactions", "conditional writes", "plain writes"] as const

interface Stores {
  readonly snapshots: SnapshotStore.SnapshotStore
  readonly names: NameStore.NameStore
}

interface Setup {
  readonly kind?: typeof storeKinds[number]
  readonly names?: "durable" | "memory"
  readonly isPeriodic?: boolean
  readonly isIndexed?: boolean
}

const store = ({ names, snapshots }: Stores, name: string, { record, row, writer }: OldName) =>
  Effect.all([
    (writer && snapshots.fenced?.put("Bank", name, bytesOf(row), writer)) ?? snapshots.put("Bank", name, bytesOf(row)),
    names.write(
      record === undefined ? [] : [{
        ...{ sworm: "Bank", name, revision: 1, aliases: [], groups: [], dueMs: undefined },
        ...{ data: bytesOf(record.data), endedMs: record.endedMs }
      }]
    )
  ])

/** Starts one node on stores that have these names. */
const open = async (old: Readonly<Record<string, OldName>>, setup: Setup = {}) => {
  const { isIndexed = false, isPeriodic = false, kind = "transactions", names = "durable" } = setup
  const Account = Process.make("Account", {
    args: { init: Lines },
    state: Lines,
    protocol: [Rpc.make("Do", { payload: { steps: Lines }, success: Lines })],
    snapshot: isPeriodic ? { every: "1 hour" } : "eachCall"
  })
  const byCount = isIndexed ? Index.of(Account, "byCount", (lines) => [lines.length]) : undefined
  class Bank extends Sworm.Service<Bank>()("Bank", { processes: [Account], names }) {}
  const accounts = Bank.toLayer(Account, {
    init: () => Effect.succeed([]),
    handlers: { Do: ({ steps }, { state }) => Ref.updateAndGet(state, (lines) => [...lines, ...steps]) }
  })
  let stores: Stores
  const unstored = Object.entries(old)
  const fill = Effect.suspend(() => Effect.forEach(unstored.splice(0), (entry) => store(stores, ...entry)))
  const layer = Bank.layer.pipe(Layer.provide(accounts), Layer.provide(Layer.effectDiscard(Effect.orDie(fill))))
  const cluster = new EngineCluster<Bank, Context.Service.Shape<typeof Bank>>({ service: Bank, layer }, {
    database: true,
    stores: ({ names, snapshots }) => {
      const fenced = kind === "plain writes" ? undefined : snapshots.fenced
      return stores = { names, snapshots: kind === "transactions" ? snapshots : { ...snapshots, fenced } }
    }
  })
  await cluster.form("a")
  return {
    add: (name: string, ...steps: Array<string>) =>
      cluster.get("a", (bank) => bank.ensure(Account, name, { init: [] }).Do({ steps })),
    register: (name: string) => cluster.get("a", (bank) => bank.register(name, Account, { init: [] })),
    unregister: async (name: string) => {
      await cluster.get("a", (bank) => bank.unregister(name))
      await cluster.pass(1000)
    },
    storedText: async (name: string) =>
      new TextDecoder().decode(await cluster.get("a", () => stores.snapshots.get("Bank", name))),
    awaitIndex: () =>
      cluster.get("a", (bank) =>
        Stream.runDrain(Index.find(Bank, byCount!)).pipe(
          Effect.delay(100),
          Effect.eventually,
          Effect.provideService(Bank, bank)
        )),
    crash: async () => {
      cluster.world.crash("a")
      await cluster.pass(100)
      await cluster.form("a")
    }
  }
}

/** Gives each row the head that an index build of 0.2.0 to 0.7.0 has added. */
const amended = (old: Readonly<Record<string, OldName>>): Record<string, OldName> =>
  Object.fromEntries(
    Object.entries(old).map(([name, stored]) => {
      const row = decodeRow(bytesOf(stored.row))
      const head = { ...row.head, version: row.epoch + 1, id: `${row.takenMs}/${row.epoch}/${row.holder}.1+x` }
      const writer = { epoch: head.version, copy: head.id }
      return [name, { ...stored, row: btoa(String.fromCharCode(...encodeRow(row, head))), writer }]
    })
  )

const withDurableNames = [
  ["7371b6d", oldRows["7371b6d"]],
  ["9e2a6c6", oldRows["9e2a6c6"]],
  ["9e2a6c6 after an index build", amended(oldRows["9e2a6c6"])]
] as const

describe.each(variants(storeKinds))("on a store with %s", (kind) => {
  describe.each(Object.entries(oldRows))("a state of %s", (_, old) => {
    it.each(["durable", "memory"] as const)("is continued, and then deleted (names: %s)", async (names) => {
      const bank = await open(old, { kind, names })
      expect(await bank.add("kept", "new")).toEqual(["kept line", "new"])
      await bank.crash()
      expect(await bank.add("kept")).toEqual(["kept line", "new"])
      await bank.unregister("kept")
      await bank.crash()
      expect(await bank.add("kept")).toEqual([])
    })
  })

  describe.each(withDurableNames)("with the rows of %s", (_, old) => {
    it("a name that was registered again has its later state", async () => {
      expect(await (await open(old, { kind })).add("again")).toEqual(["again line"])
    })

    it("the deletion of a sleeping process erases its row", async () => {
      const bank = await open(old, { kind })
      await bank.unregister("kept")
      expect(await bank.storedText("kept")).not.toContain("kept line")
    })

    it.each([false, true])(
      "a failed erasure is finished by the next registration (periodic: %s)",
      async (isPeriodic) => {
        const bank = await open(old, { kind, isPeriodic })
        expect(await bank.storedText("unerased")).toContain("secret line")
        await bank.register("unerased")
        expect(await bank.storedText("unerased")).not.toContain("secret line")
        await bank.crash()
        expect(await bank.add("unerased")).toEqual([])
      }
    )
  })
})

describe.each(withDurableNames)("with the rows of %s", (_, old) => {
  it("an index build neither loses a state nor revives a deleted process", async () => {
    const bank = await open(old, { isIndexed: true })
    await bank.awaitIndex()
    await bank.crash()
    expect([await bank.add("kept"), await bank.add("unerased")]).toEqual([["kept line"], []])
  })

  it("a record from a time with durable names deletes nothing once the names are in memory", async () => {
    const bank = await open(old, { names: "memory" })
    expect(await bank.add("unerased")).toEqual(["secret line"])
  })

  it("a damaged record keeps the row untouched, and matters only if the names are durable", async () => {
    const damaged = { kept: { ...old["kept"]!, record: { data: btoa("damaged") } } }
    const bank = await open(damaged)
    await expect(bank.add("kept", "new")).rejects.toThrow()
    expect(await bank.storedText("kept")).toContain("kept line")
    expect(await (await open(damaged, { names: "memory" })).add("kept")).toEqual(["kept line"])
  })
})

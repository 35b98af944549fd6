// A cluster on the rows of the first four builds loses no state, and brings no deleted process back.
import { describe, expect, it } from "@effect/vitest"
import { type Context, Effect, Layer, Ref, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { Index, Process, type SnapshotStore, Sworm } from "@sworm/sworm"
import { decodeRow, encodeRow } from "../../../../src/protocol/wire/rows.ts"
import { EngineCluster } from "../../engineCluster.ts"
import { bytesOf, type OldName, oldRows } from "./oldRows.ts"

const Lines = Schema.Array(Schema.String)

const store = ({ commit, names, put }: SnapshotStore.SnapshotStore, name: string, { record, row, writer }: OldName) =>
  Effect.all([
    writer === undefined ? put("Bank", name, bytesOf(row)) : commit({
      ...{ sworm: "Bank", name, version: writer.epoch, id: writer.copy },
      ...{ over: undefined, data: bytesOf(row), items: [] }
    }),
    names.write(
      record === undefined ? [] : [{
        ...{ sworm: "Bank", name, revision: 1, aliases: [], groups: [], dueMs: undefined },
        ...{ data: bytesOf(record.data), endedMs: record.endedMs }
      }]
    )
  ])

/** Starts one node on a store that has these names. */
const open = async (old: Readonly<Record<string, OldName>>, { isIndexed = false } = {}) => {
  const Account = Process.make("Account", {
    args: { init: Lines },
    state: Lines,
    protocol: [Rpc.make("Do", { payload: { steps: Lines }, success: Lines })]
  })
  const byCount = isIndexed ? Index.of(Account, "byCount", (lines) => [lines.length]) : undefined
  class Bank extends Sworm.Service<Bank>()("Bank", { processes: [Account], durable: true }) {}
  const accounts = Bank.toLayer(Account, {
    init: () => Effect.succeed([]),
    handlers: { Do: ({ steps }, { state }) => Ref.updateAndGet(state, (lines) => [...lines, ...steps]) }
  })
  let database: SnapshotStore.SnapshotStore
  const unstored = Object.entries(old)
  const fill = Effect.suspend(() => Effect.forEach(unstored.splice(0), (entry) => store(database, ...entry)))
  const layer = Bank.layer.pipe(Layer.provide(accounts), Layer.provide(Layer.effectDiscard(Effect.orDie(fill))))
  const cluster = new EngineCluster<Bank, Context.Service.Shape<typeof Bank>>({ service: Bank, layer }, {
    database: true,
    wrapDatabase: (store) => database = store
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
      new TextDecoder().decode(await cluster.get("a", () => database.get("Bank", name))),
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

describe.each(Object.entries(oldRows))("a state of %s", (_, old) => {
  it("is continued, and then deleted", async () => {
    const bank = await open(old)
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
    expect(await (await open(old)).add("again")).toEqual(["again line"])
  })

  it("the deletion of a sleeping process erases its row", async () => {
    const bank = await open(old)
    await bank.unregister("kept")
    expect(await bank.storedText("kept")).not.toContain("kept line")
  })

  it("a failed erasure is finished by the next registration", async () => {
    const bank = await open(old)
    expect(await bank.storedText("unerased")).toContain("secret line")
    await bank.register("unerased")
    expect(await bank.storedText("unerased")).not.toContain("secret line")
    await bank.crash()
    expect(await bank.add("unerased")).toEqual([])
  })

  it("an index build neither loses a state nor revives a deleted process", async () => {
    const bank = await open(old, { isIndexed: true })
    await bank.awaitIndex()
    await bank.crash()
    expect([await bank.add("kept"), await bank.add("unerased")]).toEqual([["kept line"], []])
  })

  it("a damaged record keeps the row untouched", async () => {
    const damaged = { kept: { ...old["kept"]!, record: { data: btoa("damaged") } } }
    const bank = await open(damaged)
    await expect(bank.add("kept", "new")).rejects.toThrow()
    expect(await bank.storedText("kept")).toContain("kept line")
  })
})

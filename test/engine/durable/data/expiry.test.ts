// A row forgets expired answers and former callers, although its name sleeps most of the time.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { type Process, SnapshotStore } from "@sworm/sworm"
import { decodeRow } from "../../../../src/protocol/wire/rows.ts"
import { DedupPruner } from "../../../../src/kinds/dedupPruner.ts"
import { GROUPED, itemKeys, ONE, openDepot, plainProgram, upTo } from "./shelves.ts"

const same = assert.deepStrictEqual
const HOUR_MS = 3_600_000

const TEN_MINUTES = { ...GROUPED, rememberKeys: "10 minutes" } as const

const storedRow = SnapshotStore.SnapshotStore.use((store) => Effect.map(store.get("Shelves", ONE), (row) => row!))

/** A name with answers in its row, in blocks and in entries. The node's first sweep, ten seconds after its start, is yet to come. */
const openAnswered = async (options?: Process.TypeOptions) => {
  const program = plainProgram({ ...TEN_MINUTES, ...options })
  const depot = await openDepot(program, ["a"], { maxStateBytes: 65_536 })
  const count = Effect.flatMap(
    program.client(),
    (shelf) => Effect.forEach(upTo(40), (n) => shelf.Count({ key: `KEY ${n}`.padEnd(1000) }), { concurrency: 10 })
  )
  const requests = await depot.requests(() => depot.run(count))
  const sweepAfter = (hours: number) => {
    depot.world.nodes.get("a")!.machine.jump(hours * HOUR_MS)
    return depot.pass(11_000)
  }
  const items = async () =>
    (await depot.run(Effect.forEach(["answers", "entry", "expiry"], itemKeys))).map(({ length }) => length)
  assert.notInclude(await items(), 0)
  return { ...program, depot, count, items, requests, sweepAfter }
}

describe("remembered responses whose idempotency keys have expired", () => {
  it("are removed from the store without a wake, and all other data stays", async () => {
    const { codeOf, depot, get, items, page, requests, sweepAfter, texts, turn } = await openAnswered()
    same(requests.filter(({ args }) => String(Object(args[0]).items).includes("expiry")).length, 1)
    const code = codeOf((self) => texts.set(self, "timer", "fired"))
    await depot.run(
      turn((self) => Effect.andThen(texts.set(self, "k", "kept"), self.timers.after("Run", "4 hours", { code })))
    )
    await depot.restart()
    await sweepAfter(3)
    same([await items(), depot.names("a")], [[0, 1, 0], []])
    const row = new TextDecoder().decode(await depot.run(storedRow))
    same([row.includes("KEY"), row.includes("agenda")], [false, true])
    await sweepAfter(1)
    same([await depot.run(get()), await depot.run(turn(page))], [40, { k: "kept", timer: "fired" }])
  })

  it("are removed after a day by default", async () => {
    const { depot, items, sweepAfter } = await openAnswered({ rememberKeys: undefined })
    await sweepAfter(23)
    assert.isAbove((await items())[0]!, 0)
    await depot.restart()
    await sweepAfter(35)
    same(await items(), [0, 0, 0])
  })

  it("are kept if a later deploy has raised rememberKeys", async () => {
    const { count, depot, items, sweepAfter } = await openAnswered()
    const before = await items()
    await depot.restart(plainProgram({ ...GROUPED, rememberKeys: "1 day" }))
    await sweepAfter(20)
    same(await items(), before)
    same(Math.max(...await depot.run(count)), 40)
  })

  it("are removed from the row of a running process, which continues", async () => {
    const { depot, get, items, set, sweepAfter } = await openAnswered({ rememberKeys: "5 seconds" })
    await sweepAfter(3)
    same([await items(), depot.names("a")], [[0, 0, 0], [ONE]])
    await depot.run(set(41))
    await depot.restart()
    same([await depot.run(get()), depot.warnings()], [41, ""])
  })

  it("are removed by a write that never overwrites a later turn", async () => {
    const { depot, get, set, sweepAfter } = await openAnswered()
    const { stores } = depot.world
    // the answer to the sweeper's read is overtaken by a turn
    const stop = stores.observe(({ args, method }) => {
      if (method === "range" && Object(args[0]).from.startsWith("expiry")) {
        stores.change({ delay: { minMs: 400, maxMs: 400 } })
      }
      if (method !== "get" || args[1] !== ONE) return
      stop()
      stores.heal()
      depot.fork(set(41))
    })
    const commits = (await depot.requests(() => sweepAfter(3))).filter(({ method }) => method === "commit")
    same(commits.map(({ result }) => result), [true, false])
    await depot.restart()
    same(await depot.run(get()), 41)
  })
})

describe("the deduplication record of a former caller", () => {
  it("is removed from the row when the process wakes an hour later", async () => {
    const program = plainProgram()
    const depot = await openDepot(program, ["a", "b"])
    const entries = async () => (decodeRow(await depot.run(storedRow)).handled as Array<unknown>).flat().length
    await depot.run(program.set(1), "b")
    assert.isAbove(await entries(), 0)
    await depot.restart()
    depot.world.nodes.get("a")!.machine.jump(HOUR_MS)
    await depot.run(program.set(2))
    same(await entries(), 0)
  })

  /** Returns a function that counts the calls, casts and floors which a node takes from a snapshot. Times are in minutes. */
  const readerWith = (statuses: Record<string, string>) => {
    let nowMs = 0
    const members = {
      member: (id: string) => statuses[id] && { status: statuses[id] },
      isGone: () => statuses["caller"] !== "alive"
    }
    const callers = new DedupPruner({ members: members as never, nowMs: () => nowMs, wallMs: () => 0 })
    return ({ age = 0, at = 0, number = 1, timeout = 0 }) => {
      nowMs = at * 60_000
      const handled = [[["1/caller", number, timeout * 60_000, [0]]], [["1/caller", number, 1]], [["1/caller", number]]]
      return Object.values(callers.tableOf({ handled, holder: "1/holder", takenMs: -age * 60_000 })).flat().length
    }
  }

  it("is kept for ten minutes after the deadline of the call", () => {
    same([{ age: 9 }, { age: 11 }, { age: 11, timeout: 5 }].map(readerWith({})), [3, 0, 1])
  })

  it("is dropped even if the process wakes often, unless the caller calls again", () => {
    same([{}, { at: 6 }, { at: 12 }, { at: 18, number: 2 }].map(readerWith({ caller: "dead" })), [3, 3, 0, 3])
  })

  it("doesn't expire by the wall clock in a failover or a partition, or while the caller's node is a member", () => {
    for (const node of ["caller", "holder"]) same(readerWith({ [node]: "dead" })({ age: 60 }), 3)
    same([{ age: 60 }, { at: 60 }].map(readerWith({ caller: "alive" })), [3, 3])
  })
})

// A rejected write closes a durable instance, unless the instance lacks nothing that the store has.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit } from "effect"
import { SnapshotStore, SwormError } from "@sworm/sworm"
import { OTHER_INSTANCE_IDLE_MS } from "../../../../src/durable/restore/contestedRows.ts"
import { decodeDurableName, encodeDurableName } from "../../../../src/protocol/rules/durableNames.ts"
import type { ProcessRow } from "../../../../src/protocol/rules/rows.ts"
import { decodeRow, encodeRow } from "../../../../src/protocol/wire/rows.ts"
import { variants } from "../../../support/variants.ts"
import { Journal, JournalCluster, type JournalOptions, NAME } from "../../supervisor/journals.ts"

const same = assert.deepStrictEqual
const SWORM = "Journals"

/** Starts "a" and "b", and a durable journal on "a" that has the line "first". */
const open = async (backend: string, options: JournalOptions = {}) => {
  const memory = SnapshotStore.makeMemory()
  const faults = { lostResponses: 0, refusesCommitsOf: "" }
  const failure = Effect.fail(new SwormError.SnapshotStoreError({ detail: "the connection broke" }))
  const store = (node: string): SnapshotStore.SnapshotStore => ({
    ...memory,
    get: (sworm, name) => Effect.tap(memory.get(sworm, name), Effect.sleep(20)),
    commit: (commit) =>
      Effect.delay(
        Effect.suspend(() => {
          if (faults.refusesCommitsOf === node) return failure
          return faults.lostResponses-- > 0 ? Effect.andThen(memory.commit(commit), failure) : memory.commit(commit)
        }),
        20
      )
  })
  const strict = () => backend === "strict" ? {} : undefined
  const cluster = new JournalCluster({ durable: true, ...options }, { store, strict })
  /** The nodes on which the journal has started, in order. */
  const starts: Array<string> = []
  cluster.observer.onInit = (node, name) => Effect.sync(() => name === NAME && starts.push(node))
  await cluster.open("a", "b")
  await cluster.write("a", "first")
  await cluster.pass(100)

  const rowOf = (name = NAME): ProcessRow => decodeRow(Effect.runSync(memory.get(SWORM, name))!)
  const replaceRow = (row: ProcessRow): void => {
    const { id, version } = row.head
    const commit = { sworm: SWORM, name: NAME, version, id, over: undefined, data: encodeRow(row, row.head), items: [] }
    assert.isTrue(Effect.runSync(Effect.andThen(memory.remove(SWORM, NAME), memory.commit(commit))))
  }
  /** Adds the line "foreign" to the row, as the late commit of a lost instance does. */
  const commitElsewhere = async (): Promise<void> => {
    await cluster.register("a", "donor@a", ["first"])
    await cluster.write("a", "foreign", "donor@a")
    const row = rowOf()
    const head = { ...row.head, id: "other.1", version: row.head.version + 1 }
    replaceRow({ ...row, state: rowOf("donor@a").state, head })
  }
  /** Returns the journal's lines after a line was added, or the reason why the call has failed. */
  const beginWrite = (node: string, line: string) =>
    cluster.beginCall(node, (journal) => Effect.catch(journal.Write({ line }), ({ reason }) => Effect.succeed(reason)))
  const tryWrite = async (node: string, line: string) => {
    const exit = await cluster.ended(beginWrite(node, line))
    return Exit.isSuccess(exit) ? exit.value : assert.fail(String(exit.cause))
  }
  const afterLossOfAllNodes = async (): Promise<ReadonlyArray<string>> => {
    for (const { id } of [...cluster.world.running]) cluster.world.crash(id)
    cluster.world.network.heal()
    await cluster.form("a", "b")
    return await cluster.read("a")
  }
  return {
    afterLossOfAllNodes,
    beginWrite,
    cluster,
    commitElsewhere,
    faults,
    memory,
    replaceRow,
    rowOf,
    starts,
    tryWrite
  }
}

describe.each(variants(["strict", "gossip"]))("on the %s backend", (backend) => {
  it.each(["a", "b"])(
    "a rejected commit restarts the process from its row, which then handles the queued calls of %s",
    async (caller) => {
      const { afterLossOfAllNodes, beginWrite, cluster, commitElsewhere, starts } = await open(backend)
      await commitElsewhere()
      const epoch = cluster.epoch("a", NAME)!
      const calls = ["rejected", "queued", "last"].map((line) => beginWrite(caller, line))
      for (const call of calls) await cluster.ended(call)
      const lines = ["first", "foreign", "queued", "last"]
      same(calls.map(({ exit }) => exit), ["OutcomeUnknown" as const, lines.slice(0, 3), lines].map(Exit.succeed))
      same([starts, cluster.losses], [["a", "a"], []])
      assert.isAbove(cluster.epoch("a", NAME)!, epoch)
      same(await afterLossOfAllNodes(), lines)
    }
  )

  it("a rejected commit acknowledges none of the turns that wait with groupCommit", async () => {
    const { beginWrite, cluster, commitElsewhere } = await open(backend, {
      snapshot: { every: "call", groupCommit: true }
    })
    await commitElsewhere()
    const calls = ["one", "two", "three"].map((line) => beginWrite("a", line))
    for (const call of calls) same(await cluster.ended(call), Exit.succeed("OutcomeUnknown" as const))
    same(await cluster.read("b"), ["first", "foreign"])
  })

  it("the target of a move doesn't overwrite a commit that its source has missed", async () => {
    const { cluster, commitElsewhere } = await open(backend)
    await commitElsewhere()
    same((await cluster.ended(cluster.moving(NAME, "b", "a")))._tag, "Success")
    await cluster.pass(1000)
    same(await cluster.write("b", "last"), ["first", "foreign", "last"])
  })

  it("a process restarts again after a second rejected commit", async () => {
    const { cluster, commitElsewhere, replaceRow, rowOf, starts, tryWrite } = await open(backend)
    const firstRow = rowOf()
    await commitElsewhere()
    same(await tryWrite("a", "rejected"), "OutcomeUnknown")
    await cluster.write("a", "between")
    const row = rowOf()
    replaceRow({ ...row, state: firstRow.state, head: { ...row.head, id: "other.2", version: row.head.version + 1 } })
    same([await tryWrite("a", "rejected"), await tryWrite("a", "last")], ["OutcomeUnknown", ["first", "last"]])
    same(starts, ["a", "a", "a"])
  })

  it("an instance continues if the row is its own commit, whose response was lost", async () => {
    const { afterLossOfAllNodes, faults, starts, tryWrite } = await open(backend)
    faults.lostResponses = 1
    same([await tryWrite("a", "second"), starts], [["first", "second"], ["a"]])
    assert.isBelow(faults.lostResponses, 0)
    same(await afterLossOfAllNodes(), ["first", "second"])
  })

  it.each(["its last commit", "its row"])(
    "an instance stores its state again if the store has lost %s",
    async (what) => {
      const { afterLossOfAllNodes, cluster, memory, replaceRow, rowOf, starts, tryWrite } = await open(backend)
      const earlier = rowOf()
      await cluster.write("a", "lost")
      if (what === "its row") Effect.runSync(memory.remove(SWORM, NAME))
      else replaceRow(earlier)
      same([await tryWrite("a", "last"), starts], [["first", "lost", "last"], ["a"]])
      if (what !== "its row") assert.include(cluster.warningsOn("a"), "has lost writes")
      same(await afterLossOfAllNodes(), ["first", "lost", "last"])
    }
  )

  it("a rejected record restarts the process from its row, above the record's epoch", async () => {
    const { cluster, memory: { names }, starts } = await open(backend)
    const [stored] = Effect.runSync(names.read(SWORM, [NAME]))
    const record = decodeDurableName(stored!.data)
    const epoch = record.epoch + 1000
    const data = encodeDurableName({ ...record, epoch, holder: "1/lost", claim: { ...record.claim!, epoch } })
    same(Effect.runSync(names.write([{ ...stored!, data, revision: stored!.revision + 1 }])), [true])
    await cluster.get("a", (journals) => journals.join("group", NAME))
    await cluster.until("it has restarted", () => starts.length === 2)
    same(await cluster.write("b", "last"), ["first", "last"])
    assert.isAbove(cluster.epoch("a", NAME)!, epoch)
    await cluster.pass(10_000)
    same([starts.length, (await cluster.entry("a")).groups], [2, ["group"]])
    same(Effect.runSync(names.read(SWORM, [NAME]))[0]!.groups, ["group"])
  })

  it.each(["reaches the store", "is pending"])(
    "a change of metadata, groups and aliases that %s survives a rejected commit",
    async (when) => {
      const { afterLossOfAllNodes, cluster, commitElsewhere, faults, starts, tryWrite } = await open(backend)
      await commitElsewhere()
      if (when === "is pending") faults.refusesCommitsOf = "a"
      const results = await cluster.get(
        "b",
        (all) =>
          Effect.all([all.setMetadata(NAME, "new"), all.join("group", NAME), all.alias("alias", NAME)], {
            concurrency: 3,
            mode: "result"
          })
      )
      same(
        results.map(({ _tag }) => _tag),
        Array(3).fill(when === "is pending" && backend === "gossip" ? "Failure" : "Success")
      )
      faults.refusesCommitsOf = ""
      await tryWrite("a", "maybe")
      await cluster.until("it has restarted", () => starts.length === 2 && cluster.running("a").length === 2)
      const details = { metadata: "new", groups: ["group"], names: [NAME, "alias"] }
      assert.deepInclude(await cluster.entry("a"), details)
      await cluster.pass(1000)
      assert.includeOrderedMembers([...await afterLossOfAllNodes()], ["first", "foreign"])
      assert.deepInclude(await cluster.entry("a"), details)
    }
  )
})

describe("in a network partition", () => {
  /** "b" has taken the journal over at a higher epoch, and has rejected the first commit of "a". */
  const contest = async () => {
    const opened = await open("gossip")
    await opened.cluster.split(["a"], ["b"])
    await opened.cluster.write("b", "taken")
    same(await opened.tryWrite("a", "rejected"), "OutcomeUnknown")
    return opened
  }

  it("the sides don't take the process from each other with every call", async () => {
    const { beginWrite, cluster, starts } = await contest()
    const [lines, waitingCalls] = [["first", "taken"], [] as Array<ReturnType<typeof beginWrite>>]
    for (let second = 0; second < 3 * OTHER_INSTANCE_IDLE_MS / 1000; second += 3) {
      waitingCalls.push(beginWrite("a", "waiting"))
      lines.push(`${second}`)
      same(await cluster.write("b", `${second}`), lines)
      await cluster.pass(3000)
    }
    same([starts, cluster.running()], [["a", "b"], [`${NAME} on b`]])
    assert.isDefined(waitingCalls[0]!.exit)
    assert.notInclude(JSON.stringify(waitingCalls.map(({ exit }) => exit)), "first")
  })

  it("the waiting side doesn't respond from its outdated state, and says what it waits for", async () => {
    const { cluster } = await contest()
    const error = await cluster.call("a", (journal) => Effect.flip(journal.Read()))
    assert.isFalse(error.mayHaveRun)
    assert.include(error.message, `it runs on "b"`)
  })

  it.each(["idle", "lost"])("the waiting side continues from the row once the other is %s", async (fate) => {
    const { afterLossOfAllNodes, cluster } = await contest()
    await cluster.write("b", "last of b")
    if (fate === "lost") cluster.world.crash("b")
    const waitedMs = await cluster.until("a runs it", () => cluster.running("a").length === 1)
    assert.closeTo(waitedMs, OTHER_INSTANCE_IDLE_MS + 1000, 1500)
    const lines = ["first", "taken", "last of b", "of a"]
    same(await cluster.write("a", "of a"), lines)
    same(await afterLossOfAllNodes(), lines)
  })

  it("a side that has been idle loses the process, and no acknowledged change, when it writes again", async () => {
    const { cluster, tryWrite } = await contest()
    await cluster.until("a runs it", () => cluster.running("a").length === 1)
    await cluster.write("a", "of a")
    same(await tryWrite("b", "rejected"), "OutcomeUnknown")
    await cluster.reunite()
    same([await cluster.write("b", "last"), cluster.losses], [["first", "taken", "of a", "last"], []])
  })

  it.each(["a", "c"])(
    "renewals on the waiting side (by %s) keep the lease of a process that the other side keeps busy",
    async (renewer) => {
      const { cluster } = await open("gossip")
      const [name, leaseMs] = ["leased@a", 3000]
      await cluster.form("c")
      await cluster.get("a", (all) => all.register(name, Journal, { lines: [] }, { lease: leaseMs }))
      await cluster.write("a", "first", name)
      const renewals = cluster.begin(
        renewer,
        (all) => Effect.repeat(Effect.delay(all.renew(name), 1000), { times: 19 })
      )
      cluster.world.network.partition(["a", "c"], ["b"])
      await cluster.until("b has taken it over", () => cluster.whereis("b", name) === "b")
      const isRenewed = () => renewals.exit === undefined
      cluster.beginCall("b", (journal) => Effect.repeat(journal.Write({ line: "busy" }), { while: isRenewed }), name)
      same(await cluster.ended(renewals), Exit.void)
      same([cluster.whereis("b", name), cluster.whereis("a", name)], ["b", undefined])
      assert.isAbove((await cluster.read("b", name)).length, 100)
      await cluster.until("it has expired", () => !cluster.isRegistered("b", name), 3 * leaseMs)
    }
  )

  it("the waiting side reaches the process as soon as the partition heals", async () => {
    const { cluster, starts } = await contest()
    await cluster.heal()
    same([await cluster.write("a", "last"), starts], [["first", "taken", "last"], ["a", "b"]])
  })
})

// A node of 7371b6d would erase pending sends, so it never runs a process that has sends or senders.
import { afterAll, assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { join } from "node:path"
import type { Finding } from "../../adapters/observe/finding.ts"
import { same, seeEachOther, start, survivors, type TestNode, timeout_ms, waitUntil } from "../cluster/harness.ts"
import { needing } from "../support/needs.ts"
import { withPostgres } from "../postgres/servers.ts"
import { becomes, failureOf, makeDatabase, type Setup } from "./banks.ts"
import type { Commands } from "./payer.ts"
import { type Release, sourcesOf, unpack } from "./version.ts"

type Payer = TestNode<Commands>

const sources = sourcesOf("payer.ts", "payers.ts", "commands.ts")

const placeOf = (node: Payer, name: string) => Effect.map(node.ask("explain", { name }), ({ node }) => node)

/** Waits until a finding of the node's doctor has these words. */
const doctorSays = (node: Payer, words: RegExp) =>
  Effect.flatMap(node.ask("shown", undefined), (address) =>
    waitUntil(
      `the doctor says ${words}`,
      Effect.promise(async () => {
        const found = await (await fetch(`http://${address}/doctor`)).json() as ReadonlyArray<Finding>
        return found.some(({ of, text }) => of !== "log" && words.test(text))
      })
    ))

/** The name is registered, and the released node neither runs it nor registers it anew. */
const waits = (old: Payer, name: string) =>
  Effect.gen(function* () {
    assert.strictEqual(yield* failureOf(old.ask("read", { name, withinMs: 2000 })), "Timeout")
    assert.deepStrictEqual(yield* old.ask("explain", { name }), { status: "waiting", node: null })
  })

/** The released nodes have the first ids, so placement prefers them for each account. */
const upgradeAndGoBack = (release: Release, setup: Setup) =>
  Effect.gen(function* () {
    const database = yield* makeDatabase(setup)
    const begin = Effect.fnUntraced(function* (version: Release | "today", id: string, ...others: Array<Payer>) {
      const folder = version === "today" ? unpack(sources).today : unpack(sources, version).released
      const seeds = setup === "sqlite" ? others.map((other) => other.address()) : []
      const node = yield* start(same, { id, join: seeds, ...database }, { program: join(folder, "payer.ts") })
      yield* seeEachOther([node, ...others as unknown as Array<TestNode>])
      return node as unknown as Payer
    })
    const old = yield* begin(release, "a")
    const today = yield* begin("today", "x", old)
    for (const name of ["ada", "bo", "idle"]) yield* today.ask("open", { name })
    yield* doctorSays(today, /is safe now: no process of "Bank"/)

    // a send to the released node waits
    for (const name of ["ada", "idle"]) yield* today.ask("move", { name, to: "x" })
    yield* today.ask("pay", { name: "ada", to: "bo", cents: 7 })
    yield* doctorSays(today, /is not safe now: "ada" of "Bank" has sends/)
    yield* doctorSays(
      today,
      /^The send "Credit" of "ada" .* to "bo" .*: its receiver runs on a node of an earlier release/
    )

    // its sender is neither moved nor drained there
    const refused = yield* Effect.flip(old.ask("move", { name: "ada", to: "a" }))
    assert.match(refused.message, /it has stored sends or senders, which that node would erase/)
    const stays = yield* today.ask("drain", undefined)
    assert.match(stays.join("|"), /^it has stored sends or senders[^|]*Start a node of this release[^|]*$/)
    assert.strictEqual(yield* placeOf(today, "idle"), "a")

    // nor does it fail over there, or wake there after the loss of all nodes
    yield* today.kill
    yield* seeEachOther([old as unknown as TestNode])
    yield* waits(old, "ada")
    yield* old.kill
    const again = yield* begin(release, "b")
    assert.deepStrictEqual(yield* again.ask("read", { name: "bo" }), [])
    yield* waits(again, "ada")
    assert.strictEqual(yield* failureOf(again.ask("open", { name: "ada" })), "NameTaken")

    // it continues on a node of today, and the send arrives once its receiver is there, too
    const back = yield* begin("today", "y", again)
    assert.deepStrictEqual(yield* again.ask("read", { name: "ada" }), [-7])
    assert.deepStrictEqual(yield* again.ask("drain", undefined), [])
    yield* becomes("the send has arrived", again.ask("read", { name: "bo" }), [7])

    yield* doctorSays(back, /is safe now/)
    yield* Effect.all([again.kill, back.kill])
    const last = yield* begin(release, "c")
    const read = (name: string) => last.ask("read", { name })
    assert.deepStrictEqual([yield* read("ada"), yield* read("bo")], [[-7], [7]])
  })

describe(`a process with stored sends stays away from nodes of 7371b6d, until the doctor allows going back`, () => {
  it.live("on one SQLite store", () => upgradeAndGoBack("7371b6d", "sqlite"), timeout_ms)
  needing(withPostgres).live("on the PostgreSQL backend", () => upgradeAndGoBack("7371b6d", "backend"), timeout_ms)
})

afterAll(() => assert.deepStrictEqual(survivors(), [], "processes left behind"))

/** Replaces the nodes of a cluster one by one, under keyed calls and sends, and with suspended workflows. */
import { assert } from "@effect/vitest"
import { Effect, Fiber } from "effect"
import { waitUntil } from "../cluster/harness.ts"
import { named } from "../cluster/load.ts"
import { becomes } from "./banks.ts"
import type { Version } from "./mixed.ts"
import { type Backend, haveStatus, linesOf, makeShops, type Shop } from "./shops.ts"
import type { Release } from "./version.ts"

/** How the oldest node ends, and the version of the node that replaces it. */
type Replacement = readonly [end: "terminate" | "kill", next: Version]

const names = named("wallet", 12)
const receiverOf = (name: string): string => names[(names.indexOf(name) + 1) % names.length]!

/** Lets each wallet pay the next one, round after round. Each payment is repeated through the next caller. */
const keepPaying = Effect.fnUntraced(function* (callers: () => ReadonlyArray<Shop>) {
  /** The nodes that have executed the payments of each round. */
  const answers: Array<ReadonlyArray<string>> = []
  let isOn = true
  const pay = (round: number) =>
    Effect.forEach(names, (name) => {
      const caller = callers()[answers.length % callers().length]!
      return caller.ask("pay", { name, order: String(round), to: receiverOf(name) })
    }, { concurrency: "unbounded" })
  const fiber = yield* Effect.forkScoped(Effect.gen(function* () {
    for (let round = 0; isOn; round++) {
      answers.push(yield* pay(round))
      assert.deepStrictEqual(yield* pay(round), answers[round], "a repeated key has run again")
      // limits the load
      yield* Effect.sleep("50 millis")
    }
  }))
  return {
    /** Waits for a round that begins after now, and in which each of these nodes executes a payment. */
    reach: (nodes: ReadonlyArray<Shop>) =>
      Effect.suspend(() => {
        const from = answers.length + 1
        const isReached = () => answers.slice(from).some((round) => nodes.every(({ id }) => round.includes(id)))
        return Effect.raceFirst(waitUntil("all nodes execute payments", isReached), Fiber.join(fiber))
      }),
    /** Stops the payments. Both ends must have booked each of them once, in order. */
    end: Effect.fnUntraced(function* (reader: Shop) {
      isOn = false
      yield* Fiber.join(fiber)
      assert.deepStrictEqual(yield* pay(0), answers[0], "a key of the released version has run again")
      for (const name of names) {
        for (const [wallet, end] of [[name, ` to ${receiverOf(name)}`], [receiverOf(name), ` from ${name}`]] as const) {
          yield* becomes(
            `"${wallet}" has all payments${end}`,
            Effect.map(linesOf(reader, wallet), (lines) => lines.filter((line) => line.endsWith(end))),
            answers.map((_, round) => `${round}${end}`)
          )
        }
      }
    })
  }
})

/** Begins with two nodes of the release. */
export const replaceNodes = Effect.fnUntraced(
  function* (release: Release, backend: Backend, ...replacements: ReadonlyArray<Replacement>) {
    const start = yield* makeShops(backend)
    let older = yield* start(release, "node-0")
    let newer = yield* start(release, "node-1", { beside: [older] })
    let callers = [older, newer]
    for (const name of names) yield* older.ask("open", name)
    const payments = yield* keepPaying(() => callers)
    for (const [turn, [end, next]] of replacements.entries()) {
      const orders = named(`children ${turn}`, 3)
      const children = orders.map((id) => `deferred of ${id}`)
      for (const id of orders) yield* older.ask("order", id)
      yield* haveStatus(newer, "Suspended", ...orders, ...children)

      callers = [newer]
      yield* payments.reach([older, newer])
      assert.strictEqual((yield* older[end]).code, end === "kill" ? null : 0)
      assert.strictEqual(older.stderr(), "")
      older = newer
      newer = yield* start(next, `node-${turn + 2}`, { beside: [older] })
      callers = [older, newer]
      yield* payments.reach(callers)

      for (const id of children) yield* newer.ask("approve", id)
      yield* haveStatus(older, "Succeeded", ...orders)
      for (const id of orders) {
        const approver = Effect.map(older.ask("result", id), (result) => result?.match(/approved on ([^,]+)/)?.[1])
        yield* becomes(`"${id}" has its result`, approver, newer.id)
      }
    }
    yield* payments.end(newer)
  }
)

// Nightly only.
// The nodes of a durable cluster are replaced one by one, under keyed calls and sends, and with suspended workflows.
import { afterAll, assert, describe, it } from "@effect/vitest"
import { Effect, Fiber } from "effect"
import { fileURLToPath } from "node:url"
import { startServers, withEtcd } from "../adapters/etcd/servers.ts"
import { startServer, withPostgres } from "../adapters/postgres/servers.ts"
import { newFile } from "../adapters/setup/support.ts"
import { needing } from "../support/needs.ts"
import { same, seeEachOther, start, survivors, type TestNode, timeout_ms } from "./harness.ts"
import { named } from "./load.ts"
import type { Commands } from "./shopNode.ts"
import { becomes, waitUntil } from "./wait.ts"

type Shop = TestNode<Commands>

const program = fileURLToPath(new URL("shopNode.ts", import.meta.url))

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
      // This pause limits the load.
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
      assert.deepStrictEqual(yield* pay(0), answers[0], "a key of the first nodes has run again")
      for (const name of names) {
        for (const [wallet, end] of [[name, ` to ${receiverOf(name)}`], [receiverOf(name), ` from ${name}`]] as const) {
          yield* becomes(
            `"${wallet}" has all payments${end}`,
            Effect.map(reader.ask("lines", wallet), (lines) => lines.filter((line) => line.endsWith(end))),
            answers.map((_, round) => `${round}${end}`)
          )
        }
      }
    })
  }
})

const replacesNodes = Effect.fnUntraced(function* (backend: "gossip" | "postgres" | "etcd") {
  const database = backend === "postgres" ? (yield* startServer()).url : yield* newFile
  const etcd = backend === "etcd" ? (yield* startServers()).endpoints : undefined
  const startBeside = Effect.fnUntraced(function* (id: string, ...others: ReadonlyArray<Shop>) {
    const peers = backend === "gossip" ? others.map((other) => other.address()) : undefined
    const node = yield* start(same, { id }, { program, args: ["--setup", JSON.stringify({ database, etcd, peers })] })
    yield* seeEachOther([node, ...others as unknown as ReadonlyArray<TestNode>])
    return node as unknown as Shop
  })
  let older = yield* startBeside("node-0")
  let newer = yield* startBeside("node-1", older)
  let callers = [older, newer]
  const payments = yield* keepPaying(() => callers)
  for (const [turn, end] of (["terminate", "terminate", "kill"] as const).entries()) {
    const orders = named(`order ${turn}`, 3)
    for (const id of orders) yield* older.ask("order", id)
    for (const id of orders) yield* waitUntil(`"${id}" is suspended`, newer.ask("isSuspended", id))

    callers = [newer]
    yield* payments.reach([older, newer])
    assert.strictEqual((yield* older[end]).code, end === "kill" ? null : 0)
    assert.strictEqual(older.stderr(), "")
    older = newer
    newer = yield* startBeside(`node-${turn + 2}`, older)
    callers = [older, newer]
    yield* payments.reach(callers)
    for (const id of orders) assert.strictEqual(yield* newer.ask("approve", id), `approved on ${newer.id}`)
  }
  yield* payments.end(newer)
})

describe("[U3] a rolling deploy loses no idempotency key, send or workflow", () => {
  it.live("on gossip", () => replacesNodes("gossip"), timeout_ms)
  needing(withPostgres).live("on PostgreSQL", () => replacesNodes("postgres"), timeout_ms)
  needing(withEtcd).live("on etcd", () => replacesNodes("etcd"), timeout_ms)
})

afterAll(() => assert.deepStrictEqual(survivors(), [], "processes left behind"))

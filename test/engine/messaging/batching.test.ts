// Requests about single names that are sent together.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit } from "effect"
import {
  type BatchKinds,
  beginEachWithFirstResponse,
  type RequestWithResponse
} from "../../../src/messaging/requests/batching.ts"
import { makeRequests, NoResponse, type NoResponseReason } from "../../../src/messaging/requests/requests.ts"
import type { RequestKind } from "../../../src/messaging/requests/table.ts"
import type { Exchange } from "../../../src/messaging/requests/exchange.ts"
import { plain, type WireFormat } from "../../../src/protocol/wire/formats.ts"

const ALONE = 1
const TOGETHER = 29

interface ToDo {
  readonly name: string
  readonly bytes?: number
}

const kindOf = <Body, Reply>(number: number, encode: (body: Body) => unknown): RequestKind<Body, Reply> => ({
  number,
  body: { ...plain as WireFormat<Body>, encode },
  reply: plain as WireFormat<Reply>
})

const grouping: BatchKinds<ToDo, unknown> = {
  single: kindOf(ALONE, ({ name }) => name),
  batch: kindOf(TOGETHER, (all) => all.map(({ name }) => name)),
  bytes: ({ bytes = 0 }) => bytes
}

const namesOf = (count: number): ReadonlyArray<ToDo> => Array.from({ length: count }, (_, n) => ({ name: `${n}` }))

type Reply = (node: string, method: number, body: unknown) => Effect.Effect<unknown, NoResponse>

const echo: Reply = (_, method, body) => Effect.succeed(method === ALONE ? `${body} alone` : body)

/** Sends a request for each element; returns its result, and the requests that were sent. */
const askAll = (
  all: ReadonlyArray<ToDo>,
  reply: Reply,
  nodeOf: (toDo: ToDo) => string | undefined = () => "b"
) =>
  Effect.gen(function* () {
    const sent: Array<readonly [node: string, method: number, names: number]> = []
    const exchange: Exchange = {
      ask: (node, method, body) => {
        sent.push([node, method, Array.isArray(body) ? body.length : 1])
        return reply(node, method, body)
      },
      answer: () => {},
      abandon: () => {},
      countInFlight: () => 0
    }
    const requests = makeRequests(exchange)
    const requestOf = (body: ToDo) => {
      const node = nodeOf(body)
      return node === undefined ? undefined : { node, body, timeoutMs: 1000 }
    }
    const begin = (_: ToDo, responded?: RequestWithResponse<ToDo, unknown>): Effect.Effect<unknown, NoResponse> =>
      responded?.response ?? Exit.succeed("asked nobody")
    const exits = yield* beginEachWithFirstResponse(requests, grouping, all, requestOf, begin)
    return { exits, sent }
  })

const valuesOf = (exits: ReadonlyArray<Exit.Exit<unknown, unknown>>): ReadonlyArray<unknown> =>
  exits.map((exit) => exit._tag === "Success" ? exit.value : "failed")

describe("requests about many names", () => {
  it.effect("are batched into one per node, and each name gets its own response", () =>
    Effect.gen(function* () {
      const { exits, sent } = yield* askAll(namesOf(6), echo, ({ name }) => ["b", "c", undefined][Number(name) % 3])
      assert.deepStrictEqual(sent, [["b", TOGETHER, 2], ["c", TOGETHER, 2]])
      assert.deepStrictEqual(valuesOf(exits), ["0", "1", "asked nobody", "3", "4", "asked nobody"])
    }))

  it.effect("use the plain request for a single name", () =>
    Effect.gen(function* () {
      const { exits, sent } = yield* askAll(namesOf(1), echo)
      assert.deepStrictEqual(sent, [["b", ALONE, 1]])
      assert.deepStrictEqual(valuesOf(exits), ["0 alone"])
    }))

  it.effect("are limited in names and in bytes", () =>
    Effect.gen(function* () {
      const many = yield* askAll(namesOf(1100), echo)
      assert.deepStrictEqual(many.sent.map(([, , names]) => names), [500, 500, 100])
      const bytes = [200_000, 50_000, 50_000, 1_000_000, 1]
      const large = yield* askAll(bytes.map((bytes, n) => ({ name: `${n}`, bytes })), echo)
      assert.deepStrictEqual(large.sent.map(([, , names]) => names), [2, 1, 1, 1])
      assert.deepStrictEqual(valuesOf(large.exits), ["0", "1", "2 alone", "3 alone", "4 alone"])
    }))

  it.effect.each<NoResponseReason>(["TooLarge", "TooMuch", "Encoding"])(
    "are retried one by one if the batch had no effect: %s",
    (reason) =>
      Effect.gen(function* () {
        const { exits } = yield* askAll(
          namesOf(3),
          (node, method, body) =>
            method === ALONE ? echo(node, method, body) : Effect.fail(new NoResponse(node, "", reason))
        )
        assert.deepStrictEqual(valuesOf(exits), ["0 alone", "1 alone", "2 alone"])
      })
  )

  it.effect.each<NoResponseReason>(["Unreachable", "Died"])(
    "fail for each name if the batch may have had an effect: %s",
    (reason) =>
      Effect.gen(function* () {
        const { exits, sent } = yield* askAll(namesOf(3), (node) => Effect.fail(new NoResponse(node, "", reason)))
        assert.deepStrictEqual(exits, exits.map(() => Exit.fail(new NoResponse("b", "", reason))))
        assert.lengthOf(sent, 1)
      })
  )
})

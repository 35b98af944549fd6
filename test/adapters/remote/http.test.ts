import { expect, it } from "@effect/vitest"
import { Clock, Effect } from "effect"
import { HEARTBEAT, NOT_BEGUN_MARK } from "../../../adapters/remote/frames.ts"
import { describeResponse, makeHttpTransport } from "../../../adapters/remote/http.ts"
import type { RemoteRequest } from "../../../adapters/remote/requests.ts"
import { stub } from "../../support/stubs.ts"
import { itVirtual } from "../../support/virtualTime.ts"
import { requestOf, withoutJitter } from "./support.ts"

const DONE = '{"_tag":"Exit","exit":"done"}\n'
const CHUNK = '{"_tag":"Chunk","values":["é"]}\n'
const NOT_BEGUN = { headers: new Headers({ [NOT_BEGUN_MARK.header]: NOT_BEGUN_MARK.value }) }
const SILENCE = new Promise<never>(() => {})

type Piece = string | Uint8Array | Promise<never>

/** Returns a response whose body arrives in these pieces. */
const responseOf = (status: number, pieces: ReadonlyArray<Piece> = [], fields = {}): Promise<Response> => {
  const unread = pieces.map((piece) => typeof piece === "string" ? new TextEncoder().encode(piece) : piece)
  const reader = { read: async () => ({ value: await unread.shift() }), cancel: () => Promise.resolve() }
  const body = { getReader: () => reader, cancel: reader.cancel }
  return Promise.resolve(stub({ ok: status === 200, status, headers: new Headers(), body, ...fields }))
}

const refused = () => Promise.reject(new Error("fetch failed", { cause: { code: "ECONNREFUSED" } }))

/** Sends a request with a `connectTimeout` of one second. The times are rounded to 10 ms. */
const send = Effect.fnUntraced(function* (
  respond: (attempt: number) => Promise<Response>,
  fields: Partial<RemoteRequest> = {}
) {
  withoutJitter()
  const clock = yield* Clock.Clock
  const startMs = clock.currentTimeMillisUnsafe()
  const elapsedMs = () => Math.round((clock.currentTimeMillisUnsafe() - startMs) / 10) * 10
  const attemptsMs: Array<number> = []
  const fetch = () => respond(attemptsMs.push(elapsedMs()))
  const transport = makeHttpTransport("http://server.test", 1000, stub({ fetch }))
  const outcome = yield* Effect.catch(transport(requestOf(1, { frame: "", ...fields })), Effect.succeed)
  return { outcome, attemptsMs, endMs: elapsedMs() }
})

for (const [status, isRetried] of [[404, false], [408, true], [429, true], [499, false], [500, true]] as const) {
  itVirtual(
    `A request that has not begun is retried after the status ${status}: ${isRetried}`,
    () =>
      Effect.gen(function* () {
        const { outcome } = yield* send((n) => n === 1 ? responseOf(status, [], NOT_BEGUN) : responseOf(200, [DONE]))
        expect(outcome).toEqual(isRetried ? "done" : expect.objectContaining({ mayHaveRun: false }))
      })
  )
}

for (
  const [event, respond] of Object.entries({
    "a redirect": () => responseOf(503, [], { ...NOT_BEGUN, redirected: true }),
    "a reset": () => Promise.reject(new Error("fetch failed", { cause: { code: "ECONNRESET" } })),
    "a response that ends within a line": () => responseOf(200, [DONE.trim()]),
    "a response that isn't JSON": () => responseOf(200, ["<html>\n"])
  })
) {
  itVirtual(`After ${event}, a call may have run, and is not retried`, () =>
    Effect.gen(function* () {
      expect(yield* send(respond)).toMatchObject({ outcome: { mayHaveRun: true }, attemptsMs: [0] })
    }))
}

itVirtual(
  "The pauses between refused attempts double, and the last attempt is at the connectTimeout",
  () =>
    Effect.gen(function* () {
      expect(yield* send(refused))
        .toMatchObject({ outcome: { mayHaveRun: false }, attemptsMs: [0, 50, 150, 350, 750, 1000], endMs: 1000 })
    })
)

itVirtual(
  "Ten responses that break restart the connectTimeout of a repeatable call, and no more",
  () =>
    Effect.gen(function* () {
      expect((yield* send(() => responseOf(200), { isRepeatable: true })).attemptsMs).toHaveLength(11)
    })
)

itVirtual(
  "A stream that has delivered an element is not retried, even if it is repeatable",
  () =>
    Effect.gen(function* () {
      expect((yield* send(() => responseOf(200, [CHUNK]), { isRepeatable: true })).attemptsMs).toEqual([0])
    })
)

for (const pieceBytes of [1, 1000]) {
  itVirtual(
    `Lines and characters survive a body that arrives in pieces of ${pieceBytes} bytes`,
    () =>
      Effect.gen(function* () {
        const bytes = new TextEncoder().encode(`${HEARTBEAT}\n${CHUNK}{"_tag":"Unknown"}\n${CHUNK}${DONE}`)
        const pieces: Array<Piece> = []
        for (let at = 0; at < bytes.length; at += pieceBytes) pieces.push(bytes.slice(at, at + pieceBytes))
        const elements: Array<unknown> = []
        const onElements = (values: ReadonlyArray<unknown>) => Effect.sync(() => void elements.push(...values))
        const { outcome } = yield* send(() => responseOf(200, pieces), { onElements })
        expect([outcome, elements]).toEqual(["done", ["é", "é"]])
      })
  )
}

for (
  const { endMs, frame = "", respond, server } of [
    { server: "has sent a heartbeat", respond: () => responseOf(200, [`${HEARTBEAT}\n`, SILENCE]), endMs: 15_000 },
    { server: "doesn't respond", respond: () => SILENCE, endMs: 15_000 },
    { server: "gets 2,000 characters", respond: () => SILENCE, frame: "x".repeat(2000), endMs: 17_000 }
  ]
) {
  itVirtual(`A server that ${server} may be silent for ${endMs} ms`, () =>
    Effect.gen(function* () {
      expect(yield* send(respond, { frame })).toMatchObject({ outcome: { mayHaveRun: true }, endMs })
    }))
}

itVirtual("A reply counts although its body then hangs", () =>
  Effect.gen(function* () {
    expect((yield* send(() => responseOf(200, [`${HEARTBEAT}\n${DONE}`, SILENCE]))).outcome).toBe("done")
  }))

it.effect.each([
  ["application/json", '{"error":"second","message":"first"}', " (first)"],
  ["application/json", '{"error":{},"detail":"third"}', " (third)"],
  ["text/plain", " two\n lines ", " (two lines)"],
  ["text/plain", "x".repeat(301), ` (${"x".repeat(300)})`],
  ["text/html", "<html>", ""]
])(
  "An error response is described by the start of its text or JSON (%#)",
  ([type, body, explanation]) =>
    Effect.gen(function* () {
      const headers = new Headers({ "content-type": type! })
      const response = yield* Effect.promise(() => responseOf(403, [body!], { headers }))
      expect(yield* describeResponse(response)).toBe(`the server answered with the status 403${explanation}`)
    })
)

import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { HttpServerResponse } from "effect/http"
import { respond } from "../../../adapters/internal/httpServer/response.ts"
import { Readable } from "node:stream"
import { stub } from "../../support/stubs.ts"

const send = async (
  response: HttpServerResponse.HttpServerResponse,
  { httpVersionMajor = 1, isHead = false, isLast = false } = {}
) => {
  const sent = { status: 0, headers: {} as Record<string, unknown>, chunks: [] as Array<unknown>, outcome: "open" }
  const outgoing = {
    req: { httpVersionMajor },
    stream: {},
    on: () => {},
    getHeader: (name: string) => name === "vary" ? "origin" : undefined,
    writeHead: (status: number, ...rest: Array<unknown>) => Object.assign(sent, { status, headers: rest.at(-1) }),
    write: (chunk: unknown) => sent.chunks.push(chunk),
    end: () => sent.outcome = "ended",
    destroy: () => sent.outcome = "aborted"
  }
  const body = { blocksConnection: () => false, linger: Effect.void, discard: () => {} }
  await Effect.runPromiseExit(respond(stub({ outgoing, body, isHead, isLast }), response))
  return sent
}

it.each([[4, "aborted"], [5, "ended"], [6, "aborted"]])(
  "Two characters in five bytes with a content-length of %i are %s",
  async (contentLength, outcome) => {
    for (const body of ["é€", Readable.from(["é", "€"])]) {
      expect(await send(HttpServerResponse.raw(body, { contentLength }))).toMatchObject({ outcome })
    }
  }
)

it.each([[204, undefined], [205, "0"], [304, "2"]])(
  "A response with the status %i has no body",
  async (status, length) => {
    const { chunks, headers } = await send(HttpServerResponse.raw("é", { status }))
    expect([chunks, headers["content-length"]]).toEqual([[], length])
  }
)

it("A response to HEAD releases its unread stream", async () => {
  const body = Readable.from(["a"])
  const { chunks } = await send(HttpServerResponse.raw(body), { isHead: true })
  expect([chunks, body.destroyed]).toEqual([[], true])
})

it("A response keeps a middleware's Vary, and only HTTP/1 gets the header Connection", async () => {
  const response = HttpServerResponse.empty({ headers: { vary: "accept" } })
  const vary = ["origin", "accept"]
  expect((await send(response, { isLast: true })).headers).toEqual({ vary, connection: "close" })
  expect((await send(response, { isLast: true, httpVersionMajor: 2 })).headers).toEqual({ vary })
})

it.each([[199, 500], [599, 599], [600, 500]])("The status %i is sent as %i", async (status, sent) => {
  expect((await send(HttpServerResponse.empty({ status }))).status).toBe(sent)
})

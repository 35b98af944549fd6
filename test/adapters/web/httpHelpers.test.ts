import { expect, it } from "@effect/vitest"
import { callerHeaders, isJson } from "../../../adapters/web/httpHelpers.ts"

it.each([
  ["application/json", true],
  ["Application/JSON ; charset=utf-8", true],
  ["text/plain; application/json", false],
  ["application/json-seq", false],
  [undefined, false]
])("The content type %s is JSON: %s", (type, expected) => expect(isJson({ "content-type": type })).toBe(expected))

it("Processes receive all headers except those of the connection and the body", () => {
  const kept = ["authorization", "cookie", "tenant", "date"]
  const dropped = ["accept", "accept-encoding", "connection", "content-length", "sec-websocket-key", "te", "upgrade"]
  const headers = Object.fromEntries([...kept, ...dropped].map((name) => [name, ""]))
  expect(Object.keys(callerHeaders({ ...headers, absent: undefined }))).toEqual(kept)
})

import { expect, it, vi } from "@effect/vitest"
import { Effect } from "effect"
import { PacedWriter } from "../../../adapters/web/heartbeats.ts"

const accept = { _tag: "Accept", parts: true }
const x = (count: number): string => "x".repeat(count)

it.each([
  ["whole, unless the client accepts parts", { _tag: "Accept" }, x(9000), [x(9000)]],
  ["whole, if it fits into one part", accept, x(8192), [x(8192)]],
  ["in marked parts", accept, x(3 * 8192), ["<", "+", ">"].map((mark) => mark + x(8192))],
  ["without splitting a surrogate pair", accept, `${x(8191)}😀`, [`<${x(8191)}`, ">😀"]]
])("A response is sent %s", (_, features, text, parts) => {
  const written: Array<string> = []
  const writer = new PacedWriter({ write: (part: string) => Effect.sync(() => written.push(part)) } as never)
  writer.negotiateFeatures(features, {} as never)
  Effect.runSync(writer.send(text))
  expect(written).toEqual(parts)
})

it("Only the first Accept starts heartbeats", () => {
  const [writer, startHeartbeats] = [new PacedWriter({} as never), vi.fn()]
  for (const [_tag, count] of [["Ping", 0], ["Accept", 1], ["Accept", 1]] as const) {
    writer.negotiateFeatures({ _tag, heartbeats: true }, { startHeartbeats } as never)
    expect(startHeartbeats).toHaveBeenCalledTimes(count)
  }
})

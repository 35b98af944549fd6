import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { PacedWriter } from "../../../adapters/web/heartbeats.ts"

const x = (count: number): string => "x".repeat(count)

it.each([
  ["whole, if it fits into one part", x(8192), [x(8192)]],
  ["in marked parts", x(3 * 8192), ["<", "+", ">"].map((mark) => mark + x(8192))],
  ["without splitting a surrogate pair", `${x(8191)}😀`, [`<${x(8191)}`, ">😀"]]
])("A response is sent %s", (_, text, parts) => {
  const written: Array<string> = []
  const writer = new PacedWriter({ write: (part: string) => Effect.sync(() => written.push(part)) } as never)
  Effect.runSync(writer.send(text))
  expect(written).toEqual(parts)
})

import { expect, it } from "@effect/vitest"
import {
  afterPrefix,
  sortedByPrimaryKey,
  toAsciiJson,
  toBytes,
  toText,
  writtenFlagsOfRows
} from "../../../adapters/sql/nameEncoding.ts"

const row = (sworm: string, name: string) => ({ sworm: toBytes(sworm), name: toBytes(name) })

it.each(["", "a\0", "\x80", "\ufeffa", "😀", "x".repeat(65)])("the name %j survives UTF-8 and ASCII JSON", (name) => {
  expect([toText(toBytes(name)), JSON.parse(toAsciiJson(name))]).toEqual([name, name])
  expect(toAsciiJson(name)).toMatch(/^[ -~]+$/)
})

it("lone surrogates keep their own bytes", () => {
  expect([...toBytes("\udfffa\ud800")]).toEqual([0xed, 0xbf, 0xbf, 0x61, 0xed, 0xa0, 0x80])
})

it.each([[[1, 2], [1, 3]], [[1, 255], [2]], [[255], undefined], [[], undefined]])(
  "the prefix %j ends at %j",
  (prefix, end) => {
    const bytes = Uint8Array.from(prefix)
    expect([afterPrefix(bytes), [...bytes]]).toEqual([end && Uint8Array.from(end), prefix])
  }
)

it("rows are locked in the order of their sworms and names", () => {
  const rows = [row("a", "y"), row("a", "ya"), row("a", "z"), row("b", "a")]
  expect(sortedByPrimaryKey(rows.toReversed())).toEqual(rows)
})

it("written rows are recognized by their keys in hex", () => {
  expect(writtenFlagsOfRows([row("a\n", "b"), row("a", "\nb")], [{ place: "61/0a62" }])).toEqual([false, true])
})

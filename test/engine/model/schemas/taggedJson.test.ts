import { expect, it } from "@effect/vitest"
import { Option } from "effect"
import { escapeKey, parseTagged, toTaggedJson, unescapeKey } from "../../../../src/model/schemas/taggedJson.ts"

it.each<[Record<string, string>, unknown]>([
  [{ "~bigint": "5" }, 5n],
  [{ "~bytes": "AQ==" }, Uint8Array.of(1)],
  [{ "~date": "1970-01-01T00:00:00.001Z" }, new Date(1)],
  [{ "~number": "NaN" }, NaN],
  [{ "~number": "-Infinity" }, -Infinity],
  [{ "~undefined": "undefined" }, undefined]
])("%j stands for a value that JSON lacks", (json, value) => {
  expect(toTaggedJson({ list: [value, 1, null] })).toEqual({ list: [json, 1, null] })
  expect(Option.getOrThrow(parseTagged(json))).toEqual(value)
})

it.each([["~date", "~~date"], ["~~log", "~~~log"], ["~~dates", "~~dates"]])(
  "the key %s is written as %s",
  (key, escaped) => {
    expect([escapeKey(key), unescapeKey(escaped), toTaggedJson({ [key]: 1 })]).toEqual([escaped, key, { [escaped]: 1 }])
  }
)

import { expect, it } from "@effect/vitest"
import { Option, Schema } from "effect"
import { columnsOf } from "../../../adapters/projection/columns.ts"
import type { ColumnFamily } from "../../../adapters/projection/catalog.ts"

type Case = [rule: string, field: Schema.Top, value: unknown, column: ColumnFamily, parameter: unknown]
const check = (isSqlite: boolean) => (...[, field, value, column, parameter]: Case): void =>
  expect(columnsOf(Schema.Struct({ field }))!.valuesOf({ field: value }, [column], isSqlite)).toEqual([parameter])
const Strings = Schema.Array(Schema.NullOr(Schema.String))
const Mixed = Schema.Union([Schema.String, Strings])
const commonCases: ReadonlyArray<Case> = [
  ["bytes stay bytes", Schema.Uint8Array, Uint8Array.of(1), "bytes", Uint8Array.of(1)],
  ["an absent value is NULL", Schema.optional(Schema.Int), undefined, "text", null],
  ["a list is JSON", Strings, ["a"], "text", '["a"]'],
  ["a string is JSON if its field also allows lists", Mixed, "a", "text", '"a"']
]

it.each<Case>([
  ...commonCases,
  ["an option is unwrapped for a scalar column", Schema.Option(Schema.Int), Option.some(1), "other", 1],
  ["an empty option is NULL", Schema.Option(Schema.Int), Option.none(), "other", null],
  ["an option stays JSON in a JSON column", Schema.Option(Schema.Int), Option.none(), "json", '{"_tag":"None"}'],
  ["an array literal is escaped", Strings, ['a"\\', null, "NULL"], "array", '{"a\\"\\\\",NULL,"NULL"}'],
  ["arrays nest", Schema.Array(Strings), [["a"], ["b"]], "array", '{{"a"},{"b"}}'],
  ["a string may be JSON already", Schema.NullOr(Schema.String), "{}", "jsonb", "{}"],
  ["a boolean becomes JSON", Schema.Boolean, false, "json", "false"],
  ["a number keeps all digits", Schema.Finite, 0.1 + 0.2, "numeric", "0.30000000000000004"],
  ["a time loses the name of its zone", Schema.String, "12:00+01:00[Europe/Paris]", "time", "12:00+01:00"],
  ["text has no NUL or lone surrogate", Schema.String, "\0\0\ud800😀", "text", "\ufffd\ufffd\ufffd😀"],
  ["JSONB has no escapes of those", Strings, ["\0\ud800\\u0000"], "jsonb", '["\ufffd\ufffd\\\\u0000"]']
])("In PostgreSQL, %s", check(false))

it.each<Case>([
  ...commonCases,
  ["a boolean is a number", Schema.Boolean, true, "other", 1],
  ["a number is a string in a text column", Schema.Int, 5, "text", "5"]
])("In SQLite, %s", check(true))

it("Only a struct has columns", () => {
  expect([Schema.String, Schema.Record(Schema.String, Schema.Int)].map(columnsOf)).toEqual([undefined, undefined])
})

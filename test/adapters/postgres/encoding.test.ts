// The arguments and the result of the SQL function `transact`.
import { expect, it } from "vitest"
import {
  bytesOf,
  decodeTransaction,
  encodeTransaction,
  keyParam,
  keysParam
} from "../../../adapters/postgres/encoding.ts"
import { CONDITION, STEP } from "../../../adapters/postgres/tables.ts"

const byteas = (...items: ReadonlyArray<string | null>): string =>
  `{${items.map((hex) => hex === null ? "NULL" : `"\\\\x${hex}"`)}}`
const read = (key: string) => ({ range: { key } })

it("keys are encoded as UTF-8 bytes, whatever their characters", () => {
  expect(keyParam("\0é")).toBe("\\x00c3a9")
  expect(keysParam(["", '"\\', "😀"])).toBe(byteas("", "225c", "f09f9880"))
  expect(keysParam([])).toBe("{}")
})

it("a transaction is encoded as one array for each field of its conditions and steps", () => {
  expect(encodeTransaction({
    when: [
      { key: "a", createRevision: 0 },
      { key: "b", modRevision: 7 },
      { key: "c", modRevision: 8, is: "<" },
      { key: "d", value: Uint8Array.of(255) }
    ],
    then: [{ put: "a", value: "1", options: { lease: "42" } }, { deleteRange: { prefix: "b/" } }],
    otherwise: [{ deleteRange: { key: "c" } }]
  })).toEqual([
    `{${[CONDITION.created, CONDITION.changed, CONDITION.changedBefore, CONDITION.value]}}`,
    byteas("61", "62", "63", "64"),
    "{0,7,8,NULL}",
    byteas(null, null, null, "ff"),
    "{1,1,0}",
    `{${[STEP.put, STEP.deleteRange, STEP.delete]}}`,
    byteas("61", "622f", "63"),
    byteas("31", "6230", null),
    "{42,NULL,NULL}"
  ])
})

it.each([
  [{ put: "ab", value: "1" }, STEP.put],
  [{ deleteRange: { key: "ab" } }, STEP.delete],
  [{ deleteRange: { prefix: "a" } }, STEP.deleteRange]
])("only a later read of the same key in the same branch sees the write %j", (write, kind) => {
  const { readAfter, readBefore } = STEP
  expect(encodeTransaction({ then: [read("ab"), write, read("ab"), read("b")], otherwise: [read("ab")] }))
    .toContain(`{${[readBefore, kind, readAfter, readBefore, readBefore]}}`)
})

it("a result has the reads of the branch that has run", () => {
  const [key, value, revision] = ["\ufeffa", Uint8Array.of(1), 9]
  const transaction = { then: [{ put: key, value }, read(key)], otherwise: [read(key), read("missing")] }
  const decode = (changed: number, step: number) =>
    decodeTransaction(transaction, [{ step: 0, created: "9", changed }, {
      step,
      key: bytesOf(key),
      value,
      created: 2n,
      changed: "3"
    }])
  const found = { revision, kvs: [{ key, value, createRevision: 2, modRevision: 3 }] }
  expect(decode(1, 2)).toEqual({ succeeded: true, revision, results: [{ revision }, found] })
  expect(decode(0, 3)).toEqual({ succeeded: false, revision, results: [found, { revision, kvs: [] }] })
})

import { describe, expect, it } from "vitest"
import { listFindings, type ListOperation } from "./lists.ts"

const on = { client: "ann", name: "list" }

const append = (invokedAt: number, returnedAt: number, value: string, length?: number): ListOperation => ({
  ...on,
  op: "append",
  invokedAt,
  returnedAt,
  value,
  ...length !== undefined && { length }
})

/** Each letter of `values` is one value. */
const read = (invokedAt: number, returnedAt: number, values: string): ListOperation => ({
  ...on,
  op: "read",
  invokedAt,
  returnedAt,
  values: [...values]
})

describe("a history of an append-only list", () => {
  it.each([
    ["concurrent appends in either order", [
      read(0, 1, ""),
      append(2, 5, "a", 2),
      append(3, 4, "b", 1),
      read(6, 7, "ba")
    ]],
    ["an unknown append that takes effect late", [append(0, 1, "a"), append(2, 3, "b", 1), read(4, 5, "ba")]],
    ["an unknown append without an effect", [append(0, 1, "a"), read(2, 3, "")]]
  ])("may have %s", (_, history) => expect(listFindings(history)).toEqual([]))

  it.each([
    ["a lost append", [append(0, 1, "a", 1), append(2, 3, "b", 1), read(4, 5, "b")], /lost 1 of 2.*not linearizable/s],
    ["an append that an unknown one replaces", [
      append(0, 1, "a", 1),
      append(2, 3, "b"),
      append(4, 5, "c", 2),
      read(6, 7, "bc")
    ], /lost 1 of 2/],
    ["an outdated read", [append(0, 1, "a", 1), read(2, 3, ""), read(4, 5, "a")], /not linearizable/],
    [
      "appends against the order of time",
      [append(0, 1, "a", 2), append(2, 3, "b", 1), read(4, 5, "ba")],
      /not linearizable/
    ],
    ["an append that runs twice", [append(0, 1, "a", 2), read(2, 3, "aa")], /twice/],
    ["a read of a value that disappears", [
      append(0, 1, "a"),
      read(2, 3, "a"),
      append(4, 5, "b"),
      append(6, 7, "c", 2),
      read(8, 9, "bc")
    ], /no prefix/]
  ])("must not have %s", (_, history, finding) => expect(listFindings(history).join("\n")).toMatch(finding))

  it("must end with a read", () => {
    expect(() => listFindings([read(0, 1, ""), append(2, 3, "a", 1)])).toThrow("must end with a read")
  })
})

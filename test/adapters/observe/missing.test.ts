import { describe, expect, it } from "vitest"
import { MissingNodes } from "../../../adapters/observe/missingNodes.ts"

/** `a b- c. d=b`: "a" is alive, "b" is dead, "c" has left, and "d" has the address of "b". */
const members = (text: string) =>
  text.split(" ").map((one) => ({
    id: one[0]!,
    address: `${one.split("=")[1] ?? one[0]}:4100`,
    status: one.endsWith("-") ? "dead" as const : one.endsWith(".") ? "left" as const : "alive" as const
  }))

/** Missing members after each of these observations, at the given seconds. */
const looks = (first: string, ...later: ReadonlyArray<readonly [seconds: number, members: string]>) => {
  const missing = new MissingNodes(members(first))
  return later.map(([seconds, now]) => missing.update(members(now), seconds * 1000).join(""))
}

describe("a node counts as missing", () => {
  it("from its death until it returns, or another node joins in its place", () => {
    expect(looks("a b c", [1, "a b c-"], [600, "a b c-"], [601, "a b c"])).toEqual(["c", "c", ""])
    expect(looks("a b c", [1, "a b c-"], [60, "a b c- d"], [90, "a b c- d"])).toEqual(["c", "", ""])
    expect(looks("a b c", [1, "a b- c-"], [9, "a b- c- d"], [99, "a b- c- d e"])).toEqual(["bc", "c", ""])
    expect(looks("a b c", [1, "a b- c-"], [9, "a b c-"], [10, "a b c-"])).toEqual(["bc", "c", "c"])
  })

  it("unless a replacement has joined just before its death, but not long before", () => {
    expect(looks("a b c", [1, "a b c d"], [4, "a b c- d"])).toEqual(["", ""])
    expect(looks("a b c", [1, "a b c d"], [400, "a b c- d"])).toEqual(["", "c"])
    expect(looks("a b c", [1, "a b c d"], [4, "a b- c- d"])).toEqual(["", "c"])
    expect(looks("a", [1, "a b"], [2, "a b c"], [8, "a b- c"], [9, "a b- c-"])).toEqual(["", "", "b", "bc"])
  })

  it("unless another node has its address, however close their starts were", () => {
    expect(looks("a", [1, "a b"], [3, "a b d=b"], [5, "a b- d=b"])).toEqual(["", "", ""])
  })

  it("unless it has left, was evicted, or had died before this node joined", () => {
    expect(looks("a b c", [1, "a b c."], [2, "a b"])).toEqual(["", ""])
    expect(looks("a b c", [1, "a b c-"], [2, "a b"])).toEqual(["c", ""])
    expect(looks("a b c-", [1, "a b c- d-"])).toEqual([""])
  })
})

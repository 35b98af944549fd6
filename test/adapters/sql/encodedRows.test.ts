import { expect, it } from "@effect/vitest"
import { integerOrNull, keysOf } from "../../../adapters/sql/encodedRows.ts"
import { stub } from "../../support/stubs.ts"

it.each([[0, 0], [1.9, 1], [Infinity, 2 ** 53 - 1], [-Infinity, 1 - 2 ** 53], [undefined, null]])(
  "the time %s is stored as %s",
  (ms, stored) => {
    expect(integerOrNull(ms)).toEqual(stored)
  }
)

it.each([[[], [], null], [["a"], [], '[["a"],[]]'], [[], ["g"], '[[],["g"]]']])(
  "the aliases %j and groups %j are stored as %s",
  (aliases, groups, stored) => {
    expect(keysOf(stub({ aliases, groups }))).toEqual(stored)
  }
)

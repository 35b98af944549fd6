import { expect, it } from "@effect/vitest"
import { Array, Effect } from "effect"
import { findNames, type MatchPosition } from "../../../src/services/inspection/findNames.ts"
import type { Directory } from "../../../src/node/directory/directory.ts"
import { sectionId } from "../../../src/protocol/rules/ids.ts"
import { stub } from "../../support/stubs.ts"

const slots = ["a-cart", "cart-2", "Cart-1", "cart", "dead", "x.y"].map((name) => ({
  sworm: "s",
  name,
  first: {},
  top: { section: sectionId(name, 1), claim: {} }
}))
const directory = stub<Directory>({
  sworms: () => ["s"],
  slots: () => slots,
  resolve: (_: string, text: string) => slots.find(({ name }) => name === text),
  isGone: (section: string) => section.includes("dead")
})
const find = (text: string, maxResults = 10, maxExamined = slots.length) =>
  Effect.map(
    findNames(directory, { text }, { maxExamined, maxResults }),
    ({ next: _, ...found }) => ({ ...found, names: found.names.map(({ name }) => name) })
  )

it.effect("the exact match comes first, then prefixes, then other matches", () =>
  Effect.gen(function* () {
    expect(yield* find("cart")).toEqual({ names: ["cart", "Cart-1", "cart-2", "a-cart"], matches: 4, isPartial: false })
    expect(yield* find("cart", 2)).toEqual({ names: ["cart", "Cart-1"], matches: 4, isPartial: false })
  }))

it.effect("a partial search still finds the exact match", () =>
  Effect.gen(function* () {
    expect(yield* find("cart", 10, 1)).toEqual({ names: ["cart", "a-cart"], matches: 2, isPartial: true })
  }))

it.effect("the search string is no regular expression", () =>
  Effect.gen(function* () {
    expect((yield* find(".")).names).toEqual(["x.y"])
  }))

it.effect.each([1, 2, 3, 4])("pages of %i names list each match once", (maxResults) =>
  Effect.gen(function* () {
    const pages: Array<ReadonlyArray<string>> = []
    let after: MatchPosition | undefined
    do {
      const { names, next } = yield* findNames(directory, { text: "cart", after }, { maxExamined: 10, maxResults })
      pages.push(names.map(({ name }) => name))
      after = next
    } while (after !== undefined)
    expect(pages).toEqual(Array.chunksOf(["cart", "Cart-1", "cart-2", "a-cart"], maxResults))
  }))

it.effect("a search of one node lists and counts only its processes", () =>
  Effect.gen(function* () {
    const found = yield* findNames(directory, { text: "cart", node: "cart-2" }, { maxExamined: 10, maxResults: 10 })
    expect([found.names.map(({ name }) => name), found.matches]).toEqual([["cart-2"], 1])
  }))

it.effect("a process of a dead node is found without a node, but not in a search of that node", () =>
  Effect.gen(function* () {
    const search = (node?: string) => findNames(directory, { text: "dea", node }, { maxExamined: 10, maxResults: 10 })
    expect((yield* search()).names).toEqual([{ sworm: "s", name: "dead" }])
    expect((yield* search("dead")).names).toEqual([])
  }))

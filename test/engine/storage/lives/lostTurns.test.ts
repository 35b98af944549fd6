// This file has one case of `lostTurns.long.test.ts` for each place in which a node could remember a lost turn.
import { it } from "@effect/vitest"
import { assertForgotten } from "./lostTurns.ts"

it("A returning node forgets a lost timer", () => assertForgotten("a timer", "all stay"))
it("A returning node forgets a lost first timer", () => assertForgotten("a first timer", "only the holder stays"))
it("A returning node forgets a lost end", () => assertForgotten("an end without a life", "all stay"))
it("A node forgets the lost writes of a dead one", () => assertForgotten("a second life", "the holder dies"))
it("A running process that goes back to its row forgets a lost timer", () => assertForgotten("a timer", "unnoticed"))
it("A running process that goes back to its row forgets a lost first timer", () =>
  assertForgotten("a deferred first timer", "unnoticed"))
it("A read finds a lost entry before the next commit", () => assertForgotten("a note with an entry", "found by a read"))

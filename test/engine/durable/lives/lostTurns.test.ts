// This file has one case of `lostTurns.long.test.ts` for each place in which a node could remember a lost turn.
import { it } from "@effect/vitest"
import { assertForgotten } from "./lostTurns.ts"

it("a returning node discards a timer that the database has lost", () => assertForgotten("a timer", "all stay"))
it("a returning node discards a process's first timer that the database has lost", () =>
  assertForgotten("a first timer", "only the holder stays"))
it("a returning node discards a deletion that the database has lost", () =>
  assertForgotten("the deletion of a stateless process", "all stay"))
it("a node discards a dead node's writes that the database has lost", () =>
  assertForgotten("a second registration", "the holder dies"))
it("a running process that restarts from its row discards a timer that the database has lost", () =>
  assertForgotten("a timer", "unnoticed"))
it("a running process that restarts from its row discards its first timer that the database has lost", () =>
  assertForgotten("a deferred first timer", "unnoticed"))
it("a read detects that the database has lost a collection entry, without waiting for the next commit", () =>
  assertForgotten("a note with an entry", "found by a read"))

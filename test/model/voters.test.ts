/** Runs the model of who has a vote: with all rules, and without each of them. */
import { describe, expect, it } from "vitest"
import { exploreOperation, type Operation, type SeatRules, seatRules } from "./voters.ts"

const OPERATIONS = {
  "the deploy of a single host": "+a | +b -a !a",
  "a rolling deploy": "+a +b +c | +d -a !a +e -b !b +f -c !c",
  "a rolling deploy without a spare node": "+a +b +c | -a !a +d -b !b +e -c !c +f",
  "a blue-green deploy": "+a +b +c | +d +e +f -a -b -c #a #b #c",
  "a drain of one of three": "+a +b +c | -c",
  "a scale-in": "+a +b +c | -b -c !b !c",
  "scaling to zero and back": "+w +a +b +c | -a -b -c !a !b !c +d",
  "a canary with a new sworm": "+u +v +w | +a +b +c",
  "a deploy after a canary": "+u +v +a | -u !u -v !v +b",
  "a lone host beside three callers on two machines": "+u +v@u +w +a |",
  "a caller's deploy": "+u +v +a | -v !v +w",
  "two scripts": "+a | +s +t #s #t"
} satisfies Record<string, Operation>

describe("the model of who has a vote", () => {
  it.each(Object.entries(OPERATIONS))("survives any one fault during %s", (_, operation) => {
    const { history, states } = exploreOperation(seatRules, operation)
    expect(history).toEqual([])
    expect(states).toBeGreaterThan(10)
  })

  it.each<[keyof SeatRules, keyof typeof OPERATIONS, string]>([
    ["resignsEarly", "the deploy of a single host", "+b; ab vote; -a; a is cut off; dead; stopped; !a; b can't run"],
    [
      "awaitsOtherVoters",
      "scaling to zero and back",
      "-a; -b; -c; a is cut off; dead; !a; !b; stopped; !c; +d; d can't run"
    ],
    [
      "awaitsWithoutHosts",
      "scaling to zero and back",
      "-a; -b; -c; a is cut off; dead; stopped; !a; !b; !c; +d; d can't run"
    ],
    ["keepsThirdVoter", "a drain of one of three", "-c; ab vote; a is cut off; dead; stopped; b can't run"],
    [
      "awaitsSilenceOfResigned",
      "the deploy of a single host",
      "+b; -a; b vote; a is cut off; dead; b vote; the processes of a fail over while it runs them"
    ],
    ["hasWitnesses", "a canary with a new sworm", "+a; a vote; a is cut off; dead; stopped; +b; +c; bc can't run"],
    [
      "separatesMachines",
      "a lone host beside three callers on two machines",
      "u is cut off; dead; stopped; a can't run"
    ],
    ["excludesScripts", "two scripts", "+s; +t; a(s)(t) vote; #s; #t; a can't run"],
    ["prefersHosts", "a caller's deploy", "-v; !v; +w; u is cut off; dead; stopped; a can't run"],
    ["witnessesPropose", "a deploy after a canary", "-u; a is cut off; dead; stopped; !u waits forever"]
  ])("fails without %s, during %s", (rule, operation, history) => {
    expect(exploreOperation({ ...seatRules, [rule]: false }, OPERATIONS[operation]).history.join("; ")).toBe(history)
  })
})

/** Tests the rule by which a target of rebalancing risks one process of a type. */
import { expect, it } from "vitest"
import * as Trials from "../../src/protocol/rules/trialMoves.ts"

/** A history consists of events, and of the milliseconds that pass between them. */
type History = ReadonlyArray<Trials.TrialEvent | number>

const replay = (history: History): [Trials.TrialState, nowMs: number] =>
  history.reduce<[Trials.TrialState, number]>(
    ([state, nowMs], step) =>
      typeof step === "number" ? [state, nowMs + step] : [Trials.afterTrialEvent(state, step, nowMs), nowMs],
    [{}, 0]
  )

const MINUTE = 60_000
const accepted = { _tag: "Accepted" } as const
const postponed = { _tag: "Postponed" } as const
const abandoned = { _tag: "Abandoned" } as const
const later = (isSuccess: boolean) => ({ _tag: "LaterStartEnded", isSuccess }) as const
const starting: History = [accepted, { _tag: "Began", withinMs: 10_000 }]
const success: History = [...starting, { _tag: "Succeeded" }]
const down = (tookMs = 0, swormSize = 200): History => [...starting, { _tag: "Failed", tookMs, swormSize }]
const returned = (tookMs = 0): History => [...down(tookMs), { _tag: "Recovered" }]
const times = (count: number, history: History): History => Array.from({ length: count }, () => history).flat()

it.each<[string, Trials.TrialAdmission, History]>([
  ["at first", "trial", []],
  ["while the old instance of the trial closes", "postpone", [accepted]],
  ["while the trial starts", "postpone", [...starting, 10 * MINUTE]],
  ["after an abandoned trial", "trial", [...starting, abandoned]],
  ["after a success", "accept", [...success, MINUTE - 1]],
  ["a minute after a success", "trial", [...success, MINUTE]],
  ["while later starts succeed", "accept", [...success, MINUTE - 1, later(true), MINUTE - 1]],
  ["after a later start has failed", "trial", [...success, later(false), later(true)]],
  ["if an older start succeeds during a trial", "postpone", [...success, MINUTE, accepted, later(true)]],
  ["if an older start fails after a failed trial", "postpone", [...success, later(false), ...down(), later(false)]]
])("%s, the decision on a proposed move is: %s", (_, expected, history) => {
  expect(Trials.admission(...replay(history))).toBe(expected)
})

it.each<[string, number, History]>([
  ["one process has returned", 2000, returned()],
  ["three processes have returned", 32_000, times(3, returned())],
  ["many processes have returned", 5 * MINUTE, times(600, returned())],
  ["a process has returned from a start of 10 seconds", 20_000, returned(10_000)],
  ["two processes have returned from starts of 10 seconds", 80_000, times(2, returned(10_000))],
  ["a success lies between two failures", 2000, [...returned(), ...success, ...returned()]],
  ["one process stays down", 2000, down()],
  ["the second process stays down", 3 * MINUTE, [...returned(), ...down()]],
  ["three processes stay down", 6 * MINUTE, times(3, down())],
  ["one of 201 processes stays down", 2000, down(0, 201)],
  ["two of 400 processes stay down", 3 * MINUTE, times(2, down(0, 400))],
  ["three of a million processes stay down", 2000, times(3, down(0, 1e6))],
  ["four of a million processes stay down", 3 * MINUTE, times(4, down(0, 1e6))],
  ["five of a million processes stay down", 6 * MINUTE, times(5, down(0, 1e6))],
  ["many processes stay down", 60 * MINUTE, times(600, down())]
])("if %s, the next trial move waits %i ms", (_, pauseMs, history) => {
  const decisions = [pauseMs - 1, pauseMs].map((ms) => Trials.admission(...replay([...history, ms])))
  expect(decisions).toEqual(["postpone", "trial"])
})

it.each<[string, boolean, History]>([
  ["the only process has failed", false, down()],
  ["an offer was postponed before a failure", true, [accepted, postponed, { _tag: "Failed", tookMs: 0, swormSize: 1 }]],
  ["an offer was postponed after a failure", true, [...returned(), postponed]],
  ["the next trial is starting", true, [...returned(), postponed, ...starting]],
  ["the next trial has succeeded", false, [...returned(), postponed, ...success]],
  ["no offer has come for a minute", false, [...down(), postponed, MINUTE]],
  ["the old instance closes slowly", false, [accepted, postponed, 20_000]],
  ["the trial has used less than half of its time", false, [...starting, postponed, 4999]],
  ["the trial has used half of its time", true, [...starting, postponed, 5000]],
  ["an overdue trial was abandoned", false, [...starting, postponed, 5000, abandoned]]
])("if %s, rebalancing counts as stalled: %s", (_, expected, history) => {
  expect(Trials.isStalled(...replay(history))).toBe(expected)
})

it.each<[string, History, number, Trials.TrialLimit]>([
  ["the first trial of a quick type", [], 500, { minStartMs: 17_000, returnMs: 3000, needsUrgentCall: false }],
  ["the first trial of a slow type", [], 6000, { minStartMs: 22_000, returnMs: 14_000, needsUrgentCall: false }],
  ["a trial after a failure", returned(), 500, { minStartMs: 17_000, returnMs: 3000, needsUrgentCall: true }]
])("%s leaves time for a start on the source", (_, history, slowestStartMs, expected) => {
  const timeouts = { callTimeoutMs: 20_000, handoffTimeoutMs: 10_000 }
  const withinMs = Trials.expectedStartMs(timeouts.handoffTimeoutMs, slowestStartMs)
  expect(Trials.trialLimit(replay(history)[0], withinMs, timeouts)).toEqual(expected)
})

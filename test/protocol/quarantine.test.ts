import { expect, it } from "@effect/vitest"
import { splitSuspicion, withSuspicion } from "../../src/protocol/wire/quarantine.ts"

it.each([undefined, { attempt: "m", isApart: true }, { attempt: "m", isApart: false }])(
  "a suspicion with the mark %j travels as a timer that is never due",
  (mark) => {
    const suspicion = { takeovers: 1, atMs: 2, trialMs: 3, attempt: "a", deaths: 4, deathsApart: 5, untilMs: 6, mark }
    const timers = [{ id: "own", atMs: 1, everyMs: undefined, tag: "Tick", payload: null }]
    const encoded = withSuspicion(timers, suspicion)
    expect(new Date(encoded[1]!.atMs).getUTCFullYear()).toEqual(9000)
    expect(splitSuspicion(encoded)).toEqual({ timers, suspicion })
  }
)

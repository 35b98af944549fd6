// Pending and returned sends in the metrics, on the page and in the command.
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { timeout_ms, waitUntil } from "../../cluster/wait.ts"
import { sworm } from "./inProcessCommand.ts"
import { PIN, withSends } from "./payers.ts"

it.live("the metrics and the command show pending, returned and dropped sends", () =>
  Effect.gen(function* () {
    const { address, ask, payers } = yield* withSends
    const metrics = Effect.flatMap(ask("/metrics"), (response) => Effect.promise(() => response.text()))
    const shows = (...lines: ReadonlyArray<RegExp>) =>
      waitUntil(`the metrics have ${lines}`, Effect.map(metrics, (text) => lines.every((line) => line.test(text))))
    yield* shows(
      /^sworm_pending_sends\{sworm="Payers"\} 2$/m,
      /^sworm_oldest_send_seconds\{sworm="Payers"\} (?!0$)[\d.]+$/m,
      /^sworm_sends_returned_total\{sworm="Payers",reason="NotRegistered"\} [1-9]/m,
      /^sworm_sends_returned_total\{sworm="Payers",reason="OutcomeUnknown"\} 0$/m
    )
    const { out } = yield* sworm(address, ["explain", "ada", "--sworm", "Payers"])
    assert.match(out, /^send +Credit to "<img .* of "Payers", for \d+ s: it follows an earlier send/m)
    assert.notInclude(out, PIN)

    yield* payers.reset("ada", { dropState: true })
    yield* shows(/^sworm_sends_dropped_total 1$/m, /^sworm_pending_sends\{sworm="Payers"\} 0$/m)
  }), timeout_ms)

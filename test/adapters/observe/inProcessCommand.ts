/** Runs the command `sworm` within the test's own program, which takes milliseconds. `command.ts` starts a program. */
import { Deferred, Effect } from "effect"
import process from "node:process"
import { vi } from "vitest"
import { main } from "../../../adapters/cli/mod.ts"
import { TOKEN } from "../../support/secrets.ts"
import type { Ran } from "./command.ts"

/**
 * Runs a command until it ends, or until its output matches `until`. The program's own streams are captured, so only one
 * command may run at a time.
 */
export const captured = (command: Effect.Effect<number>, until?: RegExp): Effect.Effect<Ran> =>
  Effect.scoped(Effect.gen(function* () {
    const output = { out: "", err: "" }
    const matched = yield* Deferred.make<null>()
    for (const [name, stream] of [["out", process.stdout], ["err", process.stderr]] as const) {
      const spy = vi.spyOn(stream, "write").mockImplementation((text, onWritten: unknown) => {
        output[name] += String(text)
        if (typeof onWritten === "function") onWritten()
        if (until?.test(output[name]) === true) Deferred.doneUnsafe(matched, Effect.succeed(null))
        return true
      })
      yield* Effect.addFinalizer(() => Effect.sync(() => spy.mockRestore()))
    }
    return { code: yield* Effect.raceFirst(command, Deferred.await(matched)), ...output }
  }))

/** Runs a subcommand against the node at `address`, with `TOKEN`. */
export const sworm = (address: string, args: ReadonlyArray<string>, until?: RegExp): Effect.Effect<Ran> =>
  captured(main([...args, "--url", `http://${address}`, "--token", TOKEN]), until)

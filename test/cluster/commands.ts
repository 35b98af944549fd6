/** The side of a node program that takes commands from `harness.ts`: lines of JSON on stdin and stdout. */
import { Cause, Effect, Exit, Logger } from "effect"
import process from "node:process"
import { createInterface } from "node:readline"
import { Membership } from "@sworm/sworm"

type Handlers = Readonly<Record<string, (takes: never) => Effect.Effect<unknown, unknown, unknown>>>

export type CommandsOf<H extends Handlers> = {
  readonly [C in keyof H]: {
    readonly takes: Parameters<H[C]>[0]
    readonly answers: Effect.Success<ReturnType<H[C]>>
  }
}

const say = (line: unknown): void => void process.stdout.write(JSON.stringify(line) + "\n")

/** Sends the log to the test. */
export const Quiet = Logger.layer([
  Logger.make(({ logLevel, message }) => say({ log: String(message), level: logLevel }))
])

/** Reports that the node is ready, and executes commands. Never returns: the result only carries the handlers' types. */
export const serve = <H extends Handlers>(handlers: H): Effect.Effect<H, unknown, Membership.Membership> =>
  Effect.gen(function* () {
    const membership = yield* Membership.Membership
    const execute = (line: string): Effect.Effect<void> =>
      Effect.suspend(() => {
        const { do: command, id, takes } = JSON.parse(line) as { id: number; do: string; takes: never }
        return Effect.map(Effect.exit(handlers[command]!(takes) as Effect.Effect<unknown, unknown>), (exit) => {
          if (Exit.isSuccess(exit)) return say({ id, ok: exit.value ?? null })
          const error = Cause.squash(exit.cause) as {
            readonly _tag?: string
            readonly reason?: string
            readonly message?: string
          }
          say({
            id,
            error: {
              tag: error._tag ?? "Defect",
              reason: error.reason ?? null,
              message: error.message ?? String(error)
            }
          })
        })
      })
    const context = yield* Effect.context<never>()
    yield* membership.awaitSynced
    createInterface({ input: process.stdin }).on("line", (line) => void Effect.runForkWith(context)(execute(line)))
    const { address, id } = yield* membership.self
    say({ ready: true, id, address })
    return yield* Effect.as(Effect.never, handlers)
  })

/** Runs the program until SIGTERM, or until its test has ended. */
export const runUntilStopped = (program: Effect.Effect<unknown, unknown>): void => {
  const fiber = Effect.runFork(program)
  const leave = (): void => fiber.interruptUnsafe()
  process.on("SIGTERM", leave)
  process.stdin.on("end", leave).on("error", leave).resume()
  fiber.addObserver((exit) => {
    if (Exit.isFailure(exit) && !Exit.hasInterrupts(exit)) process.stderr.write(Cause.pretty(exit.cause))
    process.stdout.write("", () => process.exit(0))
  })
}

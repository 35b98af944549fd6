/**
 * Writes to stdout and stderr, whose readers may go away, as in `sworm top | head`. The runtimes ignore SIGPIPE, so the next
 * write fails with EPIPE instead: their `console` hides that, and an unhandled error of the stream ends the program.
 */
import { type Console, Deferred, Effect } from "effect"
import process from "node:process"
import { format } from "node:util"

class OutputStream {
  readonly #stream: () => NodeJS.WriteStream
  readonly #failed = Deferred.makeUnsafe<void>()
  #error: NodeJS.ErrnoException | undefined
  #written: Promise<void> | undefined

  constructor(stream: () => NodeJS.WriteStream) {
    this.#stream = stream
  }

  /** Completes when a write has failed. Later ones are skipped. */
  readonly closed: Effect.Effect<void> = Deferred.await(this.#failed)

  /** Waits until all is written; returns why some of it is lost, unless its reader didn't want it. */
  readonly flush: Effect.Effect<string | undefined> = Effect.promise(async () => {
    await this.#written
    return this.#error?.code === "EPIPE" ? undefined : this.#error?.message
  })

  write(text: string): void {
    if (this.#error !== undefined) return
    const stream = this.#stream()
    if (this.#written === undefined) stream.on("error", this.#fail)
    this.#written = new Promise<void>((resolve) =>
      stream.write(text, (error) => {
        if (error) this.#fail(error)
        resolve()
      })
    ).catch(this.#fail)
  }

  line(text: string): void {
    this.write(`${text}\n`)
  }

  readonly #fail = (error: Error): void => {
    this.#error ??= error
    Deferred.doneUnsafe(this.#failed, Effect.void)
  }
}

export const stdout: OutputStream = new OutputStream(() => process.stdout)
export const stderr: OutputStream = new OutputStream(() => process.stderr)

/** The `Console` of the command. */
export const commandConsole: Console.Console = {
  ...console,
  log: (...values) => stdout.line(format(...values)),
  error: (...values) => stderr.line(format(...values))
}

/**
 * Ends a command that would print forever once nobody reads it. Commands that change something don't use this: they finish
 * their work.
 */
export const whileRead = <E, R>(command: Effect.Effect<void, E, R>): Effect.Effect<void, E, R> =>
  Effect.raceFirst(command, stdout.closed)

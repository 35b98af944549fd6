/**
 * Writes to stdout and stderr, whose readers may exit early, as in `sworm top | head`. The runtimes ignore SIGPIPE, so
 * the next write fails with EPIPE instead. Their `console` hides that error, and an unhandled error on the stream would
 * crash the program.
 */
import { type Console, Deferred, Effect } from "effect"
import process from "node:process"
import { format } from "node:util"
import { escapeControls } from "../../src/protocol/wire/sanitizeText.ts"

/** Matches the controls with which the command formats its own output: line breaks, tabs and colours. */
// deno-lint-ignore no-control-regex
const FORMATTING = /([\n\t]|\u001b\[[\d;]*m)/

/** Escapes all other controls. JSON keeps its meaning, because it can have such characters only within strings. */
const escapeOutput = (text: string): string =>
  text.split(FORMATTING).map((part, index) => index % 2 === 0 ? escapeControls(part) : part).join("")

/** Writes to stdout or stderr, and stops writing after the first error, such as EPIPE. */
class OutputStream {
  readonly #stream: () => NodeJS.WriteStream
  readonly #writeFailed = Deferred.makeUnsafe<void>()
  #error: NodeJS.ErrnoException | undefined
  #lastWrite: Promise<void> | undefined

  constructor(stream: () => NodeJS.WriteStream) {
    this.#stream = stream
  }

  /** Completes when a write has failed. All later writes are skipped. */
  readonly closed: Effect.Effect<void> = Deferred.await(this.#writeFailed)

  /**
   * Waits until all output is written. Returns the error message if output was lost, unless the reader has closed the
   * pipe.
   */
  readonly flush: Effect.Effect<string | undefined> = Effect.promise(async () => {
    await this.#lastWrite
    return this.#error?.code === "EPIPE" ? undefined : this.#error?.message
  })

  write(text: string): void {
    this.writeVerbatim(escapeOutput(text))
  }

  /** Writes without escaping, for cursor movements and for the output of the user's own program. */
  writeVerbatim(text: string): void {
    if (this.#error !== undefined) return
    const stream = this.#stream()
    if (this.#lastWrite === undefined) stream.on("error", this.#fail)
    this.#lastWrite = new Promise<void>((resolve) =>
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
    Deferred.doneUnsafe(this.#writeFailed, Effect.void)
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
 * Stops a command that prints forever once its output has no reader. Commands that change the cluster don't use this
 * function, since they must finish their work.
 */
export const untilOutputCloses = <E, R>(command: Effect.Effect<void, E, R>): Effect.Effect<void, E, R> =>
  Effect.raceFirst(command, stdout.closed)

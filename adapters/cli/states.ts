/** Implements `sworm state get`, `sworm state set`, `sworm export` and `sworm reset`. */
import { Effect, Option, Schema, Stream } from "effect"
import { isUtf8 } from "node:buffer"
import { readFile } from "node:fs/promises"
import process from "node:process"
import { buffer } from "node:stream/consumers"
import { Argument, Command, Flag } from "effect/cli"
import { textOf } from "../../src/protocol/wire/failureText.ts"
import { asLine } from "../../src/protocol/wire/sanitizeText.ts"
import type { ExportLine, ShownState } from "../../src/services/inspection/storedStates.ts"
import { decodeText } from "../internal/files/text.ts"
import { whyTooDeep } from "../observe/depthLimit.ts"
import { CommandError, ExitCode, get, post, streamLines } from "./httpClient.ts"
import { commonFlags, optionalFlag, printingOutput, processArguments, swormOf, withTarget } from "./options.ts"
import { green } from "./output.ts"
import { stderr, stdout, untilOutputCloses } from "./stdio.ts"

const PROGRESS_MS = 1000

const rejectionError = (message: string): CommandError => new CommandError({ code: ExitCode.refused, message })
const usageError = (message: string): CommandError => new CommandError({ code: ExitCode.usage, message })

const getState = Command.make(
  "get",
  { ...commonFlags, ...processArguments },
  printingOutput(function* ({ name, sworm }) {
    const storedState = yield* get<ShownState>("/state", { sworm: yield* swormOf(sworm, name), name })
    return { json: storedState, text: JSON.stringify(storedState, null, 2) }
  })
).pipe(Command.withDescription("Prints the stored state of a process as JSON, without waking the process"))

const decodeFile = Schema.decodeUnknownEffect(
  Schema.Struct({ sworm: Schema.String, name: Schema.String, revision: Schema.String, state: Schema.Unknown })
)

const STDIN = "-"

const sourceOf = (file: string): string => file === STDIN ? "standard input" : file

const readCorrection = Effect.fnUntraced(function* (file: string) {
  const source = sourceOf(file)
  const bytes = yield* Effect.tryPromise({
    try: () => file === STDIN ? buffer(process.stdin) : readFile(file),
    catch: (error) => usageError(`Cannot read ${source}: ${textOf(error)}`)
  })
  const text = decodeText(bytes)
  // The decoder replaces invalid bytes, which would silently change the state.
  if (text.includes("\ufffd") && !isUtf8(bytes)) {
    return yield* usageError(`${source} is neither UTF-8 nor UTF-16: save it as UTF-8`)
  }
  const why = whyTooDeep(text, 1)
  if (why !== undefined) return yield* usageError(`${source} is nested too deeply: ${why}`)
  const data = yield* Effect.try({
    try: (): unknown => JSON.parse(text),
    catch: (error) => usageError(`${source} is not valid JSON: ${textOf(error)}`)
  })
  return yield* Effect.mapError(
    decodeFile(data),
    () => usageError(`${source} must be the output of "sworm state get", with only its state changed`)
  )
})

const setState = Command.make(
  "set",
  {
    ...commonFlags,
    ...processArguments,
    file: Argument.String("file").pipe(Argument.withDescription('A file, or "-" for standard input'))
  },
  printingOutput(function* ({ file, name, sworm }) {
    const correction = yield* readCorrection(file)
    if (correction.name !== name || Option.exists(sworm, (requestedSworm) => requestedSworm !== correction.sworm)) {
      return yield* usageError(
        `${sourceOf(file)} has the state of "${asLine(correction.name)}" of "${asLine(correction.sworm)}"`
      )
    }
    yield* post("/state", correction)
    return { json: { done: true }, text: green(`"${name}" has its new state`) }
  })
).pipe(
  Command.withDescription(
    'Replaces a state with the edited output of "sworm state get". Fails if the state has changed in the meantime'
  )
)

export const state = Command.make("state").pipe(
  Command.withDescription("Shows or corrects the stored state of a process"),
  Command.withSubcommands([getState, setState])
)

const dropState = Flag.Boolean("drop-state").pipe(
  Flag.withDescription("Deletes the process's state, logs and collections, and starts the process from its args"),
  Flag.withDefault(false)
)

export const reset = Command.make(
  "reset",
  { ...commonFlags, ...processArguments, dropState },
  printingOutput(function* ({ dropState, name, sworm }) {
    yield* post("/reset", { sworm: yield* swormOf(sworm, name), name, dropState })
    const stateNote = dropState
      ? ", from its args"
      : ". It has kept its state, if that was readable; --drop-state deletes it"
    return { json: { done: true }, text: green(`"${name}" runs${stateNote}`) }
  })
).pipe(
  Command.withDescription(
    "Starts a process that is paused or has failed permanently. If its state is unreadable, " +
      "the process discards that state and starts from its args"
  ),
  Command.withShortDescription("Starts a failed process again, and discards its state if unreadable")
)

/** Writes to stdout, and waits until the reader has consumed the output. */
const writeAndFlush = (text: string): Effect.Effect<unknown> =>
  Effect.andThen(Effect.sync(() => stdout.write(text)), stdout.flush)

const parseLine = Option.liftThrowable(JSON.parse)

const exportAll = Effect.fnUntraced(function* (sworm: string, prefix: string | undefined) {
  const counts = { states: 0, entries: 0, unreadable: 0 }
  let trailer: { readonly error?: string } | undefined
  const progress = Effect.sync(() => stderr.line(`${counts.states} states, ${counts.entries} entries`))
  const isData = (text: string): boolean => {
    const line: ExportLine | NonNullable<typeof trailer> = Option.getOrElse(
      parseLine(text),
      () => ({ error: "it ends within a line" })
    )
    if (!("name" in line)) trailer = line
    else {
      counts["collection" in line || "log" in line ? "entries" : "states"]++
      if (line.unreadable !== undefined) counts.unreadable++
    }
    return "name" in line
  }
  const lines = Stream.filter(streamLines(`/export?${new URLSearchParams({ sworm, prefix: prefix ?? "" })}`), isData)
  yield* Effect.raceFirst(
    Stream.runForEachArray(lines, (batch) => writeAndFlush(`${batch.join("\n")}\n`)),
    Effect.forever(Effect.delay(progress, PROGRESS_MS))
  )
  if (trailer === undefined || trailer.error !== undefined) {
    return yield* rejectionError(`The export is not complete: ${trailer?.error ?? "the node has ended it"}`)
  }
  yield* progress
  if (counts.unreadable > 0) {
    return yield* rejectionError(`${counts.unreadable} of them can't be read: their lines have the field "unreadable"`)
  }
})

export const exportStates = Command.make(
  "export",
  { ...commonFlags, sworm: Argument.String("sworm"), prefix: optionalFlag("prefix", "Only names with this prefix") },
  (options) => withTarget(options)(untilOutputCloses(exportAll(options.sworm, options.prefix)))
).pipe(
  Command.withDescription(
    "Prints the stored states, collections and logs of a sworm as JSON lines, without waking any process"
  ),
  Command.withShortDescription("Prints the stored data of a sworm as JSON lines")
)

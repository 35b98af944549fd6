/** Logs warnings that quote a program's names, keys and errors, which may contain control characters. */
import { Effect } from "effect"

/** Characters that begin a new line, move a terminal's cursor, or change the direction of text. */
const CONTROLS = /[\p{Cc}\p{Cs}\u2028\u2029\u202a-\u202e\u2066-\u2069]/gu

const escape = (control: string): string =>
  control === "\n" ? "\\n" : `\\u${control.charCodeAt(0).toString(16).padStart(4, "0")}`

/** Logs a warning as a single line, with its control characters escaped. */
export const warn = (text: string): Effect.Effect<void> => Effect.logWarning(text.replace(CONTROLS, escape))

/** Annotates a log message with the `sworm`, `name` and `node` of an execution or a queue item. */
export const annotateWith = <A>(
  { name, node, sworm }: { readonly name: string; readonly node: string | undefined; readonly sworm: string },
  log: Effect.Effect<A>
): Effect.Effect<A> =>
  Effect.annotateLogs(log, { sworm, name: name.replace(CONTROLS, escape), ...node !== undefined && { node } })

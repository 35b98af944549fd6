/** Payloads and results as JSON texts. An error says what is wrong with a value, as the end of a sentence about it. */
import { Cause, Effect, Exit, Schema } from "effect"
import { Workflow } from "effect/workflow"
import { MAX_VALUE_BYTES } from "./entries.ts"

export type AnyResult = Workflow.Result<unknown, unknown>
export type AnyExit = Exit.Exit<unknown, unknown>

export interface JsonCodec<A> {
  readonly write: (value: A) => Effect.Effect<string, string>
  readonly read: (text: string) => Effect.Effect<A, string>
}

export const messageOf = (error: unknown): string => error instanceof Error ? error.message : String(error)

/** Turns errors and defects of a schema into a text. */
const failingWith = <A, E, R>(effect: Effect.Effect<A, E, R>, words: string): Effect.Effect<A, string, R> =>
  Effect.catchCause(
    effect,
    (cause) =>
      Cause.hasInterruptsOnly(cause) ? Effect.interrupt : Effect.fail(`${words}: ${messageOf(Cause.squash(cause))}`)
  )

export const decoding = <A, E, R>(decode: Effect.Effect<A, E, R>): Effect.Effect<A, string, R> =>
  failingWith(decode, "doesn't fit the schema of this program")

export const stringify = (data: unknown): Effect.Effect<string, string> => {
  try {
    const text = JSON.stringify(data ?? null)
    // a character takes three bytes at most
    const bytes = 3 * text.length <= MAX_VALUE_BYTES ? 0 : new TextEncoder().encode(text).length
    if (bytes <= MAX_VALUE_BYTES) return Exit.succeed(text)
    return Exit.fail(`takes ${bytes} bytes, and ${MAX_VALUE_BYTES} are allowed. Store it elsewhere, and pass its key`)
  } catch (error) {
    return Exit.fail(`is not JSON: ${messageOf(error)}`)
  }
}

/** The services that a schema needs come from the caller: effect's own types make sure of that. */
const jsonOf = <A>(schema: Schema.Top): JsonCodec<A> => {
  const codec = Schema.toCodecJson(schema) as unknown as Schema.Codec<A, unknown>
  const [encode, decode] = [Schema.encodeEffect(codec), Schema.decodeUnknownEffect(codec)]
  return {
    write: (value) => Effect.flatMap(failingWith(encode(value), "doesn't fit its schema"), stringify),
    read: (text) => decoding(decode(JSON.parse(text)))
  }
}

const SUCCESS = '{"_tag":"Success"'

export const isSuccess = (exit: string | undefined): boolean => exit?.startsWith(SUCCESS) === true

/** Exits whose values and errors effect has encoded already. A success needs no schema, and most steps succeed. */
const exitsWith = (defect: Schema.Top): JsonCodec<AnyExit> => {
  const encoded = Schema.Union([Schema.Undefined, Schema.Any])
  const { write } = jsonOf<AnyExit>(Schema.Exit(encoded, encoded, defect))
  // `null` stays, since effect decodes the error as JSON
  const { read } = jsonOf<AnyExit>(Schema.Exit(Schema.Any, Schema.Any, defect))
  return {
    write: (exit) => exit._tag === "Success" ? stringify({ _tag: "Success", value: exit.value ?? null }) : write(exit),
    read: (text) =>
      isSuccess(text) ? Effect.succeed(Exit.succeed((JSON.parse(text) as { value: unknown }).value)) : read(text)
  }
}

export const activityExits: JsonCodec<AnyExit> = exitsWith(Schema.Defect())
export const deferredExits: JsonCodec<AnyExit> = exitsWith(Schema.Any)

export const VOID_EXIT: string = `${SUCCESS},"value":null}`

export interface WorkflowCodecs {
  readonly payload: JsonCodec<object>
  readonly result: JsonCodec<AnyResult>
}

const codecs = new WeakMap<Workflow.Any, WorkflowCodecs>()

export const codecsOf = (workflow: Workflow.Any): WorkflowCodecs => {
  const known = codecs.get(workflow) ?? {
    payload: jsonOf<object>(workflow.payloadSchema),
    result: jsonOf<AnyResult>(Workflow.Result({ success: workflow.successSchema, error: workflow.errorSchema }))
  }
  codecs.set(workflow, known)
  return known
}

/** The result that `poll` gives for an execution that waits. */
export const SUSPENDED_RESULT: string = '{"_tag":"Suspended","cause":null}'

/** The result that `poll` gives for an execution that is stuck. */
export const stuckResult = (reason: string): string =>
  JSON.stringify({
    _tag: "Suspended",
    cause: [{ _tag: "Die", defect: { name: "Error", message: reason } }],
    failed: true
  })

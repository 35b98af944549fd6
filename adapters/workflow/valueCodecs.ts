/**
 * Encodes payloads and results as JSON strings. Each error is a phrase such as "is not JSON", which the caller appends
 * to a description of the value.
 */
import { Cause, Effect, Exit, Schema } from "effect"
import { Workflow } from "effect/workflow"
import { ambiguityError, plainSchema } from "../../src/services/extensionPoints.ts"
import { MAX_VALUE_BYTES } from "./journalEntries.ts"

export type AnyResult = Workflow.Result<unknown, unknown>
export type AnyExit = Exit.Exit<unknown, unknown>

export interface JsonCodec<A> {
  readonly write: (value: A) => Effect.Effect<string, string>
  readonly read: (text: string) => Effect.Effect<A, string>
}

export const messageOf = (error: unknown): string => error instanceof Error ? error.message : String(error)

/** Converts the errors and defects of a schema to a string that begins with `prefix`. */
const withPrefixedErrors = <A, E, R>(effect: Effect.Effect<A, E, R>, prefix: string): Effect.Effect<A, string, R> =>
  Effect.catchCause(
    effect,
    (cause) =>
      Cause.hasInterruptsOnly(cause) ? Effect.interrupt : Effect.fail(`${prefix}: ${messageOf(Cause.squash(cause))}`)
  )

export const withDecodeError = <A, E, R>(decode: Effect.Effect<A, E, R>): Effect.Effect<A, string, R> =>
  withPrefixedErrors(decode, "doesn't fit the schema of this program")

export const stringify = (data: unknown): Effect.Effect<string, string> => {
  try {
    const text = JSON.stringify(data ?? null)
    // A UTF-16 code unit takes at most three bytes, so a short string needn't be measured.
    const bytes = 3 * text.length <= MAX_VALUE_BYTES ? 0 : new TextEncoder().encode(text).length
    if (bytes <= MAX_VALUE_BYTES) return Exit.succeed(text)
    return Exit.fail(`takes ${bytes} bytes, and ${MAX_VALUE_BYTES} are allowed. Store it elsewhere, and pass its key`)
  } catch (error) {
    return Exit.fail(`is not JSON: ${messageOf(error)}`)
  }
}

/**
 * Creates a JSON codec. The cast is safe, since Effect's own types ensure that the caller provides the schema's
 * services.
 */
const jsonOf = <A>(schema: Schema.Top): JsonCodec<A> => {
  const codec = plainSchema(schema) as unknown as Schema.Codec<A, unknown>
  const [encode, decode] = [Schema.encodeEffect(codec), Schema.decodeUnknownEffect(codec)]
  return {
    write: (value) => Effect.flatMap(withPrefixedErrors(encode(value), "doesn't fit its schema"), stringify),
    read: (text) => withDecodeError(decode(JSON.parse(text)))
  }
}

const SUCCESS_PREFIX = '{"_tag":"Success"'

export const isSuccess = (exit: string | undefined): boolean => exit?.startsWith(SUCCESS_PREFIX) === true

/**
 * Creates a codec for exits whose values and errors Effect has already encoded. Successes, the common case, bypass the
 * schema.
 */
const makeExitCodec = (defect: Schema.Top): JsonCodec<AnyExit> => {
  const encoded = Schema.Union([Schema.Undefined, Schema.Any])
  const { write } = jsonOf<AnyExit>(Schema.Exit(encoded, encoded, defect))
  // Reading uses a schema without `Undefined`, so that a stored `null` stays `null`. Effect decodes the error from JSON
  // afterwards, and expects JSON values.
  const { read } = jsonOf<AnyExit>(Schema.Exit(Schema.Any, Schema.Any, defect))
  return {
    write: (exit) => exit._tag === "Success" ? stringify({ _tag: "Success", value: exit.value ?? null }) : write(exit),
    read: (text) =>
      isSuccess(text) ? Effect.succeed(Exit.succeed((JSON.parse(text) as { value: unknown }).value)) : read(text)
  }
}

export const activityExits: JsonCodec<AnyExit> = makeExitCodec(Schema.Defect())
export const deferredExits: JsonCodec<AnyExit> = makeExitCodec(Schema.Any)

export const VOID_EXIT: string = `${SUCCESS_PREFIX},"value":null}`

export interface WorkflowCodecs {
  readonly payload: JsonCodec<object>
  readonly result: JsonCodec<AnyResult>
}

const codecs = new WeakMap<Workflow.Any, WorkflowCodecs>()

export const codecsOf = (workflow: Workflow.Any): WorkflowCodecs => {
  const workflowCodecs = codecs.get(workflow) ?? {
    payload: jsonOf<object>(workflow.payloadSchema),
    result: jsonOf<AnyResult>(Workflow.Result({ success: workflow.successSchema, error: workflow.errorSchema }))
  }
  codecs.set(workflow, workflowCodecs)
  return workflowCodecs
}

/** Dies if a stored payload or result of the workflow would be misread. */
export const rejectAmbiguousUnions = (
  { _tag, errorSchema, payloadSchema, successSchema }: Workflow.Any
): Effect.Effect<void> => {
  const schemas = Object.entries({ payload: payloadSchema, success: successSchema, error: errorSchema })
  const error = ambiguityError(`workflow "${_tag}"`, schemas.map(([name, schema]) => [name, plainSchema(schema).ast]))
  return error === undefined ? Effect.void : Effect.die(error)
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

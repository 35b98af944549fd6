/** Creates a process for a client. */
import { type Duration, Effect } from "effect"
import type { Headers } from "effect/http"
import type * as Process from "../../src/Process.ts"
import type { RegisterOptions } from "../../src/SwormClient.ts"
import { type CallCode, CallError, type RegisterError } from "../../src/SwormError.ts"
import { millisOfOption } from "../../src/util/time/durations.ts"
import type { NotAllowed } from "../remote/errors.ts"
import type { AllowRules } from "./authorization.ts"

/** A client's request to create a process, after `allow` has accepted it. */
export interface CreateRequest<out Input> {
  /** The name, in its encoded form. */
  readonly name: string
  /** The client's input, decoded by the schema of `Remote.expose`. */
  readonly input: Input
  readonly headers: Headers.Headers
}

/** The args of a new process, and the options of its registration, such as its metadata. */
export interface Creation<out Args, Metadata> extends RegisterOptions<Metadata> {
  readonly args: Args
}

/** Converts a web client's request into the args and options of a new process, or rejects the request. */
export type Create<Input, Args, Metadata> = (
  request: CreateRequest<Input>
) => Effect.Effect<Creation<Args, Metadata>, NotAllowed>

/** The method of a sworm's client that `createProcess` uses, with erased types. */
export interface CreatingSworm {
  readonly register: (
    key: unknown,
    type: Process.Any,
    args: unknown,
    options: RegisterOptions
  ) => Effect.Effect<unknown, RegisterError>
}

/**
 * Maps each failure of a registration to the code that the client gets. After `Unavailable`, the process may or may
 * not exist.
 */
const codeByErrorTag: Readonly<Record<Exclude<RegisterError["_tag"], "NameTaken">, CallCode>> = {
  InvalidInput: "Encoding",
  StartFailed: "Crashed",
  TooManyProcesses: "MailboxFull",
  Unavailable: "OutcomeUnknown",
  Unregistered: "Stopped"
}

const useInputAsArgs: Create<unknown, unknown, unknown> = ({ input }) => Effect.succeed({ args: input })

/** Creates a process, and returns `true`. Returns `false` if the name is taken. */
export const createProcess = (
  sworm: CreatingSworm,
  type: Process.Any,
  key: unknown,
  request: CreateRequest<unknown>,
  { create = useInputAsArgs, timeout = "5 seconds", warnAbout }: Pick<AllowRules, "warnAbout"> & {
    readonly create?: Create<unknown, unknown, unknown> | undefined
    readonly timeout?: Duration.Input | undefined
  }
): Effect.Effect<boolean, CallError | NotAllowed> => {
  const failWith = (code: CallCode) =>
    Effect.fail(new CallError({ name: request.name, code, detail: "", mayHaveRun: code !== "MailboxFull" }))
  return Effect.suspend(() => create(request)).pipe(
    Effect.flatMap(({ args, ...options }) =>
      Effect.matchEffect(sworm.register(key, type, args, options), {
        onSuccess: () => Effect.succeed(true),
        onFailure: (error) =>
          error._tag === "NameTaken" ? Effect.succeed(false) : Effect.andThen(
            warnAbout(request.name, `A client could not create a "${type.name}": ${error.message}`),
            failWith(codeByErrorTag[error._tag])
          )
      })
    ),
    Effect.timeoutOrElse({ duration: millisOfOption("timeout", timeout), orElse: () => failWith("Timeout") })
  )
}

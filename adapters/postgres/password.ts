/** Reads a password that can change while the program runs, such as a rotated secret or an IAM token. */
import { Effect, Redacted } from "effect"
import { InvalidInput } from "../../src/SwormError.ts"
import { readText } from "../internal/files/text.ts"
import type { PostgresPassword } from "./Options.ts"
import { PostgresError } from "./PostgresError.ts"
import { revealSecret } from "./tls.ts"

/** Reads the current password. */
export type PasswordReader = Effect.Effect<Redacted.Redacted, PostgresError>

const READ_MS_MAX = 5000

const readerOf = (source: string, read: () => Promise<string | Redacted.Redacted>): PasswordReader => {
  const failure = (why: string): PostgresError =>
    new PostgresError({ reason: "Unauthenticated", operation: `get the password from ${source}`, detail: why })
  return Effect.tryPromise({
    try: async () => revealSecret(await read()),
    catch: (error) => failure(error instanceof Error ? error.message : String(error))
  }).pipe(
    Effect.timeoutOrElse({ duration: READ_MS_MAX, orElse: () => failure(`no answer within ${READ_MS_MAX} ms`) }),
    Effect.filterOrFail((password) => typeof password === "string" && password !== "", () => failure("it has none")),
    Effect.map((password) => Redacted.make(password))
  )
}

/** Line breaks at the end aren't part of the password, as in Docker's images. */
const readPasswordFile = async (path: string): Promise<string> => (await readText(path)).replace(/[\r\n]+$/, "")

/** Returns the reader that the options ask for, or `undefined` if the password is in the address. */
export const passwordReaderOf = (
  { password, passwordFile }: PostgresPassword
): Effect.Effect<PasswordReader | undefined, InvalidInput> => {
  const invalid = (detail: string) => Effect.fail(new InvalidInput({ what: "option password", detail }))
  if (password === undefined) {
    return Effect.succeed(
      passwordFile === undefined ? undefined : readerOf(passwordFile, () => readPasswordFile(passwordFile))
    )
  }
  if (typeof password !== "function") return invalid("it must be a function. Put a fixed password in the URL")
  if (passwordFile !== undefined) return invalid("set either password or passwordFile, but not both")
  return Effect.succeed(readerOf("its function", async () => await password()))
}

/** A password from a function or a file is read anew each time, and a failure names its source. */
import { expect, it } from "@effect/vitest"
import { Effect, Redacted } from "effect"
import { writeFileSync } from "node:fs"
import { join } from "node:path"
import type { PostgresPassword } from "../../../adapters/postgres/Options.ts"
import { passwordReaderOf } from "../../../adapters/postgres/password.ts"
import { folder } from "../../support/certificates.ts"

const readerOf = (options: PostgresPassword) =>
  Effect.map(passwordReaderOf(options), (reader) => Effect.map(reader!, Redacted.value))

it.live("a file is reread, without its byte order mark and its last line break", () =>
  Effect.gen(function* () {
    const passwordFile = join(yield* folder, "password")
    const read = yield* readerOf({ passwordFile })
    expect((yield* Effect.flip(read)).message).toMatch(/cannot get the password from .*password: ENOENT/)
    for (const [content, password] of [["first\n", "first"], ["\ufeff sëcond \r\n", " sëcond "]] as const) {
      writeFileSync(passwordFile, content)
      expect(yield* read).toBe(password)
    }
  }))

it.effect("a function is called each time, and may return a promise or a redacted value", () =>
  Effect.gen(function* () {
    const results = ["first", Promise.resolve(Redacted.make("second"))]
    const read = yield* readerOf({ password: () => results.shift()! })
    expect([yield* read, yield* read]).toEqual(["first", "second"])
    expect((yield* Effect.flip(read)).message).toMatch(/cannot get the password from its function: it has none/)
  }))

it.effect("the error of a function is reported", () =>
  Effect.gen(function* () {
    const read = yield* readerOf({ password: () => Promise.reject(new Error("no credentials")) })
    expect(yield* Effect.flip(read)).toMatchObject({ reason: "Unauthenticated", detail: "no credentials" })
  }))

it.effect.each([{ password: () => "a", passwordFile: "b" }, { password: "a" as never }])(
  "%o is rejected",
  (options) => Effect.map(Effect.flip(passwordReaderOf(options)), ({ _tag }) => expect(_tag).toBe("InvalidInput"))
)

// The command as a program of its own. `cli.real.test.ts` covers the subcommands.
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { TOKEN } from "../../support/secrets.ts"
import { sworm } from "./command.ts"
import { start } from "./support.ts"

it.live("the command reads SWORM_URL and SWORM_TOKEN, and its program exits with the command's code", () =>
  Effect.gen(function* () {
    const { address } = yield* start({ token: TOKEN })
    const accepted = yield* sworm(address, ["members"])
    assert.deepStrictEqual([accepted.code, /^here +alive/m.test(accepted.out)], [0, true], accepted.err)
    const rejected = yield* sworm(address, ["members"], undefined, { SWORM_TOKEN: "wrong" })
    assert.deepStrictEqual([rejected.code, rejected.out, rejected.err.includes("SWORM_TOKEN")], [1, "", true])
  }))

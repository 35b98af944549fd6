// The error that the follower of a view sees when its server shuts down.
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { makeLink } from "../../../adapters/remote/clientLink.ts"
import { Unreachable } from "../../../adapters/remote/errors.ts"
import { followView } from "../../../adapters/remote/followView.ts"

it.effect("the error of a view names its process, and doesn't warn that it may have been executed", () =>
  Effect.gen(function* () {
    const link = { ...yield* makeLink({ url: "/lots" }), closed: Effect.fail("closed" as never) }
    const send = () => Effect.fail(new Unreachable({ name: "", mayHaveRun: true, detail: "this server leaves" }))
    let error: unknown
    yield* Effect.flip(
      followView(link, send, "ada", { everyMs: 0, onValue: () => Effect.void, onBreak: (one) => error = one })
    )
    assert.instanceOf(error, Unreachable)
    assert.strictEqual(error.message, 'The view of "ada" got no answer: this server leaves')
  }))

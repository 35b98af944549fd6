/** The endpoints that show, export, correct and reset states. States are private, so the program has to turn them on. */
import { Effect, Layer, Schema, Stream } from "effect"
import { HttpRouter } from "effect/http"
import { Membership } from "../../src/Membership.ts"
import { inspectedMembership, lookInside } from "../../src/services/inspection/inside.ts"
import { Supervisor } from "../../src/Supervisor.ts"
import { withBody } from "./actions.ts"
import { contents } from "./contents.ts"
import { json, refuse, streamed, text, withQuery } from "./routes.ts"

const OFF = "states are private: give Observe.layer the options states: true and token"
const named = { sworm: text, name: text }

const answered = <A>(result: Effect.Effect<A, string>, what: string) =>
  Effect.match(result, {
    onFailure: (why) => refuse(`Cannot ${what}: ${why}`, 409),
    onSuccess: (value) => json(value ?? { done: true })
  })

export const states = (isOn: boolean): Layer.Layer<never, never, HttpRouter.HttpRouter | Membership | Supervisor> =>
  Layer.effectDiscard(Effect.gen(function* () {
    const { add } = yield* HttpRouter.HttpRouter
    const [inside, supervisor] = [lookInside(yield* inspectedMembership), yield* Supervisor]
    if (!isOn || inside === undefined) {
      for (const path of ["/state", "/export", "/reset"] as const) yield* add("*", path, refuse(OFF, 403))
      return yield* add("GET", "/contents", json({ whyNot: OFF }))
    }
    const { correct, states } = inside
    const get = withQuery(
      Schema.Struct(named),
      ({ name, sworm }) => answered(states.get(sworm, name), `get the state of "${name}"`)
    )
    const set = withBody(
      Schema.Struct({ ...named, revision: text, state: Schema.Unknown }),
      (correction) => answered(correct(correction), `set the state of "${correction.name}"`)
    )
    const reset = withBody(
      Schema.Struct({ ...named, dropState: Schema.optionalKey(Schema.Boolean) }),
      ({ dropState, name, sworm }) =>
        Effect.match(supervisor.reset(sworm, name, { dropState }), {
          onFailure: ({ message }) => refuse(message, 409),
          onSuccess: (done) => json({ done })
        })
    )
    // the last line tells a whole export from one that was cut off
    const exported = withQuery(
      Schema.Struct({ sworm: text, prefix: Schema.optionalKey(text) }),
      ({ prefix, sworm }) => {
        const lines = states.export(sworm, prefix).pipe(
          Stream.concat(Stream.succeed({ done: true })),
          Stream.catch((error) => Stream.succeed({ error })),
          Stream.mapArray((some) => [some.map((line) => `${JSON.stringify(line)}\n`).join("")])
        )
        return Effect.succeed(streamed(lines, "application/x-ndjson"))
      }
    )
    yield* Effect.all([
      add("GET", "/state", get),
      add("GET", "/contents", contents(states)),
      add("POST", "/state", set),
      add("POST", "/reset", reset),
      add("GET", "/export", exported)
    ])
  }))

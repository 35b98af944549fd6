/** Parts that the tests of workflows share. */
import { Effect, Layer, Option, Schema } from "effect"
import { WebCrypto } from "effect/crypto"
import { Activity, Workflow, type WorkflowEngine } from "effect/workflow"
import { createHash } from "node:crypto"

/** Hashes without another thread, for which virtual time would not wait. Effect makes the ids of executions by it. */
export const layerInstantHash: Layer.Layer<never> = WebCrypto.layer(
  {
    getRandomValues: (bytes: Uint8Array<ArrayBuffer>) => crypto.getRandomValues(bytes),
    subtle: {
      digest: (_: unknown, data: Uint8Array) =>
        Promise.resolve(new Uint8Array(createHash("sha256").update(data).digest()).buffer)
    }
  } as unknown as typeof crypto
)

/** A workflow whose payload is its key, and whose result and error are texts. */
export const workflowOf = <const Tag extends string>(tag: Tag) =>
  Workflow.make(tag, {
    payload: { key: Schema.String },
    success: Schema.String,
    error: Schema.String,
    idempotencyKey: ({ key }) => key
  })

export const KEY = { key: "one" }

export const until = <E, R>(holds: Effect.Effect<boolean, E, R>): Effect.Effect<void, E, R> =>
  Effect.flatMap(holds, (is) => is ? Effect.void : Effect.delay(until(holds), 10))

type Polled = Pick<ReturnType<typeof workflowOf>, "poll">

/** Waits until an execution has this kind of result, and returns it. */
export const untilResult = <Tag extends "Complete" | "Suspended">(
  workflow: Polled,
  id: string,
  tag: Tag
): Effect.Effect<
  Extract<Workflow.Result<string, string>, { readonly _tag: Tag }>,
  never,
  WorkflowEngine.WorkflowEngine
> =>
  Effect.flatMap(
    workflow.poll(id),
    (result) =>
      Option.isSome(result) && result.value._tag === tag
        ? Effect.succeed(result.value as never)
        : Effect.delay(untilResult(workflow, id, tag), 10)
  )

/** Notes what the code of a workflow does. */
export class Notes {
  readonly lines: Array<string> = []

  note(line: string): Effect.Effect<string> {
    return Effect.sync(() => (this.lines.push(line), line))
  }

  /** An activity that notes its name, and then returns that or does something else. */
  step<R = never>(name: string, then?: Effect.Effect<string, string, R>) {
    const execute = Effect.andThen(this.note(name), then ?? Effect.succeed(name))
    return Activity.make({ name, success: Schema.String, error: Schema.String, execute })
  }

  /** A step whose compensation is an activity. */
  undoable(name: string) {
    return Workflow.withCompensation(this.step(name), () => Effect.ignore(this.step(`undo ${name}`)))
  }

  has(line: string): Effect.Effect<void> {
    return until(Effect.sync(() => this.lines.includes(line)))
  }

  count(line: string): number {
    return this.lines.filter((one) => one === line).length
  }
}

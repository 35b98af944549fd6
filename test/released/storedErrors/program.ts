/**
 * A program that stores a `CallError` in each kind of place. It runs unchanged on 0.7.0, which wrote `0.7.0.sql`. To write
 * that file again, call `store` in a checkout of that release with the `failure` of the test, and dump the database.
 */
import { Effect, Layer, Option, Ref, Schedule, Schema, Stream } from "effect"
import { PersistedQueue } from "effect/persistence"
import { Rpc } from "effect/rpc"
import { Activity, DurableDeferred, Workflow } from "effect/workflow"
import { Collection, Process, Sends, Sworm, SwormError } from "@sworm/sworm"
import * as Inbox from "@sworm/sworm/inbox"
import * as Setup from "@sworm/sworm/setup"
import * as Workflows from "@sworm/sworm/workflow"

const error = SwormError.CallError
type CallError = SwormError.CallError

/** The errors that a process has received, by the place in which they were stored. */
const Found = Schema.Record(Schema.String, error)
const Note = Rpc.make("Note", { payload: { place: Schema.String, error } })
const Keeper = Process.make("Keeper", {
  args: { error },
  state: Found,
  protocol: [
    Note,
    Rpc.make("Keep", { payload: { error } }),
    Rpc.make("Keyed", { error, payload: { key: Schema.String }, primaryKey: ({ key }) => key }),
    Rpc.make("Fail", { error, payload: { error } }),
    Rpc.make("Read", { success: Found })
  ]
})
const entries = Collection.of(Keeper, "entries", error)
class Keepers extends Sworm.Service<Keepers>()("Keepers", { processes: [Keeper], durable: true }) {}
const Notes = Inbox.of(Keepers.receiver(Keeper))

/** No node hosts this sworm while the errors are stored, so a send to it stays pending. */
const Late = Process.make("Late", { state: Found, protocol: [Note, Rpc.make("Read", { success: Found })] })
class Lates extends Sworm.Service<Lates>()("Lates", { processes: [Late], durable: true }) {}

const Failed = Workflow.make("Failed", { payload: {}, error, idempotencyKey: () => "only" })
const Waiting = Workflow.make("Waiting", { payload: { error }, success: Found, idempotencyKey: () => "only" })
const Signal = DurableDeferred.make("Signal", { error })
const Go = DurableDeferred.make("Go")
const queue = PersistedQueue.make({ name: "errors", schema: error })

/** The delay of the timer and of the inbox's message. Both are due when the errors are read. */
const DELAY_MS = 1000

const note = (
  { error, place }: { place: string; error: CallError },
  { state }: { state: Ref.Ref<typeof Found.Type> }
) => Ref.update(state, (found) => ({ ...found, [place]: error }))

/** Builds the program. Without `failure`, all code that would create an error dies, so each error comes from the store. */
const layerOf = (database: string, failure?: CallError) => {
  const fail = failure === undefined ? Effect.die("this code must not run again") : Effect.fail(failure)
  const KeeperLayer = Keepers.toLayer(Sends.from(Keeper, [Keeper, Lates.receiver(Late)]), {
    init: () => Effect.succeed({}),
    handlers: {
      Note: note,
      Keep: Effect.fnUntraced(function* ({ error }, self) {
        yield* note({ place: "state", error }, self)
        yield* entries.set(self, "only", error)
        yield* self.timers.after("Note", DELAY_MS, { place: "timer", error })
        yield* self.send(Keeper, self.name, "Fail", { error })
        yield* self.send(Lates.receiver(Late), "late", "Note", { place: "pending send", error }, { start: {} })
      }),
      // A key remembers a `CallError` only if its turn has changed something.
      Keyed: (_, self) => Effect.tapError(fail, (error) => entries.set(self, "keyed", error)),
      Fail: () => fail,
      Read: Effect.fnUntraced(function* (_, self) {
        const collection = Option.getOrThrow(yield* entries.get(self, "only"))
        return { ...yield* Ref.get(self.state), args: self.args.error, collection }
      })
    },
    returned: (send, self) =>
      send.tag === "Fail" && send.reason === "Failed"
        ? note({ place: "returned send", error: send.error }, self)
        : Effect.die(send.detail)
  })
  const LateLayer = Lates.toLayer(Late, {
    init: () => Effect.succeed({}),
    handlers: { Note: note, Read: (_, { state }) => Ref.get(state) }
  })
  const WaitingLayer = Waiting.toLayer(Effect.fnUntraced(function* (payload) {
    const activity = yield* Effect.orDie(Effect.flip(Activity.make({ name: "Call", error, execute: fail })))
    const signal = yield* Effect.orDie(Effect.flip(DurableDeferred.await(Signal)))
    yield* DurableDeferred.await(Go)
    return { "workflow payload": payload.error, activity, signal }
  }))
  return Layer.mergeAll(
    Keepers.layer,
    Notes.layer,
    failure === undefined ? Lates.layer : Lates.layerClient,
    WaitingLayer,
    Failed.toLayer(() => fail)
  ).pipe(
    Layer.provide([KeeperLayer, LateLayer]),
    Layer.provideMerge([Workflows.layer(), Workflows.layerQueues]),
    Layer.provide(Setup.layer({ database }))
  )
}

const until = <A, E, R>(effect: Effect.Effect<A, E, R>, isDone: (value: A) => boolean) =>
  Effect.repeat(effect, { until: isDone, schedule: Schedule.spaced("10 millis") })

const tokenOf = <Failure extends Schema.Top>(
  deferred: DurableDeferred.DurableDeferred<Schema.Void, Failure>,
  executionId: string
) => DurableDeferred.tokenFromExecutionId(deferred, { workflow: Waiting, executionId })

/** Stores `failure` in every place. */
export const store = (database: string, failure: CallError): Effect.Effect<void, unknown> =>
  Effect.gen(function* () {
    const executionId = yield* Waiting.execute({ error: failure }, { discard: true })
    yield* DurableDeferred.fail(Signal, { token: tokenOf(Signal, executionId), error: failure })
    yield* until(Waiting.poll(executionId), (result) => Option.getOrUndefined(result)?._tag === "Suspended")
    yield* Effect.flip(Failed.execute({}))
    yield* (yield* queue).offer(failure)

    const keepers = yield* Keepers
    yield* keepers.register("keeper", Keeper, { error: failure })
    const keeper = keepers.client(Keeper, "keeper")
    yield* Effect.flip(keeper.Keyed({ key: "only" }))
    yield* Notes.send("keeper", "Fail", { error: failure }, { id: "dead" })
    yield* until(Stream.runCollect(Notes.deadLetters), (letters) => letters.length > 0)
    yield* Notes.send("keeper", "Note", { place: "inbox", error: failure }, { id: "note", at: Date.now() + DELAY_MS })
    yield* keeper.Keep({ error: failure })
    yield* until(keeper.Read(), (found) => "returned send" in found)
  }).pipe(Effect.provide(layerOf(database, failure)))

/** Returns the error of every place. */
export const read = (database: string): Effect.Effect<Readonly<Record<string, unknown>>, unknown> =>
  Effect.gen(function* () {
    const keeper = (yield* Keepers).client(Keeper, "keeper")
    const late = (yield* Lates).ensure(Late, "late", {})
    const unused = new error({ name: "", reason: "Crashed", detail: "" })
    const executionId = yield* Waiting.executionId({ error: unused })
    yield* DurableDeferred.succeed(Go, { token: tokenOf(Go, executionId), value: undefined })
    const [letter] = yield* Stream.runCollect(Notes.deadLetters)
    return {
      ...yield* until(keeper.Read(), (found) => "timer" in found && "inbox" in found),
      ...yield* until(late.Read(), (found) => "pending send" in found),
      ...yield* Waiting.execute({ error: unused }),
      "keyed response": yield* Effect.flip(keeper.Keyed({ key: "only" })),
      "workflow result": yield* Effect.flip(Failed.execute({})),
      "dead letter": (letter?.payload as { readonly error: unknown }).error,
      queue: yield* (yield* queue).take(Effect.succeed)
    }
  }).pipe(Effect.provide(layerOf(database)))

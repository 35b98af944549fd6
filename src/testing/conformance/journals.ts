/**
 * Defines `Journal`, a process type for conformance cases that saves a snapshot after each call. Its state is a list of
 * lines to which handlers append, so a lost or repeated turn shows as a missing or duplicate line.
 */
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import * as Process from "../../Process.ts"
import * as Sworm from "../../Sworm.ts"
import type { SwormClient } from "../../SwormClient.ts"
import * as View from "../../View.ts"
import type { BackendServices } from "./Harness.ts"
import { preferredNodesPlacement } from "./probeFixture.ts"

const LinePayload = { line: Schema.String }
const Lines = Schema.Array(Schema.String)

/** The delay of the timer with which the `Count` message schedules the next `Count` message. */
const COUNT_INTERVAL_MS = 20

export const Journal = Process.make("Journal", {
  args: { title: Schema.String },
  state: Lines,
  snapshot: "eachCall",
  protocol: [
    /** Appends a line, and returns the number of lines. The line is also the idempotency key. */
    Rpc.make("Write", { payload: LinePayload, success: Schema.Int, primaryKey: ({ line }) => line }),
    /** Appends a line, without an idempotency key. */
    Rpc.make("Note", { payload: LinePayload }),
    /** Fails with "missing" unless the state contains the payload's line. The line is also the idempotency key. */
    Rpc.make("Expect", { payload: LinePayload, error: Schema.Literal("missing"), primaryKey: ({ line }) => line }),
    /** Sets a timer that sends the message `Note` with the payload's line after `millis`. */
    Rpc.make("NoteAfter", { payload: { ...LinePayload, millis: Schema.Int }, primaryKey: ({ line }) => line }),
    /** Appends the number `step` as a line, and sets a timer that sends `Count` with `step + 1`. */
    Rpc.make("Count", { payload: { step: Schema.Int }, primaryKey: ({ step }) => String(step) }),
    /**
     * Makes the process join a group from within its handler, so that the response is sent only after the group
     * membership has been stored.
     */
    Rpc.make("Join", { payload: { group: Schema.String } }),
    Rpc.make("Read", { success: Lines }),
    Rpc.make("Title", { success: Schema.String }),
    Rpc.make("Where", { success: Schema.String }),
    Rpc.make("Close")
  ]
})

export const Text = View.of(Journal, "Text", Lines, (lines) => lines)

type JournalRpcs = (typeof Journal)["protocol"][number]

/** The service tag of all sworms of journals. */
export interface Journals {
  readonly "~sworm/conformance/Journals": true
}

export type JournalOptions = Omit<Sworm.SwormOptions<readonly [typeof Journal]>, "processes">
export type JournalSworm = Sworm.ServiceClass<Journals, string, typeof Journal>
export type JournalsClient = SwormClient<typeof Journal>

/**
 * Declares a sworm of `Journal` processes. By default, a name such as `x@b` is placed on node b, and rebalancing is
 * off, so that a process stays on the node to which a case has moved it.
 */
export const makeJournalSworm = (id: string, options: JournalOptions = {}): JournalSworm =>
  Sworm.Service<Journals>()(`conformance/${id}` as string, {
    durable: false,
    placement: preferredNodesPlacement,
    redistribution: "passive",
    ...options,
    processes: [Journal]
  })

/** Callbacks by which a case observes and delays the journals of one node. */
export interface JournalHooks {
  readonly onOpen: (name: string) => Effect.Effect<void>
  readonly onClose: (name: string) => Effect.Effect<void>
  /** Runs inside a handler, after the handler has appended `line` to the state. */
  readonly onAppend: (line: string) => Effect.Effect<void>
}

/** Returns the layer that hosts a sworm of `Journal` processes on one node, and calls the given hooks. */
export const journalsLayer = (
  sworm: JournalSworm,
  { onAppend, onClose, onOpen }: JournalHooks
): Layer.Layer<Journals, never, BackendServices> => {
  const append = (line: string, { state }: Process.Self<ReadonlyArray<string>, JournalRpcs>): Effect.Effect<number> =>
    Effect.flatMap(
      Ref.updateAndGet(state, (lines) => [...lines, line]),
      (lines) => Effect.as(onAppend(line), lines.length)
    )
  return sworm.layer.pipe(Layer.provide(sworm.toLayer(Journal, {
    init: ({ name }) => Effect.as(Effect.acquireRelease(onOpen(name), () => onClose(name)), []),
    handlers: {
      Write: ({ line }, self) => append(line, self),
      Note: ({ line }, self) => Effect.asVoid(append(line, self)),
      Expect: ({ line }, { state }) =>
        Effect.flatMap(Ref.get(state), (lines) => lines.includes(line) ? Effect.void : Effect.fail("missing" as const)),
      NoteAfter: ({ line, millis }, { timers }) => timers.after("Note", millis, { line }, { id: line }),
      Count: ({ step }, self) =>
        Effect.andThen(
          self.timers.after("Count", COUNT_INTERVAL_MS, { step: step + 1 }),
          Effect.asVoid(append(`${step}`, self))
        ),
      Join: ({ group }, { name }) => Effect.orDie(Effect.flatMap(sworm, (client) => client.join(group, name))),
      Read: (_, { state }) => Ref.get(state),
      Title: (_, { args }) => Effect.succeed(args.title),
      Where: (_, { node }) => Effect.succeed(node),
      Close: (_, { stop }) => stop
    }
  })))
}

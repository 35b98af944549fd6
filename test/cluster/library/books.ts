/** The sworms of `library.ts`. */
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { randomBytes } from "node:crypto"
import process from "node:process"
import { Placement, Process, Sends, Sworm } from "@sworm/sworm"

const text = Schema.String
const state = Schema.Struct({ lines: Schema.Array(text), padding: text })
const protocol = [
  /** Adds a line and `bytes` of padding, and returns the number of lines. The line is the idempotency key. */
  Rpc.make("Append", {
    payload: { line: text, bytes: Schema.Int },
    success: Schema.Int,
    primaryKey: ({ line }) => line
  }),
  /** Adds a line. The line "poison" kills the node instead. */
  Rpc.make("Note", { payload: { line: text } }),
  Rpc.make("Remind", { payload: { line: text, inMs: Schema.Int } }),
  Rpc.make("Read", {
    success: Schema.Struct({ node: text, lines: Schema.Array(text), bytes: Schema.Int, timers: Schema.Int })
  })
] as const

/** In memory, a book has no snapshots. */
export const Book = Process.make("Book", { state, protocol })
export const Replicated = Process.make("Replicated", { state, protocol, snapshot: "eachCall" })
/** A book with `run`. */
export const Feed = Process.make("Feed", { state, protocol })
/** A book that sends lines to other books, and notes the sends that return. */
export const Author = Process.make("Author", {
  state,
  protocol: [...protocol, Rpc.make("Send", { payload: { to: text, lines: Schema.Array(text) } })]
})

/** Places a name such as `one@a` on the node "a", for as long as that node hosts the sworm. */
const steer = Placement.make(
  "steer",
  (name, candidates) => candidates.find(({ id }) => id === name.split("@")[1]) ?? candidates[0]
)

export class Plain extends Sworm.Service<Plain>()("Plain", {
  processes: [Book],
  durable: false,
  snapshot: false,
  placement: steer,
  redistribution: "passive"
}) {}
export class Majority extends Sworm.Service<Majority>()("Majority", {
  processes: [Book, Replicated],
  durable: false,
  snapshot: false,
  placement: Placement.keepMajority(steer)
}) {}
export class Durable extends Sworm.Service<Durable>()("Durable", {
  processes: [Book, Feed, Author],
  durable: true,
  placement: steer,
  redistribution: "passive"
}) {}

/** The names whose `run` has begun on this node. */
export const begunRuns: Array<string> = []
/** The lines that `Note` has added on this node. */
export const notedLines: Array<string> = []

type Self = Process.Self<typeof state.Type, typeof protocol[number]>

const killNode = Effect.andThen(Effect.sync(() => process.kill(process.pid, "SIGKILL")), Effect.never)

const append = (self: Pick<Self, "state">, line: string, bytes = 0) =>
  Ref.modify(self.state, ({ lines, padding }) => [
    lines.length + 1,
    // The padding is random, so that compression can't bring a state below a limit.
    { lines: [...lines, line], padding: padding + randomBytes(bytes).toString("base64").slice(0, bytes) }
  ])

const init = () => Effect.succeed({ lines: [], padding: "" })
const handlers = {
  Append: ({ bytes, line }: { readonly line: string; readonly bytes: number }, self: Self) => append(self, line, bytes),
  Note: ({ line }: { readonly line: string }, self: Self) =>
    line === "poison" ? killNode : Effect.map(append(self, line), () => void notedLines.push(line)),
  Remind: ({ inMs, line }: { readonly line: string; readonly inMs: number }, { timers }: Self) =>
    timers.after("Note", inMs, { line }, { id: line }),
  Read: (_: void, self: Self) =>
    Effect.map(
      Effect.all([Ref.get(self.state), self.timers.list]),
      ([{ lines, padding }, timers]) => ({ node: self.node, lines, bytes: padding.length, timers: timers.length })
    )
}

/** Returns the layers that host the sworms. The `run` of the feed `lethalFeed` kills this node. */
export const hostLayers = (lethalFeed?: string) => ({
  Plain: Layer.provide(Plain.layer, Plain.toLayer(Book, { init, handlers })),
  Majority: Layer.provide(Majority.layer, [
    Majority.toLayer(Book, { init, handlers }),
    Majority.toLayer(Replicated, { init, handlers })
  ]),
  Durable: Layer.provide(Durable.layer, [
    Durable.toLayer(Book, { init, handlers }),
    Durable.toLayer(Feed, {
      init,
      handlers,
      run: ({ name }) =>
        Effect.andThen(Effect.sync(() => begunRuns.push(name)), name === lethalFeed ? killNode : Effect.never)
    }),
    Durable.toLayer(Sends.from(Author, [Book]), {
      init,
      handlers: {
        ...handlers,
        Send: ({ lines, to }, self) =>
          Effect.forEach(lines, (line) => self.send(Book, to, "Note", { line }, { start: {} }), { discard: true })
      },
      returned: ({ payload, reason }, self) => Effect.asVoid(append(self, `${JSON.stringify(payload)} ${reason}`))
    })
  ])
})

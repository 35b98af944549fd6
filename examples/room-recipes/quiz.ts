/** A quiz for thousands of viewers. README.md explains the design. */
import { Array, Effect, Layer, Ref, Schedule, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Collection, Process, Sworm } from "@sworm/sworm"
import * as Remote from "@sworm/sworm/remote"
import * as Room from "@sworm/sworm/room"

const [question, choice] = [Schema.Int, Schema.Int]
const team = Schema.Literals(["red", "blue"])
const Viewer = Schema.Struct({ user: Schema.String, team })
const Board = Schema.Struct({ question, score: Schema.Int })

const Answer = Rpc.make("Answer", {
  payload: { question, choice },
  error: Schema.Literal("TooLate")
}).middleware(Room.Member)
const Reveal = Rpc.make("Reveal", { payload: { question, correct: choice } })

export const Quiz = Room.from(
  Process.make("Quiz", {
    state: Schema.Struct({ question, red: Schema.Int, blue: Schema.Int }),
    protocol: [Answer, Reveal],
    snapshot: { every: "call", groupCommit: true },
    mailboxCapacity: 20_000,
    idleTimeout: "1 minute"
  }),
  {
    join: Rpc.make("Join", { payload: Viewer, success: Board }),
    connection: Viewer,
    event: Board,
    reduce: (_, board) => board,
    signal: Schema.Struct({ viewers: Schema.Int })
  }
)
// `Reveal` is not exposed, so only your backend can call it.
export const QuizApi = Remote.expose(Quiz, ["Answer"], { room: true })

// The rest belongs in a file that only the server imports.
export class Quizzes extends Sworm.Service<Quizzes>()("Quizzes", {
  processes: [Quiz],
  durable: true
}) {}
const answers = Collection.of(Quiz, "answers", Schema.Struct({ team, choice }))

export const QuizLayer = Quizzes.toLayer(Quiz, {
  init: () => Effect.succeed({ question: 0, red: 0, blue: 0 }),
  run: (self) =>
    Quiz.connections(self).pipe(
      Effect.flatMap((all) => Quiz.signal(self, { viewers: all.length })),
      Effect.repeat(Schedule.spaced("1 second")),
      Effect.asVoid
    ),
  handlers: {
    ...Room.handlers(Quiz, {
      connect: ({ payload }) => Effect.succeed(payload),
      snapshot: Effect.fnUntraced(function* ({ data }, self) {
        const quiz = yield* Ref.get(self.state)
        return { question: quiz.question, score: quiz[data.team] }
      })
    }),
    Answer: Effect.fnUntraced(function* ({ choice, question }, self) {
      const isOpen = question === (yield* Ref.get(self.state)).question
      if (!isOpen) return yield* Effect.fail("TooLate" as const)
      const { team, user } = (yield* Quiz.caller(self)).data
      yield* answers.set(self, user, { team, choice })
    }),
    Reveal: Effect.fnUntraced(function* ({ correct, question }, self) {
      const quiz = { ...yield* Ref.get(self.state) }
      if (question !== quiz.question) return // a retry, or a double click
      let page = yield* answers.list(self, { limit: 1000 })
      while (true) {
        for (const { value } of page.entries) {
          if (value.choice === correct) quiz[value.team]++
        }
        if (page.next === undefined) break
        page = yield* answers.list(self, page.next)
      }
      quiz.question++
      yield* answers.clear(self)
      yield* Ref.set(self.state, quiz)
      const all = yield* Quiz.connections(self)
      const teams = Array.groupBy(all, ({ data }) => data.team)
      for (const members of Object.values(teams)) {
        const score = quiz[members[0].data.team]
        const board = { question: quiz.question, score }
        yield* Quiz.emit(self, board, { to: members.map(({ id }) => id) })
      }
    })
  }
}).pipe(Layer.provide(Room.layer))

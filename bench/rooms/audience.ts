/** Measures how long 2,000 clients wait if they all answer at once, in the manual's quiz on PostgreSQL. */
import { Effect, Layer } from "effect"
import * as Remote from "@sworm/sworm/remote"
import * as Setup from "@sworm/sworm/setup"
import * as Web from "@sworm/sworm/web"
import { currentRuntimeName } from "../../scripts/runtimes.ts"
import { startServer, withPostgres } from "../../test/adapters/postgres/servers.ts"
import { Quiz, QuizLayer, Quizzes } from "../../examples/room-recipes/quiz.ts"
import { Callees } from "../callees.ts"
import { notify } from "../logs.ts"
import { concurrently, type Figures, measure, median, type Options, rounded } from "../measure.ts"
import { folderOnDisk } from "../stored/disk.ts"
import { serve } from "../web.ts"
import { connectToRoom, type RoomRequest } from "./clients.ts"

const ID = "room.audience"
const CLIENTS = 2000
const CONCURRENT_JOINS = 100

/** Serves the quiz, and lets clients create it and reveal its answers. Returns the port. */
export const serveQuiz = async (database: string): Promise<number> => {
  // The recipe keeps `Reveal` for its backend, so `expose` would reject that message.
  const QuizApi = { ...Remote.expose(Quiz, ["Answer"], { room: true, create: true }), tags: ["Answer", "Reveal"] }
  const routes = Web.layer(Quizzes, QuizApi, { path: "/topics", allow: () => Effect.succeed(true) })
  const node = Layer.provide(Quizzes.layer, [QuizLayer, Setup.layer({ database, listen: "127.0.0.1:0" })])
  return await serve(Layer.provide(routes, node) as never)
}

const measureAnswers = async (port: number, options: Options): Promise<void> => {
  await (await connectToRoom(port, () => {}))("create", {})
  const viewers: Array<RoomRequest> = []
  let onScore = (_score: number): void => {}
  await concurrently(CONCURRENT_JOINS, CLIENTS, async () => {
    const token = crypto.randomUUID()
    const request = await connectToRoom(port, (text) => {
      const score = /"score":(\d+)/.exec(text)?.[1]
      if (score !== undefined) onScore(Number(score))
    }, [["sworm-connection", token]])
    await request("join", { token, input: { user: token, team: viewers.push(request) % 2 === 0 ? "red" : "blue" } })
  })
  const rounds: Array<ReadonlyArray<number>> = []
  const round = async (): Promise<number> => {
    const [answer, startMs] = [{ question: rounds.length, choice: 1 }, performance.now()]
    const waitsMs = await Promise.all(
      viewers.map((request) => request("Answer", answer).then(() => performance.now() - startMs))
    )
    rounds.push(waitsMs)
    const scores: Array<number> = []
    const allScored = new Promise<void>((resolve) =>
      onScore = (score) => void (scores.push(score) === CLIENTS && resolve())
    )
    await Promise.all([viewers[0]!("Reveal", { question: answer.question, correct: 1 }), allScored])
    if (scores.some((score) => score !== rounds.length * CLIENTS / 2)) throw new Error("An answer was not counted")
    return Math.max(...waitsMs)
  }
  const seen = () => ({ medianMs: rounded(median(rounds.slice(1).flat())), coldMs: rounded(Math.max(...rounds[0]!)) })
  await measure({ id: ID, unit: "ms", params: { clients: CLIENTS }, round, seen }, options)
}

export const audienceFigures: Figures = async (wanted, options) => {
  if (currentRuntimeName !== "node" || !wanted(ID)) return
  if (!withPostgres.isMet) return notify(`${ID} is left out: ${withPostgres.otherwise}`)
  await Effect.runPromise(Effect.scoped(Effect.gen(function* () {
    const { url } = yield* startServer({ under: folderOnDisk() })
    const callees = new Callees()
    yield* Effect.addFinalizer(() => Effect.sync(() => callees.end()))
    yield* Effect.promise(async () => measureAnswers(await callees.start("quiz", ["--urls", url]) as number, options))
  })))
}

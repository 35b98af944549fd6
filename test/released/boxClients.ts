/** Clients that begin, fill and end boxes all the time. Each has one name, and picks another node for each operation. */
import { assert } from "@effect/vitest"
import { Array as Arr, Effect, Fiber, Random } from "effect"
import { type CommandFailed, NeverCame, type NodeGone, waitUntil } from "../cluster/harness.ts"
import { named } from "../cluster/load.ts"
import { type Answer, BoxModel, type Kind, LEASE_MS, lives, type Operation, type Script } from "./boxModel.ts"
import type { Depot } from "./depots.ts"

const send = (
  node: Depot,
  name: string,
  { kind, value }: Operation
): Effect.Effect<Answer, CommandFailed | NodeGone> => {
  switch (kind) {
    case "register":
      return Effect.as(node.ask(kind, { name, value }), "done")
    case "lease":
      return Effect.as(node.ask("register", { name, value, lease: LEASE_MS }), "done")
    case "unregister":
      return Effect.as(node.ask(kind, name), "done")
    case "ensure":
    case "append":
      return node.ask(kind, { name, value })
    case "read":
    case "stop":
      return node.ask(kind, name)
  }
}

const answerOf = (failure: CommandFailed | NodeGone): Answer => {
  const why = failure._tag === "CommandFailed" ? failure.error.reason ?? failure.error.tag : undefined
  assert.notStrictEqual(why, "Defect", failure.message)
  return why === "NameTaken" || why === "NotRegistered" ? why : "unknown"
}

interface Exchange extends Operation {
  readonly sentAt: string
  readonly through: string
  outcome: string
}

const lineOf = ({ kind, outcome, sentAt, through, value }: Exchange): string =>
  `${sentAt} ${kind} ${value} through ${through}: ${outcome}`

class BoxClient {
  readonly #name: string
  readonly #callers: () => ReadonlyArray<Depot>
  readonly #model = new BoxModel()
  readonly #history: Array<Exchange> = []
  /** The number of scripts that have had a definite answer to each operation. */
  completed = 0

  constructor(name: string, callers: () => ReadonlyArray<Depot>) {
    this.#name = name
    this.#callers = callers
  }

  /** Lists the last operations. Repeated ones are left out, so that polling doesn't hide what came before it. */
  describe(): string {
    const distinct = Arr.dedupeAdjacentWith(this.#history, (a, b) => a.kind === b.kind && a.outcome === b.outcome)
    return [`"${this.#name}" has sent ${this.#history.length} operations:`, ...distinct.slice(-20).map(lineOf)].join(
      "\n"
    )
  }

  readonly ask = Effect.fnUntraced({ self: this }, function* (this: BoxClient, kind: Kind) {
    const [node] = yield* Random.shuffle(this.#callers())
    const operation = { kind, value: this.#history.length }
    const exchange = { ...operation, sentAt: new Date().toISOString(), through: node!.id, outcome: "no answer yet" }
    this.#history.push(exchange)
    const result = yield* Effect.result(send(node!, this.#name, operation))
    const answer = result._tag === "Success" ? result.success : answerOf(result.failure)
    exchange.outcome = result._tag === "Success" ? JSON.stringify(answer) : result.failure.message
    if (this.#model.accepts(operation, answer)) return answer
    return assert.fail(
      `The last answer of "${this.#name}" is wrong:\n${this.#history.slice(-20).map(lineOf).join("\n")}`
    )
  })

  /** `pauseMs` limits the load. */
  readonly run = Effect.fnUntraced({ self: this }, function* (this: BoxClient, script: Script, pauseMs: number) {
    const readUntil = (what: string, holds: (answer: Answer) => boolean) =>
      waitUntil(`"${this.#name}" ${what}`, Effect.map(Effect.delay(this.ask("read"), pauseMs), holds)).pipe(
        Effect.mapError((error) => withHistories(error, [this]))
      )
    for (const step of script) {
      if (step === "expiry") {
        yield* readUntil("expires", (answer) => answer === "NotRegistered")
        continue
      }
      const answer = yield* this.ask(step)
      if (answer === "unknown") return yield* Effect.asVoid(readUntil("answers", (next) => next !== "unknown"))
      // a script that was given up has left a box, which has no lease
      if (step === "lease" && answer === "NameTaken") return
      yield* Effect.sleep(yield* Random.nextBetween(0, 2 * pauseMs))
    }
    this.completed++
  })
}

const withHistories = ({ message }: NeverCame, stuck: ReadonlyArray<BoxClient>): NeverCame =>
  new NeverCame([message, ...stuck.map((client) => client.describe())].join("\n"))

const briefNames = named("brief", 6)
const lastingNames = named("lasting", 4)

/** Starts clients whose names end all the time, and some whose names only grow, and sleep now and then. */
export const startClients = Effect.fnUntraced(function* (callers: () => ReadonlyArray<Depot>) {
  const brief = briefNames.map((name) => new BoxClient(name, callers))
  const lasting = lastingNames.map((name) => new BoxClient(name, callers))
  const all = [...brief, ...lasting]
  const liveAll = (client: BoxClient) =>
    Effect.flatMap(
      Random.shuffle(lives),
      (scripts) => Effect.forEach(scripts, (script) => client.run(script, 20), { discard: true })
    )
  const loops = [...brief.map(liveAll), ...lasting.map((client) => client.run(["ensure"], 300))]
  let isOn = true
  const fiber = yield* Effect.forkScoped(
    Effect.forEach(loops, (loop) => Effect.repeat(loop, { while: () => isOn }), { concurrency: "unbounded" })
  )
  return {
    names: [...briefNames, ...lastingNames],
    /** Waits until each client has completed three more scripts. Fails if one has had a wrong answer. */
    goOn: Effect.suspend(() => {
      const before = all.map(({ completed }) => completed)
      const behind = () => all.filter(({ completed }, at) => completed < before[at]! + 3)
      return waitUntil("all clients go on", () => behind().length === 0).pipe(
        Effect.mapError((error) => withHistories(error, behind())),
        Effect.raceFirst(Fiber.join(fiber))
      )
    }),
    stop: Effect.andThen(Effect.sync(() => isOn = false), Fiber.join(fiber)),
    /** Reads each name once more. */
    check: Effect.forEach(
      all,
      (client) => Effect.map(client.ask("read"), (answer) => assert.notStrictEqual(answer, "unknown"))
    )
  }
})

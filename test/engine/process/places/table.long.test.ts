/** Tries each cell of the table in the docstring of `Process.Self` through each fault. The expected values are read from there. */
import { readFileSync } from "node:fs"
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Layer, Option, Stream } from "effect"
import { Handoff } from "@sworm/sworm"
import { currentMistakes } from "../../../../src/util/options/setupMistakes.ts"
import { ACTIONS, makeProgram, type Program, Subject, TIMER_MS } from "./program.ts"
import { type DurableWorld, durableWorld } from "./world.ts"

const [table] = /^\| in \| change the state .*?(?=\n\n)/ms.exec(
  readFileSync("src/Process.ts", "utf8").replace(/^ \* ?/gm, "")
)!
const [header, , ...rows] = table.replaceAll("`", "").split("\n")
  .map((line) => line.split("|").slice(1, -1).map((cell) => cell.trim()))
const TABLE = new Map(
  rows.flatMap(([places, ...cells]) => places!.replace(", ", ",stop: ").split(",").map((place) => [place, cells]))
)

type Services = Layer.Success<Program["layer"]> | Handoff.Handoff
type Trigger = (program: Program) => Effect.Effect<unknown, unknown, Services>

const client = ({ Subjects }: Program, name = "subject") => Effect.map(Subjects, (all) => all.client(Subject, name))
const begin =
  (how: "call" | "timer" | "send" | "return" | "fork" | "die" | "stop", name?: string): Trigger => (program) =>
    Effect.flatMap(client(program, name), (subject) => subject.Begin({ how }))
const register = ({ Subjects }: Program, name: string) =>
  Effect.flatMap(Subjects, (all) => all.register(name, Subject, {}))
const nothing: Trigger = () => Effect.void

/** What makes the code in each place run. */
const TRIGGERS: Record<string, Trigger> = {
  "init": (program) => register(program, "subject"),
  "a handler": (program) => Effect.flatMap(client(program), (subject) => subject.Act()),
  "a handler with Reads": (program) => Effect.flatMap(client(program), (subject) => subject.Read()),
  "a reentrant handler": begin("call"),
  "a stream's body": (program) => Effect.flatMap(client(program), (subject) => Stream.runDrain(subject.Watch())),
  "a timer's handler": begin("timer"),
  "a send's handler": begin("send", "other"),
  "returned": begin("return"),
  "run": nothing,
  "Process.commit": nothing,
  "a forked fiber": begin("fork"),
  "stop: Idle": nothing,
  "stop: Crashed": begin("die"),
  "stop: Followed": Effect.fnUntraced(function* (program) {
    yield* (yield* program.Subjects).link({ strategy: "one_for_all", names: ["other", "subject"] })
    yield* begin("die", "other")(program)
  }),
  "stop: Moved": ({ id }) => Effect.flatMap(Handoff.Handoff, (handoff) => handoff.move(id, "subject", "b")),
  "stop: Shutdown": nothing,
  "stop: Superseded": nothing,
  "stop: Ended": begin("stop"),
  "stop: Unregistered": ({ Subjects }) => Effect.flatMap(Subjects, (all) => all.unregister("subject"))
}

const FAULTS = ["a kill", "a clean stop", "a sleep", "an outage"] as const
type Fault = typeof FAULTS[number]

const WRITE_MS = 50
const OUTAGE_MS = 2000

/** Lets both sides of a split run the processes, and heals it. */
const splitAndHeal = async (
  { pass, world }: DurableWorld<Services>,
  programs: ReadonlyArray<Program>
): Promise<void> => {
  world.network.partition(["a"], ["b"])
  for (let second = 0; second < 40 && programs.some(({ seen }) => seen.isArmed); second++) {
    if (second === 20) world.network.heal()
    // the calls keep the copies from becoming passive
    for (const program of programs) {
      for (const id of ["a", "b"]) world.run(id, Effect.flatMap(client(program), (subject) => subject.Get()))
    }
    await pass(1000)
  }
}

/** Runs the actions of one row, lets the fault happen, and starts the node "last", which has only what is stored. */
const play = async (place: string, fault: Fault) => {
  const cells = TABLE.get(place)!
  const beginOutage = Effect.runSync(Effect.cached(Effect.sync((): void => {
    world.stores.change({ away: "refusing" })
    world.timeline.at(world.timeline.nowMs + OUTAGE_MS, () => world.stores.heal())
  })))
  const programs = ACTIONS.filter((_, at) => cells[at] !== "–")
    .map((action) => makeProgram(place, action, fault === "an outage" ? beginOutage : Effect.void))
  // a strict backend never has two copies
  const backend = place === "stop: Superseded" ? "gossip" : "strict"
  const cluster = durableWorld(Layer.mergeAll(Layer.empty, ...programs.map(({ layer }) => layer)), backend)
  const { leave, pass, run, start, until, world } = cluster
  await start("a")
  const prepare = Effect.fnUntraced(function* (program: Program) {
    for (const name of ["subject", "other"]) yield* register(program, name)
    yield* (yield* client(program)).Fill()
  })
  // A sworm's first process takes longer to start, and the outage would begin before all have reached `init`.
  const prepareForInit = (program: Program) => register(program, "other")
  await run("a", Effect.forEach(programs, place === "init" ? prepareForInit : prepare, { concurrency: "unbounded" }))
  if (place === "stop: Moved" || place === "stop: Superseded") await start("b")

  for (const { seen } of programs) seen.isArmed = true
  const calls = programs.map((program) => world.run("a", TRIGGERS[place]!(program))!)
  if (place === "stop: Shutdown") await leave("a")
  if (place === "stop: Superseded") await splitAndHeal(cluster, programs)
  await until("all have acted", () => programs.every(({ seen }, at) => seen.exit && calls[at]!.exit))

  // an answer promises that its turn is stored, so the kill follows at once
  const isAnswered = ["a handler", "a reentrant handler", "a stream's body"].includes(place)
  if (fault === "a kill" && !isAnswered) await pass(cells.includes("soon") ? 1000 + WRITE_MS : WRITE_MS)
  if (fault === "a clean stop") { for (const { id } of world.running) await leave(id) }
  if (fault === "an outage") await pass(OUTAGE_MS + 3000)
  if (fault === "a sleep") {
    const isInMemory = ({ Subjects }: Program): boolean =>
      world.ready.some((node) =>
        Option.isSome(world.look(node, Effect.flatMap(Subjects, (all) => all.running().whereis("subject")))!)
      )
    // a linked process only becomes passive
    if (place === "stop: Followed") await pass(10_000)
    else await until("all sleep", () => !programs.some(isInMemory))
  }
  for (const id of world.nodes.keys()) world.crash(id)
  await start("last")
  await pass(TIMER_MS + 1000)
  return { ...cluster, programs }
}

/** Whether the action has had its effect, once. */
const isKept = Effect.fnUntraced(function* (program: Program) {
  const found = yield* Effect.result((yield* client(program, program.action === "send" ? "other" : "subject")).Get())
  if (found._tag === "Failure") {
    assert.strictEqual(found.failure.reason, "NotRegistered")
    return program.action === "self.stop" ? true : "ended"
  }
  const { isChanged, isWritten, rings } = found.success
  assert.isAtMost(rings, 1)
  return isChanged || isWritten || rings === 1
})

describe("the manual's table of what is stored when", () => {
  it("lists the same places and actions as this test", () => {
    assert.deepStrictEqual(header!.slice(1), [...ACTIONS])
    assert.deepStrictEqual([...TABLE.keys()], Object.keys(TRIGGERS))
  })

  for (const [place, cells] of TABLE) {
    it.each(FAULTS)(`matches what is really stored (code in: ${place}, scenario: %s)`, async (fault) => {
      const { programs, run, warnings } = await play(place, fault)
      const wrong: Array<string> = []
      for (const program of programs) {
        const { action, id, seen: { exit } } = program
        const kept = await run("last", isKept(program))
        const logged = warnings().filter((line) => line.includes(`"subject" of "${id}"`)).join("\n")
        const isLossLogged = logged.includes("outside a turn is not stored")
        const isMistake = place.endsWith("Reads") && currentMistakes().some((text) => text.includes("may only read"))
        const isStored = kept === true && !isLossLogged
        const hasFailed = Exit.isFailure(exit!)
        const hasRead = Exit.isSuccess(exit!) && Option.isOption(exit.value) && Option.isSome(exit.value)
        const holds: Record<string, boolean> = {
          "turn": isStored,
          "element": isStored,
          "soon": isStored,
          "first write": fault === "a kill" ? kept === false : isStored,
          "yes": hasRead || (hasFailed && fault === "an outage"),
          "may fail": hasRead || hasFailed,
          "rejected": kept !== true && hasFailed &&
            (action === "change the state" ? isMistake : /is refused|can't use a collection/.test(logged)),
          "dropped": kept === false && isLossLogged,
          "ended": kept === (action === "self.stop" || "ended") && !isLossLogged
        }
        const cell = cells[ACTIONS.indexOf(action)]!
        if (!holds[cell]) wrong.push(`${action} is not "${cell}": kept ${kept}, ${String(exit)}, ${logged}`)
      }
      assert.isEmpty(wrong, wrong.join("\n"))
    })
  }
})

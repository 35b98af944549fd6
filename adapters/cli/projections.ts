/** The subcommands of `sworm projection`. */
import { Effect } from "effect"
import { Argument, Command, Flag } from "effect/cli"
import { MAX_COUNTED_MARKERS, type ProjectionStatus } from "../../src/model/hosted/projections.ts"
import { describeProjection, type ProjectionId } from "../../src/durable/projections/rules.ts"
import { CommandError, ExitCode, get, post, type Target } from "./httpClient.ts"
import { commonFlags, printingOutput } from "./options.ts"
import { green, table } from "./output.ts"

const getProjections = get<ReadonlyArray<ProjectionStatus>>("/projections")

const fullNameOf = ({ name, sworm, type }: ProjectionId): string => `${sworm}/${type}/${name}`

const describeStatus = ({ failure, sharesTableWith, status, waitsFor }: ProjectionStatus): string => {
  const sharing = sharesTableWith && `shares its table with ${fullNameOf(sharesTableWith)}`
  const note = sharing ?? failure ??
    (waitsFor && `waits for ${waitsFor === "deploy" ? "the deploy" : "a confirmation"}`)
  return note === undefined ? status : `${status}: ${note}`
}

const nameArgument = Argument.String("name").pipe(
  Argument.withDescription("The name of the projection, or SWORM/TYPE/NAME if several have that name")
)

const findProjection = (given: string): Effect.Effect<ProjectionId, CommandError, Target> =>
  Effect.flatMap(getProjections, (all) => {
    const matches = all.filter((one) => one.name === given || fullNameOf(one) === given)
    const ids = matches.map(({ name, sworm, type }) => ({ sworm, type, name }))
    if (ids.length === 1) return Effect.succeed(ids[0]!)
    const message = ids.length === 0
      ? `There is no projection "${given}". "sworm projection ls" lists the projections`
      : `Several projections have the name "${given}". Choose one of ${ids.map(fullNameOf).join(", ")}`
    return Effect.fail(new CommandError({ code: ExitCode.refused, message }))
  })

const ls = Command.make(
  "ls",
  commonFlags,
  printingOutput(function* () {
    const all = yield* getProjections
    const rows = all.map((one) => [
      fullNameOf(one),
      describeStatus(one),
      one.backlog < MAX_COUNTED_MARKERS ? one.backlog : `${one.backlog}+`,
      `${Math.round(one.lagMs / 1000)} s`,
      one.unknownRows
    ])
    const headings = ["projection", "status", "backlog", "lag", "unknown rows"]
    return { json: all, text: all.length === 0 ? "There are no projections" : table(headings, rows) }
  })
).pipe(Command.withDescription("Lists the projections, and how far their tables are behind"))

const deleteUnknown = Flag.Boolean("delete-unknown").pipe(
  Flag.withDescription("Also deletes all rows of the table for which the store knows no process"),
  Flag.withDefault(false)
)

const rebuild = Command.make(
  "rebuild",
  { ...commonFlags, name: nameArgument, deleteUnknown },
  printingOutput(function* ({ deleteUnknown, name }) {
    const id = yield* findProjection(name)
    const json = yield* post("/rebuild", { ...id, deleteUnknown })
    return {
      json,
      text: green(`The ${describeProjection(id)} is being rebuilt. "sworm projection ls" shows its status`)
    }
  })
).pipe(Command.withDescription("Writes the row of every process to the projection's table again"))

const purge = Command.make(
  "purge",
  { ...commonFlags, name: nameArgument },
  printingOutput(function* ({ name }) {
    const id = yield* findProjection(name)
    const json = yield* post("/purge", id)
    return { json, text: green(`The backlog of the ${describeProjection(id)} is deleted. Its table is unchanged`) }
  })
).pipe(Command.withDescription("Deletes the backlog of a removed projection, which contains the names of processes"))

export const projection = Command.make("projection").pipe(
  Command.withDescription("Lists, rebuilds or purges projections"),
  Command.withSubcommands([ls, rebuild, purge])
)

/**
 * Defines the `sworm` command and all its subcommands. Most of them send requests to a single node, which knows the
 * whole cluster.
 */
import { Argument, Command, Flag } from "effect/cli"
import { availableParallelism } from "node:os"
import { call, cordon, drain, end, forget, move, restart, uncordon } from "./actions.ts"
import { backupStore } from "./backup.ts"
import { copy } from "./copy.ts"
import { events, explain, find, ls, members, top } from "./queries.ts"
import { doctor, status } from "./status.ts"
import { run } from "./run.ts"
import { stored } from "./stored.ts"
import { interrupt, resume, workflows } from "./workflows.ts"
import { exportStates, reset, state } from "./states.ts"

const nodes = Flag.Int("nodes").pipe(
  Flag.withDescription("Number of nodes; default: one for each core"),
  Flag.withDefault(availableParallelism())
)
const port = Flag.Int("port").pipe(
  Flag.withDescription("The cluster port of the first node. The other nodes use the following ports"),
  Flag.withDefault(4100)
)
const shownAt = Flag.Int("shown-at").pipe(
  Flag.withDescription("The dashboard port of the first node"),
  Flag.withDefault(4180)
)
const watch = Flag.Boolean("watch").pipe(
  Flag.withDescription("Restarts the nodes one by one when a source file changes. Processes keep their state"),
  Flag.withDefault(false)
)

const runNodes = Command.make("run", {
  program: Argument.String("program"),
  args: Argument.String("args").pipe(Argument.variadic()),
  nodes,
  port,
  shownAt,
  watch
}, run).pipe(
  Command.withDescription(
    "Runs a program as several local nodes, and restarts nodes that exit. SIGHUP starts a rolling restart"
  )
)

export const sworm = Command.make("sworm").pipe(
  Command.withDescription("Inspects and manages a Sworm cluster through any of its nodes"),
  Command.withSubcommands([
    status,
    doctor,
    members,
    top,
    ls,
    stored,
    state,
    exportStates,
    workflows,
    resume,
    interrupt,
    find,
    explain,
    events,
    call,
    move,
    restart,
    reset,
    end,
    cordon,
    uncordon,
    forget,
    drain,
    runNodes,
    backupStore,
    copy
  ])
)

/**
 * Adds faults to a generated program. Two random faults seldom meet, so most pairs are arranged: one fault strikes while the other
 * is in progress.
 */
import type { Dice } from "./dice.ts"
import * as P from "./program.ts"
import type { Theme } from "./themes.ts"

type Kinds = ReadonlyArray<P.FaultKind>

/** The scripts of a program that is being generated. */
export interface Scripts {
  duration(): number
  insert(...operations: P.Script): void
}

const when = (applies: boolean, ...kinds: Kinds): Kinds => applies ? kinds : []

/** The faults that a program can have, by their effect. A kind that is listed several times is chosen more often. */
const faultsOf = (program: P.Program): Readonly<Record<"transitions" | "outages" | "losses", Kinds>> => {
  const { backend, durable, options } = program
  const [isCluster, isStored] = [backend !== "alone", program.durable]
  return {
    /** These faults make Sworm stop and start processes in good order. */
    transitions: [
      "restartAll",
      "failingInit",
      ...when(isCluster, "move", "move", "move", "rejectedMove", "failingInit", "addNode", "addNode"),
      ...when(isCluster, "restartNode", "restartNode", "deployVersion"),
      ...when(isCluster && durable, "deploySchedule"),
      ...when(isCluster && isStored && !options.index, "deployIndex"),
      ...when(isStored, "correction", "restartAll")
    ],
    outages: [
      ...when(isCluster, "partition", "offline", "stall"),
      ...when(durable || backend === "strict", "databaseOutage", "databaseOutage")
    ],
    losses: ["kill", "kill", ...when(isCluster, "killAll", "killAll"), ...when(durable, "lostWrites")]
  }
}

/** Each fault of the theme that the setup allows is more likely than the other faults. */
export const withFaults = (program: P.Program, theme: Theme, scripts: Scripts, dice: Dice): P.Program => {
  const favourites = theme.faults
  const all = faultsOf(program)
  const favouring = (kinds: Kinds): Kinds => {
    const favoured = favourites.filter((kind) => kinds.includes(kind))
    return favoured.length > 0 && dice.chance(0.8) ? favoured : kinds
  }
  const [losses, outages, transitions] = [favouring(all.losses), favouring(all.outages), favouring(all.transitions)]
  const any = (): Kinds =>
    favouring(
      dice.chance(favourites.length > 0 ? 0.7 : 0)
        ? Object.values(all).flat()
        : dice.pick([transitions, transitions, outages, outages, losses])
    )
  const targets = P.hasHook(program, "singleton") ? [...program.names, P.SINGLETON, P.SINGLETON] : program.names
  const faultOf = (kinds: Kinds, plan: Partial<P.FaultPlan> = {}): P.Operation => ({
    kind: "fault",
    target: dice.chance(0.6) ? "self" : dice.pick(targets),
    ms: dice.pick([0, 0, 1, 3, scripts.duration()]),
    fault: {
      kind: dice.pick(kinds),
      forMs: dice.pick([500, 3000, 15_000, 40_000]),
      ...dice.chance(0.2) && { isLocal: true },
      ...plan
    }
  })

  /** The second fault strikes in the middle of the first one, or shortly before its end. */
  const overlapping = (
    first: P.Operation,
    kinds: Kinds
  ): P.Script => [first, { ...faultOf(kinds), ms: first.ms! + first.fault!.forMs * dice.pick([0.5, 0.5, 0.9]) }]
  const insertOverlapping = (first: P.Operation, kinds: Kinds): void => scripts.insert(...overlapping(first, kinds))

  if (theme.hasFullMemory) {
    // A full node matters only if a process has to start meanwhile, so most of these faults are long.
    const kinds: Kinds = ["fullAll", ...when(program.backend !== "alone", "fullNode", "fullNode")]
    const first = faultOf(kinds, dice.chance(0.5) ? { forMs: 40_000 } : {})
    const body = dice.chance(favourites.length > 0 ? 0.8 : 0.3) ? overlapping(first, any()) : [first]
    // Many scripts never run, so most of these faults have a client of their own, which later calls each process.
    if (dice.chance(0.7)) {
      const pause: P.Operation = { kind: "sleep", ms: first.fault!.forMs * dice.pick([0.4, 0.4, 0.7]) }
      const calls = program.names.map((target): P.Operation => ({ kind: "call", target, body: [{ kind: "mark" }] }))
      const client = {
        node: dice.below(program.nodes),
        atMs: dice.pick([0, 1000, 4000]),
        body: [...body, pause, ...calls]
      }
      return { ...program, clients: [...program.clients, client] }
    }
    scripts.insert(...body)
    return program
  }

  // An outside service matters only if it fails, so that is the first fault.
  if (P.hasOperation(program, "poll")) {
    const first = faultOf(["serviceOutage", "serviceOutage", ...when(program.backend !== "alone", "offline")])
    if (dice.chance(0.5)) insertOverlapping(first, any())
    else for (const fault of [first, faultOf(any())]) scripts.insert(fault)
    return program
  }

  const others = favourites.length > 0
    ? ["in an outage", "in an outage", "in a transition", "in a transition"] as const
    : Array<"none">(program.backend === "alone" ? 5 : 2).fill("none")
  switch (dice.pick([...others, "one", "one", "one", "apart", "overlapping", "in an outage", "in a transition"])) {
    case "none":
      return program
    case "apart":
      for (const kinds of [any(), any()]) scripts.insert(faultOf(kinds))
      return program
    case "one":
      scripts.insert(faultOf(any()))
      return program
    case "overlapping":
      insertOverlapping(faultOf(any()), any())
      return program
    case "in an outage":
      // Most of these outages are short, so that the retries of the transition can succeed.
      insertOverlapping(faultOf(outages, dice.chance(0.5) ? { forMs: 3000 } : {}), transitions)
      return program
    case "in a transition": {
      // The transition runs the hook, and the hook begins the second fault.
      scripts.insert(faultOf(transitions))
      const place = dice.pick(["stop", "stop", "init"])
      const second = { ...faultOf(dice.pick([outages, losses]), { isSecond: true }), target: "self", ms: 0 }
      const hook = program.hooks.find((one) => one.place === place && one.reason === undefined)
      const body: P.Script = [second, ...hook?.body ?? [{ kind: "sleep", ms: scripts.duration() }]]
      return { ...program, hooks: [{ place, times: 4, body }, ...program.hooks.filter((one) => one !== hook)] }
    }
  }
}

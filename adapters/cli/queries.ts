/** The read-only subcommands of `sworm`. */
import { Console, Effect, Option, Stream } from "effect"
import { Argument, Command, Flag } from "effect/cli"
import process from "node:process"
import type { Member } from "../../src/Membership.ts"
import { userTimerId } from "../../src/protocol/rules/timers.ts"
import { asLine } from "../../src/protocol/wire/sanitizeText.ts"
import type { Conditions } from "../../src/services/inspection/conditions.ts"
import type { SendsSummary } from "../../src/services/inspection/pendingSends.ts"
import type { ProcessDetails } from "../../src/services/inspection/processDetails.ts"
import type { Explanation } from "../../src/Supervisor.ts"
import type { ObservedEvent } from "../observe/events.ts"
import type { MembersResponse, NamesResponse, StoredResponse, SwormsResponse } from "../observe/responses.ts"
import { get, streamWithReconnect } from "./httpClient.ts"
import { commonFlags, printingOutput, processArguments, swormFlag, swormOf, withTarget } from "./options.ts"
import { faint, red, table } from "./output.ts"
import { stdout, untilOutputCloses } from "./stdio.ts"
import { CLEAR_SCREEN, formatLoad, type LoadSample } from "./top.ts"

// ---- nodes

const formatMembers = (members: ReadonlyArray<Member>) =>
  table(
    ["NODE", "STATUS", "ADDRESS", "LABELS"],
    members.map(({ address, cordoned, id, labels, status, synced }) => [
      id,
      cordoned ? `${status}, cordoned` : synced || status !== "alive" ? status : `${status}, starting`,
      address,
      Object.entries(labels).map(([key, value]) => `${key}=${value}`).join(" ")
    ])
  )

export const members = Command.make(
  "members",
  commonFlags,
  printingOutput(function* () {
    const { members } = yield* get<MembersResponse>("/members")
    return { json: members, text: formatMembers(members) }
  })
).pipe(Command.withDescription("Lists the nodes of the cluster"))

const once = Flag.Boolean("once").pipe(Flag.withDefault(false), Flag.withDescription("Prints one report and exits"))
const TOP_EVERY = "2 seconds"

export const top = Command.make(
  "top",
  { ...commonFlags, once },
  (options) =>
    withTarget(options)(untilOutputCloses(Effect.gen(function* () {
      const takeSample = Effect.map(
        get<Conditions>("/nodes"),
        (nodes): LoadSample => ({ atMs: performance.now(), nodes })
      )
      let previousSample = yield* takeSample
      yield* Effect.sleep("1 second")
      while (true) {
        const sample = yield* takeSample
        if (!options.once && !options.json && process.stdout.isTTY) stdout.writeVerbatim(CLEAR_SCREEN)
        const text = `${formatLoad(sample, previousSample)}${options.once ? "" : "\n"}`
        yield* Console.log(options.json ? JSON.stringify(sample.nodes) : text)
        if (options.once) return
        previousSample = sample
        yield* Effect.sleep(TOP_EVERY)
      }
    })))
).pipe(Command.withDescription("Shows the load of nodes and processes, every two seconds"))

// ---- names

const formatNames = ({ names, next }: NamesResponse) =>
  table(["NAME", "TYPE", "NODE"], names.map(({ name, node, type }) => [name, type, node])) +
  (next === undefined ? "" : `\n${faint("There are more: continue with --from " + next)}`)

const formatSworms = (sworms: SwormsResponse): string =>
  sworms.some(({ isStored }) => isStored)
    ? table(
      ["SWORM", "NAMES", "ASLEEP"],
      sworms.map((row) => [row.sworm, row.names, row.asleep ?? (row.isStored ? "?" : 0)])
    )
    : table(["SWORM", "NAMES"], sworms.map(({ names, sworm }) => [sworm, names]))

/** Says how to list the sleeping processes of these sworms, unless there are none. */
const sleepingHint = (sworms: SwormsResponse): string | undefined => {
  const withSleepers = sworms.filter(({ asleep, isStored }) => isStored && asleep !== 0)
  if (withSleepers.length === 0) return undefined
  const isCounted = withSleepers.every(({ asleep }) => asleep !== undefined)
  const count = withSleepers.reduce((sum, { asleep = 0 }) => sum + asleep, 0)
  const subject = !isCounted ? "More processes may be" : count === 1 ? "1 process is" : `${count} processes are`
  const { sworm } = withSleepers[0]!
  const argument = withSleepers.length === 1 && /^\w[\w./-]*$/.test(sworm) ? sworm : "SWORM"
  return `${subject} asleep. To list sleeping processes, run: sworm stored ${argument}`
}

const from = Flag.Int("from").pipe(Flag.withDescription("Skips this many names"), Flag.withDefault(0))
const limit = Flag.Int("limit").pipe(Flag.withDescription("The maximum number of results"), Flag.withDefault(100))

export const ls = Command.make(
  "ls",
  { ...commonFlags, sworm: Argument.String("sworm").pipe(Argument.optional), from, limit },
  printingOutput(function* ({ from, limit, sworm }) {
    const sworms = yield* get<SwormsResponse>("/sworms")
    if (Option.isNone(sworm)) return { json: sworms, text: formatSworms(sworms), hint: sleepingHint(sworms) }
    const page = yield* get<NamesResponse>("/names", { sworm: sworm.value, from, limit })
    const hint = sleepingHint(sworms.filter((candidate) => candidate.sworm === sworm.value))
    return { json: page, text: formatNames(page), hint }
  })
).pipe(Command.withDescription("Lists the sworms, or the processes of one sworm that are in memory"))

const ASLEEP = "asleep"

interface FoundName {
  readonly name: string
  readonly sworm: string
  readonly type?: string | undefined
  /** The node is absent if the process is sleeping. */
  readonly node?: string | undefined
  readonly isAsleep?: true | undefined
}

/**
 * Finds sleeping processes whose names begin with `prefix`. If the store doesn't respond, prints the error and returns
 * no names, so that the other results are still shown.
 */
const findSleepingName = Effect.fnUntraced(function* (sworm: string, prefix: string, limit: number) {
  const found: Array<FoundName> = []
  let after: string | undefined = ""
  while (after !== undefined && found.length < limit) {
    const page: StoredResponse = yield* get<StoredResponse>("/stored", { sworm, prefix, after })
    for (const { isAsleep, name, type } of page.names) if (isAsleep) found.push({ name, sworm, type, isAsleep })
    after = page.next
  }
  return found.slice(0, limit)
}, Effect.catch(({ message }) => Effect.as(Console.error(red(message)), [])))

export const find = Command.make(
  "find",
  { ...commonFlags, text: Argument.String("text"), sworm: swormFlag, limit },
  printingOutput(function* (options) {
    const allSworms = yield* get<SwormsResponse>("/sworms")
    const sworms = Option.match(options.sworm, {
      onNone: () => allSworms,
      onSome: (sworm) => [allSworms.find((candidate) => candidate.sworm === sworm) ?? { sworm, isStored: undefined }]
    })
    const names: Array<FoundName> = []
    for (const { isStored, sworm } of sworms) {
      let from: number | undefined = 0
      while (from !== undefined && names.length < options.limit) {
        const page: NamesResponse = yield* get<NamesResponse>("/names", {
          sworm,
          text: options.text,
          from,
          limit: options.limit - names.length
        })
        for (const entry of page.names) names.push({ ...entry, sworm })
        from = page.next
      }
      if (isStored) names.push(...yield* findSleepingName(sworm, options.text, options.limit - names.length))
    }
    return {
      json: names,
      text: table(
        ["NAME", "SWORM", "TYPE", "NODE"],
        names.map((entry) => [entry.name, entry.sworm, entry.type, entry.node ?? ASLEEP])
      ),
      isFailure: names.length === 0
    }
  })
).pipe(
  Command.withDescription(
    "Finds processes whose name contains a string. Sleeping processes are matched by prefix only"
  ),
  Command.withShortDescription("Finds processes by a part of their name")
)

const formatIsoTime = (ms: number): string => new Date(ms).toISOString()

const sendRows = (
  { firstSenders, isEnding, oldest, pending, senders }: SendsSummary
): ReadonlyArray<readonly [string, string]> => {
  const overflowRow = (label: string, remaining: number) =>
    remaining === 0 ? [] : [[label, `and ${remaining} more`] as const]
  return [
    ...isEnding ? [["ending", "once these sends and senders are done"] as const] : [],
    ...oldest.map(({ ageMs, message, name, sworm, why }) =>
      ["send", `${message} to "${name}" of "${sworm}", for ${Math.floor(ageMs / 1000)} s: ${why}`] as const
    ),
    ...overflowRow("send", pending - oldest.length),
    ...firstSenders.map(({ name, sworm }) => ["sender", `"${name}" of "${sworm}"`] as const),
    ...overflowRow("sender", senders - firstSenders.length)
  ]
}

export const explain = Command.make(
  "explain",
  { ...commonFlags, ...processArguments },
  printingOutput(function* (options) {
    const sworm = yield* swormOf(options.sworm, options.name)
    const found = yield* get<Explanation & Partial<ProcessDetails>>("/why", { sworm, name: options.name })
    const { aliveSince, aliases, groups, history, holder, keptBy, metadata, pendingMove, status, timers, why } = found
    const lines = [
      ["status", status === "passive" && holder === undefined ? ASLEEP : status],
      ["node", holder?.node],
      ["why", why],
      ["epoch", holder?.epoch],
      ["state since", aliveSince === undefined ? undefined : formatIsoTime(aliveSince)],
      ["kept by", keptBy.join(", ") || undefined],
      ["moves to", pendingMove],
      ["type", found.type],
      ["waiting", found.waiting],
      ["aliases", aliases?.join(", ") || undefined],
      ["groups", groups?.join(", ") || undefined],
      ["metadata", metadata === undefined ? undefined : JSON.stringify(metadata)],
      ...(timers ?? []).map(({ atMs, everyMs, id, message }) =>
        [
          "timer",
          `"${userTimerId({ id })}": ${message} ${everyMs === undefined ? "" : `every ${everyMs} ms, next `}${
            formatIsoTime(atMs)
          }`
        ] as const
      ),
      ...found.sends === undefined ? [] : sendRows(found.sends)
    ] as const
    // The values become strings, because one number would align the whole column to the right.
    const facts = lines.flatMap(([label, value]) => value === undefined ? [] : [[label, String(value)]])
    const events = history.map(({ atMs, what }) => [formatIsoTime(atMs), what])
    return {
      json: { sworm, ...found },
      text: [
        table([sworm, options.name], facts),
        ...events.length === 0 ? [] : ["", table(["WHEN", "WHAT HAPPENED"], events)]
      ].join("\n")
    }
  })
).pipe(Command.withDescription("Shows where a process runs, why it was placed there, and its history"))

// ---- events

const follow = Flag.Boolean("follow").pipe(
  Flag.withDescription("Keeps printing new events until you stop the command"),
  Flag.withDefault(false)
)

const eventLine = (atMs: number, data: Readonly<Record<string, unknown>>): string => {
  const cells = Object.values(data).map((value) => typeof value === "object" ? JSON.stringify(value) : String(value))
  return `${formatIsoTime(atMs)} ${cells.map(asLine).join("  ")}`
}

export const events = Command.make(
  "events",
  { ...commonFlags, follow },
  (options) =>
    withTarget(options)(untilOutputCloses(Effect.gen(function* () {
      for (const { atMs, data, event } of yield* get<ReadonlyArray<ObservedEvent>>("/lately")) {
        const fields = data as Readonly<Record<string, unknown>>
        yield* Console.log(options.json ? JSON.stringify({ atMs, event, ...fields }) : eventLine(atMs, fields))
      }
      if (!options.follow) return
      yield* Stream.runForEach(
        Stream.filter(streamWithReconnect("/events"), (line) => line.startsWith("data: ")),
        (line) => {
          const text = line.slice("data: ".length)
          return Console.log(options.json ? text : eventLine(Date.now(), JSON.parse(text)))
        }
      )
    })))
).pipe(Command.withDescription("Shows recent membership changes and events of the node's processes"))

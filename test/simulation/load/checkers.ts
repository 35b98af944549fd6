/** The promises of docs/operate.md, compared with a journal. */
import type { Verdict } from "../tally.ts"
import type { Call, Journal, Period } from "./journal.ts"
import { CULPRIT } from "./nodes.ts"
import type { Plan } from "./plan.ts"

/** The share of the capacity that has to be answered during an overload. */
const USEFUL = 0.8
const QUICK_MS = 1500

type Check = (journal: Journal, plan: Plan) => ReadonlyArray<Verdict>

const verdict = (unit: string, id: unknown, ...found: ReadonlyArray<string | false>): Verdict => ({
  unit,
  id,
  violations: found.filter((one) => one !== false)
})

const isIn = (period: Period | undefined, atMs: number): boolean =>
  period !== undefined && atMs >= period.fromMs && atMs < period.untilMs

const isAnswered = ({ end }: Call): boolean => end?.outcome === "answered"

const describe = (id: number, { end, name, sentMs }: Call): string =>
  `call ${id} to ${name} at ${Math.round(sentMs)} ms (${
    end === undefined ? "open" : `${end.outcome} after ${Math.round(end.atMs - sentMs)} ms`
  })`

/** A call is repeated once. A quarantine takes five deaths, and one more for each eightfold of other suspects. */
export const mostDeaths = ({ names, trouble }: Plan): number =>
  trouble === "deadly call" ? 2 : 5 + Math.ceil(Math.log2(names.length) / 3)

const useful: Check = ({ calls, overload, slow }) => {
  if (overload === undefined) {
    return [...calls].filter(([, call]) => isIn(slow, call.sentMs)).map(([id, call]) =>
      verdict("calls to slow stores", id, !isAnswered(call) && `unanswered: ${describe(id, call)}`)
    )
  }
  const { length } = [...calls.values()].filter((call) => isAnswered(call) && isIn(overload, call.end!.atMs))
  const text = `wasted: ${length} answers during the overload, of ${Math.round(overload.capacity)} possible`
  return [verdict("overloads", 0, length < USEFUL * overload.capacity && text)]
}

const recovery: Check = ({ calls, entries, recovered }, { names }) => [
  ...[...calls].filter(([, call]) => isIn(recovered, call.sentMs)).map(([id, call]) => {
    const isQuick = isAnswered(call) && call.end!.atMs - call.sentMs <= QUICK_MS
    return verdict("calls", id, !isQuick && `unrecovered: ${describe(id, call)}`)
  }),
  ...[...names, CULPRIT].map((name) => verdict("names", name, !entries.has(name) && `stuck: ${name} gives no answer`))
]

const restarts: Check = (journal) => [
  ...journal.restarts.map(({ atMs, from, hasCause, name, to }, id) =>
    verdict("starts", id, !hasCause && `restarted: ${name} of ${from}, on ${to} at ${Math.round(atMs)} ms`)
  ),
  ...[...journal.kept].map(([name, isKept]) => verdict("states", name, !isKept && `reset: ${name} has lost its state`))
]

const culprits: Check = ({ deaths, quarantined }, plan) => {
  const isRepeated = plan.trouble === "deadly timer" || plan.trouble === "deadly send"
  const innocents = [...plan.names, ...isRepeated ? [] : [CULPRIT]].map((name) =>
    verdict("innocents", name, quarantined.has(name) && `innocent: ${name} is in quarantine`)
  )
  if (!plan.trouble.startsWith("deadly")) return innocents
  const culprit = verdict(
    "culprits",
    0,
    (deaths === 0 || deaths > mostDeaths(plan)) && `deaths: ${deaths} nodes have died, not 1 to ${mostDeaths(plan)}`,
    isRepeated && !quarantined.has(CULPRIT) && `unnamed: no log names the culprit after ${deaths} deaths`
  )
  return [culprit, ...innocents]
}

const changes: Check = ({ auditMs, calls, entries }) =>
  [...calls].map(([id, call]) => {
    const countIn = (name = "", entry: number) => entries.get(name)?.filter((one) => one === entry).length
    const [own, echoes] = [countIn(call.name, id), countIn(call.echo, -id)]
    const isRefused = ["MailboxFull", "Stopped", "NotRegistered"].includes(call.end?.outcome ?? "")
    return verdict(
      isRefused ? "refused calls" : "other calls",
      id,
      isAnswered(call) && call.end!.atMs <= auditMs && own === 0 && `lost: ${describe(id, call)}`,
      own !== undefined && own > 1 && `doubled: ${describe(id, call)}`,
      isRefused && call.runs > 0 && `executed: ${describe(id, call)}, stored ${own} times`,
      own !== undefined && echoes !== undefined && echoes !== own &&
        `echo: ${describe(id, call)} is stored ${own} times, its timer or send to ${call.echo} ${echoes} times`
    )
  })

export const checkers: ReadonlyArray<{ readonly name: string; readonly check: Check }> = Object
  .entries({ useful, recovery, restarts, culprits, changes }).map(([name, check]) => ({ name, check }))

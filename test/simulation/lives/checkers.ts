/**
 * This module lists all checkers of lives, and has the code of those that judge one response at a time.
 *
 * The checkers see only what clients and handlers have seen. `order` searches for a sequence of all requests that is
 * consistent with their times and with a sequential model (`model.ts`). `demands.ts` defines what each response
 * guarantees.
 *
 * The other checkers require that a life inherits nothing from another life, that collections and indexes match the
 * states, that acknowledged sends arrive once, and that an adopted name reaches only its current socket. An inherited
 * lease shows as `lost`.
 *
 * The checkers allow the following:
 *
 * - A request with an unknown outcome may take effect at any later time. However, `stop` deletes only the state that it
 *   has seen, and `unregister` can't end a life that was requested after `unregister` had returned.
 * - During faults, a read may return any earlier state. A renewal during faults is not required to hold on gossip, or
 *   if the renewal took two seconds.
 * - A request may be interrupted while its own node leaves.
 * - A lease that nobody renews doesn't have to expire.
 * - `NameTaken` is not judged for a process with sends, because its deletion waits for the sends.
 * - `reset` may drop a send, and so may `unregister` on gossip after a fault.
 */
import { about, type Call, callsOf, type Finding, type History, isOk, isRefused } from "./history.ts"
import { checkChores } from "./chores.ts"
import { checkOrder } from "./order.ts"
import { BOXES, SOCKET } from "./plan.ts"
import { checkSends, owedSends } from "./sends.ts"
import { checkSockets } from "./sockets.ts"
import { checkIndex } from "./indexes.ts"

export interface Checker {
  readonly name: string
  /** What it judges, in the plural. */
  readonly unit: string
  readonly units: (history: History) => ReadonlyArray<Finding["at"]>
  readonly check: (history: History) => ReadonlyArray<Finding>
}

const sorted = (ids: ReadonlyArray<number>): string => ids.toSorted((a, b) => a - b).join()

const checkAnswer = (at: Call, history: History): ReadonlyArray<Finding> => {
  const found = (kind: string, why: string) => [{ kind, why, at }]
  if (at.outcome === "Defect") return found("defect", `${at.detail}`)
  if (at.outcome === "Interrupted" && at.toMs < at.nodeGoneMs) return found("defect", "its node was not leaving")
  if (history.stuck.includes(at)) return found("stuck", at.detail ?? "it doesn't succeed although all is quiet")
  if (at.seen === undefined) return []
  const { args, entries, life, log } = at.seen
  if (new Set(log).size < log.length) return found("doubled", "a value was appended twice")
  if (sorted(log) !== sorted(entries)) return found("torn", `the collection has [${entries}]`)
  if (args !== life) return found("mixed", `the process has the args of life ${args}`)
  const refused = callsOf(history, "register", "lease").find((call) => call.id === life && isRefused(call))
  return refused === undefined ? [] : found("taken", `the registration of this life got ${refused.outcome}`)
}

const marksOf = ({ id, kind, seen }: Call): ReadonlyArray<number> =>
  seen === undefined ? [] : kind === "byAlias" ? [id, ...seen.marks] : seen.marks

/** A mark is inherited if it came with another registration, or was made before this life was requested. */
const checkMarks = (at: Call, { calls }: History): ReadonlyArray<Finding> =>
  marksOf(at).flatMap((mark) => {
    const [made, birth] = [mark, at.seen?.life].map((id) => calls.find((call) => call.id === id))
    if (made === undefined || birth === undefined || made === birth) return []
    const isOlder = (isOk(made) || isRefused(made)) && made.toMs < birth.fromMs
    return made.kind === "register" || isOlder
      ? [{ kind: "inherited", why: `it has what ${made.kind} ${mark} gave to another life`, at }]
      : []
  })

const checkTimers = ({ firings }: History): ReadonlyArray<Finding> =>
  firings.filter(({ firedIn, setIn }) => firedIn !== setIn)
    .map((at) => ({ kind: "inherited", why: "the timer has outlived its life", at }))

export const checkers: ReadonlyArray<Checker> = [
  {
    name: "order",
    unit: "definite answers",
    units: (history) =>
      BOXES.flatMap((name) => about(history, name).calls).filter((one) => isOk(one) || isRefused(one)),
    check: (history) => BOXES.flatMap((name) => checkOrder(about(history, name)))
  },
  {
    name: "answers",
    unit: "requests",
    units: ({ calls }) => calls,
    check: (history) => history.calls.flatMap((call) => [...checkAnswer(call, history), ...checkChores(call, history)])
  },
  {
    name: "marks",
    unit: "answers with marks",
    units: ({ calls }) => calls.filter((call) => marksOf(call).length > 0),
    check: (history) => history.calls.flatMap((call) => checkMarks(call, history))
  },
  { name: "timers", unit: "fired timers", units: ({ firings }) => firings, check: checkTimers },
  { name: "index", unit: "commits", units: ({ scans = [] }) => scans, check: checkIndex },
  { name: "sends", unit: "owed sends", units: owedSends, check: checkSends },
  { name: "sockets", unit: "requests", units: (history) => about(history, SOCKET).calls, check: checkSockets }
]

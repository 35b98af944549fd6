/**
 * This checker searches the history of one name for an order that fits the model. If there is none, it reports the
 * gravest of these kinds of violation:
 *
 * - `lost`: a life or an acknowledged value is gone.
 * - `undone`: an acknowledged deletion or reset was undone.
 * - `forked`: no valid order of the changes exists, for another reason.
 * - `denied`: a name that exists got `NotRegistered`.
 * - `dirty`: a read shows a state that never existed.
 * - `expired`: a lease has ended although it was renewed in time.
 * - `stale`: before the first fault or in the audit, a read, a renewal or a `NameTaken` is out of date.
 * - `phantom`: `whereisOrRegister` or `ensureAll` has returned a process after its deletion.
 * - `cut phantom`: the same has happened after a fault.
 * - `undecided`: the search was abandoned, which also fails the seed.
 */
import { type Demand, demandsOf, type Possible, possiblesOf, type Promised, promises } from "./demands.ts"
import type { Finding, History } from "./history.ts"
import { search, type SearchOptions, type Verdict } from "./search.ts"

const isEnd = ({ action }: Demand): boolean => ["Stop", "Unregister", "Reset"].includes(action._tag)

/** Names a broken order of changes by the weaker model that gets past it. */
const diagnose = ({ call }: Demand, demands: ReadonlyArray<Demand>, possibles: ReadonlyArray<Possible>): Finding => {
  const passes = (verdict: Verdict) => typeof verdict === "string" ? verdict === "explained" : verdict.toMs > call.toMs
  const optional = demands.filter((demand) => isEnd(demand) && demand.call !== call)
  const budget = 20_000
  if (passes(search(demands, possibles, { budget, mayLose: true }))) {
    return { kind: "lost", why: "a life or an acknowledged value is gone", at: call }
  }
  if (passes(search(demands.filter((one) => !optional.includes(one)), [...possibles, ...optional], { budget }))) {
    return { kind: "undone", why: "an acknowledged end or reset has not held", at: call }
  }
  return { kind: "forked", why: promises.forked, at: call }
}

export const checkOrder = (history: History, options?: SearchOptions): ReadonlyArray<Finding> => {
  const [all, possibles] = [demandsOf(history), possiblesOf(history)]
  if (search(all, possibles, options) === "explained") return []
  const kept: Array<Demand> = []
  for (const kind of Object.keys(promises) as Array<Promised>) {
    const added = all.filter(({ promise }) => promise === kind)
    const verdictOn = (count: number) => search([...kept, ...added.slice(0, count)], possibles, options)
    const verdict = verdictOn(added.length)
    if (verdict === "undecided") return [{ kind: verdict, why: "the search has given up", at: history.calls.at(-1)! }]
    if (verdict !== "explained") {
      if (kind === "forked") return [diagnose(verdict, added, possibles)]
      const { call } = added.find((_, at) => typeof verdictOn(at + 1) === "object") ?? verdict
      return [{ kind, why: promises[kind], at: call, provenMs: verdict.toMs }]
    }
    kept.push(...added)
  }
  return []
}

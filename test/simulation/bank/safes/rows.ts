/** Follows which rows of the snapshot store have data of safes. It looks for lives in their bytes, and knows no format. */
import type { Simulation } from "@sworm/sworm/testing"
import type { Fault } from "../../../support/faultScripts.ts"
import { entriesIn } from "../entries.ts"
import type { Records, Remnant, SafeRecord } from "./records.ts"

export type Write = readonly [sworm: string, name: string, data?: Uint8Array]

/** Returns the rows that a request has written, and without data those that it has removed. */
export const writesOf = ({ args, method, outcome, result, store }: Simulation.StoreArrival): ReadonlyArray<Write> =>
  store === "snapshots" && outcome !== "notExecuted" && result !== false &&
    ["put", "fenced.put", "remove"].includes(method)
    ? [args as Write]
    : []

interface Row {
  readonly safe: SafeRecord
  readonly life: string
  readonly isPart: boolean
  readonly node: string
  readonly writtenMs: number
}

/** A time in which a node, or any, may be unable to finish a commit. */
interface Trouble {
  readonly node: string | undefined
  readonly fromMs: number
  toMs: number
}

/** The time from a part to its row, or to its removal, in a healthy store. */
const COMMIT_MS = 200

export class Rows {
  readonly #records: Records
  readonly #rows = new Map<string, Row>()
  readonly #troubles: Array<Trouble> = []
  readonly #kills: Array<{ readonly node: string; readonly atMs: number }> = []
  /** Conditions of stores by their scope. A request can land `delayMs` after the end of one. */
  readonly #outages = new Map<string, { readonly trouble: Trouble; readonly delayMs: number }>()

  constructor(records: Records) {
    this.#records = records
  }

  /** Returns the row before and after a write, as far as they have data of safes. */
  onWrite([sworm, name, data]: Write, node: string, nowMs: number): readonly [Row | undefined, Row | undefined] {
    if (sworm === "Bank") return [undefined, undefined]
    const key = JSON.stringify([sworm, name])
    const before = this.#rows.get(key)
    this.#rows.delete(key)
    if (before?.isPart === false) before.safe.erasedMs.set(before.life, nowMs)
    const life = data instanceof Uint8Array ? entriesIn(data).find((one) => this.#records.byLife.has(one)) : undefined
    if (life === undefined) return [before, undefined]
    const safe = this.#records.byLife.get(life)!
    const row = { safe, life, isPart: name !== safe.name, node, writtenMs: nowMs }
    this.#rows.set(key, row)
    if (!row.isPart) safe.erasedMs.set(life, Infinity)
    return [before, row]
  }

  onFault(fault: Fault, nowMs: number): void {
    if (fault._tag === "Crash") this.#kills.push({ node: fault.node, atMs: nowMs })
    // a node that is held may be killed before it goes on
    if (fault._tag === "Crash" || fault._tag === "Hold") {
      this.#troubles.push({ node: fault.node, fromMs: nowMs, toMs: nowMs })
    }
    if (fault._tag !== "Store" || fault.scope.store === "strict") return
    const scope = `${fault.scope.node} ${fault.scope.store}`
    this.#endOutage(scope, nowMs)
    if (fault.condition === undefined) return
    const trouble = { node: fault.scope.node, fromMs: nowMs, toMs: Infinity }
    this.#troubles.push(trouble)
    this.#outages.set(scope, { trouble, delayMs: fault.condition.delay?.maxMs ?? 0 })
  }

  onCalm(nowMs: number): void {
    for (const scope of this.#outages.keys()) this.#endOutage(scope, nowMs)
  }

  #endOutage(scope: string, nowMs: number): void {
    const outage = this.#outages.get(scope)
    if (outage !== undefined) outage.trouble.toMs = nowMs + outage.delayMs
    this.#outages.delete(scope)
  }

  /** Whether a store was slow or away for some node at this time. */
  hadOutage(atMs: number): boolean {
    return this.#troubles.some(({ fromMs, toMs }) => fromMs <= atMs && atMs <= toMs)
  }

  /** Whether all nodes were killed between this time and the end of its outage. */
  hadBlackout(atMs: number, nodes: ReadonlyArray<string>): boolean {
    const endMs = Math.max(...this.#troubles.filter(({ fromMs }) => fromMs <= atMs).map(({ toMs }) => toMs))
    return nodes.every((node) =>
      this.#kills.some((kill) => kill.node === node && atMs <= kill.atMs && kill.atMs <= endMs)
    )
  }

  remnantsOf(safe: SafeRecord, hasTransactions: boolean): ReadonlyArray<Remnant> {
    return [...this.#rows].filter(([, row]) => row.safe === safe).map(([key, { isPart, node, writtenMs }]) => {
      const isHit = (one: Trouble): boolean =>
        (one.node ?? node) === node && one.fromMs - COMMIT_MS <= writtenMs && writtenMs <= one.toMs + COMMIT_MS
      return { key, isPart, writtenMs, mayBeOrphan: isPart && !hasTransactions && this.#troubles.some(isHit) }
    })
  }
}

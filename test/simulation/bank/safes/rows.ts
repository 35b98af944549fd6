/** Follows which rows of the snapshot store have data of safes. It looks for lives in their bytes, and knows no format. */
import { entriesIn } from "../entries.ts"
import type { Write } from "../writes.ts"
import type { Records, Remnant, SafeRecord } from "./records.ts"

interface Row {
  readonly safe: SafeRecord
  readonly life: string
  readonly isPart: boolean
  readonly node: string
  readonly writtenMs: number
}

export class Rows {
  readonly #records: Records
  readonly #rows = new Map<string, Row>()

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

  remnantsOf(safe: SafeRecord): ReadonlyArray<Remnant> {
    return [...this.#rows].flatMap(([key, { isPart, safe: owner, writtenMs }]) =>
      owner === safe ? [{ key, isPart, writtenMs }] : []
    )
  }
}

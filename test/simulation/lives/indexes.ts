/** Compares the index of the boxes with their stored states, after each commit at which a query would trust it. */
import type { Simulation } from "@sworm/sworm/testing"
import { ITEMS, type RowCommit } from "../../../src/model/rows/transactions.ts"
import { unpackState } from "../../../src/process/image/packedState.ts"
import { decodeIndexEntry, indexPrefix } from "../../../src/durable/indexes/rules.ts"
import { decodeRow } from "../../../src/protocol/wire/rows.ts"
import type { Content, Finding, History, Scan } from "./history.ts"

const PREFIX = indexPrefix("Boxes", "Box", "byLength")

/** Some appends keep the key, some change it, and some remove it. */
export const indexKeyOf = ({ life, log: { length } }: Content): ReadonlyArray<number> | undefined =>
  length % 5 === 4 ? undefined : [length >> 1, life]

/** Follows the commits that the store has accepted. */
export class IndexMirror {
  readonly scans: Array<Scan> = []
  readonly #entries = new Set<string>()
  readonly #keys = new Map<string, ReadonlyArray<number> | undefined>()
  #isWhole = false

  see({ args, method, node, result }: Simulation.StoreArrival, atMs: number): void {
    if (method !== "commit" || result !== true) return
    const { data, items, name, sworm } = args[0] as RowCommit
    for (const [key, value] of items) if (key.startsWith(PREFIX)) this.#entries[value ? "add" : "delete"](key)
    if (sworm === ITEMS) this.#isWhole = JSON.parse(new TextDecoder().decode(data)).phase === "whole"
    else {
      const { state, type } = decodeRow(data)
      this.#keys.set(name, type === "Box" ? indexKeyOf(unpackState(state) as Content) : undefined)
    }
    if (!this.#isWhole) return
    const entries = [...this.#entries].map((entry) => decodeIndexEntry(PREFIX, entry)).map((one) =>
      `${one.name}:${one.key}`
    )
    const states = [...this.#keys].flatMap(([name, key]) => key === undefined ? [] : `${name}:${key}`)
    this.scans.push({ name, node, atMs, entries: entries.sort().join(" "), states: states.sort().join(" ") })
  }
}

export const checkIndex = ({ scans = [] }: History): ReadonlyArray<Finding> =>
  scans.filter(({ entries, states }) => entries !== states).slice(0, 1)
    .map((at) => ({ kind: "index", why: `it has [${at.entries}], and the states have [${at.states}]`, at }))

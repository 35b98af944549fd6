/**
 * An exhaustive model of commits: two copies of one name that never hear of each other.
 * The product's rules decide, and its table in memory accepts or refuses. The model has no record, items or orders.
 */
import * as Rows from "../../src/protocol/rules/rows.ts"
import { MemoryRows } from "../../src/model/rows/memoryRows.ts"
import { upgradeRow } from "../../src/durable/migrations/upgradeRow.ts"

export type Rules = Pick<typeof Rows, "endedRow" | "isRowErasedByDeletion" | "preconditionOf" | "verdictOn">

export const rowOf = (head: Partial<Rows.RowHead>, more: Partial<Rows.ProcessRow> = {}): Rows.ProcessRow => ({
  ...{ epoch: 3, seq: 1, holder: "5/a", after: [], takenMs: 9, continuity: 4, isComplete: true, type: "T" },
  ...{ state: Uint8Array.of(7), handled: [[], [], []], head: { ...Rows.NO_HEAD, ...head }, ...more }
})

export interface Setup {
  /** Whether the store begins with a row without a head, which has one acknowledged deposit. */
  readonly hasOldRow: boolean
  readonly changes: number
  /** Crashes, and commits without an answer. */
  readonly faults: number
}

interface Copy {
  readonly writer: string
  readonly seq: number
  readonly epoch: number
  readonly registration: string
  readonly deposits: ReadonlyArray<number>
  readonly included: ReadonlyArray<Rows.CommitRange>
  readonly head: Rows.RowHead
  readonly over: Rows.Precondition
  /** A deposit or an end that is not acknowledged. A copy stops only if it is empty. */
  readonly change?: number | "stop" | "unregister" | undefined
  readonly isRefused?: boolean
}

type Write = readonly [row: Rows.ProcessRow, over: string | undefined]

interface State extends Setup {
  readonly row?: Rows.ProcessRow
  readonly fence: { readonly epoch?: number; readonly copy?: string }
  readonly copies: ReadonlyArray<Copy | undefined>
  readonly late: ReadonlyArray<Write>
  readonly acknowledged: ReadonlyArray<readonly [registration: string, deposit: number]>
  readonly unregistered: ReadonlyArray<string>
  readonly ended: ReadonlyArray<string>
}

type Steps = Generator<readonly [label: string, State]>

const table = new MemoryRows("model")
const depositsIn = (row?: Rows.ProcessRow) => row === undefined || Rows.isEmptyRow(row) ? [] : [...row.state]
const fenced = (s: State, epoch: number): State => epoch > (s.fence.epoch ?? -1) ? { ...s, fence: { epoch } } : s

const written = (s: State, [row, over]: Write, version = row.head.version, id = row.head.id): State | undefined => {
  table.set("S", "n", s.fence)
  const commit = { sworm: "S", name: "n", version, id, over, data: row.state, items: [] }
  if (!table.commit(commit)) return undefined
  const ended = Rows.isEmptyRow(row)
    ? [...new Set([...s.ended, ...s.row?.head.registrations ?? [], ...row.head.ended])]
    : s.ended
  return { ...s, row, fence: { epoch: version, copy: id }, ended }
}

const loaded = (rules: Rules, row: Rows.ProcessRow | undefined) => ({
  epoch: (row?.epoch ?? 0) + 1,
  deposits: depositsIn(row),
  included: row === undefined ? [] : [Rows.commitOf(row.head)],
  head: row?.head ?? Rows.NO_HEAD,
  over: rules.preconditionOf(row)
})

const afterRead = (rules: Rules, copy: Copy, row: Rows.ProcessRow | undefined): Copy | undefined => {
  const { head: { version }, registration } = copy
  const facts = { ...copy, continuity: -1, registrations: [registration], version, isReset: false }
  const again = {
    ...copy,
    isRefused: false,
    head: row?.head ?? Rows.NO_HEAD,
    over: rules.preconditionOf(row, copy.over)
  }
  if (copy.change === "unregister") return rules.isRowErasedByDeletion(row, facts) ? again : undefined
  switch (rules.verdictOn(row, facts)) {
    // The model has no record, and assumes the worst: that the record never stops an instance.
    case "ask the record":
    case "overwrite":
    case "rewrite":
      return again
    case "end":
      return undefined
    // The worst policy restarts the process immediately, without waiting for the other instance to become idle.
    case "restart":
      return { ...again, ...loaded(rules, row), change: undefined }
  }
}

function* stepsOfCopy(rules: Rules, s: State, at: number): Steps {
  const copy = s.copies[at]
  const step = (label: string, next: Copy | undefined, more: Partial<State> = {}) =>
    [`${at} ${label}`, { ...s, ...more, copies: s.copies.with(at, next) }] as const
  if (copy === undefined) {
    const fresh = { writer: `w${at}${s.changes}`, seq: 0, registration: `r${s.ended.length}` }
    if (s.changes > 0 && (at === 0 || s.copies[0] !== undefined)) {
      yield step("starts", { ...fresh, ...loaded(rules, s.row) })
    }
    return
  }
  const { change, deposits, epoch, over, registration, writer } = copy
  if (change === undefined) {
    if (s.changes === 0) return
    const changes = s.changes - 1
    yield step("deposits", { ...copy, change: changes, deposits: [...deposits, changes] }, { changes })
    if (deposits.length === 0) yield step("stops", { ...copy, change: "stop" }, { changes })
    yield step("unregisters", { ...copy, change: "unregister" }, {
      changes,
      unregistered: [...s.unregistered, registration]
    })
    return
  }
  if (over.fence === "due") return yield step("fences", afterRead(rules, copy, s.row), fenced(s, over.version))
  if (copy.isRefused === true) return yield step("reads", afterRead(rules, copy, s.row))

  const [id, registrations] = [Rows.commitId(writer, copy.seq + 1), [registration]]
  const next = typeof change === "number"
    ? rowOf({ ...copy.head, id, registrations }, { epoch, holder: writer, state: Uint8Array.from(deposits) })
    : rules.endedRow(copy.head, { epoch, registrations }, { holder: writer, id, wallMs: 0 })
  const head = { ...next.head, version: over.version }
  const write: Write = [
    { ...next, head },
    over.fence === "none" && over.id !== "" ? over.id : undefined
  ]
  const sent = { ...copy, seq: copy.seq + 1, included: [...copy.included, Rows.commitOf(head)] }
  if (s.faults > 0) {
    // if the commit arrives in the next step, only its answer was lost
    const fault = { faults: s.faults - 1, late: [...s.late, write] }
    yield step("gets no answer", sent, fault)
    yield step("crashes", undefined, fault)
  }
  const after = written(s, write)
  if (after === undefined) return yield step("is refused", { ...copy, isRefused: true })
  if (typeof change !== "number") return yield step("ends", undefined, after)
  const settled = {
    ...sent,
    head,
    included: [Rows.commitOf(head)],
    over: Rows.preconditionForNextCommit(head),
    change: undefined
  }
  yield step("commits", settled, { ...after, acknowledged: [...s.acknowledged, [registration, change]] })
}

function* stepsOf(rules: Rules, s: State): Steps {
  for (const at of s.copies.keys()) yield* stepsOfCopy(rules, s, at)
  for (const [at, write] of s.late.entries()) {
    yield ["a late commit arrives", { ...written(s, write) ?? s, late: s.late.toSpliced(at, 1) }]
  }
}

const faultOf = ({ acknowledged, ended, row, unregistered }: State): string | undefined => {
  if (row !== undefined && Rows.sharesRegistration(row, ended)) return "back after its end"
  const isErased = (registration: string) => unregistered.includes(registration) && ended.includes(registration)
  return acknowledged.every(([registration, one]) => isErased(registration) || depositsIn(row).includes(one))
    ? undefined
    : "lost"
}

const headKey = ({ ended, id, registrations, version }: Rows.RowHead) => `${id} ${version} ${registrations} ${ended}`
const rowKey = (row?: Rows.ProcessRow) => row && `${headKey(row.head)} ${row.epoch} ${row.state}`

const keyOf = (s: State): string =>
  [
    ...[s.changes, s.faults, rowKey(s.row), s.fence.epoch, s.fence.copy],
    ...[s.acknowledged, s.unregistered, s.ended, s.late.map(([row, over]) => [rowKey(row), over])],
    ...s.copies.map((copy) =>
      copy === undefined || (s.changes === 0 && copy.change === undefined) ? "" : [
        ...[copy.writer, copy.seq, copy.epoch, copy.registration, copy.deposits, copy.included, copy.change],
        ...[copy.isRefused === true, headKey(copy.head), Object.values(copy.over)]
      ].join(";")
    )
  ].join("|")

/** Two copies can fence each other for ever, so a history ends after this many fences of one in vain. */
const MAX_MISSES = 1

const withOldRow = (): Pick<State, "acknowledged" | "fence" | "row"> => {
  const row = upgradeRow(rowOf({}), { directory: undefined, record: undefined })
  return {
    row: { ...row, head: { ...row.head, registrations: ["r0"] } },
    fence: { epoch: row.epoch, copy: row.holder },
    acknowledged: [["r0", row.state[0]!]]
  }
}

/** Searches breadth first, so a fault comes with its shortest history. */
export const explore = (setup: Setup, rules: Rules = Rows): { readonly states: number; readonly fault?: string } => {
  const first = {
    ...setup,
    fence: {},
    copies: [undefined, undefined],
    late: [],
    acknowledged: [],
    unregistered: [],
    ended: [],
    ...setup.hasOldRow ? withOldRow() : {}
  }
  const found = new Map<string, readonly [history: string, State]>([["", ["", first]]])
  for (const [history, from] of found.values()) {
    for (const [label, s] of stepsOf(rules, from)) {
      const [fault, key] = [faultOf(s), keyOf(s)]
      if (fault !== undefined) return { states: found.size, fault: `${fault}: ${history}${label}` }
      if (!found.has(key) && s.copies.every((copy) => (copy?.over.rejectionCount ?? 0) <= MAX_MISSES)) {
        found.set(key, [`${history}${label}, `, s])
      }
    }
  }
  return { states: found.size }
}

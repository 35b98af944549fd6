/**
 * A model of a store with revisions and atomic transactions, and of nodes that get its updates late: for tests of the
 * rules.
 */
import { decodeName, KeyLayout, type NameRecord } from "../../../../src/membership/strict/keyLayout.ts"
import {
  effectiveRecord,
  type KnownName,
  type NamePlan,
  type NameRequest,
  planFor
} from "../../../../src/membership/strict/nameRules.ts"
import type { Compare, Operation } from "../../../../adapters/etcd/types.ts"

interface Stored {
  readonly value: Uint8Array
  readonly create: number
  readonly mod: number
}

interface Happened {
  readonly key: string
  readonly revision: number
  /** Without one it was deleted. */
  readonly value: Uint8Array | undefined
}

/** A process began to run, and the highest epoch that its name ever had before. */
export interface Started {
  readonly name: string
  readonly epoch: number
  readonly before: number
}

const EMPTY = new Uint8Array()

export class Etcd {
  readonly layout = new KeyLayout("p/")
  readonly names: ReadonlyArray<string>
  readonly nodes: ReadonlyArray<ModelNode>
  readonly starts: Array<Started> = []
  readonly seen = { starts: 0, takeovers: 0, ends: 0, refused: 0, answersLost: 0 }
  readonly highest = new Map<string, number>()
  /** The highest epoch of each name when its record was last deleted. */
  readonly highestEnded = new Map<string, number>()
  readonly log: Array<Happened> = []
  readonly #keys = new Map<string, Stored>()
  revision: number

  constructor(nodes: ReadonlyArray<string>, names: ReadonlyArray<string>, revision = 1) {
    this.revision = revision
    this.names = names.map((name) => `Things\n${name}`)
    this.nodes = nodes.map((node) => new ModelNode(this, `1/${node}`))
  }

  get(key: string): Stored | undefined {
    return this.#keys.get(key)
  }

  get keys(): ReadonlyMap<string, Stored> {
    return this.#keys
  }

  #isTrue(compare: Compare): boolean {
    const stored = this.#keys.get(compare.key)
    const [there, wanted] = "createRevision" in compare
      ? [stored?.create ?? 0, compare.createRevision]
      : "modRevision" in compare
      ? [stored?.mod ?? 0, compare.modRevision]
      : [NaN, NaN]
    return compare.is === "<" ? there < wanted : compare.is === undefined && there === wanted
  }

  txn(when: ReadonlyArray<Compare>, then: ReadonlyArray<Operation>): boolean {
    if (!when.every((compare) => this.#isTrue(compare))) return false
    if (then.length > 0) this.revision++
    for (const operation of then) {
      if ("put" in operation) this.#put(operation.put, operation.value)
      else if ("deleteRange" in operation && "key" in operation.deleteRange) this.#delete(operation.deleteRange.key)
      else if (!("range" in operation)) throw new Error("the rules ask for nothing else")
    }
    return true
  }

  #put(key: string, value: string | Uint8Array): void {
    const bytes = typeof value === "string" ? EMPTY : value
    this.#keys.set(key, { value: bytes, create: this.#keys.get(key)?.create ?? this.revision, mod: this.revision })
    this.log.push({ key, revision: this.revision, value: bytes })
  }

  #delete(key: string): void {
    if (this.#keys.delete(key)) this.log.push({ key, revision: this.revision, value: undefined })
  }

  raise(name: string, epoch: number): void {
    this.highest.set(name, Math.max(epoch, this.highest.get(name) ?? 0))
  }
}

type WritePlan = Extract<NamePlan, { readonly _tag: "Write" }>

interface Sent {
  readonly name: string
  readonly wish: NameRequest
  readonly plan: WritePlan
  readonly stay: number
  readonly had: NameRecord | undefined
}

/** A node, reduced to what the rules about names depend on. */
export class ModelNode {
  readonly section: string
  readonly #etcd: Etcd
  readonly #names = new Map<string, KnownName>()
  readonly #members = new Set<string>()
  /** The names whose processes it runs, and their epochs. */
  readonly runs = new Map<string, number>()
  #heard = 0
  #applied = 0
  /** The revision of its member's key; `undefined`: its lease has ended, as it knows before anybody else does. */
  #stay: number | undefined
  #sent: Sent | undefined

  constructor(etcd: Etcd, section: string) {
    this.#etcd = etcd
    this.section = section
  }

  get isStanding(): boolean {
    return this.#stay !== undefined
  }

  recordOf(name: string): NameRecord | undefined {
    return this.#names.get(name)?.record
  }

  // ---- stays

  /** Stops all processes, and then ends the lease. */
  lose(): void {
    this.#stay = undefined
    this.runs.clear()
    this.#etcd.txn([], [{ deleteRange: { key: this.#etcd.layout.member(this.section) } }])
  }

  /** Takes a new lease. Transactions of an earlier lease may still be in flight. */
  join(): void {
    if (this.#stay !== undefined) return
    const { layout } = this.#etcd
    this.#etcd.txn([], [{ put: layout.member(this.section), value: "" }])
    this.#stay = this.#etcd.revision
    this.#names.clear()
    this.#members.clear()
    for (const [key, { mod, value }] of this.#etcd.keys) this.#learn({ key, revision: mod, value })
    this.#heard = this.#etcd.log.length
    this.#applied = this.#etcd.revision
  }

  // ---- news

  hear(count: number): void {
    for (const event of this.#etcd.log.slice(this.#heard, this.#heard + count)) {
      this.#learn(event)
      this.#heard++
      this.#applied = Math.max(this.#applied, event.revision)
    }
  }

  #learn({ key, revision, value }: Happened): void {
    const place = this.#etcd.layout.parse(key)
    if (place?._tag === "Member") {
      if (value === undefined) this.#members.delete(place.section)
      else this.#members.add(place.section)
    }
    if (place?._tag === "Name") this.#know(place.name, value === undefined ? undefined : decodeName(value), revision)
  }

  #know(name: string, record: NameRecord | undefined, revision: number): void {
    if ((this.#names.get(name)?.revision ?? 0) > revision) return
    if (record === undefined) this.#names.delete(name)
    else this.#names.set(name, { record, revision })
  }

  #look(name: string): void {
    const stored = this.#etcd.get(this.#etcd.layout.name(name))
    this.#know(name, stored === undefined ? undefined : decodeName(stored.value), stored?.mod ?? this.#etcd.revision)
    this.#applied = Math.max(this.#applied, this.#etcd.revision)
  }

  // ---- wishes

  /** Plans a request from what the node knows; only one is in flight at a time. */
  ask(random: () => number, epoch: number): void {
    if (this.#sent !== undefined || this.#stay === undefined) return
    const { names, nodes } = this.#etcd
    const pick = <A>(from: ReadonlyArray<A>): A => from[Math.floor(random() * from.length)]!
    const name = pick(names)
    const other = names.find((one) => one !== name)!
    const own = this.runs.get(name)
    const wish: NameRequest = own !== undefined
      ? pick<NameRequest>([
        { _tag: "Hold", epoch: own, isNew: false },
        { _tag: "Pass", to: pick(["", ...nodes.map(({ section }) => section)]), epoch: own },
        { _tag: "Free" }
      ])
      : pick<NameRequest>([
        { _tag: "Hold", epoch, isNew: true },
        { _tag: "Hold", epoch, isNew: true },
        { _tag: "Free" },
        { _tag: "Alias", of: other },
        { _tag: "Unalias", of: other }
      ])
    this.#plan(name, wish)
  }

  #plan(name: string, wish: NameRequest): NamePlan {
    const known = this.#names.get(name)
    const plan = planFor(
      {
        layout: this.#etcd.layout,
        self: this.section,
        isLiving: (section) => this.#members.has(section),
        known: (of) => this.#names.get(of),
        revision: () => this.#applied
      },
      name,
      wish
    )
    if (plan._tag === "Refused") this.#etcd.seen.refused++
    if (plan._tag !== "Write" || this.#stay === undefined) return plan
    // a node stops its process before it releases the name
    if (wish._tag !== "Hold") this.runs.delete(name)
    this.#sent = { name, wish, plan, stay: this.#stay, had: known?.record }
    return plan
  }

  /** Applies the transaction that is in flight. If its response is lost, the node doesn't know the outcome. */
  send(isAnswerLost: boolean): boolean {
    const sent = this.#sent
    if (sent === undefined) return false
    this.#sent = undefined
    const { layout } = this.#etcd
    const isDone = this.#etcd.txn(
      [{ key: layout.member(this.section), createRevision: sent.stay }, ...sent.plan.when],
      sent.plan.then
    )
    const { becomes } = sent.plan
    if (isDone && becomes?._tag === "Held") this.#etcd.raise(sent.name, this.runs.get(sent.name) ?? 0)
    if (isDone && becomes === undefined) {
      this.#etcd.seen.ends++
      this.#etcd.highestEnded.set(sent.name, this.#etcd.highest.get(sent.name) ?? 0)
    }
    if (isAnswerLost && this.#stay !== undefined) {
      this.#etcd.seen.answersLost++
      return false
    }
    if (this.#stay !== sent.stay) return false
    if (!isDone) {
      this.#look(sent.name)
      return false
    }
    if (sent.plan.then.length > 0) this.#know(sent.name, becomes, this.#etcd.revision)
    const now = becomes && effectiveRecord(this.#names.get(sent.name) ?? { record: becomes, revision: 0 })
    if (now?._tag === "Held" && now.holder === this.section) this.#run(sent, now.epoch)
    return true
  }

  #run({ had, name, wish }: Sent, epoch: number): void {
    if (wish._tag !== "Hold") return
    const before = this.#etcd.highest.get(name) ?? 0
    // a grant of a name that the node already holds repeats one whose response was lost: it has to be above ended epochs only
    const isOwn = had?._tag === "Held" && had.holder === this.section
    if (isOwn) this.#etcd.starts.push({ name, epoch, before: this.#etcd.highestEnded.get(name) ?? 0 })
    else if (!this.runs.has(name)) {
      this.#etcd.starts.push({ name, epoch, before })
      this.#etcd.seen.starts++
      if (had?._tag === "Held" && had.holder !== "") this.#etcd.seen.takeovers++
    }
    this.runs.set(name, Math.max(epoch, this.runs.get(name) ?? 0))
    this.#etcd.raise(name, this.runs.get(name)!)
  }

  /** Restarts all processes, each at a higher epoch, before anything is written to the store. */
  crashAndRestart(random: () => number): void {
    for (const [name, epoch] of this.runs) {
      const next = epoch + 1 + Math.floor(random() * 3)
      this.runs.set(name, next)
      this.#etcd.raise(name, next)
    }
  }

  /** Knowing all, it asks until it is done or refused. */
  settle(name: string, wish: NameRequest): "done" | "refused" {
    this.#sent = undefined
    for (let times = 0; times < 10; times++) {
      if (this.#plan(name, wish)._tag === "Refused") return "refused"
      if (this.send(false)) return "done"
    }
    throw new Error("it is neither done nor refused")
  }
}

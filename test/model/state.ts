/**
 * The state of the model: three nodes, one name, what each node has stored of it, and the messages in flight. Immutable
 * parts carry their own key, and a node keeps its key until it is edited, so the key of a whole state is cheap.
 */
import { type Budget, type BudgetName, budgetNames } from "./budget.ts"
import type { Rules } from "./switches.ts"

export const COUNT = 3
export const NODES: ReadonlyArray<number> = [0, 1, 2]

/** Id of a section: node and boot of the run that writes it. */
export type SectionId = number
export const sectionId = (node: number, boot: number): SectionId => node * 16 + boot
export const nodeOf = (section: SectionId): number => section >> 4
export const bootOf = (section: SectionId): number => section & 15

/** Sets, of registrations or of increments, as bits. */
export type Bits = number
export const within = (some: Bits, all: Bits): boolean => (some & ~all) === 0

/** The lowest bits are the registrations of callers. Their continuations follow, and then, in tombstones, the lapses of both. */
export const MAX_ORIGINS = 3
export const MAX_REGS = 15
export const lapsesOf = (regs: Bits): Bits => regs << MAX_REGS
export const lapsedIn = (named: Bits): Bits => named >> MAX_REGS
export const endedIn = (named: Bits): Bits => named & ((1 << MAX_REGS) - 1)

/** The registrations of callers from which these descend. */
export const originsOf = ({ continuations }: State, regs: Bits): Bits =>
  continuations.reduce(
    (all, [origin], at) => (regs & (1 << (MAX_ORIGINS + at))) === 0 ? all : all | origin,
    regs & ((1 << MAX_ORIGINS) - 1)
  )

export type Mode = "live" | "prepared" | "released"

export interface Claim {
  readonly epoch: number
  readonly start: number
  readonly regs: Bits
  readonly mode: Mode
  readonly merged: ReadonlyArray<number>
  /** Continuity: since when the state is unbroken. */
  readonly life: number
  /** For `released`: the node that continues the process. */
  readonly successor: SectionId
  readonly key: string
}

export const makeClaim = (parts: Omit<Claim, "key">): Claim => {
  const { epoch, life, merged, mode, regs, start, successor } = parts
  return {
    epoch,
    life,
    merged,
    mode,
    regs,
    start,
    successor,
    key: `${epoch}${mode[0]}${start}r${regs}c${life}s${successor}m${merged}`
  }
}

export const claimId = (claim: { readonly epoch: number }, section: SectionId): number => claim.epoch * 64 + section

export const sectionOfClaim = (claimId: number): SectionId => claimId % 64
export const epochOfClaim = (claimId: number): number => Math.floor(claimId / 64)

/** A section: the state that one run of a node publishes about the name. */
export interface Section {
  readonly version: number
  readonly claim: Claim | undefined
  readonly deletedIds: Bits
  readonly tombEpoch: number
  readonly key: string
}

export const makeSection = (
  version: number,
  claim: Claim | undefined,
  deletedIds: Bits,
  tombEpoch: number
): Section => ({
  version,
  claim,
  deletedIds,
  tombEpoch,
  key: `${version}:${claim?.key ?? ""}:${deletedIds}:${tombEpoch}`
})

/** State that moves with a process. */
export interface ProcessState {
  readonly life: number
  /** Lineage from which this one has continued, if a stored state was restored. No rule reads it. */
  readonly root: number
  /** The increments it has. */
  readonly done: Bits
}

/** A copy of the process on a node. */
export interface Copy extends ProcessState {
  readonly status: "live" | "frozen" | "closing" | "prepared"
  /** For `prepared`: the section that it comes from. */
  readonly from: SectionId
  /** The move that it is the source of. */
  readonly move: { readonly to: SectionId; readonly epoch: number } | undefined
}

/** State that the source of a move keeps until it knows of a copy that serves. */
export interface Kept extends ProcessState {
  /** Under which it was offered. */
  readonly epoch: number
}

const keyOfCopy = ({ done, from, life, move, root, status }: Copy): string =>
  `${status}${life}/${root}+${done}<${from}${move === undefined ? "" : `>${move.to}@${move.epoch}`}`

/** Versions that a node last said it has. */
export interface Digest {
  readonly boot: number
  readonly versions: ReadonlyMap<SectionId, number>
  readonly buried: ReadonlyMap<SectionId, number>
  readonly key: string
}

/** A registrar's promise of the name, to one registration. */
export interface Reservation {
  readonly reg: Bits
  readonly target: SectionId
  readonly unanswered: boolean
}

const keyOfMap = (map: ReadonlyMap<number, number>): string => [...map].sort((a, b) => a[0] - b[0]).join()

/** Only `edit` in this module makes one changeable. */
export class Node {
  readonly id: number
  up = true
  boot = 1
  /** Status of each member, encoded by `seen`; 0 if it is unknown. */
  view: Array<number>
  sections = new Map<SectionId, Section>()
  buried = new Map<SectionId, number>()
  digests: Array<Digest | undefined> = [undefined, undefined, undefined]
  copy: Copy | undefined
  kept: Kept | undefined
  synced = true
  floor = 0
  reserved: Reservation | undefined
  /** Nodes that were registrars of the name under earlier views. */
  previous: Bits = 0
  /** The highest epoch that its users have seen. */
  shown = 0
  /** Derived values; cleared by each edit. */
  cache: { key?: string; digest?: Digest; name?: unknown } = {}

  constructor(id: number) {
    this.id = id
    this.view = NODES.map(() => 0)
  }

  get section(): SectionId {
    return sectionId(this.id, this.boot)
  }

  get own(): Section {
    return this.sections.get(this.section)!
  }

  digest(): Digest {
    return this.cache.digest ??= makeDigest(this)
  }

  key(): string {
    return this.cache.key ??= keyOfNode(this)
  }
}

const makeDigest = ({ boot, buried, sections }: Node): Digest => {
  const versions = new Map(buried)
  for (const [id, { version }] of sections) versions.set(id, version)
  return { boot, versions, buried: new Map(buried), key: `${boot}=${keyOfMap(versions)}!${keyOfMap(buried)}` }
}

const keyOfNode = (node: Node): string => {
  if (!node.up) return `-${node.boot}`
  const ids = [...node.sections.keys()].sort((a, b) => a - b)
  let key = `${node.boot}|${node.view}|`
  for (const id of ids) key += `${id}:${node.sections.get(id)!.key};`
  key += `|${keyOfMap(node.buried)}|`
  for (const digest of node.digests) key += `${digest?.key ?? ""};`
  if (node.copy !== undefined) key += keyOfCopy(node.copy)
  const { kept, reserved } = node
  if (kept !== undefined) key += `K${kept.epoch},${kept.life}/${kept.root}+${kept.done}`
  if (reserved !== undefined) key += `R${reserved.reg},${reserved.target},${reserved.unanswered}`
  return `${key}|${node.synced ? 1 : 0}|${node.floor}|${node.previous}|${node.shown}`
}

/** A message in flight; `deliver` is defined by the module that sends it. */
export interface Message {
  readonly tag: string
  readonly from: SectionId
  readonly to: SectionId
  readonly key: string
  readonly deliver: (s: State) => void
}

/** A message with the members that its sender knew, which are exchanged at the start of each connection. */
export interface Mail extends Message {
  readonly view: ReadonlyArray<number>
}

/** An observer's record of promises and events. No rule reads it. */
export interface Ghost {
  readonly nextReg: number
  readonly nextIncrement: number
  readonly acked: Bits
  readonly ended: Bits
  /** Registrations that a client has tried to end. */
  readonly unregistering: Bits
  /** Those, and the registrations of copies that have failed. */
  readonly ending: Bits
  /** The lineages of the copies that have failed. */
  readonly failed: ReadonlyArray<number>
  /** Neither promised nor denied: may run, need not. */
  readonly open: Bits
  /** For each promise, on how many nodes it was stored, and after how many crashes. */
  readonly keptAcked: ReadonlyArray<number>
  readonly keptEnded: ReadonlyArray<number>
  readonly crashes: number
  /** Crashes, cuts, false deaths: without any, nothing may ever run twice. */
  readonly faults: number
  /** Increments that were answered, and must not be lost. */
  readonly due: Bits
  /** The longest life of a state that was lost with its node. */
  readonly past: number
  /** Registrations that their callers still wait for, with the caller. */
  readonly asked: ReadonlyArray<readonly [reg: Bits, caller: SectionId]>
}

const nothing: Ghost = {
  nextReg: 0,
  nextIncrement: 0,
  acked: 0,
  ended: 0,
  unregistering: 0,
  ending: 0,
  failed: [],
  open: 0,
  keptAcked: [],
  keptEnded: [],
  crashes: 0,
  faults: 0,
  due: 0,
  past: Infinity,
  asked: []
}

/** Settings that stay the same throughout a history. */
export interface World {
  readonly rules: Rules
  readonly budget: Budget
  /** The process type has a `resolveConflict` that keeps all increments. */
  readonly merges: boolean
}

export interface State {
  readonly world: World
  readonly nodes: Array<Node>
  /** Which of `nodes` belong to this state alone. */
  editable: Bits
  /** Directions that nothing passes, by `way`. */
  cut: Bits
  mail: ReadonlyArray<Mail>
  ghost: Ghost
  budget: Budget
  /** The last stamp given out. */
  stamp: number
  /** What the bits above `MAX_ORIGINS` stand for. */
  continuations: ReadonlyArray<readonly [origin: Bits, epoch: number]>
  violation: string | undefined
}

/** Encodes a member's status: later ones are larger. `forgotten`: evicted, after having been dead for too long. */
export const seen = (boot: number, incarnation: number, synced: boolean): number =>
  (boot << 12) | (incarnation << 3) | (synced ? 1 : 0)
export const DEAD = 2
export const FORGOTTEN = 4
export const seenBoot = (one: number): number => one >> 12
export const seenIncarnation = (one: number): number => (one >> 3) & 511
export const isDead = (one: number): boolean => (one & DEAD) !== 0
export const isForgotten = (one: number): boolean => (one & FORGOTTEN) !== 0
export const isSynced = (one: number): boolean => (one & 1) !== 0
/** Known, and not dead. */
export const isAlive = (one: number): boolean => one !== 0 && !isDead(one)

/** Dead in its view, or a later run of that node is known. */
export const isGone = (node: Node, section: SectionId): boolean => {
  const one = node.view[nodeOf(section)]!
  const boot = seenBoot(one)
  return boot > bootOf(section) || (boot === bootOf(section) && isDead(one))
}

export const boot = (node: Node, number: number, synced: boolean): void => {
  node.up = true
  node.boot = number
  node.view = NODES.map(() => 0)
  node.view[node.id] = seen(number, 0, synced)
  node.sections = new Map([[sectionId(node.id, number), makeSection(0, undefined, 0, 0)]])
  node.buried = new Map()
  node.digests = [undefined, undefined, undefined]
  node.copy = undefined
  node.kept = undefined
  node.synced = synced
  node.floor = 0
  node.reserved = undefined
  node.previous = 0
  node.shown = 0
}

/** Three nodes that know each other; or two, and one that has not been started yet. */
export const initial = (world: World): State => {
  const present = world.budget.join > 0 ? [0, 1] : NODES
  const nodes = NODES.map((id) => {
    const node = new Node(id)
    boot(node, 1, true)
    if (present.includes(id)) node.view = NODES.map((one) => present.includes(one) ? seen(1, 0, true) : 0)
    else {
      node.up = false
      node.boot = 0
    }
    return node
  })
  return {
    world,
    nodes,
    editable: 0,
    cut: 0,
    mail: [],
    ghost: nothing,
    budget: world.budget,
    stamp: 0,
    continuations: [],
    violation: undefined
  }
}

/** A copy of the state for the next step. Nodes are shared until they are edited. */
export const fork = (s: State): State => {
  s.editable = 0
  return { ...s, nodes: [...s.nodes] }
}

/** The node, to be changed within this step; to be called again after anything else may have read it. */
export const edit = (s: State, id: number): Node => {
  let node = s.nodes[id]!
  if ((s.editable & (1 << id)) === 0) {
    const copy = Object.assign(new Node(id), node)
    copy.view = [...node.view]
    copy.sections = new Map(node.sections)
    copy.buried = new Map(node.buried)
    copy.digests = [...node.digests]
    s.nodes[id] = node = copy
    s.editable |= 1 << id
  }
  node.cache = {}
  return node
}

/** Returns the node's present knowledge, unaffected by later edits in this step. */
export const snapshot = (s: State, id: number): Node => {
  s.editable &= ~(1 << id)
  return s.nodes[id]!
}

// ---- ways

export const way = (from: number, to: number): Bits => 1 << (from * COUNT + to)

/** Whether a message gets from one node to the other. */
export const passes = (s: State, from: number, to: number): boolean =>
  from !== to && s.nodes[from]!.up && s.nodes[to]!.up && (s.cut & way(from, to)) === 0

export const linked = (s: State, a: number, b: number): boolean => passes(s, a, b) && passes(s, b, a)

/** Also through the third node. */
export const reaches = (s: State, from: number, to: number): boolean =>
  passes(s, from, to) || NODES.some((third) => passes(s, from, third) && passes(s, third, to))

export const send = (s: State, message: Message): void => {
  s.mail = [...s.mail, { ...message, view: [...s.nodes[nodeOf(message.from)]!.view] }]
}

export const fail = (s: State, violation: string): void => {
  s.violation ??= violation
}

export const spend = (s: State, name: BudgetName): void => {
  s.budget = { ...s.budget, [name]: s.budget[name] - 1 }
}

export const note = (s: State, change: Partial<Ghost>): void => {
  s.ghost = { ...s.ghost, ...change }
}

const keyOfGhost = (g: Ghost): string =>
  `${g.nextReg},${g.nextIncrement},${g.acked},${g.ended},${g.ending},${g.open},${g.keptAcked},${g.keptEnded},` +
  `${g.crashes},${g.faults},${g.due},${g.past},${g.unregistering},[${g.failed}],${g.asked}`

/** Key of a state: equal keys allow the same steps. Without the budget, the same properties hold in both. */
export const keyOf = (s: State, withBudget: boolean): string => {
  let key = `${s.cut}#${s.stamp}#${s.continuations}#${keyOfGhost(s.ghost)}#${s.violation ?? ""}`
  for (const node of s.nodes) key += `#${node.key()}`
  for (const { from, key: body, to } of s.mail) key += `~${from}>${to}${body}`
  if (withBudget) { for (const name of budgetNames) key += `,${s.budget[name]}` }
  return key
}

/** Simulated nodes with proofs of death and firewalls, and the record of their evictions and their uses of names. */
import { Effect, Layer, Stream } from "effect"
import { Node } from "@sworm/sworm"
import { Engine } from "@sworm/sworm/backend"
import { Simulation } from "@sworm/sworm/testing"
import { TIMINGS } from "../../../src/util/time/defaultTimings.ts"
import type { SharedStore, Transaction, TransactionResult } from "../../../src/membership/strict/sharedStore.ts"
import * as Relaying from "../../../src/messaging/transport/relaying.ts"
import { Channel } from "../../../src/protocol/wire/wire.ts"
import { TransportError } from "../../../src/SwormError.ts"
import { type DeathProofs, type Peer, Transport } from "../../../src/Transport.ts"
import * as VirtualNetwork from "../../../src/VirtualNetwork.ts"
import { hasOption, nodesOf, type Setup, type Step } from "./plan.ts"
import { type Accounts, add, NAMES, programOf, type Use } from "./program.ts"

export const LEASE_MS = 10_000
const PREFIX = "sworm/"
export const PRESENCES = `${PREFIX}p/`

/** The channel of last frames, as the transport sees it. */
const EXIT_CHANNEL = Channel.exit + 16

/** One run of a node. `node` names its address, which stays the same if its id changes. */
export interface Run {
  readonly node: string
  readonly machine: Simulation.Machine
  readonly exitListeners: Set<() => void>
  /** The leases under which it has begun to exit. */
  readonly givenUp: Set<string | undefined>
  memberKey?: string
  lease?: string | undefined
  direct?: Transport
  lastFrameDelayMs?: number
  isPortFree?: boolean
  isForgotten?: boolean
}

export interface Holding {
  readonly name: string
  readonly use: Use
  readonly run: Run
  readonly atMs: number
  /** The other living nodes that were using the name when this use began. */
  readonly rivals: ReadonlyArray<Run>
}

export interface Evicted {
  readonly run: Run
  readonly atMs: number
  /** Whether the node lived, and had not given up its lease. */
  readonly wasAlive: boolean
}

export class Cluster {
  readonly setup: Setup
  readonly nodes: ReadonlyArray<string>
  readonly world: Simulation.World<Accounts, unknown>
  readonly runs: Array<Run> = []
  readonly holdings: Array<Holding> = []
  readonly evictions: Array<Evicted> = []
  /** The injected faults, at their true times. */
  readonly faults: Array<Step> = []
  /** The nodes behind a firewall that rejects. */
  readonly rejecting = new Set<string>()
  rejection: TransportError["reason"] = "Refused"
  /** The nodes whose watch delivers nothing for now. */
  readonly unwatching = new Set<string>()
  onHolding: (holding: Holding) => void = () => {}
  /** Lets a test delay or fail single requests of a node to the strict store. */
  intercept: (node: string, store: SharedStore) => Partial<SharedStore> = () => ({})
  /** Lets a test change the sender of last frames. */
  senderOf: (peer: Peer) => Peer = (peer) => peer
  readonly #open = new Set<Holding>()
  readonly #ids = new Map<string, string>()
  readonly #senders = new WeakMap<Transaction, Run>()

  constructor(seed: number, setup: Setup) {
    this.setup = setup
    this.nodes = nodesOf(setup)
    this.world = new Simulation.World<Accounts, unknown>({
      seed,
      promises: false,
      silenceTimeoutMs: setup.relays === true ? TIMINGS.silenceTimeout : undefined,
      node: (node, _, machine, stores) => {
        const run: Run = { node, machine, exitListeners: new Set(), givenUp: new Set() }
        this.runs.push(run)
        const evictOnSuspicion = hasOption(setup, node)
        const options = { prefix: PREFIX, leaseTtl: LEASE_MS, evictOnSuspicion }
        return programOf((name, use) => this.#begin(run, name, use)).pipe(
          Layer.provide(Engine.layerOnStore(this.#storeOf(run, stores.strict), options)),
          Layer.provide(Layer.effect(Transport)(this.#transportOf(run))),
          Layer.provide([Node.layer({ id: this.#ids.get(node) ?? node }), stores.layer])
        )
      }
    })
    this.world.stores.observe(({ args, method, result }) => {
      if (method === "txn" && (result as TransactionResult | undefined)?.succeeded) this.#see(args[0] as Transaction)
    })
  }

  get nowMs(): number {
    return this.world.timeline.nowMs
  }

  pass(forMs: number, isDone?: () => boolean): Promise<void> {
    return this.world.timeline.pass(this.nowMs + forMs, isDone)
  }

  after(millis: number, act: () => void): void {
    this.world.timeline.at(this.nowMs + millis, act)
  }

  note(text: string): void {
    this.world.trace.note(this.nowMs, text)
  }

  runOf(node: string): Run {
    return this.runs.findLast((run) => run.node === node)!
  }

  kernelOf(node: string): string {
    return this.setup.kernels.find((kernel) => kernel.includes(node))!
  }

  start(node: string, hasNewId = false): void {
    if (hasNewId) this.#ids.set(node, `${node}${this.runs.length}`)
    this.world.start(node, [])
  }

  /** Starts all nodes and all names. */
  async form(): Promise<void> {
    for (const node of this.nodes) this.start(node)
    await this.pass(3000)
    for (const name of NAMES) this.world.run("a", add(name, "first"))
    await this.pass(1000)
  }

  #begin(run: Run, name: string, use: Use): () => void {
    const users = [...this.#open].filter((one) => one.name === name).map((one) => one.run)
    const rivals = [...new Set(users)].filter((other) => other !== run && !other.machine.isDead)
    const holding = { name, use, run, atMs: this.nowMs, rivals }
    this.holdings.push(holding)
    this.#open.add(holding)
    if (use !== "handler") this.note(`${run.node} begins the ${use} of ${name}`)
    this.onHolding(holding)
    return () => {
      this.#open.delete(holding)
      if (use !== "handler") this.note(`${run.node} ends the ${use} of ${name}`)
    }
  }

  #see(transaction: Transaction): void {
    const sender = this.#senders.get(transaction)!
    for (const step of transaction.then) {
      if ("put" in step && step.put === sender.memberKey) sender.lease = step.options?.lease
      if (!("deleteRange" in step && "key" in step.deleteRange)) continue
      const { key } = step.deleteRange
      const run = this.runs.find(({ memberKey }) => memberKey === key)
      if (run === undefined || run === sender) continue
      this.evictions.push({ run, atMs: this.nowMs, wasAlive: !run.machine.isDead && !run.givenUp.has(run.lease) })
      this.note(`${sender.node} evicts ${key}`)
    }
  }

  #storeOf(run: Run, store: SharedStore): SharedStore {
    const current = (): SharedStore => ({ ...store, ...this.intercept(run.node, store) })
    const watching: Effect.Effect<void> = Effect.suspend(() =>
      this.unwatching.has(run.node) ? Effect.delay(watching, 100) : Effect.void
    )
    return {
      ...store,
      txn: (transaction) => {
        this.#senders.set(transaction, run)
        return Effect.suspend(() => current().txn(transaction))
      },
      revoke: (lease) => Effect.suspend(() => current().revoke(lease)),
      watch: (keys, options) => Stream.tap(store.watch(keys, options), () => watching)
    }
  }

  readonly #transportOf = Effect.fnUntraced({ self: this }, function* (this: Cluster, run: Run) {
    const node = yield* Node.Node
    const direct = yield* this.world.network.attach(node, run.node)
    run.direct = direct
    run.memberKey = `${PREFIX}m/${node.section}`
    const connect: Transport["connect"] = (address) =>
      Effect.suspend(() =>
        [...this.rejecting].some((one) => one === run.node || VirtualNetwork.addressOf(one) === address)
          ? Effect.delay(Effect.fail(new TransportError({ reason: this.rejection, address, detail: "a firewall" })), 1)
          : direct.connect(address)
      )
    const walled = { ...direct, connect }
    const transport = this.setup.relays === true ? yield* Relaying.make(node.id, walled) : walled
    const send: Transport["send"] = (to, channel, ...rest) => {
      if (channel !== EXIT_CHANNEL || !run.lastFrameDelayMs) return transport.send(to, channel, ...rest)
      this.after(run.lastFrameDelayMs, () => direct.send(to, channel, ...rest))
      return true
    }
    const receive: Transport["receive"] = (channel, take) =>
      transport.receive(channel, channel === EXIT_CHANNEL ? (from, body) => take(this.senderOf(from), body) : take)
    return { ...transport, send, receive, deathProofs: this.#proofsOf(run) }
  })

  #proofsOf(run: Run): DeathProofs {
    const neighbourAt = (port: string): Run | undefined =>
      this.runs.find(({ memberKey, node }) => memberKey === port && this.kernelOf(run.node).includes(node))
    return {
      describePort: () => run.memberKey,
      isAbandoned: (port) =>
        Effect.delay(
          Effect.sync(() => {
            const other = neighbourAt(port)
            if (other?.isPortFree !== true || other.isForgotten) return false
            // Once a later run has bound the port, only that run has the proof.
            const latest = this.runOf(other.node)
            return latest === run || latest.isPortFree === true
          }),
          1
        ),
      forget: (port) => {
        const other = neighbourAt(port)
        if (other !== undefined) other.isForgotten = true
      },
      onExit: (listener) => {
        run.exitListeners.add(listener)
        return () => void run.exitListeners.delete(listener)
      }
    }
  }
}

/** A cluster in simulated time, with machines and a network that tests control. */
import { assert } from "@effect/vitest"
import { Context, Effect, Exit, Layer, Option } from "effect"
import {
  Discovery,
  Handoff,
  Membership,
  type Memory,
  Node,
  Registry,
  SnapshotStore,
  Supervisor,
  type Transport
} from "@sworm/sworm"
import { Engine } from "@sworm/sworm/backend"
import * as Gossip from "@sworm/sworm/gossip"
import { Simulation } from "@sworm/sworm/testing"
import type { StoreOptions } from "../../src/membership/strict/options.ts"
import { ColdStorageThreshold } from "../../src/node/directory/coldStorageManager.ts"
import { nodeInternalsOf } from "../../src/services/inspection/nodeInternals.ts"
import { ProgramMemory, type ReadMemory } from "../../src/util/pacing/memory.ts"
import * as VirtualNetwork from "../../src/VirtualNetwork.ts"
import type { App, ThingsClient } from "./support.ts"
import * as Known from "../../src/util/options/knownOptions.ts"
import { pickKnownOptions } from "../../src/util/options/optionMistakes.ts"

export type NodeSettings = Gossip.GossipOptions & Omit<Node.NodeOptions, "id">

export interface EngineClusterOptions {
  /** Default 1. */
  readonly seed?: number
  /** Options of the nodes besides their ids. */
  readonly settings?: NodeSettings | ((id: string) => NodeSettings)
  /** Where a node looks for others. Default: at every node that was ever named in this cluster. */
  readonly discovery?: (id: string) => Discovery.Discovery
  readonly weather?: VirtualNetwork.Weather
  /** Time within which nodes detect silent connections; with it they also use relays. Default: neither. */
  readonly silenceTimeoutMs?: number
  /** The id of the node on a host, if it isn't the host's name: several can have one. */
  readonly idOn?: (host: string) => string
  /** The machine that a node's transport reports. Default: none. */
  readonly machineOf?: (id: string) => string
  /** Whether nodes listen on loopback, where a refused connection proves that a node has crashed. Default `false`. */
  readonly isOnLoopback?: boolean
  /** Memory that a node has left. Default: unknown. */
  readonly memory?: (id: string) => ReadMemory
  /** Number of names from which on nodes keep them in cold storage. Default: as in a program. */
  readonly coolFrom?: number
  /** Options of a node on the world's strict store; `undefined` for one on gossip, which is the default. */
  readonly strict?: (id: string) => StoreOptions | undefined
  /** The store of all nodes, or of each node, which answers without a delay. */
  readonly store?: Store | ((id: string) => Store | undefined) | undefined
  /** Whether nodes use the world's database, whose delays and outages `world.stores` controls, in place of `store`. */
  readonly database?: boolean
  /** Wraps or replaces the world's database for a node. */
  readonly wrapDatabase?: (store: Store, id: string) => Store | undefined
}

type Store = SnapshotStore.SnapshotStore

/** The timings of a local network, in which a failure takes a third of the simulated time. */
const FAST_TIMINGS = { preset: "lan", callTimeout: "5 seconds" } as const
const FAST_STRICT_TIMINGS = { leaseTtl: "5 seconds", callTimeout: "5 seconds" } as const
const STEP_MS = 10
/** Above all that a test waits for; simulated time costs little. */
const LIMIT_MS = 60_000

/** A simulated cluster, with the same app on all nodes or one for each. */
export class EngineCluster<Self, Client = ThingsClient> {
  readonly world: Simulation.World<Memory.Services | Self, unknown>
  readonly ids = new Set<string>()
  /** The transport of the latest run of each node, with which a test can break a connection. */
  readonly transports = new Map<string, Transport.Transport>()
  readonly #appOf: (id: string) => App<Self, Client>

  constructor(app: App<Self, Client> | ((id: string) => App<Self, Client>), options: EngineClusterOptions = {}) {
    this.#appOf = typeof app === "function" ? app : () => app
    const addresses = Effect.sync(() => [...this.ids].map(VirtualNetwork.addressOf))
    const discovery = options.discovery ?? (() => ({ addresses }))
    const cooling = options.coolFrom === undefined ? Layer.empty : Layer.succeed(ColdStorageThreshold)(options.coolFrom)
    const storeOf = (id: string, database: Store): Store | undefined => {
      if (options.database !== true) return typeof options.store === "function" ? options.store(id) : options.store
      return options.wrapDatabase === undefined ? database : options.wrapDatabase(database, id)
    }
    const memory = (id: string) =>
      options.memory === undefined ? Layer.empty : Layer.succeed(ProgramMemory)(options.memory(id))
    const settingsOf = (id: string): NodeSettings => {
      const { settings } = options
      const own = typeof settings === "function" ? settings(id) : settings
      return { ...FAST_TIMINGS, redialInterval: "2 seconds", shutdownTimeout: "5 seconds", ...own }
    }
    const node: Simulation.WorldOptions<Memory.Services | Self, unknown>["node"] = (id, _seeds, _machine, stores) => {
      const settings = settingsOf(id)
      const strict = options.strict?.(id)
      const backend = strict === undefined
        // A node forms a cluster even if its peers are silent, since many tests begin with two clusters.
        ? Gossip.layer({ expect: 1, ...pickKnownOptions(Known.backend, settings) })
        : Engine.layerOnStore(stores.strict, {
          ...FAST_STRICT_TIMINGS,
          shutdownTimeout: settings.shutdownTimeout,
          ...strict
        })
      const ownStore = storeOf(id, stores.snapshots)
      const store = ownStore === undefined ? Layer.empty : Layer.succeed(SnapshotStore.SnapshotStore)(ownStore)
      return this.#appOf(id).layer.pipe(
        Layer.provideMerge(
          backend.pipe(
            Layer.provide([VirtualNetwork.layerTransportOn(id), Discovery.layer(discovery(id)), store, memory(id)]),
            Layer.provide(cooling),
            Layer.provideMerge(Node.layer({ ...pickKnownOptions(Known.node, settings), id: options.idOn?.(id) ?? id }))
          )
        )
      )
    }
    const { seed = 1, silenceTimeoutMs, weather } = options
    this.world = new Simulation.World({ seed, node, weather, silenceTimeoutMs, promises: false })
    const { attach } = this.world.network
    const noting: typeof attach = (node, host) =>
      Effect.map(attach(node, host), (transport) => {
        const location = { machine: options.machineOf?.(node.id), isOnLoopback: options.isOnLoopback }
        this.transports.set(node.id, Object.assign(transport, location))
        return transport
      })
    Object.assign(this.world.network, { attach: noting })
  }

  // ---- time

  get nowMs(): number {
    return this.world.timeline.nowMs
  }

  pass(millis: number): Promise<void> {
    return this.world.timeline.pass(this.nowMs + millis)
  }

  /** Lets time pass until the condition holds; returns how long that took. */
  async until(what: string, holds: () => boolean, withinMs = LIMIT_MS): Promise<number> {
    const since = this.nowMs
    while (!holds()) {
      if (this.nowMs - since > withinMs) throw new Error(`not within ${withinMs} ms: ${what}; ${this.#told()}`)
      await this.pass(STEP_MS)
    }
    return this.nowMs - since
  }

  /** Lets time pass until it has held for as long as this. */
  async untilLasting(what: string, holds: () => boolean, forMs = 2000): Promise<void> {
    let since = this.nowMs
    await this.until(what, () => {
      if (!holds()) since = this.nowMs
      return this.nowMs - since >= forMs
    })
  }

  /** Checks that the condition holds now, and throughout this time. */
  async always(what: string, holds: () => boolean, forMs: number): Promise<void> {
    for (const end = this.nowMs + forMs; this.nowMs < end;) {
      if (!holds()) throw new Error(`no longer, at ${this.nowMs} ms: ${what}; ${this.#told()}`)
      await this.pass(Math.max(STEP_MS, forMs / 100))
    }
  }

  #told(): string {
    return JSON.stringify(
      this.world.ready.map(({ id }) => [id, this.running(id), this.statuses(id), this.candidates(id)])
    )
  }

  // ---- nodes

  /** Starts nodes, all at once. */
  start(...ids: ReadonlyArray<string>): void {
    for (const id of ids) this.ids.add(id)
    for (const id of ids) this.world.start(id, [])
  }

  /** Starts nodes; done when all that run are one cluster. */
  async form(...ids: ReadonlyArray<string>): Promise<void> {
    this.start(...ids)
    await this.together()
  }

  /** Each node that runs thinks each alive and synced, and knows that it hosts the app. */
  together(withinMs?: number): Promise<number> {
    return this.until("they are one cluster", () => this.isTogether(), withinMs)
  }

  /** Waits until all hosts vote, so that the majority survives the crash of any one. */
  awaitVotes(): Promise<number> {
    const awaitsHosts = Membership.Membership.useSync((membership) => nodeInternalsOf(membership)!.awaitsHosts())
    return this.until("all hosts vote", () => this.world.running.every(({ id }) => !this.look(id, awaitsHosts, true)))
  }

  isTogether(ids: ReadonlyArray<string> = this.world.running.map(({ id }) => id)): boolean {
    const all = [...ids].sort()
    const hosting = (sworm: string): string => all.filter((id) => this.#sworm(id) === sworm).join()
    return all.every((id) =>
      this.syncedOn(id).join() === all.join() && this.candidates(id).join() === hosting(this.#sworm(id))
    )
  }

  #sworm(id: string): string {
    return this.#appOf(id).service.key
  }

  /** Reads from a node without letting time pass; returns `fallback` while the node has no services. */
  look<A>(id: string, effect: Effect.Effect<A, unknown, Memory.Services | Self>, fallback: A): A {
    const node = this.world.nodes.get(id)
    return node === undefined || node.machine.isDead ? fallback : this.world.look(node, effect) ?? fallback
  }

  members(id: string): ReadonlyArray<Membership.Member> {
    return this.look(id, Effect.flatMap(Membership.Membership, ({ members }) => members), [])
  }

  /** Synced living members, as a node sees them. */
  syncedOn(id: string): ReadonlyArray<string> {
    return this.members(id).filter(({ status, synced }) => synced && status === "alive").map((member) => member.id)
      .sort()
  }

  /** As `b alive`, others only. */
  statuses(id: string): ReadonlyArray<string> {
    return this.members(id).filter((member) => member.id !== id).map((member) => `${member.id} ${member.status}`).sort()
  }

  status(id: string, of: string): string | undefined {
    return this.members(id).find((member) => member.id === of)?.status
  }

  /** Which nodes host the node's sworm, or another, as it knows. */
  candidates(id: string, sworm: string = this.#sworm(id)): ReadonlyArray<string> {
    const explain = Effect.flatMap(Supervisor.Supervisor, (supervisor) => supervisor.explain(sworm, "nobody"))
    return this.look(id, Effect.map(explain, ({ candidates }) => candidates.map(({ node }) => node).sort()), [])
  }

  /** Which node serialises the registrations of a name, as a node thinks. */
  registrar(id: string, name: string): string | undefined {
    const sworm = this.#sworm(id)
    const explain = Effect.flatMap(Supervisor.Supervisor, (supervisor) => supervisor.explain(sworm, name))
    return this.look(id, Effect.map(explain, ({ registrar }) => registrar), undefined)
  }

  /** Whether a node knows a registration of the name, even if no node runs the process at present. */
  isRegistered(id: string, name: string): boolean {
    const sworm = this.#sworm(id)
    const explain = Effect.flatMap(Supervisor.Supervisor, (supervisor) => supervisor.explain(sworm, name))
    return this.look(id, Effect.map(explain, ({ status }) => status !== "not registered"), false)
  }

  /** A name like this one whose registrations that node serialises. */
  nameAt(id: string, like: (n: number) => string): string {
    for (let n = 0; n < 1000; n++) {
      if (this.registrar(id, like(n)) === id) return like(n)
    }
    throw new Error(`no name is serialised at "${id}"`)
  }

  /** Explanation of a node for where a name is. */
  why(id: string, name: string): string {
    const sworm = this.#sworm(id)
    const explain = Effect.flatMap(Supervisor.Supervisor, (supervisor) => supervisor.explain(sworm, name))
    return this.look(id, Effect.map(explain, ({ why }) => why), "")
  }

  /** Processes that nodes run, as `one@a on a`, in order. Those that start, move or close are left out. */
  running(...ids: ReadonlyArray<string>): ReadonlyArray<string> {
    const nodes = ids.length === 0 ? this.world.ready.map(({ id }) => id) : ids
    const all = nodes.flatMap((id) => {
      const which = Effect.flatMap(Supervisor.Supervisor, (supervisor) => supervisor.which(this.#sworm(id), id))
      return this.look(id, which, []).filter(({ status }) => status !== "moving")
    })
    return all.map(({ ref }) => `${ref.name} on ${ref.node}`).sort()
  }

  /** Where a name is, as a node knows. */
  whereis(id: string, name: string): string | undefined {
    const whereis = Effect.flatMap(Registry.Registry, (registry) => registry.running!(this.#sworm(id)).whereis(name))
    return Option.getOrUndefined(this.look(id, whereis, Option.none()))?.node
  }

  epoch(id: string, name: string): number | undefined {
    const whereis = Effect.flatMap(Registry.Registry, (registry) => registry.running!(this.#sworm(id)).whereis(name))
    return Option.getOrUndefined(this.look(id, whereis, Option.none()))?.epoch
  }

  names(id: string): ReadonlyArray<string> {
    const all = Effect.flatMap(Registry.Registry, (registry) => registry.running!(this.#sworm(id)).registered)
    return this.look(id, all, []).map(({ name }) => name)
  }

  /** Whether all running nodes agree on the holder of each name. */
  isAgreed(): boolean {
    const known = this.world.ready.map(({ id }) => {
      const all = Effect.flatMap(Registry.Registry, (registry) => registry.running!(this.#sworm(id)).registered)
      return JSON.stringify(this.look(id, all, []))
    })
    return known.length > 0 && known.every((one) => one === known[0])
  }

  // ---- asking

  /** Asks on a node, without waiting. */
  begin<A, E>(id: string, ask: (things: Client) => Effect.Effect<A, E, Memory.Services>): Simulation.Running<A, E> {
    const app = this.#appOf(id)
    const running = this.world.run(
      id,
      Effect.flatMap(
        Effect.context<Memory.Services | Self>(),
        (context) => ask(Context.get(context, app.service))
      ) as Effect.Effect<A, E, Memory.Services | Self>
    )
    if (running === undefined) throw new Error(`node "${id}" does not run`)
    return running
  }

  async ended<A, E>(running: Simulation.Running<A, E>): Promise<Exit.Exit<A, E>> {
    await this.world.timeline.pass(this.nowMs + LIMIT_MS, () => running.exit !== undefined)
    if (running.exit === undefined) throw new Error(`what node "${running.node}" was asked for never ended`)
    return running.exit
  }

  /** Runs an operation on a node, and returns its exit. */
  ask<A, E>(id: string, ask: (things: Client) => Effect.Effect<A, E, Memory.Services>): Promise<Exit.Exit<A, E>> {
    return this.ended(this.begin(id, ask))
  }

  /** Runs an operation on a node, and fails the test if it fails. */
  async get<A, E>(id: string, ask: (things: Client) => Effect.Effect<A, E, Memory.Services>): Promise<A> {
    const exit = await this.ask(id, ask)
    if (Exit.isFailure(exit)) throw new Error(`asked of "${id}": ${String(exit.cause)}`)
    return exit.value
  }

  /** Begins a move of a name. */
  moving(name: string, to: string, asked: string): Simulation.Running<unknown, unknown> {
    const sworm = this.#sworm(asked)
    return this.begin(asked, () => Effect.flatMap(Handoff.Handoff, (handoff) => handoff.move(sworm, name, to)))
  }

  /** Cuts every link between two sides, until each node thinks the other side's dead. */
  async part(one: ReadonlyArray<string>, other: ReadonlyArray<string>): Promise<void> {
    this.world.network.partition(one, other)
    await this.until(
      "each side thinks the other dead",
      () => one.every((a) => other.every((b) => this.status(a, b) === "dead" && this.status(b, a) === "dead"))
    )
  }

  async heal(): Promise<void> {
    this.world.network.heal()
    await this.together()
  }

  /** Closes a node's scope, and waits for that. */
  async leave(id: string): Promise<void> {
    const leaving = this.world.leave(id)!
    await this.until(`"${id}" has left`, () => leaving.exit !== undefined)
  }
}

/** The tag of an expected failure. */
export const failureOf = (exit: Exit.Exit<unknown, { readonly _tag: string }>): string | undefined =>
  Option.getOrUndefined(Exit.findErrorOption(exit))?._tag

export const sameNames = (actual: ReadonlyArray<string>, expected: ReadonlyArray<string>): void =>
  assert.deepStrictEqual([...actual].sort(), [...expected].sort())

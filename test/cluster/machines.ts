/**
 * Nodes of `defaultNode.ts`, each in a network namespace of its own and with its own id of the kernel's boot. Sworm
 * therefore takes them for separate machines, which can't prove each other's deaths.
 */
import { Effect, type Scope } from "effect"
import { randomUUID } from "node:crypto"
import { join } from "node:path"
import { fileURLToPath } from "node:url"
import { type Ran, sworm } from "../adapters/observe/command.ts"
import { TOKEN } from "../support/secrets.ts"
import { temporaryFiles } from "../support/temporaryFiles.ts"
import type { Commands, Settings } from "./defaultNode.ts"
import {
  type CommandFailed,
  launch,
  type NeverCame,
  type NodeGone,
  SECRET,
  seeEachOther,
  type TestNode,
  three,
  waitUntil
} from "./harness.ts"
import { makeSwitch, type NotPermitted, type Switch } from "./namespaces.ts"

export interface DefaultNode extends TestNode<Commands> {
  /** Runs the command `sworm` against this node. */
  readonly sworm: (...args: ReadonlyArray<string>) => Effect.Effect<Ran>
}

export const defaultProgram: string = fileURLToPath(new URL("defaultNode.ts", import.meta.url))
const OBSERVED_AT = "127.0.0.1:4101"

/** A client calls the lists without hosting them. */
export type Role = "host" | "client"

/** Runs a command with the boot id in the file `$0`. Only that command sees the mount, since `ip netns exec` unshares them. */
const WITH_BOOT_ID = `mount --bind "$0" /proc/sys/kernel/random/boot_id && exec "$@"`

export const formCluster = (
  nodes: ReadonlyArray<TestNode<Commands>>
): Effect.Effect<true, NeverCame | CommandFailed | NodeGone> =>
  seeEachOther(nodes as unknown as ReadonlyArray<TestNode>)

export const isReady = (node: TestNode<Commands>): Effect.Effect<true, NeverCame> =>
  waitUntil(`"${node.id}" is ready`, () => node.address() !== "")

/** Waits until the node has logged a warning that matches, and returns that warning. */
export const hasLogged = (node: DefaultNode, pattern: RegExp): Effect.Effect<string, NeverCame> =>
  waitUntil(`"${node.id}" has logged ${pattern}`, () => node.warnings().find((line) => pattern.test(line)))

/** Machines whose nodes are called "a", "b" and so on, and list each other as peers. The three runtimes take turns. */
export class Machines {
  readonly #wires: Switch
  readonly #nodes = new Map<string, DefaultNode>()
  /** A folder with the boot id of each machine. */
  readonly #bootIds: string
  readonly ids: ReadonlyArray<string>

  private constructor(wires: Switch) {
    this.#wires = wires
    this.ids = wires.hosts.map((_, index) => "abcdefg"[index]!)
    this.#bootIds = temporaryFiles(Object.fromEntries(this.ids.map((id) => [id, randomUUID()])))
  }

  static make(count: number): Effect.Effect<Machines, NotPermitted, Scope.Scope> {
    return Effect.map(makeSwitch(count), (wires) => new Machines(wires))
  }

  /** Returns the latest run of a node. */
  node(id: string): DefaultNode {
    return this.#nodes.get(id)!
  }

  /** Starts a node without waiting for it. */
  launch(id: string, role: Role = "host"): Effect.Effect<DefaultNode, NodeGone, Scope.Scope> {
    const index = this.ids.indexOf(id)
    const { via } = this.#wires.hosts[index]!
    const peers = this.#wires.hosts.map(({ address }) => `${address}:4100`)
    const observe = { listen: OBSERVED_AT, token: TOKEN }
    const settings: Settings = { listen: peers[index]!, peers, secret: SECRET, tls: false, observe }
    const spawning = {
      program: defaultProgram,
      args: ["--settings", JSON.stringify(settings), ...role === "client" ? ["--client"] : []],
      via: [...via, "sh", "-c", WITH_BOOT_ID, join(this.#bootIds, id)]
    }
    return Effect.map(launch<Commands>(three[index % three.length]!, { id }, spawning), (launched) => {
      const node: DefaultNode = { ...launched, sworm: (...args) => sworm(OBSERVED_AT, args, undefined, {}, via) }
      this.#nodes.set(id, node)
      return node
    })
  }

  start(id: string, role: Role = "host"): Effect.Effect<DefaultNode, NodeGone | NeverCame, Scope.Scope> {
    return Effect.tap(this.launch(id, role), isReady)
  }

  /** Starts the nodes one after another, so that their ids are in the order of their seniority. */
  startAll(): Effect.Effect<ReadonlyArray<DefaultNode>, NodeGone | NeverCame | CommandFailed, Scope.Scope> {
    return Effect.tap(Effect.forEach(this.ids, (id) => this.start(id)), formCluster)
  }

  /** Cuts these machines off from the others, and ends any earlier partition. */
  split(ids: ReadonlyArray<string>): void {
    this.#wires.split(ids.map((id) => this.#wires.hosts[this.ids.indexOf(id)]!))
  }

  heal(): void {
    this.#wires.heal()
  }
}

/** Three nodes of one library. The first node makes all calls, and the other two are removed and replaced in turn. */
import { fileURLToPath } from "node:url"
import { type Child, Round, until } from "../cluster/nodes.ts"
import { endAtExit } from "../stored/disk.ts"
import type { CoreCommands, Recovery } from "./caller.ts"

export const NODES = 3
const LIMIT_MS = 60_000
/** The processes have settled if none has moved for this long, which is one poll of effect/cluster's assignments. */
const SETTLED_MS = 500

/** The methods of a node that send SIGKILL, SIGTERM and SIGSTOP. */
export type Removal = "kill" | "terminate" | "freeze"

interface Member {
  readonly id: string
  readonly child: Child<CoreCommands>
}

export class Cluster {
  readonly #round: Round<CoreCommands>
  readonly #args: ReadonlyArray<string>
  readonly names: number
  /** The oldest member comes first. */
  readonly #members: Array<Member> = []

  constructor(script: "swormNode.ts" | "entityNode.ts", names: number, args: ReadonlyArray<string> = []) {
    this.#round = new Round(fileURLToPath(new URL(script, import.meta.url)))
    this.#args = args
    this.names = names
    // A frozen node wouldn't notice that its parent has ended.
    endAtExit(() => this.#round.children.filter((child) => !child.isOver).forEach((child) => child.kill()))
  }

  get caller(): Child<CoreCommands> {
    return this.#members[0]!.child
  }

  #spawn(args: ReadonlyArray<string>): void {
    const id = `node-${this.#round.children.length}`
    this.#members.push({ id, child: this.#round.spawn(["--id", id, ...this.#args, ...args]) })
  }

  /** Starts the missing nodes, and waits until each node runs its share of the processes. */
  async fill(): Promise<void> {
    if (this.#members.length === 0) this.#spawn([])
    const peer = await this.caller.heard<string>("address")
    while (this.#members.length < NODES) this.#spawn(["--peer", peer])
    await Promise.all(this.#members.map(({ child }) => child.heard("address")))

    let before: ReadonlyArray<string> = []
    const hasSettled = async (): Promise<boolean> => {
      const nodes = await this.caller.ask("locate", this.names, LIMIT_MS)
      const isUnchanged = nodes.every((node, at) => node === before[at])
      before = nodes
      const hasShare = ({ id }: Member): boolean =>
        nodes.filter((node) => node === id).length > nodes.length / NODES / 2
      return isUnchanged && this.#members.every(hasShare)
    }
    if (await until(hasSettled, LIMIT_MS, SETTLED_MS) === undefined) {
      throw new Error(`The processes have not spread over ${NODES} nodes within ${LIMIT_MS} ms`)
    }
  }

  /** Removes the oldest node after the caller, and waits until each of its processes has responded from another node. */
  async remove(removal: Removal): Promise<Recovery> {
    const { child, id } = this.#members.splice(1, 1)[0]!
    const since = performance.now()
    child[removal]()
    try {
      const recovery = await this.caller.ask("recover", id, LIMIT_MS)
      const ms = performance.now() - since
      // The other nodes must see a complete leave, and not a crash.
      if (removal === "terminate") await until(() => child.isOver, LIMIT_MS)
      return { ...recovery, ms }
    } finally {
      await child.end(0)
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#round.end()
  }
}

/** The nodes of one round. */
import { Effect } from "effect"
import { join } from "node:path"
import { fileURLToPath } from "node:url"
import type { SetupOptions } from "@sworm/sworm/setup"
import type { Host } from "../../test/cluster/namespaces.ts"
import { freePort } from "../../test/cluster/proxy.ts"
import { type Server, USER } from "../../test/adapters/postgres/servers.ts"
import { Child, pause, until } from "../cluster/nodes.ts"
import { endAtExit, folderOnDisk } from "../stored/disk.ts"
import { type Cable, startCable } from "./cable.ts"
import type { NodeCommands } from "./program.ts"

/** Where a round runs. */
export interface Site {
  /** The checkout whose Sworm the nodes run. */
  readonly checkout: string
  /** The address at which the nodes reach the proxies. */
  readonly hub: string
  /** One for each node. */
  readonly hosts: ReadonlyArray<Host>
}

export interface ClusterOptions {
  readonly evictOnSuspicion?: boolean
  readonly onSqlite?: boolean
  /** Nodes also reach each other through proxies. */
  readonly proxiesPeers?: boolean
}

/** What a node shares with its successor. */
interface Seat {
  readonly checkout: string
  readonly host: Host
  readonly options: SetupOptions
  readonly toDatabase: Cable
  readonly fromPeers: Cable
}

const script = fileURLToPath(new URL("node.ts", import.meta.url))
const END_LIMIT_MS = 40_000

export class Member {
  readonly seat: Seat
  readonly journal: string
  readonly child: Child<NodeCommands>
  /** Whether callers enter here. */
  serves = false

  constructor(seat: Seat, journal: string) {
    this.seat = seat
    this.journal = journal
    this.child = new Child({ script, args: [seat.checkout, journal], via: seat.host.via })
    endAtExit(() => this.child.kill())
  }

  async start(): Promise<void> {
    await this.child.ask("start", this.seat.options)
    this.serves = true
  }

  async end(how: "kill" | "terminate" | "throw"): Promise<void> {
    this.serves = false
    if (this.child.isOver) return
    // the exit may overtake the answer
    if (how === "throw") await this.child.ask("throw", null).catch(() => {})
    else this.child[how]()
    if (await until(() => this.child.isOver, END_LIMIT_MS) === undefined) throw new Error("A node has not ended")
  }
}

export class Cluster {
  /** Includes the nodes that have ended, or have not started yet. */
  readonly members: Array<Member> = []
  readonly server: Server
  readonly #folder = folderOnDisk()

  constructor(server: Server) {
    this.server = server
  }

  /** Loads the program of a node, without starting it. */
  async load(seat: Seat): Promise<Member> {
    const member = new Member(seat, join(this.#folder, `${this.members.length}.jsonl`))
    this.members.push(member)
    await member.child.heard("loaded")
    return member
  }

  async start(site: Site, options: ClusterOptions = {}): Promise<void> {
    const seats = await Promise.all(site.hosts.map((_, index) => this.#seat(site, index, options)))
    for (const member of await Promise.all(seats.map((seat) => this.load(seat)))) await member.start()
    // so that new names are placed on all nodes
    await pause(1000)
  }

  async end(): Promise<void> {
    await Promise.all(this.members.map((member) => member.end("terminate")))
  }

  async #seat({ checkout, hosts, hub }: Site, index: number, cluster: ClusterOptions): Promise<Seat> {
    const [id, host, port] = [`node${index}`, hosts[index]!, await Effect.runPromise(freePort)]
    const toDatabase = await startCable(hub, { host: "127.0.0.1", port: this.server.port })
    const fromPeers = await startCable(hub, { host: host.address, port })
    const options: SetupOptions = cluster.onSqlite ? { id, database: join(this.#folder, "app.db") } : {
      id,
      database: `postgres://${USER}@${toDatabase.address}/postgres?sslmode=disable`,
      listen: `${host.address}:${port}`,
      advertise: cluster.proxiesPeers ? fromPeers.address : undefined,
      secret: "the secret of the incidents' benchmark",
      tls: false,
      evictOnSuspicion: cluster.evictOnSuspicion
    }
    return { checkout, host, options, toDatabase, fromPeers }
  }
}

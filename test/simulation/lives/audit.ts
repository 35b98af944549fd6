/** The requests after the faults. Each must get its answer, and the checkers judge these like all others. */
import { answerTo, type Cluster } from "./cluster.ts"
import { type Answer, callsOf, isOk } from "./history.ts"
import { BOXES, type Request, type RequestKind, SOCKET } from "./plan.ts"
import { OFFICE } from "./program.ts"
import { owedSends } from "./sends.ts"
import { isUnrivalled, socketsOf } from "./sockets.ts"

/** The time that a request may take, with all its attempts. */
export const PATIENCE_MS = 120_000
const FIRST_PAUSE_MS = 500
/** The audit's ids are above those of any script. */
const FIRST_ID = 100_000

const isDefinite = (answer: Answer): boolean => isOk(answer) || answer.outcome === "NotRegistered"

export class Audit {
  readonly #cluster: Cluster
  readonly #nodes: ReadonlyArray<string>
  readonly #first: string
  #nextId = FIRST_ID

  constructor(cluster: Cluster) {
    this.#cluster = cluster
    this.#nodes = cluster.setup.nodes
    this.#first = this.#nodes[0]!
  }

  async run(): Promise<void> {
    for (const node of this.#nodes) {
      await this.#askBoxes(node, "renew", isDefinite)
      await this.#askBoxes(node, "ensure")
    }
    await this.#sends()
    await this.#sockets()
    await this.#restartAll()
    if (this.#cluster.setup.index !== undefined) await this.#ask(this.#first, { kind: "find", name: "index" })
    await this.#askBoxes(this.#first, "append", isDefinite)
    await this.#nextLives()
  }

  async #sends(): Promise<void> {
    const { history } = this.#cluster
    if (callsOf(history, "send", "sendAndStop").length === 0) return
    const owed = owedSends(history)
    const hasAll = ({ notes }: Answer) => notes !== undefined && owed.every(({ id }) => notes.includes(id))
    await this.#ask(this.#first, { kind: "notes", name: OFFICE }, hasAll)
  }

  /** An open socket answers; and when all are closed, the name is free. */
  async #sockets(): Promise<void> {
    const sockets = socketsOf(this.#cluster.history)
    if (sockets.length === 0) return
    const open = sockets.filter(({ closingMs }) => closingMs === Infinity)
    if (open.some((socket) => isUnrivalled(socket, sockets))) await this.#ping()
    for (const { call: { id, node } } of open) await this.#ask(node, { kind: "close", name: SOCKET, id })
    await this.#ask(this.#first, { kind: "adopt", name: SOCKET })
    await this.#ping()
  }

  async #ping(): Promise<void> {
    for (const node of this.#nodes) await this.#ask(node, { kind: "ping", name: SOCKET })
  }

  async #restartAll(): Promise<void> {
    const cluster = this.#cluster
    for (const node of this.#nodes) cluster.kill(node)
    for (const node of this.#nodes) cluster.start(node)
    await cluster.pass(PATIENCE_MS, () => cluster.world.ready.length === this.#nodes.length)
  }

  /** Each name ends and begins again, with a lease that every node can renew, and without the last aliases. */
  async #nextLives(): Promise<void> {
    const aliases = callsOf(this.#cluster.history, "alias").filter(isOk).slice(-4)
    await this.#askBoxes(this.#first, "unregister", isDefinite)
    // a pending `mail` may have begun the next life
    await this.#askBoxes(this.#first, "lease", (answer) => isOk(answer) || answer.outcome === "NameTaken")
    for (const { id, name } of aliases) await this.#ask(this.#first, { kind: "byAlias", name, id }, isDefinite)
    for (const node of this.#nodes) {
      await this.#cluster.pass(1200)
      await this.#askBoxes(node, "renew", isDefinite)
    }
    await this.#cluster.pass(2000)
    await this.#askBoxes(this.#first, "ensure")
  }

  async #askBoxes(node: string, kind: RequestKind, accepts = isOk): Promise<void> {
    for (const name of BOXES) await this.#ask(node, { kind, name }, accepts)
  }

  /** Repeats a request until its answer is accepted. A name that is stuck is asked no more. */
  async #ask(node: string, request: Omit<Request, "id"> & { readonly id?: number }, accepts = isOk): Promise<void> {
    const cluster = this.#cluster
    if ([...cluster.stuck].some((sent) => sent.request.name === request.name)) return
    const untilMs = cluster.nowMs + PATIENCE_MS
    for (let pauseMs = FIRST_PAUSE_MS;; pauseMs *= 2) {
      const sent = cluster.send(node, { id: this.#nextId++, ...request }, true)
      if (sent === undefined) return void cluster.unstarted.add(node)
      await cluster.pass(PATIENCE_MS, () => sent.running.exit !== undefined)
      if (accepts(answerTo(sent))) return
      if (cluster.nowMs > untilMs) return void cluster.stuck.add(sent)
      await cluster.pass(pauseMs)
    }
  }
}

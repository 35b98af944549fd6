/**
 * A simulated cluster with web servers and pages. Clients with promises use the global timers, so those timers are faked,
 * and advance together with the cluster's virtual time.
 */
import { Effect } from "effect"
import { setImmediate } from "node:timers/promises"
import { onTestFinished, vi } from "vitest"
import { Awareness } from "y-protocols/awareness"
import * as Y from "yjs"
import * as Remote from "@sworm/sworm/remote"
import * as Web from "@sworm/sworm/web"
import * as Yjs from "@sworm/sworm/yjs"
import type { WebSocketLike } from "../../../adapters/remote/webSocket.ts"
import { seededRandom } from "../../../src/protocol/rules/random.ts"
import { EngineCluster } from "../../engine/engineCluster.ts"
import { serverOf, Wire } from "../web/virtual/wire.ts"
import * as ListedPage from "./listing/doc.ts"
import { makeProgram, type Program } from "./programs.ts"

export const NAME = "notes"
const STEP_MS = 20
const LIMIT_MS = 120_000

const refusedSocket = (): WebSocketLike => {
  const socket: WebSocketLike = { send() {}, close() {}, onopen: null, onmessage: null, onclose: null, onerror: null }
  setTimeout(() => socket.onclose?.({ code: 1006, reason: "" } as never), 1)
  return socket
}

/** The network and the login of one page. */
export class Tab {
  readonly options: Remote.PromiseClientOptions
  token: string
  #isOnline = true
  readonly #sockets: Array<WebSocketLike> = []

  constructor(token: string, pickWire: () => Wire | undefined) {
    this.token = token
    this.options = {
      url: "http://server.test/docs",
      protocol: "websocket",
      headers: () => ({ authorization: this.token }),
      webSocket: (url) => {
        this.#sockets.push((this.#isOnline ? pickWire()?.open(url) : undefined) ?? refusedSocket())
        return this.#sockets.at(-1)!
      }
    }
  }

  /** Breaks the page's sockets, and decides whether new ones can open. */
  setOnline(isOnline: boolean): void {
    this.#isOnline = isOnline
    for (const socket of this.#sockets.splice(0)) socket.close()
  }
}

type Docs = InstanceType<Program["service"]>

export class Site {
  /** The program of the nodes that start from now on. */
  program: Program
  readonly cluster: EngineCluster<Docs, Program["service"]["Service"]>
  readonly wires = new Map<string, Wire>()
  /** The tags of all messages that have reached a web server. */
  readonly tags: Array<string> = []
  allow: (tag: string) => boolean = () => true
  /** The heap that each node reports. */
  readonly heap = { usedBytes: 0, limitBytes: Infinity }
  #nodeCount = 0
  #clientCount = 0

  private constructor(program: Program, seed: number) {
    this.program = program
    const memory = () => () => [{ of: "heap" as const, ...this.heap }]
    this.cluster = new EngineCluster(() => this.program, { seed, memory, database: true, strict: () => ({}) })
  }

  /** Starts the nodes `n1`, `n2` and so on, and creates the document. */
  static async start({ nodes = 1, program = makeProgram(), seed = 1 } = {}): Promise<Site> {
    vi.useFakeTimers({
      toFake: ["setTimeout", "clearTimeout", "setInterval", "clearInterval", "Date", "performance", "hrtime"]
    })
    const { random } = Math
    Math.random = seededRandom(seed)
    onTestFinished(() => {
      Math.random = random
      vi.useRealTimers().unstubAllGlobals().restoreAllMocks()
    })
    const site = new Site(program, seed)
    for (let count = 0; count < nodes; count++) await site.addNode()
    await site.cluster.get("n1", (docs) => docs.register(NAME, program.Doc, {}))
    return site
  }

  // ---- time

  async until(what: string, holds: () => boolean): Promise<void> {
    for (const endMs = this.cluster.nowMs + LIMIT_MS; !holds();) {
      if (this.cluster.nowMs > endMs) throw new Error(`never: ${what}\n${this.warnings.join("\n")}`)
      await setImmediate()
      await this.cluster.pass(STEP_MS)
      vi.advanceTimersByTime(STEP_MS)
    }
  }

  pass(millis: number): Promise<void> {
    const endMs = this.cluster.nowMs + millis
    return this.until("the time has passed", () => this.cluster.nowMs >= endMs)
  }

  async settle<A>(promise: Promise<A>): Promise<A> {
    let isSettled = false
    void Promise.allSettled([promise]).then(() => isSettled = true)
    await this.until("the promise settles", () => isSettled)
    return promise
  }

  // ---- nodes

  get warnings(): ReadonlyArray<string> {
    return [...this.cluster.world.nodes.values()].flatMap(({ machine }) => machine.warnings)
  }

  /** The node that runs the document. */
  get host(): string | undefined {
    return this.cluster.running()[0]?.split(" on ")[1]
  }

  async addNode(): Promise<void> {
    const [id, { world }, { DocApi, service }] = [`n${++this.#nodeCount}`, this.cluster, this.program]
    this.cluster.start(id)
    await this.until(`${id} is ready`, () => world.ready.some((node) => node.id === id))
    const allow: Web.Allow = ({ tag }) => Effect.sync(() => (this.tags.push(tag), this.allow(tag)))
    const wire = Effect.flatMap(serverOf(Web.layer(service, DocApi, { path: "/docs", allow })), Wire.make)
    world.run(id, Effect.scoped(Effect.flatMap(wire, (made) => (this.wires.set(id, made), Effect.never))))
    await this.until(`${id} serves`, () => this.wires.has(id))
  }

  kill(id: string): void {
    this.cluster.world.crash(id)
    this.wires.get(id)?.cut()
    this.wires.delete(id)
  }

  /** Starts a new node, and then stops an old one. */
  async replace(id: string): Promise<void> {
    await this.addNode()
    this.wires.get(id)!.restart()
    this.wires.delete(id)
    const leaving = this.cluster.world.leave(id)!
    await this.until(`${id} has left`, () => leaving.exit !== undefined)
    this.cluster.world.crash(id)
  }

  async deploy(program: Program = this.program): Promise<void> {
    this.program = program
    for (const id of [...this.wires.keys()]) await this.replace(id)
  }

  read(id: string = [...this.wires.keys()][0]!): Promise<Y.Doc> {
    return this.cluster.get(id, (docs) => Yjs.read(docs.client(this.program.Doc, NAME)))
  }

  edit(change: (doc: Y.Doc) => void, id: string = [...this.wires.keys()][0]!): Promise<void> {
    return this.cluster.get(id, (docs) => Yjs.edit(docs.client(this.program.Doc, NAME), change))
  }

  /** Replaces all nodes, so that the result comes from the database. */
  async storedText(): Promise<string> {
    await this.deploy()
    return (await this.read()).getText().toString()
  }

  count(tag: string): number {
    return this.tags.filter((other) => other === tag).length
  }

  // ---- pages

  /** Returns a document with a reproducible client id. */
  newDoc(): Y.Doc {
    return Object.assign(new Y.Doc(), { clientID: ++this.#clientCount })
  }

  newTab(token: string, node = ""): Tab {
    return new Tab(
      token,
      () => this.wires.get(node) ?? [...this.wires.values()][Math.floor(Math.random() * this.wires.size)]
    )
  }

  bind(
    token: string,
    { doc = this.newDoc(), node = "", program = this.program, user = undefined as string | undefined } = {}
  ) {
    const tab = this.newTab(token, node)
    const [client, awareness] = [Remote.client(program.DocApi, tab.options), new Awareness(doc)]
    const binding = Yjs.bind(client, NAME, doc, { awareness, user })
    return { awareness, binding, client, doc, tab, text: doc.getText(), status: binding.getSnapshot }
  }

  async open(...args: Parameters<Site["bind"]>): Promise<Editor> {
    const editor = this.bind(...args)
    await this.until("the document has loaded", () => editor.status().connection === "live")
    return editor
  }

  /** Opens a page of the listing of 0.4.0. */
  async openLegacy() {
    const [doc, tab] = [this.newDoc(), this.newTab("")]
    const client = Remote.client(ListedPage.DocApi, tab.options)
    ListedPage.bind(client, NAME, doc)
    const room = client.join(NAME)
    await this.until("the legacy page is live", () => room.getSnapshot().connection === "live")
    return { doc, room, tab, text: doc.getText() }
  }

  /** Waits until the pages have the same edits, and their bindings report all of them as saved. */
  synchronized(...pages: ReadonlyArray<Pick<Editor, "doc"> & Partial<Pick<Editor, "status">>>): Promise<void> {
    const isSaved = ({ connection, error, value }: ReturnType<Editor["status"]>): boolean =>
      connection === "live" && error === undefined && !value.hasUnsavedEdits
    return this.until(
      "the pages are synchronized",
      () =>
        pages.every(({ status }) => status === undefined || isSaved(status())) &&
        pages.slice(1).every(({ doc }) => Y.equalSnapshots(Y.snapshot(doc), Y.snapshot(pages[0]!.doc)))
    )
  }
}

export type Editor = ReturnType<Site["bind"]>

/** Returns the updates that a function makes in a document. */
export const updatesOf = (doc: Y.Doc, edit: (text: Y.Text) => void): Array<Uint8Array> => {
  const updates: Array<Uint8Array> = []
  const record = doc.on("update", (update) => void updates.push(update))
  edit(doc.getText())
  doc.off("update", record)
  return updates
}

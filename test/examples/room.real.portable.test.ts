// Nightly only.
// The room example, started by its command, with visitors on several nodes, with and without a browser.
import { afterAll, assert, beforeAll, describe, it } from "vitest"
import { mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import process from "node:process"
import { WebSocket } from "ws"
import * as Remote from "@sworm/sworm/remote"
import { ChatApi } from "../../examples/room/api.ts"
import { currentRuntimeName } from "../../scripts/runtimes.ts"
import { Browser, type Page, withChromium } from "../support/browser.ts"
import { needing, onNode } from "../support/needs.ts"
import { freePort, Server, until } from "./server.ts"

const LIMIT = 120_000

/** Three nodes, as `main.ts` starts them. */
class Nodes {
  readonly server: Server
  readonly ports: ReadonlyArray<number>

  private constructor(first: number, ...file: ReadonlyArray<string>) {
    this.ports = [first, first + 1, first + 2]
    this.server = new Server("room/main.ts", String(first), ...file)
  }

  static async start(...file: ReadonlyArray<string>): Promise<Nodes> {
    const nodes = new Nodes(await freePort(1, 2, 1000, 1001, 1002), ...file)
    for (const port of nodes.ports) await nodes.server.says(new RegExp(`:${port} is open`))
    // before that, lines don't reach the other nodes
    await until("they have met", () => /\b3 nodes\b/.test(nodes.server.output), () => nodes.server.output)
    return nodes
  }

  async end(port: number, signal: "SIGTERM" | "SIGKILL"): Promise<void> {
    const [, id] = await this.server.says(new RegExp(`:${port} is open \\(process (\\d+)\\)`))
    process.kill(Number(id), signal)
    if (signal === "SIGTERM") await this.server.says(new RegExp(`"node-${port}" has left`))
  }
}

/** A visitor of a room, without a browser. */
class Visitor {
  readonly rooms: Remote.PromiseClient<typeof ChatApi> & Remote.Closable
  readonly #room: string
  texts = ""

  constructor(port: number, room: string) {
    this.#room = room
    const webSocket = (url: string) => new WebSocket(url) as never
    this.rooms = Remote.client(ChatApi, { url: `http://127.0.0.1:${port}/api`, webSocket })
    this.#joined.subscribe(({ value }) => this.texts = value?.state.map(({ text }) => text).join() ?? "")
  }

  get #joined() {
    return this.rooms.join(this.#room, { who: "ada" })
  }

  say(text: string): Promise<void> {
    return this.#joined.call.Say({ id: text, text })
  }

  hears(texts: string): Promise<void> {
    return until(`hears ${texts}`, () => this.texts === texts, () => `has heard ${this.texts}`)
  }

  leave(): Promise<void> {
    return this.rooms.close()
  }
}

describe(`examples/room, on ${currentRuntimeName}`, () => {
  it("shows the same lines on every node, and keeps them when nodes leave and die, and after a restart", async () => {
    const folder = mkdtempSync(join(tmpdir(), "rooms-"))
    const file = join(folder, "rooms.db")
    let nodes = await Nodes.start(file)
    const visitors: Array<Visitor> = []
    const visit = (...to: ConstructorParameters<typeof Visitor>): Visitor => {
      const visitor = new Visitor(...to)
      visitors.push(visitor)
      return visitor
    }
    try {
      const [a, b, c] = nodes.ports as [number, number, number]
      // enough rooms that each node has some
      const rooms = await Promise.all(Array.from({ length: 8 }, async (_, i) => {
        assert.isTrue(await visit(b, `room-${i}`).rooms.create(`room-${i}`))
        const [here, there] = [visit(a, `room-${i}`), visit(c, `room-${i}`)]
        await here.say("one")
        await there.hears("one")
        await there.say("two")
        await here.hears("one,two")
        return there
      }))
      await nodes.end(a, "SIGTERM")
      await Promise.all(rooms.map((visitor) => visitor.say("three")))
      await Promise.all(rooms.map((visitor) => until("three", () => visitor.texts.includes("three"))))
      await nodes.end(b, "SIGKILL")
      for (const i of rooms.keys()) await visit(c, `room-${i}`).hears("one,two,three")

      const late = visit(c, "room-0")
      await late.say("one") // it arrives a second time
      await late.say("four")
      await late.hears("one,two,three,four")
      await late.say("").then(() => assert.fail("an empty line is accepted"), () => {})

      await nodes.server.stop()
      nodes = await Nodes.start(file)
      const [again] = nodes.ports as [number]
      await visit(again, "room-0").hears("one,two,three,four")
      const stranger = visit(again, "rom-1")
      await stranger.say("hello").then(() => assert.fail("there is no such room"), () => {})
      const { entries } = await stranger.rooms.list()
      assert.deepStrictEqual(entries, rooms.map((_, i) => ({ name: `room-${i}` })), "no call creates a room")
    } finally {
      await Promise.all(visitors.map((visitor) => visitor.leave()))
      await nodes.server.stop()
      rmSync(folder, { recursive: true })
    }
  }, LIMIT)
})

const type = async (page: Page, text: string): Promise<void> => {
  await page.until(`document.activeElement.matches("input")`)
  await page.type(text)
}

const submit = async (page: Page, text: string): Promise<void> => {
  await type(page, text)
  await page.evaluate(`document.querySelector("form button").click()`)
}

const reads = (selector: string, text: string): string =>
  `document.querySelector("${selector}")?.innerText === ${JSON.stringify(text)}`

const shows = (text: string): string => `document.querySelector("ol")?.innerText.includes(${JSON.stringify(text)})`

// the page is the same on all runtimes, so a single one tests it

needing(onNode, withChromium).describe("the page of examples/room, with React and Vite", () => {
  let folder: string
  let nodes: Nodes
  let browser: Browser
  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), "rooms-"))
    nodes = await Nodes.start(join(folder, "rooms.db"))
    browser = await Browser.start()
    const page = await browser.open(`http://127.0.0.1:${nodes.ports[0]}`)
    await submit(page, "Eve")
    await page.until(`document.body?.innerText.includes("There is no such room")`)
    await page.evaluate(`document.querySelector("button").click()`)
    await page.until(`document.querySelector("form") && document.querySelector("nav").innerText === "lobby"`)
    await page.goto(`http://127.0.0.1:${nodes.ports[0]}`)
  }, LIMIT)
  afterAll(async () => {
    await browser?.close()
    await nodes?.server.stop()
    rmSync(folder, { recursive: true })
  }, LIMIT)

  it("shows two people on different nodes each other's lines, presence and typing", async () => {
    const [a, b] = nodes.ports
    const wide = await browser.open(`http://127.0.0.1:${a}?who=Ada`)
    await wide.until(reads("ul", "Ada"))
    const narrow = await browser.open(`http://127.0.0.1:${b}?who=Ben`, { width: 390, dark: true })
    for (const page of [wide, narrow]) await page.until(`document.querySelector("ul")?.children.length === 2`)
    await type(wide, "Is anybody")
    await narrow.until(reads("[role=status]", "Ada is typing…"))
    await submit(wide, " here?")
    await narrow.until(reads("[role=status]", ""))
    await narrow.until(shows("Is anybody here?"))
    await submit(narrow, `<img src=x onerror="alert(1)"> ${"long".repeat(100)}`)
    await wide.until(shows(`<img src=x onerror="alert(1)"> long`))
    await type(narrow, "I am")
    await wide.until(reads("[role=status]", "Ben is typing…"))
    for (const [name, page] of Object.entries({ wide, narrow })) {
      await page.until(`!document.querySelector(".waits")`)
      await page.screenshot(`.reports/room-${name}.png`)
      assert.deepStrictEqual(await page.overflow(), [], name)
      assert.deepStrictEqual(page.errors, [], name)
      assert.deepStrictEqual([...new Set(page.requests.map((url) => new URL(url).hostname))], ["127.0.0.1"], name)
    }
    await narrow.goto(`http://127.0.0.1:${b}`)
    await wide.until(reads("ul", "Ada"))
  }, LIMIT)

  it("sends lines that were written while the node was gone when it is back", async () => {
    const [, b, c] = nodes.ports as [number, number, number]
    const here = await browser.open(`http://127.0.0.1:${b}?who=Ada`)
    const there = await browser.open(`http://127.0.0.1:${c}?who=Ben`)
    await submit(here, "before")
    await there.until(shows("before"))
    await nodes.end(c, "SIGTERM")
    await there.until(`document.querySelector("output").innerText === "reconnecting"`)
    await submit(there, "meanwhile")
    const back = new Server("room/node.ts", join(folder, "rooms.db"), String(c), String(b))
    try {
      await here.until(shows("meanwhile"))
      await there.until(
        `!document.querySelector(".waits") && document.querySelector("output").innerText !== "reconnecting"`
      )
      await there.until(shows("meanwhile"))
      assert.strictEqual(await there.evaluate(`document.querySelectorAll("ol li").length`), 4)
    } finally {
      await back.stop()
    }
  }, LIMIT)
})

// The room example, started by its command, with visitors on several nodes, with and without a browser.
import { Effect, Layer, Option, Stream } from "effect"
import { afterAll, assert, beforeAll, describe, it } from "vitest"
import { mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import process from "node:process"
import { WebSocket } from "ws"
import { SnapshotStore } from "@sworm/sworm"
import { VirtualNetwork } from "@sworm/sworm/testing"
import * as Remote from "@sworm/sworm/remote"
import { Latest, Room, RoomApi } from "../../examples/room/api.ts"
import { RoomLayer, Rooms } from "../../examples/room/room.ts"
import { until as soon } from "../../examples/workers/nodes.ts"
import { currentRuntimeName } from "../../scripts/runtimes.ts"
import { Browser, type Page, withChromium } from "../support/browser.ts"
import { needing, onNode } from "../support/needs.ts"
import { freePort, Server, until } from "./server.ts"
import { play, startNodes } from "./stage.ts"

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
  readonly rooms: Remote.PromiseClient<typeof RoomApi> & Remote.Closable
  readonly #room: string
  texts = ""

  constructor(port: number, room: string) {
    this.#room = room
    const webSocket = (url: string) => new WebSocket(url) as never
    this.rooms = Remote.client(RoomApi, { url: `http://127.0.0.1:${port}/api`, webSocket })
    this.rooms.view(Latest, room).subscribe(({ value = [] }) => this.texts = value.map(({ text }) => text).join())
  }

  say(text: string, id: string = text): Promise<void> {
    return this.rooms(this.#room).Say({ id, who: "ada", text })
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
      await late.say("again", "one") // it arrives a second time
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

describe("a room after a split", () => {
  it("has the lines of both sides", () =>
    Effect.runPromise(play(() =>
      Effect.gen(function* () {
        const network = yield* VirtualNetwork.VirtualNetwork
        const nodes = yield* startNodes(Rooms.layer.pipe(Layer.provide(RoomLayer)), Rooms, "a", "b")
        const lobby = Effect.map(Rooms, (rooms) => rooms.client(Room, "lobby", { timeout: "2 seconds" }))
        const holder = Effect.flatMap(Rooms, (rooms) => Effect.map(rooms.whereis("lobby"), Option.getOrThrow))
        const say = (id: string) => Effect.flatMap(lobby, (room) => room.Say({ id, who: "ada", text: id }))
        const texts = Effect.map(
          Effect.flatMap(Rooms, (rooms) => Stream.runHead(rooms.follow(Latest, "lobby"))),
          (lines) => Option.getOrThrow(lines).map(({ text }) => text).join()
        )
        yield* nodes[0]!.run(Effect.flatMap(Rooms, (rooms) => rooms.register("lobby", Room, {})))
        yield* nodes[0]!.run(say("before"))
        network.partition(["a"], ["b"])
        for (const { id, run } of nodes) {
          yield* soon(`${id} has a room`, Effect.map(run(holder), ({ node }) => node === id))
        }
        // the store takes the lines of one side: visitors of the other get no answer before the split has healed
        const unanswered = yield* Effect.filter(nodes, ({ id, run }) => Effect.isFailure(run(say(id))))
        assert.lengthOf(unanswered, 1)
        network.heal()
        // a page repeats its line until it is answered
        for (const { id, run } of unanswered) yield* soon(`${id} is answered`, Effect.as(run(say(id)), true))
        for (const { id, run } of nodes) {
          yield* soon(`${id} knows both`, Effect.map(run(texts), (all) => /^before,(a,b|b,a)$/.test(all)))
        }
      }).pipe(Effect.provide(SnapshotStore.layerFencedMemory))
    )), LIMIT)
})

const type = async (page: Page, who: string, text: string): Promise<void> => {
  await page.until(`document.querySelector("form")`)
  for (const [name, value] of Object.entries({ who, text })) {
    await page.evaluate(`document.querySelector("[name=${name}]").select()`)
    await page.type(value)
  }
  await page.evaluate(`document.querySelector("button").click()`)
}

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
    await page.until(`document.body.innerText.includes("There is no such room")`)
    await page.evaluate(`document.querySelector("button").click()`)
    await page.until(`document.querySelector("form") && document.querySelector("nav").innerText === "lobby"`)
  }, LIMIT)
  afterAll(async () => {
    await browser?.close()
    await nodes?.server.stop()
    rmSync(folder, { recursive: true })
  }, LIMIT)

  it("shows two people on different nodes each other's lines", async () => {
    const [a, b] = nodes.ports
    const wide = await browser.open(`http://127.0.0.1:${a}`)
    const narrow = await browser.open(`http://127.0.0.1:${b}`, { width: 390, dark: true })
    await type(wide, "Ada", "Is anybody here?")
    await narrow.until(shows("Is anybody here?"))
    await type(narrow, "Ben", `<img src=x onerror="alert(1)"> ${"long".repeat(100)}`)
    await wide.until(shows(`<img src=x onerror="alert(1)"> long`))
    for (const [name, page] of Object.entries({ wide, narrow })) {
      await page.until(`!document.querySelector(".waits")`)
      await page.screenshot(`.reports/room-${name}.png`)
      assert.deepStrictEqual(await page.overflow(), [], name)
      assert.deepStrictEqual(page.errors, [], name)
      assert.deepStrictEqual([...new Set(page.requests.map((url) => new URL(url).hostname))], ["127.0.0.1"], name)
    }
  }, LIMIT)

  it("sends lines that were written while the node was gone when it is back", async () => {
    const [, b, c] = nodes.ports as [number, number, number]
    const [here, there] = [await browser.open(`http://127.0.0.1:${b}`), await browser.open(`http://127.0.0.1:${c}`)]
    await type(here, "Ada", "before")
    await there.until(shows("before"))
    await nodes.end(c, "SIGTERM")
    await there.until(`document.querySelector("output").innerText === "reconnecting"`)
    await type(there, "Ben", "meanwhile")
    const back = new Server("room/node.ts", join(folder, "rooms.db"), String(c), String(b))
    try {
      await here.until(shows("meanwhile"))
      await there.until(
        `!document.querySelector(".waits") && document.querySelector("output").innerText !== "reconnecting"`
      )
      await there.until(shows("meanwhile"))
      assert.strictEqual(await there.evaluate(`document.querySelectorAll("li").length`), 4)
    } finally {
      await back.stop()
    }
  }, LIMIT)
})

/** Measures what an edit of a Yjs document costs its server. Each server is a program of its own, and all clients are in this program. */
import { join } from "node:path"
import { setTimeout as sleep } from "node:timers/promises"
import { Awareness } from "y-protocols/awareness"
import * as Y from "yjs"
import * as Yjs from "@sworm/sworm/yjs"
import { currentRuntimeName } from "../../scripts/runtimes.ts"
import { Callees } from "../callees.ts"
import { concurrently, eachWanted, type Figures, measure, type Options, randomIndexes, roundMsOf } from "../measure.ts"
import type { ServerPorts } from "../rooms/servers.ts"
import { folderOnDisk } from "../stored/disk.ts"
import { isInstalled } from "../yardsticks/packages.ts"
import { clientAt, type Connect, connectToHocuspocus, connectToSworm, until } from "./clients.ts"

const SESSION = { clients: 10, keysPerSecond: 5, documentBytes: 50_000 } as const
const WARM_UP = { keys: 2000, pauseMs: 3 } as const

/** The larger document is compacted once in this many keystrokes, and the smaller one about ten times. */
const GROWTH = { keys: 19_000, concurrency: 50, keysPerPlace: 20 } as const

/** Returns the server's microseconds of processor time for each of the keystrokes that `type` makes. */
const cpuPerKey = async ({ meter }: ServerPorts, keys: number, type: () => Promise<void>): Promise<number> => {
  const read = async (): Promise<number> => Number(await (await fetch(`http://127.0.0.1:${meter}/cpu`)).text())
  const before = await read()
  await type()
  return (await read() - before) / keys
}

/** Fills a document with separate items of about 100 bytes. A single long string would make compactions unrealistically cheap. */
const fill = (doc: Y.Doc, bytes: number): void =>
  doc.transact(() => {
    for (let item = 0; item < bytes / 100; item++) doc.getText().insert(0, `${item}`.padEnd(90, " lorem ipsum"))
  })

/** Connects the clients of a session, and returns a round in which they take turns to type and to move their cursors. */
const startSession = async (ports: ServerPorts, connect: Connect, roundMs: number): Promise<() => Promise<number>> => {
  const editors = Array.from({ length: SESSION.clients }, () => new Awareness(new Y.Doc()))
  for (const awareness of editors) await connect(ports.clients, awareness)
  const texts = editors.map(({ doc }) => doc.getText())
  fill(editors[0]!.doc, SESSION.documentBytes)
  let { length } = texts[0]!
  const delivered = () => until("all clients have all edits", () => texts.every((text) => text.length === length))
  await delivered()
  const places = texts.map((text, at) => Y.createRelativePositionFromTypeIndex(text, 1000 * (at + 1)))
  const type = async (keys: number, pauseMs: number): Promise<void> => {
    for (let key = 0; key < keys; key++, length++) {
      const at = key % editors.length
      const { index } = Y.createAbsolutePositionFromRelativePosition(places[at]!, editors[at]!.doc)!
      texts[at]!.insert(index, "x")
      editors[at]!.setLocalStateField("cursor", Y.createRelativePositionFromTypeIndex(texts[at]!, index))
      await sleep(pauseMs)
    }
    await delivered()
  }
  await type(WARM_UP.keys, WARM_UP.pauseMs)
  const pauseMs = 1000 / SESSION.clients / SESSION.keysPerSecond
  const keys = Math.ceil(roundMs / pauseMs)
  return () => cpuPerKey(ports, keys, () => type(keys, pauseMs))
}

/** Returns a round that stores a new document of this size, and then measures keystrokes that are each a call of their own. */
const growthRound = (ports: ServerPorts, bytes: number): () => Promise<number> => {
  const [original, edited, updates] = [new Y.Doc(), new Y.Doc(), new Array<Uint8Array>()]
  fill(original, bytes)
  Y.applyUpdate(edited, Y.encodeStateAsUpdate(original))
  edited.on("update", (update) => void updates.push(update))
  for (const place of randomIndexes(GROWTH.keys / GROWTH.keysPerPlace, edited.getText().length)) {
    for (let key = 0; key < GROWTH.keysPerPlace; key++) edited.getText().insert(place + key, "x")
  }
  let rounds = 0
  return async () => {
    // The first round only warms the server up.
    const keys = rounds++ === 0 ? WARM_UP.keys : GROWTH.keys
    const [docs, name] = [clientAt(ports.clients), crypto.randomUUID()]
    await docs.create(name)
    if (!await Yjs.bind(docs, name, original).close()) throw new Error("The document was not saved")
    const room = docs.join(name, { binding: "keystrokes" })
    room.listen({})
    const save = (bytes: Uint8Array) => room.call.Save({ user: "", bytes })
    // The upload has begun a compaction, whose turns alternate with these empty updates.
    await concurrently(1, 10, () => save(Uint8Array.of(0, 0)))
    let next = 0
    const cpu = await cpuPerKey(
      ports,
      keys,
      () => concurrently(GROWTH.concurrency, keys, () => save(updates[next++]!))
    )
    await docs.close()
    return cpu
  }
}

type StartServer = (kind: "documents" | "hocuspocus") => Promise<ServerPorts>

const measureSession = async (start: StartServer, options: Options): Promise<void> => {
  const roundMs = roundMsOf(options)
  const round = await startSession(await start("documents"), connectToSworm, roundMs)
  const yardsticks = isInstalled("@hocuspocus/server")
    ? [{ name: "Hocuspocus", round: await startSession(await start("hocuspocus"), connectToHocuspocus, roundMs) }]
    : []
  await measure({ id: "editing.session", unit: "us", params: { ...SESSION, roundMs }, round, yardsticks }, options)
}

const measureGrowth = async (start: StartServer, options: Options): Promise<void> => {
  const round = growthRound(await start("documents"), 5_000_000)
  const yardsticks = [{ name: "a document of 500 KB", round: growthRound(await start("documents"), 500_000) }]
  await measure({ id: "editing.large", unit: "us", params: GROWTH, rounds: 5, round, yardsticks }, options)
}

export const editingFigures: Figures = async (wanted, options) => {
  if (currentRuntimeName !== "node") return
  const callees = new Callees()
  const start: StartServer = async (kind) =>
    await callees.start(kind, ["--file", join(folderOnDisk(), "documents.db")]) as ServerPorts
  await eachWanted(wanted, {
    "editing.session": () => measureSession(start, options),
    "editing.large": () => measureGrowth(start, options)
  }).finally(() => callees.end())
}

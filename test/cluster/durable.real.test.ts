// Nightly only.
// All nodes of a cluster with durable names are killed at once, again and again.
import { assert, it } from "@effect/vitest"
import { Effect, Layer, type Scope, Stream } from "effect"
import { spawn } from "node:child_process"
import {
  closeSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeSync
} from "node:fs"
import { tmpdir } from "node:os"
import { join } from "node:path"
import process from "node:process"
import { fileURLToPath } from "node:url"
import { Memory } from "@sworm/sworm"
import * as Sql from "@sworm/sworm/sql"
import type { Runtime } from "../../scripts/runtimes.ts"
import { type Logged, Room, Rooms, RoomsLayer } from "./durableNode.ts"
import { asOneFile, note, three } from "./harness.ts"
import { lockSqlite } from "./sqliteLock.ts"
import { smallDisk } from "../adapters/sql/smallDisk.ts"
import { waitUntil } from "./wait.ts"

const ROUNDS = Number(process.env["SWORM_ROUNDS"] ?? 3)
/** How long the store can't be reached. */
const AWAY_MS = Number(process.env["SWORM_AWAY_MS"] ?? 7000)
/** Acknowledged operations of each program before it is killed. */
const ENOUGH = 50

const program = fileURLToPath(new URL("durableNode.ts", import.meta.url))

const start = (
  runtime: Runtime,
  ...args: ReadonlyArray<string>
): Effect.Effect<Effect.Effect<void>, never, Scope.Scope> =>
  Effect.acquireRelease(
    Effect.sync(() => {
      const child = spawn(runtime.command, runtime.argsFor(asOneFile(program), [...args]), {
        stdio: ["ignore", "ignore", "inherit"]
      })
      note(child.pid!)
      return Effect.callback<void>((resume) => {
        if (child.exitCode !== null || child.signalCode !== null) return resume(Effect.void)
        child.once("close", () => resume(Effect.void))
        child.kill("SIGKILL")
      })
    }),
    (kill) => kill
  )

const logged = (folder: string): ReadonlyArray<Logged> =>
  readdirSync(folder).filter((name) => name.startsWith("log-")).sort((a, b) => roundOf(a) - roundOf(b))
    .flatMap((name) => readFileSync(join(folder, name), "utf8").split("\n").slice(0, -1))
    .map((line) => JSON.parse(line) as Logged)

const roundOf = (log: string): number => Number(log.split("-")[1])

interface Expected {
  exists: boolean | "perhaps"
  readonly lines: Set<string>
}

/** What is certain of each room. An operation without an answer may have happened. */
const expectedOf = (log: ReadonlyArray<Logged>): ReadonlyMap<string, Expected> => {
  const rooms = new Map<string, Expected>()
  for (const { is, line, name, what } of log) {
    const room = rooms.get(name) ?? { exists: false, lines: new Set<string>() }
    rooms.set(name, room)
    const changes = what === "register" || what === "unregister"
    // this may begin a new registration, even if its program is killed before the answer
    if (what === "register" && is === "begun" && room.exists !== true) room.lines.clear()
    if (is === "begun") room.exists = changes && room.exists !== (what === "register") ? "perhaps" : room.exists
    else if (is === "NameTaken") room.exists = true
    else if (is === "NotRegistered") room.exists = false
    else if (is === "done") {
      // a registration that succeeds is a new one
      if (changes) room.lines.clear()
      else room.lines.add(line)
      room.exists = what !== "unregister"
    }
  }
  return rooms
}

/** A cluster of three programs, on all runtimes, that work until they are killed. */
const work = (
  folder: string,
  file: string,
  round: number,
  enough: number,
  trouble: Effect.Effect<void> = Effect.void
) =>
  Effect.gen(function* () {
    mkdirSync(join(folder, `addresses-${round}`))
    const kills = yield* Effect.forEach(
      three,
      (runtime, at) => start(runtime, "rooms", folder, file, `n${at}`, `${round}`),
      { concurrency: "unbounded" }
    )
    const done = (at: number): number => {
      const log = join(folder, `log-${round}-n${at}`)
      return existsSync(log) ? readFileSync(log, "utf8").split('"done"').length : 0
    }
    const haveWorked = (least: number) =>
      waitUntil(`all have done ${least}`, () => kills.every((_, at) => done(at) > least))
    yield* haveWorked(enough)
    yield* trouble
    const before = Math.max(...kills.map((_, at) => done(at)))
    if (trouble !== Effect.void) yield* haveWorked(before + enough)
    yield* Effect.forEach(kills, (kill) => kill, { concurrency: "unbounded" })
  })

/** Compares what a new cluster finds with the log. */
const check = (folder: string, file: string) =>
  Effect.gen(function* () {
    const expected = expectedOf(logged(folder))
    const backend = Memory.layer.pipe(Layer.provide(Sql.layerSqlite({ file })))
    yield* Effect.gen(function* () {
      const rooms = yield* Rooms
      const stored = new Set((yield* Stream.runCollect(rooms.list())).map(({ name }) => name))
      for (const [name, { exists, lines }] of expected) {
        if (exists !== "perhaps") assert.strictEqual(stored.has(name), exists, name)
        if (!stored.has(name)) continue
        if (exists !== true) continue
        // some are said by timers, which fire late after a kill
        const saidAll = Effect.map(rooms.client(Room, name).Lines(), (said) =>
          [...lines].every((line) => said.includes(line)))
        yield* waitUntil(`"${name}" has all lines`, saidAll)
      }
      assert.isAtLeast(
        [...expected.values()].filter(({ exists }) =>
          exists === true
        ).length,
        3
      )
    }).pipe(Effect.provide(Layer.fresh(RoomsLayer.pipe(Layer.provide(backend)))))
  })

const temporary = Effect.acquireRelease(
  Effect.sync(() => mkdtempSync(join(tmpdir(), "sworm-rooms-"))),
  (folder) => Effect.sync(() => rmSync(folder, { recursive: true, force: true }))
)

it.live(
  "after all nodes are killed, acknowledged changes survive and deleted processes stay deleted",
  () =>
    Effect.gen(function* () {
      const folder = yield* temporary
      const file = join(folder, "rooms.db")
      for (let round = 0; round < ROUNDS; round++) yield* work(folder, file, round, ENOUGH)
      yield* check(folder, file)
    }).pipe(Effect.scoped),
  120_000 + ROUNDS * 20_000
)

it.live(
  "acknowledged changes and deletions also survive a full disk and a locked database",
  (context) =>
    Effect.gen(function* () {
      const folder = yield* temporary
      const small = yield* smallDisk(24)
      if (small === undefined) return context.skip("this user can't mount a small disk")
      const file = join(small, "rooms.db")
      const filler = join(small, "filler")
      const trouble = Effect.gen(function* () {
        const disk = openSync(filler, "w")
        try {
          while (writeSync(disk, new Uint8Array(4096)) === 4096);
        } catch {
          // no space is left
        }
        closeSync(disk)
        yield* Effect.sleep("3 seconds")
        rmSync(filler)
        yield* Effect.scoped(Effect.andThen(lockSqlite(file), Effect.sleep(AWAY_MS)))
      })
      yield* work(folder, file, 0, ENOUGH, trouble)
      yield* check(folder, file)
    }).pipe(Effect.scoped),
  180_000 + AWAY_MS
)

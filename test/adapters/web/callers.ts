/**
 * Callers outside the cluster, as an operating-system process: each sends one message after another until stdin says
 * `stop`. Listeners follow the rooms until somebody says `END` there.
 */
import { Effect, Exit, Fiber, Schedule, Stream } from "effect"
import process from "node:process"
import { createInterface } from "node:readline"
import * as Remote from "@sworm/sworm/remote"
import { RoomApi } from "./rooms.ts"

/** The arguments of the program. */
export interface CallerArguments {
  readonly id: string
  readonly url: string
  readonly rooms: ReadonlyArray<string>
  /** The number of callers over each protocol. */
  readonly callers: number
}

/** The last line that listeners wait for. */
export const END = "end"

/** A line of stdout. */
export interface Reported {
  /** The number of calls that have succeeded. */
  readonly calls: number
  readonly isStopped: boolean
  /** Only in the last report, as what follows. */
  readonly longestMs?: number
  readonly failures?: ReadonlyArray<string>
  /** The lines that a listener has heard of each room. */
  readonly heard?: ReadonlyArray<{ readonly room: string; readonly lines: ReadonlyArray<string> }>
}

const REPORT_EVERY_MS = 100
/** Time between two calls of a caller. */
const PAUSE_MS = 10

const main = ({ callers, id, rooms, url }: CallerArguments): void => {
  const failures: Array<string> = []
  let calls = 0
  let longestMs = 0
  let isStopped = false

  const caller = (protocol: "websocket" | "http", number: number) =>
    Effect.scoped(Effect.gen(function* () {
      const client = yield* Remote.connect(RoomApi, { url, protocol })
      for (let sent = 0; !isStopped; sent++) {
        const text = `${id} ${protocol} ${number} ${sent}`
        const sinceMs = performance.now()
        const exit = yield* Effect.exit(client(rooms[sent % rooms.length]!).Say({ text }))
        longestMs = Math.max(longestMs, performance.now() - sinceMs)
        if (Exit.isSuccess(exit)) calls++
        else failures.push(`${text}: ${exit.cause}`)
        yield* Effect.sleep(PAUSE_MS)
      }
    }))

  /** Begins again by position when its node leaves. */
  const listener = (protocol: "websocket" | "http", room: string) =>
    Effect.scoped(Effect.gen(function* () {
      const client = yield* Remote.connect(RoomApi, { url, protocol })
      const lines: Array<string> = []
      const listen = Effect.suspend(() =>
        client(room).Listen({ from: lines.length }).pipe(
          Stream.tap((line) => Effect.sync(() => lines.push(line))),
          Stream.takeUntil((line) => line === END),
          Stream.runDrain
        )
      )
      yield* Effect.retry(listen, Schedule.spaced(50))
      return { room, lines }
    }))

  const program = Effect.gen(function* () {
    const listeners = yield* Effect.forkChild(Effect.all(
      rooms.map((room, index) => listener(index % 2 === 0 ? "websocket" : "http", room)),
      { concurrency: "unbounded" }
    ))
    const all = Array.from({ length: callers }, (_, number) => [caller("websocket", number), caller("http", number)])
    yield* Effect.all(all.flat(), { concurrency: "unbounded" })
    report({ calls, isStopped: true })
    clearInterval(progress)
    const heard = yield* Fiber.join(listeners)
    report({ calls, isStopped: true, longestMs: Math.round(longestMs), failures, heard })
  })

  const report = (line: Reported): void => void process.stdout.write(`${JSON.stringify(line)}\n`)
  const progress = setInterval(() => report({ calls, isStopped: false }), REPORT_EVERY_MS)
  const input = createInterface({ input: process.stdin })
  input.once("line", () => isStopped = true)
  // its test has ended
  process.stdin.once("end", () => process.exit())
  Effect.runFork(program).addObserver((exit) => {
    if (Exit.isFailure(exit)) console.error(String(exit.cause))
    input.close()
    process.stdin.destroy()
  })
}

const [, , marker, json = ""] = process.argv
// tests import this file as well
if (marker === "call") main(JSON.parse(json) as CallerArguments)

/** Nodes with a web server each, behind a balancer, restarted one after another while clients on all runtimes call. */
import { Effect, type Scope } from "effect"
import * as Remote from "@sworm/sworm/remote"
import { type Balancer, startBalancer } from "./balancer.ts"
import { END } from "./callers.ts"
import { startCallers, startNodes } from "./processes.ts"
import { RoomApi } from "./rooms.ts"

/** Answered calls of each runtime's clients between two restarts. */
const CALLS = 50

/** Callers of each runtime over each protocol. */
const CALLERS = 4
export const HTTP_CALLERS: number = 3 * CALLERS

const rooms = ["kitchen", "garden", "attic"]

export interface Restarted {
  /** Exit codes of the nodes. */
  readonly exits: ReadonlyArray<number | null>
  /** The number of calls that were answered. */
  readonly calls: number
  readonly failures: ReadonlyArray<string>
  readonly longestMs: number
  /** The lines of each room, in the order in which they were executed. */
  readonly said: Readonly<Record<string, ReadonlyArray<string>>>
  /** The same as listeners have heard them. */
  readonly heard: ReadonlyArray<{ readonly room: string; readonly lines: ReadonlyArray<string> }>
}

/** Restarts each node so many times. */
export const restartAll = (
  rounds: number,
  balancer: Balancer = "haproxy"
): Effect.Effect<Restarted, unknown, Scope.Scope> =>
  Effect.gen(function* () {
    // behind nginx nobody asks for /ready but this test, so a server would give no notice
    const { nodes, ports, restart } = yield* startNodes(rooms, balancer === "nginx" ? { notice: 0 } : {})
    const url = `http://127.0.0.1:${yield* startBalancer(balancer, ports)}/rooms`
    const callers = yield* startCallers({ url, rooms, callers: CALLERS })
    yield* callers.moreCalls(CALLS)
    const exits: Array<number | null> = []
    for (let round = 0; round < rounds; round++) {
      for (const index of nodes.keys()) {
        exits.push(yield* nodes[index]!.end("SIGTERM"))
        yield* restart(index)
        yield* callers.moreCalls(CALLS)
      }
    }
    yield* callers.stop
    const client = yield* Remote.connect(RoomApi, { url, protocol: "http" })
    const said: Record<string, ReadonlyArray<string>> = {}
    for (const room of rooms) {
      yield* client(room).Say({ text: END })
      said[room] = yield* client(room).Lines()
    }
    const reports = yield* callers.reports
    return {
      exits,
      calls: reports.reduce((sum, { calls }) => sum + calls, 0),
      failures: reports.flatMap(({ failures = ["a program of callers has ended early"] }) => failures),
      longestMs: Math.max(...reports.map(({ longestMs = 0 }) => longestMs)),
      said,
      heard: reports.flatMap(({ heard = [] }) => heard)
    }
  })

/** The number of lines that were not executed once. */
export const notOnce = ({ calls, said }: Restarted): number => {
  const lines = Object.values(said).flat().filter((line) => line !== END)
  return Math.abs(lines.length - calls) + lines.length - new Set(lines).size
}

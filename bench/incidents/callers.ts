/** A light load at a fixed rate. A failed call is repeated with its key until it is answered. */
import { pause, until } from "../cluster/nodes.ts"
import type { Member } from "./cluster.ts"
import type { Call } from "./program.ts"

const LANES: Readonly<Record<Call["kind"], { prefix: string; names: number; everyMs: number }>> = {
  write: { prefix: "account", names: 300, everyMs: 20 },
  read: { prefix: "account", names: 300, everyMs: 100 },
  nonDurable: { prefix: "cache", names: 30, everyMs: 100 }
}
const KINDS = Object.keys(LANES) as ReadonlyArray<Call["kind"]>
const RETRY_MS = 500
const SLOW_MS = 500
const LIMIT_MS = 60_000

interface TimedCall extends Call {
  readonly fromMs: number
  toMs?: number
  firstError?: string
}

/** What the callers have noticed. */
export interface Noticed {
  /** The longest time from the first attempt of a call to its answer. */
  readonly pauseMs: number
  readonly calls: number
  /** The calls whose first attempt failed, by kind and error. */
  readonly failed: Readonly<Record<string, number>>
}

const endOf = ({ toMs }: TimedCall): number => toMs ?? performance.now()
const durationOf = (call: TimedCall): number => endOf(call) - call.fromMs

export class Callers {
  readonly #members: ReadonlyArray<Member>
  readonly #calls: Array<TimedCall> = []
  readonly #timers: Array<ReturnType<typeof setInterval>> = []

  constructor(members: ReadonlyArray<Member>) {
    this.#members = members
  }

  /** Creates the names, and begins the load. */
  async begin(): Promise<void> {
    await this.#callEach("write")
    await this.#callEach("nonDurable")
    const sinceMs = performance.now()
    for (const kind of KINDS) {
      const { everyMs } = LANES[kind]
      let count = 0
      this.#timers.push(setInterval(() => {
        while (count * everyMs < performance.now() - sinceMs) void this.#call(kind, count++)
      }, everyMs))
    }
  }

  /** Waits until no call has been slow for this long. */
  async calm(millis: number): Promise<void> {
    await pause(millis)
    const disturbs = (call: TimedCall) => durationOf(call) > SLOW_MS && endOf(call) > performance.now() - millis
    if (await until(() => !this.#calls.some(disturbs), LIMIT_MS, 100) === undefined) throw new Error("Calls stay slow")
  }

  /** Ends the load, and sums up the calls that were answered after `sinceMs`. */
  async end(sinceMs: number): Promise<Noticed> {
    this.#timers.forEach((timer) => clearInterval(timer))
    const areAnswered = () => this.#calls.every(({ toMs }) => toMs !== undefined)
    if (await until(areAnswered, LIMIT_MS) === undefined) throw new Error("Calls stay unanswered")
    const calls = this.#calls.filter((call) => endOf(call) >= sinceMs)
    const failed: Record<string, number> = {}
    for (const { firstError } of calls) if (firstError !== undefined) failed[firstError] = (failed[firstError] ?? 0) + 1
    return { pauseMs: Math.round(Math.max(...calls.map(durationOf))), calls: calls.length, failed }
  }

  /** Counts the durable names whose total differs from the number of their writes. */
  async wrongTotals(): Promise<number> {
    const writes = this.#calls.filter(({ kind }) => kind === "write")
    const writesTo = (index: number) => writes.filter(({ name }) => name === `${LANES.write.prefix}${index}`).length
    return (await this.#callEach("read")).filter((total, index) => total !== writesTo(index)).length
  }

  #callEach(kind: Call["kind"]): Promise<Array<number>> {
    return Promise.all(Array.from({ length: LANES[kind].names }, (_, index) => this.#call(kind, index)))
  }

  async #call(kind: Call["kind"], index: number): Promise<number> {
    const { names, prefix } = LANES[kind]
    const call: Call = { kind, name: `${prefix}${index % names}`, key: `${this.#calls.length}` }
    const timed: TimedCall = { ...call, fromMs: performance.now() }
    this.#calls.push(timed)
    while (performance.now() - timed.fromMs < LIMIT_MS) {
      const serving = this.#members.filter(({ serves }) => serves)
      if (serving.length === 0) {
        await pause(10)
        continue
      }
      try {
        const answer = await serving[Math.floor(Math.random() * serving.length)]!.child.ask("call", call)
        timed.toMs = performance.now()
        return answer
      } catch (error) {
        timed.firstError ??= `${kind}: ${(error as Error).message.split(":")[0]}`
        await pause(RETRY_MS)
      }
    }
    throw new Error(`"${call.name}" has not answered: ${timed.firstError}`)
  }
}

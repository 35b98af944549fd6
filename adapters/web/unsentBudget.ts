/**
 * Limits the memory that the unsent data of all clients of one server takes, by disconnecting the clients that don't read.
 *
 * The budget is checked periodically and not at each write, because only time distinguishes a stalled client from a healthy
 * client that has just been sent a burst. That time is counted in checks, since a blocked server couldn't have sent anything.
 */
import { Context, Effect, Metric, type Scope } from "effect"
import { forkInScope } from "../../src/util/effect/forkInScope.ts"
import { throttledWarnings } from "../../src/util/log.ts"
import { exactMs } from "../../src/util/time/clocks.ts"
import { makeReadMemory } from "../websocket/memoryUsage.ts"
import type { UnsentData } from "./unsentData.ts"

const CHECK_INTERVAL_MS = 250

/** A client can be disconnected once its data has been waiting for this many checks. */
const MAX_LATE_CHECKS = 4

/** Above this multiple of the budget, a client can also be disconnected if it has read nothing since the previous check. */
const URGENT_FACTOR = 2

const MAX_DEFAULT_BYTES = 256 * 1024 * 1024
const DEFAULT_MEMORY_SHARE = 1 / 8

export const stalledClients: Metric.Counter<number> = /* @__PURE__ */ Metric.counter(
  "sworm_web_stalled_clients_total",
  {
    description: "Web clients that were disconnected because the server's unsent data exceeded maxUnsentBytes"
  }
)

/** Adds up the memory that clients retain. A shared list counts once, from the position of its slowest client. */
class RetainedBytes {
  #total = 0
  readonly #bytesByList = new Map<object, number>()

  get total(): number {
    return this.#total
  }

  totalWith({ backlogs, ownBytes }: UnsentData): number {
    const bytesByList = new Map<object, number>()
    let total = this.#total + ownBytes
    for (const { list, unsentBytes } of backlogs) {
      const countedBytes = bytesByList.get(list) ?? this.#bytesByList.get(list) ?? 0
      const bytes = Math.max(countedBytes, unsentBytes)
      bytesByList.set(list, bytes)
      total += bytes - countedBytes
    }
    return total
  }

  add(client: UnsentData): this {
    this.#total = this.totalWith(client)
    for (const { list, unsentBytes } of client.backlogs) {
      this.#bytesByList.set(list, Math.max(this.#bytesByList.get(list) ?? 0, unsentBytes))
    }
    return this
  }
}

const retainedBy = (clients: ReadonlyArray<UnsentData>): RetainedBytes =>
  clients.reduce((retained, client) => retained.add(client), new RetainedBytes())

/** A client is the more harmful, the more data it holds up, and the longer it has read nothing. */
const harmOf = ({ stalledChecks, totalBytes }: UnsentData): number => totalBytes * (1 + stalledChecks)

/** Keeps all healthy clients, and then the least harmful of the others as far as they fit. Returns the rest. */
const clientsOverBudget = (clients: ReadonlyArray<UnsentData>, maxBytes: number): ReadonlyArray<UnsentData> => {
  const isUrgent = retainedBy(clients).total > URGENT_FACTOR * maxBytes
  const isLate = (client: UnsentData): boolean =>
    client.lateChecks >= MAX_LATE_CHECKS || (isUrgent && client.stalledChecks > 0)
  const retained = retainedBy(clients.filter((client) => !isLate(client)))
  const surplus: Array<UnsentData> = []
  for (const client of clients.filter(isLate).sort((a, b) => harmOf(a) - harmOf(b))) {
    if (retained.totalWith(client) <= maxBytes) retained.add(client)
    else surplus.push(client)
  }
  return surplus
}

/** The budget that the WebSockets and HTTP streams of one server share. */
export class UnsentBudget {
  readonly #maxBytes: number
  readonly #onDisconnect: () => void
  readonly #clients = new Set<UnsentData>()
  /** Invariant: the timer runs exactly while there are clients. */
  #timer: ReturnType<typeof setInterval> | undefined

  constructor(maxBytes: number, onDisconnect: () => void) {
    this.#maxBytes = maxBytes
    this.#onDisconnect = onDisconnect
  }

  /** Watches a client until a check finds no unsent data. Call this method for each write that may have to wait. */
  add(client: UnsentData): void {
    this.#clients.add(client)
    if (this.#timer !== undefined) return
    this.#timer = setInterval(() => this.#check(), CHECK_INTERVAL_MS)
    // A response that nobody reads or cancels must not keep the program running.
    this.#timer.unref()
  }

  remove(client: UnsentData): void {
    this.#clients.delete(client)
    if (this.#clients.size > 0) return
    clearInterval(this.#timer)
    this.#timer = undefined
  }

  #check(): void {
    let upperBound = 0
    for (const client of this.#clients) {
      client.check()
      if (client.totalBytes === 0) this.remove(client)
      upperBound += client.totalBytes
    }
    if (upperBound <= this.#maxBytes) return
    for (const client of clientsOverBudget([...this.#clients], this.#maxBytes)) {
      this.remove(client)
      client.channel.disconnect()
      this.#onDisconnect()
    }
  }
}

/** The budget of the server that builds the routes, or `undefined` if that server has none. */
export const CurrentUnsentBudget: Context.Reference<UnsentBudget | undefined> = Context.Reference<
  UnsentBudget | undefined
>(
  "sworm/web/UnsentBudget",
  { defaultValue: () => undefined }
)

const defaultMaxBytes = (): number =>
  Math.min(
    MAX_DEFAULT_BYTES,
    ...makeReadMemory()().map(({ limitBytes }) => Math.ceil(limitBytes * DEFAULT_MEMORY_SHARE))
  )

/** Creates a budget that counts and logs the clients that it disconnects. */
export const makeUnsentBudget = (
  maxBytes: number = defaultMaxBytes()
): Effect.Effect<UnsentBudget, never, Scope.Scope> =>
  Effect.gen(function* () {
    const services = yield* Effect.context<never>()
    const warnRarely = throttledWarnings(exactMs(yield* Effect.clockWith(Effect.succeed)), yield* forkInScope)
    return new UnsentBudget(maxBytes, () => {
      stalledClients.updateUnsafe(1, services)
      warnRarely(
        "unsent",
        `The web server has disconnected a client that reads too slowly, because more than ${maxBytes} bytes were waiting for ` +
          "its clients. If this happens often, send less data, or raise maxUnsentBytes of Web.layerServer or Web.handlers"
      )
    })
  })

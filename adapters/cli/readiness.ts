/** Waits until a node that `sworm run` has started is ready. */
import { Effect, Schedule } from "effect"
import { connect } from "node:net"
import { fetchPastProxies } from "../internal/httpClient/fetch.ts"

export interface Addresses {
  /** `SWORM_LISTEN`: the address for other nodes. */
  readonly listen: string
  /** `SWORM_SHOWN_AT`: the address of `Observe.layer`. */
  readonly shownAt: string
}

const LOOK_EVERY = "50 millis"
const ANSWER_MS = 5000
/** How long the port for other nodes must have been open before a program without `Observe.layer` counts as ready. */
const SILENT_MS = 5000
/** A program with `Observe.layer` listens for it at the latest this long after it has logged that it is ready. */
const LOGGED_MS = 200

/** Requests `/ready`; `undefined` if nothing listens there. */
export const askReady = (shownAt: string): Effect.Effect<boolean | undefined> =>
  Effect.promise(() =>
    fetchPastProxies(`http://${shownAt}/ready`, { signal: AbortSignal.timeout(ANSWER_MS) }).then(
      ({ ok }) => ok,
      // a server that accepts the connection but does not respond is busy
      (error: unknown) => error instanceof Error && error.name === "TimeoutError" ? false : undefined
    )
  )

const isOpen = (address: string): Effect.Effect<boolean> =>
  Effect.callback((resume) => {
    const [, host, port] = /^\[?(.*?)\]?:(\d+)$/.exec(address)!
    const socket = connect(Number(port), host)
    const end = (is: boolean) => (): void => {
      socket.destroy()
      resume(Effect.succeed(is))
    }
    socket.once("connect", end(true)).once("error", end(false))
  })

/**
 * Completes when the node is ready; the caller sets the timeout. `loggedMs` returns when the node has logged that it is
 * ready, which counts for a program without `Observe.layer`. With `mustLog`, an open port is not enough.
 */
export const awaitReady = (
  { listen, shownAt }: Addresses,
  loggedMs: () => number | undefined = () => undefined,
  mustLog: () => boolean = () => false
): Effect.Effect<void> =>
  Effect.suspend(() => {
    let openSinceMs: number | undefined
    const look = Effect.gen(function* () {
      const isReady = yield* askReady(shownAt)
      if (isReady !== undefined || !(yield* isOpen(listen))) {
        openSinceMs = undefined
        return isReady === true
      }
      const nowMs = performance.now()
      openSinceMs ??= nowMs
      return (nowMs - openSinceMs >= SILENT_MS && !mustLog()) || nowMs - (loggedMs() ?? Infinity) >= LOGGED_MS
    })
    return Effect.asVoid(Effect.repeat(look, { schedule: Schedule.spaced(LOOK_EVERY), until: (isReady) => isReady }))
  })

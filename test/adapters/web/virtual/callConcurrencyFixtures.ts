/** The fixtures that the quick and long tests of concurrent calls share. */
import { Effect } from "effect"
import * as Web from "@sworm/sworm/web"
import { office } from "./desks.ts"

export const numbers = (length: number): Array<string> => Array.from({ length }, (_, index) => `${index}`)

/** Starts concurrent calls, whose fiber returns the result of each call. */
export const burst = <A, E>(count: number, call: (text: string) => Effect.Effect<A, E>) =>
  Effect.forkScoped(Effect.forEach(numbers(count), (text) => Effect.result(call(text)), { concurrency: "unbounded" }))

/** The sockets of `Wire` have no headers, so a page sends its origin with each message. */
export const PAGE_HEADERS = { origin: "http://server.test" }

export const officeWithPage = (options: Partial<Web.LayerOptions> = {}) =>
  office("websocket", { headers: ["origin"], ...options }, { headers: PAGE_HEADERS })

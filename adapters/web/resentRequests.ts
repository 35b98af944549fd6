/**
 * Detects the requests that a browser has resent. If a reused connection breaks before the response, a browser sends its `POST`
 * again without telling the page, although the server may have executed the first request.
 */
import { HttpServerResponse } from "effect/http"
import type { HttpResponse } from "./httpHelpers.ts"

/** A server remembers at least this many of the latest attempts, and at most twice as many. */
const GENERATION_SIZE = 50_000

/** This response lacks `NOT_BEGUN_HEADERS`, so the client reports that its call may have run. */
export const RESENT_RESPONSE: HttpResponse = /* @__PURE__ */ HttpServerResponse.jsonUnsafe(
  { error: "the connection broke, and the browser has sent the request again. Give the message a primaryKey" },
  { status: 409 }
)

/** Remembers the random number that a client gives to each attempt of a call that must not run twice. */
export class SeenAttempts {
  #current = new Set<number>()
  #previous = new Set<number>()

  /** Records the attempt of a message, and returns whether that attempt has arrived before. */
  isResent(message: unknown): boolean {
    const { attempt } = Object(message) as { readonly attempt?: unknown }
    if (typeof attempt !== "number") return false
    if (this.#current.has(attempt) || this.#previous.has(attempt)) return true
    if (this.#current.size === GENERATION_SIZE) [this.#previous, this.#current] = [this.#current, new Set()]
    this.#current.add(attempt)
    return false
  }
}

/**
 * Reads the stored names of a sworm through a host, for a node that has no store. If a host fails, the next one is
 * tried.
 */
import { Effect } from "effect"
import type { RequestKind } from "../../messaging/requests/table.ts"
import type { Core } from "../../node/core.ts"
import type { Host } from "../../node/placement/hosts.ts"
import { QUICK_REQUEST_TIMEOUT_MS } from "../../node/retries.ts"

/**
 * The number of hosts that one read tries. If the database is unavailable, every host fails, and trying all hosts of a
 * large cluster would take minutes.
 */
export const MAX_ASKED_HOSTS = 3

/** Sends requests for stored names to the hosts that have a store, and tries the next host after a failure. */
export class StoreHosts {
  readonly #core: Core
  /**
   * For each sworm, the host that follows the last host that failed. Reads begin at this host, so that an unresponsive
   * host delays only one page of a listing.
   */
  readonly #preferredHosts = new Map<string, string>()

  constructor(core: Core) {
    this.#core = core
  }

  /**
   * Sends a request to one host after another, and fails with the last host's reason. A string reply says why a host
   * can't read its store. `hosts` must not be empty.
   */
  ask<Body extends { readonly sworm: string }, Reply>(
    hosts: ReadonlyArray<Host>,
    kind: RequestKind<Body, Reply | string>,
    body: NoInfer<Body>
  ): Effect.Effect<Reply, string> {
    const firstIndex = Math.max(0, hosts.findIndex(({ id }) => id === this.#preferredHosts.get(body.sworm)))
    const idAt = (attempt: number): string => hosts[(firstIndex + attempt) % hosts.length]!.id
    const requestFrom = (attempt: number): Effect.Effect<Reply, string> => {
      const tryNextHost = (reason: string): Effect.Effect<Reply, string> => {
        this.#preferredHosts.set(body.sworm, idAt(attempt + 1))
        return attempt + 1 < Math.min(hosts.length, MAX_ASKED_HOSTS) ? requestFrom(attempt + 1) : Effect.fail(reason)
      }
      return Effect.matchEffect(this.#core.parts.requests.ask(idAt(attempt), kind, body, QUICK_REQUEST_TIMEOUT_MS), {
        onFailure: ({ detail }) => tryNextHost(`"${idAt(attempt)}" does not answer: ${detail}`),
        onSuccess: (reply) => typeof reply === "string" ? tryNextHost(reply) : Effect.succeed(reply)
      })
    }
    return requestFrom(0)
  }
}

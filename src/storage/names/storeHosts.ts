/** Reads the stored names of a sworm for a node that has no store, by a request to a host. If that host fails, the next host is asked. */
import { Effect } from "effect"
import type { RequestKind } from "../../messaging/requests/table.ts"
import { ASK_TIMEOUT_MS } from "../../node/attempts.ts"
import type { Core } from "../../node/core.ts"
import type { Host } from "../../node/placement/hosts.ts"

/** The number of hosts that one read asks. If the database is unavailable, every host fails, and a large cluster would take minutes. */
export const MAX_ASKED_HOSTS = 3

export class StoreHosts {
  readonly #core: Core
  /** By sworm, the host that follows the last one that has failed. Reads begin there, so that a silent host delays only one page. */
  readonly #first = new Map<string, string>()

  constructor(core: Core) {
    this.#core = core
  }

  /** Fails with the reason of the last host. A reply that is a string says why a host can't read its store. `hosts` is not empty. */
  ask<Body extends { readonly sworm: string }, Reply>(
    hosts: ReadonlyArray<Host>,
    kind: RequestKind<Body, Reply | string>,
    body: NoInfer<Body>
  ): Effect.Effect<Reply, string> {
    const first = Math.max(0, hosts.findIndex(({ id }) => id === this.#first.get(body.sworm)))
    const idAt = (attempt: number): string => hosts[(first + attempt) % hosts.length]!.id
    const askFrom = (attempt: number): Effect.Effect<Reply, string> => {
      const failed = (why: string): Effect.Effect<Reply, string> => {
        this.#first.set(body.sworm, idAt(attempt + 1))
        return attempt + 1 < Math.min(hosts.length, MAX_ASKED_HOSTS) ? askFrom(attempt + 1) : Effect.fail(why)
      }
      return Effect.matchEffect(this.#core.parts.requests.ask(idAt(attempt), kind, body, ASK_TIMEOUT_MS), {
        onFailure: ({ detail }) => failed(`"${idAt(attempt)}" does not answer: ${detail}`),
        onSuccess: (reply) => typeof reply === "string" ? failed(reply) : Effect.succeed(reply)
      })
    }
    return askFrom(0)
  }
}

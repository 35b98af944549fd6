/** Discovery by etcd: each node registers its address under a key with a lease. */
import { Effect, Latch, type Scope, Stream } from "effect"
import { Self } from "../../src/Discovery.ts"
import { TransportError } from "../../src/SwormError.ts"
import { type EtcdOptions, make } from "../etcd/client.ts"
import type { EtcdClient } from "../etcd/EtcdClient.ts"
import type { EtcdError } from "../etcd/EtcdError.ts"
import { advertised, parseAddress } from "../websocket/address.ts"
import { type Source, SourceError } from "./Source.ts"
import * as Known from "../../src/util/knownOptions.ts"
import { reportOptions } from "../../src/util/mistakes.ts"

/** The options of `Discover.etcd`. */
export interface EtcdSourceOptions extends EtcdOptions {
  /**
   * The prefix of the nodes' keys. The etcd user needs permission to read and write these keys. Default:
   * `sworm-peers/<cluster>/`.
   */
  readonly prefix?: string | undefined
}

/** How long the key of a crashed node stays. */
const TTL_SECONDS = 30
const RENEW_MS = TTL_SECONDS * 1000 / 3
const GOODBYE_MS = 1000

/**
 * Registers this node in etcd, and finds the cluster's other nodes that have done so. This source is for gossip
 * clusters, because the etcd backend needs no discovery.
 */
export const etcd = (options: EtcdSourceOptions): Effect.Effect<Source, never, Scope.Scope | Self> =>
  Effect.matchEffect(make(reportOptions("Discover.etcd", Known.etcdSource, options)), {
    onSuccess: (client) => on(client, options),
    // invalid options
    onFailure: (error) => Effect.succeed({ name: NAME, look: Effect.fail(unknown(error)) })
  })

const NAME = "Etcd"

const unknown = ({ message }: EtcdError): SourceError => new SourceError({ source: NAME, detail: message })

/** The same, with an existing client. */
export const on = (
  client: EtcdClient,
  options: Pick<EtcdSourceOptions, "prefix"> = {}
): Effect.Effect<Source, never, Scope.Scope | Self> =>
  Effect.gen(function* () {
    const { address, cluster } = yield* Self
    const prefix = options.prefix ?? `sworm-peers/${cluster}/`
    const listens = address === "" ? undefined : parseAddress(address)
    // a node that doesn't listen registers nothing
    const own = listens === undefined || listens instanceof TransportError ? undefined : advertised(listens)
    let lease: string | undefined
    const looked = Latch.makeUnsafe(false)
    let revision = 0

    const announce = Effect.gen(function* () {
      if (own === undefined) return
      const { id } = yield* client.grant(TTL_SECONDS)
      yield* client.put(prefix + own, own, { lease: id })
      lease = id
    })
    const renew = Effect.suspend(() =>
      lease === undefined
        ? announce
        : Effect.catchIf(client.keepAlive(lease), ({ reason }) => reason === "LeaseNotFound", () => announce)
    )
    yield* Effect.forkScoped(Effect.forever(Effect.andThen(Effect.sleep(RENEW_MS), Effect.ignore(renew))))
    yield* Effect.addFinalizer(() =>
      lease === undefined ? Effect.void : Effect.ignore(Effect.timeout(client.revoke(lease), GOODBYE_MS))
    )
    return {
      name: NAME,
      // registers before reading: of two nodes that start at once, at least one sees the other
      look: Effect.suspend(() => lease === undefined ? announce : Effect.void).pipe(
        Effect.andThen(client.range({ prefix })),
        Effect.map((found) => {
          revision = found.revision
          looked.openUnsafe()
          return found.kvs.map(({ value }) => new TextDecoder().decode(value))
        }),
        Effect.mapError(unknown)
      ),
      // watches from the revision of the last look-up, so that no node is missed
      news: Stream.unwrap(Effect.map(looked.await, () => client.watch({ prefix }, { from: revision + 1 }))).pipe(
        Stream.filter(({ events }) => events.some((event) => event.type === "put" && event.kv.key !== prefix + own)),
        Stream.mapError(unknown)
      )
    }
  })

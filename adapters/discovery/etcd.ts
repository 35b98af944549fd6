/** Discovery by etcd: each node registers its address under a key with a lease. */
import { Effect, Latch, type Scope, Stream } from "effect"
import { Self } from "../../src/Discovery.ts"
import { InvalidInput, TransportError } from "../../src/SwormError.ts"
import * as Known from "../../src/util/options/knownOptions.ts"
import { checkedOptions } from "../../src/util/options/checks.ts"
import { type EtcdOptions, make } from "../etcd/client.ts"
import type { EtcdClient } from "../etcd/EtcdClient.ts"
import type { EtcdError } from "../etcd/EtcdError.ts"
import { advertised, parseAddress } from "../websocket/address.ts"
import { type Source, SourceError } from "./Source.ts"

/** The options of `Discover.etcd`. */
export interface EtcdSourceOptions extends EtcdOptions {
  /**
   * The prefix of the nodes' keys. The etcd user needs permission to read and write these keys. Default:
   * `sworm-peers/<cluster>/`.
   */
  readonly prefix?: string | undefined
}

/** The TTL of the lease, which is how long the key of a crashed node remains. */
const TTL_SECONDS = 30
const RENEW_INTERVAL_MS = TTL_SECONDS * 1000 / 3
const REVOKE_TIMEOUT_MS = 1000

/**
 * Registers this node in etcd, and finds the cluster's other nodes that have done so. This source is for gossip
 * clusters, because the etcd backend needs no discovery.
 *
 * A node's key expires 30 seconds after the node crashes.
 *
 * @example
 * ```ts fragment
 * const peers = Discover.etcd({ endpoints: ["http://127.0.0.1:2379"] })
 * ```
 */
export const etcd = (options: EtcdSourceOptions): Effect.Effect<Source, never, Scope.Scope | Self> =>
  Effect.matchEffect(make(checkedOptions("Discover.etcd", Known.etcdSource, options)), {
    onSuccess: (client) => etcdWithClient(client, options),
    // Creating the client fails only if the options are invalid.
    onFailure: ({ message }) => Effect.die(new InvalidInput({ what: "options of Discover.etcd", detail: message }))
  })

const SOURCE_NAME = "Etcd"

const toSourceError = ({ message }: EtcdError): SourceError => new SourceError({ source: SOURCE_NAME, detail: message })

/** Creates a discovery source that finds nodes in etcd through an existing client. */
export const etcdWithClient = (
  client: EtcdClient,
  options: Pick<EtcdSourceOptions, "prefix"> = {}
): Effect.Effect<Source, never, Scope.Scope | Self> =>
  Effect.gen(function* () {
    const { address, cluster } = yield* Self
    const prefix = options.prefix ?? `sworm-peers/${cluster}/`
    const listenAddress = address === "" ? undefined : parseAddress(address)
    // A node that doesn't listen has no address to register.
    const ownAddress = listenAddress === undefined || listenAddress instanceof TransportError
      ? undefined
      : advertised(listenAddress)
    let lease: string | undefined
    const firstLookupLatch = Latch.makeUnsafe(false)
    let revision = 0

    const register = Effect.gen(function* () {
      if (ownAddress === undefined) return
      const { id } = yield* client.grant(TTL_SECONDS)
      yield* client.put(prefix + ownAddress, ownAddress, { lease: id })
      lease = id
    })
    const renew = Effect.suspend(() =>
      lease === undefined
        ? register
        : Effect.catchIf(client.keepAlive(lease), ({ reason }) => reason === "LeaseNotFound", () => register)
    )
    yield* Effect.forkScoped(Effect.forever(Effect.andThen(Effect.sleep(RENEW_INTERVAL_MS), Effect.ignore(renew))))
    yield* Effect.addFinalizer(() =>
      lease === undefined ? Effect.void : Effect.ignore(Effect.timeout(client.revoke(lease), REVOKE_TIMEOUT_MS))
    )
    return {
      name: SOURCE_NAME,
      // The node registers its own address before it reads the other addresses, so that of two nodes that start
      // simultaneously, at least one sees the other.
      look: Effect.suspend(() => lease === undefined ? register : Effect.void).pipe(
        Effect.andThen(client.range({ prefix })),
        Effect.map((result) => {
          revision = result.revision
          firstLookupLatch.openUnsafe()
          return result.kvs.map(({ value }) => new TextDecoder().decode(value))
        }),
        Effect.mapError(toSourceError)
      ),
      // The watch starts after the revision of the last lookup, so that no node is missed.
      news: Stream.unwrap(Effect.map(firstLookupLatch.await, () => client.watch({ prefix }, { from: revision + 1 })))
        .pipe(
          Stream.filter(({ events }) =>
            events.some((event) => event.type === "put" && event.kv.key !== prefix + ownAddress)
          ),
          Stream.mapError(toSourceError)
        )
    }
  })

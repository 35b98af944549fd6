/**
 * A strict backend, in which etcd decides which node runs each process. A node that can't reach etcd stops its
 * processes before another node can start them. Calls and state travel directly between nodes, over the same transport
 * as with gossip.
 *
 * @module etcd
 */
import { Effect, Layer } from "effect"
import { storeRules } from "../../src/membership/strict/options.ts"
import type { Node } from "../../src/Node.ts"
import * as Engine from "../../src/services/layers.ts"
import type { Services } from "../../src/services/services.ts"
import type { InvalidInput } from "../../src/SwormError.ts"
import type { Transport } from "../../src/Transport.ts"
import * as Known from "../../src/util/options/knownOptions.ts"
import { checkedOptions, validOptions } from "../../src/util/options/checks.ts"
import { pickKnownOptions } from "../../src/util/options/optionMistakes.ts"
import * as Client from "./client.ts"
import { EtcdClient } from "./EtcdClient.ts"
import type { EtcdError } from "./EtcdError.ts"
import { type BackendOptions, clientOptions, type EtcdBackendOptions } from "./Options.ts"
import { storeOf } from "./store.ts"
import { versionCheck } from "./versionCheck.ts"

export type { EtcdLimits, EtcdOptions } from "./client.ts"
export { EtcdClient } from "./EtcdClient.ts"
export { EtcdError, type EtcdReason } from "./EtcdError.ts"
export * as EtcdMemory from "./EtcdMemory.ts"
export type { BackendOptions, EtcdBackendOptions } from "./Options.ts"
export type { TlsOptions } from "../internal/httpClient/fetch.ts"
export type { EtcdTlsFiles } from "./tlsFiles.ts"
export type * from "./types.ts"
export type { Services } from "../../src/services/services.ts"

/**
 * Provides the etcd backend on the `EtcdClient` that you provide. Unlike a sworm's `layerClient`, this is a complete backend
 * on which processes can run.
 *
 * To share the client with your own code, provide `layerEtcdClient`, and use the service `EtcdClient`.
 * `EtcdMemory.layerClient()` and `EtcdMemory.layer` run an etcd in memory instead.
 *
 * @example
 * ```ts fragment no-run layers
 * export const Backend = Layer.provide(Etcd.layerClient(), [
 *   Etcd.layerEtcdClient({ endpoints: ["http://127.0.0.1:2379"] }),
 *   WebSocketTransport.layer()
 * ])
 * ```
 */
export const layerClient = (
  options: BackendOptions = {}
): Layer.Layer<Services, InvalidInput, Node | Transport | EtcdClient> =>
  Layer.unwrap(
    Effect.map(Effect.andThen(validOptions("Etcd.layerClient", Known.backend, options), EtcdClient), (client) =>
      Engine.layerOnStore(storeOf(client), options, {
        raiseLimit: "raise --max-request-bytes of etcd",
        check: versionCheck(client)
      }))
  )

/**
 * Provides `Registry`, `Supervisor`, `Membership`, `Handoff` and `Dispatch` for one node. When the scope closes, the
 * node hands off its processes and leaves the cluster.
 *
 * @example
 * ```ts fragment no-run layers
 * const endpoints = ["http://127.0.0.1:2379"]
 * export const Backend = Etcd.layer({ endpoints }).pipe(
 *   Layer.provide(WebSocketTransport.layer())
 * )
 * ```
 */
export const layer = (
  options: EtcdBackendOptions
): Layer.Layer<Services, InvalidInput | EtcdError, Node | Transport> =>
  Layer.unwrap(Effect.map(
    validOptions("Etcd.layer", Known.etcd, options, storeRules),
    () =>
      layerClient(pickKnownOptions(Known.backend, options)).pipe(
        Layer.provide(Client.layer(clientOptions(options)))
      )
  ))

/**
 * Provides an etcd client, for `layerClient` or for your own data. Your program and several backends can share one
 * client. The client connects on its first request, and the layer fails with `Invalid` if an option is invalid. Set
 * `requestTimeout` to a quarter of the backend's `leaseTtl`, as `layer` does.
 *
 * ```ts no-run layers
 * import { Effect, Layer } from "effect"
 * import * as Etcd from "@sworm/sworm/etcd"
 * import * as WebSocketTransport from "@sworm/sworm/websocket"
 *
 * const EtcdLayer = Etcd.layerEtcdClient({
 *   endpoints: ["http://10.0.0.9:2379"],
 *   requestTimeout: "1250 millis"
 * })
 * const node = WebSocketTransport.layer({
 *   listen: "0.0.0.0:4100",
 *   secret: process.env["SWORM_SECRET"],
 *   tls: false // on a network that you trust
 * })
 * export const backend = Etcd.layerClient().pipe(
 *   Layer.provide(node),
 *   Layer.provideMerge(EtcdLayer)
 * )
 *
 * export const limit = Effect.gen(function* () {
 *   const etcd = yield* Etcd.EtcdClient
 *   const kv = yield* etcd.get("limits/orders")
 *   return kv === undefined ? 100 : Number(new TextDecoder().decode(kv.value))
 * })
 * ```
 */
export const layerEtcdClient = (options: Client.EtcdOptions): Layer.Layer<EtcdClient, EtcdError> =>
  Client.layer(checkedOptions("Etcd.layerEtcdClient", Known.etcdClient, options))

/**
 * Discovery tells a node where to find its first peers. The addresses are only hints, so an empty list never removes a
 * member.
 *
 * This module defines the interface. The sources for DNS, Kubernetes and others are in `@sworm/sworm/discovery`, which
 * is usually imported as `Discover`.
 *
 * A transport accepts a `Discovery`, or an effect that creates one. That effect can use `Self` to announce its own
 * node.
 *
 * @module
 */
import { Context, Effect, Layer } from "effect"
import { transportServiceKey } from "./util/effect/serviceKeys.ts"

/** Gives a node the addresses at which it looks for peers. */
export interface Discovery {
  /**
   * Returns the addresses to connect to. Sworm runs this at startup and every few seconds, so it must be quick and must
   * not fail.
   */
  readonly addresses: Effect.Effect<ReadonlyArray<string>>
  /** Completes when the addresses may have changed, so that Sworm reads them immediately. Default: never. */
  readonly changed?: Effect.Effect<void> | undefined
  /**
   * Whether the latest `addresses` may be incomplete, because a lookup has failed. A starting node then waits before it
   * forms a cluster of its own. Default: never.
   */
  readonly hasFailed?: (() => boolean) | undefined
}

/** The service from which the gossip backend gets the addresses of peers. */
export const Discovery: Context.Service<Discovery, Discovery> = transportServiceKey<Discovery>("sworm/Discovery")

/** Describes this node to a discovery that announces it to other nodes. The node's transport layer provides it. */
export interface Self {
  readonly cluster: string
  /**
   * The `host:port` on which the node listens, or an empty string if it does not listen. The hosts `0.0.0.0` and `::`
   * mean all interfaces.
   */
  readonly address: string
  /** Signs bytes with the cluster's secret, to prove that they come from one of its nodes. */
  readonly sign: (said: Uint8Array) => Uint8Array
  readonly isSigned: (said: Uint8Array, signature: Uint8Array) => boolean
}

/** The service that tells a source of peers which node it works for. */
export const Self: Context.Service<Self, Self> = Context.Service<Self>("sworm/Discovery/Self")

/**
 * Uses a fixed list of `host:port` addresses, ignoring surrounding whitespace. The list may include the node's own
 * address, so all nodes can share one list.
 *
 * @example
 * ```ts fragment no-run layers
 * const discovery = Discovery.seeds(["127.0.0.1:4100", "127.0.0.1:4101"])
 * export const TransportLive = WebSocketTransport.layer({ discovery })
 * ```
 */
export const seeds = (addresses: ReadonlyArray<string>): Discovery => ({
  addresses: Effect.succeed(addresses.map((address) => address.trim()))
})

/** A discovery without peers. The node forms a cluster by itself, and waits for other nodes to connect. */
export const none: Discovery = seeds([])

/** Provides a discovery, such as `seeds([…])`, as the service. */
export const layer = (discovery: Discovery): Layer.Layer<Discovery> => Layer.succeed(Discovery)(discovery)

/**
 * Where a node finds its first peers. Answers are hints: an empty one never removes a member.
 *
 * This is the interface. `@sworm/sworm/discovery`, imported as `Discover`, has sources for DNS, Kubernetes and others.
 *
 * @module
 */
import { Context, Effect, Layer } from "effect"

/** Gives a node the addresses at which it looks for peers. */
export interface Discovery {
  /** Addresses to dial, asked at start and every few seconds after; must not fail and not wait long. */
  readonly addresses: Effect.Effect<ReadonlyArray<string>>
  /** Completes when there may be new addresses, which are then read at once. Default: never. */
  readonly changed?: Effect.Effect<void> | undefined
}

/** The service from which the gossip backend gets the addresses of peers. */
export const Discovery: Context.Service<Discovery, Discovery> = Context.Service<Discovery>("sworm/Discovery")

/** This node, for a discovery that announces it to others. Provided together with the node's transport. */
export interface Self {
  readonly cluster: string
  /** Where it listens, `host:port`: on all interfaces if the host is `0.0.0.0` or `::`. Empty when it doesn't. */
  readonly address: string
  /** Signs bytes with the cluster's secret, to prove that they come from one of its nodes. */
  readonly sign: (said: Uint8Array) => Uint8Array
  readonly isSigned: (said: Uint8Array, signature: Uint8Array) => boolean
}

/** The service that tells a source of peers which node it works for. */
export const Self: Context.Service<Self, Self> = Context.Service<Self>("sworm/Discovery/Self")

/**
 * A fixed list of `host:port`, with or without blanks around them. It may contain the node's own address, so that all
 * nodes can share one list.
 */
export const seeds = (addresses: ReadonlyArray<string>): Discovery => ({
  addresses: Effect.succeed(addresses.map((address) => address.trim()))
})

/** No peers to find: the node forms a cluster by itself and waits to be found. */
export const none: Discovery = seeds([])

/** Provides a discovery, such as `seeds([…])`, as the service. */
export const layer = (discovery: Discovery): Layer.Layer<Discovery> => Layer.succeed(Discovery)(discovery)

/**
 * Sources from which a node finds its first peers: lists, files, DNS, multicast, Kubernetes, Consul, etcd, or a
 * combination. This module is usually imported as `Discover`. The interface that it implements is `Discovery` in the
 * main module.
 *
 * Addresses are only hints, so a node stays in the cluster even if the source stops listing it. If a source fails or
 * takes too long, Sworm logs the problem and keeps using the previous result.
 *
 * If you set `HTTP_PROXY`, list remote Consul and etcd servers in `NO_PROXY`. Connections between nodes, and to a
 * server on the same machine, never use the proxy.
 *
 * Pass a source to `Setup` as `peers`. Without `Setup`, pass the result of `from` to the transport as `discovery`:
 *
 * ```ts no-run layers
 * import * as Discover from "@sworm/sworm/discovery"
 * import * as WebSocketTransport from "@sworm/sworm/websocket"
 *
 * export const node = WebSocketTransport.layer({
 *   listen: "0.0.0.0:4100",
 *   secret: process.env["SWORM_SECRET"],
 *   tls: false, // on a network that you trust
 *   discovery: Discover.from(
 *     Discover.dns("nodes.example"),
 *     Discover.file("peers.txt")
 *   )
 * })
 * ```
 *
 * @module discovery
 */
export { from, type Needs } from "./combine.ts"
export { consul, type ConsulOptions } from "./consul.ts"
export { dns, type DnsOptions, dnsSrv, host } from "./dns.ts"
export { etcd, type EtcdSourceOptions } from "./etcd.ts"
export { kubernetes, type KubernetesOptions } from "./kubernetes.ts"
export { env, file } from "./addressLists.ts"
export { multicast, type MulticastOptions } from "./multicast.ts"
export { type Source, SourceError } from "./Source.ts"

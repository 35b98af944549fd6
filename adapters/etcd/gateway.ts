/**
 * The transport of the etcd client. The interface covers only the part of etcd's HTTP/JSON gateway that the client
 * uses, so that tests can easily replace it. Bodies and responses are plain JSON.
 */
import type { Effect, Stream } from "effect"
import type { EtcdReason } from "./EtcdError.ts"

export interface Call {
  /** The path of the request, such as `/v3/kv/range`. */
  readonly path: string
  readonly body: unknown
  readonly headers: Readonly<Record<string, string>>
  /** Whether the request is idempotent. A request that is not idempotent must reach the server at most once. */
  readonly isRepeatable: boolean
}

/** The failure of a request at one endpoint. */
export type GatewayFailure =
  /** The response is missing or unreadable. `isSent` is `false` if etcd can't have received the request. */
  | { readonly _tag: "Broken"; readonly reason: EtcdReason; readonly detail: string; readonly isSent: boolean }
  /** Etcd has responded with an error, and `code` is its gRPC code. */
  | { readonly _tag: "Refused"; readonly status: number; readonly code: number; readonly detail: string }

export interface Gateway {
  /** Sends one request. The effect needs no timeout, because the client interrupts it. */
  readonly post: (endpoint: string, call: Call) => Effect.Effect<unknown, GatewayFailure>
  /** Sends one request, and streams the messages of the response. */
  readonly stream: (endpoint: string, call: Call) => Stream.Stream<unknown, GatewayFailure>
}

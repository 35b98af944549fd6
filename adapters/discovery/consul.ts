/** Discovery by Consul: the registered instances of a service. */
import { Effect, type Redacted, Schema, Stream } from "effect"
import * as Known from "../../src/util/options/knownOptions.ts"
import { checkedOptions } from "../../src/util/options/checks.ts"
import { tokenOf } from "../internal/httpClient/token.ts"
import { DEFAULT_PORT, formatAddress } from "../websocket/address.ts"
import { makeGet } from "./httpGet.ts"
import { portRules } from "./port.ts"
import { type Source, SourceError } from "./Source.ts"

/** The options of `Discover.consul`. */
export interface ConsulOptions {
  /**
   * The name of the Consul service under which the nodes are registered.
   *
   * Unhealthy instances are included, because a node may become healthy only after it has joined.
   */
  readonly service: string
  /** The URL of Consul's agent. Default `http://127.0.0.1:8500`. */
  readonly url?: string | undefined
  /** A token with `service:read` and `node:read`, if Consul has access control enabled. Default: none. */
  readonly token?: string | Redacted.Redacted | undefined
  /** The port of the nodes. Default: the port that is registered in Consul, or else 4100. */
  readonly port?: number | undefined
  /**
   * The CA certificates that sign the agent's `https` certificate, in PEM format. Default: those that the runtime
   * trusts.
   */
  readonly ca?: string | undefined
}

/** How long a blocking query waits while nothing changes. Consul adds up to a sixteenth of this time as jitter. */
const WAIT_SECONDS = 60
const BLOCKING_QUERY_TIMEOUT_MS = (WAIT_SECONDS * 17 / 16 + 5) * 1000
/** The minimum time between two queries. */
const MIN_QUERY_INTERVAL_MS = 1000

/** The schema of the agent's response, which lists the instances of a service. */
export const Instances = Schema.fromJsonString(Schema.Array(Schema.Struct({
  Node: Schema.Struct({ Address: Schema.String }),
  Service: Schema.Struct({ Address: Schema.String, Port: Schema.Number })
})))

/**
 * Finds peers among the instances of a Consul service. You have to register each node's address and port with Consul
 * yourself.
 *
 * @example
 * ```ts fragment
 * const peers = Discover.consul({ service: "counters" })
 * ```
 */
export const consul = (options: ConsulOptions): Source => {
  checkedOptions("Discover.consul", Known.consul, options, portRules)
  const name = `Consul's service "${options.service}"`
  const sourceError = (detail: string) => new SourceError({ source: name, detail })
  const { ca, token, url: baseUrl = "http://127.0.0.1:8500" } = options
  const headers: Record<string, string> = token === undefined ? {} : { "x-consul-token": tokenOf(token) }

  const get = makeGet()
  const query = (index: number) =>
    Effect.scoped(Effect.gen(function* () {
      if (!URL.canParse(baseUrl)) {
        return yield* sourceError(`"${baseUrl}" is no address of an agent: write url: "http://…"`)
      }
      const url = new URL(`${baseUrl.replace(/\/+$/, "")}/v1/health/service/${encodeURIComponent(options.service)}`)
      if (index > 0) url.search = `index=${index}&wait=${WAIT_SECONDS}s`
      const response = yield* get({
        source: name,
        url,
        headers,
        ca,
        ...index > 0 ? { waitMs: BLOCKING_QUERY_TIMEOUT_MS } : {}
      })
      const text = yield* response.text
      const advice = `; give the token service:read for "${options.service}" and node:read`
      if (response.status !== 200) {
        const detail = `${url.host} answers ${response.status}: ${text.trim().slice(0, 200)}`
        return yield* sourceError(response.status === 403 ? detail + advice : detail)
      }
      const instances = yield* Effect.mapError(
        Schema.decodeUnknownEffect(Instances)(text),
        (error) => sourceError(`this is not a response of Consul: ${error.message.slice(0, 200)}`)
      )
      // An empty list counts as a failure if Consul has filtered the result. Consul omits the instances that the token
      // may not see, so nodes may exist nevertheless.
      if (instances.length === 0 && response.headers.get("x-consul-results-filtered-by-acls") === "true") {
        return yield* sourceError(`${url.host} shows this token none of the instances${advice}`)
      }
      // Consul reports a filtered result only if the request has a token. Without a token, a default policy of "deny"
      // is the only sign that instances may be hidden.
      const isDenied = !headers["x-consul-token"] && response.headers.get("x-consul-default-acl-policy") === "deny"
      if (instances.length === 0 && isDenied) {
        return yield* sourceError(
          `${url.host} shows no instances, and its ACLs deny by default: set the option token${advice}`
        )
      }
      return {
        index: Number(response.headers.get("x-consul-index")) || 0,
        addresses: instances.map(({ Node, Service }) =>
          formatAddress({ host: Service.Address || Node.Address, port: options.port ?? (Service.Port || DEFAULT_PORT) })
        )
      }
    }))

  return {
    name,
    look: Effect.map(query(0), ({ addresses }) => addresses),
    news: Stream.unfold(0, (previousIndex) =>
      Effect.gen(function* () {
        if (previousIndex > 0) yield* Effect.sleep(MIN_QUERY_INTERVAL_MS)
        const { addresses, index } = yield* query(previousIndex)
        // As Consul's documentation advises, the index of the next blocking query is reset if it decreases, and is
        // otherwise at least 1, because 0 would not block.
        return [addresses.toSorted().join(), index < previousIndex ? 0 : Math.max(1, index)] as const
      })).pipe(Stream.changes, Stream.drop(1))
  }
}

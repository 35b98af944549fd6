/** Members of etcd behind a stub gateway. Each member has its own cluster id, data and failure. */
import { Effect, Stream } from "effect"
import { type EtcdLimits, makeClientOnGateway } from "../../../adapters/etcd/client.ts"
import type { Call, Gateway, GatewayFailure } from "../../../adapters/etcd/gateway.ts"

/** The data that the members of one etcd cluster share. */
export interface StubCluster {
  readonly id: string
  revision: number
  /** The client URLs in its list of members. Default: none, as if the members advertised other addresses. */
  memberUrls?: ReadonlyArray<string>
}

/** The result of a request, or the first message of a watch. */
export type Response = Effect.Effect<unknown, GatewayFailure>

export const down: Response = Effect.fail({ _tag: "Broken", reason: "Unreachable", detail: "refused", isSent: false })

export class StubMember {
  readonly endpoint: string
  cluster: StubCluster
  /** Replaces all responses of this member while it is set. */
  override: Response | undefined
  /** The number of revisions that this member lacks in responses from its own data. */
  lag = 0
  hasLeader = true
  /** The paths that the client's user may not request. */
  deniedPaths: ReadonlyArray<string> = []
  /** The paths of the requests that this member has received. */
  readonly paths: Array<string> = []

  constructor(endpoint: string, cluster: StubCluster) {
    this.endpoint = endpoint
    this.cluster = cluster
  }

  get putCount(): number {
    return this.paths.filter((path) => path === "/v3/kv/put").length
  }

  respond({ body, headers, path }: Call): Response {
    this.paths.push(path)
    if (this.override !== undefined) return this.override
    if (this.deniedPaths.includes(path)) {
      return Effect.fail({ _tag: "Refused", status: 403, code: 7, detail: "etcdserver: permission denied" })
    }
    if (!this.hasLeader && headers["grpc-metadata-hasleader"] === "true") {
      return Effect.fail({ _tag: "Refused", status: 503, code: 14, detail: "etcdserver: no leader" })
    }
    if (path === "/v3/kv/put") this.cluster.revision++
    const { serializable, success } = body as { serializable?: boolean; success?: unknown }
    const isEmptyTransaction = path === "/v3/kv/txn" && success === undefined
    const isLinearizable = path.startsWith("/v3/kv/") && serializable !== true && !isEmptyTransaction
    const revision = this.cluster.revision - (isLinearizable ? 0 : this.lag)
    const header = { cluster_id: this.cluster.id, revision: String(revision) }
    if (path === "/v3/lease/keepalive") return Effect.succeed({ result: { header, ID: "1", TTL: "5" } })
    if (path === "/v3/cluster/member/list") {
      return Effect.succeed({ header, members: this.cluster.memberUrls?.map((url) => ({ clientURLs: [url] })) })
    }
    if (path === "/v3/lease/grant") return Effect.succeed({ header, ID: "1", TTL: "5" })
    return Effect.succeed(path === "/v3/watch" ? { header, created: true } : { header, version: "3.6.9" })
  }
}

/** Creates three members of one cluster, which is at revision 100. */
export const threeMembers = (): readonly [StubMember, StubMember, StubMember] => {
  const cluster = { id: "real", revision: 100 }
  const member = (name: string) => new StubMember(`http://${name}`, cluster)
  return [member("first"), member("second"), member("third")]
}

/** Creates a client that begins with the first member. A watch gets no message after its first. */
export const clientOf = (members: ReadonlyArray<StubMember>, limits: EtcdLimits = {}) => {
  const post: Gateway["post"] = (endpoint, call) =>
    Effect.suspend(() => members.find((member) => member.endpoint === endpoint)!.respond(call))
  const stream: Gateway["stream"] = (endpoint, call) =>
    Stream.concat(Stream.fromEffect(post(endpoint, call)), Stream.never)
  return makeClientOnGateway({ post, stream }, { endpoints: members.map(({ endpoint }) => endpoint), ...limits })
}

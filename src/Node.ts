/**
 * The identity of this node.
 *
 * @module
 */
import { Clock, Context, Effect, Layer, Random } from "effect"
import { isNodeId, type SectionId, sectionId } from "./protocol/rules/ids.ts"
import { InvalidInput } from "./SwormError.ts"
import { transportServiceKey } from "./util/effect/serviceKeys.ts"
import * as Known from "./util/options/knownOptions.ts"
import { validOptions } from "./util/options/checks.ts"
import { checkRuntime } from "./util/runtime.ts"

/** The identity of a running node. */
export interface Node {
  /** The node's id, which is unique in the cluster. Unless you configure it, it is `<host>-<8 random characters>`. */
  readonly id: string
  /**
   * The start time of this run of the node, in ms. If another run with the same id had a later start time,
   * `Membership.self` has the value in use.
   */
  readonly boot: number
  /** The name of the cluster. Nodes reject connections from other clusters. */
  readonly cluster: string
  /**
   * The placement labels with which the node started. They are replicated to every member. See also
   * `Membership.setLabels`.
   */
  readonly labels: Readonly<Record<string, string>>
  /** Identifies this run of the node by `id` and `boot`. The node's registry entries are stored under this key. */
  readonly section: SectionId
}

/** The service that has this node's identity. `Setup` and `WebSocketTransport.layer` provide it. */
export const Node: Context.Service<Node, Node> = transportServiceKey<Node>("sworm/Node")

/** The options that identify a node. */
export interface NodeOptions {
  /**
   * The id of this node. Use a fixed id only if two running nodes can never have the same one. Default: the hostname
   * and 8 random characters.
   */
  readonly id?: string | undefined
  /** The name of the cluster. Nodes reject connections from other clusters. Default `"default"`. */
  readonly cluster?: string | undefined
  /** The labels that placements use to select nodes, such as `{ zone: "a" }`. Default: none. */
  readonly labels?: Readonly<Record<string, string>> | undefined
  /** The prefix of a random id. Adapters pass the hostname. Default `"node"`. */
  readonly host?: string | undefined
}

const BASE32 = "abcdefghijklmnopqrstuvwxyz234567"

const randomSuffix: Effect.Effect<string> = Effect.gen(function* () {
  let suffix = ""
  for (let i = 0; i < 8; i++) suffix += BASE32[yield* Random.nextIntBetween(0, 31)]
  return suffix
})

const checkId = (id: string): Effect.Effect<string, InvalidInput> =>
  isNodeId(id)
    ? Effect.succeed(id)
    : Effect.fail(new InvalidInput({ what: "node id", detail: `"${id}" must be 1 to 128 visible ASCII characters` }))

/** Creates the identity of this node. Fails if the id or the cluster name is invalid, or on an unsupported runtime. */
export const make: (options?: NodeOptions) => Effect.Effect<Node, InvalidInput> = Effect.fnUntraced(
  function* (options = {}) {
    yield* checkRuntime
    yield* validOptions("the node", Known.node, options)
    const id = yield* checkId(options.id ?? `${options.host ?? "node"}-${yield* randomSuffix}`)
    const cluster = yield* checkId(options.cluster ?? "default")
    // The boot is at least 1, although a `TestClock` begins at 0. The id of this node's section is built from the boot,
    // and requires a positive number.
    const boot = Math.max(1, yield* Clock.currentTimeMillis)
    return { id, boot, cluster, labels: options.labels ?? {}, section: sectionId(id, boot) }
  }
)

/** Provides a node's identity, for a transport that doesn't provide one itself. */
export const layer = (options?: NodeOptions): Layer.Layer<Node, InvalidInput> => Layer.effect(Node)(make(options))

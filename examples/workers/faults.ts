/** Imitates network partitions and crashes for nodes that share one program. A real program needs none of this. */
import { Context, Effect, Exit, Layer, Scope, Stream } from "effect"
import { Transport } from "@sworm/sworm"
import { EtcdClient, EtcdError } from "@sworm/sworm/etcd"
import type { VirtualNetwork } from "@sworm/sworm/testing"
import type * as WebSocketTransport from "@sworm/sworm/websocket"

/** The faults that an example can inflict on one node. */
export interface Faults {
  /** Drops the node's traffic with these nodes and with etcd, until `heal`. */
  readonly cutOffFrom: (others: ReadonlyArray<string>) => Effect.Effect<void>
  readonly heal: Effect.Effect<void>
  /** Closes the node's port and connections for good, so that the node can't hand anything over. */
  readonly unplug: Effect.Effect<void>
}

export const virtualFaults = (network: VirtualNetwork.VirtualNetwork, id: string): Faults => ({
  cutOffFrom: (others) => Effect.sync(() => network.partition([id], others)),
  heal: Effect.sync(() => network.heal()),
  unplug: Effect.sync(() => network.kill(id))
})

const unreachable = new EtcdError({
  reason: "Unreachable",
  operation: "reach etcd",
  endpoint: "any endpoint",
  detail: "the example has cut this node off",
  isUnknown: false
})

/** Returns a client that runs `check` before each request of a backend, and before each update of a watch. */
const checkedClient = (client: EtcdClient, check: Effect.Effect<void, EtcdError>): EtcdClient => ({
  ...client,
  grant: (seconds) => Effect.andThen(check, client.grant(seconds)),
  keepAlive: (lease) => Effect.andThen(check, client.keepAlive(lease)),
  revoke: (lease) => Effect.andThen(check, client.revoke(lease)),
  txn: (transaction) => Effect.andThen(check, client.txn(transaction)),
  range: (keys, options) => Effect.andThen(check, client.range(keys, options)),
  watch: (keys, options) => Stream.tap(client.watch(keys, options), () => check)
})

/** Opens a node's port. Returns layers for its transport and its etcd client, on which the returned faults act. */
export const withFaults = Effect.fnUntraced(function* <E>(layer: Layer.Layer<WebSocketTransport.Services, E>) {
  const scope = yield* Scope.fork(yield* Effect.scope)
  const services = yield* Layer.buildWithScope(layer, scope)
  const sockets = Context.get(services, Transport.Transport)
  /** The nodes that this node can't reach, or `undefined` while its network works. */
  let blocked: ReadonlyArray<string> | undefined
  const block = (others: typeof blocked) => Effect.sync(() => void (blocked = others))
  const transport: Transport.Transport = {
    ...sockets,
    send: (to, ...frame) => blocked?.includes(to) || sockets.send(to, ...frame),
    receive: (channel, take) => sockets.receive(channel, (from, body) => blocked?.includes(from.id) || take(from, body))
  }
  const check = Effect.suspend(() => blocked === undefined ? Effect.void : Effect.fail(unreachable))
  const faults: Faults = {
    cutOffFrom: block,
    heal: block(undefined),
    unplug: Effect.andThen(block([]), Scope.close(scope, Exit.void))
  }
  return {
    address: sockets.address,
    faults,
    transport: Layer.succeedContext(Context.add(services, Transport.Transport, transport)),
    etcdClient: (client: EtcdClient) => Layer.succeed(EtcdClient)(checkedClient(client, check))
  }
})

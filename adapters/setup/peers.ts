/** Turns each form of the option `peers` into the transport's `discovery`. */
import { Effect, Predicate } from "effect"
import * as Discovery from "../../src/Discovery.ts"
import { variable } from "../../src/util/environment.ts"
import { from } from "../discovery/combine.ts"
import type { Source } from "../discovery/Source.ts"
import type { WebSocketOptions } from "../websocket/mod.ts"
import type { ClusterOptions } from "./options.ts"

export const isStringArray = (value: unknown): value is ReadonlyArray<string> =>
  Array.isArray(value) && value.every(Predicate.isString)

export const isPeersOption = (value: unknown): boolean =>
  isStringArray(value) || Effect.isEffect(value) ||
  ["look", "addresses"].some((key) => Predicate.hasProperty(value, key))

const asDiscovery = (found: Source | Discovery.Discovery) => "addresses" in found ? Effect.succeed(found) : from(found)

export const discoveryOf = ({ listen, peers }: ClusterOptions): WebSocketOptions["discovery"] => {
  if (peers === undefined) return undefined
  if (!isStringArray(peers)) return Effect.isEffect(peers) ? Effect.flatMap(peers, asDiscovery) : asDiscovery(peers)
  // If the node listens on the address that `sworm run` has assigned, the other nodes of that command are added to the
  // peers, so that they find each other even while the listed peers are down.
  const usesRunAddress = listen === undefined || listen === variable("SWORM_LISTEN")
  return Discovery.seeds([...peers, ...usesRunAddress ? variable("SWORM_RUN_PEERS")?.split(",") ?? [] : []])
}

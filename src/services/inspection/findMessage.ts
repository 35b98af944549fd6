/** Finds the schemas of a message by the name of its receiver, for calls from the CLI and the dashboard. */
import { Effect } from "effect"
import type { Message } from "../../model/hosted/hostedSworm.ts"
import type { InspectedParts } from "./inspectedParts.ts"

/** Returns the type of a process. The type of a sleeping process has to be read from the store. */
const typeOf = (
  { core, durable }: InspectedParts,
  sworm: string,
  name: string
): Effect.Effect<string | undefined, string> => {
  const { directory } = core.parts
  const type = directory.entry(sworm, name)?.type ?? directory.firstClaim(sworm, name)?.spec?.type
  return type !== undefined || !durable.hasStore
    ? Effect.succeed(type)
    : Effect.map(durable.read(sworm, name), (record) => record?.claim?.spec?.type)
}

export const findMessage = Effect.fnUntraced(function* (
  parts: InspectedParts,
  sworm: string,
  name: string,
  tag: string
): Effect.fn.Return<Message, string> {
  const errorPrefix = `this node does not know the message "${tag}" of "${name}"`
  const hosted = parts.core.parts.processes.hosted(sworm)
  if (hosted === undefined) return yield* Effect.fail(`${errorPrefix}: use a node that hosts "${sworm}"`)
  const type = yield* Effect.mapError(typeOf(parts, sworm, name), (why) => `${errorPrefix}: ${why}`)
  const message = type === undefined ? undefined : hosted.types.get(type)?.messages.get(tag)
  if (message !== undefined) return message
  const why = type === undefined ? `no process of "${sworm}" has this name` : `its program has none for a "${type}"`
  return yield* Effect.fail(`${errorPrefix}: ${why}`)
})

/** The message by which a node follows a view. Its reply is a stream of frames. */
import { Exit, Schema } from "effect"
import { Rpc } from "effect/rpc"
import type { Message, PlainCodec } from "../../model/hosted/hostedSworm.ts"
import type { StateView } from "../../Process.ts"
import { plainCodec } from "../../model/schemas/plainCodec.ts"

/** Shortest time between two values, in ms. */
export const MIN_EVERY_MS = 20
/**
 * The prefix of a view's tag. The tag of an ordinary message can't have this prefix, since it is the name of a method.
 */
const VIEW_TAG_PREFIX = "~view/"

const identityCodec: PlainCodec = { encode: Exit.succeed, decode: Exit.succeed, schema: Schema.Unknown.ast }

/** The codec of the payload, which is the shortest time between two frames. */
const intervalCodec: PlainCodec = {
  ...identityCodec,
  decode: (everyMs) => Exit.succeed(typeof everyMs === "number" && everyMs > MIN_EVERY_MS ? everyMs : MIN_EVERY_MS)
}

/** The fields of a message that make the process run the view's middleware, and carry its errors. */
const middlewareFieldsOf = ({ middleware, name, schema }: StateView): Partial<Message> =>
  middleware === undefined ? {} : {
    middleware,
    error: plainCodec(Schema.Union(middleware.map(({ error }) => error)), `error of the view "${name}": `),
    rpc: Rpc.make(name, {
      payload: { name: Schema.String },
      success: schema,
      stream: true
    }) as unknown as Rpc.AnyWithProps
  }

const messagesByView = new WeakMap<StateView, Message>()

/** Returns the message with which a node follows this view. */
export const viewMessage = (type: string, view: StateView): Message => {
  const cached = messagesByView.get(view)
  if (cached !== undefined) return cached
  const message: Message = {
    type,
    tag: VIEW_TAG_PREFIX + view.name,
    make: (input) => input,
    payload: intervalCodec,
    success: identityCodec,
    error: identityCodec,
    isStream: true,
    isRead: true,
    view,
    // Following a view is not timed, since the stream doesn't occupy the process.
    untimed: Infinity,
    ...middlewareFieldsOf(view)
  }
  messagesByView.set(view, message)
  return message
}

/** The message with this tag, if the process type has declared its view. */
export const findViewMessage = (
  type: { readonly name: string; readonly views: ReadonlyMap<string, StateView> },
  tag: string
): Message | undefined => {
  const view = tag.startsWith(VIEW_TAG_PREFIX) ? type.views.get(tag.slice(VIEW_TAG_PREFIX.length)) : undefined
  return view === undefined ? undefined : viewMessage(type.name, view)
}

/** Explains why an unknown tag is rejected, if the tag belongs to a view. */
export const whyUnknownView = (type: string, tag: string): string | undefined => {
  if (!tag.startsWith(VIEW_TAG_PREFIX)) return undefined
  const advice = "update that node, or declare the view in the module of its process type"
  return `its node doesn't know the view "${tag.slice(VIEW_TAG_PREFIX.length)}" of "${type}": ${advice}`
}

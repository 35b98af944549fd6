/** The message by which a node follows a view. Its reply is a stream of frames. */
import { Exit, Schema } from "effect"
import { Rpc } from "effect/rpc"
import type { Message, PlainCodec } from "../../model/hosted/hosted.ts"
import type { StateView } from "../../Process.ts"
import { plainCodec } from "../../model/schemas/plainCodec.ts"

/** Shortest time between two values, in ms. */
export const MIN_EVERY_MS = 20
/** Tags of messages can't be mistaken for views: they are names of methods. */
const PREFIX = "~view/"

const plain: PlainCodec = { encode: Exit.succeed, decode: Exit.succeed, schema: Schema.Unknown.ast }

/** The payload: the shortest time between two frames. */
const pace: PlainCodec = {
  ...plain,
  decode: (everyMs) => Exit.succeed(typeof everyMs === "number" && everyMs > MIN_EVERY_MS ? everyMs : MIN_EVERY_MS)
}

/** The fields of a message that make the process run the view's middleware, and carry its errors. */
const guardOf = ({ middleware, name, schema }: StateView): Partial<Message> =>
  middleware === undefined ? {} : {
    middleware,
    error: plainCodec(Schema.Union(middleware.map(({ error }) => error)), `error of the view "${name}": `),
    rpc: Rpc.make(name, {
      payload: { name: Schema.String },
      success: schema,
      stream: true
    }) as unknown as Rpc.AnyWithProps
  }

const messages = new WeakMap<StateView, Message>()

export const viewMessage = (type: string, view: StateView): Message => {
  const known = messages.get(view)
  if (known !== undefined) return known
  const message: Message = {
    type,
    tag: PREFIX + view.name,
    make: (input) => input,
    payload: pace,
    success: plain,
    error: plain,
    isStream: true,
    isRead: true,
    view,
    // its stream takes no time of the process
    untimed: Infinity,
    ...guardOf(view)
  }
  messages.set(view, message)
  return message
}

/** The message with this tag, if the process type has declared its view. */
export const findViewMessage = (
  type: { readonly name: string; readonly views: ReadonlyMap<string, StateView> },
  tag: string
): Message | undefined => {
  const view = tag.startsWith(PREFIX) ? type.views.get(tag.slice(PREFIX.length)) : undefined
  return view === undefined ? undefined : viewMessage(type.name, view)
}

/** Explains the refusal of an unknown tag, if it is that of a view. */
export const whyUnknownView = (type: string, tag: string): string | undefined => {
  if (!tag.startsWith(PREFIX)) return undefined
  const advice = "update that node, or declare the view in the module of its process type"
  return `its node doesn't know the view "${tag.slice(PREFIX.length)}" of "${type}": ${advice}`
}

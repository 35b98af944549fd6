/** Frames of a followed view, as nodes and browsers exchange them. */
import { JsonPatch, type Schema } from "effect"

/** The whole encoded value, or what has changed since the frame before. */
export type ViewFrame = { readonly all: Schema.Json } | { readonly patch: JsonPatch.JsonPatch }

/** Returns the value after a frame. Throws if the frame belongs to another value. */
export const applyFrame = (before: Schema.Json | undefined, frame: ViewFrame): Schema.Json => {
  if ("all" in frame) return frame.all
  if (before === undefined) throw new Error("the first frame of a view must be whole")
  return JsonPatch.apply(frame.patch, before)
}

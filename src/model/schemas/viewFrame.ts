/** Frames of a followed view, as nodes and browsers exchange them. */
import { JsonPatch, type Schema } from "effect"

/** The whole encoded value, or a patch with the changes since the previous frame. */
export type ViewFrame = { readonly all: Schema.Json } | { readonly patch: JsonPatch.JsonPatch }

/** Applies a frame to the previous value. Throws if the frame's patch was made for a different value. */
export const applyFrame = (before: Schema.Json | undefined, frame: ViewFrame): Schema.Json => {
  if ("all" in frame) return frame.all
  if (before === undefined) throw new Error("the first frame of a view must be whole")
  return JsonPatch.apply(frame.patch, before)
}

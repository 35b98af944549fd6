/**
 * Encodes a caller's headers (`RpcClient.withHeaders`) for the middleware of its message. The headers and the trace
 * context are the last fields of a call or cast frame.
 */
import { Fiber } from "effect"
import type { Headers } from "effect/http"
import { RpcClient } from "effect/rpc"
import type { Message } from "../../model/hosted/hostedSworm.ts"
import { encodeSpan } from "../../process/load/tracing.ts"
import type { OpenCalls } from "../../protocol/rules/openCalls.ts"
import type { Forwarded, SpanId } from "../../protocol/wire/callFrames.ts"

/** Returns the headers of the running fiber, if the message has middleware that may read them. */
export const currentHeaders = ({ middleware }: Message): Headers.Headers | undefined =>
  middleware === undefined ? undefined : Fiber.getCurrent()!.getRef(RpcClient.CurrentHeaders)

export const trailingFields = (
  span: SpanId | undefined,
  headers: Forwarded["headers"],
  open?: OpenCalls
): ReadonlyArray<unknown> => {
  const trace = span === undefined ? undefined : encodeSpan(span)
  if (open !== undefined) return [trace ?? null, headers === undefined ? null : { ...headers }, open]
  if (headers === undefined) return trace === undefined ? [] : [trace]
  return [trace ?? null, { ...headers }]
}
